"""Runs one rolling upgrade, from the first old process to the result."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from random import Random
from typing import Final

from cartnet import __version__
from cartnet.base import versions
from cartnet.replication.replica.scrubber import SCRUB_INTERVAL_SECONDS
from tests.released import LATEST, source
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.storm.cpu_meter import CpuMeter, MachineCapacity
from tests.system.storm.live_check import LiveCheckProcess
from tests.system.upgrade.clients import UpgradeWorkload
from tests.system.upgrade.groups import GroupMonitor

WAITED_SECONDS_MAX: Final = 1.0
"""The longest that a call may take, in seconds scaled by the available CPU time."""

SHOPPERS: Final = 2
"""The number of plain shoppers, in addition to the special clients."""

KILLS_MIN: Final = 3
"""One process is killed at least this many times during its start."""

SCRUBBED_SECONDS: Final = SCRUB_INTERVAL_SECONDS + 5
"""The time after the last start by which every replica has scrubbed its tables."""

EXTRA: Final = "[timing]\nlog_kept = 100\n"
"""A short log, so that a replica that was down for long needs a snapshot."""


@dataclass(frozen=True)
class Plan:
    """The schedule of one upgrade.

    :ivar order: the order in which the replicas are upgraded.
    :ivar killed: a replica that is repeatedly killed during its start.
    :ivar absent: a replica that stays down until all others are upgraded. It is the
        last of its group, which keeps a majority meanwhile.
    """

    order: tuple[str, ...]
    killed: str
    absent: str

    @classmethod
    def draw(cls, groups: Mapping[str, Sequence[str]], random: Random) -> Plan:
        order = [name for group in groups for name in groups[group]]
        random.shuffle(order)
        absent = max(random.choice(list(groups.values())), key=order.index)
        killed = random.choice([name for name in order if name != absent])
        return cls(tuple(order), killed, absent)

    def __str__(self) -> str:
        return (
            f"{' '.join(self.order)}; {self.killed} is killed repeatedly, "
            f"{self.absent} is down until the end"
        )


@dataclass(frozen=True)
class Outcome:
    """The results of an upgrade, as the clients saw it.

    :ivar lines: a human-readable report.
    :ivar longest: the slowest call, in seconds scaled by the available CPU time.
    :ivar machine: the resources that were available.
    """

    lines: Sequence[str]
    longest: float
    machine: MachineCapacity


class Upgrade:
    """Upgrades a cluster from the previous release to the current code.

    :param seconds: the minimum duration, including the next scrub. With 0 the upgrade
        runs as fast as possible and does not wait for a scrub.
    """

    def __init__(self, cluster: ProcessCluster, plan: Plan, seconds: float) -> None:
        self._cluster = cluster
        self._plan = plan
        self._seconds = seconds
        self._groups = GroupMonitor(cluster)

    def run(self, random: Random) -> Outcome:
        """Run the upgrade.

        :raises AssertionError: a check failed. Slow calls are only reported in the
            outcome.
        """
        cluster = self._cluster
        self._start_old()
        workload = UpgradeWorkload(cluster, random)
        measured = cluster.folder / "cpu-meter"
        cpu_meter = CpuMeter(measured)
        with cpu_meter, self._with_live_check(random):
            eventually(lambda: measured.stat().st_size, "the CPU meter has started")
            began = time.monotonic()
            workload.open(SHOPPERS)
            try:
                self._replace_all(workload, began)
                workload.wait_for_progress()
            finally:
                workload.close()
            ended = time.monotonic()
        cluster.stop()
        # A starting replica checks all its rows against the digest.
        cluster.start_all()
        workload.verify()
        cluster.stop()
        assert not list(cluster.folder.glob("db/*.set-aside-*"))
        checked = cluster.tool("check")
        assert checked.returncode == 0, checked.stdout + checked.stderr
        cpu_clock = cpu_meter.cpu_clock()
        machine = cpu_meter.machine(began, ended)
        longest = workload.waits.longest(cpu_clock)
        lines = [*workload.report(cpu_clock), str(machine)]
        return Outcome(lines, longest.seconds(cpu_clock), machine)

    def _start_old(self) -> None:
        """Start the old release, with a separate console process."""
        cluster = self._cluster
        cluster.environment = {"PYTHONPATH": str(source(LATEST))}
        for name in cluster.addresses:
            self._start(name)
        cluster.start("console", "--role", "console", "--admin", "none")
        cluster.wait_until_serving()
        cluster.wait_for_output("console", "serving after")
        cluster.environment = {}

    def _start(self, name: str) -> None:
        """Start a replica. The first one to be upgraded has the admin port."""
        options = () if name == self._plan.order[0] else ("--admin", "none")
        self._cluster.start(name, "--replica", name, *options)

    @contextmanager
    def _with_live_check(self, random: Random) -> Iterator[None]:
        """Run the old or the new release's live check, if there is time."""
        if not self._seconds:
            yield
            return
        released = ["env", f"PYTHONPATH={source(LATEST)}"]
        wrapper: list[str] = random.choice([released, []])
        print(f"live check: {'old release' if wrapper else 'current code'}", flush=True)
        seed = random.randrange(1_000_000)
        with LiveCheckProcess(
            self._cluster.folder, wrapper, self._seconds, seed
        ) as live_check:
            yield
            live_check.check()
        print(live_check.verdict(), flush=True)

    def _replace_all(self, workload: UpgradeWorkload, began: float) -> None:
        """Upgrade the processes one by one, spread evenly over the available time."""
        cluster, groups, absent = self._cluster, self._groups, self._plan.absent
        seconds = max(0.0, self._seconds - SCRUBBED_SECONDS)
        for number, name in enumerate(self._plan.order, 1):
            due = began + seconds * number / len(self._plan.order)
            if name == self._plan.killed:
                cluster.kill(name)
                self._start_and_kill_repeatedly(name, due)
            else:
                cluster.stop(name)
                if name != absent:
                    self._start(name)
            groups.wait_until_healthy(groups.group_of(name))
            _pause_until(due)
        groups.wait_until_blocked_by(absent, versions.OLDEST_SERVED)
        workload.wait_for_progress()
        self._start(absent)
        groups.wait_until_upgraded()
        if self._seconds:
            _pause_until(time.monotonic() + SCRUBBED_SECONDS)

    def _start_and_kill_repeatedly(self, name: str, due: float) -> None:
        """Repeatedly start a replica and kill it at different points of its start."""
        log = self._cluster.folder / "logs" / f"{name}.log"
        moments: tuple[tuple[Callable[[], str], str], ...] = (
            (partial(self._cluster.out, name), f"cartnet {__version__}"),
            (log.read_text, "recovered: "),
            (log.read_text, "connected to "),
        )
        times = 0
        while times < KILLS_MIN or time.monotonic() < due:
            read_output, text = moments[times % len(moments)]
            before = read_output().count(text)
            self._start(name)
            eventually(
                partial(_has_new_occurrence, read_output, text, before),
                f"{name} prints {text!r}",
            )
            self._cluster.kill(name)
            times += 1
        self._start(name)


def _has_new_occurrence(read_output: Callable[[], str], text: str, before: int) -> bool:
    return read_output().count(text) > before


def _pause_until(due: float) -> None:
    time.sleep(max(0.0, due - time.monotonic()))


def upgrade(folder: Path, seed: int, seconds: float = 0) -> Outcome:
    """Print the plan and upgrade a new cluster in ``folder``.

    :raises AssertionError: a check failed. Slow calls are only reported in the outcome.
    """
    random = Random(seed)
    with temporary_cluster(folder, console=True, extra=EXTRA) as cluster:
        groups = {group: cluster.members(group) for group in cluster.groups}
        plan = Plan.draw(groups, random)
        print(f"seed {seed}: {plan}", flush=True)
        return Upgrade(cluster, plan, seconds).run(random)
