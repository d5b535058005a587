"""The guests of the flash sale benchmark make the same requests as Chromium."""

import asyncio
import json
import re
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import pytest
from playwright.sync_api import Browser, Page, Request, WebSocket

from tests import released
from tests.benchmark import layouts
from tests.benchmark.rush import browser, connections, phone
from tests.benchmark.rush.guests import ADDRESS, EMAIL
from tests.benchmark.rush.shop import RUSH_ITEM, RUSH_PAGE, prepare
from tests.benchmark.shop import HERE
from tests.system.conditions import eventually

OTHER_ITEM = "i0"
OTHER_PAGE = f"/items/{OTHER_ITEM}"
FALLBACK = re.compile(r"stale=true|^GET /api/v1/cart$|^ping")
"""Matches the requests that the scripts add only if the machine is slow."""

WITHOUT_MINUTELY_TIMERS = """{
  const original = setInterval;
  window.setInterval = (run, ms) => ms < 60_000 && original(run, ms);
}"""


class Recording:
    """Counts HTTP requests and WebSocket calls, without the ids that vary."""

    def __init__(self) -> None:
        self.requests: Counter[str] = Counter()

    def add(self, request: str) -> None:
        if not FALLBACK.search(request):
            self.requests[re.sub(r"(?<=/v1/orders/).+", "ID", request)] += 1

    def add_call(self, payload: str | bytes) -> None:
        call = json.loads(payload)
        self.add(f"{call['call']} {call['args'].get('ids')} {sorted(call)}")


def record_guests(monkeypatch: pytest.MonkeyPatch) -> Recording:
    recording = Recording()
    exchange, send = connections.HttpConnection.exchange, connections.WebSocket.send

    def recorded_exchange(self, request):
        recording.add(request.partition(b" HTTP/")[0].decode())
        return exchange(self, request)

    def recorded_send(self, payload, opcode=connections.TEXT):
        if opcode == connections.TEXT:
            recording.add_call(payload)
        send(self, payload, opcode)

    monkeypatch.setattr(connections.HttpConnection, "exchange", recorded_exchange)
    monkeypatch.setattr(connections.WebSocket, "send", recorded_send)
    return recording


def record_chromium(page: Page) -> Recording:
    recording = Recording()

    def on_request(request: Request) -> None:
        line = f"{request.method} /{request.url.split('/', 3)[3]}"
        is_cached = request.resource_type == "image" and line in recording.requests
        if not is_cached and not line.endswith("/icon.svg"):
            recording.add(line)

    def on_socket(socket: WebSocket) -> None:
        recording.add("GET /ws")
        socket.on("framesent", recording.add_call)

    def add_icon() -> None:
        """Add the icon of the tab, which a browser without a window does not load."""
        recording.add(f"GET {page.locator('link[rel=icon]').get_attribute('href')}")

    page.on("request", on_request)
    page.on("websocket", on_socket)
    page.on("load", add_icon)
    page.add_init_script(WITHOUT_MINUTELY_TIMERS)
    return recording


async def steps_of_guest(guest: browser.Browser) -> AsyncIterator[str]:
    await guest.view(RUSH_PAGE)
    yield "first page"
    await guest.add_to_cart(RUSH_ITEM)
    yield "first addition"
    await guest.view("/")
    yield "list"
    await guest.view(OTHER_PAGE)
    yield "second item"
    await guest.add_to_cart(OTHER_ITEM)
    yield "second addition"
    await guest.view_order(await guest.buy(ADDRESS, EMAIL))
    yield "purchase"


def steps_of_chromium(page: Page) -> Iterator[str]:
    page.goto(RUSH_PAGE)
    yield "first page"
    phone.add_to_cart(page)
    yield "first addition"
    page.locator("#brand").click()
    yield "list"
    page.locator(f'a[href="{OTHER_PAGE}"]').first.click()
    yield "second item"
    phone.add_to_cart(page)
    yield "second addition"
    page.locator("#cart-link").click()
    # The scripts would skip a request for the settings while another is under way.
    page.evaluate("fetch('/api/v1/cart').then((response) => response.text())")
    page.locator("#to-checkout").click()
    page.get_by_label("Email address").fill(EMAIL)
    for name, text in ADDRESS.items():
        if name != "country":
            page.locator(f"#address-{name}").fill(text)
    page.locator("#confirm").click()
    page.get_by_role("button", name="Cancel order").click(trial=True)
    yield "purchase"


def expect_requests(page: Page, found: Counter[str], wanted: Counter[str]) -> None:
    def have_all_arrived() -> bool:
        page.evaluate("new Promise(requestAnimationFrame)")  # Delivers the events.
        return not found < wanted

    with suppress(AssertionError):
        eventually(have_all_arrived, "Chromium's requests")
    assert found == wanted


@pytest.mark.parametrize("release", [None, released.LATEST])
def test_guest_makes_the_requests_of_chromium(
    chromium: Browser, monkeypatch: pytest.MonkeyPatch, release: str | None
) -> None:
    async def visit(site: browser.Site) -> dict[str, Counter[str]]:
        with closing(site.proxy), closing(browser.Browser(site)) as guest:
            await site.contents.discover(["/", RUSH_PAGE, OTHER_PAGE])
            requests = record_guests(monkeypatch).requests
            return {step: requests.copy() async for step in steps_of_guest(guest)}

    with layouts.one_server(released.source(release) if release else HERE) as cluster:
        prepare(cluster, items=3, units=100)
        site = browser.Site(cluster.console_port)
        with ThreadPoolExecutor() as thread:  # Playwright has this thread's event loop.
            wanted = thread.submit(asyncio.run, visit(site)).result()
        assert not site.tally.shown
        with phone.new_phone(chromium, cluster.console_port) as page:
            found = record_chromium(page).requests
            for step in steps_of_chromium(page):
                expect_requests(page, found, wanted[step])

    if release is None:
        first = "\n".join(wanted["first page"].elements())
        assert len(re.findall("(?:GET|POST) /(?!pictures/)", first)) <= 8
        assert site.contents.script_bytes <= 60_000
