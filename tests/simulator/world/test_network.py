"""The simulated network, through the protocols that use it."""

from typing import Any, override

import pytest
from twisted.internet import error
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IAddress, IPushProducer
from twisted.internet.protocol import Factory, Protocol
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase
from zope.interface import implementer

from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.world import World

pytestmark = pytest.mark.standard


class Recorder(Protocol):
    """Records the data that it receives, and why its connection was lost."""

    transport: Any

    def __init__(self) -> None:
        self.received = b""
        self.pieces = 0
        self.lost: type[BaseException] | None = None

    @override
    def dataReceived(self, data: bytes) -> None:
        self.received += data
        self.pieces += 1

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        assert self.lost is None
        assert reason is not None
        self.lost = reason.type


class RecorderFactory(Factory):
    noisy = False

    def __init__(self) -> None:
        self.made: list[Recorder] = []

    @override
    def buildProtocol(self, addr: IAddress | None) -> Recorder:
        self.made.append(Recorder())
        return self.made[-1]


@implementer(IPushProducer)
class RecordingProducer:
    """A producer that only records the calls that it gets."""

    def __init__(self) -> None:
        self.calls: list[str] = []

    def pauseProducing(self) -> None:  # noqa: N802 - Twisted's name
        self.calls.append("pause")

    def resumeProducing(self) -> None:  # noqa: N802 - Twisted's name
        self.calls.append("resume")

    def stopProducing(self) -> None:  # noqa: N802 - Twisted's name
        self.calls.append("stop")


class NetworkTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.world = World(7)
        self.network = self.world.network
        self.a = self.world.host("a", "10.0.0.1:1000")
        self.b = self.world.host("b", "10.0.0.2:2000")
        self.factory = RecorderFactory()
        endpoint = self.b.environment.network.server("10.0.0.2:2000")
        self.port = self.successResultOf(endpoint.listen(self.factory))

    def dial(self) -> Deferred[Any]:
        return self.a.environment.network.client("10.0.0.2:2000").connect(
            RecorderFactory()
        )

    def connect(self) -> tuple[Recorder, Recorder]:
        """Connect a to b, and return both ends."""
        dialled = self.dial()
        self.world.clock.run_for(0.1)
        return self.successResultOf(dialled), self.factory.made[-1]


class ConnectionTests(NetworkTestCase):
    """Opening and closing connections."""

    def test_bytes_stay_in_order(self) -> None:
        """All bytes arrive, in order, some writes in two pieces."""
        near, far = self.connect()
        sent = [b"%d\n" % number for number in range(1000)]

        for line in sent:
            near.transport.write(line)
        self.world.clock.run_for(1)

        self.assertEqual(far.received, b"".join(sent))
        self.assertGreater(far.pieces, 1000)

    def test_checkers_run_after_a_delivery(self) -> None:
        """A message can commit an entry, which the checkers must see at once."""
        near, far = self.connect()
        seen: list[bytes] = []
        self.b.process.on_step = lambda: seen.append(far.received)

        near.transport.write(b"x")
        self.world.clock.run_for(1)

        self.assertEqual(seen, [b"x"])

    def test_addresses(self) -> None:
        """Each end knows its own address and its peer's."""
        near, far = self.connect()

        self.assertEqual(near.transport.getPeer().host, "10.0.0.2")
        self.assertEqual(near.transport.getPeer().port, 2000)
        self.assertEqual(far.transport.getPeer().host, "10.0.0.1")
        self.assertEqual(far.transport.getPeer(), near.transport.getHost())

    def test_refused(self) -> None:
        """A connection to a closed port is refused after one round trip."""
        self.port.stopListening()

        dialled = self.dial()
        self.assertNoResult(dialled)
        self.world.clock.run_for(0.1)

        self.failureResultOf(dialled, error.ConnectionRefusedError)

    def test_port_in_use(self) -> None:
        """A second listener on one address is an error."""
        second = self.b.environment.network.server("10.0.0.2:2000").listen(self.factory)

        self.failureResultOf(second, error.CannotListenError)

    def test_close(self) -> None:
        """A closed connection delivers what was written, then ends cleanly."""
        near, far = self.connect()

        near.transport.write(b"farewell")
        near.transport.loseConnection()
        self.world.clock.run_for(1)

        self.assertEqual(far.received, b"farewell")
        self.assertEqual(near.lost, error.ConnectionDone)
        self.assertEqual(far.lost, error.ConnectionDone)
        self.assertEqual(self.network.transports(), [])

    def test_abort(self) -> None:
        """An aborted connection is reset at the other end."""
        near, far = self.connect()

        near.transport.abortConnection()
        self.assertIsNone(near.lost)
        self.world.clock.run_for(1)

        self.assertEqual(near.lost, error.ConnectionAborted)
        self.assertEqual(far.lost, error.ConnectionLost)

    def test_dialer_paused_past_timeout(self) -> None:
        """A dialer that is paused past its timeout still gets the connection, or
        cancels.
        """
        for gives_up in (False, True):
            dialled = self.dial()
            self.a.pause()
            self.world.clock.run_for(5)
            self.assertNoResult(dialled)

            if gives_up:
                dialled.cancel()
            self.a.resume()

            if gives_up:
                self.failureResultOf(dialled, error.ConnectingCancelledError)
            else:
                self.successResultOf(dialled)

    def test_cancelled(self) -> None:
        """A cancelled attempt fails at once, and the server sees a reset."""
        dialled = self.dial()
        self.world.clock.run_while(lambda: not self.factory.made, seconds_max=1)

        dialled.cancel()
        self.failureResultOf(dialled, error.ConnectingCancelledError)
        self.world.clock.run_for(1)

        self.assertEqual(self.factory.made[0].lost, error.ConnectionLost)

    def test_crash(self) -> None:
        """A crashed process gets no callbacks, and its peers' connections are reset."""
        near, far = self.connect()

        self.b.crash()
        near.transport.write(b"anybody?")
        self.world.clock.run_for(1)

        self.assertIsNone(far.lost)
        self.assertEqual(far.received, b"")
        self.assertEqual(near.lost, error.ConnectionLost)
        self.failureResultOf(self.dialled_to_the_end(), error.ConnectionRefusedError)

    def dialled_to_the_end(self) -> Deferred[Any]:
        dialled = self.dial()
        self.world.clock.run_for(5)
        return dialled


class CutTests(NetworkTestCase):
    """Network partitions."""

    def test_held(self) -> None:
        """What is sent into a cut link arrives after the heal, in order."""
        near, far = self.connect()
        self.network.partition(["a"], ["b"])

        for number in range(100):
            near.transport.write(b"%d " % number)
        self.world.clock.run_for(60)
        self.assertEqual(far.received, b"")
        self.network.heal()
        near.transport.write(b"last")
        self.world.clock.run_for(1)

        self.assertEqual(
            far.received,
            b"%s last" % b" ".join(b"%d" % number for number in range(100)),
        )

    def test_lost(self) -> None:
        """In mode ``lost``, data sent during the partition never arrives."""
        near, far = self.connect()

        self.network.partition(["a"], ["b"], mode="lost")
        near.transport.write(b"gone")
        self.world.clock.run_for(60)
        self.network.heal()
        near.transport.write(b"there")
        self.world.clock.run_for(1)

        self.assertEqual(far.received, b"there")

    def test_user_timeout(self) -> None:
        """The dialer times out on unacknowledged data. Its peer notices on writing."""
        self.network.user_timeout = 2.0
        for cut in (("a", "b"), ("b", "a")):
            near, far = self.connect()
            silent, _ = self.connect()
            self.network.cut([cut[0]], [cut[1]])
            near.transport.write(b"anybody?")

            self.world.clock.run_for(1.9)
            self.assertIsNone(near.lost)
            self.world.clock.run_for(60)
            self.assertIs(near.lost, error.ConnectionLost)
            self.assertIsNone(silent.lost)
            self.network.heal()
            self.world.clock.run_for(1)

            self.assertEqual(far.received, b"anybody?")
            self.assertIsNone(far.lost)
            far.transport.write(b"somebody.")
            self.world.clock.run_for(1)
            self.assertIs(far.lost, error.ConnectionLost)

    def test_user_timeout_of_a_full_window(self) -> None:
        """The timeout also applies while the receiver's window is full."""
        self.network.user_timeout = 2.0
        near, far = self.connect()
        far.transport.pauseProducing()
        near.transport.write(b"." * 200_000)

        self.world.clock.run_for(1.9)
        self.assertIsNone(near.lost)
        self.world.clock.run_for(0.2)

        self.assertIs(near.lost, error.ConnectionLost)

    def test_healed_in_time(self) -> None:
        """Partitions shorter than the timeout do no harm, however many there are."""
        self.network.user_timeout = 2.0
        near, far = self.connect()
        for _ in range(5):
            self.network.partition(["a"], ["b"])
            near.transport.write(b".")
            self.world.clock.run_for(1.9)
            self.network.heal()
            self.world.clock.run_for(0.01)
        self.assertIsNone(near.lost)
        self.assertEqual(far.received, b".....")

        self.network.partition(["a"], ["b"])
        near.transport.write(b".")
        self.world.clock.run_for(5)

        self.assertIs(near.lost, error.ConnectionLost)

    def test_one_way(self) -> None:
        """A link can be cut in only one direction."""
        near, far = self.connect()
        self.network.cut(["a"], ["b"])

        near.transport.write(b"ping")
        far.transport.write(b"pong")
        self.world.clock.run_for(1)

        self.assertEqual((near.received, far.received), (b"pong", b""))

    def test_connecting_times_out(self) -> None:
        """A connection into a cut link fails by itself, and leaves nothing behind."""
        self.network.partition(["a"], ["b"])

        dialled = self.dial()
        self.world.clock.run_for(5)
        self.failureResultOf(dialled, error.TimeoutError)
        self.network.heal()
        self.world.clock.run_for(5)

        self.assertEqual(self.factory.made, [])

    def test_half_open(self) -> None:
        """An unnoticed crash is detected by the next write."""
        near, _ = self.connect()
        self.network.partition(["a"], ["b"], mode="lost")
        self.b.crash()
        self.world.clock.run_for(60)
        self.network.heal()
        self.assertIsNone(near.lost)

        near.transport.write(b"anybody?")
        self.world.clock.run_for(1)

        self.assertEqual(near.lost, error.ConnectionLost)

    def test_loss(self) -> None:
        """A lossy link loses whole writes."""
        near, far = self.connect()
        self.network.link("a", "b").loss = 0.3

        for _ in range(1000):
            near.transport.write(b"abcdefgh")
        self.world.clock.run_for(1)

        self.assertEqual(far.received, b"abcdefgh" * (len(far.received) // 8))
        self.assertEqual(len(far.received) // 8, 1000 - self.network.writes_lost)
        self.assertTrue(200 < self.network.writes_lost < 400)

    def test_loss_of_some(self) -> None:
        """Loss can be limited to writes with a given prefix."""
        self.network.link("a", "b").loss = 1.0
        self.network.link("a", "b").loss_prefix = b"lost"
        near, far = self.connect()

        for data in (b"hello", b"lost", b"there"):
            near.transport.write(data)
        self.world.clock.run_for(1)

        self.assertEqual(far.received, b"hellothere")


class BackpressureTests(NetworkTestCase):
    """A reader that does not keep up."""

    def test_producer(self) -> None:
        """A producer is paused while too much is unread, and resumed after."""
        near, far = self.connect()
        source = RecordingProducer()
        near.transport.registerProducer(source, True)
        far.transport.pauseProducing()

        for _ in range(200):
            near.transport.write(b"x" * 1024)
        self.world.clock.run_for(1)
        self.assertEqual(source.calls, ["pause"])
        far.transport.resumeProducing()
        self.world.clock.run_for(1)

        self.assertEqual(source.calls, ["pause", "resume"])
        self.assertEqual(len(far.received), 200 * 1024)

    def test_producer_is_stopped(self) -> None:
        """The end of a connection stops its producer."""
        near, far = self.connect()
        source = RecordingProducer()
        near.transport.registerProducer(source, True)

        far.transport.abortConnection()
        self.world.clock.run_for(1)

        self.assertEqual(source.calls, ["stop"])

    def test_close_waits(self) -> None:
        """A close waits until the other end has read all data."""
        near, far = self.connect()
        far.transport.pauseProducing()
        near.transport.write(b"x" * 500_000)

        near.transport.loseConnection()
        self.world.clock.run_for(1)
        self.assertIsNone(near.lost)
        far.transport.resumeProducing()
        self.world.clock.run_for(1)

        self.assertEqual(near.lost, error.ConnectionDone)
        self.assertEqual(len(far.received), 500_000)
        self.assertEqual(far.lost, error.ConnectionDone)


class DelayTests(SynchronousTestCase):
    """Link delays."""

    def test_delay(self) -> None:
        """A connection takes at least one round trip."""
        world = World(1, lambda: NetworkLink(delay_min=0.4, delay_mean=0.0))
        factory = RecorderFactory()
        world.host("b").environment.network.server("10.0.0.2:2000").listen(factory)

        dialled = (
            world.host("a")
            .environment.network.client("10.0.0.2:2000")
            .connect(RecorderFactory())
        )
        world.clock.run_until(0.79)
        self.assertNoResult(dialled)
        world.clock.run_until(0.81)

        self.successResultOf(dialled)
        self.assertEqual(len(factory.made), 1)

    def test_links_are_independent(self) -> None:
        """Traffic on other links does not change a link's delays, losses or splits."""

        def arrivals(*clients: str) -> list[tuple[float, bytes]]:
            world = World(
                1, lambda: NetworkLink(split=0.5, loss=0.2, loss_prefix=b"line")
            )
            seen: list[tuple[float, bytes]] = []

            def hear(source: str, target: str, data: bytes) -> None:
                if source == "a":
                    seen.append((world.clock.seconds(), data))

            world.delivery_observers.append(hear)
            server = world.host("b").environment.network.server("10.0.0.2:2000")
            server.listen(RecorderFactory())
            endpoints = [
                world.host(name).environment.network.client("10.0.0.2:2000")
                for name in clients
            ]
            dialled = [endpoint.connect(RecorderFactory()) for endpoint in endpoints]
            world.clock.run_for(1)
            connections = [self.successResultOf(each) for each in dialled]
            for number in range(50):
                for connection in connections:
                    connection.transport.write(b"line %d\n" % number)
            world.clock.run_for(1)
            return seen

        alone = arrivals("a")

        self.assertGreater(len(alone), 30)
        self.assertEqual(arrivals("c", "a"), alone)
