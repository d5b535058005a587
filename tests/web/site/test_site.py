"""HTTP connections: limits, common response headers and shutdown."""

from pathlib import Path
from typing import Any

import pytest
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    DRAIN_SECONDS_MAX,
    HTTP_BODY_BYTES_MAX,
    UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX,
)
from cartnet.web.http.channel import (
    HTTP_HEAD_BYTES_MAX,
    HTTP_HEADERS_MAX,
    HTTP_LINE_BYTES_MAX,
    HTTP_LINGER_SECONDS_MAX,
    HTTP_REQUEST_SECONDS_MAX,
)
from cartnet.web.site import site
from cartnet.web.site.app import HTTP_REQUESTS_MAX
from cartnet.web.site.request_queue import ACTIVE_SECONDS_MAX, HTTP_ACTIVE_REQUESTS_MAX
from cartnet.web.site.site import HTTP_IDLE_SECONDS_MAX
from tests.web.http_harness import (
    PASSWORD,
    ConsoleHarness,
    HttpConnection,
    HttpResponse,
    asset_folder,
)

pytestmark = pytest.mark.standard

ANN = {"username": "ann", "password": PASSWORD}
UPGRADE: dict[str, Any] = {
    "Upgrade": "websocket",
    "Connection": "Upgrade",
    "Sec_WebSocket_Version": "13",
    "Sec_WebSocket_Key": "dGhlIHNhbXBsZSBub25jZQ==",
}
SECURITY = {
    "cache-control",
    "content-security-policy",
    "cross-origin-opener-policy",
    "cross-origin-resource-policy",
    "date",
    "permissions-policy",
    "referrer-policy",
    "server",
    "x-content-type-options",
    "x-request-id",
}


class SiteTestCase(SynchronousTestCase):
    """A base class with an in-memory console and shop."""

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)
        self.clock = self.console.clock

    def wait(self, seconds: float) -> None:
        self.clock.pump([0.25] * round(seconds * 4))

    def send_raw(self, data: bytes) -> HttpResponse:
        wire = self.console.connect()
        wire.send_raw(data)
        return wire.read_response()

    def login(self) -> HttpConnection:
        """Start a login whose response is held back."""
        self.console.api("POST", "/accounts", ANN)
        self.console.calls.holds = "login"
        wire = self.console.connect()
        wire.send("POST", "/api/v1/session", ANN)
        return wire


class HeaderTests(SiteTestCase):
    """Response headers and the routing of paths and methods."""

    def test_security_headers(self) -> None:
        """Every kind of response has the security headers and a unique request id."""
        request = self.console.request
        self.console.calls.broken = True
        responses = [
            request("GET", "/"),
            request("GET", "/favicon.ico"),
            request("GET", "/static/0/a.js"),
            request("GET", "/nowhere"),
            request("TRACE", "/"),
            request("GET", "/healthz"),
            request("GET", "/api/v1/inventory"),
            request("POST", "/api/v1/session", b"x" * (HTTP_BODY_BYTES_MAX + 1)),
            request("GET", "/" + "x" * HTTP_LINE_BYTES_MAX),
            request("GET", "/ws"),
            request("OPTIONS", "*"),
            self.send_raw(b"nonsense\r\n\r\n"),
        ]
        for response in responses:
            self.assertEqual(SECURITY - response.headers.keys(), set(), response)
            self.assertEqual(response.headers["server"], "cartnet")
            self.assertNotIn("unsafe", response.headers["content-security-policy"])
        ids = {response.headers["x-request-id"] for response in responses}
        self.assertEqual(len(ids), len(responses))

    def test_unknown_paths(self) -> None:
        """Unknown paths get 404, including encoded and traversal variants."""
        for path in (
            "/nowhere",
            "//",
            "//healthz",
            "/healthz/",
            "/api/v1/cart/",
            "/api/v1//cart",
            "/api%2Fv1/cart",
            "/api/v2/cart",
            "/operator.html",
            "/static/",
            "/ws/",
            "/..%2f..%2fetc/passwd",
            "/../../etc/passwd",
            "/%FF",
            "/%00",
        ):
            response = self.console.request("GET", path)
            self.assertEqual(response.status_and_code, (404, "not_found"), path)
            self.assertNotIn(b"root:", response.body)

    def test_methods(self) -> None:
        """An unsupported method gets 405 with an Allow header."""
        for method, path, allowed in (
            ("DELETE", "/", "GET, HEAD"),
            ("TRACE", "/api/v1/cart", "GET, HEAD"),
            ("PATCH", "/api/v1/session", "DELETE, GET, HEAD, POST"),
            ("OPTIONS", "/api/v1/checkout", "POST"),
            ("BREW", "/api/v1/inventory/A", "DELETE, PATCH, PUT"),
            ("GET", "/api/v1/inventory/reset", "POST"),
            ("OPTIONS", "/api/v1/orders/quote", "POST"),
            ("POST", "/ws", "GET"),
        ):
            response = self.console.request(method, path, Upgrade="websocket")
            self.assertEqual(response.status_and_code, (405, "bad_request"), path)
            self.assertEqual(response.headers["allow"], allowed)

    def test_head(self) -> None:
        """HEAD responds like GET, without the body."""
        for path in ("/", "/healthz", "/api/v1/inventory", "/nowhere"):
            got = self.console.request("GET", path)
            head = self.console.request("HEAD", path)
            self.assertEqual(head.status, got.status)
            self.assertEqual(head.body, b"")
            length = head.headers["content-length"]
            self.assertEqual(length, got.headers["content-length"], path)
        websocket = self.console.request("HEAD", "/ws")
        self.assertEqual(websocket.status, 405)
        self.assertGreater(int(websocket.headers["content-length"]), 0)

    def test_encoded_and_absolute_targets(self) -> None:
        """Percent-encoded paths and absolute URLs are routed like plain paths."""
        for target in ("/health%7a", "http://shop.example:8080/healthz"):
            self.assertEqual(self.console.request("GET", target).status, 200, target)
        self.assertEqual(self.console.request("GET", "http://shop.example").status, 200)


class LimitTests(SiteTestCase):
    """Limits on the size, duration and number of requests and connections."""

    def test_not_http(self) -> None:
        """Invalid HTTP gets one error, and then the connection is closed."""
        for data in (
            b"nonsense\r\n\r\n",
            b'{"id": 1, "call": "ping"}\r\n\r\n',
            b"GET / HTTP/1.1\r\nno colon\r\nHost: a\r\n\r\n",
            b"GET / HTTP/1.1\r\nHo st: a\r\n\r\n",
            b"GET / HTTP/1.1\r\n\r\n",
            b"GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
            b"GET / HTTP/1.1\r\nHost: \xff\r\n\r\n",
            b"GET / HTTP/1.1\r\nHost: " + b"a" * 64 + b".b\r\n\r\n",
            b"GET nowhere HTTP/1.1\r\nHost: a\r\n\r\n",
            b"CONNECT a:80 HTTP/1.1\r\nHost: a\r\n\r\n",
            b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: -1\r\n\r\n",
            b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n"
            b"Transfer-Encoding: chunked\r\n\r\n",
            b"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n",
            b"GET /" + b"a" * HTTP_LINE_BYTES_MAX + b" HTTP/1.1\r\n",
            b"G" * 2 * HTTP_LINE_BYTES_MAX,
            b"GET / HTTP/1.1\r\nHost: a\r\n" + b"a: b\r\n" * HTTP_HEADERS_MAX + b"\r\n",
            b"GET / HTTP/1.1\r\nHost: a\r\n"
            + (b"a: " + b"b" * 4_000 + b"\r\n") * (HTTP_HEAD_BYTES_MAX // 4_000 + 1)
            + b"\r\n",
        ):
            wire = self.console.connect()
            wire.send_raw(data)
            response = wire.read_response()
            self.assertEqual(response.status_and_code, (400, "bad_request"), data[:60])
            self.assertEqual(response.headers["connection"], "close")
            wire.send_raw(b"GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n")
            self.assertFalse(wire.has_response)
            self.wait(HTTP_LINGER_SECONDS_MAX)
            self.assertFalse(wire.is_open)
        self.assertEqual(self.console.calls.requests, [])

    def test_error_names_the_problem(self) -> None:
        """The error for invalid HTTP names the rule that was broken."""
        post = b"POST / HTTP/1.1\r\nHost: a\r\n"
        length, chunked = b"Content-Length: 1\r\n", b"Transfer-Encoding: chunked\r\n"
        for data, expected in (
            (b"\x16\x03\x01\x02\x00\x01", "does not use TLS"),
            (b"GET / HTTP/2.0\r\n\r\n", "not HTTP/2.0"),
            (b"GET / HTTP/0.9\r\n\r\n", "not HTTP/0.9"),
            (b"nonsense\r\n\r\n", "first line or a header is malformed"),
            (post + b"no colon\r\n\r\n", "first line or a header is malformed"),
            (post + b"Content-Length: -1\r\n\r\n", 'must be a number, not "-1"'),
            (post + length + length + b"\r\n", "one Content-Length"),
            (post + length + chunked + b"\r\n", "one Content-Length"),
            (post + chunked + length + b"\r\n", "one Content-Length"),
            (post + b"Transfer-Encoding: gzip\r\n\r\n", 'chunked, not "gzip"'),
            (post + chunked + b"\r\nx\r\n", "chunks"),
            (post + b"a: b\r\n" * HTTP_HEADERS_MAX + b"\r\n", "headers"),
        ):
            message = self.send_raw(data).json["error"]["message"]
            self.assertIn(expected, message, data[:60])

    def test_reason_phrases(self) -> None:
        """Newer status codes have their reason phrases."""
        for path, phrase in (
            ("/ws", b"426 Upgrade Required"),
            ("/operator", b"200 OK"),
        ):
            wire = self.console.connect()
            wire.send("GET", path)
            self.assertIn(b"HTTP/1.1 " + phrase + b"\r\n", wire.transport.value())

    def test_announced_body(self) -> None:
        """An oversized Content-Length is rejected before the body arrives."""
        wire = self.console.connect()
        wire.send(
            "POST",
            "/api/v1/session",
            Content_Length=str(10**12),
            Expect="100-continue",
        )

        self.assertEqual(wire.read_response().status_and_code, (413, "too_large"))
        self.assertEqual(wire.transport.value(), b"")
        wire.send_raw(b"x" * 100_000)
        self.assertTrue(wire.is_open)
        self.wait(HTTP_LINGER_SECONDS_MAX)
        self.assertFalse(wire.is_open)

    def test_chunked_body(self) -> None:
        """A chunked body is read up to the size limit."""
        chunk = b"%x\r\n" % 8192 + b" " * 8192 + b"\r\n"
        head = {"Transfer_Encoding": "chunked", "Content_Type": "application/json"}
        fits = self.console.connect()
        fits.send("POST", "/api/v1/session", **head)
        fits.send_raw(chunk * 7 + b"2\r\n{}\r\n0\r\n\r\n")
        large = self.console.connect()
        large.send("POST", "/api/v1/session", **head)
        large.send_raw(chunk * 9)

        self.assertEqual(fits.read_response().status_and_code, (400, "bad_request"))
        self.assertTrue(fits.is_open)
        self.assertEqual(large.read_response().status_and_code, (413, "too_large"))
        large.send_raw(b"0\r\n\r\n")
        self.assertFalse(large.has_response)

    def test_slow_request(self) -> None:
        """A client that sends its request too slowly is disconnected."""
        for start in (
            b"",
            b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9999\r\n\r\n",
        ):
            wire = self.console.connect()
            wire.send_raw(start)
            for _ in range(round(HTTP_REQUEST_SECONDS_MAX)):
                self.assertTrue(wire.is_open)
                wire.send_raw(b"x")
                self.wait(1.0)
            self.assertFalse(wire.is_open)

    def test_idle(self) -> None:
        """An idle connection is closed, and an active one stays open."""
        silent, busy = self.console.connect(), self.console.connect()
        for _ in range(3):
            self.assertEqual(busy.request("GET", "/healthz").status, 200)
            self.wait(HTTP_IDLE_SECONDS_MAX / 3)

        self.assertFalse(silent.is_open)
        self.assertTrue(busy.is_open)

    def test_pipelining(self) -> None:
        """Pipelined requests are handled in order."""
        wire = self.console.connect()
        wire.send_raw(b"GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n" * 3)

        self.assertEqual([wire.read_response().status for _ in range(3)], [200] * 3)

    def test_backpressure(self) -> None:
        """Pipelined requests wait while the client is not reading its responses."""
        request = b"GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n"
        wire = self.login()
        wire.send_raw(request * 2)
        wire.transport.producer.pauseProducing()
        wire.send_raw(request * 2)
        self.console.calls.release()
        self.assertEqual(wire.read_response().json["user"], "ann")
        self.assertFalse(wire.has_response)
        self.assertEqual(wire.transport.producerState, "paused")

        wire.transport.producer.resumeProducing()

        self.assertEqual([wire.read_response().status for _ in range(4)], [200] * 4)
        self.assertEqual(wire.transport.producerState, "producing")
        wire.transport.producer.pauseProducing()
        wire.send_raw(request)
        self.assertFalse(wire.has_response)
        wire.transport.producer.resumeProducing()
        self.assertEqual(wire.read_response().status, 200)

    def test_in_flight_limit(self) -> None:
        """Requests of disconnected clients still count towards the in-flight limit."""
        self.console.calls.holds = "get_inventory"
        for _ in range(HTTP_REQUESTS_MAX):
            wire = self.console.connect()
            wire.send("GET", "/api/v1/inventory")
            wire.transport.loseConnection()

        response = self.console.api("GET", "/cart")

        self.assertEqual(response.status_and_code, (503, "overloaded"))
        self.assertEqual(self.console.request("GET", "/healthz").status, 200)
        self.console.calls.holds = None
        self.console.calls.release()
        self.clock.advance(0)  # The queued requests start.
        self.assertEqual(self.console.api("GET", "/inventory").status, 200)

    def test_http_1_0(self) -> None:
        """An HTTP/1.0 request needs no Host, and its connection is then closed."""
        wire = self.console.connect()
        wire.send_raw(b"GET /healthz HTTP/1.0\r\n\r\n")

        response = wire.read_response()
        self.assertEqual((response.status, response.json), (200, {"status": "ok"}))
        self.assertFalse(wire.is_open)

    def test_connections_of_an_address(self) -> None:
        """Connections are limited per address, except for loopback."""
        wires = [
            self.console.connect("192.0.2.1")
            for _ in range(CONNECTIONS_PER_ADDRESS_MAX)
        ]

        self.assertTrue(wires[-1].is_open)
        self.assertFalse(self.console.connect("192.0.2.1").is_open)
        self.assertTrue(self.console.connect("192.0.2.2").is_open)
        for _ in range(CONNECTIONS_PER_ADDRESS_MAX + 1):
            self.assertTrue(self.console.connect().is_open)
        wires[0].transport.loseConnection()
        self.assertTrue(self.console.connect("192.0.2.1").is_open)

    def test_total_connection_limit(self) -> None:
        """The total number of connections is limited."""
        self.patch(site, "HTTP_CONNECTIONS_MAX", 300)
        for _ in range(300):
            self.assertTrue(self.console.connect().is_open)

        self.assertFalse(self.console.connect().is_open)

    def test_few_descriptors(self) -> None:
        """When descriptors run out, the oldest idle connection is dropped."""
        busy = self.login()  # Creating its account left one idle connection.
        idle = [
            self.console.connect()
            for _ in range(UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX)
        ]
        self.console.crowded = True

        for _ in range(2):
            self.assertTrue(self.console.connect().is_open)

        self.assertTrue(busy.is_open)
        self.assertEqual([wire.is_open for wire in idle[:2]], [False, True])
        self.console.calls.release()

    def test_websockets_leave_descriptors_for_requests(self) -> None:
        """They give way while they hold more descriptors than HTTP connections do."""
        count = UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX
        sockets = [self.console.connect() for _ in range(count)]
        for wire in sockets:
            self.assertEqual(wire.request("GET", "/ws", **UPGRADE).status, 101)
        self.console.crowded = True

        wires = [self.console.connect() for _ in range(count // 2)]

        for wire in wires:
            self.assertTrue(wire.is_open)
            self.assertEqual(wire.request("GET", "/healthz").status, 200)
        self.assertEqual(wires[-1].request("GET", "/ws", **UPGRADE).status, 503)
        self.assertTrue(self.console.connect().is_open)
        self.assertFalse(wires[0].is_open)
        self.assertEqual(
            [wire.is_open for wire in sockets],
            [False] * (count // 2) + [True] * (count // 2),
        )
        for wire in sockets[count // 2 :]:
            wire.transport.loseConnection()


class QueueTests(SiteTestCase):
    """Requests that arrive while the most requests are active."""

    def setUp(self) -> None:
        super().setUp()
        self.console.calls.holds = "get_inventory"
        self.addCleanup(self.console.calls.release)
        for _ in range(HTTP_ACTIVE_REQUESTS_MAX):
            self.console.connect().send("GET", "/api/v1/inventory")

    def test_request_of_a_client_that_has_left_is_dropped(self) -> None:
        gone, waiting = self.console.connect(), self.console.connect()
        gone.send("POST", "/api/v1/accounts", ANN)
        waiting.send("POST", "/api/v1/accounts", ANN)
        self.assertFalse(waiting.has_response)

        gone.transport.loseConnection()
        self.console.calls.release()
        self.clock.advance(0)

        self.assertEqual(waiting.read_response().status, 201)
        self.assertNotIn("failed", self.console.logged())

    def test_health_checks_and_payment_webhooks_do_not_wait(self) -> None:
        for method, path in (
            ("GET", "/healthz"),
            ("GET", "/readyz"),
            ("GET", "/metrics"),
            ("POST", "/webhooks/stripe"),
        ):
            wire = self.console.connect()
            wire.send(method, path)
            self.assertTrue(wire.has_response, path)

    def test_checkouts_and_staff_go_first(self) -> None:
        for _ in range(2 * HTTP_ACTIVE_REQUESTS_MAX):
            self.console.connect().send("GET", "/api/v1/inventory")
        wires = [self.console.connect() for _ in range(3)]
        wires[0].send("GET", "/api/v1/cart")
        wires[1].send("POST", "/api/v1/checkout")
        wires[2].send("GET", "/api/v1/settings")

        self.clock.advance(ACTIVE_SECONDS_MAX)

        self.assertEqual([wire.has_response for wire in wires], [False, True, True])


class ShutdownTests(SiteTestCase):
    """Client disconnects and shutdown."""

    def stop(self) -> Deferred[Any]:
        return Deferred.fromCoroutine(self.console.site.stop())

    def test_client_that_leaves(self) -> None:
        """A request runs to completion even if its client disconnects."""
        old = self.console.token()
        self.console.calls.holds = "login"
        wire = self.console.connect()
        wire.send("POST", "/api/v1/session", ANN, Authorization=f"Bearer {old}")

        wire.transport.loseConnection()
        self.console.calls.release()

        # The logout of the old session, which follows the login, also ran.
        self.assertEqual(self.console.calls.requests[-1].call, "logout")
        self.assertEqual(self.flushLoggedErrors(), [])

    def test_stop_finishes_requests_in_flight(self) -> None:
        """Shutdown closes idle connections at once, and busy ones when done."""
        idle, busy = self.console.connect(), self.login()

        stopping = self.stop()
        self.assertFalse(idle.is_open)
        self.assertTrue(busy.is_open)
        self.assertNoResult(stopping)
        self.console.calls.release()

        response = busy.read_response()
        self.assertEqual(response.status, 200)
        self.assertEqual(response.headers["connection"], "close")
        self.assertFalse(busy.is_open)
        self.successResultOf(stopping)

    def test_stop_times_out(self) -> None:
        """Shutdown waits only a limited time for responses."""
        busy = self.login()

        stopping = self.stop()
        self.wait(DRAIN_SECONDS_MAX + CLOSE_SECONDS_MAX + 0.5)

        self.successResultOf(stopping)
        self.assertFalse(busy.is_open)

    def test_stop_without_connections(self) -> None:
        """Shutdown without connections finishes at once."""
        self.successResultOf(self.stop())
