"""Tests of voting during membership changes (chapter 4)."""

from random import Random

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    ClusterConfiguration,
    Entry,
    RequestVoteReply,
    TimeoutNow,
)
from tests.replication.raft.replicas import TICKS, Replica, deliver, entries, settle


def configuration(index: int, voters: str, learners: str = "") -> ClusterConfiguration:
    return ClusterConfiguration(
        {n: f"{n}:1" for n in voters + learners}, tuple(learners), 4, index
    )


class ConfigurationTests(SynchronousTestCase):
    """The replica a, in a group bootstrapped with a, b and c."""

    def setUp(self) -> None:
        self.replica = Replica("a", ("a", "b", "c"), Random(1))
        self.replica.start()
        self.raft = self.replica.raft

    def follow(self, voters: str, commit_index: int = 0) -> None:
        entry = Entry(1, 1, msgspec.Raw(msgspec.json.encode(configuration(1, voters))))
        sent = AppendEntries(1, 0, 0, commit_index, (entry,), has_rosters=True)
        deliver(self.replica, "b", sent)

    def lead(self) -> None:
        self.raft.become_candidate(handed_over=True)
        deliver(self.replica, "b", RequestVoteReply(1, granted=True))
        self.assertFalse(self.raft.may_change, "nothing of its term is committed")
        self.acknowledge("b")

    def acknowledge(self, name: str) -> None:
        deliver(self.replica, name, AppendEntriesReply(1, self.raft.log.last_index))

    def test_configuration_applies_while_it_is_in_the_log(self) -> None:
        self.follow("abcd")
        self.assertEqual(self.raft.voters, tuple("abcd"))
        self.assertEqual(self.raft.applied_configuration.voters, tuple("abc"))

        deliver(self.replica, "c", AppendEntries(2, 0, 0, 0, entries(2)))

        self.assertEqual(self.raft.voters, tuple("abc"))

    def test_removed_replica_may_campaign_until_removal_commits(self) -> None:
        self.follow("bc")
        self.assertTrue(self.raft.may_campaign)
        self.follow("bc", commit_index=1)
        for _ in range(3 * TICKS.election):
            self.raft.tick()

        self.assertIsInstance(self.raft.role, Follower)
        self.assertIsNone(self.raft.leader)

    def test_only_voters_elect(self) -> None:
        self.follow("bc")
        self.raft.add_peers("d")
        self.raft.become_candidate(handed_over=True)
        for name in "bdc":
            self.assertFalse(self.raft.is_leader)
            deliver(self.replica, name, RequestVoteReply(2, granted=True))

        self.assertTrue(self.raft.is_leader)

    def test_one_change_at_a_time_and_no_learner_commits_it(self) -> None:
        self.lead()
        for change in (configuration(2, "abc", "d"), Admission("d", "d1")):
            self.raft.propose_change(change)
            self.acknowledge("d")
            self.assertFalse(self.raft.may_change)
            self.acknowledge("b")
            self.assertTrue(self.raft.may_change)

    def test_removed_leader_steps_down(self) -> None:
        """It does not count itself, and steps down even if its transfer fails."""
        self.lead()
        self.raft.propose_change(configuration(2, "bc"))
        self.acknowledge("b")
        self.assertEqual(self.raft.commit_index, 1)
        self.acknowledge("c")
        self.raft.tick()
        self.assertIn(("b", TimeoutNow(1)), settle(self.replica))

        for _ in range(TICKS.election):
            self.acknowledge("b")
            self.acknowledge("c")
            self.raft.tick()

        self.assertFalse(self.raft.is_leader)

    def test_messages_from_a_removed_peer_are_ignored(self) -> None:
        self.lead()
        self.raft.add_peers("d")
        self.raft.remove_peer("d")
        self.acknowledge("d")

        self.assertEqual(self.raft.match_index("d"), 0)
