"""The clock that stands still while its process is stalled."""

from random import Random

import pytest

from cartnet.base.process_clock import (
    LATE_SECONDS,
    PROBE_SECONDS,
    STALL_EXCUSED_SECONDS_MAX,
    ProcessClock,
)
from cartnet.verification.simulator.world import World
from tests import cases

TIMEOUT = 3.0
UNNOTICED = PROBE_SECONDS + LATE_SECONDS
"""The most of a stall that counts as running time."""


class Process:
    """A simulated process with such a clock."""

    def __init__(self):
        world = World(1)
        self.real, self.host = world.clock, world.host("server")
        self.cpu_seconds, self.stalls = 0.0, []
        self.clock = ProcessClock(
            self.host.environment.real_clock,
            lambda: self.cpu_seconds,
            TIMEOUT,
            self.stalls.append,
        )
        self.clock.start()

    def stall(self, seconds):
        """Stall, and return before any overdue timer has run."""
        self.host.pause()
        self.real.run_for(seconds)
        self.host.resume()

    def set_timer(self, seconds):
        """Return the timer, and a list that gets the real seconds that it took."""
        began, took = self.real.seconds(), []
        timer = self.clock.callLater(
            seconds, lambda: took.append(self.real.seconds() - began)
        )
        return timer, took


@pytest.fixture
def process():
    return Process()


def test_timer_is_punctual_without_stalls(process):
    _, took = process.set_timer(TIMEOUT)

    process.real.run_for(10)

    assert (took, process.stalls) == ([pytest.approx(TIMEOUT)], [])


def test_stall_postpones_a_timer(process):
    _, took = process.set_timer(TIMEOUT)

    process.stall(4)
    process.real.run_for(10)

    assert took == [pytest.approx(TIMEOUT + 4 - UNNOTICED)]
    assert process.stalls == [pytest.approx(4 - UNNOTICED)]


def test_first_reading_after_a_stall_leaves_it_out(process):
    """A socket may be read before any timer runs."""
    before = process.clock.seconds()

    process.stall(4)

    assert process.clock.seconds() - before == pytest.approx(UNNOTICED)


def test_timer_that_is_set_after_a_stall_is_not_postponed(process):
    process.stall(4)
    _, took = process.set_timer(1)

    process.real.run_for(10)

    assert took == [pytest.approx(1)]


def test_computing_is_no_stall(process):
    """Otherwise an overloaded process would keep its calls for longer."""
    _, took = process.set_timer(TIMEOUT)

    process.cpu_seconds += 4
    process.stall(4)
    process.real.run_for(10)

    assert (took, process.stalls) == ([pytest.approx(4)], [])


def test_long_stall_is_reported_in_full_but_ends_the_wait(process):
    _, took = process.set_timer(TIMEOUT)

    process.stall(60)
    process.real.run_for(10)

    assert took == [pytest.approx(60)]
    assert process.stalls == [pytest.approx(60 - UNNOTICED)]


def test_later_stalls_are_excused_again(process):
    for _ in range(3):
        _, took = process.set_timer(TIMEOUT)

        process.stall(9)
        process.real.run_for(5)

        assert took == [pytest.approx(TIMEOUT + 9, abs=UNNOTICED + 1e-6)]


def test_timers_can_be_moved_and_cancelled_across_a_stall(process):
    timers = [process.set_timer(TIMEOUT) for _ in range(3)]
    (earlier, _), (later, _), (cancelled, _) = timers

    process.stall(4)
    earlier.reset(1)
    later.reset(5)
    cancelled.cancel()
    process.real.run_for(10)

    assert [took for _, took in timers] == [[pytest.approx(5)], [pytest.approx(9)], []]
    assert not any(timer.active() for timer, _ in timers)
    assert process.clock.getDelayedCalls() == ()


@pytest.mark.parametrize("seed", range(cases(50)))
def test_random_stalls(process, seed):
    """The clock never goes back, and no call is extended by more than the limit."""
    random, readings, calls = Random(seed), [], []

    def begin_call():
        readings.append(process.clock.seconds())
        deadline, began = readings[-1] + TIMEOUT, process.real.seconds()
        process.clock.callLater(TIMEOUT, end_call, deadline, began)

    def end_call(deadline, began):
        assert process.clock.seconds() >= deadline
        # A stalled process cannot end a call, so judge by when the last stall began.
        calls.append(running_until - began)

    for _ in range(40):
        begin_call()
        running_until = process.real.seconds()
        process.stall(random.choice((0.05, 0.3, 1, 4, 15)) * random.random())
        process.cpu_seconds += random.choice((0, 0, 0.1))
        begin_call()
        process.real.run_for(random.choice((0.01, 0.3, 2)) * random.random())
    process.real.run_for(TIMEOUT + 1)

    assert readings == sorted(readings)
    assert len(calls) == len(readings)
    assert TIMEOUT < max(calls) <= TIMEOUT + STALL_EXCUSED_SECONDS_MAX + 1e-6
