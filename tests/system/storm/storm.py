"""Runs one storm, from an empty folder to the findings."""

import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any, Final

from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.storm.attempts import AttemptLog
from tests.system.storm.cards import WorkloadWithCards
from tests.system.storm.clients import StormWorkload
from tests.system.storm.cpu_meter import CpuClock, CpuMeter
from tests.system.storm.faults import FaultScheduler
from tests.system.storm.injectors import (
    FaultInjector,
    MultiProcessInjector,
    SingleProcessInjector,
)
from tests.system.storm.live_check import LiveCheckProcess
from tests.system.storm.namespaces import HOSTS, PASSWORD, SECRET, NamespaceNetwork
from tests.system.storm.network import FaultyNetwork
from tests.system.storm.outages import OutageLog
from tests.system.storm.proxy import FaultProxy
from tests.system.storm.report import (
    AVAILABILITY,
    Findings,
    availability,
    call_summary,
    calls_table,
    faults_table,
)
from tests.system.storm.returns import WorkloadWithReturns
from tests.system.storm.verdict import AvailabilityChecker

REPLICAS: Final = 3

HEALING_SECONDS_MAX: Final = 30.0
"""All replicas of a group must have the same digest this long after the last fault."""

EXTRA: Final = "chaos = yes\n[timing]\nlog_kept = 300\n"
"""Keep the Raft log short, so that snapshots are needed."""


@dataclass(frozen=True)
class Options:
    """The parameters of a storm.

    :ivar each: whether each replica has its own process.
    :ivar shards: the number of shards. Every group has three replicas.
    :ivar namespaces: whether to use network namespaces instead of the proxy.
    :ivar cards: whether the shop saves settings and takes cards through a fake Stripe.
    :ivar items: the number of items that import jobs keep changing.
    """

    seconds: float
    seed: int
    shoppers: int
    each: bool
    shards: int
    namespaces: bool = False
    cards: bool = False
    items: int = 0

    @property
    def groups(self) -> dict[str, int]:
        shards = [f"s{n}" for n in range(1, self.shards + 1)]
        return dict.fromkeys(["lb", *shards, "it"], REPLICAS)


class Storm:
    """One storm on one cluster.

    :param findings: receives the result of each check.
    :param stripe: the Stripe server that the cluster is configured to use, if any.
    """

    def __init__(
        self,
        cluster: ProcessCluster,
        options: Options,
        findings: Findings,
        stripe: FakeStripe | None,
    ) -> None:
        self._stripe = stripe
        self._findings = findings
        self._cluster = cluster
        self._options = options
        self._record = AttemptLog()
        self._outages = OutageLog({g: cluster.members(g) for g in cluster.groups})
        self._cpu_meter = CpuMeter(cluster.folder / "cpu-meter")
        random = Random(f"{options.seed} hands")
        self._injector: FaultInjector = (
            MultiProcessInjector(
                cluster, self._outages, _network(cluster, options), random
            )
            if options.each
            else SingleProcessInjector(cluster, random)
        )
        wrapper = self._injector.live_check_wrapper()
        self._live_check = LiveCheckProcess(
            cluster.folder, wrapper, options.seconds, options.seed
        )
        self._schedulers = [
            FaultScheduler(
                group,
                cluster.members(group),
                self._injector,
                self._outages,
                Random(f"{options.seed} {group}"),
                options.seconds,
            )
            for group in cluster.groups
        ]

    def run(self) -> Iterator[str]:
        """Run the storm and yield the lines of its report."""
        checking = self._findings.checking
        with checking("every group gets a leader at the start"):
            self._injector.start()
            if self._stripe is not None and self._options.each:
                self._cluster.start("console", "--role", "console", "--admin", "none")
        if self._findings.broken:
            return
        began = time.monotonic()
        workload = self._make_workload()
        if self._options.items:
            workload.add_importer(self._options.items)
        with self._cpu_meter:
            equal_at = self._shop(workload)
            ended = time.monotonic()
        cpu_clock = self._cpu_meter.cpu_clock()
        healed_at = max(scheduler.healed_at for scheduler in self._schedulers)
        with checking(f"digests are equal {HEALING_SECONDS_MAX:g} s after healing"):
            seconds = cpu_clock(equal_at) - cpu_clock(healed_at)
            assert seconds <= HEALING_SECONDS_MAX, f"that took {seconds:.1f} s"
        verdict = AvailabilityChecker(
            self._outages, cpu_clock, has_imports=self._options.items > 0
        )
        with checking(AVAILABILITY):
            found = list(availability(verdict, self._record, self._outages))
            assert not found, "\n".join(["", *found])
        yield from self._tables(workload, verdict, cpu_clock, began)
        machine = self._cpu_meter.machine(began, ended)
        self._findings.machine = machine
        yield str(machine)
        if "garbled" in self._injector.faults:
            with checking("a damaged message ends its connection"):
                undetected = self._injector.undetected_damage(cpu_clock)
                assert not undetected, "\n".join(["", *undetected])
        with checking("every process stops cleanly"):
            self._injector.stop()
        with checking("cartnet check passes on the files"):
            checked = self._cluster.tool("check")
            assert checked.returncode == 0, checked.stdout + checked.stderr

    def _make_workload(self) -> StormWorkload:
        cluster, random = self._cluster, Random(self._options.seed)
        args = cluster, self._injector.entrances, self._record, random
        if self._stripe is None:
            return WorkloadWithReturns(*args)
        return WorkloadWithCards(self._stripe, _shop_url(cluster), *args)

    def _shop(self, workload: StormWorkload) -> float:
        """Run the clients during and after the faults, then verify their results.

        Return the time at which all digests were equal.
        """
        checking = self._findings.checking
        with self._live_check, self._run_clients(workload):
            with checking("every group recovers from every fault"):
                self._inject_faults()
            with checking("all replicas catch up, and show equal digests"):
                for scheduler in self._schedulers:
                    scheduler.wait_until_healthy()
                for scheduler in self._schedulers:
                    scheduler.wait_until_equal()
            equal_at = time.monotonic()
            with checking("every client makes progress afterwards"):
                workload.wait_for_progress()
            with checking("cartnet check --live finds no violation"):
                self._live_check.check()
        with checking("every acknowledged write is there once, no order is pending"):
            workload.verify()
        return equal_at

    @contextmanager
    def _run_clients(self, workload: StormWorkload) -> Iterator[None]:
        workload.open(self._options.shoppers)
        try:
            yield
        finally:
            workload.close()

    def _inject_faults(self) -> None:
        for scheduler in self._schedulers:
            scheduler.start()
        until = time.monotonic() + self._options.seconds
        while time.monotonic() < until and all(
            map(FaultScheduler.is_alive, self._schedulers)
        ):
            time.sleep(min(1.0, max(0.0, until - time.monotonic())))
        for scheduler in self._schedulers:
            scheduler.stop_requested.set()
        for scheduler in self._schedulers:
            scheduler.join()
        self._injector.clear()
        for scheduler in self._schedulers:
            if scheduler.failure is not None:
                raise scheduler.failure

    def _tables(
        self,
        workload: StormWorkload,
        verdict: AvailabilityChecker,
        cpu_clock: CpuClock,
        began: float,
    ) -> Iterator[str]:
        counts = {scheduler.group: scheduler.counts for scheduler in self._schedulers}
        yield from faults_table(counts, self._outages, began)
        yield ""
        for what, times in sorted(self._injector.report().items()):
            yield f"{times} {what}"
        yield ""
        yield from calls_table(self._record)
        yield ""
        yield call_summary(verdict, self._record)
        longest = verdict.longest(self._record.noted)
        yield f"longest wait outside outages: {longest:.2f} s"
        returns = max(self._outages.recovery_seconds(cpu_clock), default=0.0)
        yield f"slowest recovery of a replica with an intact file: {returns:.2f} s"
        yield from self._live_check.verdict().splitlines()
        yield ""
        yield workload.summary()


def _shop_url(cluster: ProcessCluster) -> str:
    return f"http://127.0.0.1:{cluster.console_port}"


def _network(cluster: ProcessCluster, options: Options) -> FaultyNetwork:
    if options.namespaces:
        return NamespaceNetwork(cluster.addresses, cluster.folder)
    random = Random(f"{options.seed} network")
    return FaultProxy(cluster.addresses, cluster.folder, random)


def run_storm(folder: Path, options: Options) -> tuple[list[str], Findings]:
    """Run a storm on a new cluster in ``folder``; return the report and findings."""
    findings = Findings()
    lines: list[str] = []
    kind: dict[str, Any] = {"extra": EXTRA}
    if options.namespaces:
        password = f"[operator]\npassword = {PASSWORD}\n"
        kind = {"extra": EXTRA + password, "hosts": HOSTS, "secret": SECRET}
    with (
        findings.checking("logs and files hold no traceback and no secret"),
        FakeStripe() if options.cards else nullcontext() as stripe,
        temporary_cluster(folder, options.groups, **kind) as cluster,
    ):
        if stripe is not None:
            listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
            web = f"[console]\nlisten = {listen}\n[shop]\nurl = {_shop_url(cluster)}\n"
            cluster.configure(extra=EXTRA + web + stripe.ini)
        lines += Storm(cluster, options, findings, stripe).run()
    return [*lines, "", *findings.lines()], findings
