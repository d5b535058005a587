"""Follows the pages of ``docs/owner/`` in a new shop, and retakes their pictures."""

import tempfile
from datetime import UTC, datetime, timedelta
from io import BytesIO
from pathlib import Path

from PIL import Image
from playwright.sync_api import Locator, Page, expect, sync_playwright

from tests.browser.browsers import UNREPLICATED, open_browsers
from tests.browser.conftest import launch
from tests.browser.german_shop import confirm
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import add_chip, choose_files, dialog, open_view
from tests.browser.order_pages import click_action, download, order_action
from tests.browser.readme_pictures import FOLDER
from tests.browser.settings_page import (
    add_method,
    click,
    field,
    fill,
    open_settings,
    save,
    section,
)
from tests.browser.shops import BERLIN, fill_address, open_guest_checkout
from tests.system.clusters import temporary_cluster

PRODUCTS = b"""\
SKU,Name,Price,Stock,Category
MUG-1,Stoneware mug,18.00,40,Kitchen
POT-1,Teapot,46.50,12,Kitchen
VASE-1,Tall vase,32.00,8,Living
"""


def _save_picture(target: Page | Locator, name: str) -> None:
    page = target if isinstance(target, Page) else target.page
    page.mouse.move(0, 0)
    expect(page.locator(".toast")).to_have_count(0)
    picture = Image.open(BytesIO(target.screenshot()))
    picture.save(FOLDER / f"guide-{name}.webp", quality=80, method=6)


def _log_in(page: Page, password: str) -> None:
    page.goto("/operator")
    fill(page, {"Username": "operator", "Password": password})
    click(page, "Log in")
    fill(page, {"Shop name": "Alder & Clay"})
    field(page, "Country").select_option(label="Germany")
    expect(field(page, "Currency")).to_have_value("EUR")
    field(page, "Shop language").select_option("en")
    click(page, "Save and continue")
    expect(page.get_by_role("button", name="Open the shop")).to_be_visible()
    expect(section(page, "Sample catalogue")).to_be_visible()
    _save_picture(page, "setup")


def _set_up(page: Page) -> None:
    open_settings(page, "details")
    details = {
        "Street and number": "Torstraße 12",
        "Postcode": "10119",
        "City": "Berlin",
        "VAT ID": "DE123456789",
        "Tax number": "27/123/45678",
    }
    fill(page, details)
    save(page)
    open_settings(page, "shipping")
    add_method(page, "Parcel", "5.90", "Germany")
    save(page)
    open_settings(page, "tax")
    click(page, "Add the missing rates")
    fill(page, {"Standard rate": "19", "Reduced rate": "7"})
    save(page)
    open_settings(page, "legal")
    click(page, "Terms and conditions")
    fill(page, {"Text": "These are our terms."})
    accept = field(page, "Page that customers must accept at checkout")
    accept.select_option("Terms and conditions")
    save(page)
    open_settings(page, "payment")
    page.get_by_role("switch", name="Bank transfer").check()
    fill(
        page, {"IBAN": "DE02 1203 0000 0000 2020 51", "Account holder": "Alder & Clay"}
    )
    save(page)
    click(page, "Open the shop")
    confirm(dialog(page, "Open the shop?"), "Open the shop")
    expect(page.locator(".toast")).to_have_count(0)
    page.evaluate("scrollTo(0, 0)")
    _save_picture(page, "payment")


def _import_products(page: Page) -> None:
    open_view(page, "Products")
    page.get_by_role("link", name="Import", exact=True).click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Import products")
    choose_files(page, {"products.csv": PRODUCTS})
    expect(page.get_by_role("button", name="Import 3 items")).to_be_visible()
    _save_picture(page.locator(".import"), "import")
    click(page, "Import 3 items")
    page.get_by_role("link", name="View products").click()


def _place_order(customer: Page) -> None:
    open_guest_checkout(customer, {"MUG-1": 2, "POT-1": 1})
    fill_address(customer, BERLIN)
    customer.get_by_role("checkbox", name="Terms and conditions").check()
    customer.locator("#confirm").click()
    expect(customer.locator(".receipt")).to_be_visible()


def _ship(page: Page) -> None:
    open_view(page, "Orders")
    page.get_by_role("group", name="Filter orders").get_by_text("Unpaid").click()
    page.locator("tr[data-order]").get_by_role("link").click()
    click_action(page, "Mark as paid")
    fill(page, {"Reference": "Transfer 4711"})
    confirm(dialog(page, "as paid?"), "Mark as paid")
    expect(section(page, "Documents")).to_contain_text("INV-1")
    _save_picture(page, "order")
    click_action(page, "Mark as packed")
    expect(order_action(page, "Mark as unpacked")).to_be_attached()
    click_action(page, "Mark as shipped")
    fill(page, {"Tracking number": "00340434161094042557"})
    confirm(dialog(page, "Ship order"), "Mark as shipped")


def _refund(page: Page) -> None:
    click_action(page, "Refund …")
    refund = dialog(page, "Refund order")
    refund.get_by_label("Stoneware mug").fill("1")
    expect(refund.get_by_role("status")).to_have_text("Refund amount €18.00")
    _save_picture(refund, "refund")
    confirm(refund, "Refund")
    click_action(page, "Mark as refunded")
    confirm(dialog(page, "as refunded?"), "Mark as refunded")
    expect(section(page, "Documents")).to_contain_text("INV-2")


def _schedule_sale(page: Page) -> None:
    today = datetime.now(UTC).date()
    saturday = today + timedelta(days=12 - today.weekday())
    monday = saturday + timedelta(days=2)
    open_view(page, "Products")
    in_more_menu(page, "Sales").click()
    click(page, "Create sale …")
    sale = dialog(page, "Create sale")
    fill(sale, {"Name": "Kitchen weekend", "Percentage off": "20"})
    fill(sale, {"Starts": f"{saturday}T00:00", "Ends": f"{monday}T00:00"})
    field(sale, "Applies to").select_option("Some categories or products")
    add_chip(sale, "Categories", "Kitchen")
    expect(sale).to_contain_text("Preview: 2 items")
    page.set_viewport_size({"width": 1180, "height": 1300})
    _save_picture(sale, "sale")
    confirm(sale, "Create sale")


def _close_month(page: Page) -> None:
    open_view(page, "Books")
    field(page, "Period").select_option(index=1)  # This month.
    expect(page.get_by_role("table", name="Journal")).to_contain_text("INV-2")
    _save_picture(page, "books")
    for label in ("Tax report (CSV)", "Journal (CSV)", "All documents (ZIP of PDFs)"):
        assert download(page.get_by_role("button", name=label)).stat().st_size


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as temporary,
        temporary_cluster(Path(temporary) / "c", UNREPLICATED, console=True) as cluster,
        sync_playwright() as playwright,
    ):
        cluster.configure(extra="[shop]\nstart_closed = yes\n")
        cluster.start_all()
        cluster.wait_until_upgraded()
        with open_browsers(launch(playwright), cluster) as browsers:
            page = browsers.page(width=1180, height=940)
            _log_in(page, cluster.operator_password())
            _set_up(page)
            _import_products(page)
            _place_order(browsers.page())
            _ship(page)
            _refund(page)
            _close_month(page)
            _schedule_sale(page)


if __name__ == "__main__":
    main()
