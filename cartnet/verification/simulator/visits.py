"""Simulates two web servers that count visits, lose replies and get killed.

For the manual:

:invariant V1: A batch of visits is added once, however often it is sent.
:invariant V2: No more visits are stored than have arrived. Once faults have ended, all
    visits of a web server that has not been killed are stored.
"""

from collections.abc import Callable
from datetime import date, timedelta
from typing import Any, Final, cast

import msgspec
from twisted.python.monkey import MonkeyPatcher

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.visits import tally as visit_tally
from cartnet.shop.visits.calls import RecordVisitsArgs
from cartnet.shop.visits.sources import DIRECT, Source
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.release_adapter import Importer
from cartnet.verification.simulator.visit_model import SIMULATED_SOURCES, VisitModel
from cartnet.verification.simulator.world import EPOCH
from cartnet.verification.workload.findings import Tally

HOSTS: Final = ("counter1", "counter2")

FLUSH_SECONDS: Final = 0.4
"""The shortened time between batches, so that many are sent amid a run's faults."""

ARRIVAL_SECONDS: Final = 0.1
"""The mean time between two visits to a web server."""

KILL_SECONDS: Final = 2.0
"""The mean time between two kills of a web server."""

LOST_REPLY_PROBABILITY: Final = 0.3

_TODAY: Final = date(1970, 1, 1) + timedelta(seconds=EPOCH)
_OPEN_DAYS: Final = (str(_TODAY - timedelta(days=1)), str(_TODAY))
_CLOSED_DAY: Final = str(_TODAY + timedelta(days=9))
_SOURCES: Final = (
    DIRECT,
    Source("google", "cpc"),
    Source("blog.example"),
    *(Source("news", "email", f"issue {number}") for number in range(5)),
)


class _LossyClient:
    """A client of the inventory that sends batches of visits, and loses some replies.

    :ivar writer: the id of the batches' sender, once there has been a batch.
    :ivar acknowledged: the number of visits on open days whose batch has been answered.
    """

    def __init__(self, inventory: Client, loses_reply: Callable[[], bool]) -> None:
        self.writer = ""
        self.acknowledged = 0
        self._inventory = inventory
        self._loses_reply = loses_reply

    async def call(
        self, call: str, batch: RecordVisitsArgs, **options: Any
    ) -> msgspec.Raw:
        self.writer = batch.writer
        response = await self._inventory.call(call, batch, **options)
        if self._loses_reply():
            raise ApiError("timeout", "The simulator has dropped the reply.")
        if batch.day in _OPEN_DAYS:
            self.acknowledged += sum(visits for _, _, _, visits, _ in batch.counts)
        return response


class _WebServer:
    """A simulated web server that counts visits with the real ``VisitTally``.

    :ivar arrivals: the number of its visits on open days.
    """

    def __init__(
        self, cluster: SimulatedCluster, host: str, loses_reply: Callable[[], bool]
    ) -> None:
        self.host = host
        self.arrivals = 0
        inventory = cluster.new_clients(host)[cluster.topology.inventory.name]
        self.client = _LossyClient(inventory, loses_reply)
        self._visit_tally = visit_tally.VisitTally(
            cast("Client", self.client),  # The tally uses no method but `call`.
            cluster.environment(host),
            cluster.logs.replica_logger(host, term=lambda: 0),
        )

    def count(self, day: str, source: Source) -> None:
        self.arrivals += day in _OPEN_DAYS
        self._visit_tally.count(day, source, client=lambda: "")


class SimulatedVisits:
    """Sends visitors to the web servers, and compares them with the stored counts."""

    def __init__(self, cluster: SimulatedCluster, tally: Tally) -> None:
        self._cluster = cluster
        self._tally = tally
        self._random = cluster.random("visits")
        self._running: dict[str, _WebServer] = {}
        self._killed: list[_WebServer] = []
        self._is_healed = False

    def add_to(self, patches: MonkeyPatcher, module: Importer) -> None:
        """Shorten the time between batches, and lower a limit, in one release."""
        patches.addPatch(module("shop.visits.tally"), "FLUSH_SECONDS", FLUSH_SECONDS)
        rules = module("shop.visits.rules")
        patches.addPatch(rules, "SOURCES_PER_DAY_MAX", SIMULATED_SOURCES)

    def start(self) -> None:
        self._repeat(ARRIVAL_SECONDS / len(HOSTS), self._arrive)
        self._repeat(KILL_SECONDS, self._kill)

    def heal(self) -> None:
        """End the visits, the kills and the losses of replies."""
        self._is_healed = True

    def visit_again(self) -> None:
        """Send some last visitors, whose batches meet no faults."""
        for _ in range(10):
            self._arrive()

    def _repeat(self, mean_seconds: float, action: Callable[[], None]) -> None:
        def run() -> None:
            if not self._is_healed:
                action()
                self._repeat(mean_seconds, action)

        delay = self._random.expovariate(1 / mean_seconds)
        self._cluster.world.clock.callLater(delay, run)

    def _arrive(self) -> None:
        random, host = self._random, self._random.choice(HOSTS)
        if host not in self._running:
            self._running[host] = _WebServer(self._cluster, host, self._loses_reply)
        day = _CLOSED_DAY if random.random() < 0.02 else random.choice(_OPEN_DAYS)
        self._running[host].count(day, random.choice(_SOURCES))

    def _kill(self) -> None:
        if server := self._running.pop(self._random.choice(HOSTS), None):
            self._tally.faults["a counting web server was killed"] += 1
            self._killed.append(server)
            self._cluster.kill_client(server.host)

    def _loses_reply(self) -> bool:
        is_lost = not self._is_healed and self._random.random() < LOST_REPLY_PROBABILITY
        self._tally.faults["the reply to a batch of visits was lost"] += is_lost
        return is_lost

    def unsent(self) -> str | None:
        """Name the running web servers whose visits are not all acknowledged."""
        servers = self._running.values()
        hosts = [s.host for s in servers if s.client.acknowledged < s.arrivals]
        return ", ".join(hosts) or None

    def check(self, model: VisitModel) -> None:
        """Compare each process's visits with those that its batches have added.

        :raises GuaranteeViolation: a visit was counted twice, or was lost.
        """
        for server in (*self._killed, *self._running.values()):
            stored = model.by_writer[server.client.writer]
            is_killed = server in self._killed
            least = server.client.acknowledged if is_killed else server.arrivals
            self._tally.reached["a kill lost unsent visits"] += stored < server.arrivals
            self._tally.require(
                "V2 each visit is stored once, unless its web server was killed",
                least <= stored <= server.arrivals,
                *(server.host, " had ", server.arrivals, " visits, stored as ", stored),
            )
