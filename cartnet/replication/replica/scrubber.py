"""Checks a replica's database for damage in the background.

A scrub recomputes the tables' digest and compares it with the stored one. The leader
also appends marker entries, at which the members compare their digests. Damage is not
repaired in place: the file is quarantined, and the replica is rebuilt from its peers.

A replica with a large file starts *unchecked*. It takes part in Raft at once, but
leaves the leadership to others until its first scrub is done.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

from twisted.internet.defer import CancelledError, Deferred, DeferredLock, maybeDeferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.internet.task import LoopingCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.replication.raft.raft import NO_OP
from cartnet.replication.replica.driver import Driver, OutdatedDatabase
from cartnet.replication.storage.digest import ScrubResult, is_damage
from cartnet.replication.storage.join_marker import MarkerWriteError
from cartnet.replication.storage.open_files import FileLostError
from cartnet.replication.storage.owner import StorageReplacedError
from cartnet.replication.storage.storage import StorageClosedError
from cartnet.replication.storage.syncs import SyncFailed

DIGEST_MARKER_SECONDS: Final = 10.0
"""The interval at which a leader with traffic appends a no-op entry, which makes the
replicas compare their digests.
"""

SCRUB_INTERVAL_SECONDS: Final = 60.0
"""The shortest interval between two scrubs of a replica's tables."""

FIRST_SCRUB_DELAY_SECONDS: Final = 2.0
"""The delay of the first scrub if the database was not checked at startup. The delay
lets the election and the log replay finish first.
"""

FIRST_SCRUB_STAGGER_SECONDS: Final = 10.0
"""The offset between the members' first scrubs: about the time it takes to scrub a
million rows.
"""

UNSTAGGERED_SCRUB_SECONDS_MAX: Final = 1.0
"""If a scrub takes longer than this, the members stagger their scrubs."""

SCRUB_TIME_SHARE_MAX: Final = 0.05
"""The largest share of time that a replica spends scrubbing. Large tables are therefore
scrubbed less often.
"""


def is_disk_error(reason: Failure) -> bool:
    """Return whether a failure means that the disk is full, read-only or failing.

    The SQLite driver is chosen at start-up, so this checks the PEP 249 class name.
    """
    error = reason.value
    if isinstance(error, MarkerWriteError):
        return True
    return type(error).__name__ == "OperationalError" and not is_damage(error)


def requires_quarantine(reason: Failure) -> bool:
    """Return whether a failure means that the database must be quarantined."""
    return reason.check(
        OutdatedDatabase, StorageReplacedError, FileLostError
    ) is not None or is_damage(reason.value)


def is_unexplained(reason: Failure) -> bool:
    """Return whether a failure points to neither the database nor the disk."""
    return not (
        requires_quarantine(reason) or is_disk_error(reason) or reason.check(SyncFailed)
    )


def diagnose(
    reason: Failure, examined: Deferred[ScrubResult], report: Callable[[Failure], None]
) -> None:
    """Check whether database damage explains the failure ``reason``.

    Report the damage if there is any, and otherwise the original failure.
    """

    def on_compared(comparison: ScrubResult) -> None:
        difference = comparison.difference
        report(reason if difference is None else Failure(OutdatedDatabase(difference)))

    def on_failed(failure: Failure) -> None:
        if not failure.check(StorageClosedError):
            report(failure if is_damage(failure.value) else reason)

    examined.addCallbacks(on_compared, on_failed)


@dataclass(frozen=True)
class ScrubSchedule:
    """Staggers a group's scrubs, so that only one member is slowed at a time.

    This needs no messages. Each member has its own slot in every minute of the wall
    clock, or in every 2, 4, ... minutes if a scrub takes longer than such a slot.

    :ivar rank: the member's position in the order of leader preference, from 0.
    """

    rank: int
    members: int
    wall: Callable[[], float]

    @property
    def first_seconds(self) -> float:
        """The delay before the first check of a database, staggered by member."""
        return FIRST_SCRUB_DELAY_SECONDS + self.rank * FIRST_SCRUB_STAGGER_SECONDS

    def next_seconds(self, duration: float) -> float:
        """Return the delay until the next scrub, given the last one's duration."""
        rest = max(SCRUB_INTERVAL_SECONDS, duration / SCRUB_TIME_SHARE_MAX) - duration
        if duration <= UNSTAGGERED_SCRUB_SECONDS_MAX:
            return rest
        slot = SCRUB_INTERVAL_SECONDS / self.members
        while slot < duration:
            slot *= 2
        return rest + (self.rank * slot - self.wall() - rest) % (self.members * slot)


class Scrubber:
    """Verifies one replica's tables against their digest and against its peers."""

    def __init__(
        self,
        driver: Driver,
        scrub: Callable[[], Deferred[ScrubResult]],
        scrub_lock: DeferredLock,
        schedule: ScrubSchedule,
        clock: IReactorTime,
        on_failure: Callable[[Failure], None],
        logger: Logger,
    ) -> None:
        """
        :param scrub: compares the tables on disk with their stored digest.
        :param scrub_lock: held by the one replica of this process that is scrubbing.
        :param on_failure: called with any damage that is found.
        """
        self._driver = driver
        self._scrub = scrub
        self._scrub_lock = scrub_lock
        self._lock_request: Deferred[Any] | None = None
        self._clock = clock
        self._schedule = schedule
        self._scrub_timer: IDelayedCall | None = None
        self._on_failure = on_failure
        self._logger = logger
        self._marker_loop = LoopingCall(self._append_marker)
        self._marker_loop.clock = clock
        self._marked_index = 0

    def start(self) -> None:
        """Start the periodic scrubs and marker entries."""
        if self._driver.raft.preference.is_verified:
            self._schedule_scrub(SCRUB_INTERVAL_SECONDS)
        else:
            self._logger.info(
                "the state tables are large, so they are checked for "
                "corruption in the background"
            )
            self._schedule_scrub(self._schedule.first_seconds)
        self._marker_loop.start(DIGEST_MARKER_SECONDS, now=False).addErrback(
            self._on_failure
        )

    def stop(self) -> None:
        if self._marker_loop.running:
            self._marker_loop.stop()
        timer, self._scrub_timer = self._scrub_timer, None
        if timer is not None and timer.active():
            timer.cancel()
        request, self._lock_request = self._lock_request, None
        if request is not None:
            # A crashed storage never completes its scrub, so release the lock here.
            if request.called:
                self._scrub_lock.release()
            else:
                request.cancel()

    def _schedule_scrub(self, seconds: float) -> None:
        self._scrub_timer = self._clock.callLater(seconds, self._start_scrub)

    def _start_scrub(self) -> None:
        """Scrub the tables, to detect changes that the digest does not reflect."""
        self._lock_request = self._scrub_lock.acquire()
        scrubbed = self._lock_request.addCallback(lambda _: self._scrub_with_lock())
        scrubbed.addCallbacks(self._on_scrubbed, self._on_scrub_failed)
        scrubbed.addErrback(self._on_failure)

    def _scrub_with_lock(self) -> Deferred[ScrubResult]:
        started_at = self._clock.seconds()

        def release[T](result: T) -> T:
            if self._lock_request is not None:
                duration = self._clock.seconds() - started_at
                self._schedule_scrub(self._schedule.next_seconds(duration))
                self._lock_request = None
                self._scrub_lock.release()
            return result

        return maybeDeferred(self._scrub).addBoth(release)

    def _on_scrub_failed(self, reason: Failure) -> None:
        """Report damage. After any other error, just wait for the next scrub."""
        if reason.check(CancelledError):
            return  # The replica stopped while waiting for the lock.
        if is_damage(reason.value):
            self._on_failure(reason)
        elif self._scrub_timer is not None:
            self._logger.warn(
                "could not check the state tables for corruption, and will "
                "try again later: {why}",
                why=reason.value,
            )

    def _on_scrubbed(self, comparison: ScrubResult) -> None:
        preference = self._driver.raft.preference
        if comparison.difference is not None:
            self._on_failure(Failure(OutdatedDatabase(comparison.difference)))
        elif not preference.is_verified:
            preference.is_verified = True
            self._logger.info(
                "the state tables were checked for corruption and are intact"
            )

    def _append_marker(self) -> None:
        """Append an entry at which digests are compared, if the log has grown."""
        driver = self._driver
        if driver.raft.may_serve and driver.raft.log.last_index > self._marked_index:
            self._marked_index = driver.raft.log.last_index + 1
            # If the leader is overloaded, a later marker will cover these entries.
            marked = maybeDeferred(driver.propose, NO_OP)
            marked.addErrback(lambda failure: failure.trap(ApiError))
