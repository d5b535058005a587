"""Count the instructions of a purchase: ``python -m tests.benchmark.instructions``.

Two versions run the flash sale's shop under Valgrind, in the layout of "cartnet init".
The purchases are those of ``tests.benchmark.purchase``. With --pages, the load is the
cached item pages of ``tests.benchmark.targets`` instead.

The counts cover all threads of the server, but not the kernel. Its clock nearly stands
still. After each batch, it leaps by half a minute, so that every background job runs
once. To see the remaining noise, compare this checkout with itself: --against .
"""

import argparse
import itertools
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from configparser import ConfigParser
from contextlib import closing
from pathlib import Path
from typing import Final

from tests.benchmark import layouts, processes, slow_clock
from tests.benchmark.figures import Figure, Table
from tests.benchmark.purchase import CONNECTIONS, ITEMS, Strangers
from tests.benchmark.rush.shop import prepare
from tests.benchmark.shop import HERE, add_against_option
from tests.benchmark.storefront import import_catalogue
from tests.benchmark.targets import page_clients, page_requests
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually

TIMING: Final = {"election_timeout": "30", "request_timeout": "60"}
"""Long timeouts, because the server starts slowly under Valgrind."""

CATALOGUE_ITEMS: Final = 200
PAGES_IN_BATCH: Final = 2000


class Callgrind:
    """Restarts a shop under Valgrind's tool Callgrind, and reads its counter."""

    def __init__(self, cluster: ProcessCluster) -> None:
        cluster.stop()
        settings = ConfigParser(interpolation=None)
        settings.read(path := cluster.folder / "cartnet.ini")
        settings["timing"] = TIMING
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


def measure_purchases(
    source: Path, count: int, repeats: int
) -> Iterator[tuple[str, Figure]]:
    """Yield the title and the figure of each batch of ``count`` purchases."""
    with layouts.one_server(source) as cluster:
        items = prepare(cluster, ITEMS, units=1).items
        if source == HERE:
            cluster.wait_until_upgraded()
        strangers = Strangers(cluster.console_port, items)
        callgrind = Callgrind(cluster)
        cluster.processes["all"].send_signal(signal.SIGUSR2)
        for _ in range(2):  # The last scrub is due within a minute.
            strangers.buy(count, CONNECTIONS)  # Python specialises code as it runs.
            callgrind.run_jobs()
        callgrind.command("instrumentation", "on")
        for connections in (1, CONNECTIONS):
            for _ in range(repeats):
                strangers.buy(count, connections)
                callgrind.run_jobs()
                each = callgrind.read() / count
                yield f"{connections} at a time", Figure("million", each / 1e6)


def measure_pages(source: Path, repeats: int) -> Iterator[tuple[str, Figure]]:
    """Yield the title and the figure of each batch of cached item pages."""
    with layouts.one_server(source) as cluster:
        requests = page_requests("item", import_catalogue(cluster, CATALOGUE_ITEMS))
        if source == HERE:
            cluster.wait_until_upgraded()
        callgrind = Callgrind(cluster)
        cluster.processes["all"].send_signal(signal.SIGUSR2)
        with closing(page_clients(cluster, requests)) as clients:

            def request_batch() -> int:
                goal = clients.response_count + PAGES_IN_BATCH
                return len(
                    clients.run_until(lambda: clients.response_count >= goal).took
                )

            request_batch()  # Python specialises code as it runs.
            callgrind.command("instrumentation", "on")
            for _ in range(repeats):
                count = request_batch()
                each = callgrind.read() / count
                yield "a cached item page", Figure("thousand", each / 1e3)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.instructions", description=__doc__
    )
    add_against_option(parser)
    parser.add_argument("--pages", action="store_true", help="count item pages instead")
    parser.add_argument("--count", type=int, default=64, help="purchases in a batch")
    parser.add_argument("--repeats", type=int, default=3, help="the number of batches")
    options = parser.parse_args()
    if min(options.count, options.repeats) <= 0:
        parser.error("--count and --repeats must be more than 0")
    if not shutil.which("valgrind"):
        parser.error("Valgrind is not installed")
    print(processes.describe_machine(), flush=True)
    versions = [("cartnet", HERE), options.against]
    table = Table([name for name, _ in versions])
    for name, source in versions:
        if options.pages:
            figures = measure_pages(source, options.repeats)
        else:
            figures = measure_purchases(source, options.count, options.repeats)
        for title, figure in figures:
            table.add(title, name, [figure])
    print(f"\n{table.markdown()}")


if __name__ == "__main__":
    main()
