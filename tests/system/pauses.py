"""Pauses a real process amid customers who never retry."""

import itertools
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from urllib.request import urlopen

from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import PASSWORD
from tests.system.line_clients import LineClient
from tests.system.web import api

PAUSES = (2, 4)
"""In seconds: one is shorter than the default ``request_timeout``, and one longer."""

TIMING = "[timing]\nrequest_timeout = 3\n"

Visit = Callable[[], object]

_NUMBERS = itertools.count()


def buyer(address: str, stack: ExitStack) -> Visit:
    """Return a function that buys an item at a balancer, with idempotency keys."""
    line = stack.enter_context(LineClient(address, CONDITION_SECONDS_MAX))
    account = {"username": f"buyer{next(_NUMBERS)}", "password": PASSWORD}
    line.call("create_account", account)
    session = line.call("login", account)["session"]

    def buy() -> None:
        for call, args in (
            ("add_to_cart", {"item": "A", "quantity": 1}),
            ("get_cart", {}),
            ("checkout", {}),
            ("get_items", {"ids": ["A"]}),
        ):
            line.call(call, args, session=session, key=f"key{next(_NUMBERS)}")

    return buy


def web_visitors(cluster: ProcessCluster) -> list[Visit]:
    """Return functions that load a page, search, and log in and out without a key."""
    account = {"username": f"visitor{next(_NUMBERS)}", "password": PASSWORD}
    api(cluster, "POST", "/accounts", account)

    def load_page() -> None:
        url = f"http://127.0.0.1:{cluster.console_port}/items/A"
        urlopen(url, timeout=CONDITION_SECONDS_MAX).close()

    def log_in_and_out() -> None:
        with LineClient(cluster.balancers[0], CONDITION_SECONDS_MAX) as line:
            line.call("logout", session=line.call("login", account)["session"])

    search = partial(api, cluster, "GET", "/search?text=a")
    return [load_page, search, log_in_and_out, log_in_and_out]


@contextmanager
def _repeated(visits: Sequence[Visit]) -> Iterator[Callable[[], None]]:
    """Repeat each visit in a thread. Yield a function that waits for their progress."""
    ended, counts = threading.Event(), [0] * len(visits)

    def repeat(number: int) -> None:
        while not ended.is_set():
            visits[number]()
            counts[number] += 1

    def wait_for_progress() -> None:
        goals = [count + 2 for count in counts]
        eventually(
            lambda: (
                any(each.done() for each in running)
                or all(map(int.__ge__, counts, goals, strict=False))
            ),
            "every visit has been repeated",
        )

    with ThreadPoolExecutor(len(visits)) as threads:
        running = [threads.submit(repeat, number) for number in range(len(visits))]
        try:
            yield wait_for_progress
        finally:
            ended.set()
    for each in running:
        each.result()


def check_pauses(cluster: ProcessCluster, name: str, *, with_web: bool) -> None:
    """Check that no request to any balancer fails while a process pauses."""
    with cluster.operator() as operator:
        operator.call("change_item", {"item": "A", "stock": 100_000})
    with ExitStack() as stack:
        addresses = itertools.islice(itertools.cycle(cluster.balancers), 9)
        visits = [buyer(address, stack) for address in addresses]
        if with_web:
            visits += web_visitors(cluster)
        wait_for_progress = stack.enter_context(_repeated(visits))
        for seconds in PAUSES:
            wait_for_progress()
            pause(cluster, name, seconds)
        wait_for_progress()


def pause(cluster: ProcessCluster, name: str, seconds: float) -> None:
    cluster.processes[name].send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    cluster.processes[name].send_signal(signal.SIGCONT)
