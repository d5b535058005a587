"""The queue that limits how many HTTP requests are worked on at once."""

import random

import pytest
from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.web.site.request_queue import (
    ACTIVE_SECONDS_MAX,
    HTTP_ACTIVE_REQUESTS_MAX,
    HTTP_QUEUE_SECONDS_MAX,
    SLOW_CALLS_MIN,
    SLOW_SECONDS,
    TURN_SECONDS_MAX,
    RequestQueue,
)

pytestmark = pytest.mark.standard


class Requests:
    """Requests that hang until the test finishes them."""

    def __init__(self):
        self.clock = Clock()
        self.queue = RequestQueue(self.clock)
        self.arrivals, self.starts, self.hanging, self.results = [], {}, {}, {}

    def send(self, count, kind="call"):
        for _ in range(count):
            number = len(self.arrivals)
            self.arrivals.append(self.clock.seconds())
            result = self.queue.run(lambda number=number: self._start(number), kind)
            result.addBoth(lambda value, n=number: self.results.update({n: value}))

    def _start(self, number):
        self.starts[number] = self.clock.seconds()
        self.hanging[number] = Deferred()
        return self.hanging[number]

    def serve(self, seconds, outcome=b""):
        """Finish the oldest request 16 times a second; return the most open."""
        most = 0
        for _ in range(round(16 * seconds)):
            self.clock.advance(1 / 16)
            most = max(most, len(self.hanging))
            self.hanging.pop(min(self.hanging)).callback(outcome)
        return most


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
    requests.send(4 * HTTP_ACTIVE_REQUESTS_MAX)

    requests.clock.advance(ACTIVE_SECONDS_MAX)

    assert len(requests.starts) == 3 * HTTP_ACTIVE_REQUESTS_MAX


def saturated(kind="call", outcome=b"", count=SLOW_CALLS_MIN):
    """Return requests that fill the queue's room, and that have become slow."""
    requests = Requests()
    requests.send(HTTP_ACTIVE_REQUESTS_MAX + count, kind)
    requests.clock.rightNow += SLOW_SECONDS
    for number in range(count):
        requests.hanging.pop(number).callback(outcome)
    requests.clock.advance(0)
    return requests


@pytest.mark.parametrize("outcome", [b"", Failure(ApiError("out_of_stock", ""))])
def test_a_saturated_shop_gets_no_further_load(outcome):
    requests = saturated(outcome=outcome)
    requests.send(1000)

    assert (
        requests.serve(HTTP_QUEUE_SECONDS_MAX / 2, outcome) == HTTP_ACTIVE_REQUESTS_MAX
    )


@pytest.mark.parametrize(("kind", "count"), [("page", SLOW_CALLS_MIN), ("call", 2)])
def test_slow_pages_and_a_few_long_polls_are_no_sign_of_saturation(kind, count):
    requests = saturated(kind, count=count)
    requests.send(HTTP_ACTIVE_REQUESTS_MAX)

    requests.clock.advance(ACTIVE_SECONDS_MAX - SLOW_SECONDS)

    assert len(requests.starts) == len(requests.arrivals)


def test_urgent_calls_go_first():
    requests = saturated()
    for kind in "call", "urgent call":
        requests.send(1, kind)
    *_, call, urgent = range(len(requests.arrivals))

    requests.serve(0.25)

    assert list(requests.starts)[-2:] == [urgent, call]


def test_urgent_call_waits_under_a_second_behind_the_longest_queue():
    requests = saturated()
    for _ in range(round(2 * HTTP_QUEUE_SECONDS_MAX)):
        requests.send(100)
        requests.serve(1)
    urgent = len(requests.arrivals)
    requests.send(1, "urgent call")

    requests.serve(0.875)

    assert urgent in requests.starts


def test_slow_calls_hold_back_the_queue_beside_theirs():
    requests, started = saturated(), []
    pages = RequestQueue(requests.clock, saturated_with=requests.queue)

    def hang():
        started.append(Deferred())  # A garbage-collected request would make room.
        return started[-1]

    for _ in range(2 * HTTP_ACTIVE_REQUESTS_MAX):
        pages.run(hang, "page")

    requests.serve(2 * ACTIVE_SECONDS_MAX)

    assert len(started) == HTTP_ACTIVE_REQUESTS_MAX


def test_late_calls_are_refused_but_late_pages_start():
    requests = saturated()
    requests.send(1, "page")
    requests.send(1)
    *_, page, call = range(len(requests.arrivals))

    requests.clock.advance(HTTP_QUEUE_SECONDS_MAX)

    assert page in requests.starts
    assert call not in requests.starts
    assert requests.results[call].value.code == "overloaded"


def test_slow_handlers_leave_the_reactor_a_turn():
    clock, started = Clock(), []
    queue = RequestQueue(clock)

    def handle():
        started.append(None)
        clock.rightNow += TURN_SECONDS_MAX * 0.6
        return succeed(b"")

    for _ in range(5):
        queue.run(handle, "call")
    assert len(started) == 2

    other_work = []
    clock.callLater(0, lambda: other_work.append(len(started)))
    clock.advance(0)
    assert (other_work, len(started)) == ([4], 5)


@pytest.mark.parametrize("seed", range(5))
def test_requests_start_in_order_and_in_time_during_an_outage(seed):
    chance, requests, step = random.Random(seed), Requests(), 0.125
    for _ in range(40):
        requests.send(chance.choice([0, 1, 30, 400]))
        for number in list(requests.hanging)[: chance.choice([0, 0, 50])]:
            requests.hanging.pop(number).errback(ApiError("timeout", ""))
        requests.clock.advance(step)
    requests.clock.pump([step] * round(HTTP_QUEUE_SECONDS_MAX / step))

    assert list(requests.starts) == list(range(len(requests.arrivals)))
    waits = [start - requests.arrivals[n] for n, start in requests.starts.items()]
    assert ACTIVE_SECONDS_MAX < max(waits) < HTTP_QUEUE_SECONDS_MAX
    assert not requests.clock.getDelayedCalls()
