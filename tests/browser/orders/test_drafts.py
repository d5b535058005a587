"""The form of a new order follows the server's draft, except where staff have typed."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.keyboard import focus
from tests.browser.operator_page import open_page
from tests.browser.orders.new_order_page import (
    create,
    create_button,
    enter_order,
    field,
    line,
    open_copy,
    open_form,
    scan,
)
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.system.clusters import temporary_cluster

BAG = [{"item": "BAG"}]
OFFICE = BERLIN | {"company": "Engines Ltd", "line1": "Torstraße 1"}


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("drafts") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            parcel = {
                "id": "parcel",
                "name": "Parcel",
                "countries": ["DE"],
                "price": 500,
            }
            pickup = {"id": "pickup", "name": "Shop", "price": 0, "pickup": True}
            set_up(shop, {**GERMANY, "shipping_methods": [parcel, pickup]})
            shop.put_item("BAG", "Bag", 2190, 500)
            shop.put_item("TEA", "Tea", 450, 500)
            operator.call("put_discount", {"code": "TEN", "amount": 1000})
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def pick_customer(page, text, option):
    page.get_by_role("combobox", name="Find a customer").fill(text)
    page.get_by_role("option", name=option).first.click()


def test_a_voucher_is_not_multiplied(browsers, shop):
    page = open_copy(browsers, shop, enter_order(shop, BAG, discount_code="TEN"))
    expect(page.get_by_text("comes from the original's code TEN")).to_be_visible()

    field(line(page, "Bag"), "Quantity").fill("6")

    assert create(page, shop, "126.40")["discount"] == 1000


def test_a_percentage_follows_until_staff_type_a_discount(browsers, shop):
    page = open_copy(browsers, shop, enter_order(shop, BAG, discount_percent="10"))
    expect(field(page, "Percentage off")).to_have_value("10")
    field(line(page, "Bag"), "Quantity").fill("2")
    expect(create_button(page, "44.42")).to_be_visible()
    focus(field(page, "Add a product").first)
    scan(page, "TEA")
    expect(field(line(page, "Bag"), "Line discount")).to_have_value("4.38")

    field(line(page, "Bag"), "Line discount").fill("1")
    field(line(page, "Bag"), "Quantity").fill("3")

    assert create(page, shop, "74.20")["discount"] == 100


def test_a_customer_who_is_found_by_name_keeps_her_account(browsers, shop):
    user = shop.unique_name("grace")
    email = f"{user}@example.org"
    account = {"username": user, "password": "a ship in port is safe", "email": email}
    shop.operator.call("create_account", account)
    address = BERLIN | {"name": "Grace Hopper"}
    enter_order(shop, BAG, user=user, contact={"email": email}, address=address)
    page = open_form(browsers, shop, "TEA")

    pick_customer(page, "Hopper", "Grace Hopper")

    expect(page.get_by_label("Add the order to the account")).to_be_checked()
    assert create(page, shop, "9.50")["user"] == user


def test_earlier_addresses_keep_their_roles(browsers, shop):
    contact = {"email": f"{shop.unique_name('buyer')}@example.org"}
    billed = {"billing_address": OFFICE, "vat_id": "DE123456789"}
    enter_order(shop, BAG, contact=contact, address=BERLIN | {"line1": "Am Park 3"})
    page = open_form(browsers, shop, "TEA")
    enter_order(shop, BAG, contact=contact, **billed)

    pick_customer(page, contact["email"], contact["email"])
    expect(field(page, "VAT ID")).to_have_value("DE123456789")
    field(page, "Earlier addresses").select_option(index=1)
    expect(page.get_by_label("Separate billing address")).not_to_be_checked()
    expect(field(page, "VAT ID")).to_have_value("")
    field(page, "Earlier addresses").select_option(index=0)

    order = create(page, shop, "9.50")
    assert (order["address"], order["billing_address"]) == (BERLIN, OFFICE)


@pytest.mark.parametrize("is_pickup", [False, True])
def test_an_order_without_a_parcel_is_billed_to_the_company(browsers, shop, is_pickup):
    email = enter_order(shop, BAG, address=OFFICE)["contact"]["email"]
    page = open_form(browsers, shop, "TEA")
    pick_customer(page, email, email)
    expect(field(page, "Company")).to_have_value("Engines Ltd")
    is_billed = page.get_by_label("Separate billing address")

    page.get_by_label("Handed over now").check()
    expect(is_billed).to_be_checked()
    if is_pickup:
        page.get_by_label("Handed over now").uncheck()
        expect(is_billed).not_to_be_checked()
        field(page, "Shipping method").select_option("pickup")

    assert create(page, shop, "4.50")["billing_address"] == OFFICE


def test_only_a_replacement_keeps_an_additions_free_shipping(browsers, shop):
    first = enter_order(shop, BAG)
    page = open_page(browsers, shop, f"new-order?add={first['id']}")
    expect(field(page, "Add a product").first).to_be_focused()
    scan(page, "TEA")
    addition = create(page, shop, "4.50")
    expect(create_button(open_copy(browsers, shop, addition), "9.50")).to_be_visible()

    shop.operator.call("cancel_order", {"order": addition["id"]})
    page = open_copy(browsers, shop, addition)
    expect(page.get_by_text(f"shipped with order {first['number']}")).to_be_visible()
    field(line(page, "Tea"), "Quantity").fill("2")
    expect(create_button(page, "9.00")).to_be_visible()

    page.get_by_role("button", name="Make a plain copy").click()
    expect(create_button(page, "14.00")).to_be_visible()
