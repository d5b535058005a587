"""Tests of how a follower handles stale, conflicting and repeated messages."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    HardState,
    Heartbeat,
    HeartbeatReply,
    PeerMessage,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from tests.replication.raft.replicas import Contents, Replica, deliver, entries


class FollowerTests(SynchronousTestCase):
    """The follower b in term 3, with entries of terms 1, 1, 2, 2."""

    def setUp(self) -> None:
        self.replica = Replica("b", ("a", "b", "c"), Random(1))
        self.replica.written = Contents(HardState(3), entries(1, 1, 2, 2), 1, 1)
        self.replica.start()
        self.raft = self.replica.raft

    def deliver(self, message: PeerMessage) -> list[PeerMessage]:
        """Deliver a message from a, and return the replies."""
        return [message for _, message in deliver(self.replica, "a", message)]

    def test_commits_no_further_than_the_append(self) -> None:
        """Later entries may conflict with the leader's, so they stay uncommitted."""
        self.deliver(AppendEntries(3, 2, 1, commit_index=4))

        self.assertEqual(self.raft.commit_index, 2)
        self.assertEqual(self.raft.log.last_index, 4)

    def test_conflict_is_overwritten(self) -> None:
        """The first conflicting entry and all later ones are replaced."""
        replies = self.deliver(AppendEntries(3, 2, 1, 1, entries(3, first=3)))

        self.assertEqual([e.term for e in self.replica.written.log], [1, 1, 3])
        self.assertEqual(replies, [AppendEntriesReply(3, match_index=3)])

    def test_committed_entry_is_contradicted(self) -> None:
        """The log is unchanged, and the conflict is reported to force a rebuild."""
        self.deliver(Heartbeat(3, commit_index=4, round=1))

        replies = self.deliver(AppendEntries(3, 2, 1, 2, entries(3, first=3)))

        self.assertEqual((replies, self.raft.contradicted_at), ([], 3))
        self.assertEqual([e.term for e in self.replica.written.log], [1, 1, 2, 2])

    def test_compacted_entry_is_contradicted(self) -> None:
        """A conflict with a compacted entry is reported too."""
        self.deliver(Heartbeat(3, commit_index=4, round=1))
        self.raft.compact(4)

        replies = self.deliver(AppendEntries(3, 2, 1, 2, entries(3, first=3)))

        self.assertEqual((replies, self.raft.contradicted_at), ([], 3))

    def test_append_from_before_the_log(self) -> None:
        """The reply acknowledges everything that both sides know to be committed."""
        self.deliver(Heartbeat(3, commit_index=4, round=1))
        self.raft.compact(4)

        replies = self.deliver(AppendEntries(3, 1, 1, 3, entries(1, first=2)))

        self.assertEqual(replies, [AppendEntriesReply(3, match_index=3)])
        self.assertIsNone(self.raft.contradicted_at)

    def test_repeated_append_keeps_later_entries(self) -> None:
        replies = self.deliver(AppendEntries(3, 1, 1, 1, entries(1, first=2)))

        self.assertEqual(self.raft.log.last_index, 4)
        self.assertEqual(replies, [AppendEntriesReply(3, match_index=2)])

    def test_stale_leader_only_learns_the_new_term(self) -> None:
        append = self.deliver(AppendEntries(2, 4, 2, 4, entries(2, first=5)))
        heartbeat = self.deliver(Heartbeat(2, commit_index=4, round=7))

        self.assertEqual(append, [HeartbeatReply(3, round=0)])
        self.assertEqual(heartbeat, [HeartbeatReply(3, round=0)])
        self.assertEqual((self.raft.log.last_index, self.raft.commit_index), (4, 1))

    def test_timeout_now_from_a_non_leader_is_ignored(self) -> None:
        self.assertEqual(self.deliver(TimeoutNow(3)), [])

        self.assertEqual(self.raft.term, 3)

    def test_append_after_a_gap_is_rejected_with_a_hint(self) -> None:
        replies = self.deliver(AppendEntries(3, 9, 3, 1, entries(3, first=10)))

        rejection = AppendEntriesReply(3, rejected_index=9, conflict_index=5)
        self.assertEqual(replies, [rejection])
        self.assertEqual(len(self.replica.written.log), 4)

    def test_new_database_votes_only_after_its_admission_term(self) -> None:
        self.raft.admitted = False
        request = RequestVote(4, 9, 3, handed_over=True)
        self.assertEqual(self.deliver(request), [RequestVoteReply(4, granted=False)])

        self.raft.admit(4)

        self.assertEqual(self.deliver(request), [RequestVoteReply(4, granted=False)])
        request = RequestVote(5, 9, 3, handed_over=True)
        self.assertEqual(self.deliver(request), [RequestVoteReply(5, granted=True)])
