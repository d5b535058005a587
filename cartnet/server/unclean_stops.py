"""Gives a single server new numbers if it may have started from a snapshot.

A snapshot of a running server looks like a power cut. So after a long interruption
without a clean stop, the shop opens with new order and invoice numbers, and with a
review of its unpaid orders, unless the off-site backup shows that nothing is missing.
"""

from contextlib import suppress
from pathlib import Path
from typing import Any, Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.manual import cite_manual
from cartnet.base.timeouts import pause
from cartnet.config.placement import ProcessPlan
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.store import Store
from cartnet.replication.storage.folders import sync_folder
from cartnet.server.marker_files import (
    NUMBERS_TO_SKIP,
    RUNNING,
    read_group_row,
    read_time,
    shard_marker,
    write_durably,
    write_time_without_room,
)
from cartnet.shop.books.skipped_numbers import SkipNumbers
from cartnet.shop.jobs.base import POLL_SECONDS
from cartnet.shop.restores.commands import ReviewInterruption
from cartnet.supervisor.periodic_check import PeriodicCheck

INTERRUPTION_SECONDS_MAX: Final = 3600
"""A single server that has not stopped cleanly keeps its numbers for this long."""

_RECORD_SECONDS: Final = 60.0

_CHECK_SECONDS: Final = 1.0
"""The wall clock jumps when a machine wakes up, and the record must follow it soon."""

_SKIPPED: Final = (
    "The shop was off for over an hour without a clean stop, or cartnet copy has moved"
    " it to PostgreSQL, so it has new order and invoice numbers."
    f" See {cite_manual('operator/repair', 'After a long interruption')}."
)

_NOT_RECORDED: Final = (
    "{path} cannot be written ({why}). Check that its disk has free space. cartnet"
    " keeps trying, because it needs the file to notice an old copy of the server."
)


class RunRecorder(PeriodicCheck):
    """Keeps the time in a file while a single server runs, outside the Raft log.

    Call :meth:`check` before the replicas are created, :meth:`begin` once the process
    has claimed its files and ports, and :meth:`end` after the replicas have stopped.
    """

    failure_message = "the time of the shop's last run cannot be recorded"

    def __init__(
        self, plan: ProcessPlan, environment: Environment, logger: Logger
    ) -> None:
        super().__init__(environment.clock, logger)
        self._environment = environment
        names = plan.configuration.topology.inventory.names
        self._databases = [plan.database(n) for n in names if n in plan.replicas]
        self._is_single = len(self._databases) == len(names)
        self._running = plan.configuration.data / RUNNING
        self._pending = plan.configuration.data / NUMBERS_TO_SKIP
        self._shard_markers = [
            shard_marker(plan.configuration.data, shard.name)
            for shard in plan.configuration.topology.shards
            if any(name in plan.replicas for name in shard.names)
        ]
        self._has_begun = self._has_warned = False

    def check(self, *, is_compared: bool) -> None:
        """Decide whether numbers must be skipped.

        :param is_compared: whether the off-site backup has vouched for the files.
        """
        with suppress(OSError):  # The replicas report a folder that is not writable.
            for path in self._running, self._pending, *self._shard_markers:
                if (time := read_time(path)) is not None and self._is_void(time):
                    path.unlink()
            now, last_run = self._environment.wall(), read_time(self._running)
            is_long = last_run is not None and now - last_run > INTERRUPTION_SECONDS_MAX
            if is_long and not is_compared and not self._pending.exists():
                self._running.rename(self._pending)
            if (last_run := read_time(self._pending)) is not None:
                for marker in self._shard_markers:
                    write_time_without_room(marker, last_run)

    def begin(self) -> None:
        """Record that the shop runs."""
        if not self._is_single:
            return
        try:
            write_durably(self._running, _encode_time(self._environment.wall()))
        except OSError as error:  # A full disk must not stop the start.
            if not self._has_warned:
                text = _NOT_RECORDED.format(path=self._running, why=error.strerror)
                warn(self._logger, text)
            self._has_warned = True
        else:
            self._has_begun = True

    def _is_void(self, time: int) -> bool:
        """Return whether a recorded time is not about this single server's files."""
        if not (self._is_single and any(path.exists() for path in self._databases)):
            return True
        row = read_group_row(self._databases)  # None on a full disk, for example.
        return row is not None and (
            row.version < versions.V15 or row.restored_at >= time
        )

    def end(self) -> None:
        """Record a clean stop."""
        self.stop()
        with suppress(OSError):
            self._running.unlink()
            sync_folder(self._running.parent)

    @override
    async def _run(self) -> None:
        recorded_at = self._environment.wall()
        while self._is_single:
            await self._pause(_CHECK_SECONDS)
            if not self._has_begun:
                self.begin()
            now = self._environment.wall()
            if abs(now - recorded_at) >= _RECORD_SECONDS:
                recorded_at = now
                await self._environment.in_thread(self._record, now)

    def _record(self, now: float) -> None:
        # Overwrite in place. That works on a full disk, cannot bring the file back
        # after a clean stop, and needs no sync that could hold up the databases.
        with suppress(OSError), self._running.open("r+b") as file:
            file.write(_encode_time(now))


class SkippingStore:
    """Wraps an inventory replica's store, and puts ``SkipNumbers`` before any command.

    A leader accepts commands before its jobs start, so a job could be overtaken by a
    waiting checkout. This is also a leader task, for a shop in which nothing happens.
    """

    def __init__(
        self,
        store: Store,
        marker: Path,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._store = store
        self._environment = environment
        self._logger = logger
        self._pending = marker
        self._is_done = False
        self._proposal: Deferred[Any] | None = None
        self._retries: Deferred[None] | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self._store, name)

    def propose(self, command: Command) -> Deferred[CommandResult]:
        self._skip()
        return self._store.propose(command)

    def on_elected(self) -> None:
        self._retries = Deferred.fromCoroutine(self._skip_until_done())
        self._retries.addErrback(lambda failure: failure.trap(CancelledError))

    def on_step_down(self) -> None:
        self._proposal = None  # The next leader may overwrite it.
        if self._retries is not None:
            self._retries.cancel()

    async def _skip_until_done(self) -> None:
        while not self._is_done:
            with suppress(ApiError):
                self._skip()
            await pause(self._environment.clock, POLL_SECONDS)

    def _skip(self) -> None:
        """Propose the command, unless it is on its way. Skipping twice is harmless."""
        if self._is_done or (self._proposal is not None and not self._proposal.called):
            return
        if (last_run := read_time(self._pending)) is None:
            self._is_done = True  # Another replica has done it.
            return
        self._proposal = self._store.propose(SkipNumbers(last_run))
        self._proposal.addCallbacks(
            self._finish, lambda failure: failure.trap(ApiError)
        )

    def _finish(self, result: object) -> None:
        self._is_done = True
        with suppress(OSError):
            self._pending.unlink()
        warn(self._logger, _SKIPPED)


class HoldingStore:
    """Wraps a shard's store, and puts ``ReviewInterruption`` before any command.

    A new leader cancels overdue orders at once, before the inventory's review arrives.
    """

    def __init__(self, store: Store, marker: Path) -> None:
        self._store = store
        self._marker = marker
        self._last_run = read_time(marker)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._store, name)

    def propose(self, command: Command) -> Deferred[CommandResult]:
        if self._last_run is not None:
            self._last_run = read_time(self._marker)  # Another replica may be done.
        can_review = self._store.version >= ReviewInterruption.since
        if self._last_run is not None and can_review:
            # Repeating it is harmless, so do not wait to see whether it succeeds.
            self._store.propose(ReviewInterruption(self._last_run)).addCallbacks(
                self._finish, lambda failure: failure.trap(ApiError)
            )
        return self._store.propose(command)

    def _finish(self, result: object) -> None:
        self._last_run = None
        with suppress(OSError):
            self._marker.unlink()


def _encode_time(time: float) -> bytes:
    return b"%012d\n" % time
