"""Storage gives the results and digests that release 0.1.0 has recorded, as an oracle.

That release ran plain SQL for each command. Today's machine is driven only through its
storage, which caches rows, and applies, flushes and restarts at random moments.
"""

from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, Final

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.replication.raft.messages import Entry, HardState
from cartnet.replication.storage import digest
from cartnet.replication.storage.storage import Write
from cartnet.shop.assembly.machines import machine_for
from tests import TIMES
from tests.released.logs import recording
from tests.replication.storage.doubles import InlineDisk, storage

MEMORY: Final = "/dev/shm" if Path("/dev/shm").is_dir() else None
"""A folder in memory, where syncs are instant."""

CACHES: Final = (
    {"OBJECTS_CACHED_MAX": 1, "OBJECTS_DIRTY_MAX": 1},
    {"OBJECTS_CACHED_MAX": 1, "OBJECTS_DIRTY_MAX": 10_000},
    {"OBJECTS_CACHED_MAX": 30, "OBJECTS_DIRTY_MAX": 20},
    {"OBJECTS_CACHED_MAX": 10_000, "OBJECTS_DIRTY_MAX": 10_000},
)


class OracleTests(SynchronousTestCase):
    """Results and digests match the release's, with any cache size."""

    def test_shard(self) -> None:
        """The shard's accounts, sessions, keys, carts and orders match."""
        self.compare("shard")

    def test_inventory(self) -> None:
        """The inventory's sessions, keys, items and allocations match."""
        self.compare("inventory")

    def test_directory(self) -> None:
        """The directory's shard assignments match."""
        self.compare("balancer")

    def compare(self, kind: Any) -> None:
        logs = recording.read(recording.random_logs_path(versions.FIRST))
        logs = [log for log in logs if log.header.kind == kind]
        self.assertTrue(logs)
        for seed, log in enumerate(logs * (TIMES or 1)):
            self.steps = log.steps
            self.entries = [
                Entry(index, 1, step.command) for index, step in enumerate(log.steps, 1)
            ]
            for number, cache in enumerate(CACHES):
                # A digest forces a flush, so most runs compute only a few.
                self.every = 1 if seed == number else 97
                limits = log.header.limits | cache | {"DIGEST_ENTRIES": self.every}
                self.case = f"seed {seed}, {cache}"
                with (
                    recording.patched_limits(limits),
                    TemporaryDirectory(dir=MEMORY) as folder,
                ):
                    self.replay(kind, Path(folder) / "db", Random(self.case))

    def replay(self, kind: Any, path: Path, random: Random) -> None:
        done = self.successResultOf
        self.recorded = set()
        self.open(kind, path)
        done(self.store.write(Write(hard_state=HardState(1, None))))
        last = 0
        while entries := tuple(self.entries[last : last + random.randint(1, 12)]):
            last = entries[-1].index
            self.check_write(self.store.write(Write(entries=entries)))
            self.apply_through(last, random)
            chance = random.random()
            if chance < 0.1 or last == len(self.entries):
                self.check_tables()
            elif chance < 0.14:
                done(random.choice((self.store.crash, self.store.close))())
                self.open(kind, path)
        done(self.store.close())
        self.assertEqual(len(self.recorded), len(self.entries) // self.every, self.case)

    def open(self, kind: Any, path: Path) -> None:
        self.store = storage(path, InlineDisk(), machine_for(kind))
        self.index = self.successResultOf(self.store.open()).applied_index

    def apply_through(self, last: int, random: Random) -> None:
        """Apply entries as a replica does: in memory if possible, else on the disk."""
        while self.index < last:
            if random.random() < 0.8:
                self.check_results(
                    self.store.apply(self.entries[self.index : last], last)
                )
            if self.store.is_digest_due:
                self.check_write(self.store.flush())
            elif self.index < last:
                through = random.randint(self.index + 1, last)
                self.check_write(
                    self.store.write(Write(commit_index=through, sync=False))
                )

    def check_write(self, write: Any) -> None:
        written = self.successResultOf(write)
        self.check_results(written.answers)
        for index, value in written.digests:
            self.check_digest(index, value)
            self.recorded.add(index)

    def check_results(self, answers: Any) -> None:
        for each in answers:
            self.index += 1
            self.assertEqual(each.index, self.index, self.case)
            step = self.steps[self.index - 1]
            try:
                recording.compare_result(step, each.answer, versions.FIRST)
            except recording.Difference as error:
                self.fail(f"{error}; entry {self.index}, {self.case}")

    def check_tables(self) -> None:
        """Check the digest that storage keeps, and the one of all the stored rows."""
        done = self.successResultOf
        self.check_write(self.store.flush())
        computed = done(self.store.read(digest.recompute))
        self.check_digest(self.index, computed)
        kept = done(self.store.read(digest.digest_at))
        self.assertEqual(kept, (self.index, computed), self.case)

    def check_digest(self, index: int, value: str) -> None:
        self.assertEqual(
            value[: recording.ENTRY_DIGEST_DIGITS],
            self.steps[index - 1].digest,
            f"digest at {index}, {self.case}",
        )
