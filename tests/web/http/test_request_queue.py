"""The queue that limits how many HTTP requests are worked on at once."""

from __future__ import annotations

import random

import pytest
from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock

from cartnet.web.http.request_queue import (
    ACTIVE_SECONDS_MAX,
    HTTP_ACTIVE_REQUESTS_MAX,
    HTTP_QUEUE_SECONDS_MAX,
    TURN_SECONDS_MAX,
    RequestQueue,
)


class Requests:
    """Requests that hang until the test finishes them."""

    def __init__(self):
        self.clock = Clock()
        self.queue = RequestQueue(self.clock)
        self.arrivals, self.starts, self.hanging, self.results = [], {}, {}, {}

    def send(self, count):
        for _ in range(count):
            number = len(self.arrivals)
            self.arrivals.append(self.clock.seconds())
            result = self.queue.run(lambda number=number: self._start(number))
            result.addBoth(lambda value, n=number: self.results.update({n: value}))

    def _start(self, number):
        self.starts[number] = self.clock.seconds()
        self.hanging[number] = Deferred()
        return self.hanging[number]


def test_a_finished_or_failed_request_makes_room():
    requests = Requests()
    requests.send(HTTP_ACTIVE_REQUESTS_MAX + 3)
    assert len(requests.starts) == HTTP_ACTIVE_REQUESTS_MAX

    requests.hanging[5].callback(b"five")
    requests.hanging[6].errback(KeyError())
    requests.clock.advance(0)

    assert list(requests.starts) == list(range(HTTP_ACTIVE_REQUESTS_MAX + 2))
    assert requests.results[5] == b"five"
    assert requests.results[6].check(KeyError)


def test_hanging_requests_stop_counting():
    requests = Requests()
    requests.send(3 * HTTP_ACTIVE_REQUESTS_MAX)

    requests.clock.advance(ACTIVE_SECONDS_MAX)

    assert len(requests.starts) == 2 * HTTP_ACTIVE_REQUESTS_MAX


def test_slow_handlers_leave_the_reactor_a_turn():
    clock, started = Clock(), []
    queue = RequestQueue(clock)

    def handle():
        started.append(None)
        clock.rightNow += TURN_SECONDS_MAX * 0.6
        return succeed(b"")

    for _ in range(5):
        queue.run(handle)
    assert len(started) == 2

    other_work = []
    clock.callLater(0, lambda: other_work.append(len(started)))
    clock.advance(0)
    assert (other_work, len(started)) == ([4], 5)


@pytest.mark.parametrize("seed", range(5))
def test_requests_start_in_order_and_in_time(seed):
    chance, requests, step = random.Random(seed), Requests(), 0.125
    for _ in range(40):
        requests.send(chance.choice([0, 1, 30, 400]))
        for number in list(requests.hanging)[: chance.choice([0, 0, 50])]:
            requests.hanging.pop(number).callback(b"")
        requests.clock.advance(step)
    requests.clock.pump([step] * round(HTTP_QUEUE_SECONDS_MAX / step))

    assert list(requests.starts) == list(range(len(requests.arrivals)))
    waits = [start - requests.arrivals[n] for n, start in requests.starts.items()]
    assert ACTIVE_SECONDS_MAX < max(waits) <= HTTP_QUEUE_SECONDS_MAX
    assert not requests.clock.getDelayedCalls()
