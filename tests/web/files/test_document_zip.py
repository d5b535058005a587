"""The download of a period's PDF files as one ZIP file."""

import io
from http.client import IncompleteRead
from zipfile import ZipFile

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.documents.pdf.renderer import PdfFailed
from cartnet.web.files import document_zip, file_response
from tests.web.files.pdf_site import PdfSite

pytestmark = pytest.mark.full


@pytest.fixture
def shop():
    site = PdfSite()
    yield site
    site.stop()


def sell(shop, session=None):
    order = shop.pay(shop.buy(session))
    shop.run(1.1)
    return order


def files_in(shop, query=""):
    response = shop.get(f"/documents.zip{query}", shop.operator)
    assert response.headers["Content-Type"] == "application/zip"
    with ZipFile(io.BytesIO(response.read())) as archive:
        return {name: archive.read(name).decode() for name in archive.namelist()}


@pytest.mark.quick
def test_a_period_has_the_documents_of_all_shards_in_order(shop, monkeypatch):
    monkeypatch.setattr(document_zip, "ORDERS_PER_PAGE_MAX", 2)
    order = sell(shop)
    shop.skip(86_400)
    sell(shop, shop.bob)
    shop.refund(order, amount=100)
    shop.run(1.1)
    sell(shop)
    first_day, second_day = sorted({each["date"] for each in shop.journal()})

    later = files_in(shop, f"?since={second_day}")

    assert list(later.items()) == [(f"INV-{n}.pdf", f"INV-{n}") for n in (2, 3, 4)]
    assert list(files_in(shop, f"?until={first_day}")) == ["INV-1.pdf"]
    assert files_in(shop, "?until=2000-01-01") == {}
    response = shop.get(f"/documents.zip?until={first_day}", shop.operator)
    assert response.headers.get_filename() == f"documents-{first_day}.zip"


def test_similar_numbers_do_not_overwrite_each_other(shop):
    for prefix in ("R/", "r_"):
        shop.staff("start_invoice_series", prefix=prefix)
        sell(shop)
    assert files_in(shop) == {"R_1.pdf": "R/1", "r_1 (2).pdf": "r_1"}


def test_documents_without_a_file_are_listed(shop):
    sell(shop), sell(shop)
    (entry, _) = shop.journal()
    lost = {**entry, "id": "999-0", "number": None, "date": None, "series": None}
    args = {"entries": [lost], "legacy_times": {}}
    shop.wait(shop.clients["it"].call("number_documents", args, resend=True))
    shop.renderer.outcomes["INV-1"] = PdfFailed("it takes too long")

    files = files_in(shop)

    assert list(files) == ["INV-2.pdf", "MISSING.txt"]
    assert files["MISSING.txt"].splitlines() == [
        f"INV-1 of {entry['date']}: it takes too long",
        f"INV-3 of {entry['date']}: it was lost in a restore, or with its shard",
    ]


def test_a_download_that_breaks_off_does_not_look_complete(shop, monkeypatch):
    async def die():
        raise ApiError("unavailable", "the process failed")

    sell(shop), sell(shop)
    shop.renderer.outcomes["INV-2"] = die
    monkeypatch.setattr(file_response, "DOWNLOAD_PREPARATION_SECONDS_MAX", 0)
    with pytest.raises(IncompleteRead):
        files_in(shop)
    assert shop.log.endswith(" failed")


def test_refusals(shop, monkeypatch):
    def status(session, query=""):
        return shop.get(f"/documents.zip{query}", session).status

    def token(*rights):
        return shop.staff("create_token", name="-".join(rights), rights=rights)["token"]

    sell(shop), sell(shop)
    assert status(None) == 401
    assert status(shop.ada) == status(token("orders")) == 403
    assert status(token("payments")) == 403
    assert status(token("orders", "payments")) == 200
    assert status(shop.operator, "?since=2026-02-30") == 400
    assert status(shop.operator, '?until="%0d%0a') == 400
    monkeypatch.setattr(document_zip, "ZIP_DOCUMENTS_MAX", 1)
    assert status(shop.operator) == 413


@pytest.mark.quick
def test_staff_account_needs_both_rights(shop):
    """Without Orders, an account gets ``not_found`` for other customers' orders."""
    account = {"username": "pam", "password": "correct horse"}
    shop.ask("create_account", **account)
    session = shop.ask("login", **account)["session"]
    sell(shop)
    for rights, status in ((["payments"], 403), (["orders", "payments"], 200)):
        shop.staff("put_staff", user="pam", rights=rights)
        for query in ("", "?until=2000-01-01"):
            assert shop.get(f"/documents.zip{query}", session).status == status
