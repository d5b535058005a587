"""Tests of applying ahead of the local disk, and of announcing commits."""

from __future__ import annotations

from random import Random

from msgspec import Raw

from cartnet.base.limits import (
    AHEAD_CACHE_BYTES_MAX,
    AHEAD_ENTRIES_MAX,
    COMMITS_UNTOLD_MAX,
)
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    HardState,
)
from cartnet.replication.raft.raft import Raft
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
    raft.applied(raft.applicable_index)


def told(raft):
    """Commit one more entry, and return the commit index sent with it."""
    raft.propose([COMMAND])
    raft.flush()
    _, append = raft.take_output().messages[-1]
    acknowledge(raft)
    return append.commit_index


def test_followers_are_enough():
    raft = leader()
    raft.propose([COMMAND])
    assert (raft.is_busy, raft.applicable_index) == (True, 1)
    acknowledge(raft)
    assert (raft.is_busy, raft.applicable_index, raft.synced_index) == (False, 2, 0)


def test_entries_ahead_are_bounded():
    raft = leader()
    raft.propose([COMMAND] * AHEAD_ENTRIES_MAX)
    acknowledge(raft)
    assert raft.applicable_index == AHEAD_ENTRIES_MAX < raft.commit_index


def test_bytes_ahead_are_bounded():
    raft = leader()
    raft.propose([Raw(b"1" * AHEAD_CACHE_BYTES_MAX)])
    raft.commit_through(2)
    assert raft.applicable_index < 2


def test_the_term_goes_first():
    """A log with a later term than the hard state would count as damaged."""
    raft = member()
    raft.step("b", AppendEntries(2, 0, 0, 1, (Entry(1, 2, COMMAND),)))
    assert (raft.commit_index, raft.applicable_index) == (1, 0)
    raft.ready()
    assert raft.applicable_index == 1


def test_commits_are_told_in_steps():
    raft = leader()
    steps = {told(raft) for _ in range(COMMITS_UNTOLD_MAX + 5)}
    assert steps == {1, 1 + COMMITS_UNTOLD_MAX}
    raft.tick()
    assert raft.commit_index == told(raft)


def test_an_admission_is_told_at_once():
    """A learner is promoted once it acknowledges the next entry."""
    raft = leader()
    told(raft)
    raft.change(Admission("c", "file"))
    acknowledge(raft)
    assert raft.commit_index == told(raft)
