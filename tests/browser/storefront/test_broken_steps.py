"""Whichever call of a storefront's purchase keeps failing, the shop says so.

The calls are recorded at the web server while a browser buys, so they include those
that come over the WebSocket and those that build the pages.
"""

import json

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import PASSWORD, UNREPLICATED, ShopHelper, open_browsers
from tests.browser.keyboard import press
from tests.browser.shops import BERLIN, EMAIL, GERMANY, fill_address, set_up
from tests.browser.storefront.steps import item, line, quantity
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.owner import start_impatient
from tests.system.probes import request

RECORD_AND_BREAK = """
import json
from pathlib import Path
from cartnet.base.errors import ApiError
from cartnet.shop.routing.routes import Routes
from cartnet.web.dispatcher import ConsoleDispatcher as Dispatcher

def breakable(call, route):
    def serve(context):
        if Path(f"broken.{call.name}").exists():
            raise ApiError("unavailable", "it is broken")
        return route(context)
    return serve

def record(self, request, caller):
    with open("calls.jsonl", "a") as file:
        args = json.loads(bytes(request.args))
        print(json.dumps([request.call, args, request.session]), file=file)
    return call(self, request, caller)

find, serve, call = Routes.find, Dispatcher._serve, Dispatcher.call
Routes.find = lambda self, call: breakable(call, find(self, call))
Dispatcher._serve = lambda self, call, route: serve(self, call, breakable(call, route))
Dispatcher.call = record
"""
"""Logs the web server's calls, and fails those for which there is a file."""


@pytest.fixture
def shop(tmp_path):
    with (
        FakeStripe() as stripe,
        temporary_cluster(tmp_path / "shop", UNREPLICATED, console=True) as cluster,
    ):
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://127.0.0.1:{port}\n{stripe.ini}"
        )
        limits = {"SAMPLE_SECONDS": 0, "SECONDS_TO_BEGIN": 0}
        start_impatient(cluster, "all", script=RECORD_AND_BREAK, **limits)
        cluster.wait_for_output("all", "serving after")
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            methods = [{"id": "stripe"}, GERMANY["payment_methods"][0]]
            set_up(shop, {**GERMANY, "payment_methods": methods})
            yield shop


def fill_cart(page):
    page.goto("/")
    item(page, "BOOK").get_by_role("button", name="Add").click()
    expect(page.locator("#cart-link .count")).to_have_text("1")
    page.goto("/items/LAMP")
    page.locator("#view").get_by_role("button", name="Add to cart").first.click()
    expect(page.locator("#cart-link .count")).to_have_text("2")
    page.locator("#cart-link").click()
    with page.expect_response("**/cart/items/LAMP"):
        quantity(line(page, "LAMP")).fill("2")
        press(quantity(line(page, "LAMP")), "Enter")
    with page.expect_response("**/cart/items/BOOK"):
        line(page, "BOOK").get_by_role("button", name="Remove").click()


def check_out(page, method):
    page.goto("/#/checkout")
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, {"country": "AT"})
    fill_address(page, BERLIN)
    page.get_by_role("radio", name=method).check()
    page.get_by_role("button", name="Place order for €142.90").click()


def buy_as_guest_by_card(page):
    fill_cart(page)
    check_out(page, "Card")
    page.get_by_role("button", name="Pay", exact=True).click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()


def buy_with_new_account_by_transfer(page, username):
    fill_cart(page)
    page.goto("/#/register")
    page.get_by_label("Username").fill(username)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    with page.expect_response("**/cart/merge"):
        page.get_by_role("button", name="Create account").click()
    check_out(page, "Bank transfer")
    expect(page.get_by_text("DE02").first).to_be_visible()


def buy(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("favicon|status of 503")
        buy_as_guest_by_card(browsers.page())
        buy_with_new_account_by_transfer(browsers.page(), shop.unique_name("ann"))


def repeat(cluster, call, args, session):
    """Make a broken call often enough for a problem."""
    with LineClient(cluster.balancers[0]) as client:
        for _ in range(3):
            with pytest.raises(ErrorResponse):
                client.call(call, args, session=session)


def list_failing_steps(shop):
    _, body = request(shop.cluster, "/api/v1/cluster", None, shop.operator.session)
    problems = json.loads(body).get("problems", ())
    text = "".join(each["text"] for each in problems if each["kind"] == "checkouts")
    return set(text.replace(",", " ").split())


def test_each_call_of_a_purchase_is_watched_or_not_needed(chromium, shop):
    cluster = shop.cluster
    log = cluster.folder / "calls.jsonl"
    log.write_text("")
    buy(chromium, shop)
    sent = {row[0]: row for row in map(json.loads, log.read_text().splitlines())}
    assert {"get_item", "add_to_cart", "checkout", "start_payment"} <= sent.keys()

    # Break the checkout last, so that its problem shows that all have been checked.
    sent["checkout"] = sent.pop("checkout")
    for call, row in sent.items():
        broken = cluster.folder / f"broken.{call}"
        broken.touch()
        repeat(cluster, *row)
        broken.unlink()
    eventually(lambda: "checkout" in list_failing_steps(shop), "the problem")

    # Only a call without which customers can still buy may fail in silence.
    for call in sent.keys() - list_failing_steps(shop):
        (cluster.folder / f"broken.{call}").touch()
    buy(chromium, shop)
