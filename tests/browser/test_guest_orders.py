"""A guest pays by bank transfer, on two devices, and then creates an account."""

from __future__ import annotations

import configparser
import re

import pytest
from playwright.sync_api import expect

from tests.browser.operating import dialog, open_page
from tests.browser.visits import (
    PASSWORD,
    UNREPLICATED,
    Shop,
    log_in,
    violations,
    visiting,
)
from tests.system.clusters import temporary_cluster

SHOP = """[shop]
currency = RWF
ask = name email
payment = outside
payment_minutes = 20160
payment_text = IBAN CH93 0076 2011 6238 5295 7
"""


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("guests") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield Shop(cluster, operator)


@pytest.fixture
def visits(chromium, shop):
    with visiting(chromium, shop.cluster) as visits:
        yield visits


def guest_orders(visits):
    """Return a guest's page, which shows their unpaid order, and the order."""
    page = visits.page()
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "B", "quantity": 2}).ok
    contact = {"name": "Robin", "email": "robin@example.org"}
    order = api.post("/api/v1/checkout", data={"contact": contact}).json()
    page.goto(f"/#/orders/{order['id']}")
    return page, order


@pytest.mark.standard
def test_private_link_and_registration(visits, shop):
    page, order = guest_orders(visits)
    expect(page.locator("#to-pay-title")).to_have_text(re.compile(r"RWF\s500 to pay"))
    expect(page.locator("#to-pay")).to_contain_text(
        re.compile(r"until .*(UTC|GMT|[A-Z]{2,4}T)")
    )
    assert violations(page) == []

    phone = visits.page(width=360)
    phone.goto(page.locator("#private-link").inner_text())
    expect(phone.locator("#payment-text")).to_contain_text("IBAN CH93")
    expect(phone.get_by_role("button", name="Cancel the order")).to_have_count(0)

    page.goto("/#/register?next=orders")
    page.get_by_label("Username").fill(shop.fresh("robin"))
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Create the account").click()
    page.locator(f'[data-order="{order["id"]}"]').click()
    expect(page.get_by_role("button", name="Cancel the order")).to_be_visible()


def test_checkout_prefills_the_account_address(visits, shop):
    user = f"{shop.fresh('ann')}@example.org"
    shop.operator.call("create_account", {"username": user, "password": PASSWORD})
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
    page = visits.page()
    log_in(page, user)

    page.goto("/#/checkout")

    expect(page.get_by_label("E-mail address")).to_have_value(user)


def test_ship_dialog_keeps_the_internal_note_from_the_customer(visits, shop):
    customer, order = guest_orders(visits)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    staff = open_page(visits, shop, f"orders/{order['id']}")

    staff.get_by_role("button", name="Ship …").click()
    asked = dialog(staff, f"Ship order {order['number']}")
    asked.get_by_label("Message to the customer").fill("Enjoy it")
    asked.get_by_label("Internal note").fill("Left out the sample")
    asked.get_by_role("button", name="It is on its way").click()

    history = staff.get_by_role("region", name="History")
    expect(history).to_contain_text("Left out the sample")
    customer.reload()
    expect(customer.locator("#view")).to_contain_text("Enjoy it")
    expect(customer.locator("#view")).not_to_contain_text("sample")


def test_an_order_is_shown_in_its_own_currency(visits, shop):
    page, order = guest_orders(visits)
    earlier = {**order, "currency": "CHF", "decimals": 2}
    page.route(f"**/orders/{order['id']}", lambda route: route.fulfill(json=earlier))

    page.reload()

    expect(page.locator("#order-total")).to_have_text(re.compile(r"CHF\s5\.00"))


def test_operator_is_warned_of_a_new_currency(visits, shop):
    page = open_page(visits, shop, "items")
    expect(page.locator("#currency")).to_be_empty()
    seen = '{"currency": "CHF", "decimals": 2}'
    page.evaluate("text => localStorage.setItem('cartnet.currency', text)", seen)

    page.reload()

    example = re.compile(r"CHF\s12\.50 now costs RWF\s1,250")
    expect(page.locator("#currency")).to_contain_text(example)
    assert violations(page) == []
    page.get_by_role("button", name="I have checked them").click()
    expect(page.locator("#currency")).to_be_empty()


def test_page_works_until_the_decimals_are_known(visits):
    visits.tolerate("503")
    page = visits.page()
    page.route("**/api/v1/shop", lambda route: route.fulfill(status=503))
    page.goto("/")
    expect(page.locator("#view")).to_contain_text("Item B")
    expect(page.locator("#view")).not_to_contain_text("RWF")

    page.unroute("**/api/v1/shop")

    expect(page.locator("#view")).to_contain_text(re.compile(r"RWF\s250"))


def test_setup_card_completes_a_bank_transfer(chromium, tmp_path):
    """The shop has an IBAN, but never asks anybody to pay."""
    extra = "[shop]\npayment_text = My own IBAN\n"
    with temporary_cluster(
        tmp_path / "c", UNREPLICATED, console=True, extra=extra
    ) as cluster:
        cluster.warnings.append(r"warning  .*payment_text: customers never see it.*\n")
        cluster.start_all()
        with cluster.operator() as operator, visiting(chromium, cluster) as visits:
            page = open_page(visits, Shop(cluster, operator), "orders")
            page.get_by_text("Set the shop up").click()
            lines = configparser.ConfigParser(interpolation=None)
            lines.read_string(page.locator(".setup pre").inner_text())
    assert lines["shop"]["payment"] == "outside"
    assert lines["shop"]["payment_text"] == "My own IBAN"
    assert lines["shop"]["payment_minutes"] == "20160"
