"""A shop whose customer has a distinct marker in every field of her personal data."""

import json
import re
from base64 import b32decode
from collections.abc import Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from unittest import mock

import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from cartnet.base.errors import ApiError
from cartnet.config.notifications import Mail
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.tables import Tables
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.customers.personal_data import MARKS
from cartnet.shop.notifications import jobs
from cartnet.shop.notifications.document_job import DocumentMailJob
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.sending.smtp_replies import SmtpReply, rejection
from cartnet.shop.notifications.subscribers import NotificationJob
from cartnet.shop.order_index.job import OrderIndexJob
from cartnet.shop.product_reviews.erasure_job import ReviewErasureJob
from cartnet.shop.staff_orders.job import PaymentMoveJob
from cartnet.shop.unsubscribes.job import UnsubscribeJob
from cartnet.shop.withdrawals.job import WithdrawalsJob
from tests.shop.order_table.shop import TableShop
from tests.shop.payments.steps import bank
from tests.shop.staff_orders.entries import link

MARKER = re.compile(r"zq[a-z]+|de811907980|5550199|\b86529\b", re.IGNORECASE)
"""Matches every marker. A VAT ID, a phone number and a postcode have fixed forms."""

USER = "zquser\N{LATIN SMALL LETTER DOTLESS I}"  # A look-alike name gets a row.
EMAIL = "zqemail@example.com"
PASSWORD = "correct horse"


def address(kind):
    fields = {"name": "name", "company": "firm", "line1": "street", "line2": "floor"}
    marked = {field: f"zq{kind}{word}" for field, word in fields.items()}
    return marked | {"city": f"zq{kind}city", "postcode": "86529", "country": "DE"}


BUYER = {
    "address": address("home"),
    "billing_address": address("bill"),
    "vat_id": "DE811907980",
    "contact": {"email": EMAIL, "phone": "030 5550199", "note": "zqordernote"},
}


def one(item):
    return [{"item": item, "quantity": 1}]


def texts(text, quantity=2):
    return [{"text": text, "quantity": quantity}]


def list_values(row):
    """Yield each text in a stored object, with its field as the marks name it."""
    layout = LAYOUTS[type(row)]
    tables = [(layout.table, layout.row(row))]
    if layout.lines is not None:
        key = layout.key_columns(layout.key(row))
        for line in row.lines:
            values = [getattr(line, name) for name in line.__struct_fields__]
            tables.append((layout.lines, (*key, *values)))
    for table, values in tables:
        for column, value in zip(table.columns, values, strict=True):
            name = f"{table.name}.{column.name}"
            if not isinstance(value, str):
                continue
            if isinstance(MARKS[name], Mapping):
                for key, part in json.loads(value).items():
                    yield f"{name}.{key}", json.dumps(part)
            else:
                yield name, value


async def refuse_mail(message, message_id):
    """Refuse a mail like a server that quotes the recipient's address and name."""
    reply = SmtpReply(550, (f"5.1.1 <{message.to}>: zqbounce is unknown",))
    raise rejection(reply, "RCPT", "shop@shop.example", message.to)


@contextmanager
def marked_shop(stripe):
    """Yield a :class:`MarkedShop` that records all that is stored, however briefly."""
    written = set()

    def recording(store):
        def record(tables, row):
            written.update(list_values(row))
            store(tables, row)

        return record

    with (
        mock.patch.object(Tables, "put", recording(Tables.put)),
        mock.patch.object(Tables, "add", recording(Tables.add)),
        mock.patch.object(Mailer, "send", staticmethod(refuse_mail)),
    ):
        shop = MarkedShop(stripe, written)
        try:
            yield shop
        finally:
            shop.stop()


class MarkedShop(TableShop):
    """Runs every job that handles personal data. Its mail server refuses all mail.

    :ivar written: Each text that has ever been stored, with its field.
    :ivar counter_sale: The id of her order that has no email address.
    """

    def __init__(self, stripe, written):
        super().__init__(stripe, "transfer")
        self.written, self.counter_sale = written, None
        self.change(stripe_methods="dashboard", statistics="all")
        self.change(
            product_reviews=True, marketing_consent_text="News", mail_invoices=True
        )
        self.staff("put_discount", code="ONCE", percent="10", once_per_customer=True)
        context = self.job_context(self.job_log)
        mail = Mail(server="mail.invalid", sender="shop@shop.example")
        configuration = replace(context.configuration, mail=mail)
        mailing = replace(context, configuration=configuration)
        renderer = mock.Mock(render=mock.AsyncMock(return_value=b"PDF"))
        for job in self._jobs:
            job.on_step_down()
        self._jobs = (
            *[job for job in self._jobs if not isinstance(job, WithdrawalsJob)],
            WithdrawalsJob(context, refuse_mail, None),
            NotificationJob(mailing, None),
            DocumentMailJob(context, refuse_mail, lambda: renderer),
            jobs.make_notice_job(context),
            OrderIndexJob(context),
            PaymentMoveJob(context),
            ReviewErasureJob(context),
            UnsubscribeJob(context),
        )
        for job in self._jobs:
            job.on_elected()
        self.run(1)

    def read_all(self):
        """Return each text that any group stores now, with its field."""

        def read(kind, tables):
            rows = [
                row
                for each in machine_for(kind).kinds
                for row in tables.select(each, "TRUE")
            ]
            return [pair for row in rows for pair in list_values(row)]

        groups = self.groups.values()
        return {
            p for each in groups for p in each.query(partial(read, each.group.kind))
        }

    def create_guest(self, shard):
        """Create a guest on the shard with a given name, and return the session."""
        result = self.wait(self.shards[shard].call("create_guest", {}, resend=True))
        return json.loads(bytes(result))["session"]

    def buy(self, session, item="mug", method="bank_transfer", **args):
        line = {"text": "zqengraving"} if item == "ring" else {}
        self.ask("add_to_cart", session, item=item, quantity=2, **line)
        return self.ask(
            "checkout",
            session,
            key=f"zqkey{next(self._keys)}",
            payment_method=method,
            marketing_consent="News",
            arrival={"query": "utm_source=zqsource&utm_campaign=zqcampaign"},
            **BUYER | args,
        )["id"]

    def transfer(self, order, reference, **args):
        paid = {"amount": self.get(order)["total"], "reference": reference}
        self.ask("confirm_payment", self.bank, order=order, **paid | args)

    def fill(self):
        """Let the customer do everything, with an account and as a guest."""
        login = {"username": USER, "password": PASSWORD}
        self.ask("create_account", **login, email=EMAIL, key="zqcreation")
        account = self.ask("login", **login)["session"]
        for session in account, self.ask("create_guest")["session"]:
            self._change_and_ship(session)
            self._pay_late(session)
            self._pay_by_card(session)
            self._pay_by_debit(session)
            self._wait_for_preorder(session)
            self.ask("add_to_cart", session, item="ring", quantity=1, text="zqcart")
        self._keep_orders(account)
        self._order_through_staff()
        self._use_account(account)
        self.staff("unsubscribe_customer", email=EMAIL)
        self._close_orders()

    def _change_and_ship(self, session):
        order = self.buy(session, "ring")
        call = partial(self.staff, order=order)
        self.transfer(order, "zqtransfer")
        copy = call("get_order_copy")["arguments"]
        together = {"copied_from": order, "ships_with": order, "shipping_price": 0}
        addition = self.enter({"lines": one("bowl")} | BUYER | together)
        self.transfer(addition, "zqaddition")
        lines = [{"item": "ring", "texts": texts("zqcorrectedtext")}]
        call("correct_order", address=address("new"), lines=lines)
        self.run(2)
        out = {"to": "plate", "texts": [], "old_texts": texts("zqcorrectedtext", 1)}
        call("swap_items", swaps=[one("ring")[0] | out], note="zqswapnote")
        back = {"to": "ring", "texts": texts("zqswappedtext", 1)}
        call("swap_items", swaps=[one("plate")[0] | back])
        call("note_order", internal_note="zqstaffnote")
        call("annotate_order", internal_note="zqappnote", meta=[["crm", '"zqmeta"']])
        notes = {"note": "zqshipmessage", "internal_note": "zqshipnote"}
        call("mark_order", delivery="shipped", tracking="T-1", **notes)
        self.run(2)
        self._review(order)
        self._withdraw(order)
        quote = call("quote_exchange", returned=one("ring"), lines=one("bowl"))
        self.enter(quote["arguments"])
        notes = {"note": "zqrefundmessage", "internal_note": "zqrefundnote"}
        call("refund_order", lines=one("ring"), **notes)
        self.enter(copy)

    def _review(self, order):
        review = {"item": "ring", "rating": 1, "name": "zqauthor", "text": "zqreview"}
        self.ask("submit_product_review", **link(self, {"id": order}), **review)
        for each in self.staff("find_product_reviews", status="pending")["reviews"]:
            decision = {"status": "published", "reply": "zqreply"}
            self.staff("change_product_review", review=each["id"], **decision)

    def _withdraw(self, order):
        statement = {"name": "zqwithdrawer", "contract": "zqcontract", "text": "zqwhy"}
        receipt = self.ask(
            "withdraw", email=EMAIL, **statement, **link(self, {"id": order})
        )
        self.run(3)
        note = {"internal_note": "zqresolution"}
        self.staff("resolve_withdrawal", withdrawal=receipt["id"], **note)

    def _pay_late(self, session):
        """Pay for cancelled orders, before and after staff have replaced them."""
        for is_replaced_first in False, True:
            order = self.buy(session)
            self.ask("cancel_order", session, order=order, reason="zqcancelreason")
            arguments = self.staff("get_order_copy", order=order)["arguments"]
            if is_replaced_first:
                paid = {"by": "transfer", "reference": "zqlate"}
                self.enter(arguments, paid=paid, expected_total=4500)
                self.transfer(order, "zqlate")
            else:
                self.transfer(order, "zqmoved")
                self.run(2)
                paid = {"by": "transfer", "reference": "zqmoved"}
                self.enter(arguments, paid=paid, expected_total=4500)
        order = self.buy(session)
        with pytest.raises(ApiError):
            self.transfer(order, "zqwrongamount", amount=1)
        self.transfer(order, "zqfirst")
        with pytest.raises(ApiError):
            self.transfer(order, "zqsecond")
        self.staff("cancel_order", order=order, reason="zqstaffreason")

    def _pay_by_card(self, session):
        order = self.buy(session, method="stripe")
        page = self.ask("start_payment", session, order=order)["url"]
        payment = self.account.pay(page)
        self.deliver()
        self.staff("refund_order", order=order, amount=100, note="zqcardrefund")
        self.run(3)
        bank(self, "dispute", payment)
        bank(self, "lose_dispute", payment)

    def _pay_by_debit(self, session):
        """Pay by a method for which Stripe gives the customer a page of her own."""
        order = self.buy(session, method="stripe")
        page = self.ask("start_payment", session, order=order)["url"]
        self.account.pay(page, "us_bank_account")
        self.deliver()
        self.account.clear(page)
        self.deliver()

    def _wait_for_preorder(self, session):
        order = self.buy(session, "vase")
        self.transfer(order, "zqpreorder")
        later = {"ids": ["vase"], "preorder_date": f"{2100 + next(self._keys)}-01-01"}
        self.staff("change_items", items=[later])
        self.staff("announce_preorder_delay", item="vase", note="zqdelay")
        self.run(3)
        self.staff("cancel_order", order=order)

    def _keep_orders(self, account):
        """Add a guest's order from each shard to the account, in both ways."""
        for shard in self.shards:
            order = self.buy(guest := self.create_guest(shard))
            self.ask("keep_order", account, **link(self, {"id": order}))
            self.ask("login", guest, username=USER, password=PASSWORD)
            self.transfer(order, "zqkept")

    def _order_through_staff(self):
        line = {"item": "ring", "quantity": 2, "texts": texts("zqstafftext")}
        paid = {"paid": {"by": "transfer", "reference": "zqcounter"}}
        for owner in {}, {"user": USER}:
            self.enter({"lines": [line]} | BUYER | paid | owner, expected_total=4500)
        self.enter({"lines": [line]} | BUYER, invoice_days=7)
        sale = {"handed_over": True, "expected_total": 4000}
        self.counter_sale = self.enter({"lines": [line]} | paid | sale)

    def _use_account(self, account):
        order = self.buy(account, discount_code="ONCE")
        self.transfer(order, "zqdiscounted")
        together = {"copied_from": order, "ships_with": order, "shipping_price": 0}
        self.enter({"lines": one("bowl")} | BUYER | together)
        with pytest.raises(ApiError):
            self.buy(account, discount_code="ONCE")
        for email in "zqnewemail@example.com", EMAIL:
            self.ask("change_account", account, email=email, password=PASSWORD)
            self.run(2)
        self.staff("create_reset", user=USER)
        # Only staff can have a second factor, but it outlasts their rights.
        self.staff("put_staff", user=USER, rights=["orders"])
        secret = self.ask("begin_totp", account, password=PASSWORD)["secret"]
        code = TOTP(b32decode(secret), 6, SHA1(), 30).generate(self.environment.wall())
        self.ask("confirm_totp", account, code=code.decode())
        self.staff("put_staff", user=USER, rights=[])

    def _close_orders(self):
        """Do what the manual demands before an erasure."""
        self.run(3)
        notes = {"note": "zqrefunded", "internal_note": "zqrefundednote"}
        for found in self.staff("find_orders", limit=100)["orders"]:
            order = self.get(found["id"])
            call = partial(self.staff, order=order["id"])
            for refund in order.get("refunds", ()):
                if refund["status"] == "due":
                    call("confirm_refund", refund=refund["id"], **notes)
            if order.get("payment", {}).get("refund_due"):
                call("confirm_refund", **notes)
            if order["status"] != "cancelled" and order.get("delivery") != "shipped":
                self.make_shipped(order["id"])
        for payment in self.staff("list_unmatched_payments")["payments"]:
            named = {field: payment[field] for field in ("order", "reference")}
            self.staff("resolve_unmatched_payment", **named)
        self.run(3)
