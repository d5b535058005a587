"""Reads the CPU and memory use of processes from /proc, and describes the machine."""

import os
import platform
import resource
import time
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path
from typing import Final

from tests.system.conditions import eventually

CALM_CORES: Final = 0.4


def describe_machine() -> str:
    return (
        f"{platform.platform()}, Python {platform.python_version()},"
        f" {len(os.sched_getaffinity(0))} cores, load {os.getloadavg()[0]:.1f}"
    )


def raise_file_limit() -> None:
    """Let this process and its children open as many sockets as the system allows."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def processor_seconds(pid: int) -> float:
    """Return the CPU time used so far by all threads of a process."""
    stat = Path(f"/proc/{pid}/stat").read_text()
    user, system = stat.rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def tree_processor_seconds(pid: int) -> float:
    """Return the CPU time of a process and its descendants, including ended ones.

    The time of a running process is exact, and not rounded to the kernel's ticks.
    """
    process = Path(f"/proc/{pid}")
    try:
        # This is the id that clock_getcpuclockid(3) returns on Linux.
        own = time.clock_gettime((~pid << 3) | 2)
        ended = (process / "stat").read_text().rpartition(")")[2].split()[13:15]
    except OSError:
        return 0  # It has just ended, and now counts for its parent.
    children: list[str] = []
    for thread in process.glob("task/*/children"):
        with suppress(OSError):
            children += thread.read_text().split()
    running = sum(tree_processor_seconds(int(child)) for child in children)
    return own + running + sum(map(int, ended)) / os.sysconf("SC_CLK_TCK")


def mebibytes(pid: int) -> float:
    """Return a process's resident memory in MiB."""
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


def peak_mebibytes(pid: int) -> float:
    """Return the most resident memory that a process has had, in MiB."""
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) / 1024


def cores(pids: Collection[int], seconds: float) -> float:
    """Wait ``seconds``, and return the mean number of cores that the processes used."""
    before = sum(map(processor_seconds, pids))
    time.sleep(seconds)
    return (sum(map(processor_seconds, pids)) - before) / seconds


def wait_until_calm(pids: Collection[int]) -> None:
    """Wait until the CPU load of startup is over. A scrub may still be running."""
    eventually(lambda: cores(pids, 0.25) < CALM_CORES, "the processes are calm")
