"""Tests for writing a backup and restoring it."""

import os
import zipfile
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import pytest
from twisted.internet.task import Clock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.completeness import groups_in_copy_order
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Group
from cartnet.replication.replica.backup_source import (
    COPY_DONE_SECONDS,
    COPY_IDLE_SECONDS_MAX,
    BackupSource,
)
from cartnet.replication.storage import join_marker
from cartnet.shop.checkout.commands import Restock
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.pictures.names import stem_of
from cartnet.tools.backup import backup
from cartnet.tools.backup.archive_file import create_archive
from cartnet.tools.backup.picture_sources import replica_folders
from cartnet.tools.backup.restore import restore
from cartnet.verification.offline import check
from tests.replication.storage.doubles import sqlite
from tests.tools.backup.shops import NOW, elsewhere
from tests.verification.offline.cluster_files import ClusterFiles, topology

pytestmark = pytest.mark.full


class RestoreTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        data = self.folder / "here"
        data.mkdir(parents=True)
        self.files = ClusterFiles(data)
        self.addCleanup(self.files.close)
        self.backup = self.folder / "shop.backup"
        self.target = Configuration(elsewhere(), data=self.folder / "there")
        self.target.data.mkdir()

    def back_up(
        self, *, credentials: bool = True, shops: bool = False, epoch: int = 0
    ) -> None:
        """Write a backup. With ``shops``, Ann orders after her shard is copied."""
        with create_archive(self.backup) as archive:
            writer = BackupWriter(archive, credentials=credentials)
            writer.epoch = epoch
            for group in groups_in_copy_order(topology()):
                if shops and group.kind == "inventory":
                    self.files.checkout("ann", "s1", "later")
                self.copy(group, writer)
            writer.finish("demo", NOW)

    def copy(self, group: Group, writer: BackupWriter) -> None:
        """Copy a group's tables in the same way as its leader serves them."""
        storage = self.files.groups[group.name].storages[group.names[0]]
        copies = BackupSource(storage, Clock(), Failure.raiseException)
        taken = copies.take("mine").taken
        assert taken is not None
        for part in range(taken.parts):
            rows = msgspec.json.decode(copies.read("mine", part).rows)
            writer.write(rows, group.kind)
        writer.end(group, taken.index, taken.version, taken.digest)
        copies.stop()

    def restore(self, later: int = 60) -> str:
        return restore(
            self.target, self.backup, lambda step: None, os.urandom, NOW + later
        )

    def rows(self, replica: str, query: str) -> list[Any]:
        with closing(sqlite.connect(self.target.data / f"{replica}.db")) as file:
            return file.execute(query).fetchall()

    def restore_error(self) -> str:
        with self.assertRaises(ToolError) as caught:
            self.restore()
        self.assertEqual(list(self.target.data.glob("*.db")), [])
        return str(caught.exception)

    @pytest.mark.standard
    def test_whole(self) -> None:
        """A restore has all the data, decides pending orders and passes ``check``."""
        self.back_up()

        output = self.restore()

        self.assertRegex(
            output,
            "^3 users, 3 items, 7 orders\nUnpaid .*\nOrder numbers continue at .*"
            "\nEverybody .* Guests cannot",
        )
        self.assertIn("reset-operator-password", output)
        report = check.run(self.target, lambda step: None)
        self.assertTrue(report.clean, "\n".join(report.lines()))
        self.assertIn("7 orders placed and 0 pending", "\n".join(report.lines()))
        hashes = self.rows("s1r0", "SELECT DISTINCT password_hash FROM accounts")
        self.assertEqual(hashes, [("$argon2id$hash",)])
        self.assertEqual(self.rows("s1r0", "SELECT * FROM sessions"), [])

    @pytest.mark.standard
    def test_order_during_backup_is_undone(self) -> None:
        """An order that only the inventory's copy knows of is undone."""
        self.back_up(shops=True)

        self.assertIn("7 orders", self.restore())

        report = check.run(self.target, lambda step: None)
        self.assertTrue(report.clean, "\n".join(report.lines()))
        ((stock,),) = self.rows("it0", "SELECT stock FROM items WHERE item = 'A'")
        self.assertEqual(stock, 100 - 7 * 2)

    def test_events_of_the_last_moment(self) -> None:
        """Events that the inventory had not yet been told of reach the order feed."""
        for group in self.files.groups.values():
            group.append(b'{"upgrade":5}')
        for _ in range(3):
            self.files.checkout("ann", "s1", None)
        self.files.groups["it"].propose(AssignOffsets("id-of-s1", 1))
        self.back_up()
        self.restore()

        places = self.rows("it0", "SELECT event, count FROM places ORDER BY place")
        self.assertEqual(sum(count for _, count in places), places[-1][0])
        ((events,),) = self.rows("s1r0", "SELECT MAX(number) FROM order_events")
        self.assertEqual(places[-1][0], events)
        report = check.run(self.target, lambda step: None)
        self.assertTrue(report.clean, "\n".join(report.lines()))

    def test_identifiers_are_not_reused(self) -> None:
        """The feed gets a new name and order numbers skip ahead, so none is reused."""
        self.back_up()
        self.restore()

        ((feed,),) = self.rows("it0", "SELECT group_id FROM machine")
        self.assertRegex(feed, "^id-of-it_[0-9a-f]{16}$")
        ((shard,),) = self.rows("s1r0", "SELECT group_id FROM machine")
        self.assertEqual(shard, "id-of-s1")
        ((numbers,),) = self.rows("it0", "SELECT numbers FROM order_counts")
        self.assertGreater(numbers, 1_000)

    def test_twice(self) -> None:
        """A second restore does not reuse the ids that followed the first one."""
        self.back_up()
        names = []
        for later in (60, 120):
            self.target = replace(self.target, data=self.folder / str(later))
            self.restore(later)
            ((index,),) = self.rows("s1r0", "SELECT applied_index FROM hard_state")
            ((number,),) = self.rows("it0", "SELECT numbers FROM order_counts")
            names.append((index, number))

        self.assertGreater(names[1][0], names[0][0] + 60 * 10_000)
        self.assertGreater(names[1][1], names[0][1] + 60)

    def test_twice_soon_after_an_earlier_restore(self) -> None:
        """Restores differ even if the backup's log index is as high as the clock's."""
        self.back_up()
        self.restore(60)
        self.backup.unlink()
        backup.run(self.target, self.backup, print, print, credentials=True, files=True)
        indexes = []
        for later in (120, 180):
            self.target = replace(self.target, data=self.folder / str(later))
            self.restore(later)
            indexes += self.rows("s1r0", "SELECT applied_index FROM hard_state")[0]

        self.assertGreater(indexes[1], indexes[0] + 60 * 10_000)

    def epoch(self) -> int:
        """Return the epoch that all restored files have."""
        query = "SELECT value FROM meta WHERE key = 'epoch'"
        names = self.target.topology.names
        ((epoch,),) = {row for name in names for row in self.rows(name, query)}
        return int(epoch)

    def test_epoch_is_the_time(self) -> None:
        """The epoch is the current time, so a later restore or recovery outranks it."""
        self.back_up()
        self.assertNotIn("clock", self.restore(later=60))
        self.assertEqual(self.epoch() // 1000, NOW + 60)

    def test_epoch_exceeds_that_of_the_backup(self) -> None:
        """The epoch exceeds the backup's, even if that came from a fast clock."""
        self.back_up(epoch=2_000 * NOW)
        self.restore()
        self.assertGreater(self.epoch(), 2_000 * NOW)

    def test_epoch_exceeds_former_marks(self) -> None:
        """The epoch exceeds that of any join marker left in the data folder."""
        self.back_up()
        join_marker.write(self.target.data / "s1r3.db", 2_000 * NOW)
        self.restore()
        self.assertGreater(self.epoch(), 2_000 * NOW)

    def test_clock_behind_the_backup(self) -> None:
        self.back_up()
        self.assertIn("dated later than this host's clock", self.restore(later=-3600))

    def test_number_of_a_pending_order(self) -> None:
        """A pending order is numbered after the gap, since its number may be taken."""
        self.back_up()
        self.restore()

        ((first,),) = self.rows("it0", "SELECT MIN(number) FROM takings")
        self.assertGreater(first, 1_000)

    def test_lost_cancellation(self) -> None:
        """The report names an order that only the inventory knew to be cancelled."""
        inventory = self.files.groups["it"]
        inventory.append(b'{"upgrade":5}')
        with closing(sqlite.connect(self.folder / "here" / "it0.db")) as file:
            order = file.execute("SELECT group_id, order_index FROM takings").fetchone()
        inventory.propose(Restock(*order))
        self.back_up()

        self.assertIn(f"order {order[0]}-{order[1]} is cancelled again", self.restore())

    def test_without_credentials(self) -> None:
        """A backup without credentials has no hashes, and the restore says so."""
        self.back_up(credentials=False)

        with zipfile.ZipFile(self.backup) as archive:
            for name in archive.namelist():
                self.assertNotIn(b"$argon2id", archive.read(name))
        self.assertIn("every customer has to ask for a new one", self.restore())

    def test_pictures(self) -> None:
        """Uploaded pictures are restored."""
        data = b"\x89PNG\r\n\x1a\n and so on"
        name = f"{stem_of(data)}.png"
        with create_archive(self.backup) as archive:
            writer = BackupWriter(archive, credentials=True)
            for group in groups_in_copy_order(topology()):
                self.copy(group, writer)
            writer.write_picture(name, data)
            writer.finish("demo", NOW)

        self.restore()

        for folder in replica_folders(self.target):
            self.assertEqual(folder.read(name), data)

    @pytest.mark.standard
    def test_damaged(self) -> None:
        """A flipped bit in any archive member is detected, and so is truncation."""
        self.back_up()
        whole = self.backup.read_bytes()
        with zipfile.ZipFile(self.backup) as archive:
            parts = archive.infolist()
        for part in parts:
            begins = part.header_offset + 30 + len(part.filename)
            at = begins + part.compress_size // 2
            damaged = whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1 :]
            self.backup.write_bytes(damaged)
            self.assertIn("damaged", self.restore_error(), part)
        self.backup.write_bytes(whole[: len(whole) // 2])
        self.assertIn("is not a backup", self.restore_error())

    @pytest.mark.standard
    def test_nothing_is_overwritten(self) -> None:
        """Neither an existing shop nor an existing backup is overwritten."""
        self.back_up()
        self.restore()
        with self.assertRaisesRegex(ToolError, "will not be overwritten.* --replace"):
            self.restore()
        with self.assertRaisesRegex(ToolError, "will not be overwritten"):
            self.back_up()


class CopiesTests(SynchronousTestCase):
    """A leader keeps one copy at a time, for as long as it is being read."""

    def setUp(self) -> None:
        data = Path(self.mktemp())
        data.mkdir()
        files = ClusterFiles(data)
        self.addCleanup(files.close)
        self.clock = Clock()
        self.copies = BackupSource(
            files.groups["s1"].storages["s1r0"], self.clock, Failure.raiseException
        )
        self.copies.take("one")

    def test_one_after_the_other(self) -> None:
        """A second copy is rejected until the first has been read."""
        self.assertRaises(ApiError, self.copies.take, "two")
        self.copies.read("one", 0)
        self.clock.advance(COPY_DONE_SECONDS)

        self.copies.take("two")
        self.copies.read("two", 0)
        self.copies.stop()

    def test_forgotten(self) -> None:
        """A copy that is not read for too long is discarded."""
        self.clock.advance(COPY_IDLE_SECONDS_MAX - 1)
        self.copies.take("one")
        self.clock.advance(COPY_IDLE_SECONDS_MAX)

        self.assertRaises(ApiError, self.copies.read, "one", 0)
        self.assertEqual(self.clock.getDelayedCalls(), [])
