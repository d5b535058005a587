import errno
from collections.abc import Callable
from typing import Any, cast, override

import msgspec
from twisted.internet.defer import fail
from twisted.internet.error import getConnectError
from twisted.internet.interfaces import IListeningPort
from twisted.internet.protocol import Factory, Protocol
from twisted.logger import LogEvent, LogLevel
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import HELLO_SECONDS_MAX, SEND_BUFFER_BYTES_MAX
from cartnet.replication.cluster.topology import Group, group_of_addresses
from cartnet.replication.raft.messages import (
    AppendEntries,
    Entry,
    Heartbeat,
    PeerMessage,
)
from cartnet.replication.replica import peers
from cartnet.replication.replica.listener import Listener
from cartnet.replication.replica.peers import RECONNECT_SECONDS_MAX, Peers
from cartnet.replication.rpc.handshake import Identity, PeerNotReady, peer_mismatch
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.verification.simulator.world import World
from tests.replication.replica.listener_harness import (
    REQUEST_TIMEOUT,
    SECRETS,
    identity,
    logger,
)

GROUP = group_of_addresses(
    "s1", "shard", ("10.0.0.1:5005", "10.0.0.2:5005", "10.0.0.3:5005")
)
A_WHILE = 0.1


class FakePeer:
    """A fake peer with a real listener, which records what it receives."""

    secrets = SECRETS

    def __init__(self, world: World, name: str) -> None:
        self.world, self.name = world, name
        self.group = GROUP
        self.fields: dict[str, Any] = {}
        self.rejection: str | None = None
        self.is_ready = True
        self.messages: list[PeerMessage] = []
        self.connected_peers: list[str] = []
        self.events: list[LogEvent] = []
        self.port: IListeningPort | None = None
        self.address = GROUP.member(name).address
        self.environment = world.host(name, self.address).environment
        self.listener: Listener

    def start(self) -> FakePeer:
        self.listener = Listener(
            self,
            CALL_TABLE,
            self.environment,
            logger(self.events),
            request_timeout=REQUEST_TIMEOUT,
        )
        self.serve(self.listener.factory)
        return self

    def serve(self, factory: Factory) -> None:
        listening = self.environment.network.server(self.address).listen(factory)
        listening.addCallback(self._on_listening)

    def _on_listening(self, port: IListeningPort) -> None:
        self.port = port

    def kill(self) -> None:
        """Simulate a crash: close the port and abort all connections."""
        assert self.port is not None
        self.port.stopListening()
        self.listener.abort()

    def identity(self) -> Identity:
        return identity(self.name, members=GROUP.members_hash, **self.fields)

    def rejection_reason(self, remote: Identity) -> str | None:
        if not self.is_ready:
            raise PeerNotReady(f"{self.name} is still reading its database file")
        return self.rejection or peer_mismatch(self.identity(), remote, None)

    def on_inbound_peer(self, remote: Identity) -> None:
        self.connected_peers.append(remote.replica)

    def on_peer_message(self, sender: str, message: PeerMessage) -> None:
        assert sender == "s1r0"
        self.messages.append(message)

    def call(self, request: Any, caller: Any) -> Any:
        raise AssertionError("nobody asks")


class SilentProtocol(Protocol):
    """Accepts connections, but never reads or writes."""

    @override
    def connectionMade(self) -> None:
        cast("Any", self.transport).pauseProducing()


class PeerEventRecorder:
    """The outbound connections of ``s1r0``, and a record of their events."""

    secrets = SECRETS

    def __init__(self, world: World, group: Group = GROUP) -> None:
        self.peer_events: list[tuple[str, str]] = []
        self.identities: list[Identity] = []
        self.events: list[LogEvent] = []
        self.peers = Peers(
            self,
            group,
            "s1r0",
            world.host("s1r0", GROUP.members[0].address).environment,
            logger(self.events),
        )

    def identity(self) -> Identity:
        return identity("s1r0", members=GROUP.members_hash)

    def mismatch_reason(self, remote: Identity, name: str) -> str | None:
        return peer_mismatch(self.identity(), remote, name)

    def on_peer_up(self, name: str, remote: Identity) -> None:
        self.peer_events.append(("up", name))
        self.identities.append(remote)

    def on_peer_lost(self, name: str) -> None:
        self.peer_events.append(("lost", name))

    def on_peer_crashed(self, name: str) -> None:
        self.peer_events.append(("absent", name))

    def logged(self) -> list[str]:
        return [str(e["log_format"]).format(**e) for e in self.events]


class PeersTestCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.world = World(1)
        self.members = {name: FakePeer(self.world, name) for name in ("s1r1", "s1r2")}
        self.recorder = PeerEventRecorder(self.world)
        self.peers = self.recorder.peers

    def run_for(self, seconds: float = A_WHILE) -> None:
        self.world.clock.run_for(seconds)

    def take_events(self) -> list[tuple[str, str]]:
        """Return and clear the recorded peer events."""
        events = self.recorder.peer_events[:]
        self.recorder.peer_events.clear()
        return events

    def connect(self) -> None:
        """Connect to ``s1r1``, which claims to lead."""
        self.members["s1r1"].fields["leads"] = True
        self.members["s1r1"].start()
        self.peers.start()
        self.run_for()
        self.assertEqual(self.take_events(), [("up", "s1r1")])


class ConnectionTests(PeersTestCase):
    """Connecting and reconnecting."""

    def test_all_peers_connect(self) -> None:
        """Each peer is dialled, and both sides learn the other's identity."""
        for member in self.members.values():
            member.start()
        self.peers.start()
        self.run_for()

        self.assertEqual(sorted(self.take_events()), [("up", "s1r1"), ("up", "s1r2")])
        self.assertEqual(self.members["s1r1"].connected_peers, ["s1r0"])
        self.assertEqual(
            sorted(remote.replica for remote in self.recorder.identities),
            ["s1r1", "s1r2"],
        )

    def test_member_that_comes_late(self) -> None:
        """A peer that starts late is reached within the longest backoff delay."""
        self.peers.start()
        self.run_for(10)
        self.assertEqual(self.take_events(), [])
        self.members["s1r1"].start()
        self.run_for(RECONNECT_SECONDS_MAX + A_WHILE)

        self.assertEqual(self.take_events(), [("up", "s1r1")])

    def test_backoff(self) -> None:
        """A peer that stays down is dialled with backoff."""
        dials = 0
        environment = self.world.host("s1r0").environment
        client: Callable[[str], Any] = environment.network.client

        def counted(address: str) -> Any:
            nonlocal dials
            dials += 1
            return client(address)

        self.patch(environment.network, "client", counted)
        self.peers.start()
        self.run_for(10)

        # Two peers, each with delays between half the maximum and the maximum.
        self.assertLess(dials, 2 * (10 / (RECONNECT_SECONDS_MAX / 2) + 8))
        self.assertGreater(dials, 2 * 10 / RECONNECT_SECONDS_MAX)

    def test_inbound_peer_is_dialled_at_once(self) -> None:
        """A peer that connects to us is dialled at once."""
        self.peers.start()
        self.run_for(10)
        self.members["s1r1"].start()
        self.peers.connect_now("s1r1")
        self.run_for(RECONNECT_SECONDS_MAX / 10)

        self.assertEqual(self.take_events(), [("up", "s1r1")])

    def test_messages(self) -> None:
        """Messages arrive in order; without a connection they are dropped."""
        self.assertFalse(self.peers.send("s1r1", Heartbeat(1, 0, 0)))
        self.connect()
        messages = [Heartbeat(1, 0, at) for at in range(3)]

        self.assertTrue(all(self.peers.send("s1r1", m) for m in messages))
        self.assertFalse(self.peers.send("s1r2", messages[0]))
        self.run_for()

        self.assertEqual(self.members["s1r1"].messages, messages)

    def test_member_that_hangs(self) -> None:
        """Messages are dropped once a peer has too much unread data."""
        self.connect()
        command = b'"' + b"x" * 100_000 + b'"'
        append = AppendEntries(1, 0, 0, 0, (Entry(1, 1, msgspec.Raw(command)),))
        # No time passes, so nothing is read.
        sent = 0
        while self.peers.send("s1r1", append):
            sent += len(command)
            self.assertLess(sent, 2 * SEND_BUFFER_BYTES_MAX)
        self.assertGreater(sent, SEND_BUFFER_BYTES_MAX / 2)

    def assert_ended(self) -> None:
        self.assertFalse(self.peers.send("s1r1", Heartbeat(1, 0, 0)))
        self.peers.connect_now("s1r1")
        self.run_for(5)
        self.assertEqual(self.take_events(), [])
        self.assertEqual(self.members["s1r1"].listener.connection_count, 0)

    def test_close(self) -> None:
        """A close delivers what was sent, and is followed by no events or dials."""
        self.connect()
        self.peers.send("s1r1", Heartbeat(1, 0, 0))
        self.peers.close()

        self.assert_ended()
        self.assertEqual(len(self.members["s1r1"].messages), 1)

    def test_abort(self) -> None:
        """An abort also cancels the connection attempts in progress."""
        self.connect()
        self.members["s1r2"].start()
        self.peers.abort()

        self.assert_ended()


class CrashTests(PeersTestCase):
    """Telling a crash from other reasons for a lost connection."""

    def test_crash(self) -> None:
        """A peer whose port is closed is reported as crashed at once."""
        self.connect()
        self.members["s1r1"].kill()
        self.run_for(RECONNECT_SECONDS_MAX / 10)

        self.assertEqual(self.take_events(), [("lost", "s1r1"), ("absent", "s1r1")])

    def test_reset_counts_as_crash(self) -> None:
        """A reset during the new connection attempt also counts as a crash."""
        self.connect()
        reset = getConnectError((errno.ECONNRESET, "Connection reset by peer"))
        self.patch(peers, "dial", lambda *_, **__: fail(reset))
        self.members["s1r1"].kill()
        self.run_for(RECONNECT_SECONDS_MAX / 10)

        self.assertEqual(self.take_events(), [("lost", "s1r1"), ("absent", "s1r1")])

    def test_restart(self) -> None:
        """A peer that is back at once, but no longer leads, is reported as crashed."""
        self.connect()
        self.members["s1r1"].kill()
        self.members["s1r1"].fields["leads"] = False
        self.members["s1r1"].start()
        self.run_for()

        self.assertEqual(
            self.take_events(), [("lost", "s1r1"), ("absent", "s1r1"), ("up", "s1r1")]
        )

    def test_restart_that_is_not_ready(self) -> None:
        """A peer that is back, but still starting, is reported as crashed."""
        self.connect()
        self.members["s1r1"].kill()
        self.members["s1r1"].is_ready = False
        self.members["s1r1"].start()
        self.run_for()

        self.assertEqual(self.take_events(), [("lost", "s1r1"), ("absent", "s1r1")])

    def test_cut_connection(self) -> None:
        """A peer that still leads after a reconnect is not reported as crashed."""
        self.connect()
        for end in self.world.network.transports("s1r1"):
            end.reset()
        self.run_for()

        self.assertEqual(self.take_events(), [("lost", "s1r1"), ("up", "s1r1")])

    def test_hang(self) -> None:
        """A peer that hangs is not reported as crashed."""
        self.connect()
        member = self.members["s1r1"]
        member.kill()
        member.serve(Factory.forProtocol(SilentProtocol))
        self.run_for(HELLO_SECONDS_MAX + 1)

        self.assertEqual(self.take_events(), [("lost", "s1r1")])

    def test_crash_is_reported_once(self) -> None:
        """Only the first attempt after a lost connection can report a crash."""
        self.connect()
        self.members["s1r1"].kill()
        self.run_for(10)

        self.assertEqual(self.take_events().count(("absent", "s1r1")), 1)


class MismatchTests(PeersTestCase):
    """Peers whose handshake fails."""

    def test_reason_is_logged_once(self) -> None:
        """Each side logs the mismatch once, and again only when it changes."""
        member = self.members["s1r1"].start()
        member.fields["cluster"] = "shop"
        self.peers.start()
        self.run_for(5)

        self.assertEqual(self.take_events(), [])
        local_lines = [
            line for line in self.recorder.logged() if "the handshake with" in line
        ]
        self.assertEqual(len(local_lines), 1, local_lines)
        self.assertIn('cluster "demo", but this process is in "shop"', local_lines[0])
        remote = [str(e["log_format"]).format(**e) for e in member.events]
        self.assertEqual(len(remote), 1, remote)

        member.fields["cluster"] = "other"
        self.run_for(5)
        local_lines = [
            line for line in self.recorder.logged() if "the handshake with" in line
        ]
        self.assertEqual(len(local_lines), 2, local_lines)

    def test_rejection_is_retried(self) -> None:
        """A rejected connection is retried, and succeeds once the cause is gone."""
        member = self.members["s1r1"].start()
        member.rejection = "s1r0 is an old copy"
        self.peers.start()
        self.run_for(2)
        member.rejection = None
        self.run_for(RECONNECT_SECONDS_MAX + A_WHILE)

        self.assertEqual(self.take_events(), [("up", "s1r1")])

    def test_not_ready_yet(self) -> None:
        """A peer that is still starting is retried soon, and logged only once."""
        member = self.members["s1r1"].start()
        member.is_ready = False
        self.peers.start()
        self.run_for(0.03)
        self.assertEqual(self.take_events(), [])
        member.is_ready = True
        self.run_for(A_WHILE)

        self.assertEqual(self.take_events(), [("up", "s1r1")])
        levels = {e["log_level"] for e in self.recorder.events}
        self.assertEqual(levels, {LogLevel.info})
        lines = [line for line in self.recorder.logged() if "still reading" in line]
        self.assertEqual(lines, ["waiting: s1r1 is still reading its database file"])

    def test_another_member_answers(self) -> None:
        """A replica that answers at another member's address is rejected."""
        other = self.members["s1r1"]
        other.name = "s1r2"
        other.start()
        self.peers.start()
        self.run_for(2)

        self.assertEqual(self.take_events(), [])
        self.assertIn(
            "expected replica s1r1 at this address, but found s1r2",
            "\n".join(self.recorder.logged()),
        )

    def test_other_secret(self) -> None:
        """A peer with another secret is rejected, and the secret is not logged."""
        member = self.members["s1r1"]
        member.secrets = (b"quite another",)
        member.start()
        self.peers.start()
        self.run_for(2)

        self.assertEqual(self.take_events(), [])
        logged = "\n".join(self.recorder.logged())
        self.assertIn("different cluster secrets", logged)
        self.assertNotIn("quite another", logged)
