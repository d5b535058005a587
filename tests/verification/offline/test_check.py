"""Tests that ``cartnet check`` finds each kind of damage and names the right file."""

import contextlib
import io
import shutil
from pathlib import Path

import msgspec
import pytest

from cartnet.base.limits import CHECK_FINDINGS_SHOWN_MAX
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import journal, owner
from cartnet.replication.storage.lock import FileLock
from cartnet.replication.storage.storage import Storage
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.checkout.commands import AllocateStock, FinishCheckout
from cartnet.tools.main import main
from cartnet.verification.offline.check import run
from cartnet.verification.report import CheckReport
from tests.replication.storage.doubles import InlineDisk, sqlite
from tests.verification.offline.check_case import CheckCase
from tests.verification.offline.cluster_files import ClusterFiles, names, topology

pytestmark = pytest.mark.full


class HealthyTests(CheckCase):
    def test_clean(self) -> None:
        """A healthy cluster passes, and the report summarises what was checked."""
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertTrue(report.clean)
        lines = "\n".join(report.lines())
        self.assertIn("12 files of 12", lines)
        self.assertIn("6 orders placed and 1 pending on s1, s2", lines)
        self.assertIn("3 items, 6 allocations", lines)
        self.assertIn("3 usernames on s1, s2, 3 in the directory", lines)
        self.assertRegex(lines, r"S5 +linearizable +not seen")
        self.assertEqual(lines.splitlines()[-1], "clean")

    def test_no_notes(self) -> None:
        """The only note about the healthy cluster is its pending order."""
        notes = [c.notes for c in self.check().sections.values() if c.notes]
        self.assertEqual(len(notes), 1)
        self.assertIn("1 order pending", notes[0][0])

    def test_data_directory_is_not_modified(self) -> None:

        def contents() -> dict[str, bytes]:
            return {
                path.name: path.read_bytes() for path in sorted(self.data.iterdir())
            }

        before = contents()
        self.check()
        self.assertEqual(contents(), before)

    def test_changes_only_in_the_wal_are_checked(self) -> None:
        connection = sqlite.connect(self.data / "it0.db", isolation_level=None)
        self.addCleanup(connection.close)
        connection.execute("UPDATE items SET stock = stock + 1 WHERE item = 'A'")
        self.assertTrue((self.data / "it0.db-wal").stat().st_size)
        self.assert_violated("S4", "it0", "differ from what was applied", alone=False)

    @pytest.mark.full
    def test_any_subset(self) -> None:
        """Files that may be on other hosts are listed, but are not errors."""
        apart = topology(hosts=len(list(names())))
        for missing in [
            ("s1r0",),
            ("it0", "it1"),
            ("it0", "it1", "it2"),
            ("lb0", "lb1", "lb2"),
            ("s1r0", "s1r1", "s1r2"),
            ("s2r0", "s2r1"),
            tuple(name for name in names() if name != "it1"),
            tuple(name for name in names() if name != "lb2"),
        ]:
            kept = {name: (self.data / f"{name}.db").read_bytes() for name in missing}
            for name in missing:
                (self.data / f"{name}.db").unlink()
            report = run(Configuration(apart, data=self.data), lambda step: None)
            self.assertEqual(self.problems(report), {}, missing)
            self.assertIn(f"missing: {', '.join(missing)}", next(report.lines()))
            for name, content in kept.items():
                (self.data / f"{name}.db").write_bytes(content)

    def test_one_hosts_files(self) -> None:
        for path in self.data.glob("*[12].db"):
            path.unlink()
        for hosts in (1, 3):
            report = run(Configuration(topology(hosts), data=self.data), lambda _: None)
            self.assertTrue(report.clean)
            self.assertIn("lb: no majority of its files", report["S1"].notes[0])

    def test_lost_majority(self) -> None:
        """One missing file and one unadmitted file out of three is a lost majority."""
        (self.data / "s1r1.db").unlink()
        self.assertTrue(self.check().clean)
        with contextlib.closing(sqlite.connect(self.data / "s1r2.db")) as file, file:
            owner.save(file.cursor(), "file_id", "new")
        self.assert_violated("S1", "s1 has lost its majority", "s1r1, s1r2")

    def test_lost_inventory(self) -> None:
        """A group whose files are all missing or new is reported as lost."""
        inventory = topology().inventory
        for name in inventory.names:
            (self.data / f"{name}.db").unlink()
        file_owner = owner.Owner.of("demo", inventory, "it0")
        new = Storage(
            self.data / "it0.db",
            InlineDisk(),
            machine_for("inventory"),
            file_owner,
            bytes,
        )
        self.successResultOf(new.open())
        self.successResultOf(new.close())

        self.assert_violated("S1", "the inventory has lost its majority")

    def test_empty_file_counts_as_missing(self) -> None:
        (self.data / "s1r0.db").write_bytes(b"")
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertEqual(report["files"].notes, ["s1r0: the file is empty"])
        self.assertIn("11 files of 12", report.heading)
        self.assertIn("; missing: s1r0", report.heading)
        for name in names():
            (self.data / f"{name}.db").write_bytes(b"")
        self.assertRaises(ToolError, self.check)

    def test_interrupted_checkout(self) -> None:
        """A pending order whose stock is already allocated is not an error."""
        shutil.rmtree(self.data)
        self.data.mkdir()
        cluster = ClusterFiles(self.data)
        cluster.take("s1", cluster.begin("ann", "s1", None))
        cluster.close()
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertIn("2 orders pending", report["S8"].notes[0])

    def test_uncommitted_end(self) -> None:
        """Entries past the commit index count, since only the leader may know they
        committed.
        """
        shutil.rmtree(self.data)
        self.data.mkdir()
        cluster = ClusterFiles(self.data)
        begun = cluster.begin("ann", "s1", None)
        inventory = cluster.groups["it"]
        taken = inventory.propose(
            AllocateStock("id-of-s1", begun.index, begun.lines, None, 0),
            behind=("it1", "it2"),
        )
        cluster.groups["s1"].propose(FinishCheckout(begun.order, taken))
        cluster.close()
        (self.data / "it0.db").unlink()
        self.assertEqual(self.problems(self.check()), {})

    def test_contradicted_end(self) -> None:
        """A former leader's uncommitted last entry is ignored."""
        shutil.rmtree(self.data)
        self.data.mkdir()
        cluster = ClusterFiles(self.data)
        cluster.add("bob", "s2", "C", None, behind=("s2r0",))
        cluster.close()
        index = cluster.groups["s2"].index
        command = self.row("s2r1", f"SELECT command FROM log WHERE idx = {index}")[0]
        for name in ("s2r1", "s2r2"):
            self.put_entry(name, index, 2, command)
            self.save_hard_state(name, HardState(2))
        other = command.replace(b'"C"', b'"A"')
        self.assertNotEqual(other, command)
        self.put_entry("s2r0", index, 1, other)
        self.assertEqual(self.problems(self.check()), {})

    @pytest.mark.full
    def test_compacted(self) -> None:
        """Logs may start at different indexes. A file that stays behind is noted."""
        shutil.rmtree(self.data)
        self.data.mkdir()
        cluster = ClusterFiles(self.data)
        log = cluster.groups["s2"]
        log.compact(s2r0=10, s2r1=15)
        cluster.groups["s1"].compact(s1r0=5, s1r1=6, s1r2=20)
        cluster.close()
        self.assertEqual(self.problems(self.check()), {})
        # One replica lacks the last entries, and the others have compacted them.
        shutil.rmtree(self.data)
        self.data.mkdir()
        cluster = ClusterFiles(self.data)
        log = cluster.groups["s2"]
        log.compact(s2r0=log.index, s2r1=log.index)
        cluster.close()
        self.assertEqual(self.problems(self.check()), {})
        self.assertEqual(self.check()["S4"].notes, [])
        self.edit("s2r2", f"DELETE FROM log WHERE idx >= {log.index - 1}")
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertIn("have been compacted", report["S4"].notes[0])


class CommandTests(CheckCase):
    def tool(self, *arguments: str) -> tuple[int, str, str]:
        out, err = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            status = main(["check", "--data", str(self.data), *arguments])
        return status, out.getvalue(), err.getvalue()

    def test_statuses(self) -> None:
        """The exit status is 0 if clean, 1 on a violation, and 2 without files."""
        status, out, _ = self.tool()
        self.assertEqual((status, out.splitlines()[-1]), (0, "clean"))
        self.edit("it2", "UPDATE items SET stock = 1 WHERE item = 'A'")
        status, out, _ = self.tool()
        self.assertEqual((status, out.splitlines()[-1]), (1, "wrong: S4"))
        shutil.rmtree(self.data)
        status, out, err = self.tool()
        self.assertEqual((status, out), (2, ""))
        self.assertIn("has the cluster ever run here?", err)

    def test_locked_file(self) -> None:
        """A file that a process has locked gives a one-line error and status 2."""
        lock = FileLock(self.data / "s2r1.db.lock")
        lock.acquire("pid 12 cluster demo replica s2r1")
        self.addCleanup(lock.release)
        status, out, err = self.tool()
        self.assertEqual((status, out), (2, ""))
        self.assertRegex(err, r"^cartnet: .*s2r1\.db is in use \(pid 12 .*\): .*\n$")
        self.assertEqual(err.count("\n"), 1)

    def test_released(self) -> None:
        """A released lock file does not prevent the check and is not modified."""
        lock = FileLock(self.data / "s2r1.db.lock")
        lock.acquire("pid 12 cluster demo replica s2r1")
        lock.release()
        self.assertEqual(self.problems(self.check()), {})
        self.assertIn("pid 12", lock.path.read_text())

    def test_missing_data_directory_is_an_error(self) -> None:
        shutil.rmtree(self.data)
        with self.assertRaises(ToolError):
            self.check()

    def test_many_findings(self) -> None:
        """Only the first findings are shown, followed by the number of the rest."""
        report = CheckReport()
        report["S3"].problems.extend(f"finding {at}\n" for at in range(100))
        lines = list(report.lines())
        self.assertEqual(
            sum("finding" in line for line in lines), CHECK_FINDINGS_SHOWN_MAX
        )
        self.assertTrue(any("and 80 more" in line for line in lines))


@pytest.mark.full
class DamageTests(CheckCase):
    def test_row_altered(self) -> None:
        """A changed row is detected by that replica's digest."""
        self.edit("s1r1", "UPDATE carts SET version = version + 1")
        problems = self.problems(self.check())
        self.assertEqual(list(problems), ["S4"])
        self.assertIn(
            "s1r1: the tables differ from what was applied", problems["S4"][0]
        )
        self.assertRegex(
            problems["S4"][1], r"s1: at index \d+ s1r0, s1r2 have .* but s1r1 has"
        )

    def test_digest_altered_too(self) -> None:
        """A changed row without a digest is detected by comparing replicas."""
        self.edit("s1r1", "UPDATE carts SET version = 9", "DROP TABLE digest")
        self.assert_violated("S4", "s1r0, s1r2 have", "s1r1 has")

    def test_no_majority(self) -> None:
        """If all three replicas differ, the report says that there is no majority."""
        for version, replica in enumerate(("s1r1", "s1r2"), 9):
            self.edit(
                replica, f"UPDATE carts SET version = {version}", "DROP TABLE digest"
            )
        self.assert_violated("S4", "s1r0 has", "s1r1 has", "s1r2 has", "no majority")

    def test_no_majority_of_two(self) -> None:
        """Two differing replicas are reported even if the third file is missing."""
        self.edit("s1r1", "UPDATE carts SET version = 9", "DROP TABLE digest")
        (self.data / "s1r2.db").unlink()
        self.assert_violated("S4", "s1r0 has", "s1r1 has", "no majority", alone=False)

    def test_lagging_replica_is_compared(self) -> None:
        """Replicas at different indexes are compared at the highest one."""
        self.edit(
            "s2r2",
            "UPDATE accounts SET created_at = 1",
            "DROP TABLE digest",
            "DELETE FROM digests",
        )
        self.assert_violated("S4", "s2: at index", "s2r0, s2r1 have", "s2r2 has")

    def test_recorded_digest(self) -> None:
        """Digests recorded at earlier indexes are also compared."""
        self.edit(
            "lb0",
            f"UPDATE digests SET digest = '{'0' * 64}',"
            f" checksum = {journal.checksum(1, '0' * 64)} WHERE idx = 1",
        )
        self.assert_violated("S4", "lb: at index 1 lb0 has", "lb1, lb2 have")

    def test_recorded_digest_alike(self) -> None:
        """Digests with a common prefix are printed far enough to tell them apart."""
        original = self.row("lb1", "SELECT digest FROM digests WHERE idx = 1")[0]
        other = original[:-1] + ("0" if original[-1] != "0" else "1")
        self.edit(
            "lb0",
            f"UPDATE digests SET digest = '{other}',"
            f" checksum = {journal.checksum(1, other)} WHERE idx = 1",
        )
        self.assert_violated("S4", f"lb0 has {other}", f"lb1, lb2 have {original}")

    def test_digest_ahead(self) -> None:
        """A digest recorded beyond the applied index is reported."""
        checksum = journal.checksum(99999, "0" * 64)
        self.edit(
            "lb0", f"INSERT INTO digests VALUES (99999, '{'0' * 64}', {checksum})"
        )
        self.assert_violated("S4", "lb0: a digest is recorded at index 99999")

    def test_page_flipped(self) -> None:
        """A corrupt byte anywhere in a page is reported without crashing the check."""
        path = self.data / "it1.db"
        self.edit("it1", "PRAGMA wal_checkpoint(TRUNCATE)")
        connection = sqlite.connect(path)
        (page,) = connection.execute(
            "SELECT rootpage FROM sqlite_master WHERE name = 'taking_lines'"
        ).fetchone()
        (size,) = connection.execute("PRAGMA page_size").fetchone()
        connection.close()
        whole = path.read_bytes()
        for at in ((page - 1) * size, page * size - 1, page * size - 9):
            changed = bytearray(whole)
            changed[at] ^= 0x15
            path.write_bytes(changed)
            problems = self.problems(self.check())
            self.assertIn("S4", problems, f"byte {at}")
            self.assertIn("it1", problems["S4"][0])

    def test_truncated(self) -> None:
        """A truncated file is reported."""
        path = self.data / "it1.db"
        path.write_bytes(path.read_bytes()[:8192])
        problems = self.problems(self.check())
        self.assertTrue(
            any("it1" in line for lines in problems.values() for line in lines)
        )

    def test_no_database(self) -> None:
        """A file that is not a database is reported."""
        (self.data / "it1.db").write_bytes(b"no database at all" * 500)
        self.assert_violated("files", "it1: the file cannot be read", "not a database")

    def test_file_of_another_replica(self) -> None:
        """A file that belongs to another replica is reported."""
        shutil.copyfile(self.data / "it0.db", self.data / "it1.db")
        self.assert_violated("files", "it1.db belongs to replica it0")

    def test_log_altered(self) -> None:
        """An altered command fails its checksum."""
        self.edit("s1r2", "UPDATE log SET command = x'00' WHERE idx = 5")
        self.assert_violated("S3", "s1r2: log entry 5 does not match", alone=False)

    def test_log_altered_with_checksum(self) -> None:
        """An altered command with a valid checksum is found by comparing logs."""
        command = msgspec.json.encode([1, {"do": "close_session", "session": "x"}])
        self.put_entry("s1r2", 5, 1, command)
        self.assert_violated("S3", "s1r2: entry 5 of term 1 differs", alone=False)

    def test_hole(self) -> None:
        """A gap in a log is reported with its first and last index."""
        self.edit("s1r2", "DELETE FROM log WHERE idx IN (5, 6)")
        self.assert_violated("S3", "s1r2: log entries 5 to 6 are missing")

    def test_another_term(self) -> None:
        """Committed entries with different terms at one index are reported."""
        (command,) = self.row("s1r2", "SELECT command FROM log WHERE idx = 5")
        self.put_entry("s1r2", 5, 2, command)
        problems = " ".join(self.problems(self.check())["S3"])
        self.assertIn("s1r0 and s1r2: entry 5 is committed in both", problems)
        self.assertIn("s1r2: the term falls from 2 to 1 at index 6", problems)
        self.assertIn("but differ at index 5 before it", problems)

    def test_cut_log(self) -> None:
        """A truncated log is reported, as is an entry that a majority lost."""
        for name in ("s1r1", "s1r2"):
            self.edit(name, "DELETE FROM log WHERE idx > 20")
        problems = self.problems(self.check())
        self.assertEqual(list(problems), ["S1"])
        self.assertEqual(len(problems["S1"]), 3)
        self.assertIn("its log ends at 20", problems["S1"][0])
        self.assertIn("a majority lacks it: s1r1, s1r2", problems["S1"][2])

    def test_term_behind(self) -> None:
        """A term lower than the log's is reported, as it allows a double vote."""
        self.save_hard_state("lb2", HardState(0))
        self.assert_violated(
            "S2", "lb2: its current term is 0, but its log reaches term 1"
        )

    def test_vote_for_a_stranger(self) -> None:
        """A vote for a replica outside the group is reported."""
        self.save_hard_state("lb2", HardState(1, "it0"))
        self.assert_violated("S2", "lb2: it voted for it0")

    def test_own_tables(self) -> None:
        """The storage layer's own tables are verified against their checksums."""
        for change, subject in (
            ("UPDATE hard_state SET vote = 'lb1'", "the row of hard_state"),
            ("UPDATE log_base SET term = 7", "the row of log_base"),
            ("UPDATE meta SET value = 'f' WHERE key = 'file_id'", "the table meta"),
        ):
            whole = (self.data / "lb2.db").read_bytes()
            self.edit("lb2", change, "PRAGMA journal_mode = DELETE")
            self.assert_violated("files", f"lb2: {subject} does not match its checksum")
            (self.data / "lb2.db").write_bytes(whole)

    def test_recorded_digest_damaged(self) -> None:
        """A corrupt recorded digest is reported only for its own replica."""
        self.edit("lb0", f"UPDATE digests SET digest = '{'0' * 64}' WHERE idx = 1")
        self.assert_violated("S4", "lb0", "the digest at index 1 does not match its")

    def test_recorded_digest_damaged_behind(self) -> None:
        """A corrupt recorded digest is reported once, even in a file with unapplied
        entries.
        """
        damage = (
            "UPDATE digests SET digest = replace(digest, 'a', 'b')"
            " WHERE idx = (SELECT min(idx) FROM digests)"
        )
        for lost, damaged in (
            (None, ["s2r2"]),
            ("s2r0", ["s2r1", "s2r2"]),
            ("s2r1", ["s2r2"]),
        ):
            if lost is not None:
                (self.data / f"{lost}.db").unlink()
            self.edit(damaged[0], damage)
            problems = self.problems(self.check())
            self.assertEqual(list(problems), ["S1", "S4"] if lost == "s2r1" else ["S4"])
            self.assertEqual(
                [line.partition(";")[0] for line in problems["S4"]],
                [
                    f"{name}: the digest at index 1 does not match its checksum"
                    for name in damaged
                ],
            )

    def test_definition(self) -> None:
        """A missing or altered table is reported."""
        self.edit("lb2", "ALTER TABLE homes RENAME TO hones")
        self.assert_violated("files", "lb2: the schema of the table homes has changed")


class ShopTests(CheckCase):
    """The replicas of each group agree, but the data is inconsistent."""

    def test_key_used_twice(self) -> None:
        """Two orders under one idempotency key are reported."""
        self.edit_group("s1", "UPDATE orders SET key = 'first-0' WHERE key = 'first-1'")
        self.assert_violated(
            "S6", "the key 'first-0' of ann placed two orders", alone=False
        )

    def test_key_without_order(self) -> None:
        """An idempotency key that refers to a missing order is reported."""
        self.edit_group(
            "s1",
            "UPDATE remembered_keys SET order_index = 999 WHERE key = 'first-0'",
        )
        self.assert_violated("S6", "the key 'first-0' of ann refers to order 999")

    def test_stock(self) -> None:
        """Stock that no change accounts for is reported."""
        self.edit_group("it", "UPDATE items SET stock = stock + 5 WHERE item = 'B'")
        self.assert_violated(
            "S7", "item B: initial stock 100, changed by -30, now 63", "12 are sold"
        )

    def test_sold_unknown(self) -> None:
        """A sold item that is missing from the inventory is reported."""
        self.edit_group("it", "DELETE FROM items WHERE item = 'A'")
        self.assert_violated(
            "S7", "item A: it was sold, but is missing from the inventory"
        )

    def test_order_without_allocation(self) -> None:
        """A placed order without an allocation is reported."""
        where = (
            " WHERE group_id = 'id-of-s2' AND order_index = (SELECT MAX(order_index)"
            " FROM takings WHERE group_id = 'id-of-s2')"
        )
        self.edit_group(
            "it", f"DELETE FROM taking_lines{where}", f"DELETE FROM takings{where}"
        )
        self.assert_violated(
            "S8",
            "of s2 is placed, but the inventory has no allocation for it",
            alone=False,
        )

    def test_allocation_without_order(self) -> None:
        """An allocation without an order is reported."""
        self.edit_group(
            "s2",
            "DELETE FROM order_lines WHERE log_index ="
            " (SELECT MIN(log_index) FROM orders)",
            "DELETE FROM orders WHERE log_index = (SELECT MIN(log_index) FROM orders)",
        )
        self.assert_violated("S8", "has stock allocated, but s2 has no such order")

    def test_other_lines(self) -> None:
        """An order whose lines or total differ from its allocation is reported."""
        self.edit_group(
            "s2",
            "UPDATE order_lines SET quantity = 3 WHERE item = 'A' AND log_index ="
            " (SELECT MIN(log_index) FROM orders)",
            "UPDATE orders SET total = 1 WHERE log_index ="
            " (SELECT MAX(log_index) FROM orders)",
        )
        problems = self.problems(self.check())
        self.assertEqual(list(problems), ["S8"])
        self.assertIn("its allocation has different lines", problems["S8"][0])
        self.assertIn("its allocation has a different total, time", problems["S8"][1])

    def test_cart_frozen_without_pending_order(self) -> None:
        """A cart that is frozen for an order that is not pending is reported."""
        self.edit_group(
            "s1", "UPDATE carts SET pending = 'id-of-s1-7' WHERE username = 'ann'"
        )
        self.assert_violated("S8", "the cart of ann is frozen for order id-of-s1-7")

    def test_unknown_shard(self) -> None:
        """Allocations for a shard outside this cluster are reported."""
        self.edit_group(
            "it",
            "UPDATE takings SET group_id = 'x' WHERE group_id = 'id-of-s2'",
            "UPDATE taking_lines SET group_id = 'x' WHERE group_id = 'id-of-s2'",
        )
        self.assert_violated(
            "S8", "3 allocations of a shard with the id x", alone=False
        )

    def test_username_on_two_shards(self) -> None:
        """A username on two shards is reported."""
        self.edit_group("s2", "INSERT INTO accounts VALUES ('ann', 'hash', NULL, 1000)")
        self.assert_violated("S9", "the username ann is on s1 and on s2", alone=False)

    def test_username_on_wrong_shard(self) -> None:
        """A username on a different shard than the directory names is reported."""
        self.edit_group("lb", "UPDATE homes SET shard = 's2' WHERE username = 'ann'")
        self.assert_violated(
            "S9", "the username ann is on s1, but the directory assigns it to s2"
        )

    def test_username_not_in_directory(self) -> None:
        """A username that is missing from the directory is reported."""
        self.edit_group("lb", "DELETE FROM homes WHERE username = 'ann'")
        self.assert_violated(
            "S9", "the username ann is on s1, but is missing from the directory"
        )


@pytest.mark.full
class MergingImportTests(CheckCase):
    @classmethod
    def make_files(cls, data: Path) -> None:
        files = ClusterFiles(data)
        files.shut_out_older_releases()
        files.begin_merge(replace=True)
        files.checkout("ann", "s1", None)
        files.close()

    def test_clean(self) -> None:
        """The report counts the items that customers see, not the stored rows."""
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertIn("302 items, 7 allocations", "\n".join(report.lines()))

    def test_wrong_size(self) -> None:
        self.edit_group("it", "UPDATE catalogue SET length = length + 1")
        self.assert_violated("S7", "the catalogue has 302 items", "its stored size")

    def test_lost_import_row(self) -> None:
        self.edit_group("it", "DELETE FROM import_rows WHERE item = 'y'")
        self.assert_violated("S7", "has 301 items", "stored size is 302 items")

    def test_unfinished_merge(self) -> None:
        self.edit_group("it", "UPDATE import_jobs SET state = 'done'")
        self.assert_violated(
            "S7", "is done, but the catalogue is merging it", "staged rows", alone=False
        )
