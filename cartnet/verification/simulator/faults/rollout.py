"""A rolling upgrade from the previous release, with things going wrong on the way."""

from collections.abc import Callable
from typing import Final

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.client.group import GroupClient
from cartnet.replication.replica.replica import Replica
from cartnet.shop.api.calls import REQUIRE_VERSION
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.processes import HANG_SECONDS, ProcessFaults
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.workload.findings import Tally

INITIALLY_NEW_FRACTIONS: Final = (0.0, 0.0, 0.0, 0.5)
"""The possible fractions of hosts that start on the new release. Each simulation picks
one.
"""

DURATIONS: Final = (0.2, 0.7, 1.3)
"""The possible lengths of the rolling upgrade, as fractions of the time during which
faults are injected. Hosts that still run the old release after that time are upgraded
at once.
"""

STATEMENTS_MAX: Final = 150
"""Roughly the number of SQL statements that a replica runs when it starts."""

RETRY_SECONDS: Final = 0.3
STOP_SECONDS_MAX: Final = 10.0
REFUSAL_SECONDS_MAX: Final = 10.0
"""Time allowed for an old release to reject a file that the new release has opened."""

DOWNGRADE_PROBABILITY: Final = 0.25
"""The probability that an upgraded host is downgraded again."""

HostAction = Callable[[str], None]


class Rollout:
    """Upgrades hosts one by one while the workload runs and faults are injected.

    Like the faults, it acts only while the simulated clock is stopped.

    :ivar methods: the different ways to upgrade a host, by name.
    """

    def __init__(
        self, cluster: SimulatedCluster, tally: Tally, record: Callable[[str], None]
    ) -> None:
        """:param record: called with a description of each action."""
        self._cluster = cluster
        self._clock = cluster.world.clock
        self._tally = tally
        self._record = record
        self._random = cluster.world.random("rollout")
        self._victims = Victims(cluster, self._random, None)
        self._processes = ProcessFaults(self._victims, tally)
        self._due: list[tuple[float, HostAction, str]] = []
        self._downgraded: set[str] = set()
        self.methods: dict[str, HostAction] = {
            "crashed": self._crash,
            "stopped": self._stop,
            "down for a long time": self._stay_down,
            "crashed again": self._crash_again,
            "hung": self._hang,
            "with an old copy": self._with_old_copy,
            "without its file": self._without_file,
        }

    def begin(self, seconds: float) -> None:
        """Put hosts on the old release, and schedule the upgrade of each.

        :param seconds: the length of the fault phase.
        """
        new = self._random.choice(INITIALLY_NEW_FRACTIONS)
        duration = seconds * self._random.choice(DURATIONS)
        for name in self._cluster.topology.names:
            if self._random.random() >= new:
                self._cluster.old_hosts.add(name)
                self._schedule(self._random.uniform(0, duration), self._upgrade, name)

    def require_old_release(self) -> None:
        """Raise each group's minimum version, as the old ``finish-upgrade`` does."""
        for client in self._cluster.old_clients("old admin").values():
            self._cluster.run_until_complete(self._raise_minimum(client))
            client.stop()
        self._record("the shop requires the old release")

    async def _raise_minimum(self, client: GroupClient) -> None:
        args = {"version": versions.OLDEST_SERVED}
        while True:
            try:
                await client.call(REQUIRE_VERSION.name, args, resend=True)
            except ApiError:
                await pause(self._clock, RETRY_SECONDS)
            else:
                return

    def run_due_actions(self) -> None:
        now = self._clock.seconds()
        due = [each for each in self._due if each[0] <= now]
        self._due = [each for each in self._due if each[0] > now]
        for _, action, name in due:
            action(name)

    def disarm(self) -> None:
        """Cancel the scheduled crashes that have not happened yet."""
        self._processes.disarm()

    def end(self) -> None:
        """Install the new release on all remaining hosts. The caller restarts them."""
        self._due.clear()
        self.disarm()
        for name in self._cluster.topology.names:
            if name in self._cluster.old_hosts:
                self._install_new_release(name)

    def _schedule(self, seconds: float, action: HostAction, name: str) -> None:
        self._due.append((self._clock.seconds() + seconds, action, name))

    def _upgrade(self, name: str) -> None:
        if name not in self._cluster.old_hosts:
            return
        method = self._random.choice([*self.methods])
        self._record(f"upgrade: {name}, {method}")
        self._tally.faults[f"upgraded, {method}"] += 1
        replica = self._cluster.replicas.get(name)
        if replica is not None and replica.raft is not None:
            minimum = replica.versions().minimum
            self._tally.reached[
                f"a host was upgraded at minimum version {minimum}"
            ] += 1
        self.methods[method](name)
        if self._random.random() < DOWNGRADE_PROBABILITY:
            self._schedule(self._random.uniform(0.5, 5), self.downgrade, name)

    def _install_new_release(self, name: str) -> None:
        """Kill the host's process, if any, and install the new release."""
        self._processes.kill(name)
        self._cluster.old_hosts.discard(name)

    def _start(self, name: str) -> None:
        if name not in self._cluster.replicas:
            self._cluster.start(name)

    # --- Ways to upgrade a host ------------------------------------------------------

    def _crash(self, name: str) -> None:
        self._install_new_release(name)
        self._start(name)

    def _stop(self, name: str) -> None:
        """Stop the replica gracefully, as twistd does. Kill it if it hangs."""
        replica = self._cluster.replicas.get(name)
        if replica is None or self._cluster.world.hosts[name].process.is_hung:
            self._crash(name)
            return

        def stopped(_: object) -> None:
            self._clock.callLater(0, self._on_stopped, replica)

        replica.stop().addCallback(stopped)
        self._schedule(STOP_SECONDS_MAX, self._force_stop, name)

    def _on_stopped(self, replica: Replica) -> None:
        if self._cluster.replicas.get(replica.name) is replica:
            self._crash(replica.name)

    def _force_stop(self, name: str) -> None:
        if name in self._cluster.old_hosts:
            self._crash(name)

    def _stay_down(self, name: str) -> None:
        self._install_new_release(name)
        self._schedule(self._random.uniform(3, 20), self._start, name)

    def _crash_again(self, name: str) -> None:
        """Upgrade, then crash the replica during start-up or migration."""
        self._install_new_release(name)
        left = self._random.randrange(STATEMENTS_MAX)

        def is_nth_statement(sql: str) -> bool:
            nonlocal left
            left -= 1
            return left < 0

        def changes_table(sql: str) -> bool:
            return sql.startswith("ALTER TABLE")

        should_crash = self._random.choice((is_nth_statement, changes_table))
        self._processes.crash_before(name, should_crash)
        self._start(name)
        self._schedule(self._random.uniform(0.1, 3), self._start, name)

    def _hang(self, name: str) -> None:
        self._crash(name)
        self._processes.hang(name, self._random.choice(HANG_SECONDS))

    def _with_old_copy(self, name: str) -> None:
        """Upgrade a host, then restore its database file as the old release left it."""
        if self._victims.expendable(name) is None:
            self._crash(name)
            return
        self._install_new_release(name)
        disk = self._cluster.world.hosts[name].disk
        copy = disk.copy()
        self._start(name)
        self._cluster.run_for(self._random.uniform(1, 3))
        if self._cluster.is_fully_joined(self._cluster.topology.group_of(name).name):
            self._processes.kill(name)
            disk.restore(copy)
            self._start(name)

    def _without_file(self, name: str) -> None:
        may_lose = self._victims.expendable(name) is not None
        self._install_new_release(name)
        if may_lose:
            self._cluster.world.hosts[name].disk.wipe()
        self._start(name)

    # --- Downgrading -----------------------------------------------------------------

    def downgrade(self, name: str) -> None:
        """Restart the old release on an upgraded host.

        The old release must refuse the database file that the new release has opened.
        The disk is then wiped, so that the replica can rejoin its group, unless that
        has switched to the new format.
        """
        if name in self._cluster.old_hosts or self._victims.expendable(name) is None:
            return
        self._record(f"upgrade: {name} is downgraded")
        self._tally.faults["the old release started again"] += 1
        self._processes.kill(name)
        self._cluster.old_hosts.add(name)
        self._downgraded.add(name)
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
        self._schedule(self._random.uniform(0.5, 5), self._upgrade, name)

    def is_shut_out(self, name: str) -> bool:
        """Return whether a host is downgraded although its group has the new format.

        The group must refuse such a host until it is upgraded again.
        """
        cluster = self._cluster
        if name not in self._downgraded or name not in cluster.old_hosts:
            return False
        return any(
            cluster.replicas[member].version == versions.NEWEST
            for member in cluster.topology.group_of(name).names
            if member in cluster.replicas
        )
