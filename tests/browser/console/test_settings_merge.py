"""Two people edit the same page of the settings at once, or a response is lost."""

from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    add_method,
    change,
    click,
    field,
    fill,
    save,
    saved,
)
from tests.browser.shops import run_own_shop
from tests.system.surroundings import ShopFolders

PARCEL = {"id": "parcel", "name": "Parcel", "price": 590, "countries": ["DE"]}
LETTER = {"id": "letter", "name": "Letter", "price": 190, "countries": ["DE"]}
PICKUP = {"id": "pickup", "name": "Collect", "price": 0, "pickup": True}
MERGED = "The form now shows their changes together with yours."


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    with run_own_shop(shop_folders, "merge", {}) as shop:
        shop.cluster.warnings.append(r"warning  the currency has changed.*\n")
        yield shop


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with its default settings."""
    change(own_shop, payment_methods=None, payment="none")
    change(
        own_shop,
        **dict.fromkeys(saved(own_shop).keys() - {"version"}),
    )
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


def open_twice(browsers: Browsers, shop: ShopHelper, name: str) -> list[Page]:
    browsers.allow_error("409")
    return [open_page(browsers, shop, f"settings?show={name}") for _ in range(2)]


def row(page: Page, name: str) -> Locator:
    return page.get_by_role("group", name=name, exact=True)


def save_second(page: Page, notice: str = MERGED) -> None:
    """Save a form that a colleague's save has outdated, and confirm the merge."""
    click(page, "Save")
    expect(page.locator(".dock [role=alert]")).to_contain_text(notice)
    save(page)


def column(shop: ShopHelper, setting: str, *names: str) -> list[tuple[Any, ...]]:
    return [tuple(each.get(name) for name in names) for each in saved(shop)[setting]]


def test_shipping_methods(browsers: Browsers, shop: ShopHelper) -> None:
    change(shop, shipping_methods=[PICKUP, PARCEL, LETTER])
    first, second = open_twice(browsers, shop, "shipping")
    fill(row(first, "Parcel"), {"Price": "6.90"})
    fill(row(first, "Letter"), {"Free for orders from": "20"})
    click(row(first, "Collect"), "Remove shipping method")
    add_method(first, "Экспресс", "15", "Austria")
    fill(row(second, "Letter"), {"Price": "2.10"})
    add_method(second, "Курьер", "9", "France")  # The form derives the same id.
    save(first)

    save_second(second)

    assert column(shop, "shipping_methods", "id", "name", "price", "free_from") == [
        ("parcel", "Parcel", 690, None),
        ("letter", "Letter", 210, 2000),
        ("shipping", "Экспресс", 1500, None),
        ("shipping-2", "Курьер", 900, None),
    ]


def test_conflicts_show_their_values(browsers: Browsers, shop: ShopHelper) -> None:
    change(shop, currency="EUR", shipping_methods=[PARCEL, LETTER, PICKUP])
    first, second = open_twice(browsers, shop, "shipping")
    fill(row(first, "Parcel"), {"Price": "6.90", "Note for customers": "Tracked"})
    click(row(first, "Letter"), "Remove shipping method")
    fill(row(first, "Collect"), {"Note for customers": "<b>Mondays</b>"})
    add_method(first, "Express", "15", "Austria")
    save(first)
    fill(row(second, "Parcel"), {"Price": "7.50"})
    fill(row(second, "Letter"), {"Price": "2.10"})
    click(row(second, "Collect"), "Remove shipping method")
    add_method(second, "Express", "15", "France")

    click(second, "Save")

    expect(second.locator(".dock").get_by_role("listitem")).to_have_text(
        [
            "Parcel, Price: they saved “6.90”.",
            "Letter: they removed it.",
            "Collect (which you removed), Note for customers: they saved "
            "“<b>Mondays</b>”.",
            "Express, Ships to: they saved “Austria”.",
        ]
    )
    expect(field(row(second, "Parcel"), "Price")).to_have_value("7.50")
    assert violations(second) == []
    assert column(shop, "shipping_methods", "price") == [(690,), (0,), (1500,)]
    save(second)
    assert column(shop, "shipping_methods", "id", "price", "instructions") == [
        ("parcel", 750, "Tracked"),
        ("letter", 210, None),
        ("express", 1500, None),
    ]


def test_tax_rates(browsers: Browsers, shop: ShopHelper) -> None:
    germany = {"country": "DE", "class": "standard", "rate": "19"}
    austria = {"country": "AT", "class": "standard", "rate": "20"}
    change(shop, country="DE", tax_rates=[germany, austria])
    first, second = open_twice(browsers, shop, "tax")
    click(first, "Add tax class …")
    fill(first.get_by_role("dialog"), {"Name": "food"})
    click(first, "Add class")
    fill(row(first, "Germany"), {"Standard rate": "16"})
    fill(row(first, "Austria"), {"Food rate": "10"})
    fill(row(second, "Austria"), {"Standard rate": "21"})
    save(first)

    save_second(second)

    rates = column(shop, "tax_rates", "country", "class", "rate")
    assert [(*place, float(rate)) for *place, rate in rates] == [
        ("DE", "standard", 16),
        ("AT", "standard", 21),
        ("AT", "food", 10),
    ]


def test_menu(browsers: Browsers, shop: ShopHelper) -> None:
    change(shop, menu=[{"label": each, "path": f"/search?q={each}"} for each in "ABCD"])
    first, second = open_twice(browsers, shop, "menu")
    first.get_by_role("button", name="Move up").last.click()
    first.get_by_role("button", name="Remove link").first.click()
    second.get_by_role("button", name="Move up").first.click()
    field(second, "Label").last.fill("Deals")
    save(first)

    save_second(second)

    assert column(shop, "menu", "label") == [("B",), ("Deals",), ("C",)]


def test_legal_links(browsers: Browsers, shop: ShopHelper) -> None:
    change(
        shop, pages=[{"name": each, "url": f"https://{each}.test/"} for each in "ab"]
    )
    first, second = open_twice(browsers, shop, "legal")
    field(first, "Page name").first.fill("Terms")
    field(second, "Page name").last.fill("Privacy")
    save(first)

    save_second(second)

    assert column(shop, "pages", "name") == [("Terms",), ("Privacy",)]


def test_payment_methods(browsers: Browsers, shop: ShopHelper) -> None:
    first, second = open_twice(browsers, shop, "payment")
    first.get_by_role("switch", name="Payment on delivery").check()
    second.get_by_role("switch", name="Bank transfer").check()
    fill(second, {"Bank details or instructions": "Account 31926819"})
    save(first)

    save_second(second)

    assert column(shop, "payment_methods", "id") == [
        ("on_delivery",),
        ("bank_transfer",),
    ]


def test_mail_texts(browsers: Browsers, shop: ShopHelper) -> None:
    first, second = open_twice(browsers, shop, "email-texts")
    fill(first, {"Order shipped": "On its way", "Order refunded": "Sorry"})
    fill(second, {"Order confirmed": "Thanks", "Order refunded": "Goodbye"})
    save(first)

    save_second(second, "Order refunded: they saved “Sorry”.")

    assert saved(shop)["mail_texts"] == {
        "confirmed": "Thanks",
        "shipped": "On its way",
        "refunded": "Goodbye",
    }


def test_parts_of_the_address(browsers: Browsers, shop: ShopHelper) -> None:
    change(shop, street="1 Elm St", city="Akron", address="1 Elm St\nAkron")
    first, second = open_twice(browsers, shop, "details")
    fill(first, {"Street and number": "2 Oak St"})
    fill(second, {"City": "Dayton"})
    save(first)

    save_second(second)

    assert saved(shop)["address"] == "2 Oak St\nDayton"


def test_edit_of_a_field_that_no_longer_applies(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change(shop, shipping=490)
    first, second = open_twice(browsers, shop, "shipping")
    add_method(first, "Express", "15", "Austria")
    fill(second, {"Flat price": "5.90"})
    save(first)

    click(second, "Save")

    expect(second.locator(".dock [role=alert]")).to_contain_text(
        "After their changes, this no longer applies: Flat price."
    )


def lose_save(browsers: Browsers, page: Page, *, arrives: bool = True) -> None:
    """Save the form, but get no response."""

    def lose(route: Route) -> None:
        if arrives:
            route.fetch()
        route.abort()

    browsers.allow_error("ERR_FAILED")
    page.route("**/api/v1/settings", lose, times=1)
    click(page, "Save")
    expect(page.get_by_text("may have been saved anyway")).to_be_visible()


@pytest.mark.parametrize("arrives", [True, False])
@pytest.mark.parametrize("price", [590, 690])
def test_correction_after_a_lost_response(
    browsers: Browsers, shop: ShopHelper, price: int, arrives: bool
) -> None:
    change(shop, shipping_methods=[PARCEL])
    version = saved(shop)["version"]
    page = open_page(browsers, shop, "settings?show=shipping")
    fill(page, {"Price": "0.69"})
    lose_save(browsers, page, arrives=arrives)

    fill(page, {"Price": f"{price / 100:.2f}"})
    expect(page.get_by_text("Unsaved changes", exact=True)).to_be_visible()
    save(page)

    assert column(shop, "shipping_methods", "price") == [(price,)]
    if not arrives:  # The mistyped price was never offered.
        assert saved(shop)["version"] == version + (price != PARCEL["price"])


def test_discarding_after_a_lost_response(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings")
    fill(page, {"Shop name": "Saved"})
    lose_save(browsers, page)
    fill(page, {"Shop name": "Typed"})

    click(page, "Discard")
    click(page.get_by_role("dialog"), "Discard")

    expect(field(page, "Shop name")).to_have_value("Saved")


def test_colleague_saves_after_a_lost_response(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change(shop, shipping_methods=[PARCEL])
    page = open_page(browsers, shop, "settings?show=shipping")
    add_method(page, "Express", "15", "Austria")
    lose_save(browsers, page)
    parcel, express = saved(shop)["shipping_methods"]
    change(shop, shipping_methods=[parcel | {"price": 690}, express])

    fill(row(page, "Express"), {"Price": "16"})
    save_second(page)

    assert column(shop, "shipping_methods", "price") == [(690,), (1600,)]
