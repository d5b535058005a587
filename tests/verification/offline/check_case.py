"""A base class for tests of ``cartnet check``."""

import shutil
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import Any, ClassVar

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.configuration import Configuration
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import journal
from cartnet.verification.offline.check import run
from cartnet.verification.report import CheckReport
from tests.replication.storage.doubles import sqlite
from tests.verification.offline.cluster_files import ClusterFiles, topology


class CheckCase(SynchronousTestCase):
    healthy: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.healthy = Path(tempfile.mkdtemp())
        cls.make_files(cls.healthy)

    @classmethod
    def make_files(cls, data: Path) -> None:
        ClusterFiles(data).close()

    @classmethod
    def tearDownClass(cls) -> None:
        shutil.rmtree(cls.healthy)

    def setUp(self) -> None:
        self.data = Path(self.mktemp())
        shutil.copytree(self.healthy, self.data)

    def check(self) -> CheckReport:
        return run(Configuration(topology(), data=self.data), lambda step: None)

    def edit(self, replica: str, *statements: str) -> None:
        """Modify a replica's file directly with SQL."""
        connection = sqlite.connect(self.data / f"{replica}.db", isolation_level=None)
        try:
            for statement in statements:
                connection.execute(statement)
        finally:
            connection.close()

    def row(self, replica: str, sql: str) -> Any:
        connection = sqlite.connect(self.data / f"{replica}.db")
        try:
            return connection.execute(sql).fetchone()
        finally:
            connection.close()

    def put_entry(self, replica: str, index: int, term: int, command: bytes) -> None:
        """Overwrite a log entry, with a valid checksum."""
        checksum = journal.checksum(index, term, command)
        self.edit(
            replica,
            f"UPDATE log SET term = {term}, command = x'{command.hex()}',"
            f" checksum = {checksum} WHERE idx = {index}",
        )

    def save_hard_state(self, replica: str, new: HardState) -> None:
        """Overwrite the term and vote, with a valid checksum."""
        connection = sqlite.connect(self.data / f"{replica}.db", isolation_level=None)
        try:
            cursor = connection.cursor()
            journal.save(cursor, replace(journal.state(cursor), hard_state=new))
        finally:
            connection.close()

    def edit_group(self, group: str, *statements: str) -> None:
        """Make the same change in all of a group's files, and drop their digests."""
        for name in topology().group(group).names:
            self.edit(name, *statements, "DROP TABLE digest", "DELETE FROM digests")

    def problems(self, report: CheckReport) -> dict[str, list[str]]:
        return {
            name: section.problems
            for name, section in report.sections.items()
            if section.problems
        }

    def assert_violated(self, guarantee: str, *parts: str, alone: bool = True) -> None:
        """Assert a violation of ``guarantee`` whose message contains all ``parts``.

        With ``alone``, it must be the only problem in the report.
        """
        problems = self.problems(self.check())
        self.assertIn(guarantee, problems)
        if alone:
            self.assertEqual(list(problems), [guarantee], problems)
            self.assertEqual(len(problems[guarantee]), 1, problems)
        for part in parts:
            self.assertIn(part, " ".join(problems[guarantee]))
