"""The pages in a browser that reports no network, as on a laptop without Wi-Fi."""

import re

import pytest
from playwright.sync_api import Route, WebSocketRoute, expect

from tests.browser.browsers import Browsers

LOSE_NETWORK = """() => {
  Object.defineProperty(navigator, "onLine", { value: false });
  dispatchEvent(new Event("offline"));
  return document.querySelector("#connection").dataset.state;
}"""


def test_a_shop_on_this_machine_stays_connected(browsers: Browsers) -> None:
    page = browsers.page()
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")

    assert page.evaluate(LOSE_NETWORK) == "live"


@pytest.mark.parametrize(
    ("host", "state"), [("localhost", "reconnecting"), ("shop.test", "offline")]
)
def test_only_a_remote_shop_is_offline(
    browsers: Browsers, host: str, state: str
) -> None:
    page = browsers.page()
    address = browsers.url.replace("127.0.0.1", host)

    def fetch_locally(route: Route) -> None:
        local = route.request.url.replace(address, browsers.url)
        route.fulfill(response=route.fetch(url=local))

    def refuse(socket: WebSocketRoute) -> None:
        socket.close()

    browsers.allow_error("Cross-Origin-Opener-Policy header has been ignored")
    page.route(f"{address}/**", fetch_locally)
    page.route_web_socket("**/ws", refuse)
    page.goto(address)
    expect(page.locator("#connection")).to_have_text(
        re.compile("Not connected|Offline")
    )

    page.evaluate(LOSE_NETWORK)

    expect(page.locator("#connection")).to_have_attribute("data-state", state)
    page.unroute_all(behavior="ignoreErrors")
