"""Finishes a rolling upgrade during other faults, and checks what that promises."""

from collections.abc import Callable
from typing import Final

from twisted.internet.defer import Deferred, DeferredList, ensureDeferred

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally

RETRY_SECONDS: Final = 0.3
"""The pause before the operator repeats a ``finish-upgrade`` that has failed."""


class UpgradeFinisher:
    """A simulated operator who repeats ``finish-upgrade`` until it succeeds.

    She begins while hosts still run the old release, so most attempts are refused, and
    faults interrupt some of them between two groups.
    """

    def __init__(
        self, cluster: SimulatedCluster, tally: Tally, record: Callable[[str], None]
    ) -> None:
        self._cluster = cluster
        self._tally = tally
        self._record = record
        self._topology = cluster.topology
        self._has_succeeded = False

    def start(self) -> None:
        Deferred.fromCoroutine(self._finish())

    async def _finish(self) -> None:
        cluster = self._cluster
        clock, clients = cluster.environment("admin").clock, cluster.clients("admin")
        gate = ReleaseGate(self._topology, clients, clock)
        timeout = cluster.configuration.timing.request_timeout
        while True:
            try:
                await gate.require_newest(clock.seconds() + timeout)
                break
            except ApiError:
                self._tally.reached["finish-upgrade failed"] += 1
                await pause(clock, RETRY_SECONDS)
        self._record("the upgrade is finished")
        self._tally.faults["finish-upgrade"] += 1
        for group in self._topology.groups:
            clients[group.name].stop()
        self._has_succeeded = True

    def unfinished(self) -> str | None:
        """Describe the command or the replicas that have not finished, if any."""
        if not self._has_succeeded:
            return "finish-upgrade has not succeeded"
        replicas = self._cluster.replicas
        names = [
            name
            for name in self._topology.names
            if name not in replicas
            or replicas[name].versions().minimum < versions.NEWEST
        ]
        return f"{', '.join(names)} would accept an older release" if names else None

    def check_refusal(self) -> None:
        """Check that no group answers a forgotten process of the old release."""
        cluster = self._cluster
        clients = cluster.old_clients("forgotten")
        calls = [
            ensureDeferred(each.call("ping", resend=True)) for each in clients.values()
        ]
        outcomes = cluster.run_until_complete(DeferredList(calls, consumeErrors=True))
        for name, (is_answered, _) in zip(clients, outcomes, strict=True):
            self._tally.require(
                "S4 a finished upgrade shuts out the older release",
                not is_answered,
                f"{name} has answered it",
            )
            clients[name].stop()
