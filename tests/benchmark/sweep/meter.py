"""Measures an operation's processor time, while a shopper keeps asking the shop."""

import math
import resource
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from http.client import HTTPConnection
from typing import Final, NamedTuple, Self

from tests.benchmark import processes
from tests.benchmark.figures import number
from tests.benchmark.order_search import timed
from tests.benchmark.sweep.operations import Operation
from tests.benchmark.sweep.shop import Shop
from tests.system.bookkeeping import Bookkeeper

PAUSE_SECONDS: Final = 0.02
"""The shopper's pause between two probes. A shorter wait than this can be missed."""

CALIBRATION_PROBES: Final = 50

IDLE_PROBES, IDLE_CORES = 3, 0.15
"""The shop is idle if it has used less than this share of a core for so many probes."""

JOBS_SECONDS_MAX: Final = 30
"""The longest wait for the background work that an operation leaves behind."""


class Result(NamedTuple):
    """One operation's measurement.

    :ivar processor_ms: The time of the server, its children, PostgreSQL and a command,
        until the shop is idle again.
    :ivar problem: The reason why the figures are not those of a complete operation.
    """

    processor_ms: float = 0
    response_ms: float = 0
    longest_wait_ms: float = 0
    problem: str = ""

    def __str__(self) -> str:
        figures = (
            f"processor {number(self.processor_ms)} ms,"
            f" response {number(self.response_ms)} ms,"
            f" longest wait {number(self.longest_wait_ms)} ms"
        )
        return f"{figures}; {self.problem}" if self.problem else figures


def _describe(error: BaseException) -> str:
    return " ".join(f"{type(error).__name__}: {error}".split())[:200]


class Meter:
    """Measures operations in one shop. The cost of its own probes is subtracted.

    :param probes_max: The most probes in one operation, after which the shopper only
        pauses. With a limit, the longest wait can be missed.
    """

    def __init__(self, shop: Shop, probes_max: float = math.inf) -> None:
        self._shop = shop
        self._probes_max = probes_max
        self._probes_left = math.inf
        self._probes = 0
        self._seconds_per_probe = 0.0
        self._longest_wait = 0.0
        self._stack = ExitStack()

    def __enter__(self) -> Self:
        cluster, enter = self._shop.cluster, self._stack.enter_context
        self._pool = enter(ThreadPoolExecutor(1))
        self._web = enter(closing(HTTPConnection("127.0.0.1", cluster.console_port)))
        shopper = enter(Bookkeeper("guest", cluster.balancers))
        guests = self._shop.guest_of_each_shard()
        # A cart may be cached, but the orders always wait for the shard's other reads.
        self._requests = [
            self._fetch_page,
            partial(shopper.call, "get_cart", session=guests[0]),
            *(partial(shopper.call, "list_orders", session=each) for each in guests),
        ]
        self._probe()
        processes.wait_until_calm(self._shop.pids)
        costs = []
        for _ in range(CALIBRATION_PROBES):
            before = self._used_seconds()
            self._probe()
            costs.append(self._used_seconds() - before)
        self._seconds_per_probe = sorted(costs)[len(costs) // 2]
        self._probes_left = self._probes_max
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def measure(self, operation: Operation) -> Result:
        """Prepare and run an operation. A failure becomes the result's ``problem``."""
        try:
            step = operation.prepare(self._shop)
        except Exception as error:
            return Result(problem=f"not prepared, {_describe(error)}")
        self._probe_until_idle()
        before, self._longest_wait = self._used_seconds(), 0
        self._probes_left = self._probes_max
        began, ends = time.perf_counter(), []
        running = self._pool.submit(step)
        running.add_done_callback(lambda _: ends.append(time.perf_counter()))
        while not ends:
            self._probe()
        problem = "" if self._probe_until_idle() else "the shop is still busy"
        if failure := running.exception():
            problem = _describe(failure)
        seconds = max(0, self._used_seconds() - before), ends[0] - began
        return Result(
            *(1000 * each for each in (*seconds, self._longest_wait)), problem
        )

    def _fetch_page(self) -> None:
        self._web.request("GET", "/items/mug")
        self._web.getresponse().read()

    def _probe(self) -> None:
        if self._probes_left:
            self._longest_wait = max(self._longest_wait, *map(timed, self._requests))
            self._probes += 1
            self._probes_left -= 1
        time.sleep(PAUSE_SECONDS)

    def _probe_until_idle(self) -> bool:
        """Return whether the shop has become idle in time."""
        deadline = time.perf_counter() + JOBS_SECONDS_MAX
        while time.perf_counter() < deadline:
            before = self._used_seconds()
            for _ in range(IDLE_PROBES):
                self._probe()
            if self._used_seconds() - before < IDLE_CORES * IDLE_PROBES * PAUSE_SECONDS:
                return True
        return False

    def _used_seconds(self) -> float:
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        shop = sum(map(processes.tree_processor_seconds, self._shop.pids))
        probes = self._probes * self._seconds_per_probe
        return shop + commands.ru_utime + commands.ru_stime - probes
