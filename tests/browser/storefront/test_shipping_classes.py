# ruff: noqa: RUF001 (delivery times have en dashes)
"""The cart, the checkout and the order's page with shipping classes and times."""

import re
from collections.abc import Iterator, Mapping

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

METHODS = [
    {
        "id": "parcel",
        "name": "Parcel",
        "countries": ["DE"],
        "price": 590,
        "free_from": 9000,
        "max_weight_grams": 10_000,
        "excluded_classes": ["Bulky", "Piano", "Plant"],
        "surcharges": [{"class": "Glass", "amount": 300}],
        "min_days": 2,
        "max_days": 4,
    },
    {
        "id": "freight",
        "name": "Freight",
        "countries": ["DE"],
        "price": 4900,
        "required_classes": ["Bulky"],
        "excluded_classes": ["Piano"],
        "instructions": "To the kerb. The driver calls you first.",
        "min_days": 5,
        "max_days": 10,
    },
    {
        "id": "nursery",
        "name": "Nursery van",
        "countries": ["AT"],
        "price": 900,
        "only_classes": ["Plant"],
    },
    {
        "id": "store",
        "name": "Our store",
        "price": 0,
        "pickup": True,
        "min_days": 1,
        "max_days": 1,
    },
]
PIANO_REASON = re.compile(r"because it contains “\W?<b>Piano</b>\W?”\.")
PAYMENT_METHODS = [
    {"id": "bank_transfer", "days": 14, "instructions": "IBAN DE02 1203 0000"},
    {"id": "on_delivery"},
]


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("shipping-classes") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            methods = {"shipping_methods": METHODS, "payment_methods": PAYMENT_METHODS}
            set_up(shop, {**GERMANY, **methods})
            shop.put_item("VASE", "Vase", 3000, shipping_class="Glass")
            shop.put_item("SOFA", "Sofa", 5000, shipping_class="Bulky", lead_days=20)
            shop.put_item("PIANO", "<b>Piano</b>", 5000, shipping_class="Piano")
            shop.put_item("PALM", "<b>Palm</b>", 7000, shipping_class="Plant")
            shop.put_item("ATLAS", "Atlas", 1000, preorder_date="2099-03-05")
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("status of 400")  # A declined quote.
        yield browsers


def open_checkout(browsers: Browsers, cart: Mapping[str, int]) -> Page:
    page = open_guest_checkout(browsers.page(width=360), cart)
    fill_address(page, BERLIN)
    return page


def methods(page: Page) -> Locator:
    return page.locator("#shipping-method")


@pytest.mark.parametrize(
    ("cart", "note", "hints"),
    [
        ({"LAMP": 1}, "Shipping €5.90, free from €90.00.", 1),
        ({"LAMP": 6}, "Pickup only.", 0),
        ({"BOOK": 1, "VASE": 1}, "Shipping is calculated at checkout.", 0),
        ({"BOOK": 1, "SOFA": 1}, "Shipping €49.00.", 0),
        ({"BOOK": 1, "PIANO": 1}, "Pickup only.", 0),
    ],
)
def test_cart_counts_only_methods_that_can_carry_it(
    browsers: Browsers, cart: Mapping[str, int], note: str, hints: int
) -> None:
    page = open_guest_checkout(browsers.page(), cart)

    page.get_by_role("link", name="Edit cart").click()

    expect(page.get_by_text(f"Tax included. {note}")).to_be_visible()
    expect(page.get_by_text("more for free")).to_have_count(hints)


def test_time_follows_the_payment_method(browsers: Browsers) -> None:
    page = open_checkout(browsers, {"BOOK": 1, "SOFA": 1})
    expect(methods(page)).to_contain_text("25–30 working days after you send the")

    page.get_by_role("radio", name="Payment on delivery").check()

    expect(methods(page).locator(".choice-time")).to_have_text(
        "Delivery in 25–30 working days"
    )


def test_time_counts_from_a_preorder(browsers: Browsers) -> None:
    page = open_checkout(browsers, {"BOOK": 1, "ATLAS": 1})
    expect(methods(page)).to_contain_text("2–4 working days from March 5, 2099")


def test_order_shows_its_time_until_it_is_shipped(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_checkout(browsers, {"BOOK": 1})
    page.get_by_role("button", name="Place order for €25.90").click()
    order = shown_order(page, shop)["id"]
    facts = page.locator(".receipt-facts")
    expect(facts).to_contain_text("2–4 working days after you send the payment")

    payment = {"order": order, "amount": 2590, "reference": "transfer 1"}
    shop.operator.call("confirm_payment", payment)
    page.reload()
    expect(facts.get_by_text("Delivery in")).to_have_text(
        "Delivery in 2–4 working days"
    )

    shop.operator.call("mark_order", {"order": order, "delivery": "shipped"})
    page.reload()
    expect(facts).to_contain_text("Parcel")
    expect(facts).not_to_contain_text("working days")


def test_item_that_cannot_be_shipped_is_named_and_picked_up(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_checkout(browsers, {"PALM": 1})
    expect(methods(page)).to_contain_text("<b>Palm</b>")
    expect(methods(page)).to_contain_text("Choose “Pick up”")
    expect_to_fit(page)
    assert violations(page) == []

    page.get_by_role("radio", name="Pick up").check()

    expect(methods(page)).to_contain_text("Ready to collect in 1 working day")
    page.get_by_role("button", name="Place order for €70.00").click()
    assert shown_order(page, shop)["shipping_method"]["id"] == "store"


def test_surcharge_names_its_product(browsers: Browsers) -> None:
    page = open_checkout(browsers, {"BOOK": 1, "VASE": 3})
    expect(methods(page).locator(".choice-details")).to_have_text(
        re.compile(r"^The price includes a surcharge for “\W?Vase\W?”\.$")
    )


def test_pickup_only_cart_opens_on_the_pickup(browsers: Browsers) -> None:
    page = open_guest_checkout(browsers.page(width=360), {"BOOK": 1, "PIANO": 1})

    expect(page.get_by_role("radio", name="Pick up")).to_be_checked()
    expect(page.locator("#delivery-mode")).to_contain_text(PIANO_REASON)
    expect(page.get_by_text("Depends on your address")).to_have_count(0)
    expect(page.get_by_role("button", name="Place order for €70.00")).to_be_enabled()
    expect_to_fit(page)
    assert violations(page) == []


def test_cart_too_heavy_to_ship_opens_on_the_pickup(browsers: Browsers) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 6})

    expect(page.get_by_role("radio", name="Pick up")).to_be_checked()
    expect(page.locator("#delivery-mode")).to_contain_text("too heavy to ship.")


def test_pickup_only_cart_names_its_product(browsers: Browsers) -> None:
    page = open_guest_checkout(browsers.page(), {"BOOK": 1, "PIANO": 1})

    page.get_by_role("link", name="Edit cart").click()

    expect(page.locator("#price-note")).to_contain_text(PIANO_REASON)


def test_time_disappears_when_the_item_sells_out(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = browsers.page()
    page.goto(f"/items/{shop.put_item('MUG', 'Mug')}")
    expect(page.locator("#delivery-time")).to_be_visible()

    shop.put_item("MUG", "Mug", stock=0)

    expect(page.locator("#delivery-time")).to_be_hidden()
