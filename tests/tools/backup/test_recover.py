"""Tests for ``cartnet recover`` and ``check`` on the files of one shard."""

import re
import subprocess
import sys
import textwrap
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.raft.messages import ClusterConfiguration, Upgrade
from cartnet.replication.storage import join_marker, owner
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.replication.storage.lock import FileLock
from cartnet.replication.storage.recovery import latest_configuration
from cartnet.replication.storage.storage import Storage
from cartnet.shop.assembly.machines import machine_for
from cartnet.tools.backup.recovery import recover
from cartnet.verification.offline import check
from tests.replication.storage.doubles import InlineDisk, sqlite
from tests.repository import TOP
from tests.verification.offline.cluster_files import GroupFiles, done, topology

pytestmark = pytest.mark.full

GROUP = topology().group("s1")
NOW_MS = 5_000


class FilesCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.data = Path(self.mktemp())
        self.data.mkdir()
        self.configuration = Configuration(topology(), data=self.data)
        self.files = GroupFiles(self.data, GROUP)
        self.addCleanup(self.files.close)

    def upgrade(self) -> None:
        self.files.append(msgspec.json.encode(Upgrade(versions.NEWEST)))

    def stop(self, *names: str) -> None:
        """Stop replicas in turn, so that each has one more entry than the last."""
        for name in names:
            done(self.files.storages.pop(name).close())
            self.files.append(NULL_COMMAND)

    def set_members(self, *places: int) -> None:
        members = {f"s1r{at}": f"127.0.0.1:{5005 + at}" for at in places}
        roster = ClusterConfiguration(
            members, (), max(*places, 2) + 1, self.files.index + 1
        )
        self.files.append(msgspec.json.encode(roster))

    def recover(self, source: str | None = None, confirmed: bool = True) -> str:
        lines = recover.run(
            self.configuration,
            GROUP,
            source,
            lambda: confirmed,
            lambda _: None,
            NOW_MS,
        )
        return "\n".join(lines)

    def roster(self, name: str) -> ClusterConfiguration:
        with closing(sqlite.connect(self.data / f"{name}.db")) as connection:
            return latest_configuration(connection.cursor())

    def check_report(self) -> str:
        report = check.run(self.configuration, lambda _: None)
        text = "\n".join(report.lines())
        self.assertTrue(report.clean, text)
        return text


class ChoiceTests(FilesCase):
    """Choosing the file to recover from. s1r2 has the newest log, s1r0 the oldest."""

    def setUp(self) -> None:
        super().setUp()
        self.upgrade()
        self.stop(*GROUP.names)

    def test_newest(self) -> None:
        """The newest log is chosen, a private copy is kept, and the rest become
        learners.
        """
        before = (self.data / "s1r2.db").read_bytes()
        self.assertIn("start their replicas instead", self.recover())
        self.assertEqual(self.roster("s1r2").learners, ("s1r0", "s1r1"))
        kept = self.data / "s1r2.db.before-recovery-1"
        self.assertEqual((kept.read_bytes(), kept.stat().st_mode & 0o77), (before, 0))
        self.assertIn("s1r0: the file is from before a recovery", self.check_report())

    def test_damaged(self) -> None:
        (self.data / "s1r0.db").write_text("no database")
        with closing(sqlite.connect(self.data / "s1r2.db")) as connection, connection:
            connection.execute("UPDATE log SET checksum = 1 WHERE idx = 2")
        with self.assertRaisesRegex(ToolError, "cannot be recovered from s1r2"):
            self.recover("s1r2")
        output = self.recover()
        self.assertIn("s1r2.db is newer, up to entry 5", output)
        self.assertIn("Writes that only s1r0, s1r2 held will be lost", output)
        self.assertEqual(self.roster("s1r1").voters, ("s1r1",))

    def test_new_file(self) -> None:
        path = self.data / "s1r0.db"
        path.unlink()
        file_owner = owner.Owner.of("demo", GROUP, "s1r0")
        new = Storage(path, InlineDisk(), machine_for("shard"), file_owner, bytes)
        done(new.open())
        done(new.close())
        with self.assertRaisesRegex(ToolError, "s1r0: name an intact file"):
            self.recover("s1r0")
        self.assertIn("s1r0: its database is new", self.recover())

    def test_set_aside(self) -> None:
        (self.data / "s1r2.db").rename(self.data / "s1r2.db.set-aside-1")
        (self.data / "s1r2.db").touch()
        self.assertIn("recovered from s1r2.db.set-aside-1", self.recover())
        self.assertEqual(self.roster("s1r2").voters, ("s1r2",))

    def test_set_aside_before_a_restore(self) -> None:
        """A quarantined file from before a restore is used only if named explicitly."""
        aside = self.data / "s1r2.db.set-aside-1"
        (self.data / "s1r2.db").rename(aside)
        with closing(sqlite.connect(aside)) as connection, connection:
            founders = {name: f"former {name}" for name in GROUP.names}
            owner.save(connection.cursor(), "file_id", founders["s1r2"])
            owner.save_founders(connection.cursor(), founders)
        output = self.recover()
        self.assertIn("recovered from s1r1.db,", output)
        self.assertIn(f"{aside.name} is left out", output)
        self.assertNotIn("is newer", output)
        self.assertIn(f"recovered from {aside.name}", self.recover(aside.name))

    def test_second_recovery_wins(self) -> None:
        """A second recovery gets a higher epoch even if the clock has not advanced."""
        self.recover()
        self.recover("s1r0")
        self.assertEqual(join_marker.read(self.data / "s1r0.db"), NOW_MS + 1)

    def test_refusals_change_nothing(self) -> None:
        before = {path: path.read_bytes() for path in self.data.glob("*.db")}
        with self.assertRaisesRegex(ToolError, "nothing was changed"):
            self.recover(confirmed=False)
        with self.assertRaisesRegex(ToolError, "--from it0"):
            self.recover("it0")
        lock = FileLock(self.data / "s1r1.db.lock")
        lock.acquire("pid 7")
        self.addCleanup(lock.release)
        with self.assertRaisesRegex(ToolError, r"in use \(pid 7\)"):
            self.recover()
        after = [path for path in self.data.iterdir() if path.suffix != ".lock"]
        self.assertEqual({path: path.read_bytes() for path in after}, before)

    def test_script_refuses_afterwards(self) -> None:
        self.recover()
        manual = (TOP / "docs/operator/repair.md").read_text("utf-8")
        (script,) = re.findall(r"(?ms)^ +```python\n(.*?)^ +```$", manual)
        repair = [sys.executable, "-c", textwrap.dedent(script), "s1r2.db", "s1r1.db"]
        ran = subprocess.run(repair, cwd=self.data, capture_output=True, check=False)
        self.assertIn(b"use cartnet recover", ran.stderr)


class MembersTests(FilesCase):
    def test_older_version(self) -> None:
        self.stop(*GROUP.names)
        with self.assertRaisesRegex(ToolError, "Repairing a stopped group"):
            self.recover()

    def test_missed_an_addition(self) -> None:
        """A missed member's name is not reused, and a removed member stays out."""
        self.upgrade()
        self.set_members(1, 2)
        self.stop("s1r0", "s1r1")
        self.set_members(1, 2, 3)
        self.stop("s1r2")
        self.recover("s1r1")
        roster = self.roster("s1r1")
        self.assertEqual((roster.learners, roster.places), (("s1r2", "s1r3"), 4))

    def test_check_counts_voters(self) -> None:
        """``check`` allows the files of removed replicas to lack committed entries."""
        self.upgrade()
        self.set_members(1, 2)
        self.set_members(2)
        self.stop(*GROUP.names)
        self.assertIn("3 files of 12", self.check_report())
