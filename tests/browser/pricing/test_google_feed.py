"""The product feed's page, and the downloads of sales by product and by buyer."""

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.system.clusters import temporary_cluster
from tests.web.feeds.reader import parse


@pytest.fixture(params=["files", "database"])
def shop(request, tmp_path):
    options = {"console": True, "extra": "[shop]\nurl = http://localhost\n"}
    groups = UNREPLICATED
    if request.param == "database":
        groups = {"lb": 1}
        options["engine"] = request.getfixturevalue("server").database("feed")
    with temporary_cluster(tmp_path / "cluster", groups, **options) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            settings = GERMANY | {"expected_version": 0, "payment_methods": []}
            operator.call("change_settings", settings)
            yield ShopHelper(cluster, operator)


def test_feed_and_downloads(chromium, shop):
    shop.put_item("POT", "<b>Pot</b>", 1000)
    call = shop.operator.call
    call("change_item", {"item": "A", "brand": "Mill"})
    call("put_sale", {"sale": "half", "percent": "50"})
    guest = call("create_guest", session=None)["session"]
    call("add_to_cart", {"item": "POT", "quantity": 1}, session=guest)
    buyer = {"address": ADDRESS, "contact": {"email": "ada@example.com"}}
    call("checkout", buyer, session=guest)
    with open_browsers(chromium, shop.cluster) as browsers:
        page = open_page(browsers, shop, "items")
        in_more_menu(page, "Google").click()
        refused = page.get_by_role("table", name="Refused: no picture")
        expect(refused.get_by_role("link", name="<b>Pot</b>")).to_be_visible()
        unidentified = page.get_by_role("table", name="Sent as having no barcode")
        expect(unidentified.get_by_role("link")).to_have_text(["Item A"])
        check_accessibility(page)
        feed = parse(page.request.get("/feeds/google.xml").body())
        assert feed["POT"]["g:sale_price"] == "5.00 EUR"

        page.goto("/operator#orders")
        for rows, cell in (("Products sold", '"5.00"'), ("Buyers", "ada@example.com")):
            in_more_menu(page, "Export").click()
            modal = dialog(page, "Export orders")
            modal.get_by_label("Rows").select_option(rows)
            with page.expect_download() as download:
                click(modal, "Export")
            assert cell in download.value.path().read_text()
            expect(modal).to_be_hidden()

        page.goto("/operator#people")
        with page.expect_download() as download:
            page.get_by_role("link", name="Export buyers").click()
        assert "ada@example.com" in download.value.path().read_text()
