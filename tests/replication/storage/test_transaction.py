"""Tests that writes are atomic, and of how entries are applied and recovered."""

import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import APPLY_ENTRIES_MAX
from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.replication.raft.messages import HardState, Incarnation
from cartnet.replication.storage import digest, journal
from cartnet.replication.storage.storage import (
    Damaged,
    Fenced,
    RecoveredState,
    Storage,
    Write,
)
from cartnet.replication.storage.transaction import WriterState
from cartnet.shop.accounts.commands import AssignShard
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import OrderRow
from tests.replication.storage.doubles import (
    InlineDisk,
    Till,
    entry,
    numbered,
    read_flushed,
    sqlite,
    storage,
    till,
)
from tests.replication.storage.power_failures import (
    FailingConnection,
    PowerFailure,
    StorageCase,
)


class AtomicityTests(StorageCase):
    BEFORE = Write(HardState(1, "s1r0"), numbered(1, 6), commit_index=2, flush=True)
    CUT = Write(
        HardState(3, "s1r1"),
        numbered(5, 8, term=3),
        commit_index=7,
        founders={"s1r0": "aa"},
        flush=True,
    )

    def contents(self, path: Path) -> tuple[Any, ...]:
        store, recovered = self.opened(path)
        # Ignore the start count, which every opening increments.
        recovered = replace(recovered, starts=0)
        found = (recovered, self.successResultOf(read_flushed(store, till)))
        self.close(store)
        return found

    def cut_at(self, step: int, path: Path) -> FailingConnection:
        """Perform a write that fails at ``step``, as if the process had died."""
        cuts: list[FailingConnection] = []

        def wrap(connection: Any) -> FailingConnection:
            cuts.append(FailingConnection(connection))
            return cuts[0]

        store = storage(path, InlineDisk(wrap))
        self.successResultOf(store.open())
        cuts[0].steps, cuts[0].cut_at, cuts[0].committing = 0, step, False
        written = store.write(self.CUT)
        if cuts[0].dead:
            self.failureResultOf(written, PowerFailure)
            # No write may follow a failed transaction.
            self.failureResultOf(store.write(Write()), Fenced)
        else:
            self.assertEqual(self.successResultOf(written).applied_index, 7)
            cuts[0].cut_at = -1
        self.close(store)
        return cuts[0]

    def test_write_is_atomic_at_every_statement(self) -> None:
        store, _ = self.opened()
        self.successResultOf(store.write(self.BEFORE))
        self.close(store)
        copy = self.folder / "copy.db"
        before = self.contents(self.path)
        self.assertEqual(before[1], (1 + 2, 2))
        after = None
        seen = []

        for step in range(1000):
            shutil.copy(self.path, copy)
            cut = self.cut_at(step, copy)
            found = self.contents(copy)
            if not cut.dead or cut.committing:
                after = after or found
                self.assertEqual(found, after)
            else:
                self.assertEqual(found, before)
            seen.append((cut.dead, cut.committing))
            if not cut.dead:
                break

        assert after is not None
        self.assertEqual(after[1], (1 + 2 + 3 + 4 + 5 + 6 + 7, 7))
        self.assertEqual(after[0].hard_state, HardState(3, "s1r1"))
        self.assertEqual(after[0].founders, {"s1r0": "aa"})
        self.assertEqual(after[0].term_runs, ((1, 1), (5, 3)))
        # Many steps failed, the last of them after COMMIT, and the final run completed.
        self.assertGreater(len(seen), 30)
        self.assertEqual(seen[-2:], [(True, True), (False, True)])

    @pytest.mark.standard
    def test_retried_write_takes_effect_once(self) -> None:
        for step in range(1000):
            path = self.folder / f"{step}.db"
            store, _ = self.opened(path)
            self.successResultOf(store.write(self.BEFORE))
            self.close(store)
            cut = self.cut_at(step, path)

            store, recovered = self.opened(path)
            if recovered.commit_index < 7:
                self.successResultOf(store.write(self.CUT))

            self.assertEqual(self.successResultOf(read_flushed(store, till)), (28, 7))
            self.close(store)
            if not cut.dead:
                return
        self.fail("the Write never ended")


class ApplyTests(StorageCase):
    def test_a_restart_applies_nothing_twice(self) -> None:
        """An old commit index after a restart applies nothing again."""
        store, _ = self.opened()
        self.successResultOf(store.write(Write(HardState(1), numbered(1, 3), 3)))

        for _ in range(3):
            store, recovered = self.reopened(store)
            written = self.successResultOf(store.write(Write(commit_index=3)))
            self.assertEqual(written.answers, ())
            self.assertEqual(recovered.applied_index, 3)

        self.assertEqual(self.successResultOf(read_flushed(store, till)), (6, 3))
        self.close(store)

    def test_tables_change_only_on_a_flush(self) -> None:
        store, _ = self.opened()
        self.successResultOf(store.write(Write(None, numbered(1, 3), 3)))

        self.assertEqual(self.successResultOf(store.read(till)), (0, 0))
        self.assertFalse(store.flushed)

        self.assertEqual(self.successResultOf(read_flushed(store, till)), (6, 3))
        self.assertTrue(store.flushed)
        self.close(store)

    def test_each_entry_returns_its_result_in_order(self) -> None:
        store, _ = self.opened()
        entries = (entry(1, 1, b"null"), entry(2, 1, b"5"), entry(3, 2, b"6"))

        written = self.successResultOf(store.write(Write(None, entries, 3)))

        results = [
            (a.index, a.term, getattr(a.answer, "shard", None)) for a in written.answers
        ]
        self.assertEqual(results, [(1, 1, None), (2, 1, "2:5"), (3, 2, "3:6")])
        self.assertEqual(written.applied_index, 3)
        self.assertEqual(self.successResultOf(read_flushed(store, till)), (11, 2))
        self.close(store)

    def test_a_long_backlog_is_applied_in_parts(self) -> None:
        """One transaction applies a bounded batch, and the next one continues."""
        store, _ = self.opened()
        count = 2 * APPLY_ENTRIES_MAX + 5
        first = self.successResultOf(
            store.write(Write(HardState(1), numbered(1, count), count))
        )
        store, recovered = self.reopened(store)
        self.assertEqual(recovered.commit_index, count)

        more = Write(commit_index=count, sync=False)
        rest = [self.successResultOf(store.write(more)) for _ in range(3)]

        self.assertEqual(first.applied_index, APPLY_ENTRIES_MAX)
        self.assertEqual(
            [len(part.answers) for part in rest], [APPLY_ENTRIES_MAX, 5, 0]
        )
        self.assertEqual(
            self.successResultOf(read_flushed(store, till)),
            (count * (count + 1) // 2, count),
        )
        self.close(store)

    def test_only_a_write_with_a_commit_index_applies_entries(self) -> None:
        """The caller of any other write would drop the results and admissions."""
        store, _ = self.opened()
        count = APPLY_ENTRIES_MAX + 5
        self.successResultOf(store.write(Write(None, numbered(1, count), count)))

        for other in (
            Write(founders={"s1r0": "07" * 16}),
            Write(lives={"s1r1": Incarnation("f1", 1, "now")}),
            Write(compact_through=3, flush=True),
        ):
            written = self.successResultOf(store.write(other))
            self.assertEqual(written.answers, ())
            self.assertEqual(written.applied_index, 0)

        rest = self.successResultOf(store.write(Write(commit_index=count)))
        self.assertEqual(len(rest.answers), 5)
        self.close(store)

    def test_half_an_entry_is_never_written(self) -> None:
        """Closing after an entry has raised does not flush its partial changes."""
        store, _ = self.opened()
        self.successResultOf(
            store.write(Write(HardState(1), numbered(1, 2), 1, flush=True))
        )
        whole = Till.apply
        self.patch(Till, "apply", lambda *arguments: whole(*arguments) and 1 / 0)
        self.assertRaises(ZeroDivisionError, store.apply, numbered(2, 2), 2)
        self.close(store)

        store, _ = self.opened()
        self.assertEqual(self.successResultOf(store.read(till)), (1, 1))
        self.close(store)

    def test_older_format_keeps_its_digest_interval(self) -> None:
        """Otherwise older members would wait in vain for this one's digest."""
        store, _ = self.opened()
        written = self.successResultOf(
            store.write(Write(None, numbered(1, 1024), 1024))
        )
        self.assertEqual([index for index, _ in written.digests], [1024])
        self.close(store)

    def test_a_lower_commit_index_changes_nothing(self) -> None:
        store, _ = self.opened()
        self.successResultOf(store.write(Write(HardState(1), numbered(1, 3), 2)))

        self.successResultOf(store.write(Write(commit_index=1)))

        store, recovered = self.reopened(store)
        self.assertEqual((recovered.commit_index, recovered.applied_index), (2, 2))
        self.close(store)

    def test_a_damaged_entry_is_never_applied(self) -> None:
        """An entry that is damaged after its append fails the write, without effect."""
        store, _ = self.opened()
        self.successResultOf(store.write(Write(None, numbered(1, 3), 1)))
        self.successResultOf(
            store._workers._writer.run(  # type: ignore[union-attr]  # opened above
                lambda connection: connection.execute(
                    "UPDATE log SET command = X'39' WHERE idx = 3"
                )
            )
        )

        failure = self.failureResultOf(store.write(Write(commit_index=3)), Damaged)

        self.assertIn("log entry 3 does not match its checksum", str(failure.value))
        # Only the write reports the cause. A read could finish first, so it never
        # fires.
        self.assertNoResult(store.read_entries(1, 3, 1000))
        self.close(store)
        again = storage(self.path, InlineDisk())
        self.failureResultOf(again.open(), Damaged)
        self.close(again)

    def test_a_raising_machine_fails_the_write(self) -> None:
        """If the state machine raises, even the appended entries are rolled back."""
        store, _ = self.opened()

        failed = store.write(Write(None, (entry(1, 1, b"oops"),), 1))

        self.failureResultOf(failed, ValueError)
        store, recovered = self.reopened(store)
        self.assertEqual((recovered.last_index, recovered.applied_index), (0, 0))
        self.close(store)

    def test_a_full_disk_fails_the_write(self) -> None:
        """A write that fails on a full disk leaves the database as it was."""
        disk = InlineDisk()
        store = storage(self.path, disk)
        self.successResultOf(store.open())
        before = Write(HardState(1), numbered(1, 2), 2, flush=True)
        self.successResultOf(store.write(before))
        connection = disk.workers[0]._connection
        pages = connection.execute("PRAGMA page_count").fetchone()[0]
        connection.execute(f"PRAGMA max_page_count = {pages + 5}")

        failed = store.write(Write(None, (entry(3, 1, b"8" * 100_000),), 2))

        failure = self.failureResultOf(failed, sqlite.OperationalError)
        self.assertIn("full", str(failure.value))
        store, recovered = self.reopened(store)
        self.assertEqual((recovered.last_index, recovered.applied_index), (2, 2))
        self.assertEqual(self.successResultOf(read_flushed(store, till)), (3, 2))
        self.close(store)


class CachedApplyTests(StorageCase):
    """Applying entries from the cache, without a transaction."""

    def setUp(self) -> None:
        super().setUp()
        self.patch(digest, "DIGEST_ENTRIES", 5)
        commands: list[Command] = [InitGroup("g"), AssignShard("ada", "s1")]
        commands += [AssignShard("ada", f"s{n}") for n in range(4)]
        commands += [AssignShard("bob", "s2"), AssignShard("ada", "s3")]
        self.entries = tuple(
            entry(
                index,
                1,
                msgspec.json.encode(TimestampedCommand(1_800_000_000, command)),
            )
            for index, command in enumerate(commands, 1)
        )

    def store(self, name: str) -> Storage:
        store = storage(self.folder / name, InlineDisk(), machine_for("balancer"))
        self.successResultOf(store.open())
        return store

    def test_results_match_those_of_transactions(self) -> None:
        slow, quick = self.store("slow.db"), self.store("quick.db")
        expected = self.successResultOf(slow.write(Write(None, self.entries, 8)))
        first = self.successResultOf(quick.write(Write(None, self.entries[:2], 2)))
        other = Write(None, self.entries[2:])
        self.assertEqual(self.successResultOf(quick.write(other)).answers, ())

        answers = list(first.answers) + list(quick.apply(self.entries[2:], 8))

        self.assertEqual(answers[-1].index, 5)
        self.assertTrue(quick.is_digest_due)
        self.assertEqual(quick.apply(self.entries[5:], 8), ())
        self.assertFalse(quick.flushed)
        flushed = self.successResultOf(quick.flush())
        self.assertEqual(flushed.digests, expected.digests)
        self.assertTrue(quick.flushed)
        # Shard assignments leave the cache once they are flushed.
        self.assertEqual(quick.apply(self.entries[5:], 8), ())
        rest = self.successResultOf(quick.write(Write(commit_index=8)))
        self.assertEqual((*answers, *rest.answers), expected.answers)
        kept = [
            self.successResultOf(read_flushed(store, digest.digest_at))
            for store in (slow, quick)
        ]
        self.assertEqual(kept[0], kept[1])
        self.close(slow)
        self.close(quick)


class CachedReadTests(SynchronousTestCase):
    """Reading the writer's cache from another thread."""

    def setUp(self) -> None:
        connection = sqlite.connect(":memory:")
        self.addCleanup(connection.close)
        cursor = connection.cursor()
        create(cursor, (GroupRow, CartRow, OrderRow))
        self.writer = WriterState().begin(cursor)
        self.writer.tables.put(CartRow("ada", 3))

    def read_cached(self, query: Callable[[Tables], object]) -> object:
        return self.writer.read_cached(query)

    def test_unflushed_objects_are_visible(self) -> None:
        self.assertEqual(
            self.read_cached(lambda t: t.get(CartRow, "ada")), CartRow("ada", 3)
        )

    def test_cache_miss_or_search_raises(self) -> None:
        for query in (
            lambda t: t.get(CartRow, "bob"),
            lambda t: t.select(CartRow, "TRUE"),
            lambda t: t.select_flushed(CartRow, "TRUE"),
            orders.finished_index,
        ):
            self.assertRaises(NotInMemory, self.read_cached, query)

    def test_read_that_overlaps_an_entry_raises(self) -> None:
        self.writer.entries_begun += 1
        self.assertRaises(
            NotInMemory, self.read_cached, lambda t: t.get(CartRow, "ada")
        )
        self.writer.entries_done += 1

        def query(tables: Tables) -> None:
            self.writer.entries_begun += 1
            self.writer.entries_done += 1
            raise AssertionError

        self.assertRaises(NotInMemory, self.read_cached, query)


class SyncTests(StorageCase):
    def test_sync_is_switched_only_when_it_changes(self) -> None:
        """The ``synchronous`` pragma is set only when a write needs another level."""
        disk = InlineDisk()
        store = storage(self.path, disk)
        self.successResultOf(store.open())
        statements: list[str] = []
        connection = disk.workers[0]._connection
        connection.set_trace_callback(statements.append)
        levels = []

        for sync in (True, False, False, True):
            self.successResultOf(store.write(Write(sync=sync)))
            levels.append(connection.execute("PRAGMA synchronous").fetchone()[0])

        self.assertEqual(levels, [2, 1, 1, 2])
        switches = [text for text in statements if "synchronous =" in text]
        self.assertEqual(len(switches), 2)
        # A simulated disk reads the flag from the job.
        self.assertEqual(
            [job.sync for job in disk.workers[0].jobs], [True, True, False, False, True]
        )
        self.close(store)

    def test_raft_state_cannot_be_written_without_a_sync(self) -> None:
        self.assertRaises(AssertionError, Write, None, numbered(1, 1), sync=False)
        self.assertRaises(AssertionError, Write, HardState(1), sync=False)
        self.assertRaises(AssertionError, Write, founders={}, sync=False)
        self.assertRaises(AssertionError, Write, lives={}, sync=False)


class RecoveryTests(StorageCase):
    def test_new_database_has_only_its_owner_and_id(self) -> None:
        store, recovered = self.opened()

        self.assertEqual(
            recovered,
            RecoveredState(HardState(), 0, (), (), 0, 0, "07" * 16, {}, None),
        )
        self.close(store)

    def test_all_state_survives_a_restart(self) -> None:
        store, fresh = self.opened()
        founders = {"s1r0": "aa", "s1r1": "bb"}
        entries = (*numbered(1, 4), *numbered(5, 6, term=2))
        self.successResultOf(
            store.write(Write(HardState(2, "s1r1"), entries, 3, founders=founders))
        )
        lives = {"s1r1": Incarnation("bb", 4, "drawn")}
        self.successResultOf(store.write(Write(lives=lives)))

        store, recovered = self.reopened(store)

        self.assertEqual(
            recovered,
            RecoveredState(
                HardState(2, "s1r1"),
                6,
                ((1, 1), (5, 2)),
                entries,
                3,
                3,
                fresh.file_id,
                founders,
                None,
                starts=2,
                incarnations=lives,
            ),
        )
        found = self.successResultOf(store.read_entries(3, 5, 2))
        self.assertEqual(found, entries[2:4])
        self.close(store)

    def test_a_lost_end_of_the_log_is_noticed(self) -> None:
        """A database that lacks committed entries does not open, even if they are
        applied.
        """
        for count in (3, APPLY_ENTRIES_MAX + 1):
            path = self.path.with_name(f"of-{count}.db")
            store, _ = self.opened(path)
            self.successResultOf(store.write(Write(None, numbered(1, count), count)))
            self.close(store)
            connection = InlineDisk().open(path, read_only=False)._connection
            connection.execute("DELETE FROM log WHERE idx = ?", (count,))
            connection.close()

            again = storage(path, InlineDisk())

            failure = self.failureResultOf(again.open(), Damaged)
            self.assertIn("committed entries are missing", str(failure.value))
            self.close(again)

    def test_lower_term_is_an_assertion_error(self) -> None:
        store, _ = self.opened()
        self.successResultOf(store.write(Write(HardState(5))))

        self.failureResultOf(store.write(Write(HardState(4))), AssertionError)
        self.close(store)

    def test_the_journal_reads_without_a_storage(self) -> None:
        """Tools can read a stopped replica's database with the journal's functions."""
        store, _ = self.opened()
        self.successResultOf(store.write(Write(HardState(1), numbered(1, 2), 1)))
        self.close(store)
        connection = InlineDisk().open(self.path, read_only=True)._connection
        self.addCleanup(connection.close)

        state = journal.state(connection.cursor())

        self.assertEqual(state, journal.JournalState(HardState(1), 1, 1))
