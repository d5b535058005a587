"""Reads a whole open database, to take a snapshot or to check it for damage."""

from functools import partial

from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.environment import Disk
from cartnet.replication.storage import digest, snapshot
from cartnet.replication.storage.digest import ScrubResult
from cartnet.replication.storage.snapshot import Snapshot
from cartnet.replication.storage.transaction import Fence
from cartnet.replication.storage.workers import StorageClosedError, Workers


class Scans:
    """Takes snapshots and scrubs the tables, each time on a new connection.

    :ivar is_unverified: True until the tables have been checked for damage (scrubbed)
        for the first time since the database was opened.
    """

    def __init__(self, workers: Workers, disk: Disk) -> None:
        self._workers = workers
        self._disk = disk
        self.is_unverified = False

    def snapshot(self, speaks: int = versions.NEWEST) -> Deferred[Snapshot]:
        """Take a snapshot of the flushed tables, without blocking reads or writes."""
        return self._workers.scan(partial(snapshot.take, speaks=speaks))

    def scrub(self) -> Deferred[ScrubResult]:
        """Verify the tables on disk against their digest.

        This takes seconds per million rows, so it runs alongside reads and writes, and
        closing the storage cancels it. It uses a new connection, because cached pages
        could hide damage on disk.
        """

        def check() -> None:
            self._workers.raise_if_stopped()
            self._disk.yield_to_threads()

        def on_scrubbed(result: ScrubResult) -> ScrubResult:
            if result.difference is None:
                self.is_unverified = False
            return result

        scrubbed = self._workers.scan(partial(digest.scrub, check=check))
        return scrubbed.addCallback(on_scrubbed)

    def scrub_after_failure(self) -> Deferred[ScrubResult]:
        """Check the database for damage, even after a failed write has stopped it."""

        def check() -> None:
            if self._workers.is_closing:
                raise StorageClosedError

        return self._workers.scan(partial(digest.scrub, check=check), Fence())
