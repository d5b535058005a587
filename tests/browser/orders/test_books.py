"""Stored documents on the pages of an order, the Books view, and its settings."""

import csv
import json
import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any
from zipfile import ZipFile

from playwright.sync_api import Page, Route, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper, log_in, violations
from tests.browser.german_shop import (
    SETTINGS,
    both_engines,
    browsers,
    card,
    confirm,
    numbered,
    place_order,
    shop,
)
from tests.browser.operator_page import dialog, log_in_operator, open_page
from tests.browser.order_pages import download, open_order, private_link
from tests.browser.shops import change_settings
from tests.browser.storefront.steps import account_page

ALL_TIME = "books?since=2000-01-01&until=2999-12-31"

__all__ = ["browsers", "shop"]


def paid_order(shop: ShopHelper) -> Any:
    """Pay for a new order. Return the customer's view, which has the access key."""
    order = place_order(shop, paid=False)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    return order


def rewrite(page: Page, url: str, change: Callable[[Any], Any]) -> None:
    """Change the JSON that a page receives from the matching URLs."""

    def serve(route: Route) -> None:
        route.fulfill(json=change(route.fetch().json()))

    page.route(re.compile(url), serve)


def without(*names: str) -> Callable[[Any], Any]:
    return lambda found: {key: found[key] for key in found if key not in names}


@both_engines
def test_close_a_month(browsers: Browsers, shop: ShopHelper) -> None:
    """A bookkeeper with only Payments gets files that agree with the page."""
    order = paid_order(shop)
    shop.operator.call("refund_order", {"order": order["id"], "shipping": True})
    invoice, note = numbered(shop, order)
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["payments"]})
    page = browsers.page()
    next_month = datetime.fromisoformat(invoice["date"]).replace(day=15) + timedelta(30)
    page.clock.set_fixed_time(next_month)
    log_in(page, user)

    page.goto("/operator#books")

    journal = page.get_by_role("table", name="Journal")
    expect(journal).to_contain_text(re.compile(f"Invoice {invoice['number']}.*€68.87"))
    expect(journal).to_contain_text(re.compile(f"note {note['number']}.*\u2212€5.90"))
    expect(journal.get_by_role("link")).to_have_count(0)
    expect(page.get_by_role("button", name="ZIP")).to_have_count(0)
    shown = page.get_by_role("table", name="Tax report").locator("tfoot .num")
    page.get_by_label("Column separator").select_option("Semicolon")
    decimal_mark = page.get_by_label("Decimal mark")
    decimal_mark.select_option(",")
    assert decimal_mark.evaluate("field => field.offsetWidth < innerWidth / 4")
    for label in ("Tax report (CSV)", "Journal (CSV)"):
        path = download(page.get_by_role("button", name=label))
        with path.open(encoding="utf-8-sig", newline="") as file:
            rows = list(csv.DictReader(file, delimiter=";"))
        assert all("," in row["Net"] for row in rows)
        sums = [
            sum(Decimal(row[n].replace(",", ".")) for row in rows)
            for n in ("Net", "Tax", "Gross")
        ]
        expect(shown).to_have_text([f"€{amount:,}" for amount in sums])
    check_accessibility(page)
    page.get_by_label("Period").select_option(label=f"{next_month:%B %Y}")
    expect(page.get_by_text("No documents in this period.")).to_be_visible()


def test_periods(browsers: Browsers, shop: ShopHelper) -> None:
    """Last month is that of the shop's time zone, in which it is already March."""
    page = browsers.page()
    page.clock.set_fixed_time(datetime(2028, 2, 29, 23, 30, tzinfo=UTC))
    log_in_operator(page, shop)
    page.goto("/operator#books")
    period, since, until = [
        page.get_by_label(label, exact=True) for label in ("Period", "From", "To")
    ]
    expect(period.locator(":checked")).to_have_text("February 2028")
    expect(until).to_have_value("2028-02-29")

    period.select_option(label="Q4 2027")
    expect(since).to_have_value("2027-10-01")
    expect(until).to_have_value("2027-12-31")
    since.fill("2028-01-01")
    expect(page.get_by_text("The end date is before the start date.")).to_be_visible()
    since.fill("2027-10-02")
    page.reload()
    expect(since).to_have_value("2027-10-02")
    expect(period.locator(":checked")).to_have_text("Other dates")


def test_journal_has_further_pages(browsers: Browsers, shop: ShopHelper) -> None:
    numbered(shop, paid_order(shop))
    numbered(shop, paid_order(shop))
    entries = shop.operator.call("list_documents", {"oldest_first": True})["documents"]
    page = open_page(browsers, shop, "orders")
    size = f"&limit={len(entries) - 1}"
    page.route("**/documents?*", lambda r: r.continue_(url=r.request.url + size))
    page.goto(f"/operator#{ALL_TIME}")

    page.get_by_role("button", name="Show more").click()

    titles = page.get_by_role("table", name="Journal").get_by_role("rowheader")
    expect(titles).to_have_text([re.compile(f" {e['number']}$") for e in entries])
    expect(page.get_by_role("button", name="Show more")).to_be_hidden()


def test_losses_are_loud(browsers: Browsers, shop: ShopHelper) -> None:
    numbered(shop, paid_order(shop))
    page = open_page(browsers, shop, "orders")
    loss = {"rows": [], "missing_numbers": ["R-7", "R-8"]}
    rewrite(page, "/tax-report", lambda r: {**r, **loss, "lost": r["rows"]})
    rewrite(
        page,
        r"/documents\?",
        lambda p: {**p, "documents": [{**e, "lost": True} for e in p["documents"]]},
    )
    page.goto(f"/operator#{ALL_TIME}")

    expect(page.locator(".notice.bad")).to_contain_text(["were lost", "R-7, R-8"])
    expect(card(page, "Lost documents")).to_contain_text("Germany")
    expect(card(page, "Journal")).to_contain_text("Lost")
    expect(card(page, "Journal").get_by_role("link")).to_have_count(0)
    check_accessibility(page)


def test_upgraded_shop_starts_a_series(browsers: Browsers, shop: ShopHelper) -> None:
    """The overview and the books lead to the dialog, which continues old numbers."""
    browsers.allow_error("409")
    page = open_page(browsers, shop, "orders")
    rewrite(page, "/tax-report", lambda report: {**report, "keeps_books": False})
    rewrite(page, "/invoice-series", lambda _: {"series": [], "next_number": None})
    for view in ("books", "sales"):
        page.goto(f"/operator#{view}")
        page.get_by_role("link", name="Set up invoices").click()
        expect(card(page, "Invoices")).to_contain_text("keeps no books yet")
    page.get_by_role("button", name="Start a series …").click()
    page.unroute_all(behavior="wait")
    modal = page.get_by_role("dialog")
    modal.get_by_label("Prefix").fill("TEST-")
    modal.get_by_role("button", name="Start series").click()
    expect(modal).to_contain_text("could repeat the numbers")
    modal.get_by_label("Prefix").fill("R-")
    modal.get_by_label("First number").fill("4712")
    expect(modal).to_contain_text("The next document gets R-4712.")
    assert violations(page) == []
    confirm(modal, "Start series")

    expect(card(page, "Invoices")).to_contain_text("Next number: R-4712")
    assert numbered(shop, paid_order(shop))[0]["number"] == "R-4712"


def test_document_keeps_its_terms(browsers: Browsers, shop: ShopHelper) -> None:
    """It has the settings of its day, whatever the shop's are now."""
    change_settings(shop, {"language": "de", "vat_id": "DE811907980"})
    page = open_page(browsers, shop, "settings?show=invoices")
    expect(page.get_by_label("Email invoices")).to_be_disabled()
    page.get_by_label("Note on every invoice").fill("<i>HRB 1</i>")
    page.get_by_role("button", name="Save", exact=True).click()
    expect(card(page, "Notifications")).to_contain_text("Settings saved.")
    order = paid_order(shop)
    (invoice,) = numbered(shop, order)
    customer = browsers.page(width=320)
    customer.goto(private_link(order, f"/documents/{invoice['id']}"))
    before = customer.get_by_role("article").inner_text()
    for text in (f"Rechnung {invoice['number']}", "DE811907980", "<i>HRB 1</i>"):
        assert text in before

    today = {"language": "en", "timezone": "Pacific/Kiritimati", "name": "Renamed"}
    change_settings(shop, {**today, "vat_id": None, "invoice_note": None})
    customer.reload()

    expect(customer.get_by_role("link", name="Back to the order")).to_be_visible()
    assert customer.get_by_role("article").inner_text() == before
    change_settings(shop, SETTINGS)


def test_issue_and_replace(browsers: Browsers, shop: ShopHelper) -> None:
    order = place_order(shop, paid=False)
    page = open_order(browsers, shop, order)
    documents = card(page, "Documents")
    for label in ("Issue invoice", "Replace invoice"):
        documents.get_by_role("button", name=label).click()
        confirm(dialog(page, label.split()[0]), label)
    expect(documents.get_by_role("listitem")).to_have_count(3)
    documents.get_by_role("button", name="Print invoice").last.click()

    first, note, second = numbered(shop, order)
    expect(page.locator(".printout h2")).to_have_text(f"Invoice {second['number']}")
    expect(page.locator(".printout")).to_contain_text(f"“order {order['number']}”")
    expect(page.locator(".printout")).to_contain_text(
        f"replaces invoice {first['number']} of"
    )
    expect(documents).to_contain_text(re.compile(f"{first['number']}.*Replaced"))
    check_accessibility(page)
    customer = browsers.page()
    customer.goto(private_link(order, f"/documents/{second['id']}"))
    expect(customer.get_by_role("article")).to_contain_text(second["number"])
    customer.get_by_role("link", name="Back to the order").click()
    customer.get_by_role("link", name=f"Credit note {note['number']}").click()
    sheet = customer.get_by_role("article")
    expect(sheet).to_contain_text(f"cancels invoice {first['number']} of")
    expect(sheet).not_to_contain_text("Refunded")
    expect(customer.get_by_role("article")).to_contain_text(first["number"])


def test_pages_wait_for_the_number(browsers: Browsers, shop: ShopHelper) -> None:
    order = paid_order(shop)
    (invoice,) = numbered(shop, order)
    customer, staff = browsers.page(), open_order(browsers, shop, order)
    for page in (customer, staff):
        rewrite(page, "/api/.*/documents/", without("number", "date", "language"))
    customer.goto(private_link(order, f"/documents/{invoice['id']}"))
    expect(customer.get_by_text("This document is being prepared")).to_be_visible()
    expect(customer.get_by_role("button", name="Print")).to_have_count(0)
    with staff.expect_response(re.compile("/documents/")):
        staff.get_by_role("button", name="Print invoice").click()

    for page in (staff, customer):
        page.unroute_all(behavior="wait")
        expect(page.locator(".invoice h2")).to_have_text(f"Invoice {invoice['number']}")


def test_urls_of_documents(browsers: Browsers, shop: ShopHelper) -> None:
    """They work for stored documents, and for an order outside the books."""
    refunded, cancelled = paid_order(shop), paid_order(shop)
    shop.operator.call("refund_order", {"order": refunded["id"], "amount": 100})
    for order in (refunded, cancelled):
        shop.operator.call("cancel_order", {"order": order["id"]})
        stored = [each["number"] for each in numbered(shop, order)]
        derived = [f"{order['number']}{n}" for n in ("", "-1", "-2")][: len(stored)]
        outside = browsers.page()
        rewrite(outside, "/view$", without("documents"))
        for page, numbers in ((browsers.page(), stored), (outside, derived)):
            for position, number in enumerate(numbers):
                page.goto(private_link(order))
                page.locator(".document-row a").nth(position).click()
                expect(page.locator(".invoice h2")).to_have_text(
                    re.compile(f" {number}$")
                )
            page.goto(private_link(order, "/documents/unknown"))
            expect(page.get_by_text("Document not found")).to_be_visible()


def test_pdf_files(browsers: Browsers, shop: ShopHelper) -> None:
    """The customer, staff and the period's ZIP file get the same bytes."""
    order = paid_order(shop)
    (invoice,) = numbered(shop, order)
    customer, staff = browsers.page(), open_order(browsers, shop, order)
    urls: list[str] = []
    customer.on("request", lambda request: urls.append(request.url.partition("#")[0]))
    customer.goto(private_link(order, f"/documents/{invoice['id']}"))

    pdf = download(customer.get_by_role("button", name="Download PDF"))

    assert any(url.endswith(".pdf") for url in urls)
    assert not any(order["access_key"] in url for url in urls)
    assert pdf.read_bytes().startswith(b"%PDF-")
    same = download(staff.get_by_role("button", name="Download PDF"))
    assert same.read_bytes() == pdf.read_bytes()
    staff.goto(f"/operator#{ALL_TIME}")
    with ZipFile(download(staff.get_by_role("button", name="ZIP of PDFs"))) as files:
        (name,) = [n for n in files.namelist() if f"{invoice['number']}." in n]
        assert files.read(name) == pdf.read_bytes()


def test_customers_own_data_has_her_invoices(
    browsers: Browsers, shop: ShopHelper
) -> None:
    order = paid_order(shop)
    (invoice,) = numbered(shop, order)
    page = account_page(browsers, order["user"], "Your data", width=360)

    data = json.loads(
        download(page.get_by_role("button", name="Download")).read_bytes()
    )

    assert [each["number"] for each in data["documents"]] == [invoice["number"]]


def test_orders_with_money_owed_on_delivery(
    browsers: Browsers, shop: ShopHelper
) -> None:
    owed, paid = (place_order(shop, "on_delivery", paid=each) for each in (False, True))
    page = open_order(browsers, shop, owed)
    page.goto("/operator#orders")
    expect(page.locator(f'a[href$="/{paid["id"]}"]')).to_be_visible()

    page.get_by_role("link", name="Pays on delivery").click()

    expect(page.locator(f'a[href$="/{paid["id"]}"]')).to_have_count(0)
    expect(page.locator(f'a[href$="/{owed["id"]}"]')).to_be_visible()
