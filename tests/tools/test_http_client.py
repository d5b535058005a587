"""Tests for the HTTP client, including invalid and slow responses."""

import json
import socket
from typing import Any, cast, override

import pytest
from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults, maybeDeferred
from twisted.internet.protocol import Factory, Protocol, connectionDone
from twisted.python.failure import Failure
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import Site

from cartnet.base.errors import ApiError
from cartnet.base.limits import STAGED_ITEMS_MAX
from cartnet.importer.importer import ImportResult
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.shop.accounts.calls import LOGIN
from cartnet.tools.http_client import HttpTransport
from cartnet.tools.operator_client import (
    RETRY_PAUSE_SECONDS,
    STALL_SECONDS_MAX,
    OperatorClient,
)
from tests.tools.catalogue_files import APPLES, import_text, table

HEAD = b"HTTP/1.1 %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"


class _Console(Protocol):
    """Answers any data with the same fixed bytes, and keeps the connection open.

    :ivar gone: fires when the connection has closed.
    """

    def __init__(self, response: bytes) -> None:
        self.gone: Deferred[None] = Deferred()
        self._answer = response

    @override
    def dataReceived(self, data: bytes) -> None:
        assert self.transport is not None
        self.transport.write(self._answer)

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        self.gone.callback(None)


class _Consoles(Factory):
    noisy = False

    def __init__(self, response: bytes) -> None:
        self.answer = response
        self.consoles: list[Any] = []

    @override
    def buildProtocol(self, addr: object) -> _Console:
        self.consoles.append(_Console(self.answer))
        return cast("_Console", self.consoles[-1])

    def hang_up(self) -> Deferred[Any]:
        for console in self.consoles:
            console.transport.abortConnection()
        return gatherResults([console.gone for console in self.consoles])


class HttpTransportTests(TestCase):
    """Single requests to a fake console."""

    def web(
        self, response: bytes, seconds_max: float = 30, scheme: str = "http"
    ) -> HttpTransport:
        network: Any = reactor
        consoles = _Consoles(response)
        port = network.listenTCP(0, consoles, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        url = f"{scheme}://127.0.0.1:{port.getHost().port}"
        web = HttpTransport(reactor, url, seconds_max)
        self.addCleanup(lambda: Deferred.fromCoroutine(web.close()))
        self.addCleanup(consoles.hang_up)
        return web

    async def request(
        self, response: bytes, seconds_max: float = 30, scheme: str = "http"
    ) -> object:
        web = self.web(response, seconds_max, scheme)
        return await web.request("GET", "/api/v1/inventory")

    async def test_answers(self) -> None:
        """A success returns its JSON, and an error response raises that error."""
        self.assertEqual(await self.request(HEAD % (b"200 OK", 2) + b"{}"), {})
        refusal = b'{"error":{"code":"conflict","message":"no","details":{}}}'
        with self.assertRaises(ApiError) as caught:
            await self.request(HEAD % (b"409 Conflict", len(refusal)) + refusal)
        self.assertEqual(caught.exception.code, "conflict")

    def test_addresses(self) -> None:
        """A URL is reduced to its origin. An invalid one fails without echoing
        passwords.
        """
        for url in ("http://127.0.0.1:8080", "https://shop.example"):
            for rest in ("", "/", "/operator/?a=b%zz#c"):
                self.assertEqual(HttpTransport(reactor, url + rest, 30).address, url)
        for url in (
            "127.0.0.1:8080",
            "ftp://127.0.0.1:8080",
            "http://",
            "http://:8080",
            "http://[::1",
            "http://[::1]:8080",
            "http://h:abc",
            "http://h:",
            "http://h:99999",
            "http://h:-1",
            "http://a..b:1",
            "http://ex ample:80",
            "http://user:secret@h:1",
        ):
            with self.assertRaises(ToolError) as raised:
                HttpTransport(reactor, url, 30)
            self.assertRegex(str(raised.exception), r"\A--url.*: expected .*\Z", url)
            self.assertNotIn("secret", str(raised.exception))

    async def test_no_console(self) -> None:
        """A response that cannot come from a console counts as a connection error."""
        for response in (
            b"SSH-2.0-server\r\n",
            HEAD % (b"200 OK", 4) + b"<p/>",
            HEAD % (b"404 Not Found", 2) + b"{}",
        ):
            with self.assertRaises(OSError) as caught:
                await self.request(response)
            self.assertIn("the server is not ", str(caught.exception))

    async def test_no_session(self) -> None:
        """A login response without a session counts as a connection error."""
        for response in (b"{}", b"[]", b"null"):
            web = self.web(HEAD % (b"200 OK", len(response)) + response)
            with self.assertRaisesRegex(OSError, "not a cartnet console"):
                await web.send_all([LOGIN(username="operator", password="secret")])

    async def test_no_tls(self) -> None:
        """Using https on a plain HTTP port gives a readable error."""
        with self.assertRaises(OSError) as caught:
            await self.request(HEAD % (b"400 Bad Request", 0), scheme="https")
        self.assertIn("it does not use TLS", str(caught.exception))

    async def test_too_slow(self) -> None:
        """Waiting for the headers or for the body times out."""
        for response in (b"", HEAD % (b"200 OK", 99) + b'{"items":'):
            with self.assertRaises(OSError):
                await self.request(response, seconds_max=0.2)


class _Inventory(Resource):
    """A fake console that accepts any login, and can go down during an import.

    :ivar parts: the numbers of the parts received, in order.
    :ivar goes_at: the number of parts after which it goes down.
    """

    isLeaf = True  # noqa: N815 (Twisted's name)

    def __init__(self) -> None:
        super().__init__()
        self.parts: list[int] = []
        self.goes_at: int | None = None
        self.port: Any = None
        self.number = 0

    def listen(self) -> None:
        network: Any = reactor
        site = Site(self)
        site.noisy = False
        self.port = network.listenTCP(self.number, site, interface="127.0.0.1")
        self.number = self.port.getHost().port

    @override
    def render(self, request: Any) -> bytes:
        request.setHeader("Content-Type", "application/json")
        if request.path == b"/api/v1/session":
            return b'{"session":"s"}'
        if request.path == b"/api/v1/sales":
            return b'{"sales":[]}'
        if request.path == b"/api/v1/lookup":
            return b'{"items":[],"revision":6}'
        if request.path == b"/api/v1/items":
            # There are two pages. The second is requested with the first one's cursor.
            after = request.args.get(b"after")
            return b'{"items":[],"next":%s}' % (b"null" if after else b'"CH 1042/b"')
        if request.path == b"/api/v1/imports/0f-1/parts":
            self.parts.append(json.loads(request.content.read())["part"])
            if len(self.parts) == self.goes_at:
                self.port.stopListening()
                request.transport.abortConnection()
                return b""
            return b'{"batch":"0f","part":%d}' % self.parts[-1]
        assert request.path == b"/api/v1/imports/0f-1"
        body = json.loads(request.content.read())
        assert body == {"parts": 3, "replace": False, "check": False}
        return b'{"revision":7,"added":1,"changed":0,"unchanged":0,"removed":0}'


class ImportTests(TestCase):
    """Importing a catalogue through a console."""

    timeout = 60

    @override
    def setUp(self) -> None:
        self.paused: list[float] = []
        self.inventory = _Inventory()
        self.inventory.listen()
        self.addCleanup(lambda: maybeDeferred(self.inventory.port.stopListening))

    async def upload(self, url: str, text: str) -> ImportResult:
        client = OperatorClient(
            HttpTransport(reactor, url, 30),
            OperatorPassword("correct horse"),
            retries="always",
            pause=self.pause,
            monotonic=lambda: sum(self.paused),
        )
        try:
            return await import_text(client, text)
        finally:
            await client.transport.close()

    async def pause(self, seconds: float) -> None:
        self.paused.append(seconds)
        if len(self.paused) == 2:
            self.inventory.listen()

    @pytest.mark.full
    async def test_console_is_down(self) -> None:
        """If the console is down, the import times out with an error that names it."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}"
        self.paused = [0.0, 0.0]

        refusal = f"^{url}: Connection was refused.*; nothing was imported$"
        with self.assertRaisesRegex(ToolError, refusal):
            await self.upload(url, APPLES)

        self.assertEqual(sum(self.paused), STALL_SECONDS_MAX)

    async def test_console_restarts(self) -> None:
        """If the console restarts during an import, unconfirmed parts are resent."""
        self.inventory.goes_at = 2
        url = f"http://127.0.0.1:{self.inventory.number}"

        result = await self.upload(url, table(2 * STAGED_ITEMS_MAX + 1))

        self.assertEqual(
            (result.revision, sorted(self.inventory.parts[-3:])), (7, [0, 1, 2])
        )
        self.assertEqual(self.paused, [RETRY_PAUSE_SECONDS, RETRY_PAUSE_SECONDS])
