"""Pauses real processes over and over, as a CPU quota does."""

import os
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from cartnet.verification.simulator.faults.starvation import Slices
from tests.system.clusters import ProcessCluster


@contextmanager
def throttled(cluster: ProcessCluster, slices: Slices) -> Iterator[None]:
    """Stall all of a cluster's processes in step, including those that start later."""
    ended = threading.Event()

    def send(number: signal.Signals, pids: list[int]) -> None:
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def throttle() -> None:
        while not ended.wait(slices.run):
            pids = [process.pid for process in list(cluster.processes.values())]
            send(signal.SIGSTOP, pids)
            ended.wait(slices.stall)
            send(signal.SIGCONT, pids)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
