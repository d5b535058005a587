"""Tests of schema migrations, through the log and through snapshots."""

from pathlib import Path
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.objects.layout import TABLES
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import Entry, HardState
from cartnet.replication.storage import digest, owner, schema
from cartnet.replication.storage.storage import (
    RecoveredState,
    Storage,
    Write,
    WriteResult,
)
from cartnet.shop.accounts.commands import CreateAccount, OpenSession
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import BeginCheckout
from tests.replication.storage.doubles import InlineDisk, entry, read_flushed, storage


def upgrade_command(version: int) -> bytes:
    return b'{"upgrade":%d}' % version


UPGRADE = upgrade_command(versions.NEWEST)
SHOPPING: tuple[Command, ...] = (
    InitGroup("feed"),
    CreateAccount("ada", "hash", None),
    OpenSession("ada", "hash", "session"),
    AddToCart("session", None, "A", 1),
)


def commands(*values: Command, first: int = 1) -> tuple[Entry, ...]:
    encoded = [
        msgspec.json.encode(TimestampedCommand(7, command)) for command in values
    ]
    return tuple(entry(at, 1, line) for at, line in enumerate(encoded, first))


def rows(table: str) -> Any:
    def query(cursor: Cursor) -> list[Any]:
        cursor.execute(f"SELECT * FROM {table}")
        return cursor.fetchall()

    return query


def version(cursor: Cursor) -> int:
    return group.version(Tables(cursor))


class MigrationTests(SynchronousTestCase):
    """A shard replica before and after a migration."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.store, self.recovered = self.opened("s1r0")

    def opened(self, name: str) -> tuple[Storage, RecoveredState]:
        store = storage(self.folder / f"{name}.db", InlineDisk(), machine_for("shard"))
        recovered = self.successResultOf(store.open())
        self.addCleanup(store.close)
        return store, recovered

    def apply(self, *entries: Entry, store: Storage | None = None) -> WriteResult:
        write = Write(HardState(1), entries, entries[-1].index, flush=True)
        return self.successResultOf((store or self.store).write(write))

    def read(self, query: Any, store: Storage | None = None) -> Any:
        return self.successResultOf(read_flushed(store or self.store, query))

    def assert_intact(self, store: Storage | None = None) -> None:
        """Assert that a scrub finds the tables equal to their digest."""
        found = self.successResultOf((store or self.store).scans.scrub())
        self.assertIsNone(found.difference)

    def order(self, index: int) -> None:
        """Begin an order that sets a column added by a migration."""
        self.apply(*commands(BeginCheckout("session", None, None, 1), first=index))

    def test_new_database_has_the_first_schema(self) -> None:
        self.assertEqual(self.recovered.version, versions.FIRST)
        self.assertEqual(self.read(rows("machine")), [(1, None, 0)])

    def test_migration_adds_columns_that_the_digest_covers(self) -> None:
        self.apply(*commands(*SHOPPING))
        written = self.apply(entry(5, 1, UPGRADE))
        self.assertEqual(written.version, versions.NEWEST)
        self.assert_intact()

        self.order(6)

        (order,) = self.read(rows("orders"))
        self.assertEqual(order[:8], (6, "feed-6", "ada", None, None, None, None, 1))
        self.assert_intact()

    def test_repeated_migration_changes_nothing(self) -> None:
        self.apply(*commands(*SHOPPING), entry(5, 1, UPGRADE))
        before = self.read(digest.digest_at)[1]

        self.apply(entry(6, 1, UPGRADE))

        self.assertEqual(self.read(digest.digest_at), (6, before))

    def test_added_columns_do_not_change_row_hashes(self) -> None:
        self.apply(*commands(*SHOPPING, BeginCheckout("session", None, None)))
        orders = self.read(rows("orders"))
        self.apply(entry(6, 1, UPGRADE))

        (row,) = self.read(rows("orders"))
        added = TABLES["orders"].columns[len(orders[0]) :]
        self.assertEqual(row, (*orders[0], *(column.default for column in added)))
        old, new = (("orders", *each) for each in (orders[0], row))
        self.assertEqual(digest.row_hash(old), digest.row_hash(new))
        changed = (*old, 0, *new[len(old) + 1 :])
        self.assertNotEqual(
            digest.row_hash(new), digest.row_hash(changed), "0 is a value"
        )

    def test_stepwise_and_direct_migration_agree(self) -> None:
        steps = range(versions.FIRST + 1, versions.NEWEST + 1)
        other, _ = self.opened("other")
        self.apply(*commands(*SHOPPING))
        self.apply(*commands(*SHOPPING), store=other)
        for index, step in enumerate(steps, len(SHOPPING) + 1):
            whole = versions.NEWEST if step == steps[-1] else versions.FIRST
            self.apply(entry(index, 1, upgrade_command(whole)))
            self.apply(entry(index, 1, upgrade_command(step)), store=other)

        self.assertEqual(
            self.read(digest.digest_at), self.read(digest.digest_at, other)
        )
        self.assertEqual(self.read(columns), self.read(columns, other))

    def test_migrated_database_reopens(self) -> None:
        self.apply(*commands(*SHOPPING), entry(5, 1, UPGRADE))
        self.order(6)
        self.successResultOf(self.store.close())

        self.store, recovered = self.opened("s1r0")

        self.assertEqual(recovered.version, versions.NEWEST)
        self.assert_intact()

    def test_snapshot_migrates_a_lagging_replica(self) -> None:
        self.apply(*commands(*SHOPPING), entry(5, 1, UPGRADE))
        self.order(6)
        copy = self.successResultOf(self.store.scans.snapshot())
        self.addCleanup(copy.close)
        lagging, _ = self.opened("lagging")
        self.apply(*commands(*SHOPPING[:2]), store=lagging)

        for part in range(copy.parts):
            self.successResultOf(lagging.stage(part, copy.part(part)))
        installed = lagging.install(
            copy.last_index, copy.last_term, {}, copy.digest, copy.version
        )

        self.assertTrue(self.successResultOf(installed))
        for table in ("machine", "orders", "accounts"):
            self.assertEqual(self.read(rows(table), lagging), self.read(rows(table)))
        self.assertEqual(self.read(version, lagging), versions.NEWEST)
        self.assert_intact(lagging)
        self.successResultOf(lagging.close())
        self.opened("lagging")

    def test_columns_match_the_struct_fields_in_order(self) -> None:
        self.apply(entry(1, 1, UPGRADE))

        found = self.read(columns)
        expected = {
            name: [each.name for each in TABLES[name].columns] for name in found
        }
        self.assertEqual(found, expected)


def columns(cursor: Cursor) -> dict[str, list[str]]:
    """Return the column names of each state table."""
    found = {}
    for table in schema.machine_tables(cursor):
        cursor.execute(f"PRAGMA table_info({table})")
        found[table] = [row[1] for row in cursor.fetchall()]
    return found


class FormatTests(SynchronousTestCase):
    def test_opening_an_older_file_updates_only_its_format(self) -> None:
        path = Path(self.mktemp())
        store = storage(path, InlineDisk())
        self.successResultOf(store.open())
        save = store.write(Write(HardState(1), (entry(1),), 1))
        self.successResultOf(save)
        before = self.successResultOf(read_flushed(store, rows("till")))
        self.successResultOf(store.close())
        worker = InlineDisk().open(path, read_only=False)
        self.addCleanup(worker.close)

        def age(connection: Any) -> None:
            cursor = connection.cursor()
            owner.save(cursor, "format", str(versions.FIRST))
            owner.save(cursor, "release", "")

        self.successResultOf(worker.run(age))

        again = storage(path, InlineDisk())
        self.successResultOf(again.open())
        self.addCleanup(again.close)

        meta = self.successResultOf(read_flushed(again, owner.read))
        self.assertEqual(
            (meta["format"], meta["release"]), (str(versions.NEWEST), __version__)
        )
        self.assertEqual(
            self.successResultOf(read_flushed(again, rows("till"))), before
        )
