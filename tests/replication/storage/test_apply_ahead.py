"""Tests of applying entries before they are logged and flushed."""

from random import Random

from cartnet.replication.raft.messages import HardState, Incarnation
from cartnet.replication.storage import digest
from cartnet.replication.storage.storage import Fenced, Write
from tests import cases
from tests.replication.storage.doubles import InlineDisk, numbered, storage, till
from tests.replication.storage.power_failures import (
    FailingConnection,
    PowerFailure,
    StorageCase,
)


class ApplyAheadTests(StorageCase):
    def test_crash_leaves_tables_and_digests_of_a_log_prefix(self):
        self.patch(digest, "DIGEST_ENTRIES", 5)
        for seed in range(cases(40)):
            path = self.folder / f"{seed}.db"
            store, _ = self.opened(path)
            self.run_random_steps(store, Random(seed))
            self.successResultOf(store.crash())

            store, found = self.opened(path)

            index = found.applied_index
            self.assertEqual(found.tail[1:index], numbered(2, index, term=2), seed)
            self.assertEqual(
                self.successResultOf(store.read(till)), (sum(range(index + 1)), index)
            )
            recorded = self.successResultOf(store.read(digest.read_recorded))
            self.assertEqual([at for at, _ in recorded], [*range(5, index + 1, 5)])
            self.close(store)

    def run_random_steps(self, store, random):
        """Act randomly as a follower whose entries 2 to 9 the leader replaces."""
        done = self.successResultOf
        done(store.write(Write(HardState(2), numbered(1, 9), commit_index=1)))
        written = applied = 1
        for _ in range(random.randrange(30)):
            match random.choice(["apply"] * 3 + ["ready", "both", "turn", "flush"]):
                case "apply":
                    entries = numbered(applied + 1, applied + 3, term=2)
                    applied = store.apply(entries, written)[-1].index
                    if store.is_digest_due:
                        store.capture_flush()
                case "ready" | "both" as step:
                    last = max(applied, written + 1) + random.randrange(3)
                    entries, written = numbered(written + 1, last, term=2), last
                    commit_index = last if step == "both" else 0
                    done(store.write(Write(None, entries, commit_index)))
                    applied = max(applied, commit_index)
                case "turn":
                    store.write_captured()
                case "flush":
                    self.assertEqual(done(store.flush()).flushed_index, applied)

    def test_nothing_is_applied_until_incarnations_are_durable(self):
        disk = InlineDisk()
        store = storage(self.path, disk)
        self.successResultOf(store.open())
        self.successResultOf(store.write(Write(HardState(1), numbered(1, 2), 1)))
        run, held = disk.workers[0].run, []

        def hold(job):
            held.append(run(job))
            held[-1].pause()
            return held[-1]

        holding = self.patch(disk.workers[0], "run", hold)
        store.write(Write(lives={"s1r1": Incarnation("file", 2, "incarnation")}))
        holding.restore()

        self.assertEqual(store.apply(numbered(2, 2), 2), ())
        held[0].unpause()
        self.assertEqual(len(store.apply(numbered(2, 2), 2)), 1)
        self.close(store)

    def test_nothing_is_written_after_a_failed_append(self):
        connections = []

        def wrap(connection):
            connections.append(FailingConnection(connection))
            return connections[0]

        store = storage(self.path, InlineDisk(wrap))
        self.successResultOf(store.open())
        self.successResultOf(store.write(Write(HardState(1), numbered(1, 2))))
        (connection,) = connections
        connection.cut_at = connection.steps + 2

        self.successResultOf(store.write(Write(entries=numbered(3, 4))))
        self.failureResultOf(store.write(Write(entries=numbered(5, 6))), PowerFailure)
        connection.dead, connection.cut_at = False, -1
        self.failureResultOf(store.write(Write(entries=numbered(5, 6))), Fenced)

        store, found = self.reopened(store)
        self.assertEqual(found.tail, numbered(1, 4))
        self.close(store)
