"""A rolling upgrade from an older release, with things going wrong on the way."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from cartnet.verification.simulator.faults.processes import HANG_SECONDS, Processes
from cartnet.verification.simulator.faults.victims import Victims

if TYPE_CHECKING:
    from cartnet.replication.replica.replica import Replica
    from cartnet.verification.simulator.cluster import SimulatedCluster
    from cartnet.verification.workload.findings import Tally

NEW_AT_FIRST: Final = (0.0, 0.0, 0.0, 0.5)
"""The fraction of hosts that start with the new release. Each run picks one value."""

DURATIONS: Final = (0.2, 0.7, 1.3)
"""The length of the rollout, as a fraction of the fault phase. Hosts that are still old
when the phase ends are upgraded then.
"""

STATEMENTS_MAX: Final = 150
"""Roughly the number of SQL statements that a replica runs when it starts."""

STOP_SECONDS_MAX: Final = 10.0
REFUSAL_SECONDS_MAX: Final = 10.0
"""Time allowed for an old release to reject a file that the new release has opened."""

REGRETTED: Final = 0.25
"""The probability that an upgraded host is downgraded again."""

Act = Callable[[str], None]


class Rollout:
    """Upgrades hosts one by one while the workload runs and faults are injected.

    Like the faults, it acts only while the simulated clock is stopped.

    :ivar methods: the different ways to upgrade a host, by name.
    """

    def __init__(
        self, cluster: SimulatedCluster, tally: Tally, told: Callable[[str], None]
    ) -> None:
        """:param record: called with a description of each action."""
        self._cluster = cluster
        self._clock = cluster.world.clock
        self._tally = tally
        self._told = told
        self._random = cluster.world.random("rollout")
        self._victims = Victims(cluster, self._random, None)
        self._processes = Processes(self._victims, tally)
        self._due: list[tuple[float, Act, str]] = []
        self.ways: dict[str, Act] = {
            "crashed": self._crash,
            "stopped": self._stop,
            "away for long": self._stay_away,
            "crashed again": self._crash_again,
            "hung": self._hang,
            "with an old copy": self._with_old_copy,
            "without its file": self._without_file,
        }

    def begin(self, seconds: float) -> None:
        """Put hosts on the old release, and schedule the upgrade of each.

        :param seconds: the length of the fault phase.
        """
        new = self._random.choice(NEW_AT_FIRST)
        duration = seconds * self._random.choice(DURATIONS)
        for name in self._cluster.topology.names:
            if self._random.random() >= new:
                self._cluster.behind.add(name)
                self._later(self._random.uniform(0, duration), self._upgrade, name)

    def go_on(self) -> None:
        """Run the scheduled actions that are due."""
        now = self._clock.seconds()
        due = [each for each in self._due if each[0] <= now]
        self._due = [each for each in self._due if each[0] > now]
        for _, act, name in due:
            act(name)

    def end(self) -> None:
        """Install the new release on all remaining hosts. The caller restarts them."""
        self._due.clear()
        self._processes.disarm()
        for name in self._cluster.topology.names:
            if name in self._cluster.behind:
                self._replace(name)

    def _later(self, seconds: float, act: Act, name: str) -> None:
        self._due.append((self._clock.seconds() + seconds, act, name))

    def _upgrade(self, name: str) -> None:
        if name not in self._cluster.behind:
            return
        way = self._random.choice([*self.ways])
        self._told(f"upgrade: {name}, {way}")
        self._tally.faults[f"upgraded, {way}"] += 1
        self.ways[way](name)
        if self._random.random() < REGRETTED:
            self._later(self._random.uniform(0.5, 5), self.go_back, name)

    def _replace(self, name: str) -> None:
        """Kill the host's process, if any, and install the new release."""
        self._processes.kill(name)
        self._cluster.behind.discard(name)

    def _start(self, name: str) -> None:
        if name not in self._cluster.replicas:
            self._cluster.start(name)

    # --- Ways to upgrade a host ------------------------------------------------------

    def _crash(self, name: str) -> None:
        self._replace(name)
        self._start(name)

    def _stop(self, name: str) -> None:
        """Stop the replica gracefully, as twistd does. Kill it if it hangs."""
        replica = self._cluster.replicas.get(name)
        if replica is None or self._cluster.world.hosts[name].process.asleep:
            self._crash(name)
            return

        def stopped(_: object) -> None:
            self._clock.callLater(0, self._stopped, replica)

        replica.stop().addCallback(stopped)
        self._later(STOP_SECONDS_MAX, self._stop_at_last, name)

    def _stopped(self, replica: Replica) -> None:
        if self._cluster.replicas.get(replica.name) is replica:
            self._crash(replica.name)

    def _stop_at_last(self, name: str) -> None:
        if name in self._cluster.behind:
            self._crash(name)

    def _stay_away(self, name: str) -> None:
        self._replace(name)
        self._later(self._random.uniform(3, 20), self._start, name)

    def _crash_again(self, name: str) -> None:
        """Upgrade, then crash the replica during start-up or migration."""
        self._replace(name)
        left = self._random.randrange(STATEMENTS_MAX)

        def is_it(sql: str) -> bool:
            nonlocal left
            left -= 1
            return left < 0

        def changes_table(sql: str) -> bool:
            return sql.startswith("ALTER TABLE")

        moment = self._random.choice((is_it, changes_table))
        self._processes.crash_before(name, moment)
        self._start(name)
        self._later(self._random.uniform(0.1, 3), self._start, name)

    def _hang(self, name: str) -> None:
        self._crash(name)
        self._processes.hang(name, self._random.choice(HANG_SECONDS))

    def _with_old_copy(self, name: str) -> None:
        """Upgrade, then restore the file as the old release left it."""
        if self._victims.spare(name) is None:
            self._crash(name)
            return
        self._replace(name)
        disk = self._cluster.world.hosts[name].disk
        copy = disk.copy()
        self._start(name)
        self._cluster.run_for(self._random.uniform(1, 3))
        if self._cluster.all_count(self._cluster.topology.group_of(name).name):
            self._processes.kill(name)
            disk.restore(copy)
            self._start(name)

    def _without_file(self, name: str) -> None:
        may_lose = self._victims.spare(name) is not None
        self._replace(name)
        if may_lose:
            self._cluster.world.hosts[name].disk.wipe()
        self._start(name)

    # --- Downgrading -----------------------------------------------------------------

    def go_back(self, name: str) -> None:
        """Restart the old release on an upgraded host.

        It must first reject the file that the new release has opened. The disk is then
        wiped, so that it can rejoin.
        """
        if name in self._cluster.behind or self._victims.spare(name) is None:
            return
        self._told(f"upgrade: {name} goes back")
        self._tally.faults["the former release started again"] += 1
        self._processes.kill(name)
        self._cluster.behind.add(name)
        self._start(name)
        replica = self._cluster.replicas[name]
        self._cluster.run_until(
            lambda: (
                replica.raft is not None
                or self._cluster.replicas.get(name) is not replica
            ),
            seconds_max=REFUSAL_SECONDS_MAX,
        )
        self._tally.require(
            "S4 a release refuses a file that a later one has opened",
            replica.raft is None,
            name,
        )
        self._cluster.world.hosts[name].disk.wipe()
        self._start(name)
        self._later(self._random.uniform(0.5, 5), self._upgrade, name)
