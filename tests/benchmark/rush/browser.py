"""Makes the requests and retries of a phone's browser and the storefront's scripts.

``tests/browser/test_rush_requests.py`` compares them with Chromium's. Unlike Chromium,
a guest sends one request at a time. It also leaves out the reads that timers cause: the
settings once a minute, and the fallbacks for a response or a watch that is late.
"""

import asyncio
import itertools
import random
import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Any, Final

from msgspec import json

from tests.benchmark.layouts import DOMAIN
from tests.benchmark.rush.connections import Proxy, Response, WebSocket
from tests.benchmark.rush.contents import HEADERS, Contents, text_of
from tests.benchmark.rush.tally import Tally

TRANSIENT: Final = frozenset(
    {"network", "timeout", "internal", "unavailable", "overloaded", "not_leader"}
)
RETRIES: Final = (0.7, 1.4, 2.1)
"""The seconds before each retry of a write."""

UPGRADE: Final = (
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    f"Sec-WebSocket-Key: {'A' * 22}==\r\nOrigin: https://{DOMAIN}\r\n"
)
COOKIE: Final = re.compile(rb"\r\nSet-Cookie: ([^;]+)")


class CallFailed(Exception):
    """The shop's answer ends the visit."""


class SoldOut(CallFailed):
    """The shop has too few units of an item in the cart."""


class TooEarly(CallFailed):
    """An item in the cart is not available yet."""


class Site:
    """The state that all browsers share."""

    def __init__(self, port: int, *, has_websockets: bool = True) -> None:
        self.proxy, self.tally = Proxy(port), Tally()
        self.contents = Contents(self.proxy)
        self.has_websockets = has_websockets


def error_code(response: Response) -> str:
    if response.body.startswith(b'{"error"'):
        return str(json.decode(response.body)["error"]["code"])
    return f"status {response.status}" if response.status else "network"


def backoff(first: float, most: float) -> Iterator[float]:
    """Yield delays in seconds that double from ``first`` up to ``most``."""
    while True:
        yield first
        first = min(2 * first, most)


class LiveUpdates:
    """A browser's WebSocket and its watches, which it restores after any failure.

    :ivar on_message: is given each message that is not an error.
    """

    def __init__(self, browser: Browser, site: Site) -> None:
        self._browser, self._site = browser, site
        self.on_message: Callable[[bytes], None] = lambda _: None
        self._socket: WebSocket | None = None
        self._reconnecting: asyncio.Task[None] | None = None
        self._ids = itertools.count(1)
        self._watches: dict[str, dict[str, Any]] = {}

    async def open(self) -> None:
        """Open a new socket, with the browser's current session."""
        self.close()
        if self._site.has_websockets and not await self._connect():
            self._reconnect_later()

    def close(self) -> None:
        if self._reconnecting is not None:
            self._reconnecting.cancel()
        if self._socket is not None:
            self._socket.close()
        self._socket = self._reconnecting = None

    def watch_cart(self, **fields: str) -> None:
        self._watch("lines", call="watch_cart", args={}, **fields)

    def watch_items(self, name: str, ids: Iterable[str]) -> None:
        """Replace the watch with this name, unless it has the same items."""
        arguments = {"ids": sorted(set(ids))}
        if before := self._watches.get(name):
            if before["args"] == arguments:
                return
            del self._watches[name]
            if before not in self._watches.values():
                cancel = {"call": "cancel", "args": {"id": before["id"]}}
                self._send({"id": next(self._ids), **cancel})
        same = [each for each in self._watches.values() if each["args"] == arguments]
        if same:
            self._watches[name] = same[0]
        elif arguments["ids"]:
            self._watch(name, call="watch_items", args=arguments)

    def _distinct_watches(self) -> Iterable[dict[str, Any]]:
        return {each["id"]: each for each in self._watches.values()}.values()

    def _watch(self, name: str, **request: object) -> None:
        self._watches[name] = {"id": next(self._ids), **request}
        self._send(self._watches[name])

    def _send(self, message: dict[str, Any]) -> None:
        if self._socket is not None:
            self._socket.send(json.encode(message))

    async def _connect(self) -> bool:
        self._site.tally.requests += 1
        response = Response(0)
        if connection := await self._site.proxy.connect():
            response = await connection.exchange(self._browser.encode("/ws", UPGRADE))
            if response.status == 101:
                self._socket = WebSocket(
                    connection.transport, self._on_message, self._on_lost
                )
                for watch in self._distinct_watches():
                    self._send(watch)
                return True
            connection.transport.close()
        self._site.tally.retried[f"WebSocket, {error_code(response)}"] += 1
        return False

    def _on_lost(self) -> None:
        self._site.tally.retried["WebSocket, lost"] += 1
        self._socket = None
        self._reconnect_later()

    def _reconnect_later(self) -> None:
        async def reconnect() -> None:
            for most in backoff(1, 15):
                await asyncio.sleep(random.uniform(0.5, most))
                if await self._connect():
                    return

        self._reconnecting = asyncio.create_task(reconnect())

    def _on_message(self, payload: bytes) -> None:
        if payload.find(b',"error":', 0, 24) < 0:
            self.on_message(payload)
            return
        message = json.decode(payload)
        for watch in self._distinct_watches():
            if watch["id"] == message["id"]:
                code, tally = message["error"]["code"], self._site.tally
                errors = tally.retried if code in TRANSIENT else tally.shown
                errors[f"{watch['call']}, {code}"] += 1
                if code in TRANSIENT:
                    delay = random.uniform(0.5, 1)
                    asyncio.get_running_loop().call_later(delay, self._restart, watch)

    def _restart(self, watch: dict[str, Any]) -> None:
        if watch in self._watches.values():
            watch["id"] = next(self._ids)
            self._send(watch)


class Browser:
    """One visit to the shop, from an address of its own."""

    def __init__(self, site: Site) -> None:
        self._site, self._tally, self._contents = site, site.tally, site.contents
        self._headers = f"{HEADERS}X-Forwarded-For: {site.proxy.new_address()}\r\n"
        self.live = LiveUpdates(self, site)
        self._has_scripts = self._has_retried_checkout = False
        self._cart: list[str] = []
        self._cached_pictures: set[tuple[str, str]] = set()

    def close(self) -> None:
        self.live.close()

    def encode(self, path: str, headers: str = "", method: str = "GET") -> bytes:
        return f"{method} {path} HTTP/1.1\r\n{self._headers}{headers}\r\n".encode()

    async def view(self, path: str) -> None:
        """Load a page and scroll to its end. The first one also starts the scripts."""
        request = self.encode(path)
        with self._tally.pages.measure():
            while (response := await self._exchange(request)).status != 200:
                self._tally.shown[f"page, {error_code(response)}"] += 1
                if 0 < response.status < 500:
                    raise CallFailed
                await asyncio.sleep(2)
        self._tally.stale_pages += " data-stale" in text_of(response)
        pictures = self._contents.pages[path]
        self.live.watch_items("view", pictures)
        if not self._has_scripts:
            self._has_scripts = True
            await self._load_files(self._contents.first_files)
            await self.live.open()
            await self._call("session", "/session", backoff(0.7, 8))
        await self._load_pictures(pictures.items())

    async def add_to_cart(self, item: str) -> None:
        """Add one unit. The first addition also loads the checkout's scripts."""
        if is_first := not self._cart:
            await self._start_guest_session()
        self._cart.append(item)
        self.live.watch_items("cart", self._cart)
        delays = itertools.chain(RETRIES, itertools.repeat(2.8))
        line = {"item": item, "quantity": 1}
        await self._call("add", "/cart/items", delays, line, key=True)
        await self._load_pictures([(item, self._contents.thumbnails[item])])
        if is_first:
            await self._load_files(self._contents.checkout_files)

    async def buy(self, address: dict[str, str], email: str) -> str:
        """Go through the cart and the checkout, and return the order's id.

        :raises SoldOut: the shop has refused the order.
        :raises TooEarly: likewise.
        """
        self.live.watch_items("view", [])
        thumbnails = self._contents.thumbnails
        await self._load_pictures((item, thumbnails[item]) for item in self._cart)
        await self._load_settings()
        country, delays = address["country"], itertools.repeat(2)
        choices = {"address": {"country": country}}
        response = await self._call("quote", "/cart/quote", delays, choices)
        quote = json.decode(response.body)
        self.live.watch_items("view", self._cart)
        order = await self._check_out(
            {
                "expected_total": quote["total"],
                "version": quote["version"],
                "contact": {"email": email},
                "address": address,
                "shipping_method": quote["shipping_method"],
                "payment_method": quote["payment_methods"][0]["id"],
            }
        )
        return str(order["id"])

    async def view_order(self, order: str) -> None:
        self.live.watch_items("cart", [])
        self.live.watch_items("view", self._cart)
        if self._has_retried_checkout:
            await self._call("order", f"/orders/{order}", itertools.repeat(5))

    async def _check_out(self, body: dict[str, Any]) -> dict[str, Any]:
        def retries() -> Iterator[float]:
            self._has_retried_checkout = True
            yield from backoff(1, 8)

        request, delays = self._encode_call("/checkout", body, key=True), retries()
        with self._tally.checkouts.measure(), suppress(SoldOut):
            while True:
                response = await self._retry("checkout", request, delays)
                order: dict[str, Any] = json.decode(response.body)
                if order["status"] != "pending":
                    self._tally.orders += 1
                    return order
                self._tally.retried["checkout, pending"] += 1
                await asyncio.sleep(next(delays))
        raise SoldOut

    async def _start_guest_session(self) -> None:
        response = await self._call("guest", "/session/guest", RETRIES, {}, key=True)
        cookies = b"; ".join(COOKIE.findall(response.head)).decode()
        self._headers += f"Cookie: {cookies}\r\n"
        self.live.watch_cart(session=json.decode(response.body)["session"])

    async def _load_files(self, urls: Iterable[str]) -> None:
        for url in urls:
            if (response := await self._exchange(self.encode(url))).status != 200:
                self._tally.shown[f"file, {error_code(response)}"] += 1

    async def _load_pictures(self, pictures: Iterable[tuple[str, str]]) -> None:
        """Load the pictures that are not cached, given as pairs of an item and a URL.

        Our items share a few pictures, but those of a real shop do not. The cache
        therefore keeps each item's pictures apart.
        """
        new = set(pictures) - self._cached_pictures
        self._cached_pictures |= new
        await self._load_files(url for _, url in new)

    async def _load_settings(self) -> None:
        await self._call("settings", "/shop", itertools.repeat(5))

    def _encode_call(self, path: str, body: object, *, key: bool) -> bytes:
        if body is None:
            return self.encode(f"/api/v1{path}")
        content = json.encode(body)
        headers = (
            f"Origin: https://{DOMAIN}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(content)}\r\n"
        )
        if key:
            headers += f"Idempotency-Key: {random.getrandbits(128):032x}\r\n"
        return self.encode(f"/api/v1{path}", headers, "POST") + content

    async def _call(
        self,
        step: str,
        path: str,
        delays: Iterable[float],
        body: object = None,
        *,
        key: bool = False,
    ) -> Response:
        request = self._encode_call(path, body, key=key)
        return await self._retry(step, request, iter(delays))

    async def _retry(
        self, step: str, request: bytes, delays: Iterator[float]
    ) -> Response:
        """Send a call, and repeat it after a transient error while there are delays."""
        while not 200 <= (response := await self._exchange(request)).status < 300:
            code = error_code(response)
            if code == "out_of_stock":
                raise SoldOut
            if b'"not_yet_available"' in response.body:
                raise TooEarly
            delay = next(delays, None) if code in TRANSIENT else None
            if delay is None:
                self._tally.shown[f"{step}, {code}"] += 1
                raise CallFailed
            self._tally.retried[f"{step}, {code}"] += 1
            await asyncio.sleep(delay)
        return response

    async def _exchange(self, request: bytes) -> Response:
        self._tally.requests += 1
        return await self._site.proxy.exchange(request)
