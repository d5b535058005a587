"""Polls the replicas of a running cluster for their role, term and state digest."""

from collections.abc import Mapping
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import LoopingCall

from cartnet.base.errors import ApiError
from cartnet.replication.client.group import GroupClient
from cartnet.verification.live.observations import LeaderPeriod, Observations

POLL_SECONDS: Final = 0.25
RESPONSE_SECONDS_MAX: Final = 1.0

SILENCE_SECONDS_MAX: Final = 1.5
"""If a leader does not respond for longer than this, the timeline shows a gap in its
leadership.
"""


class ReplicaObserver:
    """Polls every replica's heartbeat and records which one leads each group."""

    def __init__(
        self,
        clients: Mapping[str, GroupClient],
        clock: IReactorTime,
        observations: Observations,
    ) -> None:
        self._clients = clients
        self._clock = clock
        self._observations = observations
        self._in_flight: set[str] = set()
        self._polling = LoopingCall(self._poll)
        self._polling.clock = clock

    def start(self) -> None:
        self._polling.start(POLL_SECONDS)

    def stop(self) -> None:
        if self._polling.running:
            self._polling.stop()

    def leader(self, group: str) -> str | None:
        """Return the last known leader of a group."""
        periods = [
            each for each in self._observations.leader_periods if each.group == group
        ]
        return periods[-1].leader if periods else None

    def _poll(self) -> None:
        for client in self._clients.values():
            for name in client.group.names:
                if name not in self._in_flight:
                    self._in_flight.add(name)
                    Deferred.fromCoroutine(self._fetch_heartbeat(client, name))

    async def _fetch_heartbeat(self, client: GroupClient, name: str) -> None:
        try:
            raw = await client.call_member(
                name, "heartbeat", timeout=RESPONSE_SECONDS_MAX
            )
        except ApiError:
            return  # The replica is dead, paused or unreachable.
        finally:
            self._in_flight.discard(name)
        beat: Any = msgspec.json.decode(raw)
        self.on_heartbeat(client.group.name, name, beat["role"], beat["term"])

    def on_heartbeat(self, group: str, name: str, role: str, term: int) -> None:
        """Record one heartbeat response."""
        self._observations.heartbeats += 1
        if role != "leader":
            return
        now = self._clock.seconds()
        self._observations.leaders.setdefault((group, term), set()).add(name)
        periods = [
            each for each in self._observations.leader_periods if each.group == group
        ]
        known = bool(periods) and (periods[-1].leader, periods[-1].term) == (name, term)
        if known and now - periods[-1].until <= SILENCE_SECONDS_MAX:
            periods[-1].until = now
        elif not periods or term >= periods[-1].term:
            self._observations.leader_periods.append(
                LeaderPeriod(group, name, term, now, now)
            )

    async def collect_digests(self) -> None:
        """Record the latest digest (hash) of each replica's state."""
        await gatherResults(
            [
                Deferred.fromCoroutine(self._fetch_digest(client, name))
                for client in self._clients.values()
                for name in client.group.names
            ],
            consumeErrors=True,
        )

    async def _fetch_digest(self, client: GroupClient, name: str) -> None:
        try:
            raw = await client.call_member(name, "status", timeout=RESPONSE_SECONDS_MAX)
        except ApiError:
            return
        status: Any = msgspec.json.decode(raw)
        if status.get("digest") is not None:
            at = client.group.name, status["digest_index"]
            self._observations.digests.setdefault(at, {})[name] = status["digest"]
