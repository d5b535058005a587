"""Scheduled backups: when they are made, which are deleted, and what is reported."""

import os
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast
from unittest.mock import patch

import msgspec
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import Clock
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.config.configuration import Backups, Configuration
from cartnet.ops.backups import schedule
from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.format import MISSING_PICTURES
from cartnet.replication.cluster.topology import Group
from cartnet.replication.replica.status import BackupStatus
from cartnet.supervisor.problems import find_problems
from cartnet.tools.backup.archive_file import create_archive
from tests.shop.memory import counting_bytes, memory_seams
from tests.supervisor.statuses import cluster
from tests.verification.offline.cluster_files import topology

HOUR = 3600
DAY = 24 * HOUR


class ScheduleTests(SynchronousTestCase):
    """Uses a fake backup command that writes only the groups' ids."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.clock = Clock()
        self.clock.advance(1_000 * DAY)
        self.environment = memory_seams(self.clock, counting_bytes())
        self.events: list[Any] = []
        self.ids = {group.name: f"first-{group.name}" for group in topology().groups}
        self.outcome: Deferred[Any] | None = None
        self.schedule = schedule.BackupSchedule(
            Configuration(topology(), backups=Backups(self.folder, 24, 2)),
            None,
            self.environment,
            Logger(observer=cast("Any", self.events.append)),
        )
        patched = patch.object(schedule, "getProcessOutputAndValue", self.run_command)
        patched.start()
        self.addCleanup(patched.stop)
        self.addCleanup(self.schedule.stop)
        self.task = self.schedule.leader_task()
        self.schedule.start(cast("Any", self))

    def call(self, *_: Any, **__: Any) -> Deferred[bytes]:
        """Stand in for the inventory's client."""
        return succeed(msgspec.json.encode({"feed": self.ids["it"], "parts": []}))

    def run_command(self, _: str, command: list[str], **__: Any) -> Deferred[Any]:
        self.assertIn("--with-credentials", command)
        outcome, self.outcome = self.outcome, None
        if outcome is not None:
            return outcome
        self.write(Path(command[-1]), self.environment.wall())
        return succeed((b"", b"", 0))

    def write(self, file: Path, at: float) -> Path:
        self.folder.mkdir(exist_ok=True)
        with create_archive(file) as archive:
            writer = BackupWriter(archive, credentials=True)
            for name, group_id in self.ids.items():
                group = Group(name, "shard", ())
                row = [1, group_id, 0, versions.NEWEST, 0]
                writer.write([("machine", [row])], group.kind)
                writer.end(group, 1, versions.NEWEST)
            writer.finish("demo", int(at))
        os.utime(file, (at, at))
        return file

    def write_dated(self, seconds_ahead: float) -> Path:
        at = self.environment.wall() + seconds_ahead
        name = f"cartnet-{datetime.fromtimestamp(at, UTC):%Y%m%d-%H%M%S}.backup"
        return self.write(self.folder / name, at)

    def files(self) -> list[Path]:
        return sorted(self.folder.glob("*"))

    def status(self) -> BackupStatus:
        status = self.schedule.status()
        assert status is not None
        return status

    def problems(self) -> list[str]:
        statuses = cluster(it0={"backups": self.status()})
        findings = find_problems(statuses, (), self.environment.wall())
        return [problem.text for problem in findings.problems]

    def pass_days(self, days: int) -> None:
        self.clock.pump([float(HOUR)] * 24 * days)

    def test_each_day(self) -> None:
        """One backup is made per day across leaders, and old ones are deleted."""
        self.task.on_elected()
        [first] = self.files()
        self.task.on_step_down()
        self.task.on_elected()
        self.assertEqual(self.files(), [first])

        self.pass_days(3)

        self.assertEqual(len(self.files()), 2)
        self.assertFalse(first.exists())
        self.assertEqual(self.status().last_good_file, str(self.files()[-1]))
        self.assertEqual(self.status().warnings, ())

    def test_backup_that_does_not_fit_is_retried_later(self) -> None:
        self.outcome = succeed((b"", b"cartnet: /b needs 5 MB more free space", 1))
        self.task.on_elected()

        self.clock.pump([schedule.CHECK_SECONDS] * (schedule.NO_ROOM_CHECKS - 1))
        self.assertIn("/b needs 5 MB", self.problems()[0])
        self.clock.advance(schedule.CHECK_SECONDS)

        self.assertEqual((len(self.files()), self.problems()), (1, []))

    def test_follower(self) -> None:
        """A follower's process makes no backups, but reports the existing ones."""
        old = self.write_dated(-3 * DAY)

        self.pass_days(1)

        self.assertEqual(self.files(), [old])
        self.assertEqual(self.status().last_good_at, old.stat().st_mtime)

    def test_first_backup(self) -> None:
        """The lack of a backup is a problem only if the first one takes too long."""
        self.outcome = Deferred()
        self.task.on_elected()
        self.assertEqual(self.problems(), [])

        self.clock.advance(schedule.FIRST_BACKUP_SECONDS)

        self.assertEqual(self.problems(), ["There is no good backup yet."])

    def test_first_backup_was_due_before_a_restart(self) -> None:
        self.outcome = Deferred()
        self.task.on_elected()
        due_at = self.environment.wall() - schedule.FIRST_BACKUP_SECONDS

        statuses = [self.schedule.status(due_at + late) for late in (1, 0)]

        self.assertEqual([s and s.is_starting for s in statuses], [True, False])

    def test_handover_within_the_process(self) -> None:
        """Backups continue if the old leader steps down after the new one starts."""
        self.task.on_elected()
        self.schedule.leader_task().on_elected()
        self.task.on_step_down()

        self.pass_days(1)

        self.assertEqual(len(self.files()), 2)

    def test_failure(self) -> None:
        """A failure is logged and reported until the next attempt succeeds."""
        self.outcome = succeed((b"", b"cartnet: waiting\ncartnet: disk full\n", 1))
        self.task.on_elected()
        self.assertEqual(self.events[-1]["why"], "disk full")
        self.assertEqual(self.status().failure, "disk full")
        self.assertIn("disk full", self.problems()[0])

        self.clock.advance(schedule.CHECK_SECONDS)

        self.assertEqual((len(self.files()), self.status().failure), (1, None))

    def test_killed(self) -> None:
        """A command that is killed does not end the schedule."""
        self.outcome = fail(Failure(cast("Any", (b"", b"", 9))))
        self.task.on_elected()
        self.assertIn("killed by signal 9", str(self.status().failure))

        self.clock.advance(schedule.CHECK_SECONDS)

        self.assertEqual(len(self.files()), 1)

    def test_missing_pictures(self) -> None:
        """The command's warning about missing pictures reaches the status."""
        warning = f"{MISSING_PICTURES} that are in use"
        errors = f"cartnet: waiting for it\ncartnet: {warning}\n".encode()
        self.outcome = succeed((b"", errors, 0))
        self.task.on_elected()
        self.assertEqual(self.status().warnings, (warning,))

        self.clock.advance(schedule.CHECK_SECONDS)

        self.assertEqual(self.status().warnings, ())

    def test_unusable_folder(self) -> None:
        self.folder.write_text("a file")

        self.task.on_elected()

        self.assertEqual(self.status().failure, f"{self.folder}: Not a directory")

    def test_future_file(self) -> None:
        """A file dated in the future neither stops backups nor counts for ``keep``."""
        future = self.write_dated(400 * DAY)

        self.task.on_elected()
        self.pass_days(3)

        self.assertEqual(len(self.files()), 3)
        self.assertEqual(self.status().last_good_at, self.environment.wall())
        [warning] = self.status().warnings
        self.assertRegex(warning, f"^{future.name} .* dated in the future")

    def test_future_modification_time(self) -> None:
        """A modification time in the future does not make an old backup look new."""
        old = self.write_dated(-2 * DAY)
        os.utime(old, (0, self.environment.wall() + 400 * DAY))

        self.task.on_elected()

        self.assertEqual(len(self.files()), 2)

    def test_lagging_file_server(self) -> None:
        """An old modification time does not make a new backup look due."""
        new = self.write_dated(-60)
        os.utime(new, (0, self.environment.wall() - 2 * DAY))

        self.task.on_elected()

        self.assertEqual(self.files(), [new])

    def test_lost_data(self) -> None:
        """Backups made after any group lost its data never displace the older ones."""
        self.task.on_elected()
        for lost in (["s1"], list(self.ids)):
            self.pass_days(3)
            before = self.files()
            self.ids |= {name: f"{self.ids[name]}-anew" for name in lost}

            self.pass_days(5)

            self.assertEqual(self.files()[:-2], before)
            self.assertRegex(self.status().warnings[0], "loss of the shop's data")

    def test_added_and_lost_shard(self) -> None:
        """Backups without an added shard are pruned, but not those with a lost one."""
        self.task.on_elected()
        self.pass_days(3)
        self.ids["s3"] = "added"
        self.pass_days(3)
        before = self.files()
        self.assertEqual((len(before), self.status().warnings), (2, ()))

        del self.ids["s3"]
        self.pass_days(3)

        self.assertEqual(self.files()[:-2], before)

    def test_data_returns(self) -> None:
        """A backup of the empty shop is not the real shop's last good backup."""
        real, ids = self.write_dated(-HOUR), self.ids
        self.ids = dict.fromkeys(ids, "empty")
        self.task.on_elected()
        self.ids = ids

        self.clock.advance(schedule.CHECK_SECONDS)

        self.assertEqual(len(self.files()), 2)
        self.assertEqual(self.status().last_good_file, str(real))

    def test_other_files(self) -> None:
        """Damaged backups and files with other names are kept and never count."""
        damaged = self.write_dated(-HOUR)
        damaged.write_bytes(damaged.read_bytes()[:-40])
        manual = self.write(self.folder / "cartnet-0-manual.backup", 0)

        self.task.on_elected()
        self.pass_days(3)

        self.assertEqual(self.files()[:2], [manual, damaged])
        self.assertEqual(len(self.files()), 4)
        [warning] = self.status().warnings
        self.assertRegex(warning, f"^{damaged.name} .* damaged")

    def test_abandoned_file(self) -> None:
        """A half-written file left by a killed command is eventually deleted."""
        part = self.write(self.folder / ".cartnet-19700101-000000.backup.part", 0)

        self.task.on_elected()

        self.assertFalse(part.exists())
