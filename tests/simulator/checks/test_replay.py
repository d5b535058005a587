"""Replaying a group's whole log."""

import sqlite3

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.checks.replay import replay
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import GuaranteeViolation, Tally


class ReplayTests(SynchronousTestCase):
    def test_database_is_released(self) -> None:
        """A replay's database is closed once nothing refers to it."""
        group = SimulatedCluster(seed=1).topology.group("it")
        tables = replay(CommittedLog(group, Tally()), Tally())
        connection = tables.connection

        del tables

        with self.assertRaisesRegex(sqlite3.ProgrammingError, "closed"):
            connection.execute("SELECT 1")

    def test_gap(self) -> None:
        """A gap in the known log is reported, not treated as the end of the log."""
        group = SimulatedCluster(seed=1).topology.group("it")
        truth = CommittedLog(group, Tally())
        for index in (1, 3):
            truth.record_commit("it0", index, 1, b"null")

        with self.assertRaisesRegex(GuaranteeViolation, "S3 .* it at 2"):
            replay(truth, Tally())
