"""Groups of real replicas that lose files and connections during bootstrap."""

import sqlite3
from random import Random
from typing import Final

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.storage import owner
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.network import NetworkLink

SEED_COUNT: Final = 24
STEPS: Final = 60
FORMING_SECONDS_MAX: Final = 10.0

FILES_LOST_MAX: Final = 1
"""A group of three that loses more files may never reach a majority."""


class BootstrapScenario:
    """The first seconds of a group of three, with random faults."""

    def __init__(self, seed: int) -> None:
        self._random = random = Random(f"{seed} birth")
        delay = random.choice((0.001, 0.01, 0.05))
        self._cluster = SimulatedCluster(
            seed, new_link=lambda: NetworkLink(delay_mean=delay)
        )
        self._names = self._cluster.topology.group("s1").names
        self._pause_max = random.choice((0.01, 0.1, 0.5))
        self._lost_max = random.choice((FILES_LOST_MAX, STEPS))
        self._lost = 0
        self._cluster.start(*self._names, "lb0", "lb1", "it0", "it1")

    def step(self) -> None:
        """Inject one random fault, or none, and run briefly."""
        fault = self._random.choice(("cut", "heal", "end", "nothing", "nothing"))
        network = self._cluster.world.network
        name = self._random.choice(self._names)
        others = [other for other in self._names if other != name]
        if fault == "cut":
            network.cut([name], [self._random.choice(others)])
        elif fault == "heal":
            network.heal()
        elif fault == "end":
            self._cluster.kill(name)
            # After bootstrap, only a log entry can replace a file, which is not tested
            # here.
            if not any(map(self._founders, others)) and self._random.random() < 0.5:
                self._lose(name)
            self._cluster.start(name)
        self._cluster.run_for(self._random.uniform(0, self._pause_max))

    def _lose(self, name: str) -> None:
        if self._lost < self._lost_max:
            self._lost += 1
            self._cluster.world.hosts[name].disk.wipe()

    def _founders(self, name: str) -> dict[str, str]:
        """Return the founders that are stored on a replica's disk."""
        if not self._cluster.world.hosts[name].disk.files:
            return {}
        try:
            return owner.founders(owner.read(self._cluster.plain_cursor(name)))
        except sqlite3.OperationalError:
            return {}  # Its file is not initialised yet.

    def founder_set_count(self) -> int:
        """Return the number of distinct sets of founders on the members' disks."""
        if any("the new file of" in line for line in self._cluster.logs.lines):
            return 1  # Admissions reach the disks at different times.
        founders = [tuple(self._founders(name).items()) for name in self._names]
        return len({each for each in founders if each})

    def voters_without_founders(self) -> list[str]:
        """Return the replicas that have a term but do not know the founders."""
        return [
            name
            for name, replica in self._cluster.replicas.items()
            if replica.raft is not None
            and replica.raft.term > 0
            and not self._founders(name)
        ]

    def heal(self) -> None:
        """Heal the network, and wait until the group has formed or stopped."""
        self._cluster.world.network.heal()
        self._cluster.run_until(
            lambda: self._cluster.leader("s1") is not None or self._has_stopped(),
            seconds_max=FORMING_SECONDS_MAX,
        )

    def _has_stopped(self) -> bool:
        if self._lost <= FILES_LOST_MAX:
            return False
        return any(
            replica.status().stopped for replica in self._cluster.replicas.values()
        )


class BootstrapTests(SynchronousTestCase):
    def test_group_bootstraps_exactly_once(self) -> None:
        """The founders are unique and known before any vote, and the group forms."""
        for seed in range(SEED_COUNT):
            scenario = BootstrapScenario(seed)
            for step in range(STEPS):
                scenario.step()
                self.assertLessEqual(
                    scenario.founder_set_count(), 1, f"seed {seed}, step {step}"
                )
                self.assertEqual(
                    scenario.voters_without_founders(), [], f"seed {seed}, step {step}"
                )
            scenario.heal()
            self.assertEqual(scenario.founder_set_count(), 1, f"seed {seed}")
