"""Real processes and aiosmtpd, on both engines: PDF files by mail and as downloads."""

import io
from zipfile import ZipFile

import pytest
from pypdf import PdfReader

from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.documents.samples import logo_of
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import ANN, SMALL, engine, mail_section  # noqa: F401
from tests.system.picture_client import request, upload
from tests.web.files.pdf_site import text_of


@pytest.fixture
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


def buy(cluster):
    with RetryingClient("buyer", cluster.balancers) as customer:
        customer.sign_up()
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        args = {"contact": {"email": ANN}, "address": ADDRESS}
        return customer.call("checkout", args)


def attachments(smtp):
    return [
        (part.get_filename(), part.get_content_type(), part.get_content())
        for mail in smtp.received
        for part in mail.message.iter_attachments()
    ]


def deferred_invoices(operator):
    mails = operator.call("list_undelivered_mail")["mails"]
    return [each for each in mails if each["event"] == "invoice" and each["retry_at"]]


def test_a_deferred_invoice_survives_a_crash_and_equals_the_downloads(
    tmp_path,
    engine,  # noqa: F811
    smtp,
):
    groups, extra = {"lb": 1} if engine else SMALL, mail_section(smtp.port)
    smtp.replies["RCPT", ANN] = "450 4.2.0 Greylisted"
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra, console=True
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            settings = {**GERMANY, "vat_id": "DE123456789", "mail_invoices": True}
            del settings["currency"]
            settings["logo"] = upload(cluster, operator.session, logo_of(300, 100))
            operator.call("change_settings", {"expected_version": 0, **settings})
            order = buy(cluster)
            operator.call("issue_invoice", {"order": order["id"]})
            eventually(lambda: deferred_invoices(operator), "the mail is deferred")
        cluster.kill("all")
        smtp.replies.clear()
        cluster.start_all()

        with cluster.operator() as operator:
            operator.call("retry_mail")
            eventually(lambda: not deferred_invoices(operator), "the mail is sent")
            (entry,) = operator.call("list_documents")["documents"]
            _, archive = request(
                cluster, "/api/v1/documents.zip", None, operator.session
            )
        path = f"/api/v1/orders/{order['id']}/documents/{entry['id']}.pdf"
        status, pdf = request(cluster, f"{path}?access_key={order['access_key']}")
        cluster.stop()

    assert status == 200
    assert "Invoice INV-1" in text_of(pdf)
    assert len(PdfReader(io.BytesIO(pdf)).pages[0].images) == 1
    assert attachments(smtp) == [("INV-1.pdf", "application/pdf", pdf)]
    assert ZipFile(io.BytesIO(archive)).read("INV-1.pdf") == pdf
