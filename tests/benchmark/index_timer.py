"""Builds the search index of a catalogue file, and prints the cost as JSON.

This file runs as a script, with the measured source tree first on ``PYTHONPATH``. It
therefore imports no test code.
"""

import json
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.task import react
from twisted.logger import Logger, formatEvent

from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.shop.search.indexer import Indexer
from cartnet.shop.search.schema import read_state
from cartnet.shop.search.sqlite_index import SqliteIndex


class FileStore:
    """Reads a catalogue in a thread, as a replica does."""

    def __init__(self, disk: ThreadedDisk, path: Path) -> None:
        self._worker = disk.open(path, read_only=True)

    def read(self, query: Callable[[Tables], Any], *, stale: bool) -> Deferred[Any]:
        return self._worker.run(lambda connection: query(Tables(connection.cursor())))


def counters() -> dict[str, float]:
    lines = Path("/proc/self/io").read_text().splitlines()
    io = {name: int(value) for name, value in (line.split(": ") for line in lines)}
    return {
        "cpu": time.process_time(),
        "elapsed": time.perf_counter(),
        "written": io["wchar"],
        "stored": io["write_bytes"] - io["cancelled_write_bytes"],
    }


async def main(reactor: Any, catalogue: str, path: str) -> None:
    disk = ThreadedDisk(reactor)
    index = SqliteIndex(disk, Path(path))
    store: Any = FileStore(disk, Path(catalogue))
    logged: Deferred[str] = Deferred()
    observer: Any = lambda event: logged.callback(formatEvent(event))  # noqa: E731
    before = counters()
    indexer = Indexer(index, store, reactor, Logger(observer=observer))
    indexer.on_applied()
    line = await logged
    assert line == "the search index is ready", line
    cost = {name: value - before[name] for name, value in counters().items()}
    cost["items"] = (await index.read(read_state)).items
    status = Path("/proc/self/status").read_text()
    cost["peak_kib"] = int(status.partition("VmHWM:")[2].split()[0])
    print(json.dumps(cost))
    indexer.stop()


if __name__ == "__main__":
    react(main, sys.argv[1:])
