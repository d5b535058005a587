"""Waiting pages open by themselves, and without any request."""
# ruff: noqa: F811

import json
import re
import time
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest
from playwright.sync_api import Page, expect

from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    expect_to_fit,
    violations,
)
from tests.browser.german_shop import browsers  # noqa: F401
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    run_own_shop,
    shown_order,
)
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

FRIDAY = int(datetime(2100, 3, 5, 17, tzinfo=UTC).timestamp())
FRIDAY_TEXT = "Available Friday, March 5, 6:00 PM CET"
BUTTON = "#view :is(#buy [type=submit], #choose, .item[data-item=VASE] [type=submit])"
PATHS = ("/items/VASE", "/items/CAP-S?choose", "/search?q=vase")

WITHOUT_MINUTELY_TIMERS = """{
  const original = setInterval;
  window.setInterval = (run, ms) => ms < 60_000 && original(run, ms);
}"""
# A page delays its refresh by a random time. Without that, it is due at once.
WITHOUT_SPREAD = "Math.random = () => 0"


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    settings = {**GERMANY, "timezone": "Europe/Berlin"}
    with run_own_shop(shop_folders, "drops", settings) as shop:
        shop.put_item("VASE", "Vase", 9000, 30)
        for size in "SM":
            shop.put_item(f"CAP-{size}", "Cap", group="Cap", options={"Size": size})
        yield shop


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    change_settings(own_shop, {"closed": False})
    schedule(own_shop, FRIDAY)
    return own_shop


def schedule(shop: ShopHelper, moment: int) -> None:
    for item in ("VASE", "CAP-S", "CAP-M"):
        shop.operator.call("change_item", {"item": item, "available_from": moment})


class Visitor:
    """A page that records its requests and calls, once its items are live."""

    def __init__(self, browsers: Browsers, path: str) -> None:
        self.page = page = browsers.page(width=390)
        self.requests: list[str] = []
        frames: list[str] = []

        def on_call(payload: str) -> None:
            if (call := json.loads(payload)["call"]) != "ping":
                self.requests.append(call)

        def on_socket(socket) -> None:
            socket.on("framesent", on_call)
            socket.on("framereceived", lambda payload: frames.append(payload))

        def is_live() -> bool:
            self.settle()
            return any('"items"' in each for each in frames)

        page.add_init_script(WITHOUT_MINUTELY_TIMERS)
        page.add_init_script(WITHOUT_SPREAD)
        page.on("websocket", on_socket)
        page.on("request", lambda request: self.requests.append(request.url))
        page.goto(path, wait_until="networkidle")
        eventually(is_live, "the watch has begun")
        self.settle()
        self.requests.clear()

    def settle(self) -> None:
        """Let the page draw, and start any request that the drawing has caused."""
        for wait in ("requestAnimationFrame", "setTimeout") * 2:
            self.page.evaluate(f"new Promise((resolve) => {wait}(resolve))")


def expect_to_open_silently(visitors: list[Visitor]) -> None:
    for visitor in visitors:
        expect(visitor.page.locator(BUTTON)).to_be_enabled()
        visitor.settle()
        assert visitor.requests == [], visitor.page.url


def test_drop_opens_without_a_request(browsers: Browsers, shop: ShopHelper) -> None:
    visitors = [Visitor(browsers, path) for path in PATHS]
    for page in (each.page for each in visitors):
        expect(page.locator("#view time")).to_have_text(FRIDAY_TEXT)
        expect(page.locator(BUTTON)).to_be_disabled()
        expect(page.locator("#view [data-stock]")).to_be_hidden()
        expect_to_fit(page)
        assert violations(page) == []
    page = visitors[0].page
    expect(page.get_by_role("timer")).to_have_text(re.compile(r"days.*hr.*min.*sec"))

    schedule(shop, FRIDAY + 86_400)
    for visitor in visitors:
        saturday = "Available Saturday, March 6, 6:00 PM CET"
        expect(visitor.page.locator("#view .drop time")).to_have_text(saturday)
    position = page.locator(BUTTON).bounding_box()

    moment = int(time.time()) + 2
    schedule(shop, moment)
    expect_to_open_silently(visitors)
    assert time.time() >= moment
    expect(page.locator(".drop")).to_have_text("Available now")
    expect(page.locator("article [data-stock]")).to_be_visible()
    assert page.locator(BUTTON).bounding_box() == position

    # The recording does see a change that needs the server's page.
    shop.operator.call("change_item", {"item": "VASE", "brand": "Kiln"})
    expect(page.locator(".item-brand")).to_have_text("Kiln")
    assert visitors[0].requests == [page.url]


def test_shop_opens_without_a_request(browsers: Browsers, shop: ShopHelper) -> None:
    schedule(shop, 0)
    change_settings(shop, {"closed": True})
    visitors = [Visitor(browsers, path) for path in PATHS]
    for visitor in visitors:
        expect(visitor.page.locator(BUTTON)).to_be_disabled()

    change_settings(shop, {"closed": False})

    expect_to_open_silently(visitors)
    expect(visitors[0].page.locator("#cartnet-announcement")).to_be_hidden()


def test_cart_waits_and_then_checks_out(browsers: Browsers, shop: ShopHelper) -> None:
    schedule(shop, 0)
    page = open_guest_checkout(browsers.page(), {"VASE": 1})
    fill_address(page, BERLIN)
    schedule(shop, FRIDAY)
    expect(page.locator(".review time")).to_have_text(FRIDAY_TEXT)
    expect(page.locator(".review")).to_contain_text("cannot be ordered yet")
    for button in ("#to-checkout", "#confirm"):
        expect(page.locator(button)).to_be_disabled()

    schedule(shop, 0)

    page.locator("#confirm").click()
    assert shown_order(page, shop)["status"] == "unpaid"


def set_clock(page: Page, seconds: int) -> None:
    page.evaluate(f"Date.now = () => {seconds * 1000}")


@pytest.mark.parametrize(
    ("error", "has_socket"), [(-180, True), (600, True), (-180, False)]
)
def test_countdown_follows_the_servers_clock(
    browsers: Browsers, shop: ShopHelper, error: int, has_socket: bool
) -> None:
    schedule(shop, int(time.time()) + 115)
    page = browsers.page()
    page.add_init_script(
        f"{{ const now = Date.now; Date.now = () => now() + {error * 1000}; }}"
    )
    # Leave one source of the time: the watch's events, or the responses' Date headers.
    page.add_init_script(
        "Date.parse = () => NaN" if has_socket else "window.WebSocket = undefined"
    )

    page.goto("/items/VASE")

    under_two_minutes = re.compile(r"^(00\D+){2}01\D+\d\d\D+$")
    expect(page.get_by_role("timer")).to_have_text(under_two_minutes, timeout=15_000)
    expect(page.locator(BUTTON)).to_be_disabled()


def test_page_without_a_socket_opens_by_the_clock(browsers: Browsers) -> None:
    browsers.allow_error("409")
    page = browsers.page()
    page.add_init_script("window.WebSocket = undefined")
    page.add_init_script("Date.parse = () => NaN")  # No response corrects the clock.
    page.goto("/items/VASE")
    set_clock(page, FRIDAY - 1)
    expect(page.get_by_role("timer")).to_have_text(re.compile(r"^(00\D+){3}01"))
    expect(page.locator(BUTTON)).to_be_disabled()

    set_clock(page, FRIDAY)

    page.locator(BUTTON).click()
    expect(page.locator(".added-item")).to_be_visible()
    page.evaluate("location.hash = '#/checkout'")
    page.get_by_label("Email address").fill("robin@example.org")
    fill_address(page, BERLIN)
    page.locator("#confirm").click()
    expect(page.locator("#refused")).to_contain_text("cannot be ordered yet")


def test_closed_shop_does_not_count_down(browsers: Browsers, shop: ShopHelper) -> None:
    change_settings(shop, {"closed": True})
    page = Visitor(browsers, "/items/VASE").page
    expect(page.locator(".drop")).to_have_text(FRIDAY_TEXT, use_inner_text=True)

    change_settings(shop, {"closed": False})

    expect(page.get_by_role("timer")).to_be_visible()
