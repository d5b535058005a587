"""Gives a single server new numbers if it may have started from a snapshot.

A snapshot of a running server looks like a power cut. So after a long interruption
without a clean stop, the shop opens with new order and invoice numbers, unless the
off-site backup shows that nothing is missing.
"""

from contextlib import suppress
from typing import Any, Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.manual import cite_manual
from cartnet.base.timeouts import pause
from cartnet.config.configuration import Configuration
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
    write_durably,
)
from cartnet.shop.books.skipped_numbers import SkipNumbers
from cartnet.shop.jobs.base import POLL_SECONDS
from cartnet.supervisor.periodic_check import PeriodicCheck

INTERRUPTION_SECONDS_MAX: Final = 3600
"""A single server that has not stopped cleanly keeps its numbers for this long."""

_RECORD_SECONDS: Final = 60.0

_SKIPPED: Final = (
    "The shop was off for over an hour without a clean stop, or cartnet copy has moved"
    " it to PostgreSQL, so this data may lack newer orders. It has skipped some order"
    " numbers, and begins a new series of invoices."
    f" See {cite_manual('operator/repair', 'After a long interruption')}."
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

    def check(self, *, is_compared: bool) -> None:
        """Decide whether numbers must be skipped.

        :param is_compared: whether the off-site backup has vouched for the files.
        """
        with suppress(OSError):  # The replicas report a folder that is not writable.
            for path in self._running, self._pending:
                if (time := read_time(path)) is not None and self._is_void(time):
                    path.unlink()
            now, last_run = self._environment.wall(), read_time(self._running)
            is_long = last_run is not None and now - last_run > INTERRUPTION_SECONDS_MAX
            if is_long and not is_compared and not self._pending.exists():
                self._running.rename(self._pending)

    def begin(self) -> None:
        """Record that the shop runs."""
        if self._is_single:
            with suppress(OSError):  # A full disk must not stop the start.
                write_durably(self._running, _encode_time(self._environment.wall()))

    def _is_void(self, time: int) -> bool:
        """Return whether a recorded time is not about this single server's files."""
        row = read_group_row(self._databases) if self._is_single else None
        return row is None or row.version < versions.V15 or row.restored_at >= time

    def end(self) -> None:
        """Record a clean stop."""
        self.stop()
        with suppress(OSError):
            self._running.unlink()
            sync_folder(self._running.parent)

    @override
    async def _run(self) -> None:
        while self._is_single:
            await self._pause(_RECORD_SECONDS)
            await self._environment.in_thread(self._record, self._environment.wall())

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
        configuration: Configuration,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._store = store
        self._environment = environment
        self._logger = logger
        self._mails_owner = bool(configuration.mail and configuration.mail.owner)
        self._pending = configuration.data / NUMBERS_TO_SKIP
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
        if not self._mails_owner:
            self._environment.setup_problems["numbers_warning"] = _SKIPPED


def _encode_time(time: float) -> bytes:
    return b"%012d\n" % time
