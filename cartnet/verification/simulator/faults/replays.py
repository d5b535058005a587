"""Delivers old Raft messages again, late and out of order.

A single TCP connection never repeats or reorders messages, but proxies and overlapping
connections can have a similar effect. A message is replayed only if neither its sender
nor its receiver has restarted since it was sent, because a restarted process cannot
receive data from its predecessor's connections.
"""

from collections import defaultdict, deque
from typing import Final

from cartnet.replication.raft.messages import InstallSnapshot, PeerMessage
from cartnet.replication.rpc.raft_messages import BadMessage, decode_message
from cartnet.verification.simulator.faults.links import RAFT_MESSAGE_PREFIX
from cartnet.verification.simulator.faults.victims import Victims

MESSAGES_KEPT: Final = 50
"""The number of messages kept per type, so that common types do not crowd out rare
ones.
"""

REPLAYED_MAX: Final = 40

ECHO_SECONDS_MAX: Final = 4.0
ECHO_MEAN: Final = 0.03
ECHO_FRACTION: Final = 0.3
"""The fraction of Raft messages that are sent twice during a duplication fault.

The fault lasts up to ``ECHO_SECONDS_MAX``. Duplicates arrive after a mean delay of
``ECHO_MEAN`` seconds.
"""


_RecordedMessage = tuple[str, str, int, int, "PeerMessage"]
"""A message's sender and receiver, how often each had restarted, and the message."""


class ReplayFaults:
    """Records the Raft messages between members and replays them."""

    def __init__(self, victims: Victims) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._kept: defaultdict[type, deque[_RecordedMessage]] = defaultdict(
            lambda: deque(maxlen=MESSAGES_KEPT)
        )
        self._random = victims.cluster.world.random("echoes")
        self._echo_until = 0.0
        victims.cluster.world.delivery_observers.append(self._on_delivery)

    def _on_delivery(self, source: str, target: str, data: bytes) -> None:
        if source not in self._victims.names or target not in self._victims.names:
            return
        if not (data.startswith(RAFT_MESSAGE_PREFIX) and data.endswith(b"\n")):
            return  # A partial line or a handshake.
        incarnations = self._incarnation(source), self._incarnation(target)
        for line in data.splitlines():
            try:
                message = decode_message(line)
            except BadMessage:
                continue
            recorded = source, target, *incarnations, message
            self._kept[type(message)].append(recorded)
            self._echo(recorded)

    def _incarnation(self, name: str) -> int:
        return self._cluster.world.hosts[name].incarnation

    def replay(self) -> bool:
        """Replay old messages, or duplicate new messages for a few seconds."""
        random = self._victims.random
        for recorded in tuple(self._kept.get(InstallSnapshot, ())):
            self._deliver(*recorded)  # Snapshots are rare, so replay all of them.
        if random.random() < 0.5:
            seconds = random.uniform(0, ECHO_SECONDS_MAX)
            self._echo_until = self._cluster.world.clock.seconds() + seconds
            return True
        kept = list(self._kept.values())
        for _ in range(random.randrange(1, REPLAYED_MAX) if kept else 0):
            self._deliver(*random.choice(random.choice(kept)))
        return bool(kept)

    def disarm(self) -> None:
        """Stop duplicating new messages."""
        self._echo_until = 0.0

    def _echo(self, recorded: _RecordedMessage) -> None:
        clock = self._cluster.world.clock
        if clock.seconds() < self._echo_until and self._random.random() < ECHO_FRACTION:
            clock.callLater(
                self._random.expovariate(1 / ECHO_MEAN), self._deliver, *recorded
            )

    def _deliver(
        self,
        source: str,
        target: str,
        source_incarnation: int,
        target_incarnation: int,
        message: PeerMessage,
    ) -> None:
        replica = self._cluster.replicas.get(target)
        if (
            replica is not None
            and replica.raft is not None
            and not replica.failed.called
            and (self._incarnation(source), self._incarnation(target))
            == (source_incarnation, target_incarnation)
            and not self._cluster.world.hosts[target].process.paused
            and not replica.gate.is_closed
        ):
            replica.on_peer_message(source, message)
