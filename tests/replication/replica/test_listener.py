from typing import Any

import msgspec
import pytest
from twisted.internet.interfaces import IHalfCloseableProtocol
from twisted.internet.testing import AccumulatingProtocol
from twisted.test import iosim
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CLOSE_SECONDS_MAX,
    CONNECTIONS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    HELLO_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    LINE_BYTES_MAX,
    PENDING_RESPONSE_BYTES_MAX,
    REQUESTS_PER_CONNECTION_MAX,
    SEND_BUFFER_BYTES_MAX,
    UNAUTHENTICATED_LINE_BYTES_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
)
from cartnet.base.logs.rate_limit import UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX
from cartnet.replication.raft.messages import Heartbeat, HeartbeatReply
from cartnet.replication.replica.inbound_connection import (
    WATCHES_PER_CONNECTION_MAX,
    WATCHES_PER_TRUSTED_CONNECTION_MAX,
)
from cartnet.replication.replica.interfaces import Sink, WatchResult
from cartnet.replication.replica.listener import (
    PARTIAL_LINE_BYTES_PER_ADDRESS_MAX,
    REQUESTS_PER_REPLICA_MAX,
)
from cartnet.replication.rpc.raft_messages import encode_message
from tests.replication.replica.listener_harness import (
    REQUEST_TIMEOUT,
    FakeConnection,
    FakeFeed,
    ListenerHarness,
    identity,
    refuse,
)
from tests.replication.rpc.garbage import lines_like
from tests.replication.rpc.samples import SAMPLES

PING = b'{"id":1,"call":"ping"}'


class ListenerTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.harness = ListenerHarness()
        self.responder = self.harness.responder
        self.clock = self.harness.clock
        self.source = FakeFeed()
        self.responder.answers["watch_inventory"] = lambda _: WatchResult(
            self.source.subscribe
        )


class RequestTests(ListenerTestCase):
    """Requests and their replies."""

    def test_listener_never_sends_first(self) -> None:
        connection = self.harness.connect()
        self.harness.pass_time(60)

        self.assertEqual(connection.read_replies(), [])
        self.assertFalse(connection.is_ending)

    def test_answers_in_any_order(self) -> None:
        """Pipelined requests run concurrently, and each is answered when it is done."""
        self.responder.answers["whoami"] = lambda _: {"user": "ann"}
        connection = self.harness.connect()

        connection.send_lines(
            b'{"id":1,"call":"get_cart"}\r', b'{"id":"x","call":"whoami"}', PING[:-1]
        )
        connection.send_lines(b'{"id":3,"call":"ping"}')

        replies = connection.read_replies()
        self.assertEqual(replies[0], {"id": "x", "ok": {"user": "ann"}})
        self.assertEqual(replies[1]["error"]["code"], "bad_request")
        self.assertEqual(replies[2], {"id": 3, "ok": {}})
        self.responder.waiting[0].callback(msgspec.Raw(b'{"version":\n1}'))
        self.assertEqual(connection.read_replies(), [{"id": 1, "ok": {"version": 1}}])

    @pytest.mark.standard
    def test_bad_lines_do_no_harm(self) -> None:
        """Each bad line gets one error reply, and the connection stays open."""
        connection = self.harness.connect()
        for line in lines_like(SAMPLES, count=10_000):
            connection.send_lines(line)
        self.harness.pass_time(REQUEST_TIMEOUT + 1)

        self.assertGreaterEqual(len(connection.read_replies()), 10_000)
        connection.send_request("last", "ping")
        self.assertEqual(connection.codes(), [("last", "ok")])
        self.assertFalse(connection.is_ending)

    def test_errors(self) -> None:
        """An API error is passed on. An unexpected exception is logged and hidden."""
        self.responder.answers["whoami"] = refuse("unauthenticated")
        self.responder.answers["logout"] = lambda _: {"not": object()}
        connection = self.harness.connect()
        connection.send_request(1, "whoami")
        connection.send_request(2, "logout")
        connection.send_request(3, "get_cart")
        self.responder.waiting[0].errback(RuntimeError("secret table"))

        replies = connection.read_replies()
        codes = [reply["error"]["code"] for reply in replies]
        self.assertEqual(codes, ["unauthenticated", "internal", "internal"])
        self.assertNotIn("secret table", str(replies))
        self.assertIn("log_failure", self.harness.events[-1])

    def test_id_in_flight(self) -> None:
        """The id of a pending request or an active watch cannot be reused."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        connection.send_request(1, "ping")
        connection.send_request("1", "ping")
        connection.send_request(2, "watch_inventory")
        connection.send_request(2, "get_cart")

        self.assertEqual(
            [r for r in connection.codes() if r[1] != "ok"],
            [(1, "bad_request"), (2, "bad_request")],
        )
        self.responder.waiting[0].callback({})
        connection.send_request(1, "ping")
        self.assertEqual(connection.codes(), [(1, "ok"), (1, "ok")])

    def test_every_request_is_answered_in_time(self) -> None:
        """An overdue request gets ``timeout``, and its late result is dropped."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        self.harness.pass_time(REQUEST_TIMEOUT)
        self.assertEqual(connection.read_replies(), [])
        self.harness.pass_time(1)
        self.assertEqual(connection.codes(), [(1, "timeout")])

        self.responder.waiting[0].callback({})

        self.assertEqual(connection.read_replies(), [])
        self.assertEqual(self.harness.listener.in_flight, 0)

    def test_session_is_remembered(self) -> None:
        """A request without a session uses the connection's last login."""
        sessions = iter(["s1.a", "s1.b"])
        self.responder.answers["login"] = lambda _: {
            "session": next(sessions),
            "user": "a",
        }
        self.responder.answers["logout"] = lambda _: {}
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        for _ in range(2):
            connection.send_request(
                2, "login", {"username": "ann", "password": "hunter22"}
            )
        connection.send_request(3, "get_cart")
        connection.send_request(4, "get_cart", session="s1.a")
        connection.send_request(5, "logout", session="s1.a")
        connection.send_request(6, "get_cart")
        connection.send_request(7, "logout")
        connection.send_request(8, "get_cart")

        given = [r.session for r, _ in self.responder.requests if r.call == "get_cart"]
        self.assertEqual(given, [None, "s1.b", "s1.a", "s1.b", None])

    def test_failed_login_is_not_remembered(self) -> None:
        """A failed login leaves the connection's session unchanged."""
        self.responder.answers["login"] = refuse("unauthenticated")
        connection = self.harness.connect()
        connection.send_request(1, "login", {"username": "ann", "password": "hunter22"})
        connection.send_request(2, "get_cart")

        self.assertIsNone(self.responder.requests[-1][0].session)


class WatchTests(ListenerTestCase):
    """Starting and ending watches."""

    def test_watch_and_cancel(self) -> None:
        """A watch is acknowledged, and its events follow until it is cancelled."""
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")
        subscription = self.source.subscriptions[0]
        subscription.sink.send(b'{"revision":2}')
        connection.send_request(3, "cancel", {"id": 2})
        subscription.sink.send(b'{"revision":3}')

        self.assertEqual(
            connection.read_replies(),
            [
                {"id": 2, "ok": {}},
                {"id": 2, "event": {"revision": 1}},
                {"id": 2, "event": {"revision": 2}},
                {"id": 3, "ok": {}},
            ],
        )
        self.assertEqual(self.source.subscriptions, [])
        connection.send_request(2, "ping")
        connection.send_request(4, "cancel", {"id": 2})
        connection.send_request(5, "cancel", {"id": True})
        self.assertEqual(
            connection.codes(), [(2, "ok"), (4, "not_found"), (5, "bad_request")]
        )

    def test_watch_that_has_not_begun_is_cancelled(self) -> None:
        """A watch that is cancelled before it starts gets no reply and no events."""
        del self.responder.answers["watch_inventory"]
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")
        connection.send_request(3, "cancel", {"id": 2})
        self.responder.waiting[0].callback(WatchResult(self.source.subscribe))

        self.assertEqual(connection.codes(), [(3, "ok")])
        self.assertEqual(self.source.subscriptions, [])

    def test_too_many_watches(self) -> None:
        """A watch over the connection's limit gets ``overloaded``."""
        connection = self.harness.connect()
        for request_id in range(WATCHES_PER_CONNECTION_MAX + 1):
            connection.send_request(request_id, "watch_inventory")

        self.assertEqual(
            connection.codes()[-1], (WATCHES_PER_CONNECTION_MAX, "overloaded")
        )

    def test_too_many_watches_of_a_process(self) -> None:
        """A trusted process has a higher limit, because it watches for many users."""
        connection = self.harness.connect().authenticate(
            identity("c0", purpose="client")
        )
        for request_id in range(WATCHES_PER_TRUSTED_CONNECTION_MAX + 1):
            connection.send_request(request_id, "watch_inventory")

        self.assertEqual(
            connection.codes()[-1], (WATCHES_PER_TRUSTED_CONNECTION_MAX, "overloaded")
        )

    def test_feed_ends_watch(self) -> None:
        """A feed can end a watch with an error, which frees the watch's id."""
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")
        sink = self.source.subscriptions[0].sink
        sink.end(ApiError("unauthenticated", "logged out"))
        sink.end(ApiError("unauthenticated", "logged out twice"))
        sink.send(b'{"revision":2}')
        connection.send_request(2, "ping")

        self.assertEqual(
            connection.codes(),
            [(2, "ok"), (2, "ok"), (2, "unauthenticated"), (2, "ok")],
        )
        self.assertEqual(self.source.subscriptions, [])

    def test_slow_watcher_is_woken(self) -> None:
        """A sink is not writable while its client does not read, and is woken later."""
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")
        sink = self.source.subscriptions[0].sink
        assert connection.protocol is not None

        connection.protocol.pauseProducing()
        self.assertFalse(sink.writable)
        self.assertEqual(self.source.woken, 0)
        connection.protocol.resumeProducing()
        self.assertTrue(sink.writable)
        self.assertEqual(self.source.woken, 1)

    def test_end_of_the_connection_ends_its_watches(self) -> None:
        """A watch is cancelled when its connection is lost."""
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")
        connection.lose()

        self.assertEqual(self.source.subscriptions, [])

    def test_failing_subscription_aborts(self) -> None:
        """If subscribing raises, the connection is aborted."""

        def broken(sink: Sink) -> Any:
            raise RuntimeError("no")

        self.responder.answers["watch_inventory"] = lambda _: WatchResult(broken)
        connection = self.harness.connect()
        connection.send_request(2, "watch_inventory")

        self.assertTrue(connection.transport.aborted)


class BackpressureTests(ListenerTestCase):
    """Backpressure, and the limits on requests and connections."""

    def test_connection_request_limit(self) -> None:
        """Requests over the connection's limit get ``overloaded``."""
        connection = self.harness.connect()
        lines = [
            b'{"id":%d,"call":"get_cart"}' % index
            for index in range(REQUESTS_PER_CONNECTION_MAX + 2)
        ]
        connection.send_lines(*lines)
        self.harness.clock.advance(0)

        limit = REQUESTS_PER_CONNECTION_MAX
        self.assertEqual(
            connection.codes(), [(limit, "overloaded"), (limit + 1, "overloaded")]
        )
        self.responder.waiting[0].callback({})
        connection.send_request("next", "get_cart")
        self.assertEqual(connection.codes(), [(0, "ok")])

    def test_replica_request_limit(self) -> None:
        """The replica's limit also counts the requests of closed connections."""
        left = REQUESTS_PER_REPLICA_MAX
        while left:
            connection = self.harness.connect("127.0.0.1")
            for index in range(min(left, REQUESTS_PER_CONNECTION_MAX)):
                connection.send_request(index, "get_cart")
                left -= 1
            connection.lose()
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        connection.send_request(2, "ping")
        self.assertEqual(connection.codes(), [(1, "overloaded"), (2, "ok")])

        self.responder.waiting[0].callback({})
        connection.send_request(1, "get_cart")
        self.assertEqual(connection.codes(), [])

    def test_requests_wait_for_a_client_that_does_not_read(self) -> None:
        """Requests wait while replies are unread, then run in order."""
        connection = self.harness.connect()
        assert connection.protocol is not None
        connection.protocol.pauseProducing()
        connection.send_lines(
            *[b'{"id":%d,"call":"ping"}' % index for index in range(3)]
        )
        self.assertEqual(connection.read_replies(), [])
        self.assertEqual(connection.transport.producerState, "paused")

        connection.protocol.resumeProducing()

        self.assertEqual(
            [reply["id"] for reply in connection.read_replies()], [0, 1, 2]
        )
        self.assertEqual(connection.transport.producerState, "producing")

    def test_client_that_never_reads_is_dropped(self) -> None:
        """A client is disconnected once too many replies are unread."""
        self.responder.answers["whoami"] = lambda _: {"user": "x" * 500_000}
        connection = self.harness.connect()
        assert connection.protocol is not None
        for index in range(20):
            connection.send_request(index, "get_cart")
        connection.protocol.pauseProducing()
        for waiting in self.responder.waiting:
            waiting.callback({"items": "x" * 500_000})

        self.assertTrue(connection.transport.aborted)
        self.assertLess(
            len(connection.transport.value()), SEND_BUFFER_BYTES_MAX + 600_000
        )
        self.assertEqual(self.harness.listener.in_flight, 0)

    def test_large_replies_are_throttled(self) -> None:
        """Requests for large replies are throttled, and all of them are answered."""
        connection = self.harness.connect()
        assert connection.protocol is not None
        answer = {"revision": 1, "items": "x" * 300_000}
        connection.send_lines(
            *[b'{"id":%d,"call":"put_item"}' % index for index in range(100)]
        )
        in_flight = [len(self.responder.waiting)]
        replies: list[Any] = []

        while self.responder.waiting:
            # The client reads each batch of replies after a delay.
            connection.protocol.pauseProducing()
            waiting, self.responder.waiting = self.responder.waiting, []
            for each in waiting:
                each.callback(answer)
            connection.protocol.resumeProducing()
            in_flight.append(len(self.responder.waiting))
            replies += connection.read_replies()

        self.assertEqual([reply["id"] for reply in replies], [*range(100)])
        self.assertFalse(connection.is_ending)
        self.assertEqual(in_flight[0], PENDING_RESPONSE_BYTES_MAX // LINE_BYTES_MAX)
        self.assertLess(max(in_flight), 2 + PENDING_RESPONSE_BYTES_MAX / 300_000)
        self.assertGreater(max(in_flight), PENDING_RESPONSE_BYTES_MAX / 300_000 - 2)
        self.assertEqual(connection.transport.producerState, "producing")

    def test_throttled_request_starts(self) -> None:
        """A throttled request starts when an earlier reply has been sent."""
        connection = self.harness.connect()
        connection.send_lines(
            *[b'{"id":%d,"call":"get_inventory"}' % index for index in range(9)]
        )
        first = len(self.responder.waiting)
        self.assertEqual(connection.transport.producerState, "paused")

        self.responder.waiting[0].callback({"items": []})

        self.assertEqual([reply["id"] for reply in connection.read_replies()], [0])
        self.assertGreater(len(self.responder.waiting), first)
        for each in self.responder.waiting[1:]:
            each.callback({"items": []})
        self.assertEqual(
            [reply["id"] for reply in connection.read_replies()], [*range(1, 9)]
        )
        self.assertEqual(connection.transport.producerState, "producing")

    def test_too_many_connections(self) -> None:
        """Connections are limited in total and per address, except for loopback.

        At the total limit, the oldest untrusted connection is evicted.
        """
        connections = [
            self.harness.connect() for _ in range(CONNECTIONS_PER_ADDRESS_MAX)
        ]
        self.assertIsNone(self.harness.connect().protocol)
        self.assertIsNone(self.harness.connect().protocol)
        self.assertIsNotNone(self.harness.connect("192.0.2.2").protocol)
        self.assertEqual(len(self.harness.warnings()), 1)
        connections[0].lose()
        self.assertIsNotNone(self.harness.connect().protocol)

        listener = self.harness.listener
        while listener.connection_count < CONNECTIONS_MAX:
            self.assertIsNotNone(self.harness.connect("127.0.0.1").protocol)
        self.assertFalse(connections[1].is_ending)
        self.assertIsNotNone(self.harness.connect("127.0.0.1").protocol)
        self.assertTrue(connections[1].is_ending)
        # Many can be accepted in one reactor turn, before any close is reported.
        self.assertFalse(connections[2].is_ending)
        self.assertIsNotNone(self.harness.connect("127.0.0.1").protocol)
        self.assertTrue(connections[2].is_ending)

    def test_few_descriptors(self) -> None:
        """When descriptors are short, only untrusted connections are evicted."""
        member, *connections = [self.harness.connect() for _ in range(20)]
        member.authenticate(identity())
        self.harness.crowded = True

        self.assertIsNotNone(self.harness.connect().protocol)
        self.assertIsNotNone(self.harness.connect().protocol)

        self.assertEqual(
            [connection.is_ending for connection in connections[:3]],
            [True, True, False],
        )
        self.assertFalse(member.is_ending)
        for connection in connections[2:]:
            connection.lose()
        self.assertIsNotNone(self.harness.connect().protocol)


class TimeoutTests(ListenerTestCase):
    """Timeouts."""

    def test_silent_client(self) -> None:
        """An idle client is disconnected after ten minutes, unless it has a watch."""
        silent, watcher = self.harness.connect(), self.harness.connect()
        silent.send_lines(PING)
        watcher.send_request(1, "watch_inventory")
        self.clock.advance(IDLE_SECONDS_MAX - 1)
        self.assertFalse(silent.is_ending)

        self.clock.advance(2)

        self.assertTrue(silent.transport.disconnecting)
        self.assertFalse(watcher.is_ending)

    def test_stalled_subscriber_is_closed(self) -> None:
        """A subscriber that neither sends nor reads is disconnected too."""
        watcher = self.harness.connect()
        watcher.send_request(1, "watch_inventory")
        assert watcher.protocol is not None
        watcher.protocol.pauseProducing()
        self.clock.advance(IDLE_SECONDS_MAX + 1)

        self.assertTrue(watcher.is_ending)

    def test_unfinished_line(self) -> None:
        """A line that trickles in is rejected ten seconds after it began."""
        connection = self.harness.connect()
        connection.send_bytes(PING + b"\n{")
        for _ in range(round(UNFINISHED_LINE_SECONDS_MAX)):
            self.assertFalse(connection.is_ending)
            connection.send_bytes(b'"')
            self.harness.pass_time(1)
        self.harness.pass_time(1)

        self.assertTrue(connection.is_ending)
        self.assertEqual(connection.codes(), [(1, "ok"), (None, "bad_request")])

    def test_line_timeout_is_suspended(self) -> None:
        """The timeout for an incomplete line is suspended while reading is paused."""
        connection = self.harness.connect()
        assert connection.protocol is not None
        connection.protocol.pauseProducing()
        connection.send_bytes(PING + b"\n{")
        self.harness.pass_time(UNFINISHED_LINE_SECONDS_MAX * 2)
        self.assertFalse(connection.is_ending)
        connection.protocol.resumeProducing()
        self.harness.pass_time(UNFINISHED_LINE_SECONDS_MAX - 1)
        self.assertFalse(connection.is_ending)
        self.harness.pass_time(2)

        self.assertTrue(connection.is_ending)

    def test_timeout_is_per_line(self) -> None:
        """Each line has its own ten seconds."""
        connection = self.harness.connect()
        for _ in range(5):
            connection.send_bytes(PING[:5])
            self.harness.pass_time(UNFINISHED_LINE_SECONDS_MAX - 1)
            connection.send_bytes(PING[5:] + b"\n")

        self.assertFalse(connection.is_ending)

    def test_broken_handshake(self) -> None:
        """A malformed hello or proof closes the connection."""
        connection = self.harness.connect()
        connection.send_lines(b'{"hello":1}')
        self.assertTrue(connection.is_ending)

        connection = self.harness.connect()
        connection.send_hello(identity())
        connection.send_lines(PING)
        self.assertTrue(connection.is_ending)

        connection = self.harness.connect()
        connection.send_lines(b'{"hello": {}}')
        self.assertTrue(connection.is_ending)

    def test_hello_without_a_proof(self) -> None:
        """A connection that sends a hello but no proof is closed after five seconds."""
        connection = self.harness.connect()
        connection.send_hello(identity())
        self.harness.pass_time(HELLO_SECONDS_MAX - 0.5)
        connection.send_bytes(b"{")
        self.assertFalse(connection.is_ending)
        self.harness.pass_time(1)

        self.assertTrue(connection.is_ending)


class UntrustedInputTests(ListenerTestCase):
    """Untrusted connections that send other protocols or too much data."""

    def test_http(self) -> None:
        """An HTTP request closes the connection before its body is parsed."""
        for first in [
            b"POST /api HTTP/1.1\r",
            b"GET / HTTP/1.0",
            b"PRI * HTTP/2.0\r",
            b"M-SEARCH * HTTP/1.1\r",
        ]:
            connection = self.harness.connect()
            connection.send_lines(
                first, b"Host: x\r", b"\r", b'{"id":1,"call":"get_cart"}'
            )
            connection.send_request(2, "get_cart")

            self.assertEqual(self.responder.requests, [])
            self.assertEqual(connection.codes(), [(None, "bad_request")])
            self.assertTrue(connection.transport.disconnecting)

    def test_tls(self) -> None:
        """A TLS ClientHello closes the connection without waiting for a line."""
        connection = self.harness.connect()
        connection.send_bytes(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")

        self.assertTrue(connection.transport.disconnecting)

    def test_line_too_long(self) -> None:
        """An overlong line gets one error, after the replies to earlier lines."""
        connection = self.harness.connect()
        connection.send_bytes(
            PING + b"\n" + b"x" * (UNAUTHENTICATED_LINE_BYTES_MAX + 2)
        )
        connection.send_bytes(b"x\n" + PING + b"\n")

        self.assertEqual(connection.codes(), [(1, "ok"), (None, "bad_request")])
        self.assertTrue(connection.transport.disconnecting)

    def test_longer_lines_after_login(self) -> None:
        """The line limit is higher after a login or a handshake."""
        self.responder.answers["login"] = lambda _: {"session": "s1.a", "user": "ann"}
        user = self.harness.connect()
        user.send_request(1, "login", {"username": "ann", "password": "hunter22"})
        user.read_replies()
        process = self.harness.connect().authenticate(identity("lb0", purpose="client"))
        for connection in (user, process):
            connection.send_lines(PING + b" " * (LINE_BYTES_MAX - len(PING)))
            self.assertEqual(connection.codes(), [(1, "ok")])
            connection.send_lines(PING + b" " * (LINE_BYTES_MAX - len(PING) + 1))
            self.assertEqual(connection.codes()[0][0], None)
            self.assertTrue(connection.is_ending)

    def test_unfinished_lines_of_one_address(self) -> None:
        """Incomplete lines are limited per address, and the longest one is rejected.

        Complete lines and trusted connections do not count.
        """
        partial_line = b"x" * UNAUTHENTICATED_LINE_BYTES_MAX
        line_count = PARTIAL_LINE_BYTES_PER_ADDRESS_MAX // len(partial_line)
        process = self.harness.connect().authenticate(identity("lb0", purpose="client"))
        process.send_bytes(partial_line * 2)
        self.harness.connect().send_lines(*[partial_line] * (line_count + 1))
        clients = [self.harness.connect() for _ in range(line_count)]
        for untrusted in clients:
            untrusted.send_bytes(partial_line)
        self.assertFalse(any(connection.is_ending for connection in clients))

        elsewhere, member = self.harness.connect("192.0.2.2"), self.harness.connect()
        for connection in (elsewhere, member):
            connection.send_bytes(b"{")

        self.assertEqual(sum(connection.is_ending for connection in clients), 1)
        self.assertFalse(elsewhere.is_ending or member.is_ending or process.is_ending)
        for connection in clients[1:]:
            connection.lose()
        self.harness.connect().send_bytes(partial_line)
        self.assertFalse(member.is_ending)

    def test_refusals_are_logged_once_and_escaped(self) -> None:
        """Untrusted text is escaped in the log, and repeats are not logged."""
        for _ in range(3):
            self.harness.connect().send_bytes(b"\x16\x03")
        remote = identity(cluster="a\nb\x1b[31m")
        for _ in range(2):
            connection = self.harness.connect()
            connection.send_hello(remote)

        warnings = self.harness.warnings()
        self.assertEqual(len(warnings), 2)
        self.assertTrue(all(w.isprintable() and w.isascii() for w in warnings))

    def test_rejection_log_is_rate_limited(self) -> None:
        """Rejections are logged at a limited rate, even if each is different."""
        for number in range(10 * UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX):
            self.harness.connect().send_hello(identity(cluster=f"shop{number}"))
        self.responder.rejection = "s1r1 is an old copy"
        self.harness.connect().send_hello(identity())
        warnings = self.harness.warnings()
        self.assertEqual(len(warnings), UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX + 1)

        self.harness.pass_time(60)
        self.harness.connect().send_hello(identity())

        self.assertIn(self.responder.rejection, self.harness.warnings()[-1])


class AuthenticatedTests(ListenerTestCase):
    """Connections that authenticate with the cluster's secret."""

    def test_peer_messages(self) -> None:
        """An authenticated member's messages reach the responder with its name."""
        connection = self.harness.connect().authenticate(identity())
        messages = [Heartbeat(1, 2, 3), HeartbeatReply(1, 3)]
        connection.send_lines(*map(encode_message, messages))

        self.assertEqual(self.responder.connected_peers, ["s1r1"])
        self.assertEqual(self.responder.messages, [("s1r1", m) for m in messages])
        self.assertEqual(connection.read_replies(), [])

    def test_invalid_peer_message(self) -> None:
        """An invalid Raft message closes the connection."""
        connection = self.harness.connect().authenticate(identity())
        connection.send_lines(PING, encode_message(Heartbeat(1, 2, 3)))

        self.assertTrue(connection.is_ending)
        self.assertEqual(self.responder.messages, [])

    def test_wrong_secret(self) -> None:
        """A peer with the wrong secret is rejected, and its messages are dropped."""
        connection = self.harness.connect()
        connection.send_proof(identity(), (b"other",))
        connection.send_lines(encode_message(Heartbeat(1, 2, 3)))

        self.assertEqual(connection.codes(), [(None, "forbidden")])
        self.assertTrue(connection.is_ending)
        self.assertEqual(
            (self.responder.connected_peers, self.responder.messages), ([], [])
        )

    def test_rejected_member(self) -> None:
        """The responder's reason for a rejection is sent to the peer and logged."""
        self.responder.rejection = "s1r1 is an old copy"
        connection = self.harness.connect()
        connection.send_hello(identity())

        self.assertEqual(
            connection.read_replies()[0]["error"]["message"], self.responder.rejection
        )
        self.assertIn(self.responder.rejection, self.harness.warnings()[0])

    def test_not_ready_yet(self) -> None:
        """A peer that connects too early gets ``unavailable``, and no warning."""
        self.responder.is_ready = False
        connection = self.harness.connect()
        connection.send_hello(identity())

        self.assertEqual(connection.codes(), [(None, "unavailable")])
        self.assertTrue(connection.is_ending)
        self.assertEqual(self.harness.warnings(), [])
        self.responder.is_ready = True
        self.harness.connect().authenticate(identity())

    def test_messages_need_a_proof(self) -> None:
        """A Raft message without a handshake is treated as a client's bad request."""
        connection = self.harness.connect()
        connection.send_lines(encode_message(Heartbeat(1, 2, 3)))

        self.assertEqual(connection.codes(), [(None, "bad_request")])
        self.assertEqual(self.responder.messages, [])

    def test_later_connection_replaces_the_former(self) -> None:
        """A member's new connection aborts its previous one."""
        former = self.harness.connect().authenticate(identity())
        later = self.harness.connect().authenticate(identity())

        self.assertTrue(former.transport.aborted)
        former.send_lines(encode_message(Heartbeat(1, 2, 3)))
        former.lose()
        self.assertEqual(self.responder.messages, [])
        later.send_lines(encode_message(Heartbeat(2, 2, 3)))
        self.assertEqual(len(self.responder.messages), 1)

    def test_trusted_requests(self) -> None:
        """Only the requests of authenticated clients are trusted."""
        client = identity("lb0", group="lb", purpose="client")
        connection = self.harness.connect().authenticate(client)
        connection.send_request(1, "locate", {"username": "ann"})
        self.harness.connect().send_request(1, "locate", {"username": "ann"})

        self.assertEqual(
            [trusted for _, trusted in self.responder.requests], [True, False]
        )

    def test_trusted_connection_remembers_no_session(self) -> None:
        """One user's login must not serve another's request of the same balancer."""
        self.responder.answers["login"] = lambda _: {"session": "s1.a", "user": "ann"}
        client = identity("lb0", group="lb", purpose="client")
        connection = self.harness.connect().authenticate(client)
        connection.send_request(1, "login", {"username": "ann", "password": "hunter22"})
        connection.send_request(2, "get_cart")

        self.assertIsNone(self.responder.requests[-1][0].session)

    def test_trusted_connections_may_be_idle(self) -> None:
        """Trusted connections have no idle timeout: followers rarely talk to each
        other.
        """
        peer = self.harness.connect().authenticate(identity())
        client = self.harness.connect().authenticate(identity("lb0", purpose="client"))
        self.clock.advance(IDLE_SECONDS_MAX * 10)

        self.assertFalse(peer.is_ending or client.is_ending)


class ShutdownTests(ListenerTestCase):
    """Draining and closing."""

    def test_drain(self) -> None:
        """A drain answers the requests in flight, and rejects new ones."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        drained = self.harness.listener.drain()
        connection.send_request(2, "get_cart")
        self.assertNoResult(drained)
        self.assertEqual(connection.codes(), [(2, "unavailable")])

        self.responder.waiting[0].callback({})

        self.successResultOf(drained)
        self.assertEqual(connection.codes(), [(1, "ok")])

    def test_close(self) -> None:
        """Every connection is closed, and aborted if the close takes too long."""
        prompt, slow = self.harness.connect(), self.harness.connect()
        closed = self.harness.listener.close()
        self.assertTrue(prompt.transport.disconnecting)
        prompt.lose()
        self.assertNoResult(closed)
        self.harness.pass_time(CLOSE_SECONDS_MAX + 0.5)
        self.assertTrue(slow.transport.aborted)
        slow.lose()

        self.successResultOf(closed)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_abort(self) -> None:
        """After an abort, nothing more is sent or processed."""
        connection, peer = (
            self.harness.connect(),
            self.harness.connect().authenticate(identity()),
        )
        connection.send_request(1, "get_cart")
        self.harness.listener.abort()
        self.responder.waiting[0].callback({})
        connection.send_lines(PING)
        peer.send_lines(encode_message(Heartbeat(1, 2, 3)))

        self.assertTrue(connection.transport.aborted and peer.transport.aborted)
        self.assertEqual(connection.read_replies(), [])
        self.assertEqual(self.responder.messages, [])
        self.assertIsNone(self.harness.connect().protocol)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_half_closed(self) -> None:
        """A half-closed client gets its replies before the connection is closed."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        connection.send_request(2, "watch_inventory")
        connection.read_replies()
        half = IHalfCloseableProtocol(connection.protocol)
        half.readConnectionLost()
        self.assertFalse(connection.is_ending)

        self.responder.waiting[0].callback({})

        self.assertEqual(connection.codes(), [(1, "ok")])
        self.assertTrue(connection.transport.disconnecting)

        slow = self.harness.connect()
        assert slow.protocol is not None
        self.responder.answers["whoami"] = lambda _: {"user": "ann"}
        slow.protocol.pauseProducing()
        for index in range(3):
            slow.send_request(index, "whoami")
        IHalfCloseableProtocol(slow.protocol).readConnectionLost()
        slow.protocol.resumeProducing()
        self.assertEqual(slow.codes(), [(0, "ok"), (1, "ok"), (2, "ok")])
        self.assertTrue(slow.transport.disconnecting)

        idle: FakeConnection = self.harness.connect()
        IHalfCloseableProtocol(idle.protocol).readConnectionLost()
        self.assertTrue(idle.transport.disconnecting)

    def test_last_line_without_line_feed(self) -> None:
        """A client's last line needs no line feed, but a peer's partial line is
        dropped.
        """
        connection = self.harness.connect()
        connection.send_bytes(PING + b"\n" + b'{"id":2,"call":"get_cart"}')
        IHalfCloseableProtocol(connection.protocol).readConnectionLost()
        self.assertFalse(connection.is_ending)

        self.responder.waiting[0].callback({})

        self.assertEqual(connection.codes(), [(1, "ok"), (2, "ok")])
        self.assertTrue(connection.transport.disconnecting)

        only = self.harness.connect()
        only.send_bytes(PING)
        IHalfCloseableProtocol(only.protocol).readConnectionLost()
        self.assertEqual(only.codes(), [(1, "ok")])
        self.assertTrue(only.transport.disconnecting)

        bad = self.harness.connect()
        bad.send_bytes(b'{"id":1,"call":"pi')
        IHalfCloseableProtocol(bad.protocol).readConnectionLost()
        self.assertEqual(bad.codes(), [(None, "bad_request")])
        self.assertTrue(bad.transport.disconnecting)

        peer = self.harness.connect().authenticate(identity())
        peer.send_bytes(encode_message(Heartbeat(1, 2, 3))[:-5])
        IHalfCloseableProtocol(peer.protocol).readConnectionLost()
        self.assertEqual(self.responder.messages, [])
        self.assertEqual(self.harness.warnings(), [])

    def test_graceful_close_over_iosim(self) -> None:
        """A client over Twisted's simulated stream is answered and closed in order."""
        client = AccumulatingProtocol()
        server = self.harness.listener.factory.buildProtocol(None)
        pump = iosim.connect(
            server,
            iosim.FakeTransport(server, isServer=True),
            client,
            iosim.FakeTransport(client, isServer=False),
        )
        client.transport.write(PING + b"\n" + b'{"id":2,"call":"get_cart"}\n')
        pump.flush()
        self.responder.waiting[0].callback({"version": 1})
        closed = self.harness.listener.close()
        pump.flush()

        self.successResultOf(closed)
        lines = client.data.split(b"\n")
        self.assertEqual(
            lines, [b'{"id":1,"ok":{}}', b'{"id":2,"ok":{"version":1}}', b""]
        )
        self.assertTrue(client.closed)
