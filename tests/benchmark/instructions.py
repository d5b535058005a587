"""Count the instructions of writes: ``python -m tests.benchmark.instructions``.

Two versions run the flash sale's shop under Valgrind, in the layout of "cartnet init".
One guest sends one HTTP request at a time. An order is three additions and a checkout.

The counts cover all threads of the server, but not the kernel. Its clock nearly stands
still, so they leave out work that waits for a timer, such as background jobs. With
--jobs, there are further batches, after which the clock leaps by half a minute, so that
every job runs once. Add --count 128 to give the jobs full batches, as under load. To
see the remaining noise, compare this checkout with itself: --against .
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator, Sequence
from configparser import ConfigParser
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Final

from tests.benchmark import layouts, load, processes, slow_clock
from tests.benchmark.figures import Figure, Table
from tests.benchmark.sale.guests import ADDRESS, EMAIL
from tests.benchmark.sale.shop import prepare
from tests.benchmark.shop import HERE, HTTP_ROUTES, STEPS, add_against_option
from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient

TITLES: Final = {"add": "an addition to a cart", "order": "a whole order"}
ITEMS: Final = 3
TIMING: Final = {"election_timeout": "30", "request_timeout": "60"}
"""Long timeouts, because the server starts slowly under Valgrind."""

LIMITS: Final = "all=6000 checkout=6000"
CHECKOUT: Final = {
    "contact": {"email": EMAIL},
    "address": ADDRESS,
    "shipping_method": "de",
    "payment_method": "bank_transfer",
}


class Callgrind:
    """Restarts a shop under Valgrind's tool Callgrind, and reads its counter."""

    def __init__(self, cluster: ProcessCluster) -> None:
        cluster.stop()
        settings = ConfigParser(interpolation=None)
        settings.read(path := cluster.folder / "cartnet.ini")
        settings["timing"] = TIMING
        settings["shop"].update(address_limit=LIMITS, account_limit=LIMITS)
        with path.open("w") as file:
            settings.write(file)
        shutil.copy(slow_clock.__file__, cluster.folder / "sitecustomize.py")
        cluster.environment["PYTHONPATH"] += f":{cluster.folder}"
        cluster.environment["PYTHONHASHSEED"] = "0"
        self._folder, self._dumps = cluster.folder, itertools.count(1)
        self._pipes = f"--vgdb-prefix={cluster.folder}/vgdb"
        valgrind = [
            "valgrind",
            "-q",
            "--tool=callgrind",
            "--instr-atstart=no",
            self._pipes,
        ]
        self._pid = cluster.start("all", "--role", "all", wrapper=valgrind).pid
        while cluster.out("all").count("serving after") < 2:  # This can take minutes.
            cluster.check_running()
            time.sleep(1)
        layouts.wait_until_ready(cluster)

    def command(self, *words: str) -> None:
        vgdb = ["vgdb", self._pipes, f"--pid={self._pid}"]
        subprocess.run([*vgdb, *words], check=True, capture_output=True)

    def run_jobs(self) -> None:
        """Move the server's clock forward, and wait until it is idle again."""
        os.kill(self._pid, signal.SIGUSR2)
        eventually(lambda: processes.cores([self._pid], 1) == 0, "the jobs have ended")

    def read(self) -> int:
        """Return the number of instructions since the last reading."""
        self.command("dump")
        dump = self._folder / f"callgrind.out.{self._pid}.{next(self._dumps)}"
        [total] = re.findall(rb"(?m)^totals: (\d+)", dump.read_bytes())
        return int(total)


def requests(kind: str, session: str, items: Sequence[str]) -> load.Requests:
    calls = [("add_to_cart", {"item": item, "quantity": 1}) for item in items]
    if kind == "order":
        calls.append(("checkout", CHECKOUT))
    for key, (call, arguments) in enumerate(itertools.cycle(calls)):
        body = json.dumps(arguments)
        yield (
            f"{HTTP_ROUTES[call]} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
            f"Authorization: Bearer {session}\r\nIdempotency-Key: {key}\r\n"
            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n"
            f"\r\n{body}"
        ).encode()


def measure(
    source: Path, count: int, repeats: int, *, jobs: bool
) -> Iterator[tuple[str, list[Figure]]]:
    """Yield the title and the figures of each batch of ``count`` operations."""
    with layouts.one_server(source) as cluster:
        items = prepare(cluster, ITEMS, units=1).items
        if source == HERE:
            cluster.wait_until_upgraded()
        with RetryingClient("guests", cluster.balancers) as client:
            streams = {
                kind: requests(kind, client.call("create_guest")["session"], items)
                for kind in TITLES
            }

        def send_batch(kind: str) -> None:
            guest = load.Connection(cluster.console_port, streams[kind], load.read_http)
            with closing(guest):
                for _ in range(count * STEPS[kind]):
                    guest.call(CONDITION_SECONDS_MAX)

        callgrind = Callgrind(cluster)
        cluster.processes["all"].send_signal(signal.SIGUSR2)
        send_batch("order")  # Python specialises code during its first runs.
        callgrind.command("instrumentation", "on")
        batches = {title: [partial(send_batch, kind)] for kind, title in TITLES.items()}
        if jobs:
            with_jobs = [partial(send_batch, "order"), callgrind.run_jobs]
            # This comes first, or the jobs would have to catch up with other batches.
            batches = {"a whole order, with the jobs": with_jobs, **batches}
            for _ in range(2):  # The last scrub is due within a minute.
                callgrind.run_jobs()
        for title, steps in batches.items():
            for is_warm in [False, *[True] * repeats]:
                for step in steps:
                    step()
                each = callgrind.read() / count
                if is_warm:
                    yield title, [Figure("1,000 instructions", each / 1e3, "<= 1.05 x")]


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.instructions", description=__doc__
    )
    add_against_option(parser)
    parser.add_argument("--count", type=int, default=9, help="operations in a batch")
    parser.add_argument("--repeats", type=int, default=5, help="the number of batches")
    parser.add_argument("--jobs", action="store_true", help="count background jobs")
    options = parser.parse_args()
    if min(options.count, options.repeats) <= 0:
        parser.error("--count and --repeats must be more than 0")
    if not shutil.which("valgrind"):
        parser.error("Valgrind is not installed")
    print(processes.describe_machine(), flush=True)
    versions = [("cartnet", HERE), options.against]
    table = Table([name for name, _ in versions])
    for name, source in versions:
        batches = measure(source, options.count, options.repeats, jobs=options.jobs)
        for title, figures in batches:
            table.add(title, name, figures)
    print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
