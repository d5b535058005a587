"""A replica crashes at each named failpoint and restarts, and no check fails."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, Final, override

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.replica import flush_schedule
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.faults.disks import DiskFaults
from cartnet.verification.simulator.faults.failpoints import (
    FAILPOINTS,
    Failpoint,
    Failpoints,
)
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.simulator.options import draw
from cartnet.verification.simulator.run import Simulation
from cartnet.verification.workload.findings import Tally

REACHED_SECONDS_MAX: Final = 120.0
"""The time allowed to reach a failpoint, while its trigger is repeated.

Failpoints without a trigger depend on the customers, who seldom log in or buy.
"""

ELECTIONS: Final = (
    "writing a term or vote",
    "pre_vote",
    "pre_vote_reply",
    "request_vote",
    "request_vote_reply",
)
NEW_NAMES: Final = ("writing accounts", "writing homes")
STARTS: Final = ("hello", "writing the file's metadata")
NEW_FILES: Final = (
    "creating the file",
    "creating the tables",
    "staging a part of a snapshot",
    "clearing the staged snapshot",
    "emptying the tables for a snapshot",
    "installing a snapshot's rows",
    "install_snapshot",
    "install_snapshot_reply",
)


class FailpointRun(Simulation):
    """A run whose only faults are crashes at each failpoint in turn."""

    def __init__(self, points: tuple[Failpoint, ...]) -> None:
        options = replace(
            draw(1),
            changes=False,
            shard_changes=False,
            sizes={"lb": 3, "s1": 3, "it": 3},
            log_kept=5,
            users=4,
            think_seconds=0.1,
            stock=20,
            target=None,
            faults=("crash",),
            drift=0.0,
            sale=0,
            terms=None,
            settings=False,
        )
        super().__init__(1, options)
        self.points = points
        victims = Victims(self.cluster, self.cluster.world.random("tour"), None)
        self.failpoints = Failpoints(victims, self.tally, self.cluster.kill)
        self.unreached: list[str] = []
        self.triggers: dict[str, Callable[[], object]] = {
            **dict.fromkeys(ELECTIONS, self.crash_leader),
            **dict.fromkeys(STARTS, self.crash_follower),
            **dict.fromkeys(NEW_FILES, self.wipe_follower),
            **dict.fromkeys(NEW_NAMES, self.sign_up),
            "timeout_now": self.transfer,
            "truncating the log": self.cut_leaders_off,
        }

    @override
    def run_safety_phase(self, seconds: float) -> None:
        cluster = self.cluster
        cluster.start()
        cluster.run_until_serving()
        self.workload.start()
        for point in self.points:
            self.reach(point)
            self.workload.check()

    def reach(self, point: Failpoint) -> None:
        self.failpoints.arm(point, self.cluster.topology.names)
        end = self.cluster.world.clock.seconds() + REACHED_SECONDS_MAX
        while self.failpoints.armed and self.cluster.world.clock.seconds() < end:
            self.triggers.get(point.action, lambda: None)()
            self.cluster.world.clock.run_while(
                lambda: self.failpoints.armed is not None, seconds_max=2
            )
            self.restart()
        if self.failpoints.armed:
            self.unreached.append(point.name)
            self.failpoints.disarm()

    def restart(self) -> None:
        """Heal the network, restart dead replicas, and run briefly."""
        cluster = self.cluster
        cluster.world.network.heal()
        cluster.run_for(0.01)
        dead = [each for each in cluster.topology.names if each not in cluster.replicas]
        cluster.start(*dead) if dead else None
        cluster.run_for(0.1)

    # --- Triggers for failpoints -----------------------------------------------------

    def crash_leader(self) -> None:
        leader = self.cluster.leader("s1")
        if leader is not None:
            self.cluster.kill(leader)

    def follower(self) -> str | None:
        """Return a follower of the shard if all its members are running, else None."""
        leader = self.cluster.leader("s1")
        names = [name for name in ("s1r0", "s1r1", "s1r2") if name != leader]
        running = all(name in self.cluster.replicas for name in names)
        return names[0] if leader is not None and running else None

    def crash_follower(self) -> None:
        follower = self.follower()
        if follower is not None:
            self.cluster.kill(follower)
            self.cluster.start(follower)

    def wipe_follower(self) -> None:
        follower = self.follower()
        if follower is not None and self.cluster.is_fully_joined("s1"):
            self.cluster.kill(follower)
            self.cluster.world.hosts[follower].disk.wipe()
            self.cluster.start(follower)

    def sign_up(self) -> None:
        """Register a new username, since the customers soon use up their own."""
        prober = self.workload.prober
        key = prober.new_key()
        args = {"username": f"new{key}", "password": "a password"}
        made = prober.call(args["username"], "create_account", args, key=key)
        Deferred.fromCoroutine(made)

    def transfer(self) -> None:
        leader, follower = self.cluster.leader("s1"), self.follower()
        if leader is not None and follower is not None:
            self.cluster.replicas[leader].transfer(follower)

    def cut_leaders_off(self) -> None:
        """Partition each leader from its followers, to make logs conflict."""
        for group in self.cluster.topology.groups:
            leader = self.cluster.leader(group.name)
            if leader is not None:
                others = [name for name in group.names if name != leader]
                self.cluster.world.network.partition([leader], others)
        self.cluster.run_for(2)
        self.cluster.world.network.heal()


class FailpointTests(SynchronousTestCase):
    """Every listed failpoint can be reached."""

    def tour(self, *points: Any) -> None:
        # Flush every tick, or a checkout would empty its cart before its lines are
        # stored.
        self.patch(flush_schedule, "UNFLUSHED_TICKS_MAX", 1)
        tour = FailpointRun(points)
        outcome = tour.run(0)

        self.assertEqual(outcome.error, "")
        self.assertEqual(tour.unreached, [])
        for point in points:
            self.assertEqual(outcome.tally.reached[f"died {point.name}"], 1)

    def test_crash_before_each(self) -> None:
        """A replica crashes just before each operation."""
        self.tour(*(point for point in FAILPOINTS if point.when == "before"))

    def test_crash_after_each(self) -> None:
        """A replica crashes just after each operation."""
        self.tour(*(point for point in FAILPOINTS if point.when == "after"))

    def test_other_faults(self) -> None:
        """Failpoints and disk faults are added and removed independently."""
        cluster = SimulatedCluster(seed=1)
        victims = Victims(cluster, cluster.world.random("faults"), None)
        failpoints = Failpoints(victims, Tally(), cluster.kill)
        disks = DiskFaults(victims, DiskSpeed(), Tally())
        hosts = [cluster.world.hosts[name] for name in victims.names]

        def hooks() -> int:
            return sum(len(host.disk.before) for host in hosts)

        failpoints.arm(Failpoint("before", "writing to the log"), ["s1r0"])
        disks.full()
        self.assertEqual(hooks(), 2)
        disks.repair()
        self.assertEqual(hooks(), 1)
        disks.full()
        failpoints.disarm()
        self.assertEqual(hooks(), 1)
        disks.repair()
        self.assertEqual(hooks(), 0)

    def test_names(self) -> None:
        """Failpoint names are unique, and there are at least 30."""
        names = {point.name for point in FAILPOINTS}

        self.assertEqual(len(names), len(FAILPOINTS))
        self.assertGreaterEqual(len(names), 30)
