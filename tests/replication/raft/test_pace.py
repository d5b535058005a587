"""Tests of applying ahead of the local disk, and of announcing commits."""

from random import Random

from msgspec import Raw

from cartnet.replication.raft.leader import COMMITS_UNANNOUNCED_MAX
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    HardState,
)
from cartnet.replication.raft.raft import (
    APPLY_AHEAD_CACHE_BYTES_MAX,
    APPLY_AHEAD_ENTRIES_MAX,
    Raft,
)
from cartnet.replication.raft.timing import Ticks

COMMAND = Raw(b"1")


def member():
    return Raft(
        "a",
        ("a", "b", "c"),
        ticks=Ticks.of(0.1, 0.6, 0.025),
        random=Random(1),
        log=Log(),
        hard_state=HardState(1, "a"),
    )


def leader():
    """Return a leader whose first write never finishes."""
    raft = member()
    raft.connected.update(raft.others)
    raft.become_leader()
    raft.ready()
    acknowledge(raft)
    return raft


def acknowledge(raft):
    for other in raft.others:
        raft.step(other, AppendEntriesReply(1, match_index=raft.log.last_index))
    raft.mark_applied(raft.applicable_index)


def commit_one(raft):
    """Commit one more entry, and return the commit index sent with it."""
    raft.propose([COMMAND])
    raft.flush()
    _, append = raft.take_output().messages[-1]
    acknowledge(raft)
    return append.commit_index


def test_leader_applies_before_its_own_disk_syncs():
    raft = leader()
    raft.propose([COMMAND])
    assert (raft.is_busy, raft.applicable_index) == (True, 1)
    acknowledge(raft)
    assert (raft.is_busy, raft.applicable_index, raft.synced_index) == (False, 2, 0)


def test_entries_ahead_are_bounded():
    raft = leader()
    raft.propose([COMMAND] * APPLY_AHEAD_ENTRIES_MAX)
    acknowledge(raft)
    assert raft.applicable_index == APPLY_AHEAD_ENTRIES_MAX < raft.commit_index


def test_bytes_ahead_are_bounded():
    raft = leader()
    raft.propose([Raw(b"1" * APPLY_AHEAD_CACHE_BYTES_MAX)])
    raft.commit_through(2)
    assert raft.applicable_index < 2


def test_term_is_written_before_entries_are_applied():
    """A log with a later term than the hard state would count as damaged."""
    raft = member()
    raft.step("b", AppendEntries(2, 0, 0, 1, (Entry(1, 2, COMMAND),)))
    assert (raft.commit_index, raft.applicable_index) == (1, 0)
    raft.ready()
    assert raft.applicable_index == 1


def test_commits_are_announced_in_steps():
    raft = leader()
    steps = {commit_one(raft) for _ in range(COMMITS_UNANNOUNCED_MAX + 5)}
    assert steps == {1, 1 + COMMITS_UNANNOUNCED_MAX}
    raft.tick()
    assert raft.commit_index == commit_one(raft)


def test_admission_commit_is_announced_at_once():
    """A learner is promoted once it acknowledges the next entry."""
    raft = leader()
    commit_one(raft)
    raft.propose_change(Admission("c", "file"))
    acknowledge(raft)
    assert raft.commit_index == commit_one(raft)
