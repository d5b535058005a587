"""A stall excuses a peer's silence, but only for a while, and only once."""

from itertools import count

from hypothesis import given
from hypothesis import strategies as st

from cartnet.replication.raft.silence import Silence
from cartnet.replication.raft.timing import STALL_TICKS
from tests.replication.raft.replicas import TICKS

TIMEOUT = TICKS.election
WAKES_MAX = TIMEOUT + TICKS.grace


def silent_for(ticks):
    silence = Silence()
    for _ in range(ticks):
        silence.tick()
    return silence


def stall(silence, missed_ticks):
    """Wake from a stall, as the driver does."""
    silence.on_loop_stall(missed_ticks, TICKS, TIMEOUT)
    for _ in range(STALL_TICKS):
        silence.tick()


@given(st.integers(0, TIMEOUT - 1), st.integers(1, 10_000))
def test_peer_has_two_heartbeats_after_any_stall(before, missed_ticks):
    silence = silent_for(before)

    stall(silence, missed_ticks)

    assert TIMEOUT - silence.ticks >= 2 * TICKS.heartbeat


@given(st.lists(st.integers(0, 100), min_size=WAKES_MAX, max_size=WAKES_MAX))
def test_no_stalls_postpone_the_timeout_for_ever(delays):
    silence = Silence()

    for missed_ticks in delays:
        if missed_ticks:
            stall(silence, missed_ticks)
        else:
            silence.tick()

    assert silence.ticks >= TIMEOUT


@given(st.lists(st.integers(1, 100)))
def test_silence_is_never_overstated(stalls):
    silence = Silence()

    for missed_ticks in stalls:
        stall(silence, missed_ticks)

    assert silence.ticks <= sum(stalls) + STALL_TICKS * len(stalls)


def test_stalls_count_once_the_peer_is_overdue():
    """So a long timeout needs no more wake-ups than a short one."""
    silence, timeout = Silence(), 100 * TIMEOUT

    for wakes in count(1):
        silence.on_loop_stall(timeout, TICKS, timeout)
        silence.tick()
        if silence.ticks >= timeout:
            assert wakes == 2 * TICKS.grace
            break


def test_message_renews_the_excuse():
    silence = silent_for(TIMEOUT - 1)
    stall(silence, 1)
    silence.reset()
    for _ in range(TIMEOUT - 1):
        silence.tick()

    stall(silence, 1)

    assert silence.ticks < TIMEOUT


def test_stall_does_not_revive_a_peer_that_has_timed_out():
    silence = silent_for(TIMEOUT)

    stall(silence, 1)

    assert silence.ticks >= TIMEOUT
