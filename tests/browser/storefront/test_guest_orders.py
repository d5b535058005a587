"""A guest pays by bank transfer, on two devices, and then creates an account."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    ShopHelper,
    log_in,
    open_browsers,
    route_settings,
    violations,
)
from tests.browser.operator_page import dialog, open_page
from tests.browser.shop_notices import open_shop_notices
from tests.system.clusters import temporary_cluster

SHOP = """[shop]
currency = RWF
ask = name email
payment = outside
payment_minutes = 20160
payment_text = IBAN CH93 0076 2011 6238 5295 7
"""


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("guests") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def place_guest_order(browsers):
    """Place an order as a guest, and return the page that shows it and the order."""
    page = browsers.page()
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "B", "quantity": 2}).ok
    contact = {"name": "Robin", "email": "robin@example.org"}
    order = api.post("/api/v1/checkout", data={"contact": contact}).json()
    page.goto(f"/#/orders/{order['id']}")
    return page, order


def test_private_link_and_registration(browsers, shop):
    page, order = place_guest_order(browsers)
    expect(page.locator("#to-pay-title")).to_have_text(re.compile(r"RWF\s500 to pay"))
    expect(page.locator("#to-pay")).to_contain_text("Thank you for your order.")
    expect(page.locator("#to-pay")).to_contain_text(
        re.compile(r"until .*(UTC|GMT|[A-Z]{2,4}T)")
    )
    assert violations(page) == []

    phone = browsers.page(width=360)
    phone.goto(page.locator("[data-link]").get_attribute("data-link"))
    expect(phone.locator("#payment-text")).to_contain_text("IBAN CH93")
    expect(phone.get_by_role("button", name="Cancel order")).to_have_count(0)

    page.goto("/#/register?next=orders")
    page.get_by_label("Username").fill(shop.unique_name("robin"))
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Create account").click()
    page.get_by_role("button", name="Use this address").click()
    page.locator(f'[data-order="{order["id"]}"]').click()
    expect(page.get_by_role("button", name="Cancel order")).to_be_visible()


def test_checkout_prefills_the_account_address(browsers, shop):
    user = f"{shop.unique_name('ann')}@example.org"
    shop.operator.call("create_account", {"username": user, "password": PASSWORD})
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
    page = browsers.page()
    log_in(page, user)

    page.goto("/#/checkout")

    expect(page.get_by_label("Email address")).to_have_value(user)


def test_ship_dialog_keeps_the_internal_note_from_the_customer(browsers, shop):
    customer, order = place_guest_order(browsers)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    staff = open_page(browsers, shop, f"orders/{order['id']}")

    staff.get_by_role("button", name="Mark as shipped …").click()
    modal = dialog(staff, f"Ship order {order['number']}")
    modal.get_by_label("Message to the customer").fill("Enjoy it")
    modal.get_by_label("Internal note").fill("Left out the sample")
    modal.get_by_role("button", name="Mark as shipped", exact=True).click()

    history = staff.get_by_role("region", name="History")
    expect(history).to_contain_text("Left out the sample")
    customer.reload()
    expect(customer.locator("#view")).to_contain_text("Enjoy it")
    expect(customer.locator("#view")).not_to_contain_text("sample")


def test_an_order_is_shown_in_its_own_currency(browsers, shop):
    page, order = place_guest_order(browsers)
    earlier = {**order, "currency": "CHF", "decimals": 2}
    page.route(f"**/orders/{order['id']}", lambda route: route.fulfill(json=earlier))

    page.reload()

    expect(page.locator("#order-total")).to_have_text(re.compile(r"CHF\s5\.00"))


def test_operator_is_warned_of_a_new_currency(browsers, shop):
    page = open_page(browsers, shop, "items")
    expect(page.locator("#shop-notices")).to_be_empty()
    stored = '{"currency": "CHF", "decimals": 2}'
    page.evaluate("text => localStorage.setItem('cartnet.currency', text)", stored)

    page.reload()

    example = re.compile(r"CHF\s12\.50 now costs RWF\s1,250")
    expect(open_shop_notices(page)).to_contain_text(example)
    assert violations(page) == []
    page.get_by_role("button", name="I have checked the prices").click()
    expect(page.locator("#shop-notices")).to_be_empty()


def test_page_works_until_the_decimals_are_known(browsers, shop):
    """Without the decimals, stock is live, and prices stay as the server wrote them."""
    browsers.allow_error("503")
    page = browsers.page()
    page.add_init_script(
        """document.addEventListener("readystatechange", () => {
          delete document.documentElement.dataset.decimals;
        });"""
    )
    route_settings(page, lambda route: route.fulfill(status=503))
    shop.operator.call("put_item", {"item": "D", "name": "D", "price": 250, "stock": 9})
    page.goto("/")
    card = page.locator('.item[data-item="D"]')
    shop.operator.call("change_item", {"item": "D", "price": 300, "stock": 3})
    expect(card).to_contain_text("Only 3 left")
    expect(card).to_contain_text(re.compile(r"RWF\s250"))

    page.unroute("**/api/v1/shop")

    expect(card).to_contain_text(re.compile(r"RWF\s300"))
