from __future__ import annotations

from typing import Any

import msgspec
from twisted.internet.interfaces import IHalfCloseableProtocol
from twisted.internet.testing import AccumulatingProtocol
from twisted.test import iosim
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import (
    ANSWERS_BYTES_MAX,
    CLOSE_SECONDS_MAX,
    CONNECTIONS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    HELLO_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    LINE_BYTES_MAX,
    REQUESTS_PER_CONNECTION_MAX,
    REQUESTS_PER_REPLICA_MAX,
    SEND_BUFFER_BYTES_MAX,
    STRANGER_LINE_BYTES_MAX,
    STRANGERS_LINES_PER_MINUTE_MAX,
    UNFINISHED_BYTES_PER_ADDRESS_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
    WATCHES_PER_CONNECTION_MAX,
    WATCHES_PER_TRUSTED_CONNECTION_MAX,
)
from cartnet.replication.raft.messages import Heartbeat, HeartbeatReply
from cartnet.replication.replica.interfaces import Sink, Watching
from cartnet.replication.rpc.raft_messages import encode_message
from tests.replication.replica.listening import (
    REQUEST_TIMEOUT,
    Listening,
    Source,
    Visit,
    identity,
    refuse,
)
from tests.replication.rpc.garbage import lines_like
from tests.replication.rpc.test_requests import SAMPLES

PING = b'{"id":1,"call":"ping"}'


class ListenerTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.listening = Listening()
        self.host = self.listening.host
        self.clock = self.listening.clock
        self.source = Source()
        self.host.answers["watch_inventory"] = lambda _: Watching(self.source.subscribe)


class RequestTests(ListenerTestCase):
    """Requests and their replies."""

    def test_listener_never_speaks_first(self) -> None:
        visit = self.listening.visit()
        self.listening.pass_time(60)

        self.assertEqual(visit.heard(), [])
        self.assertFalse(visit.is_ending)

    def test_answers_in_any_order(self) -> None:
        """Pipelined requests run concurrently, and each is answered when it is done."""
        self.host.answers["whoami"] = lambda _: {"user": "ann"}
        visit = self.listening.visit()

        visit.say(
            b'{"id":1,"call":"get_cart"}\r', b'{"id":"x","call":"whoami"}', PING[:-1]
        )
        visit.say(b'{"id":3,"call":"ping"}')

        replies = visit.heard()
        self.assertEqual(replies[0], {"id": "x", "ok": {"user": "ann"}})
        self.assertEqual(replies[1]["error"]["code"], "bad_request")
        self.assertEqual(replies[2], {"id": 3, "ok": {}})
        self.host.waiting[0].callback(msgspec.Raw(b'{"version":\n1}'))
        self.assertEqual(visit.heard(), [{"id": 1, "ok": {"version": 1}}])

    def test_bad_lines_do_no_harm(self) -> None:
        """Each bad line gets one error reply, and the connection stays open."""
        visit = self.listening.visit()
        for line in lines_like(SAMPLES, count=10_000):
            visit.say(line)
        self.listening.pass_time(REQUEST_TIMEOUT + 1)

        self.assertGreaterEqual(len(visit.heard()), 10_000)
        visit.ask("last", "ping")
        self.assertEqual(visit.codes(), [("last", "ok")])
        self.assertFalse(visit.is_ending)

    def test_errors(self) -> None:
        """An API error is passed on. An unexpected exception is logged and hidden."""
        self.host.answers["whoami"] = refuse("unauthenticated")
        self.host.answers["logout"] = lambda _: {"not": object()}
        visit = self.listening.visit()
        visit.ask(1, "whoami")
        visit.ask(2, "logout")
        visit.ask(3, "get_cart")
        self.host.waiting[0].errback(RuntimeError("secret table"))

        replies = visit.heard()
        codes = [reply["error"]["code"] for reply in replies]
        self.assertEqual(codes, ["unauthenticated", "internal", "internal"])
        self.assertNotIn("secret table", str(replies))
        self.assertIn("log_failure", self.listening.events[-1])

    def test_id_in_flight(self) -> None:
        """The id of a pending request or an active watch cannot be reused."""
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        visit.ask(1, "ping")
        visit.ask("1", "ping")
        visit.ask(2, "watch_inventory")
        visit.ask(2, "get_cart")

        self.assertEqual(
            [r for r in visit.codes() if r[1] != "ok"],
            [(1, "bad_request"), (2, "bad_request")],
        )
        self.host.waiting[0].callback({})
        visit.ask(1, "ping")
        self.assertEqual(visit.codes(), [(1, "ok"), (1, "ok")])

    def test_every_request_is_answered_in_time(self) -> None:
        """An overdue request gets ``timeout``, and its late result is dropped."""
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        self.listening.pass_time(REQUEST_TIMEOUT)
        self.assertEqual(visit.heard(), [])
        self.listening.pass_time(1)
        self.assertEqual(visit.codes(), [(1, "timeout")])

        self.host.waiting[0].callback({})

        self.assertEqual(visit.heard(), [])
        self.assertEqual(self.listening.listener.in_flight, 0)

    def test_session_is_remembered(self) -> None:
        """A request without a session uses the connection's last login."""
        sessions = iter(["s1.a", "s1.b"])
        self.host.answers["login"] = lambda _: {"session": next(sessions), "user": "a"}
        self.host.answers["logout"] = lambda _: {}
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        for _ in range(2):
            visit.ask(2, "login", {"username": "ann", "password": "hunter22"})
        visit.ask(3, "get_cart")
        visit.ask(4, "get_cart", session="s1.a")
        visit.ask(5, "logout", session="s1.a")
        visit.ask(6, "get_cart")
        visit.ask(7, "logout")
        visit.ask(8, "get_cart")

        given = [r.session for r, _ in self.host.asked if r.call == "get_cart"]
        self.assertEqual(given, [None, "s1.b", "s1.a", "s1.b", None])

    def test_failed_login_is_not_remembered(self) -> None:
        """A failed login leaves the connection's session unchanged."""
        self.host.answers["login"] = refuse("unauthenticated")
        visit = self.listening.visit()
        visit.ask(1, "login", {"username": "ann", "password": "hunter22"})
        visit.ask(2, "get_cart")

        self.assertIsNone(self.host.asked[-1][0].session)


class WatchTests(ListenerTestCase):
    """Starting and ending watches."""

    def test_watch_and_cancel(self) -> None:
        """A watch is acknowledged, and its events follow until it is cancelled."""
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")
        subscription = self.source.subscriptions[0]
        subscription.sink.send(b'{"revision":2}')
        visit.ask(3, "cancel", {"id": 2})
        subscription.sink.send(b'{"revision":3}')

        self.assertEqual(
            visit.heard(),
            [
                {"id": 2, "ok": {}},
                {"id": 2, "event": {"revision": 1}},
                {"id": 2, "event": {"revision": 2}},
                {"id": 3, "ok": {}},
            ],
        )
        self.assertEqual(self.source.subscriptions, [])
        visit.ask(2, "ping")
        visit.ask(4, "cancel", {"id": 2})
        visit.ask(5, "cancel", {"id": True})
        self.assertEqual(
            visit.codes(), [(2, "ok"), (4, "not_found"), (5, "bad_request")]
        )

    def test_watch_that_has_not_begun_is_cancelled(self) -> None:
        """A watch that is cancelled before it starts gets no reply and no events."""
        del self.host.answers["watch_inventory"]
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")
        visit.ask(3, "cancel", {"id": 2})
        self.host.waiting[0].callback(Watching(self.source.subscribe))

        self.assertEqual(visit.codes(), [(3, "ok")])
        self.assertEqual(self.source.subscriptions, [])

    def test_too_many_watches(self) -> None:
        """A watch over the connection's limit gets ``overloaded``."""
        visit = self.listening.visit()
        for request_id in range(WATCHES_PER_CONNECTION_MAX + 1):
            visit.ask(request_id, "watch_inventory")

        self.assertEqual(visit.codes()[-1], (WATCHES_PER_CONNECTION_MAX, "overloaded"))

    def test_too_many_watches_of_a_process(self) -> None:
        """A trusted process has a higher limit, because it watches for many users."""
        visit = self.listening.visit().meet(identity("c0", purpose="client"))
        for request_id in range(WATCHES_PER_TRUSTED_CONNECTION_MAX + 1):
            visit.ask(request_id, "watch_inventory")

        self.assertEqual(
            visit.codes()[-1], (WATCHES_PER_TRUSTED_CONNECTION_MAX, "overloaded")
        )

    def test_watch_that_its_source_ends(self) -> None:
        """A feed can end a watch with an error, which frees the watch's id."""
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")
        sink = self.source.subscriptions[0].sink
        sink.end(Refused("unauthenticated", "logged out"))
        sink.end(Refused("unauthenticated", "logged out twice"))
        sink.send(b'{"revision":2}')
        visit.ask(2, "ping")

        self.assertEqual(
            visit.codes(), [(2, "ok"), (2, "ok"), (2, "unauthenticated"), (2, "ok")]
        )
        self.assertEqual(self.source.subscriptions, [])

    def test_slow_watcher_is_woken(self) -> None:
        """A sink is not writable while its client does not read, and is woken later."""
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")
        sink = self.source.subscriptions[0].sink
        assert visit.protocol is not None

        visit.protocol.pauseProducing()
        self.assertFalse(sink.writable)
        self.assertEqual(self.source.woken, 0)
        visit.protocol.resumeProducing()
        self.assertTrue(sink.writable)
        self.assertEqual(self.source.woken, 1)

    def test_end_of_the_connection_ends_its_watches(self) -> None:
        """A watch is cancelled when its connection is lost."""
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")
        visit.lose()

        self.assertEqual(self.source.subscriptions, [])

    def test_watch_that_breaks(self) -> None:
        """If subscribing raises, the connection is aborted."""

        def broken(sink: Sink) -> Any:
            raise RuntimeError("no")

        self.host.answers["watch_inventory"] = lambda _: Watching(broken)
        visit = self.listening.visit()
        visit.ask(2, "watch_inventory")

        self.assertTrue(visit.transport.aborted)


class PaceTests(ListenerTestCase):
    """Backpressure, and the limits on requests and connections."""

    def test_too_much_in_flight(self) -> None:
        """Requests over the connection's limit get ``overloaded``."""
        visit = self.listening.visit()
        lines = [
            b'{"id":%d,"call":"get_cart"}' % at
            for at in range(REQUESTS_PER_CONNECTION_MAX + 2)
        ]
        visit.say(*lines)

        most = REQUESTS_PER_CONNECTION_MAX
        self.assertEqual(
            visit.codes(), [(most, "overloaded"), (most + 1, "overloaded")]
        )
        self.host.waiting[0].callback({})
        visit.ask("next", "get_cart")
        self.assertEqual(visit.codes(), [(0, "ok")])

    def test_too_much_in_the_replica(self) -> None:
        """The replica's limit also counts the requests of closed connections."""
        left = REQUESTS_PER_REPLICA_MAX
        while left:
            visit = self.listening.visit("127.0.0.1")
            for at in range(min(left, REQUESTS_PER_CONNECTION_MAX)):
                visit.ask(at, "get_cart")
                left -= 1
            visit.lose()
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        visit.ask(2, "ping")
        self.assertEqual(visit.codes(), [(1, "overloaded"), (2, "ok")])

        self.host.waiting[0].callback({})
        visit.ask(1, "get_cart")
        self.assertEqual(visit.codes(), [])

    def test_requests_wait_for_a_client_that_does_not_read(self) -> None:
        """Requests wait while replies are unread, then run in order."""
        visit = self.listening.visit()
        assert visit.protocol is not None
        visit.protocol.pauseProducing()
        visit.say(*[b'{"id":%d,"call":"ping"}' % at for at in range(3)])
        self.assertEqual(visit.heard(), [])
        self.assertEqual(visit.transport.producerState, "paused")

        visit.protocol.resumeProducing()

        self.assertEqual([reply["id"] for reply in visit.heard()], [0, 1, 2])
        self.assertEqual(visit.transport.producerState, "producing")

    def test_client_that_never_reads_is_dropped(self) -> None:
        """A client is disconnected once too many replies are unread."""
        self.host.answers["whoami"] = lambda _: {"user": "x" * 500_000}
        visit = self.listening.visit()
        assert visit.protocol is not None
        for at in range(20):
            visit.ask(at, "get_cart")
        visit.protocol.pauseProducing()
        for waiting in self.host.waiting:
            waiting.callback({"items": "x" * 500_000})

        self.assertTrue(visit.transport.aborted)
        self.assertLess(len(visit.transport.value()), SEND_BUFFER_BYTES_MAX + 600_000)
        self.assertEqual(self.listening.listener.in_flight, 0)

    def test_large_answers_to_one_who_reads(self) -> None:
        """Requests for large replies are throttled, and all of them are answered."""
        visit = self.listening.visit()
        assert visit.protocol is not None
        answer = {"revision": 1, "items": "x" * 300_000}
        visit.say(*[b'{"id":%d,"call":"put_item"}' % at for at in range(100)])
        in_hand = [len(self.host.waiting)]
        heard: list[Any] = []

        while self.host.waiting:
            # The client reads each batch of replies after a delay.
            visit.protocol.pauseProducing()
            waiting, self.host.waiting = self.host.waiting, []
            for each in waiting:
                each.callback(answer)
            visit.protocol.resumeProducing()
            in_hand.append(len(self.host.waiting))
            heard += visit.heard()

        self.assertEqual([reply["id"] for reply in heard], [*range(100)])
        self.assertFalse(visit.is_ending)
        self.assertEqual(in_hand[0], ANSWERS_BYTES_MAX // LINE_BYTES_MAX)
        self.assertLess(max(in_hand), 2 + ANSWERS_BYTES_MAX / 300_000)
        self.assertGreater(max(in_hand), ANSWERS_BYTES_MAX / 300_000 - 2)
        self.assertEqual(visit.transport.producerState, "producing")

    def test_large_answers_that_wait_no_longer(self) -> None:
        """A throttled request starts when an earlier reply has been sent."""
        visit = self.listening.visit()
        visit.say(*[b'{"id":%d,"call":"get_inventory"}' % at for at in range(9)])
        first = len(self.host.waiting)
        self.assertEqual(visit.transport.producerState, "paused")

        self.host.waiting[0].callback({"items": []})

        self.assertEqual([reply["id"] for reply in visit.heard()], [0])
        self.assertGreater(len(self.host.waiting), first)
        for each in self.host.waiting[1:]:
            each.callback({"items": []})
        self.assertEqual([reply["id"] for reply in visit.heard()], [*range(1, 9)])
        self.assertEqual(visit.transport.producerState, "producing")

    def test_too_many_connections(self) -> None:
        """Connections are limited in total and per address, except for loopback.

        At the total limit, the oldest untrusted connection is evicted.
        """
        visits = [self.listening.visit() for _ in range(CONNECTIONS_PER_ADDRESS_MAX)]
        self.assertIsNone(self.listening.visit().protocol)
        self.assertIsNone(self.listening.visit().protocol)
        self.assertIsNotNone(self.listening.visit("192.0.2.2").protocol)
        self.assertEqual(len(self.listening.warnings()), 1)
        visits[0].lose()
        self.assertIsNotNone(self.listening.visit().protocol)

        here = self.listening.listener
        while here.connections < CONNECTIONS_MAX:
            self.assertIsNotNone(self.listening.visit("127.0.0.1").protocol)
        self.assertFalse(visits[1].is_ending)
        self.assertIsNotNone(self.listening.visit("127.0.0.1").protocol)
        self.assertTrue(visits[1].is_ending)
        # Many can be accepted in one reactor turn, before any close is reported.
        self.assertFalse(visits[2].is_ending)
        self.assertIsNotNone(self.listening.visit("127.0.0.1").protocol)
        self.assertTrue(visits[2].is_ending)

    def test_few_descriptors(self) -> None:
        """When descriptors are short, only untrusted connections are evicted."""
        member, *visits = [self.listening.visit() for _ in range(20)]
        member.meet(identity())
        self.listening.crowded = True

        self.assertIsNotNone(self.listening.visit().protocol)
        self.assertIsNotNone(self.listening.visit().protocol)

        self.assertEqual([visit.is_ending for visit in visits[:3]], [True, True, False])
        self.assertFalse(member.is_ending)
        for visit in visits[2:]:
            visit.lose()
        self.assertIsNotNone(self.listening.visit().protocol)


class TimeTests(ListenerTestCase):
    """Timeouts."""

    def test_silent_client(self) -> None:
        """An idle client is disconnected after ten minutes, unless it has a watch."""
        silent, watcher = self.listening.visit(), self.listening.visit()
        silent.say(PING)
        watcher.ask(1, "watch_inventory")
        self.clock.advance(IDLE_SECONDS_MAX - 1)
        self.assertFalse(silent.is_ending)

        self.clock.advance(2)

        self.assertTrue(silent.transport.disconnecting)
        self.assertFalse(watcher.is_ending)

    def test_watcher_that_reads_nothing_either(self) -> None:
        """A subscriber that neither sends nor reads is disconnected too."""
        watcher = self.listening.visit()
        watcher.ask(1, "watch_inventory")
        assert watcher.protocol is not None
        watcher.protocol.pauseProducing()
        self.clock.advance(IDLE_SECONDS_MAX + 1)

        self.assertTrue(watcher.is_ending)

    def test_unfinished_line(self) -> None:
        """A line that trickles in is rejected ten seconds after it began."""
        visit = self.listening.visit()
        visit.say_bytes(PING + b"\n{")
        for _ in range(round(UNFINISHED_LINE_SECONDS_MAX)):
            self.assertFalse(visit.is_ending)
            visit.say_bytes(b'"')
            self.listening.pass_time(1)
        self.listening.pass_time(1)

        self.assertTrue(visit.is_ending)
        self.assertEqual(visit.codes(), [(1, "ok"), (None, "bad_request")])

    def test_line_that_nobody_reads(self) -> None:
        """The timeout for an incomplete line is suspended while reading is paused."""
        visit = self.listening.visit()
        assert visit.protocol is not None
        visit.protocol.pauseProducing()
        visit.say_bytes(PING + b"\n{")
        self.listening.pass_time(UNFINISHED_LINE_SECONDS_MAX * 2)
        self.assertFalse(visit.is_ending)
        visit.protocol.resumeProducing()
        self.listening.pass_time(UNFINISHED_LINE_SECONDS_MAX - 1)
        self.assertFalse(visit.is_ending)
        self.listening.pass_time(2)

        self.assertTrue(visit.is_ending)

    def test_finished_lines_start_anew(self) -> None:
        """Each line has its own ten seconds."""
        visit = self.listening.visit()
        for _ in range(5):
            visit.say_bytes(PING[:5])
            self.listening.pass_time(UNFINISHED_LINE_SECONDS_MAX - 1)
            visit.say_bytes(PING[5:] + b"\n")

        self.assertFalse(visit.is_ending)

    def test_broken_handshake(self) -> None:
        """A malformed hello or proof closes the connection."""
        visit = self.listening.visit()
        visit.say(b'{"hello":1}')
        self.assertTrue(visit.is_ending)

        visit = self.listening.visit()
        visit.begin_hello(identity())
        visit.say(PING)
        self.assertTrue(visit.is_ending)

        visit = self.listening.visit()
        visit.say(b'{"hello": {}}')
        self.assertTrue(visit.is_ending)

    def test_hello_without_a_proof(self) -> None:
        """A connection that sends a hello but no proof is closed after five seconds."""
        visit = self.listening.visit()
        visit.begin_hello(identity())
        self.listening.pass_time(HELLO_SECONDS_MAX - 0.5)
        visit.say_bytes(b"{")
        self.assertFalse(visit.is_ending)
        self.listening.pass_time(1)

        self.assertTrue(visit.is_ending)


class StrangerTests(ListenerTestCase):
    """Untrusted connections that send other protocols or too much data."""

    def test_http(self) -> None:
        """An HTTP request closes the connection before its body is parsed."""
        for first in [
            b"POST /api HTTP/1.1\r",
            b"GET / HTTP/1.0",
            b"PRI * HTTP/2.0\r",
            b"M-SEARCH * HTTP/1.1\r",
        ]:
            visit = self.listening.visit()
            visit.say(first, b"Host: x\r", b"\r", b'{"id":1,"call":"get_cart"}')
            visit.ask(2, "get_cart")

            self.assertEqual(self.host.asked, [])
            self.assertEqual(visit.codes(), [(None, "bad_request")])
            self.assertTrue(visit.transport.disconnecting)

    def test_tls(self) -> None:
        """A TLS ClientHello closes the connection without waiting for a line."""
        visit = self.listening.visit()
        visit.say_bytes(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")

        self.assertTrue(visit.transport.disconnecting)

    def test_line_too_long(self) -> None:
        """An overlong line gets one error, after the replies to earlier lines."""
        visit = self.listening.visit()
        visit.say_bytes(PING + b"\n" + b"x" * (STRANGER_LINE_BYTES_MAX + 2))
        visit.say_bytes(b"x\n" + PING + b"\n")

        self.assertEqual(visit.codes(), [(1, "ok"), (None, "bad_request")])
        self.assertTrue(visit.transport.disconnecting)

    def test_lines_of_who_is_known(self) -> None:
        """The line limit is higher after a login or a handshake."""
        self.host.answers["login"] = lambda _: {"session": "s1.a", "user": "ann"}
        user = self.listening.visit()
        user.ask(1, "login", {"username": "ann", "password": "hunter22"})
        user.heard()
        process = self.listening.visit().meet(identity("lb0", purpose="client"))
        for visit in (user, process):
            visit.say(PING + b" " * (LINE_BYTES_MAX - len(PING)))
            self.assertEqual(visit.codes(), [(1, "ok")])
            visit.say(PING + b" " * (LINE_BYTES_MAX - len(PING) + 1))
            self.assertEqual(visit.codes()[0][0], None)
            self.assertTrue(visit.is_ending)

    def test_unfinished_lines_of_one_address(self) -> None:
        """Incomplete lines are limited per address, and the longest one is rejected.

        Complete lines and trusted connections do not count.
        """
        begun = b"x" * STRANGER_LINE_BYTES_MAX
        many = UNFINISHED_BYTES_PER_ADDRESS_MAX // len(begun)
        process = self.listening.visit().meet(identity("lb0", purpose="client"))
        process.say_bytes(begun * 2)
        self.listening.visit().say(*[begun] * (many + 1))
        strangers = [self.listening.visit() for _ in range(many)]
        for stranger in strangers:
            stranger.say_bytes(begun)
        self.assertFalse(any(visit.is_ending for visit in strangers))

        elsewhere, member = self.listening.visit("192.0.2.2"), self.listening.visit()
        for visit in (elsewhere, member):
            visit.say_bytes(b"{")

        self.assertEqual(sum(visit.is_ending for visit in strangers), 1)
        self.assertFalse(elsewhere.is_ending or member.is_ending or process.is_ending)
        for visit in strangers[1:]:
            visit.lose()
        self.listening.visit().say_bytes(begun)
        self.assertFalse(member.is_ending)

    def test_refusals_are_logged_once_and_escaped(self) -> None:
        """Untrusted text is escaped in the log, and repeats are not logged."""
        for _ in range(3):
            self.listening.visit().say_bytes(b"\x16\x03")
        theirs = identity(cluster="a\nb\x1b[31m")
        for _ in range(2):
            visit = self.listening.visit()
            visit.begin_hello(theirs)

        warnings = self.listening.warnings()
        self.assertEqual(len(warnings), 2)
        self.assertTrue(all(w.isprintable() and w.isascii() for w in warnings))

    def test_refusals_are_few(self) -> None:
        """Rejections are logged at a limited rate, even if each is different."""
        for number in range(10 * STRANGERS_LINES_PER_MINUTE_MAX):
            self.listening.visit().begin_hello(identity(cluster=f"shop{number}"))
        self.host.says_no = "s1r1 is an old copy"
        self.listening.visit().begin_hello(identity())
        warnings = self.listening.warnings()
        self.assertEqual(len(warnings), STRANGERS_LINES_PER_MINUTE_MAX + 1)

        self.listening.pass_time(60)
        self.listening.visit().begin_hello(identity())

        self.assertIn(self.host.says_no, self.listening.warnings()[-1])


class ProvenTests(ListenerTestCase):
    """Connections that authenticate with the cluster's secret."""

    def test_peer_messages(self) -> None:
        """An authenticated member's messages reach the responder with its name."""
        visit = self.listening.visit().meet(identity())
        messages = [Heartbeat(1, 2, 3), HeartbeatReply(1, 3)]
        visit.say(*map(encode_message, messages))

        self.assertEqual(self.host.met, ["s1r1"])
        self.assertEqual(self.host.messages, [("s1r1", m) for m in messages])
        self.assertEqual(visit.heard(), [])

    def test_peer_that_speaks_nonsense(self) -> None:
        """An invalid Raft message closes the connection."""
        visit = self.listening.visit().meet(identity())
        visit.say(PING, encode_message(Heartbeat(1, 2, 3)))

        self.assertTrue(visit.is_ending)
        self.assertEqual(self.host.messages, [])

    def test_wrong_secret(self) -> None:
        """A peer with the wrong secret is rejected, and its messages are dropped."""
        visit = self.listening.visit()
        visit.shake(identity(), (b"other",))
        visit.say(encode_message(Heartbeat(1, 2, 3)))

        self.assertEqual(visit.codes(), [(None, "forbidden")])
        self.assertTrue(visit.is_ending)
        self.assertEqual((self.host.met, self.host.messages), ([], []))

    def test_unwelcome_member(self) -> None:
        """The responder's reason for a rejection is sent to the peer and logged."""
        self.host.says_no = "s1r1 is an old copy"
        visit = self.listening.visit()
        visit.begin_hello(identity())

        self.assertEqual(visit.heard()[0]["error"]["message"], self.host.says_no)
        self.assertIn(self.host.says_no, self.listening.warnings()[0])

    def test_not_ready_yet(self) -> None:
        """A peer that connects too early gets ``unavailable``, and no warning."""
        self.host.is_ready = False
        visit = self.listening.visit()
        visit.begin_hello(identity())

        self.assertEqual(visit.codes(), [(None, "unavailable")])
        self.assertTrue(visit.is_ending)
        self.assertEqual(self.listening.warnings(), [])
        self.host.is_ready = True
        self.listening.visit().meet(identity())

    def test_messages_need_a_proof(self) -> None:
        """A Raft message without a handshake is treated as a client's bad request."""
        visit = self.listening.visit()
        visit.say(encode_message(Heartbeat(1, 2, 3)))

        self.assertEqual(visit.codes(), [(None, "bad_request")])
        self.assertEqual(self.host.messages, [])

    def test_later_connection_replaces_the_former(self) -> None:
        """A member's new connection aborts its previous one."""
        former = self.listening.visit().meet(identity())
        later = self.listening.visit().meet(identity())

        self.assertTrue(former.transport.aborted)
        former.say(encode_message(Heartbeat(1, 2, 3)))
        former.lose()
        self.assertEqual(self.host.messages, [])
        later.say(encode_message(Heartbeat(2, 2, 3)))
        self.assertEqual(len(self.host.messages), 1)

    def test_trusted_requests(self) -> None:
        """Only the requests of authenticated clients are trusted."""
        client = identity("lb0", group="lb", purpose="client")
        visit = self.listening.visit().meet(client)
        visit.ask(1, "locate", {"username": "ann"})
        self.listening.visit().ask(1, "locate", {"username": "ann"})

        self.assertEqual([trusted for _, trusted in self.host.asked], [True, False])

    def test_codes_that_an_older_process_does_not_know(self) -> None:
        """New error codes are translated for an older process."""
        self.host.answers["checkout"] = refuse("cart_changed")
        heard = []
        for newest in (versions.FIRST, versions.NEWEST):
            self.patch(versions, "NEWEST", newest)
            client = identity("lb0", group="lb", purpose="client")
            visit = self.listening.visit().meet(client)
            visit.ask(1, "checkout")
            heard.append(visit.heard()[-1]["error"]["code"])

        self.assertEqual(heard, ["conflict", "cart_changed"])

    def test_trusted_connection_remembers_no_session(self) -> None:
        """One user's login must not serve another's request of the same balancer."""
        self.host.answers["login"] = lambda _: {"session": "s1.a", "user": "ann"}
        client = identity("lb0", group="lb", purpose="client")
        visit = self.listening.visit().meet(client)
        visit.ask(1, "login", {"username": "ann", "password": "hunter22"})
        visit.ask(2, "get_cart")

        self.assertIsNone(self.host.asked[-1][0].session)

    def test_proven_connections_may_be_silent(self) -> None:
        """Trusted connections have no idle timeout: followers rarely talk to each
        other.
        """
        peer = self.listening.visit().meet(identity())
        client = self.listening.visit().meet(identity("lb0", purpose="client"))
        self.clock.advance(IDLE_SECONDS_MAX * 10)

        self.assertFalse(peer.is_ending or client.is_ending)


class EndTests(ListenerTestCase):
    """Draining and closing."""

    def test_drain(self) -> None:
        """A drain answers the requests in flight, and rejects new ones."""
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        drained = self.listening.listener.drain()
        visit.ask(2, "get_cart")
        self.assertNoResult(drained)
        self.assertEqual(visit.codes(), [(2, "unavailable")])

        self.host.waiting[0].callback({})

        self.successResultOf(drained)
        self.assertEqual(visit.codes(), [(1, "ok")])

    def test_close(self) -> None:
        """Every connection is closed, and aborted if the close takes too long."""
        prompt, slow = self.listening.visit(), self.listening.visit()
        closed = self.listening.listener.close()
        self.assertTrue(prompt.transport.disconnecting)
        prompt.lose()
        self.assertNoResult(closed)
        self.listening.pass_time(CLOSE_SECONDS_MAX + 0.5)
        self.assertTrue(slow.transport.aborted)
        slow.lose()

        self.successResultOf(closed)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_abort(self) -> None:
        """After an abort, nothing more is sent or processed."""
        visit, peer = self.listening.visit(), self.listening.visit().meet(identity())
        visit.ask(1, "get_cart")
        self.listening.listener.abort()
        self.host.waiting[0].callback({})
        visit.say(PING)
        peer.say(encode_message(Heartbeat(1, 2, 3)))

        self.assertTrue(visit.transport.aborted and peer.transport.aborted)
        self.assertEqual(visit.heard(), [])
        self.assertEqual(self.host.messages, [])
        self.assertIsNone(self.listening.visit().protocol)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_half_closed(self) -> None:
        """A half-closed client gets its replies before the connection is closed."""
        visit = self.listening.visit()
        visit.ask(1, "get_cart")
        visit.ask(2, "watch_inventory")
        visit.heard()
        half = IHalfCloseableProtocol(visit.protocol)
        half.readConnectionLost()
        self.assertFalse(visit.is_ending)

        self.host.waiting[0].callback({})

        self.assertEqual(visit.codes(), [(1, "ok")])
        self.assertTrue(visit.transport.disconnecting)

        slow = self.listening.visit()
        assert slow.protocol is not None
        self.host.answers["whoami"] = lambda _: {"user": "ann"}
        slow.protocol.pauseProducing()
        for at in range(3):
            slow.ask(at, "whoami")
        IHalfCloseableProtocol(slow.protocol).readConnectionLost()
        slow.protocol.resumeProducing()
        self.assertEqual(slow.codes(), [(0, "ok"), (1, "ok"), (2, "ok")])
        self.assertTrue(slow.transport.disconnecting)

        idle: Visit = self.listening.visit()
        IHalfCloseableProtocol(idle.protocol).readConnectionLost()
        self.assertTrue(idle.transport.disconnecting)

    def test_last_line_without_its_end(self) -> None:
        """A client's last line needs no line feed, but a peer's partial line is
        dropped.
        """
        visit = self.listening.visit()
        visit.say_bytes(PING + b"\n" + b'{"id":2,"call":"get_cart"}')
        IHalfCloseableProtocol(visit.protocol).readConnectionLost()
        self.assertFalse(visit.is_ending)

        self.host.waiting[0].callback({})

        self.assertEqual(visit.codes(), [(1, "ok"), (2, "ok")])
        self.assertTrue(visit.transport.disconnecting)

        only = self.listening.visit()
        only.say_bytes(PING)
        IHalfCloseableProtocol(only.protocol).readConnectionLost()
        self.assertEqual(only.codes(), [(1, "ok")])
        self.assertTrue(only.transport.disconnecting)

        bad = self.listening.visit()
        bad.say_bytes(b'{"id":1,"call":"pi')
        IHalfCloseableProtocol(bad.protocol).readConnectionLost()
        self.assertEqual(bad.codes(), [(None, "bad_request")])
        self.assertTrue(bad.transport.disconnecting)

        peer = self.listening.visit().meet(identity())
        peer.say_bytes(encode_message(Heartbeat(1, 2, 3))[:-5])
        IHalfCloseableProtocol(peer.protocol).readConnectionLost()
        self.assertEqual(self.host.messages, [])
        self.assertEqual(self.listening.warnings(), [])

    def test_over_a_pump(self) -> None:
        """A client over Twisted's simulated stream is answered and closed in order."""
        client = AccumulatingProtocol()
        server = self.listening.listener.factory.buildProtocol(None)
        pump = iosim.connect(
            server,
            iosim.FakeTransport(server, isServer=True),
            client,
            iosim.FakeTransport(client, isServer=False),
        )
        client.transport.write(PING + b"\n" + b'{"id":2,"call":"get_cart"}\n')
        pump.flush()
        self.host.waiting[0].callback({"version": 1})
        closed = self.listening.listener.close()
        pump.flush()

        self.successResultOf(closed)
        lines = client.data.split(b"\n")
        self.assertEqual(
            lines, [b'{"id":1,"ok":{}}', b'{"id":2,"ok":{"version":1}}', b""]
        )
        self.assertTrue(client.closed)
