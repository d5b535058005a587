"""Makes the requests and retries of the scripts in ``web_console/js/shop``.

It does not load scripts, styles or pictures. It also leaves out the stale reads to
which the scripts fall back when a response or a watch is several seconds late.
"""

from __future__ import annotations

import asyncio
import gzip
import itertools
import random
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from ipaddress import IPv4Address
from typing import Any, Final

from msgspec import json

from tests.benchmark.layouts import DOMAIN
from tests.benchmark.sale.connections import Proxy, Response, WebSocket
from tests.benchmark.sale.tally import Tally

FIRST_ADDRESS: Final = IPv4Address("198.18.0.1")
"""The start of the range that is reserved for benchmarks. Only headers name it."""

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
ITEM_ID: Final = re.compile(rb'data-item="([^"]+)"')


class CallFailed(Exception):
    """The shop's answer ends the visit."""


class SoldOut(CallFailed):
    """The shop has too few units of an item in the cart."""


@dataclass
class Site:
    """The state that all browsers share.

    :ivar shown_items: the ids of the items on each page, as of its first response.
    """

    proxy: Proxy
    has_websockets: bool
    tally: Tally = field(default_factory=Tally)
    shown_items: dict[str, list[str]] = field(default_factory=dict)
    visits: Iterator[int] = field(default_factory=itertools.count)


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
    """A browser's WebSocket and its watches, which it restores after any failure."""

    def __init__(self, browser: Browser, site: Site) -> None:
        self._browser, self._site = browser, site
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

    def watch(self, name: str, call: str, arguments: dict[str, Any] | None) -> None:
        """Replace the watch with this name, or end it if there are no arguments."""
        if before := self._watches.pop(name, None):
            cancel = {"call": "cancel", "args": {"id": before["id"]}}
            self._send({"id": next(self._ids), **cancel})
        if arguments is not None:
            watch = {"id": next(self._ids), "call": call, "args": arguments}
            self._watches[name] = watch
            self._send(watch)

    def watch_items(self, name: str, ids: list[str]) -> None:
        self.watch(name, "watch_items", {"ids": ids} if ids else None)

    def _send(self, message: dict[str, Any]) -> None:
        if self._socket is not None:
            self._socket.send(json.encode(message))

    async def _connect(self) -> bool:
        response = Response(0)
        if connection := await self._site.proxy.connect():
            response = await connection.exchange(self._browser.encode("/ws", UPGRADE))
            if response.status == 101:
                self._socket = WebSocket(
                    connection.transport, self._on_message, self._on_lost
                )
                for watch in self._watches.values():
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
            return
        message = json.decode(payload)
        for watch in self._watches.values():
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
        self._site, self._tally = site, site.tally
        self._headers = (
            f"Host: {DOMAIN}\r\nAccept-Encoding: gzip\r\nX-Forwarded-Proto: https\r\n"
            f"X-Forwarded-For: {FIRST_ADDRESS + next(site.visits)}\r\n"
        )
        self._live = LiveUpdates(self, site)
        self._has_scripts = False
        self._cart: list[str] = []

    def close(self) -> None:
        self._live.close()

    def encode(self, path: str, headers: str = "", method: str = "GET") -> bytes:
        return f"{method} {path} HTTP/1.1\r\n{self._headers}{headers}\r\n".encode()

    async def view(self, path: str) -> None:
        """Load a page. The first one of a visit also starts the scripts."""
        request = self.encode(path)
        with self._tally.pages.measure():
            while (response := await self._exchange(request)).status != 200:
                self._tally.shown[f"page, {error_code(response)}"] += 1
                if 0 < response.status < 500:
                    raise CallFailed
                await asyncio.sleep(2)
        if path not in self._site.shown_items:
            found = set(ITEM_ID.findall(gzip.decompress(response.body)))
            self._site.shown_items[path] = sorted(each.decode() for each in found)
        if not self._has_scripts:
            self._has_scripts = True
            await self._live.open()
            await self._call("session", "/session", backoff(0.7, 8))
        await self._enter_view(self._site.shown_items[path])

    async def add_to_cart(self, item: str) -> None:
        """Add one unit. The first addition starts a guest session."""
        if not self._cart:
            response = await self._call(
                "guest", "/session/guest", RETRIES, {}, key=True
            )
            cookies = b"; ".join(COOKIE.findall(response.head)).decode()
            self._headers += f"Cookie: {cookies}\r\n"
            await self._call("session", "/session", backoff(0.7, 8))
            await self._live.open()
            self._live.watch("lines", "watch_cart", {})
        self._cart.append(item)
        self._live.watch_items("cart", sorted(set(self._cart)))
        delays = itertools.chain(RETRIES, itertools.repeat(2.8))
        line = {"item": item, "quantity": 1}
        await self._call("add", "/cart/items", delays, line, key=True)

    async def buy(self, address: dict[str, str], email: str) -> str:
        """Go through the cart and the checkout to the order's page, and return its id.

        :raises SoldOut: the shop has refused the order.
        """
        await self._enter_view([])
        await self._enter_view([])
        country = address["country"]
        for path in "/countries", f"/countries/{country}":
            await self._call("countries", path, itertools.repeat(2))
        choices = {"address": {"country": country}}
        response = await self._call(
            "quote", "/cart/quote", itertools.repeat(2), choices
        )
        quote = json.decode(response.body)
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
        self._live.watch_items("cart", [])
        await self._enter_view(sorted(set(self._cart)))
        await self._call("order", f"/orders/{order}", itertools.repeat(5))

    async def _check_out(self, body: dict[str, Any]) -> dict[str, Any]:
        request, delays = self._encode_call("/checkout", body, key=True), backoff(1, 8)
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

    async def _enter_view(self, items: list[str]) -> None:
        """Watch the items on the screen, and load the settings, as every view does."""
        self._live.watch_items("view", items)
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
