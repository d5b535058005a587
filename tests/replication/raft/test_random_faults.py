"""Checks safety under random faults, and liveness once they end.

``CARTNET_SEED=N`` repeats one run, and ``CARTNET_SEEDS=N`` sets the number of runs.
"""

import os

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft import leader, progress
from tests import cases
from tests.replication.raft.random_faults import FaultRun

pytestmark = pytest.mark.standard

SEEDS = int(os.environ.get("CARTNET_SEEDS", cases(60)))
TICKS = 600


def seeds() -> range:
    one = os.environ.get("CARTNET_SEED")
    return range(SEEDS) if one is None else range(int(one), int(one) + 1)


class RandomFaultTests(SynchronousTestCase):
    """Message loss, delay and duplication, partitions, crashes and power failures."""

    def test_group_stays_safe_and_recovers(self) -> None:
        """The event counts at the end show that the faults were severe enough."""
        elections = reads = committed = 0
        for seed in seeds():
            run = FaultRun(seed)
            faults = run.faults
            self.patch(leader, "APPEND_ENTRIES_MAX", faults.append_entries_max)
            self.patch(progress, "WINDOW_MESSAGES_MAX", faults.window_messages_max)
            try:
                run.run_with_faults(TICKS)
                run.heal_and_check()
            except Exception as error:
                error.add_note(
                    f"at tick {run.now:.3f} of the run that CARTNET_SEED={seed} repeats"
                )
                raise
            elections += run.checker.elections
            reads += run.checker.reads
            committed += run.checker.last_committed

        if len(seeds()) >= 10:  # Fewer runs can fall short of these averages.
            self.assertGreater(elections, 2 * SEEDS)
            self.assertGreater(reads, 20 * SEEDS)
            self.assertGreater(committed, 100 * SEEDS)
