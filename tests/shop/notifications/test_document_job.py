"""Mails with invoices and credit notes, in a whole shop in memory."""

import pytest
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.documents.pdf.renderer import PdfFailed
from cartnet.shop.notifications import document_job
from cartnet.shop.notifications.document_job import DocumentMailJob
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.sending.mail_retries import (
    FAILED_KEPT_SECONDS,
    GIVE_UP_SECONDS,
    RETRY_SECONDS_MIN,
)
from tests.shop.books.bookshop import Bookshop
from tests.web.files.pdf_site import QuickRenderer

pytestmark = pytest.mark.full

URL = "https://shop.example"


class MailingShop(Bookshop):
    """:ivar reply: The mail server's error, a Deferred to stall, or None."""

    def __init__(self, url=URL):
        super().__init__(shop=ShopConfig(url=url), receivers=(CUSTOMERS,))
        self.change_settings(mail_invoices=True)
        self.sent, self.ids, self.reply = [], [], None
        self.renderer = QuickRenderer(self.environment, Logger(observer=lambda _: None))
        self.mail_job = self.start_mail_job(self.send)

    def start_mail_job(self, send):
        context = self.job_context(self.logged)
        job = DocumentMailJob(context, send, lambda: self.renderer)
        job.on_elected()
        return job

    async def send(self, message, message_id):
        self.ids.append(message_id)
        if isinstance(self.reply, Exception):
            raise self.reply
        if self.reply is not None:
            await self.reply
        self.sent.append(message)

    def sell(self):
        order = self.buy()
        self.pay(order)
        self.run(3.2)
        return order

    def titles(self):
        self.run(3.2)
        return [mail.title for mail in self.sent]

    def undelivered(self, **args):
        return self.staff("list_undelivered_mail", **args)["mails"]

    def stop(self):
        self.mail_job.on_step_down()
        super().stop()


@pytest.fixture
def shop():
    shop = MailingShop()
    yield shop
    shop.stop()


@pytest.mark.quick
def test_each_document_is_mailed_once_while_the_setting_is_on(shop):
    order = shop.sell()
    shop.refund(order, amount=100)
    assert shop.titles() == ["Invoice INV-1", "Credit note INV-2"]
    shop.change_settings(mail_invoices=False)
    shop.sell()
    shop.change_settings(mail_invoices=True)
    shop.skip(3_600)

    invoice, _ = shop.sent
    page = f"{URL}/#/orders/{order['id']}/documents/{shop.documents(order)[0]['id']}"
    assert invoice.to == "ada@example.com"
    assert f"{page}?key={order['access_key']}" in invoice.text
    assert invoice.attachments == [("INV-1.pdf", "application/pdf", b"INV-1")]
    assert shop.undelivered() == []


def test_a_replacement_is_explained_and_waits_for_its_credit_note(shop):
    order = shop.sell()
    stalled = shop.reply = Deferred()
    shop.staff("issue_invoice", order=order["id"], replace=True)
    shop.run(3.2)
    shop.reply = None
    assert shop.titles() == ["Invoice INV-1"]
    stalled.callback(None)

    assert shop.titles() == ["Invoice INV-1", "Credit note INV-2", "Invoice INV-3"]
    _, note, invoice = [" ".join(mail.text.split()) for mail in shop.sent]
    assert "cancels invoice INV-1" in note
    assert "This is not a refund." in note
    assert "replaces invoice INV-1" in invoice


def test_a_repeated_numbering_queues_no_second_mail(shop):
    shop.sell()
    args = {"entries": shop.journal(), "legacy_times": {}}
    shop.wait(shop.clients["it"].call("number_documents", args, resend=True))
    assert shop.titles() == ["Invoice INV-1"]


def test_the_next_leader_repeats_an_unfinished_mail_under_its_id(shop):
    shop.reply = Deferred()
    shop.sell()
    shop.mail_job.on_step_down()
    shop.reply = None
    shop.mail_job = shop.start_mail_job(shop.send)
    assert shop.titles() == ["Invoice INV-1"]
    assert shop.ids == shop.ids[:1] * 2


def test_an_outage_only_delays_a_mail(shop):
    shop.reply = Undelivered("connection refused")
    order = shop.sell()
    (mail,) = shop.undelivered(order=order["id"])
    assert (mail["event"], mail["why"]) == ("invoice", "connection refused")
    assert mail["retry_at"] - mail["first_tried_at"] >= RETRY_SECONDS_MIN
    assert len(shop.ids) == 1
    shop.skip(2 * GIVE_UP_SECONDS)
    (receiver,) = shop.staff("list_receivers")["receivers"]
    assert (receiver["deferred"], receiver["why"]) == (1, "connection refused")
    shop.reply = None
    shop.staff("retry_mail")
    assert shop.titles() == ["Invoice INV-1"]
    assert shop.undelivered() == []


def test_a_failed_mail_can_be_sent_to_a_corrected_address(shop):
    shop.reply = MailRejected("550 no such user", permanent=True)
    order, forgotten = shop.sell(), shop.sell()
    shop.reply = None
    assert shop.staff("list_receivers")["receivers"][0]["failed"] == 2
    shop.staff("retry_mail")
    assert shop.titles() == []

    shop.staff("correct_order", order=order["id"], contact={"email": "a@example.org"})
    shop.staff("retry_mail", order=order["id"])

    assert shop.titles() == ["Invoice INV-1"]
    assert shop.sent[0].to == "a@example.org"
    assert order["access_key"] not in shop.sent[0].text
    assert [mail["order"] for mail in shop.undelivered()] == [forgotten["id"]]
    shop.skip(FAILED_KEPT_SECONDS)
    assert (shop.undelivered(), len(shop.sent)) == ([], 1)


def test_a_deleted_customer_gets_no_mail(shop):
    shop.reply = Undelivered("connection refused")
    shop.staff("mark_order", order=shop.sell()["id"], delivery="shipped")
    shop.ask("delete_account", shop.ada, password="correct horse")
    shop.reply = None
    shop.skip(RETRY_SECONDS_MIN)
    assert (shop.titles(), shop.undelivered()) == ([], [])


def test_a_document_that_cannot_be_rendered_delays_no_other(shop):
    shop.renderer.outcomes["INV-1"] = PdfFailed("a font is damaged")
    shop.sell(), shop.sell()
    assert shop.titles() == ["Invoice INV-2"]
    (mail,) = shop.undelivered()
    assert mail["why"] == "the PDF file cannot be made: a font is damaged"


def test_a_shop_without_a_mail_server_lists_the_mail_as_failed(shop):
    shop.mail_job.on_step_down()
    shop.mail_job = shop.start_mail_job(None)
    shop.sell()
    (mail,) = shop.undelivered()
    assert (mail["why"], mail["retry_at"]) == (
        "the shop has no mail server",
        None,
    )


@pytest.mark.parametrize("url", [URL, None])
def test_without_the_extra_a_link_stands_in_for_the_file(url, monkeypatch):
    monkeypatch.setattr(document_job, "can_make_pdfs", lambda: False)
    shop = MailingShop(url)
    shop.sell()
    if url:
        assert [(m.attachments, url in m.text) for m in shop.sent] == [([], True)]
    else:
        assert "[shop] url" in shop.undelivered()[0]["why"]
    shop.stop()


@pytest.mark.parametrize("notify", [True, False])
def test_notify_false_holds_back_only_the_invoice_of_a_new_order(shop, notify):
    order = shop.staff(
        "create_order",
        key="k",
        lines=[{"item": "mug", "quantity": 1}],
        contact={"email": "ada@example.com"},
        paid={"by": "cash"},
        handed_over=True,
        expected_total=1990,
        notify=notify,
    )
    assert shop.titles() == (["Invoice INV-1"] if notify else [])
    shop.refund(order, amount=100)
    assert shop.titles()[-1] == "Credit note INV-2"
    assert shop.undelivered() == []
