"""Tests of locking a database and checking its owner at start-up."""

import os
import signal
import stat
import subprocess
import sys
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.replication.storage import join_marker
from cartnet.replication.storage.lock import FileLock, LockHeldError
from cartnet.replication.storage.owner import save, save_founders
from cartnet.replication.storage.storage import Owner, StartError, Write
from tests.replication.storage.doubles import OWNER, InlineDisk, sqlite, storage

ROOT = Path(cartnet.__file__).parent.parent

HOLDER = """
import sys
from pathlib import Path
from cartnet.replication.storage import claims
from cartnet.replication.storage.owner import Owner
owner = Owner("demo", "s1", "s1r0", (("s1r0", "127.0.0.1:5005"),), "5e1f")
lock = claims.claim(Path(sys.argv[1]), owner)
print("held", flush=True)
sys.stdin.read()
"""


class ClaimCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.path = self.folder / "s1r0.db"

    def create_database(self, owner: Owner = OWNER) -> None:
        """Create and close a database that belongs to ``owner``."""
        store = storage(self.path, InlineDisk(), owner=owner)
        store.claim()
        self.successResultOf(store.open())
        self.successResultOf(store.close())

    def claim_error(self, owner: Owner = OWNER) -> str:
        """Assert that the claim fails, and return the error message."""
        store = storage(self.path, InlineDisk(), owner=owner)
        line = str(self.assertRaises(StartError, store.claim))
        self.assertNotIn("\n", line)
        self.assertIn(self.path.name, line)
        self.successResultOf(store.close())
        return line

    def assert_claimable(self, owner: Owner = OWNER) -> None:
        """Claim the database and release it again."""
        store = storage(self.path, InlineDisk(), owner=owner)
        store.claim()
        self.successResultOf(store.close())


class ClaimTests(ClaimCase):
    def test_claim_creates_a_private_folder_but_no_database(self) -> None:
        self.assert_claimable()

        self.assertEqual(stat.S_IMODE(self.folder.stat().st_mode), 0o700)
        self.assertFalse(self.path.exists())

    def test_new_folders_are_synced_in_their_parents(self) -> None:
        self.path = self.folder / "deeper" / "s1r0.db"
        synced: list[int] = []
        sync = os.fsync

        def fsync(descriptor: int) -> None:
            synced.append(os.fstat(descriptor).st_ino)
            sync(descriptor)

        self.patch(os, "fsync", fsync)

        self.assert_claimable()

        above = (self.folder.parent, self.folder)
        self.assertEqual({folder.stat().st_ino for folder in above}, {*synced})

    def test_own_database_can_be_claimed_repeatedly(self) -> None:
        self.create_database()

        self.assert_claimable()
        self.assert_claimable()

    def test_empty_file_counts_as_a_new_database(self) -> None:
        self.folder.mkdir()
        self.path.touch()

        self.assert_claimable()

    def test_database_of_another_replica_is_rejected(self) -> None:
        for number, (other_owner, description) in enumerate(
            (
                (replace(OWNER, replica="s1r1"), "s1r1 of group s1 in cluster demo"),
                (replace(OWNER, group="s2"), "s1r0 of group s2 in cluster demo"),
                (replace(OWNER, cluster="live"), "s1r0 of group s1 in cluster live"),
            )
        ):
            self.path = self.folder / f"{number}.db"
            self.create_database(other_owner)

            line = self.claim_error()

            self.assertIn(
                f"belongs to replica {description}, not to replica s1r0 of", line
            )

    def test_different_members_are_listed_in_the_error(self) -> None:
        self.create_database()
        members = (("s1r0", "127.0.0.1:5005"), ("s1r2", "127.0.0.1:5007"))

        line = self.claim_error(replace(OWNER, members=members, members_hash="0"))

        self.assertIn(
            "s1r1 is 127.0.0.1:5006 in that file but not listed in the configuration",
            line,
        )
        self.assertIn(
            "s1r2 is not listed in that file but 127.0.0.1:5007 in the configuration",
            line,
        )
        self.assertNotIn("127.0.0.1:5005", line)

    def test_extra_members_are_rejected_unless_added_remotely(self) -> None:
        """The group may have added members without this replica, if it could."""
        members = tuple((f"s1r{n}", f"127.0.0.1:{5005 + n}") for n in range(4))
        more = replace(OWNER, members=members, members_hash="0")
        for count, format_, possible in (1, 6, False), (3, 2, False), (2, 6, True):
            self.path = self.folder / f"{count}-{format_}.db"
            self.create_database()
            with closing(sqlite.connect(self.path)) as connection, connection:
                save_founders(connection.cursor(), dict(members[:count]))
                save(connection.cursor(), "format", str(format_))

            if not possible:
                self.assertIn("s1r3 is not listed in that file", self.claim_error(more))
                join_marker.write(
                    self.path, 0
                )  # Marks it as a copy from before a change.
            self.assert_claimable(more)

    def test_renamed_replica_inherits_the_join_marker(self) -> None:
        """Omitting a ``-`` shifts the names, which must not cause a new bootstrap."""
        self.folder.mkdir()
        # This belongs to another shard.
        join_marker.write(self.folder / "s1r1r0.db", 0)
        self.assert_claimable()
        self.assertIsNone(join_marker.read(self.path))

        join_marker.write(self.folder / "s1r3.db", 0)
        self.assert_claimable()
        self.assertEqual(join_marker.read(self.path), 0)

    def test_addresses_may_change_after_the_bootstrap(self) -> None:
        self.create_database()
        members = (("s1r0", "127.0.0.1:5005"), ("s1r1", "10.0.0.7:5006"))
        moved = replace(OWNER, members=members, members_hash="0")
        self.assertIn("s1r1 is 127.0.0.1:5006 in that file", self.claim_error(moved))

        connection = sqlite.connect(self.path, isolation_level=None)
        save(connection.cursor(), "founders", '{"s1r0": "07", "s1r1": "08"}')
        connection.close()

        self.assert_claimable(moved)

    def test_non_database_is_rejected_and_untouched(self) -> None:
        self.folder.mkdir()
        self.path.write_bytes(b"once upon a time " * 100)

        self.assertIn("file is not a database", self.claim_error())
        self.assertEqual(self.path.read_bytes(), b"once upon a time " * 100)

    def test_database_of_another_program_is_rejected(self) -> None:
        self.folder.mkdir()
        connection = sqlite.connect(self.path)
        connection.execute("CREATE TABLE meta (key TEXT, value TEXT)")
        connection.close()

        self.assertIn("not one of cartnet's", self.claim_error())

    def test_folder_at_the_database_path_is_rejected(self) -> None:
        self.path.mkdir(parents=True)

        self.assertIn("unable to open database file", self.claim_error())

    def test_newer_format_error_names_its_release(self) -> None:
        self.create_database()
        connection = sqlite.connect(self.path, isolation_level=None)
        save(connection.cursor(), "format", "99")
        save(connection.cursor(), "release", "7.0.0")
        connection.close()

        line = self.claim_error()
        self.assertIn("has format 99, but this release", line)
        self.assertIn("start the replica with cartnet 7.0.0", line)

    def test_custom_format_of_an_earlier_release_is_refused(self) -> None:
        """Its format version has the same number as this release's."""
        self.create_database()
        connection = sqlite.connect(self.path, isolation_level=None)
        save(connection.cursor(), "release", "0.0.1+custom")
        connection.close()

        self.assertIn("has the additions of cartnet 0.0.1+custom", self.claim_error())

    def test_obsolete_format_is_not_mistaken_for_damage(self) -> None:
        self.create_database()
        connection = sqlite.connect(self.path, isolation_level=None)
        connection.execute("UPDATE meta SET value = '1' WHERE key = 'format'")
        connection.execute("DELETE FROM meta WHERE key = 'checksum'")
        connection.close()

        line = self.claim_error()
        self.assertIn("has format 1, but this release", line)
        self.assertIn("start the replica with the release that made it", line)

    def test_damaged_database_can_be_claimed(self) -> None:
        """Damage, even to the owner's name, is left for ``open`` to report."""
        self.create_database()
        connection = sqlite.connect(self.path, isolation_level=None)
        connection.execute("UPDATE meta SET value = 's1r1' WHERE key = 'replica'")
        connection.close()

        self.assert_claimable()

        self.path.write_bytes(self.path.read_bytes()[:8192])
        self.assert_claimable()

    def test_unusable_folder_gives_a_one_line_error(self) -> None:
        self.folder.mkdir()
        (self.folder / "file").touch()
        self.path = self.folder / "file" / "s1r0.db"

        line = self.claim_error()

        self.assertIn("cannot be created or written (", line)
        self.assertIn("change `data` in the configuration", line)

    def test_busy_database_is_claimed_without_waiting(self) -> None:
        self.create_database()
        other = sqlite.connect(self.path, isolation_level=None)
        self.addCleanup(other.close)
        other.execute("BEGIN IMMEDIATE")

        self.assert_claimable()

    def test_open_checks_too(self) -> None:
        """Opening detects a wrong owner without a claim, as on a simulated disk."""
        self.create_database(replace(OWNER, replica="s1r1"))

        store = storage(self.path, InlineDisk())

        failure = self.failureResultOf(store.open(), StartError)
        self.assertIn("belongs to replica s1r1", str(failure.value))
        self.successResultOf(store.close())


class LockTests(ClaimCase):
    def test_a_second_claim_in_this_process(self) -> None:
        """A second claim in the same process fails, and the error names the holder."""
        store = storage(self.path, InlineDisk())
        store.claim()

        line = self.claim_error()

        self.assertIn(f"pid {os.getpid()} cluster demo replica s1r0", line)
        self.successResultOf(store.close())
        self.assert_claimable()

    def test_a_second_claim_touches_nothing(self) -> None:
        """A failed claim leaves this process's SQLite locks in place.

        Leaving WAL mode needs exclusive access, so it fails in another process for
        exactly as long as the open storage holds its lock.
        """
        store = storage(self.path, InlineDisk())
        store.claim()
        self.successResultOf(store.open())
        self.successResultOf(store.write(Write()))

        self.claim_error()

        leave = (
            "import sqlite3, sys; c = sqlite3.connect(sys.argv[1], timeout=0);"
            " print(c.execute('PRAGMA journal_mode = DELETE').fetchone()[0])"
        )
        command = [sys.executable, "-c", leave, str(self.path)]
        locked = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertIn("database is locked", locked.stderr)
        self.successResultOf(store.close())
        free = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(free.stdout, "delete\n")

    def test_the_lock_dies_with_its_process(self) -> None:
        """Another process's claim lasts until that process is killed."""
        with subprocess.Popen(
            [sys.executable, "-c", HOLDER, str(self.path.absolute())],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=ROOT,
        ) as holder:
            assert holder.stdout is not None
            try:
                self.assertEqual(holder.stdout.readline(), "held\n")
                self.assertIn(f"pid {holder.pid} ", self.claim_error())
            finally:
                holder.send_signal(signal.SIGKILL)
                holder.wait()

        self.assert_claimable()

    def test_a_lock_may_be_taken_again(self) -> None:
        """A released lock can be retaken, and its file names only the latest holder."""
        self.folder.mkdir()
        lock, other = (FileLock(self.folder / "lock") for _ in range(2))
        lock.acquire("a much longer line than the next one")
        self.assertRaises(LockHeldError, other.acquire, "b")
        self.assertFalse(other.held)

        lock.release()
        lock.release()
        other.acquire("b")

        self.assertTrue(other.held)
        self.assertEqual((self.folder / "lock").read_text(), "b\n")
        self.assertEqual(str(self.assertRaises(LockHeldError, lock.acquire, "a")), "b")
        other.release()
