"""The checkers of Raft state and files detect deliberate violations."""

from dataclasses import replace
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import Entry, HardState, RequestVoteReply
from cartnet.replication.raft.raft import NO_OP
from cartnet.replication.rpc.raft_messages import encode_message
from cartnet.replication.storage import journal
from cartnet.verification.simulator.checks.cluster_checks import ClusterChecks
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.checks.votes import VoteChecker
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import GuaranteeViolation, Tally


class StepTests(SynchronousTestCase):
    """Uses one running cluster, with all checkers attached."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=2)
        self.tally = Tally()
        self.checks = ClusterChecks(self.cluster, self.tally)
        self.cluster.start()
        self.cluster.run_until_serving()
        self.cluster.run_for(1)

    def raft(self, name: str) -> Any:
        return self.cluster.replicas[name].raft

    def assert_incorrect(self, check: str, seconds: float = 12) -> None:
        with self.assertRaises(GuaranteeViolation) as caught:
            self.cluster.run_for(seconds)
        self.assertIn(check, caught.exception.check)

    def test_correct_cluster_passes(self) -> None:
        """A correct cluster passes, and each check actually runs."""
        self.cluster.kill("s1r0")
        self.cluster.run_until_serving()
        self.cluster.start("s1r0")
        self.cluster.run_for(12)

        self.assertIsNone(self.checks.unconverged())
        for check in ("R1", "R2", "R3", "R4", "R5", "R7", "R8", "S1"):
            made = sum(n for each, n in self.tally.checks.items() if check in each)
            self.assertGreater(made, 0, check)

    def test_two_leaders(self) -> None:
        """A second leader in one term is detected (R1)."""
        leader, follower = self.raft("s1r0"), self.raft("s1r1")
        follower.term, follower.vote = leader.term, "s1r1"
        follower.become_leader()

        with self.assertRaises(GuaranteeViolation) as caught:
            self.check_step("s1r1")
        self.assertIn("R1", caught.exception.check)

    def test_a_leader_that_lacks_an_entry(self) -> None:
        """A leader that lacks an earlier term's committed entry is detected (R4)."""
        raft = self.raft("s1r1")
        self.check_step("s1r1")
        raft.log.truncate_after(raft.commit_index - 1)
        raft.term, raft.vote = raft.term + 1, "s1r1"
        raft.become_leader()

        with self.assertRaises(GuaranteeViolation) as caught:
            self.check_step("s1r1")
        self.assertIn("R4 a leader has all", caught.exception.check)

    def test_late_election_win(self) -> None:
        """A paused candidate may win an old term without the later commits (R4)."""
        self.cluster.kill("s1r0")
        candidate, other = self.cluster.replicas["s1r1"], self.raft("s1r2")
        self.cluster.run_until(
            lambda: other.vote == "s1r1" and not candidate.is_leader, seconds_max=10
        )
        candidate.gate.inject("pause")
        term = self.raft("s1r1").term
        self.cluster.start("s1r0")
        self.cluster.run_until(
            lambda: (other.log.term(other.commit_index) or 0) > term, seconds_max=10
        )
        won = self.tally.reached["elections won"]

        candidate.gate.inject("resume")
        self.cluster.run_for(1)

        self.assertEqual(self.tally.reached["elections won"], won + 1)

    def test_commit_without_a_majority(self) -> None:
        """A commit before a majority has synced the entry is detected (S1)."""
        leader = self.raft("s1r0")
        leader.propose([leader.log.slice(1, 1, 0)[0].command])
        leader.commit_index = leader.log.last_index

        self.assert_incorrect("S1")

    def test_truncated_log(self) -> None:
        """A log that ends before its commit index is detected at once (R8)."""
        raft = self.raft("s1r1")
        self.check_step("s1r1")
        raft.log.truncate_after(raft.commit_index - 1)

        with self.assertRaises(GuaranteeViolation) as caught:
            self.check_step("s1r1")
        self.assertEqual(caught.exception.check, "R8 applied <= commit <= last")

    def test_lower_indexes(self) -> None:
        """A commit index or applied index that decreases is detected (R8)."""
        raft = self.raft("s1r1")
        self.check_step("s1r1")
        for both in (False, True):
            raft.applied_index -= 1
            raft.commit_index -= both

            with self.assertRaises(GuaranteeViolation) as caught:
                self.check_step("s1r1")
            self.assertEqual(
                caught.exception.check, "R8 commit and applied index never decrease"
            )

    def test_indexes_of_a_file(self) -> None:
        """A file whose commit index is beyond its log is detected (R8)."""
        disk = self.cluster.world.hosts["it1"].disk
        (file,) = disk.files.values()
        cursor = self.cluster.cursor("it1")
        commit_index = journal.last(cursor)[0] + 1
        journal.save(cursor, replace(journal.state(cursor), commit_index=commit_index))

        with self.assertRaises(GuaranteeViolation) as caught:
            self.checks._files["it"].on_written("it1", disk.generation, file)
        self.assertEqual(
            caught.exception.check, "R8 applied <= commit <= last, in the file"
        )

    def test_conflicting_committed_entry(self) -> None:
        """Different entries committed at one index are detected (S3)."""
        truth = CommittedLog(self.cluster.topology.group("s1"), self.tally)
        self.assertTrue(truth.record_commit("s1r0", 1, 1, b"[1]"))
        self.assertFalse(truth.record_commit("s1r1", 1, 1, b"[1]"))

        with self.assertRaises(GuaranteeViolation) as caught:
            truth.record_commit("s1r2", 1, 1, b"[2]")
        self.assertIn("S3", caught.exception.check)

    def test_differing_tables(self) -> None:
        """Tables that differ at one index are detected by their digests (S4)."""
        self.cluster.cursor("it1").execute("UPDATE digest SET digest = '0'")

        self.assert_incorrect("S4")

    def test_lower_term(self) -> None:
        """A stored term that decreases is detected (R7)."""
        self.save("it1", HardState(0))

        self.assert_incorrect("R7")

    def test_second_vote(self) -> None:
        """A second stored vote in one term is detected (R7)."""
        term = journal.state(self.cluster.cursor("it1")).hard_state.term
        self.save("it1", HardState(term, "it2"))

        self.assert_incorrect("R7")

    def test_new_file(self) -> None:
        """Once a new file is admitted, it must keep what it acknowledges."""
        self.cluster.kill("it1")
        self.cluster.world.hosts["it1"].disk.wipe()
        self.cluster.start("it1")
        self.cluster.run_for(12)
        files = self.checks._files["it"]
        self.assertEqual(files.durable["it1"].generation, 1)
        self.assertFalse(files.was_replaced("it1"))

        raft = self.raft("it1")
        last_index, term = raft.log.last_index, raft.log.last_term
        raft.log.truncate_after(last_index - 1)
        raft.log.append(Entry(last_index, term + 1, NO_OP))

        self.assert_incorrect("R3")

    def test_damaged_file(self) -> None:
        """A restored copy counts as a replaced file only if it lacks later writes."""
        disk = self.cluster.world.hosts["it1"].disk
        files = self.checks._files["it"]
        self.cluster.kill("it1")
        copy = disk.copy()
        disk.restore(copy)
        self.cluster.start("it1")
        self.cluster.run_for(1)
        self.assertEqual(files.durable["it1"].generation, 1)
        self.assertFalse(files.was_replaced("it1"))

        self.cluster.kill("it0")
        self.cluster.run_until_serving()
        self.cluster.kill("it1")
        disk.restore(copy)
        self.cluster.start("it1")
        self.cluster.run_for(0.1)

        self.assertTrue(files.was_replaced("it1"))

    def test_hole_in_a_log(self) -> None:
        """A gap in a log is detected (R3), unless the disk was damaged on purpose."""
        disk = self.cluster.world.hosts["it1"].disk
        cursor = self.cluster.cursor("it1")
        cursor.execute("DELETE FROM log WHERE idx = 2")
        self.assertGreater(journal.last(cursor)[0], 2)
        state = journal.state(cursor)

        # A new generation makes the checker read the log from its start.
        with self.assertRaises(GuaranteeViolation) as caught:
            self.write("it1", state.hard_state, 1)
        self.assertIn("R3", caught.exception.check)

        disk.damaged = True
        self.write("it1", state.hard_state, 2)

    def test_vote_of_a_new_file(self) -> None:
        """A vote from a new file that is not admitted yet is detected (R7)."""
        self.cluster.kill("it1")
        disk = self.cluster.world.hosts["it1"].disk
        disk.wipe()
        self.cluster.start("it1")
        files = self.checks._files["it"]
        self.cluster.run_until(
            lambda: files.durable["it1"].generation == 1, seconds_max=5
        )

        with self.assertRaises(GuaranteeViolation) as caught:
            self.write("it1", HardState(99, "it2"), disk.generation)
        self.assertEqual(
            caught.exception.check,
            "R7 R9 S2 a file that was not admitted never votes",
        )

    def test_two_votes_of_two_files(self) -> None:
        """A second vote in one term is detected even across two files."""
        group = self.cluster.topology.group("it")
        votes = VoteChecker(group, self.checks._files["it"], self.tally)
        granted = encode_message(RequestVoteReply(99, granted=True))
        self.write("it1", HardState(99, "it0"), 0)
        votes.on_delivery("it1", "it0", granted)
        self.write("it1", HardState(99, "it2"), 1)

        with self.assertRaises(GuaranteeViolation) as caught:
            votes.on_delivery("it1", "it2", granted)
        self.assertEqual(
            caught.exception.check, "R7 S2 one vote per term, across all restarts"
        )

    def test_vote_that_is_not_stored(self) -> None:
        """A vote that is sent before it is on disk is detected (R7)."""
        group = self.cluster.topology.group("it")
        votes = VoteChecker(group, self.checks._files["it"], self.tally)

        with self.assertRaises(GuaranteeViolation) as caught:
            votes.on_delivery(
                "it1", "it0", encode_message(RequestVoteReply(99, granted=True))
            )
        self.assertEqual(
            caught.exception.check, "R7 S2 a vote is on disk before it is sent"
        )

    def check_step(self, name: str) -> None:
        self.checks.on_step(self.cluster.replicas[name])

    def write(self, name: str, new: HardState, generation: int) -> None:
        """Sync a term and vote, and report the write as from disk ``generation``."""
        self.save(name, new)
        (file,) = self.cluster.world.hosts[name].disk.files.values()
        file.mark_synced()
        group = self.cluster.topology.group_of(name).name
        self.checks._files[group].on_written(name, generation, file)

    def save(self, name: str, new: HardState) -> None:
        cursor = self.cluster.cursor(name)
        journal.save(cursor, replace(journal.state(cursor), hard_state=new))
