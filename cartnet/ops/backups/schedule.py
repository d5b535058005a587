"""Makes a backup whenever one is due, and records the outcome for monitoring."""

import sys
from pathlib import Path
from typing import Any, Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.utils import getProcessOutputAndValue
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.disk_room import MORE_SPACE
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.folder import BackupFolder, Listing
from cartnet.ops.backups.format import OMISSION
from cartnet.replication.client.interfaces import Client
from cartnet.replication.replica.status import BackupStatus
from cartnet.shop.api.sender import send
from cartnet.shop.orders.calls import LIST_PLACES

CHECK_SECONDS: Final = 60.0
"""The interval between checks whether a backup is due. A failed backup is retried at
the same interval.
"""

NO_ROOM_CHECKS: Final = 10
"""A backup that did not fit is retried after this many intervals, because each attempt
reads the whole shop to find out how much space it needs.
"""

RETRY_SECONDS: Final = 1.0
"""The delay before the next check if the inventory group did not respond."""

FIRST_BACKUP_SECONDS: Final = 600.0
"""For this long after a shop first starts, the lack of any backup is not a problem."""


class BackupFailed(Exception):
    """The backup command failed; the message says why."""


class BackupSchedule:
    """The scheduled backups of one process.

    Only the process that runs the inventory group's leader makes backups. Every process
    that could become that leader monitors its own backup folder, so the newest backup
    is still reported after leadership moves to another host.
    """

    def __init__(
        self,
        configuration: Configuration,
        reactor: Any,
        environment: Environment,
        logger: Logger,
    ) -> None:
        assert configuration.backups is not None
        self._configuration = configuration
        self._settings = configuration.backups
        self._folder = BackupFolder(self._settings.folder)
        self._reactor = reactor
        self._environment = environment
        self._logger = logger
        self._started_at = environment.real_clock.seconds()
        self._leaders: set[BackupLeaderTask] = set()
        self._listing = Listing()
        self._checked = False
        self._failure: str | None = None
        self._command_warnings: tuple[str, ...] = ()
        self._stopped = False
        self._running: Deferred[None] | None = None
        self._sleep: Deferred[None] | None = None

    def status(self, due_at: float | None = None) -> BackupStatus | None:
        """Return the state of the backups, or None before the first check.

        :param due_at: the Unix time at which a leader first found no backup.
        """
        if not self._checked:
            return None
        good = self._listing.good
        waited = self._environment.real_clock.seconds() - self._started_at
        if due_at is not None:
            waited = max(waited, self._environment.wall() - due_at)
        return BackupStatus(
            interval_seconds=3600 * self._settings.hours,
            last_good_at=good[-1].made_at if good else None,
            last_good_file=str(good[-1].path) if good else None,
            failure=self._failure,
            warnings=self._listing.warnings + self._command_warnings,
            is_starting=waited < FIRST_BACKUP_SECONDS,
        )

    def start(self, inventory: Client) -> None:
        """Start the periodic checks. ``inventory`` is used to look up the shop's id."""
        if self._environment.outside.is_rehearsal:
            return
        self._running = Deferred.fromCoroutine(self._run(inventory))
        self._running.addErrback(self._on_stopped)

    def stop(self) -> None:
        """Stop checking. A backup command that is running still completes."""
        self._stopped = True
        if self._running is not None:
            self._running.cancel()

    def leader_task(self) -> BackupLeaderTask:
        """Return the task that one inventory replica runs while it leads."""
        return BackupLeaderTask(self)

    def set_leader(self, task: BackupLeaderTask, *, is_leader: bool) -> None:
        """Record whether this process leads the inventory, and check for a due
        backup.
        """
        if is_leader == (task in self._leaders):
            return
        self._leaders ^= {task}
        if self._sleep is not None:
            self._sleep.cancel()

    async def _run(self, inventory: Client) -> None:
        while not self._stopped:
            seconds, is_leader = CHECK_SECONDS, bool(self._leaders)
            try:
                places = await send(inventory.call, LIST_PLACES(limit=1), resend=True)
            except ApiError:
                seconds = RETRY_SECONDS
            else:
                is_leader = bool(self._leaders)
                # The order feed's name is the inventory's group id.
                await self._check(places.feed, is_leader=is_leader)
                if MORE_SPACE in (self._failure or ""):
                    seconds *= NO_ROOM_CHECKS
            if not self._stopped and is_leader == bool(self._leaders):
                self._sleep = pause(self._environment.real_clock, seconds)
                await self._sleep.addErrback(lambda error: error.trap(CancelledError))
                self._sleep = None

    async def _check(self, inventory_id: str, *, is_leader: bool) -> None:
        """List the backups. On the leader, make one if due, and prune old ones."""
        failure = None
        try:
            await self._list(inventory_id)
            if is_leader and self._is_due():
                await self._make_backup()
                await self._list(inventory_id)
                keep = self._settings.keep
                await self._environment.in_thread(
                    self._folder.prune, self._listing, keep
                )
        except BackupFailed as error:
            failure = str(error)
        except OSError as error:
            failure = f"{error.filename or self._settings.folder}: {error.strerror}"
        if failure is not None:
            self._logger.error("no backup was made: {why}", why=failure)
        self._failure, self._checked = failure, True

    async def _list(self, inventory_id: str) -> None:
        now = self._environment.wall()
        listing = await self._environment.in_thread(
            self._folder.list, inventory_id, now
        )
        for warning in listing.warnings:
            if warning not in self._listing.warnings:
                self._logger.warn("{warning}", warning=warning)
        self._listing, self._checked = listing, True

    def _is_due(self) -> bool:
        good, interval = self._listing.good, 3600 * self._settings.hours
        return not good or self._environment.wall() - good[-1].made_at >= interval

    async def _make_backup(self) -> None:
        """Run ``cartnet backup`` in a child process, so that the server stays
        responsive.
        """
        file: Path = await self._environment.in_thread(
            self._folder.prepare, self._environment.wall()
        )
        command = [
            *("-m", "cartnet", "backup", "--config", self._configuration.source),
            *("--data", str(self._configuration.data), "--running"),
            *("--with-credentials", "--share-pictures", str(file)),
        ]
        ended = getProcessOutputAndValue(
            sys.executable, command, env=None, reactor=self._reactor
        )
        _, errors, status = await ended.addErrback(_on_killed)
        lines = errors.decode("utf-8", "replace").strip().splitlines()
        messages = tuple(line.removeprefix("cartnet: ") for line in lines)
        if status:
            # Earlier lines are warnings or the beginning of a traceback.
            raise BackupFailed(messages[-1] if messages else f"exit status {status}")
        self._command_warnings = tuple(
            message for message in messages if message.startswith(OMISSION)
        )
        for warning in self._command_warnings:
            self._logger.warn("{warning}", warning=warning)
        self._logger.info("a backup was made: {file}", file=str(file))

    def _on_stopped(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("scheduled backups have stopped", failure)
            self._failure = "scheduled backups have stopped: see the log, then restart"
            self._checked = True


def _on_killed(failure: Failure) -> Failure:
    """Raise BackupFailed if a signal killed the backup command.

    Twisted reports that case as a tuple instead of an exception.
    """
    outcome: object = failure.value
    if isinstance(outcome, tuple):
        raise BackupFailed(f"the backup command was killed by signal {outcome[2]}")
    return failure


class BackupLeaderTask:
    """Tells the backup schedule when an inventory replica gains or loses leadership."""

    def __init__(self, schedule: BackupSchedule) -> None:
        self._schedule = schedule

    def on_elected(self) -> None:
        """Make backups in this process from now on."""
        self._schedule.set_leader(self, is_leader=True)

    def on_step_down(self) -> None:
        """Leave further backups to the next leader."""
        self._schedule.set_leader(self, is_leader=False)
