"""Tests of holding entries back from followers that the majority does not need."""

import pytest
from msgspec import Raw

from cartnet.replication.raft.leader import ENTRIES_DEFERRED_MAX
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    TimeoutNow,
)
from tests.replication.raft.replicas import TICKS, deliver, leader, settle


def acknowledge(replica, names):
    """Acknowledge the whole log from each follower in turn, and return the messages."""
    reply = AppendEntriesReply(2, match_index=replica.raft.log.last_index)
    return [sent for name in names for sent in deliver(replica, name, reply)]


def group(order="bc", uncounted=""):
    """Return the leader a, whose followers have acknowledged in the given order."""
    replica = leader(*sorted(order))
    replica.raft.uncounted.update(uncounted)
    settle(replica)
    acknowledge(replica, order)
    assert write(replica) == "".join(sorted(order))
    acknowledge(replica, order)
    return replica


def receivers(replica):
    """Return the followers that are sent entries now."""
    sent = settle(replica)
    return "".join(to for to, m in sent if isinstance(m, AppendEntries) and m.entries)


def write(replica, count=1):
    replica.raft.propose([Raw(b"1")] * count)
    return receivers(replica)


def tick(replica):
    replica.raft.tick()
    return receivers(replica)


@pytest.mark.parametrize(
    ("order", "expected"),
    [("b", "b"), ("bc", "b"), ("cb", "bc"), ("bcde", "bc"), ("ebcd", "bce")],
)
def test_only_late_followers_outside_the_preferred_majority_wait(order, expected):
    assert write(group(order)) == expected


def test_deferred_entries_are_sent_together():
    replica = group()
    for _ in range(TICKS.defer - 1):
        assert write(replica) == "b"
        acknowledge(replica, "b")
        assert tick(replica) == ""
    assert replica.raft.deferred_after == 12

    assert tick(replica) == "c"
    assert replica.raft.deferred_after is None


def test_deferred_entries_are_bounded():
    replica = group()
    assert write(replica, ENTRIES_DEFERRED_MAX - 1) == "b"
    assert write(replica) == "bc"


def test_silent_follower_delays_only_one_commit():
    replica = group()
    write(replica)
    assert [tick(replica), tick(replica)] == ["", "c"]
    acknowledge(replica, "c")

    assert replica.raft.commit_index == 13
    assert write(replica) == "bc"


def test_lost_connection_ends_the_wait():
    replica = group()
    write(replica)
    replica.raft.peer_disconnected("b")
    assert receivers(replica) == "c"


def test_transfer_ends_the_wait():
    replica = group()
    write(replica)
    acknowledge(replica, "b")
    replica.raft.transfer_leadership("c")

    assert receivers(replica) == "c"
    assert ("c", TimeoutNow(2)) in acknowledge(replica, "c")


def test_membership_entry_is_sent_to_all():
    replica = group()
    replica.raft.propose_change(Admission("c", "file"))
    assert receivers(replica) == "bc"


@pytest.mark.parametrize("learner", "bc")
def test_nobody_waits_beside_an_unregistered_voter(learner):
    assert write(group(uncounted=learner)) == "bc"
