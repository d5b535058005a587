"""WebSockets: admission, messages, sessions, backpressure and shutdown."""

from random import Random
from typing import Any

import msgspec
import pytest
from twisted.internet.defer import Deferred
from twisted.logger import LogEvent, globalLogPublisher
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    SEND_BUFFER_BYTES_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
    WEBSOCKET_FRAME_BYTES_MAX,
    WEBSOCKETS_UNREAD_BYTES_MAX,
)
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.web.websocket.connection import (
    REQUESTS_PER_WEBSOCKET_MAX,
    WATCHES_PER_WEBSOCKET_MAX,
    WEBSOCKET_PING_SECONDS,
    WEBSOCKET_PONG_SECONDS_MAX,
)
from cartnet.web.websocket.server import (
    WEBSOCKETS_MAX,
    WEBSOCKETS_PER_ADDRESS_MAX,
    WEBSOCKETS_PER_SESSION_MAX,
)
from tests.replication.replica.listener_harness import REQUEST_TIMEOUT, FakeFeed, refuse
from tests.replication.rpc.garbage import lines_like
from tests.replication.rpc.samples import SAMPLES
from tests.web.websocket_harness import (
    BINARY,
    CLOSE,
    HOST,
    PING,
    PONG,
    WebSocketHarness,
    frame,
)

FILLER = b'{"filler":"' + b"x" * 60_000 + b'"}'
COOKIE = "cartnet_session=s1.mine"


class SocketTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.harness = WebSocketHarness()
        self.calls = self.harness.calls
        self.source = FakeFeed()
        for call in ("watch_inventory", "watch_cart", "watch_cluster"):
            self.calls.answers[call] = lambda _: WatchResult(self.source.subscribe)
        self.calls.answers["whoami"] = lambda r: {"user": r.session}


class HandshakeTests(SocketTestCase):
    """The admission of new WebSockets."""

    def rejection(self, **headers: str | None) -> tuple[int, str]:
        return self.harness.start_handshake(**headers).status_and_code()

    def test_origins(self) -> None:
        """Only the console's own origin, or no origin, is accepted."""
        for origin in (f"http://{HOST}", f"HTTP://{HOST.upper()}", None):
            self.harness.open(Origin=origin)

        for origin in (
            "null",
            "http://evil.example",
            f"https://{HOST}",
            "http://shop.example",
            f"http://{HOST}.evil.example",
            "file://",
        ):
            self.assertEqual(self.rejection(Origin=origin), (403, "forbidden"), origin)
        self.assertEqual(self.calls.requests, [])

    def test_no_websocket(self) -> None:
        """An invalid upgrade request gets an HTTP error with the usual headers."""
        client = self.harness.start_handshake(Upgrade=None, Connection=None)
        self.assertEqual(client.status_and_code(), (426, "bad_request"))
        self.assertIn(b"\r\nUpgrade: websocket", client.handshake_response)

        for version in ("12", "99", "x", None):
            rejection = self.rejection(Sec_WebSocket_Version=version)
            self.assertEqual(rejection, (400, "bad_request"), version)
        client = self.harness.start_handshake(Sec_WebSocket_Key="short")
        self.assertEqual(client.status_and_code(), (400, "bad_request"))
        self.assertIn(
            b"\r\nContent-Security-Policy: default-src", client.handshake_response
        )

    def test_cookie(self) -> None:
        """Requests without their own session use the cookie's."""
        client = self.harness.open(Cookie=f"theme=dark; {COOKIE}; x=y")

        client.request(1, "whoami")
        client.request(2, "whoami", session="s2.other")

        self.assertEqual(
            [reply["ok"]["user"] for reply in client.received()],
            ["s1.mine", "s2.other"],
        )

    def test_bad_cookies(self) -> None:
        """Malformed or misnamed cookies give no session."""
        secure_name = "__Host-cartnet_session=s1.mine"
        for cookie in (
            "cartnet_session",
            f"x{COOKIE}",
            secure_name,
            COOKIE + "x" * 300,
        ):
            client = self.harness.open(Cookie=cookie)
            client.request(1, "whoami")
            self.assertEqual(client.received()[0]["ok"]["user"], None, cookie)

    def test_sockets_of_a_session(self) -> None:
        """WebSockets are limited per session, and closing one frees a slot."""
        own = [
            self.harness.open(Cookie=COOKIE) for _ in range(WEBSOCKETS_PER_SESSION_MAX)
        ]
        client = self.harness.start_handshake(Cookie=COOKIE)
        self.assertEqual(client.status_and_code(), (429, "rate_limited"))
        self.assertIn(b"\r\nRetry-After: ", client.handshake_response)
        self.harness.open(Cookie="cartnet_session=s1.other")

        own[0].disconnect()

        self.harness.open(Cookie=COOKIE)

    def test_socket_counts_towards_the_session_of_its_login(self) -> None:
        self.calls.answers["login"] = lambda _: {"session": COOKIE.partition("=")[2]}
        client = self.harness.open()
        client.request(1, "login")
        for _ in range(WEBSOCKETS_PER_SESSION_MAX - 1):
            self.harness.open(Cookie=COOKIE)

        refused = self.harness.start_handshake(Cookie=COOKIE)

        self.assertEqual(refused.status_and_code(), (429, "rate_limited"))
        client.disconnect()
        self.harness.open(Cookie=COOKIE)

    @pytest.mark.full
    def test_sockets_of_an_address(self) -> None:
        """WebSockets are limited per address, except for loopback, and in total."""
        for _ in range(WEBSOCKETS_PER_ADDRESS_MAX):
            self.harness.open()
        self.assertEqual(self.rejection(), (429, "rate_limited"))
        self.assertEqual(self.harness.start_handshake("192.0.2.2").status(), 101)

        for _ in range(WEBSOCKETS_MAX - WEBSOCKETS_PER_ADDRESS_MAX):
            client = self.harness.start_handshake("127.0.0.1")
        self.assertEqual(client.status_and_code(), (503, "overloaded"))
        self.assertIn(b"\r\nRetry-After: ", client.handshake_response)

    def test_rejected_client_is_dropped(self) -> None:
        """A rejected client that stays connected is dropped and no longer counted."""
        client = self.harness.start_handshake(Sec_WebSocket_Key="short")
        self.assertEqual(self.harness.sockets.count, 1)

        self.harness.pass_time(CLOSE_SECONDS_MAX + 1)

        self.assertTrue(client.transport.aborted)
        client.disconnect()
        self.assertEqual(self.harness.sockets.count, 0)
        self.assertEqual(self.harness.load.websockets, 0)


class MessageTests(SocketTestCase):
    """Requests and responses over a WebSocket."""

    def test_responses_in_any_order(self) -> None:
        """Requests run concurrently, and responses are sent as they finish."""
        client = self.harness.open()

        client.request(1, "get_cart")
        client.request("x", "whoami")
        client.request(3, "ping")

        self.assertEqual(client.codes(), [("x", "ok"), (3, "ok")])
        self.calls.waiting[0].callback({"version": 1})
        self.assertEqual(client.received(), [{"id": 1, "ok": {"version": 1}}])

    def test_bad_messages_do_no_harm(self) -> None:
        """Each invalid message gets one error, and the socket stays open."""
        client = self.harness.open()
        for line in lines_like(SAMPLES, count=2_000):
            try:
                line.decode()
            except UnicodeDecodeError:
                continue
            client.send_frame(line)
        self.harness.pass_time(REQUEST_TIMEOUT + 1)
        client.send_frame(b"")
        client.send_frame(b"[1]")

        self.assertEqual(client.codes()[-2:], [(None, "bad_request")] * 2)
        client.request("last", "ping")
        self.assertEqual(client.codes(), [("last", "ok")])

    def test_garbage(self) -> None:
        """Random bytes cause no exception and leave no socket behind."""
        random = Random(4)
        for _ in range(100):
            client = self.harness.open()
            for _ in range(random.randrange(1, 8)):
                client.send_bytes(self.garbage(random))
            self.harness.pass_time(CLOSE_SECONDS_MAX + 0.5)
            client.received()
            client.disconnect()
        self.assertEqual(self.harness.sockets.count, 0)
        failures = [e for e in self.harness.events if "log_failure" in e]
        self.assertEqual(failures, [])

    def garbage(self, random: Random) -> bytes:
        """Return a frame with a randomly damaged header, possibly truncated."""
        data = bytearray(frame(random.randbytes(random.randrange(200))))
        for _ in range(random.randrange(4)):
            data[random.randrange(min(8, len(data)))] = random.randrange(256)
        return bytes(data[: random.randrange(1, len(data) + 1)])

    def test_frames_that_close(self) -> None:
        """A binary, invalid or oversized frame closes the socket with a code."""
        large = b" " * (WEBSOCKET_FRAME_BYTES_MAX + 1)
        request = b'{"id":1,"call":"whoami"}'
        for name, data, code in (
            ("binary", frame(request, BINARY), 1003),
            ("unmasked", frame(request, masked=False), 1002),
            ("no UTF-8", frame(b'"\xff"'), 1007),
            ("large", frame(large), 1009),
            ("large in parts", frame(large[:-2], fin=False) + frame(b"  ", 0), 1009),
            (
                "a reserved bit",
                bytes([frame(request)[0] | 0x40]) + frame(request)[1:],
                1002,
            ),
            ("a reserved opcode", frame(request, 3), 1002),
            ("a part of nothing", frame(request, 0), 1002),
        ):
            client = self.harness.open()
            client.send_bytes(data)
            client.request(2, "whoami")
            self.harness.pass_time(CLOSE_SECONDS_MAX + 1)

            self.assertEqual((client.close_code(), client.is_gone), (code, True), name)
            client.disconnect()
        self.assertEqual(self.calls.requests, [])
        self.assertEqual(self.harness.sockets.count, 0)

    def test_log_of_frames(self) -> None:
        """Repeated protocol violations produce one log line, and none from Autobahn."""
        others: list[LogEvent] = []
        globalLogPublisher.addObserver(others.append)  # type: ignore[arg-type]
        self.addCleanup(globalLogPublisher.removeObserver, others.append)
        for _ in range(3):
            client = self.harness.open()
            client.send_bytes(frame(b"{}", masked=False))
            self.harness.pass_time(CLOSE_SECONDS_MAX + 1)
            client.disconnect()

        (line,) = self.harness.warnings()
        self.assertIn("rejected a connection from 192.0.2.1: ", line)
        self.assertIn("mask", line)
        self.assertEqual([e for e in others if "autobahn" in e["log_namespace"]], [])

    def test_largest_message(self) -> None:
        """A message of the maximum size is accepted, in one frame or several."""
        request = b'{"id":1,"call":"whoami"}'.ljust(WEBSOCKET_FRAME_BYTES_MAX)
        client = self.harness.open()

        client.send_frame(request)
        client.send_frame(request[:9], fin=False)
        client.send_frame(b"are you there?", PING)
        client.send_frame(request[9:], 0)

        self.assertIn((PONG, b"are you there?"), client.frames())
        self.assertEqual(len(self.calls.requests), 2)

    def test_large_responses(self) -> None:
        """A large response arrives complete, split into frames of limited size."""
        items = ["x" * 100] * 5_000
        self.calls.answers["get_inventory"] = lambda _: {"items": items}
        client = self.harness.open()

        client.request(1, "get_inventory")

        frames = client.frames()
        sizes = [len(payload) for _, payload in frames]
        self.assertLessEqual(max(sizes), WEBSOCKET_FRAME_BYTES_MAX)
        whole = msgspec.json.decode(b"".join(payload for _, payload in frames))
        self.assertEqual(whole, {"id": 1, "ok": {"items": items}})
        client.request(2, "whoami")
        self.assertEqual(client.codes(), [(2, "ok")])

    def test_too_much_in_flight(self) -> None:
        """A request over the in-flight limit gets ``overloaded`` and can be retried."""
        client = self.harness.open()
        for number in range(REQUESTS_PER_WEBSOCKET_MAX):
            client.request(number, "get_cart")
        client.request("more", "get_cart")
        self.assertEqual(client.codes(), [("more", "overloaded")])

        self.calls.waiting[0].callback({})
        client.request("again", "get_cart")

        self.assertEqual(client.codes(), [(0, "ok")])

    def test_too_many_watches(self) -> None:
        """A watch over the limit gets ``overloaded``."""
        client = self.harness.open()
        for number in range(WATCHES_PER_WEBSOCKET_MAX + 1):
            client.request(number, "watch_inventory")

        self.assertEqual(client.codes()[-1], (number, "overloaded"))
        self.assertEqual(len(self.source.subscriptions), WATCHES_PER_WEBSOCKET_MAX)

    def test_timeout(self) -> None:
        """A request that takes too long gets ``timeout`` and no later response."""
        client = self.harness.open()
        client.request(1, "checkout")
        self.harness.pass_time(REQUEST_TIMEOUT + 1)

        self.assertEqual(client.codes(), [(1, "timeout")])
        self.calls.waiting[0].callback({})
        self.assertEqual(client.codes(), [])

    def test_watch_and_cancel(self) -> None:
        """A watch's events come with its id until it is cancelled."""
        client = self.harness.open()
        client.request(1, "watch_inventory")
        self.source.subscriptions[0].sink.send(b'{"revision":2}')
        client.request(2, "cancel", args={"id": 1})

        self.assertEqual(
            client.received(),
            [
                {"id": 1, "ok": {}},
                {"id": 1, "event": {"revision": 1}},
                {"id": 1, "event": {"revision": 2}},
                {"id": 2, "ok": {}},
            ],
        )
        self.assertEqual(self.source.subscriptions, [])

    def test_errors(self) -> None:
        """An unexpected error is logged and sent as ``internal``."""
        self.calls.answers["whoami"] = refuse("unauthenticated")
        client = self.harness.open()
        client.request(1, "whoami")
        client.request(2, "get_cart")
        self.calls.waiting[0].errback(ZeroDivisionError("a secret"))

        self.assertEqual(client.codes(), [(1, "unauthenticated"), (2, "internal")])
        broken = [e for e in self.harness.events if "log_failure" in e]
        self.assertEqual(len(broken), 1)


class SessionTests(SocketTestCase):
    """Logging in and out."""

    def setUp(self) -> None:
        super().setUp()
        self.calls.answers["login"] = lambda _: {"session": "s1.new", "user": "ann"}
        self.calls.answers["logout"] = self.log_out

    def log_out(self, request: Any) -> dict[str, Any]:
        self.calls.log_out(request.session)
        return {}

    def test_login(self) -> None:
        """After a login, later requests use the new session."""
        client = self.harness.open(Cookie=COOKIE)
        client.request(1, "login")
        client.request(2, "whoami")

        self.assertEqual(client.received()[-1]["ok"]["user"], "s1.new")

    def test_logout_elsewhere(self) -> None:
        """A logout closes the sockets that have the session, and no others."""
        own, own_second = (self.harness.open(Cookie=COOKIE) for _ in range(2))
        other = self.harness.open(Cookie="cartnet_session=s1.other")
        later = self.harness.open()
        later.request(1, "login")

        self.calls.log_out("s1.mine")
        self.calls.log_out("s1.new")

        for client in (own, own_second, later):
            self.assertEqual(client.close_code(), 4401)
        self.assertEqual(other.close_code(), None)
        other.request(1, "whoami")
        self.assertEqual(other.codes(), [(1, "ok")])

    def test_logout_here(self) -> None:
        """The socket that logs out stays open without its session's watches."""
        own, other = (self.harness.open(Cookie=COOKIE) for _ in range(2))
        own.request(1, "watch_cart")
        own.request(2, "watch_inventory")
        own.received()

        own.request(3, "logout")
        own.request(4, "whoami")

        self.assertEqual(own.codes(), [(1, "unauthenticated"), (3, "ok"), (4, "ok")])
        self.assertEqual(len(self.source.subscriptions), 1)
        self.assertEqual(self.calls.requests[-1][0].session, None)
        self.assertEqual(other.close_code(), 4401)

    def test_watch_of_another_session(self) -> None:
        """A watch ends when the session that started it is logged out."""
        client = self.harness.open(Cookie=COOKIE)
        client.request(1, "watch_cart", session="s1.other")
        client.received()

        self.calls.log_out("s1.other")

        self.assertEqual(client.codes(), [(1, "unauthenticated")])
        self.assertEqual(client.close_code(), None)


class BackpressureTests(SocketTestCase):
    """Clients that are slow to read, or silent."""

    def test_slow_reader(self) -> None:
        """Watches and requests pause until the client has read its pending output."""
        client = self.harness.open()
        client.request(1, "watch_inventory")
        client.received()
        sink = self.source.subscriptions[0].sink
        self.assertTrue(sink.writable)

        client.stop_reading()
        client.request(2, "whoami")
        client.request(3, "whoami")

        self.assertFalse(sink.writable)
        self.assertFalse(client.is_read)
        self.assertEqual(self.calls.requests[1:], [])
        client.resume_reading()
        self.assertTrue(sink.writable)
        self.assertEqual(self.source.woken, 1)
        self.assertTrue(client.is_read)
        self.assertEqual(client.codes(), [(2, "ok"), (3, "ok")])

    def test_queue_pauses_again(self) -> None:
        """Queued requests stop again as soon as the client stops reading."""
        client = self.harness.open()
        client.stop_reading()
        for number in range(3):
            client.request(number, "whoami")

        def respond_and_stop(_: Any) -> dict[str, Any]:
            client.stop_reading()
            return {}

        self.calls.answers["whoami"] = respond_and_stop
        client.resume_reading()
        self.assertEqual(client.codes(), [(0, "ok")])
        self.assertFalse(client.is_read)
        self.calls.answers["whoami"] = lambda _: {}
        client.resume_reading()
        self.assertEqual(client.codes(), [(1, "ok"), (2, "ok")])
        self.assertTrue(client.is_read)

    @pytest.mark.standard
    def test_large_responses_wait(self) -> None:
        """A burst of calls with large responses is dispatched a few at a time."""
        client = self.harness.open()
        for number in range(REQUESTS_PER_WEBSOCKET_MAX):
            client.request(number, "get_inventory")
        self.assertLess(len(self.calls.waiting), REQUESTS_PER_WEBSOCKET_MAX)
        self.assertFalse(client.is_read)

        at = 0
        while at < len(self.calls.waiting):
            self.calls.waiting[at].callback({"items": "x" * 1_000_000})
            at += 1

        every = [(number, "ok") for number in range(REQUESTS_PER_WEBSOCKET_MAX)]
        self.assertEqual(client.codes(), every)
        self.assertTrue(client.is_read)

    def test_unread_responses(self) -> None:
        """Only the client with too much unread output is dropped."""
        client, other = self.harness.open(), self.harness.open()
        large = {"items": "x" * 1_000_000}
        count = SEND_BUFFER_BYTES_MAX // 1_000_000
        for number in range(count + 1):
            client.request(number, "get_cart")
        client.stop_reading()

        for waiting in self.calls.waiting[:-1]:
            waiting.callback(large)
        self.assertFalse(client.transport.aborted)
        self.calls.waiting[-1].callback(large)

        self.assertTrue(client.transport.aborted)
        self.assertIn("is not reading its responses", self.harness.warnings()[0])
        self.assertEqual(self.harness.sockets.unread_bytes, 0)
        other.request(1, "whoami")
        self.assertEqual(other.codes(), [(1, "ok")])

    def test_total_unread_limit(self) -> None:
        """The unread output of all clients together is limited."""
        megabytes = WEBSOCKETS_UNREAD_BYTES_MAX // 1_000_000
        large = {"items": "x" * 1_000_000}
        clients = [self.harness.open() for _ in range(megabytes // 4 + 1)]
        for client in clients:
            for number in range(4):
                client.request(number, "get_cart")
            client.stop_reading()
        for waiting in self.calls.waiting[:megabytes]:
            waiting.callback(large)
        self.assertFalse(any(client.is_gone for client in clients))

        reader = clients.pop(0)
        reader.resume_reading()
        reader.request("watch", "watch_inventory")
        for waiting in self.calls.waiting[megabytes:]:
            waiting.callback(large)
        self.assertFalse(any(client.is_gone for client in clients))
        reader.stop_reading()
        sink = self.source.subscriptions[0].sink
        for _ in range(4_000_000 // len(FILLER) + 1):
            sink.send(FILLER)

        self.assertTrue(reader.is_gone)
        self.assertFalse(any(client.is_gone for client in clients))

    def test_pings_of_a_slow_reader(self) -> None:
        """A client that is not reading gets one pong for all its pings."""
        client = self.harness.open()
        client.stop_reading()
        for number in range(3):
            client.send_frame(b"%d" % number, PING)
        self.assertEqual(client.frames(), [])

        client.resume_reading()

        self.assertEqual(client.frames(), [(PONG, b"2")])

    def test_unfinished_message(self) -> None:
        """A message that stays incomplete for too long drops the connection."""
        client, finisher = self.harness.open(), self.harness.open()
        for each in (client, finisher):
            each.send_frame(b'{"id": 1,', fin=False)
        finisher.send_frame(b' "call": "whoami"}', opcode=0)
        for _ in range(round(UNFINISHED_LINE_SECONDS_MAX) + 1):
            client.send_frame(b"", opcode=0, fin=False)
            self.harness.pass_time(1)

        self.assertTrue(client.transport.aborted)
        self.assertFalse(finisher.is_gone)
        self.assertEqual(finisher.codes(), [(1, "ok")])

    def test_unfinished_and_unread(self) -> None:
        """The message timeout excludes time when the server was not reading."""
        client = self.harness.open()
        client.stop_reading()
        client.request(1, "whoami")
        client.send_frame(b'{"id": 2,', fin=False)
        self.harness.pass_time(UNFINISHED_LINE_SECONDS_MAX + 1)
        client.resume_reading()
        self.harness.pass_time(1)
        client.send_frame(b' "call": "whoami"}', opcode=0)

        self.assertEqual(client.codes(), [(1, "ok"), (2, "ok")])

    def test_silence(self) -> None:
        """A silent client is pinged, and dropped if it does not respond."""
        client, dead = self.harness.open(), self.harness.open()
        self.harness.pass_time(WEBSOCKET_PING_SECONDS + 1)
        self.assertEqual(client.frames(), [(PING, b"")])
        client.send_frame(b"", PONG)

        self.harness.pass_time(WEBSOCKET_PONG_SECONDS_MAX)

        self.assertFalse(client.is_gone)
        self.assertTrue(dead.transport.aborted)

    def test_idle_client_is_closed(self) -> None:
        """An idle client is closed, unless it has a watch."""
        idle, watching = self.harness.open(), self.harness.open()
        watching.request(1, "watch_inventory")
        for _ in range(round(IDLE_SECONDS_MAX / 10) + 1):
            self.harness.pass_time(10)
            idle.send_frame(b"", PONG)
            watching.send_frame(b"", PONG)

        self.assertEqual(idle.close_code(), 4408)
        self.assertFalse(watching.is_gone)

    def test_close_handshake(self) -> None:
        """A close frame ends the connection even if the client is not reading."""
        client = self.harness.open()
        client.stop_reading()
        client.send_frame(b"\x03\xe8", CLOSE)
        self.assertTrue(client.transport.disconnecting)

        self.harness.pass_time(CLOSE_SECONDS_MAX + 1)

        self.assertTrue(client.transport.aborted)


class StopTests(SocketTestCase):
    """Shutdown and lost connections."""

    def stop(self) -> Deferred[None]:
        return Deferred.fromCoroutine(self.harness.sockets.stop())

    def test_stop(self) -> None:
        """Shutdown finishes the requests in flight, then closes with 1001."""
        client, other = self.harness.open(), self.harness.open()
        client.request(1, "get_cart")
        stopped = self.stop()
        self.assertNoResult(stopped)
        self.assertEqual(
            self.harness.start_handshake().status_and_code(), (503, "unavailable")
        )
        client.request(2, "get_cart")
        self.assertEqual(client.codes(), [(2, "unavailable")])

        self.calls.waiting[0].callback({})

        self.assertEqual(client.codes(), [(1, "ok")])
        self.assertEqual((client.close_code(), other.close_code()), (1001, 1001))
        client.disconnect()
        other.send_frame(b"\x03\xe9", CLOSE)
        other.disconnect()
        self.harness.pass_time(CLOSE_SECONDS_MAX)
        self.successResultOf(stopped)

    def test_stop_is_bounded(self) -> None:
        """Neither a hung call nor an unresponsive client can block shutdown."""
        client = self.harness.open()
        client.request(1, "get_cart")
        stopped = self.stop()

        self.harness.pass_time(4.75)

        self.successResultOf(stopped)
        self.assertTrue(client.transport.aborted)

    def test_lost_connection(self) -> None:
        """A lost connection leaves nothing behind."""
        client = self.harness.open()
        client.request(1, "watch_inventory")
        client.request(2, "get_cart")
        client.disconnect()

        self.calls.waiting[0].callback({})

        self.assertEqual(self.source.subscriptions, [])
        self.assertEqual(self.harness.sockets.count, 0)
        self.successResultOf(self.stop())
        self.assertEqual(self.harness.clock.getDelayedCalls(), [])
