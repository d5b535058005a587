"""Long stalls are logged, and frequent ones are a problem."""

from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent

from cartnet.supervisor.stalls import FREQUENT_STALLS, StallLog


def stall_log():
    clock, events = Clock(), []
    return clock, StallLog(clock, Logger(observer=events.append)), events


def test_only_long_stalls_are_reported():
    _, log, events = stall_log()

    for seconds in (*[0.9] * 100, 3.84):
        log.record(seconds)

    (line,) = map(formatEvent, events)
    assert line.startswith("this process stalled for 3.8 s")
    assert log.describe_problem() is None


def test_occasional_stalls_are_no_problem():
    clock, log, _ = stall_log()

    for _ in range(20):
        clock.advance(3_600 / (FREQUENT_STALLS - 1))
        log.record(5)
        assert log.describe_problem() is None


def test_problem_lasts_until_an_hour_has_had_no_stall():
    clock, log, _ = stall_log()
    for seconds in range(FREQUENT_STALLS):
        log.record(2 + seconds)
    assert log.describe_problem().endswith("5. The longest took 6.0 seconds.")

    clock.advance(3_000)
    log.record(2)
    clock.advance(3_000)
    assert log.describe_problem().endswith("1. The longest took 2.0 seconds.")

    clock.advance(600)
    assert log.describe_problem() is None
    log.record(2)
    assert log.describe_problem() is None
