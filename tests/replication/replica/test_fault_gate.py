"""The fault gate: which events it delays, drops or lets through."""

from typing import Any, cast, override

from twisted.internet.defer import Deferred, succeed
from twisted.internet.error import AlreadyCalled, AlreadyCancelled
from twisted.internet.protocol import Factory
from twisted.internet.task import Clock
from twisted.internet.testing import (
    AccumulatingProtocol,
    MemoryReactorClock,
    StringTransport,
)
from twisted.logger import LogEvent
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.replica.fault_gate import FAULT_SECONDS_MAX, Fault, FaultGate
from cartnet.replication.replica.gated_environment import GatedClock, GatedNetwork
from cartnet.replication.replica.interfaces import Sink, WatchResult
from cartnet.replication.replica.listener import Listener
from cartnet.server.system_environment import SocketNetwork
from cartnet.shop.assembly.definitions import CALL_TABLE
from tests.replication.replica.listener_harness import (
    REQUEST_TIMEOUT,
    FakeConnection,
    ListenerHarness,
    fake_environment,
    identity,
    logger,
)


class GateTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.events: list[LogEvent] = []
        self.gate = FaultGate("s1r0", self.clock, logger(self.events))
        self.done: list[Any] = []

    def record(self, event: Any) -> None:
        self.done.append(event)


class GateTests(GateTestCase):
    """Events pass through the gate, or wait in its queue."""

    def test_order(self) -> None:
        """Events that arrive during a pause run afterwards, in order."""
        self.gate.run_or_queue(self.record, 1)
        self.gate.inject("pause")
        for number in (2, 3):
            self.gate.run_or_queue(self.record, number)
        self.assertEqual(self.done, [1])
        self.gate.inject("resume")
        self.gate.run_or_queue(self.record, 4)
        self.assertEqual(self.done, [1])

        self.clock.advance(0)

        self.assertEqual(self.done, [1, 2, 3, 4])
        self.gate.run_or_queue(self.record, 5)
        self.assertEqual(self.done[-1], 5)

    def test_consequences_run_after_the_queue(self) -> None:
        """An event caused by a queued event runs after the rest of the queue."""
        self.gate.inject("pause")
        self.gate.run_or_queue(lambda: self.gate.run_or_queue(self.record, "line"))
        self.gate.run_or_queue(self.record, "second")
        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual(self.done, ["second", "line"])

    def test_failing_event_is_logged(self) -> None:
        """A queued event that raises is logged, and the others still run."""
        self.gate.inject("pause")
        self.gate.run_or_queue(int, "no number")
        self.gate.run_or_queue(self.record, 1)
        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual(self.done, [1])
        self.assertEqual(sum("log_failure" in event for event in self.events), 1)

    def test_deferred_results_are_delayed(self) -> None:
        """A Deferred's result or failure is delayed during a pause."""
        reading: Deferred[Any] = Deferred()
        failing: Deferred[Any] = Deferred()
        reading.addBoth(self.gate.delay_result).addCallback(self.record)
        failing.addBoth(self.gate.delay_result).addErrback(self.record)
        succeed(0).addBoth(self.gate.delay_result).addCallback(self.record)
        self.assertEqual(self.done, [0])
        self.gate.inject("pause")
        reading.callback("rows")
        failing.errback(Failure(ValueError("disk")))
        self.assertEqual(self.done, [0])

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual(self.done[:2], [0, "rows"])
        self.assertIsInstance(self.done[2].value, ValueError)

    def test_paused_again_at_once(self) -> None:
        """If the replica is paused again before its queue runs, the queue keeps
        waiting.
        """
        self.gate.inject("pause")
        self.gate.run_or_queue(self.record, 1)
        self.gate.inject("resume")
        self.gate.inject("pause")
        self.clock.advance(1)
        self.assertEqual((self.done, self.gate.state), ([], "paused"))

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual((self.done, self.gate.state), ([1], "alive"))

    def test_repeated_fault_is_a_conflict(self) -> None:
        """Starting or ending a fault twice is a conflict."""
        cases: tuple[tuple[Fault, Fault, str, str], ...] = (
            ("pause", "resume", "paused", "paused"),
            ("isolate", "heal", "unreachable", "isolated"),
        )
        for begin, end, state, words in cases:
            self.assert_conflict(end, f"s1r0 is not {words}")
            self.gate.inject(begin)
            self.assertEqual(self.gate.state, state)
            self.assert_conflict(begin, f"s1r0 is already {words}")
            self.gate.inject(end)
            self.assertEqual(self.gate.state, "alive")
            self.clock.advance(0)
            self.assertFalse(self.gate.is_closed)

    def assert_conflict(self, fault: Fault, message: str) -> None:
        with self.assertRaises(ApiError) as caught:
            self.gate.inject(fault)
        self.assertEqual(caught.exception.code, "conflict")
        self.assertEqual(caught.exception.message, message)

    def test_faults_expire(self) -> None:
        """Faults expire by themselves, and a fault that has ended leaves no timer."""
        self.gate.inject("pause")
        self.gate.inject("resume")
        self.clock.advance(1)
        self.gate.inject("isolate")
        self.gate.inject("pause")
        self.clock.advance(FAULT_SECONDS_MAX - 1)
        self.assertEqual(self.gate.state, "paused")
        self.clock.advance(1)
        self.clock.advance(0)

        self.assertFalse(self.gate.is_closed)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_open(self) -> None:
        """Opening the gate runs the queue at once, and leaves no timer."""
        self.gate.inject("pause")
        self.gate.inject("isolate")
        self.gate.run_or_queue(self.record, 1)

        self.gate.open()

        self.assertEqual((self.done, self.gate.is_closed), ([1], False))
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_open_just_after_resume(self) -> None:
        """Opening the gate just after a resume also runs the queue at once."""
        self.gate.inject("pause")
        self.gate.run_or_queue(self.record, 1)
        self.gate.inject("resume")

        self.gate.open()

        self.assertEqual((self.done, self.gate.is_closed), ([1], False))
        self.assertEqual(self.clock.getDelayedCalls(), [])


class ClockTests(GateTestCase):
    """The timers of a paused replica."""

    def setUp(self) -> None:
        super().setUp()
        self.timers = GatedClock(self.clock, self.gate)

    def test_overdue_timers_fire_in_order(self) -> None:
        """Overdue timers fire in order after the pause; others are unaffected."""
        self.timers.callLater(2, self.record, "second")
        self.timers.callLater(1, self.record, "first")
        self.timers.callLater(9, self.record, "later")
        self.gate.inject("pause")
        self.clock.advance(2.5)
        self.clock.advance(2.5)
        self.assertEqual((self.done, self.timers.seconds()), ([], 5))

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual(self.done, ["first", "second"])
        self.clock.advance(4)
        self.assertEqual(self.done[2:], ["later"])

    def test_timers_fire_before_data(self) -> None:
        """As after SIGCONT, overdue timers fire before queued data is read."""
        self.timers.callLater(1, self.record, "timer")
        self.gate.inject("pause")
        self.gate.run_or_queue(self.record, "data")
        self.clock.advance(2)
        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual(self.done, ["timer", "data"])

    def test_cancel_and_reset(self) -> None:
        """Gated timers can be cancelled and reset, even when overdue."""
        timer = self.timers.callLater(1, self.record, 1)
        timer.delay(1)
        self.assertEqual((timer.getTime(), timer.active()), (2, True))
        timer.reset(3)
        self.gate.inject("pause")
        self.clock.advance(3)
        self.assertTrue(timer.active())
        timer.reset(1)
        other = self.timers.callLater(0, self.record, "never")
        self.clock.advance(0)
        other.cancel()
        self.gate.inject("resume")
        self.clock.advance(0)
        self.assertEqual(self.done, [])
        self.clock.advance(1)

        self.assertEqual((self.done, timer.active()), ([1], False))
        self.assertRaises(AlreadyCalled, timer.cancel)
        self.assertRaises(AlreadyCancelled, other.reset, 1)


class Socket(StringTransport):
    """A transport whose socket, like Twisted's, disappears with the connection."""

    is_gone = False

    def setTcpNoDelay(self, enabled: bool) -> None:  # noqa: N802 # Twisted's name
        assert not self.is_gone, "there is no socket any more"

    setTcpKeepAlive = setTcpNoDelay  # noqa: N815 # Twisted's name


class OptionSettingProtocol(AccumulatingProtocol):
    """A protocol that sets socket options on connecting, as the dialer does."""

    @override
    def connectionMade(self) -> None:
        super().connectionMade()
        stream = cast("Any", self.transport)
        stream.setTcpNoDelay(True)
        stream.setTcpKeepAlive(True)


class OutboundConnectionTests(GateTestCase):
    """A replica's outbound connections."""

    def setUp(self) -> None:
        super().setUp()
        self.reactor = MemoryReactorClock()
        self.network = GatedNetwork(SocketNetwork(self.reactor), self.gate)
        self.protocol: Any = OptionSettingProtocol()
        factory: Any = Factory.forProtocol(lambda: self.protocol)
        factory.protocolConnectionMade = None
        endpoint = self.network.client("127.0.0.1:5005")
        self.connecting: Deferred[Any] = endpoint.connect(factory)
        dialled = self.reactor.tcpClients[0][2]
        self.outer: Any = dialled.buildProtocol(cast("Any", None))

    def connect(self) -> Socket:
        transport = Socket()
        self.outer.makeConnection(transport)
        return transport

    def test_open(self) -> None:
        """An open gate passes data in both directions, and reports the close."""
        transport = self.connect()
        self.assertIs(self.successResultOf(self.connecting), self.protocol)
        self.outer.dataReceived(b"in")
        self.protocol.transport.write(b"out")
        self.assertEqual((self.protocol.data, transport.value()), (b"in", b"out"))

        self.outer.connectionLost(Failure(ConnectionResetError()))

        self.assertTrue(self.protocol.closed)
        self.assertEqual([*self.network.connections], [])

    def test_paused(self) -> None:
        """A pause delays reads, writes and the notice that the connection has ended."""
        transport = self.connect()
        self.gate.inject("pause")
        self.outer.dataReceived(b"in")
        self.protocol.transport.write(b"out")
        self.assertEqual(transport.producerState, "paused")
        self.outer.connectionLost(Failure(ConnectionResetError()))
        self.assertEqual((self.protocol.data, transport.value()), (b"", b""))
        self.assertFalse(self.protocol.closed)

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertEqual((self.protocol.data, transport.value()), (b"in", b"out"))
        self.assertTrue(self.protocol.closed)

    def test_connected_while_paused(self) -> None:
        """A connection that is made during a pause is reported afterwards."""
        self.gate.inject("pause")
        self.connect()
        self.assertFalse(self.protocol.made)
        self.assertNoResult(self.connecting)

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertTrue(self.protocol.made)
        self.assertIs(self.successResultOf(self.connecting), self.protocol)

    def test_connected_and_lost_while_paused(self) -> None:
        """A connection made and lost during a pause is reported without error."""
        self.gate.inject("pause")
        transport = self.connect()
        transport.is_gone = True
        self.outer.connectionLost(Failure(ConnectionResetError()))

        self.gate.inject("resume")
        self.clock.advance(0)

        self.assertFalse(any("log_failure" in event for event in self.events))
        self.assertTrue(self.protocol.made)
        self.assertTrue(self.protocol.closed)

    def test_isolated(self) -> None:
        """Isolation drops data both ways. The connection is aborted when it ends."""
        transport = self.connect()
        self.gate.inject("isolate")
        self.outer.dataReceived(b"in")
        self.protocol.transport.write(b"out")
        self.assertEqual((self.protocol.data, transport.value()), (b"", b""))
        self.assertFalse(transport.disconnecting)

        self.gate.inject("heal")

        self.assertTrue(transport.disconnected)

    def test_isolated_without_a_loss(self) -> None:
        """A connection that dropped no data survives the isolation."""
        transport = self.connect()
        self.gate.inject("isolate")
        self.gate.inject("heal")

        self.protocol.transport.write(b"out")
        self.assertEqual((transport.value(), transport.disconnected), (b"out", False))


class InboundConnectionTests(SynchronousTestCase):
    """Inbound connections to a replica's port."""

    def setUp(self) -> None:
        self.harness = ListenerHarness()
        self.responder, self.clock = self.harness.responder, self.harness.clock
        log = logger(self.harness.events)
        self.gate = FaultGate("s1r0", self.clock, log)
        # A real replica would give its listener a gated environment.
        environment = fake_environment(self.clock)
        self.harness.listener = Listener(
            self.responder, CALL_TABLE, environment, log, REQUEST_TIMEOUT, self.gate
        )
        self.responder.answers["whoami"] = lambda _: {"user": "ann"}

    def resume(self) -> None:
        self.gate.inject("resume")
        self.clock.advance(0)

    def supervisor(self) -> FakeConnection:
        return self.harness.connect().authenticate(
            identity("admin", purpose="supervisor", group="")
        )

    def test_paused(self) -> None:
        """A pause delays both requests and replies."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        self.gate.inject("pause")
        connection.send_request(2, "whoami")
        self.responder.waiting[0].callback({})
        self.assertEqual(
            (connection.read_replies(), len(self.responder.requests)), ([], 1)
        )
        self.assertEqual(connection.transport.producerState, "paused")

        self.resume()

        self.assertEqual(connection.codes(), [(1, "ok"), (2, "ok")])
        self.assertEqual(connection.transport.producerState, "producing")

    def test_new_connection_while_paused(self) -> None:
        """A new connection gets no reply during a pause, not even a peer's."""
        connection = self.harness.connect()
        connection.send_hello(identity())
        untrusted = self.harness.connect()
        self.gate.inject("pause")
        late = self.harness.connect()
        late.send_hello(identity("s1r2"))
        untrusted.send_request(1, "ping")
        self.assertEqual((late.read_replies(), untrusted.read_replies()), ([], []))

        self.resume()

        self.assertIn("hello", late.read_replies()[0])
        self.assertEqual(untrusted.codes(), [(1, "ok")])

    def test_lost_while_paused(self) -> None:
        """A connection that is lost during a pause is removed afterwards."""
        connection = self.harness.connect()
        self.gate.inject("pause")
        connection.lose()
        self.assertEqual(self.harness.listener.connection_count, 1)
        self.resume()
        self.assertEqual(self.harness.listener.connection_count, 0)

    def test_isolated(self) -> None:
        """Isolation drops whole lines both ways, and a client's connection survives."""
        connection = self.harness.connect()
        connection.send_request(1, "get_cart")
        connection.send_bytes(b'{"id":2,"call":')
        self.gate.inject("isolate")
        connection.send_bytes(b'"whoami"}\n{"id":3,"ca')
        self.responder.waiting[0].callback({})
        self.assertEqual((connection.read_replies(), connection.is_ending), ([], False))

        self.gate.inject("heal")
        connection.send_bytes(b'll":"whoami"}\n')

        self.assertEqual(connection.codes(), [(3, "ok")])

    def test_isolated_processes(self) -> None:
        """A trusted connection that dropped a line is aborted when isolation ends."""
        asking, awaiting, idle, peer, quiet_peer = (
            self.harness.connect() for _ in range(5)
        )
        for connection in (asking, awaiting, idle):
            connection.authenticate(identity("lb0", purpose="client", group=""))
        peer.authenticate(identity("s1r1"))
        quiet_peer.authenticate(identity("s1r2"))
        awaiting.send_request(1, "get_cart")
        self.gate.inject("isolate")
        asking.send_request(2, "whoami")
        self.responder.waiting[0].callback({})
        peer.send_lines(b"{}")
        connections = (asking, awaiting, idle, peer, quiet_peer)
        self.assertEqual(
            [connection.is_ending for connection in connections], 5 * [False]
        )

        self.gate.inject("heal")

        ending = [connection.is_ending for connection in connections]
        self.assertEqual(ending, [True, True, False, True, False])

    def test_watch_while_isolated(self) -> None:
        """A watch's sink is not writable during isolation, and is woken afterwards."""
        sinks: list[Sink] = []
        woken: list[bool] = []

        class Subscription:
            def wake(self) -> None:
                woken.append(sinks[0].writable)

            def cancel(self) -> None: ...

        def subscribe(sink: Sink) -> Subscription:
            sinks.append(sink)
            return Subscription()

        self.responder.answers["watch_inventory"] = lambda _: WatchResult(subscribe)
        connection = self.harness.connect()
        connection.send_request(1, "watch_inventory")
        self.gate.inject("isolate")
        self.assertFalse(sinks[0].writable)

        self.gate.inject("heal")

        self.assertEqual(woken, [True])

    def test_lost_hello(self) -> None:
        """A connection whose handshake was affected is aborted when isolation ends."""
        begun = self.harness.connect()
        begun.send_hello(identity())
        self.gate.inject("isolate")
        dropped = self.harness.connect()
        dropped.send_hello(identity("s1r2"))
        client = self.harness.connect()
        client.send_request(1, "ping")

        self.gate.inject("heal")

        self.assertEqual(
            [connection.is_ending for connection in (begun, dropped, client)],
            [True, True, False],
        )

    def test_supervisors_bypass_the_gate(self) -> None:
        """Old and new supervisor connections are served during any fault."""
        self.responder.answers["supervise"] = lambda _: {"replica": "s1r0"}
        self.responder.rejection_reason = lambda remote: None  # type: ignore[method-assign] # they are no members
        old = self.supervisor()
        for fault in ("pause", "isolate"):
            self.gate.inject(fault)
            for connection in (old, self.supervisor()):
                connection.send_request(fault, "supervise", {"command": "status"})
                self.assertEqual(connection.codes(), [(fault, "ok")])

    def test_supervisors_only_supervise(self) -> None:
        """A supervisor's connection may make no other call."""
        self.responder.rejection_reason = lambda remote: None  # type: ignore[method-assign] # they are no members
        connection = self.supervisor()
        connection.send_request(1, "whoami")
        self.assertEqual(connection.codes(), [(1, "forbidden")])
