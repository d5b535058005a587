"""Trace an add and a checkout from socket to disk and back.

``python -m tests.benchmark.hops [--released | --source FOLDER] [--files]``

The cluster is simulated, so every run gives the same counts. Its network and disks are
so fast that no tick falls between request and response. The few files that the
simulator replaces (real sockets and threads) are not counted.

A hop is a pair of files of which one calls the other, directly or through a library. A
call is a function starting, or resuming after ``await`` or ``yield``.

This file also runs against the last release, so it imports only what both have.
"""

import argparse
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, Final, NamedTuple

import msgspec

import cartnet
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.network import NetworkLink
lazy from tests import released

PACKAGE: Final = Path(cartnet.__file__).parent
INSTANT: Final = 1e-6
AFTERWARDS_SECONDS: Final = 0.7
"""Long enough for followers to apply the entries and flush them to the tables."""

SAMPLES: Final = 5
ADD: Final = {"item": "A", "quantity": 1}
ROLES: Final = {
    "lb0": "balancer",
    "s1r0": "shard's leader",
    "s1r1": "shard's follower",
    "it0": "inventory's leader",
    "it1": "inventory's follower",
}


class Call(NamedTuple):
    """One function call on one host.

    :ivar caller: the calling file, or "" for a call from the event loop or the disk.
    """

    host: str
    caller: str
    file: str
    function: str


@cache
def file_named(name: str) -> str:
    """Return a file's path within the package, or "" for a library's file."""
    path = Path(name)
    return str(path.relative_to(PACKAGE)) if path.is_relative_to(PACKAGE) else ""


def product_file(code: CodeType) -> str:
    file = file_named(code.co_filename)
    return "" if "simulator/" in file else file


def callers(frame: FrameType) -> Iterator[FrameType]:
    while frame.f_back is not None:
        frame = frame.f_back
        yield frame


class TracedCluster:
    """A simulated cluster with one customer, whose calls are traced."""

    def __init__(self) -> None:
        self._cluster = cluster = SimulatedCluster(
            1, new_link=lambda: NetworkLink(INSTANT, INSTANT, split=0)
        )
        for host in cluster.world.hosts.values():
            host.disk.speed = DiskSpeed(INSTANT, 5 * INSTANT)
        cluster.start()
        cluster.run_until_serving()
        cluster.run_for(3)
        for name in ("lb0", "s1r0", "it0"):
            assert cluster.replicas[name].status().role == "leader"
        self._client = cluster.client()
        self._hosts = {host.process: name for name, host in cluster.world.hosts.items()}
        self._session, self._keys = None, 0
        account = {"username": "ada", "password": "password1"}
        self.call("create_account", account)
        self._session = self.call("login", account)["session"]
        self.call("add_to_cart", ADD)
        self.call("checkout", {})
        cluster.run_for(21)  # Wait out the log entries that compare digests.
        with self._counting() as self._idle:
            cluster.run_for(11)

    def call(self, call: str, args: dict[str, Any]) -> Any:
        self._keys += 1
        request = self._client.call(
            call, args, session=self._session, key=f"k{self._keys}", resend=True
        )
        return msgspec.json.decode(self._cluster.run_until_complete(request))

    def trace(
        self, call: str, args: dict[str, Any]
    ) -> tuple[Counter[Call], Counter[Call]]:
        """Count the function calls up to the response, and those including later work.

        Later calls that an idle cluster also makes are left out.
        """
        self._cluster.run_for(0.011)  # Start between two ticks.
        with self._counting() as answered:
            self.call(call, args)
        with self._counting() as later:
            self._cluster.run_for(AFTERWARDS_SECONDS)
        for idle in self._idle:
            del later[idle]
        return answered, answered + later

    @contextmanager
    def _counting(self) -> Iterator[Counter[Call]]:
        calls: Counter[Call] = Counter()

        def notice(frame: FrameType, event: str, _: object) -> None:
            if event != "call" or not (file := product_file(frame.f_code)):
                return
            if (host := self._host(frame)) in ROLES:
                files = (product_file(each.f_code) for each in callers(frame))
                caller = next(filter(None, files), "")
                calls[Call(host, caller, file, frame.f_code.co_qualname)] += 1

        sys.setprofile(notice)
        try:
            yield calls
        finally:
            sys.setprofile(None)

    def _host(self, frame: FrameType) -> str:
        """Return the name of the simulated host that a frame is running on."""
        for each in callers(frame):
            match file_named(each.f_code.co_filename).removeprefix("verification/"):
                case "simulator/process.py":
                    return self._hosts[each.f_locals["self"]]
                case "simulator/transport.py":
                    return str(each.f_locals["self"].local)
        return ""


def counts(calls: Iterable[Call]) -> str:
    pairs = [(call.caller, call.file) for call in calls]
    files = {file for _, file in pairs}
    hops = {(caller, file) for caller, file in pairs if caller not in ("", file)}
    return f"{len(files)} | {len(hops)} | {len(pairs)}"


def report(
    title: str, samples: Iterable[tuple[Counter[Call], ...]], *, files: bool
) -> None:
    """Print the sample with the median number of calls."""
    sample = sorted(samples, key=lambda each: each[-1].total())[SAMPLES // 2]
    print(
        f"| {title} | to the answer: files | hops | calls"
        f" | with what follows: files | hops | calls |\n|---|{6 * '--:|'}"
    )
    for host, role in ROLES.items():
        own = [
            [call for call in each.elements() if call.host == host] for each in sample
        ]
        if any(own):
            print(f"| {role} | {' | '.join(map(counts, own))} |")
    print(f"| together | {' | '.join(counts(each.elements()) for each in sample)} |\n")
    if files:
        for host, role in ROLES.items():
            call_counts = Counter(
                call.file for call in sample[-1].elements() if call.host == host
            )
            if call_counts:
                print(
                    f"{role}: {', '.join(f'{f} {n}' for f, n in call_counts.items())}\n"
                )


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.hops",
        description="Trace an add and a checkout from socket to disk and back.",
    )
    other = parser.add_mutually_exclusive_group()
    other.add_argument("--released", action="store_true", help="trace the last release")
    other.add_argument(
        "--source", type=Path, metavar="FOLDER", help="trace another checkout"
    )
    parser.add_argument(
        "--files", action="store_true", help="list the files and their call counts"
    )
    options = parser.parse_args()
    if options.released:
        options.source = released.source(released.LATEST)
    if options.source:
        if not (options.source / "cartnet" / "tap.py").is_file():
            parser.error(f"{options.source} is not a checkout of cartnet")
        command = [sys.executable, "-P", __file__, *["--files"] * options.files]
        environment = {**os.environ, "PYTHONPATH": str(options.source)}
        raise SystemExit(subprocess.call(command, env=environment))
    traced = TracedCluster()
    adds, checkouts = [], []
    for _ in range(SAMPLES):
        adds.append(traced.trace("add_to_cart", ADD))
        checkouts.append(traced.trace("checkout", {}))
    report("one add", adds, files=options.files)
    report("one checkout", checkouts, files=options.files)


if __name__ == "__main__":
    main()
