"""The download of one invoice or credit note as a PDF file."""

import json
from contextlib import contextmanager

import pytest

from cartnet.shop.documents.pdf import extra
from cartnet.shop.documents.pdf.renderer import PdfFailed, PdfRenderer
from cartnet.web.files.document_pdf import PDFS_WAITING_MAX
from tests.web.files.pdf_site import PdfSite, QuickRenderer, text_of

pytestmark = pytest.mark.full


@contextmanager
def opened(renderer):
    site = PdfSite(renderer)
    yield site
    site.stop()


@pytest.fixture
def shop():
    with opened(QuickRenderer) as site:
        yield site


def invoice_path(shop, order):
    (invoice,) = shop.pay(order)["documents"]
    return f"/orders/{order['id']}/documents/{invoice['id']}.pdf"


def error_of(response):
    return response.status, json.load(response)["error"]["code"]


@pytest.mark.standard
def test_a_customer_downloads_her_invoice_straight_after_paying():
    with opened(PdfRenderer) as shop:
        assert shop.ask("get_shop")["pdf"]
        shop.change_settings(language="de")
        shop.staff("start_invoice_series", prefix="#2027/", first=7)
        path = invoice_path(shop, shop.buy())

        response = shop.get(path, shop.ada)

        assert response.headers["Content-Type"] == "application/pdf"
        assert response.headers.get_filename() == "_2027_7.pdf"
        assert response.headers["Cache-Control"] == "no-store"
        content = response.read()
        for expected in ("Rechnung #2027/7", "Ada Lovelace", "81,58"):
            assert expected in text_of(content)

        shop.change_settings(language="fr", name="Librairie", timezone="Asia/Tokyo")
        shop.skip(86_400)  # The idle child process ends.
        assert shop.get(path, shop.operator).read() == content


@pytest.mark.quick
def test_only_those_who_may_read_the_order_get_the_file(shop):
    order, other = shop.buy(), shop.buy(shop.bob)
    path = invoice_path(shop, order)

    assert shop.get(f"{path}?access_key={order['access_key']}").read() == b"INV-1"
    assert shop.get(path, shop.operator).read() == b"INV-1"
    assert shop.get(path).status == 401
    assert shop.get(path, shop.bob).status == 404
    assert shop.get(f"{path}?access_key={other['access_key']}").status == 404
    assert shop.get(path.replace(order["id"], other["id"]), shop.bob).status == 404
    assert shop.get(f"/orders/{order['id']}/documents/x.pdf", shop.ada).status == 400
    assert json.load(shop.get(path.removesuffix(".pdf"), shop.ada))["number"] == "INV-1"


def test_a_document_without_a_number_has_no_file(shop):
    shop.job.on_step_down()
    path = invoice_path(shop, shop.buy())
    assert error_of(shop.get(path, shop.ada)) == (503, "unavailable")


def test_the_reason_for_a_failure_goes_only_to_the_log(shop):
    shop.renderer.outcomes["INV-1"] = PdfFailed("/etc/font.ttf is damaged")
    response = shop.get(invoice_path(shop, shop.buy()), shop.ada)
    assert response.status == 500
    assert b"font.ttf" not in response.read()
    assert "INV-1: /etc/font.ttf is damaged" in shop.log


def test_a_long_queue_is_refused(shop, monkeypatch):
    monkeypatch.setattr(QuickRenderer, "waiting_count", PDFS_WAITING_MAX)
    path = invoice_path(shop, shop.buy())
    assert error_of(shop.get(path, shop.ada)) == (503, "overloaded")


def test_a_server_without_the_extra_says_what_to_install(shop, monkeypatch):
    monkeypatch.setattr(extra, "can_make_pdfs", lambda: False)
    response = shop.get(invoice_path(shop, shop.buy()), shop.ada)
    assert response.status == 404
    assert b"the extra 'invoices'" in response.read()
