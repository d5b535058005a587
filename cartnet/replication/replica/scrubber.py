"""Checks a replica's database for damage in the background.

A scrub recomputes the tables' digest and compares it with the stored one. The leader
also appends marker entries, at which the members compare their digests. Damage is not
repaired in place: the file is quarantined, and the replica is rebuilt from its peers.

A replica with a large file starts *unchecked*. It takes part at once, but leaves the
leadership to others until its first scrub is done.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeVar

from twisted.internet.defer import CancelledError, maybeDeferred
from twisted.internet.task import LoopingCall
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    FIRST_RECOUNT_APART_SECONDS,
    FIRST_RECOUNT_SECONDS,
    MARKER_SECONDS,
    RECOUNT_BRIEF_SECONDS_MAX,
    RECOUNT_SECONDS,
    RECOUNT_SHARE_MAX,
)
from cartnet.replication.raft.raft import NO_OP
from cartnet.replication.replica.driver import Driver, Outdated
from cartnet.replication.storage.digest import is_damage
from cartnet.replication.storage.join_marker import NotMarked
from cartnet.replication.storage.owner import Replaced
from cartnet.replication.storage.storage import Closed
from cartnet.replication.storage.syncs import SyncFailed

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred, DeferredLock
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.storage.digest import Comparison

T = TypeVar("T")


def is_disk_trouble(reason: Failure) -> bool:
    """Return whether a failure means that the disk is full, read-only or failing.

    The SQLite driver is chosen at start-up, so this checks the PEP 249 class name.
    """
    error = reason.value
    if isinstance(error, NotMarked):
        return True
    return type(error).__name__ == "OperationalError" and not is_damage(error)


def condemns_file(reason: Failure) -> bool:
    """Return whether a failure means that the database must be quarantined."""
    return reason.check(Outdated, Replaced) is not None or is_damage(reason.value)


def is_unexplained(reason: Failure) -> bool:
    """Return whether a failure points to neither the database nor the disk."""
    return not (
        condemns_file(reason) or is_disk_trouble(reason) or reason.check(SyncFailed)
    )


def explain(
    reason: Failure, examined: Deferred[Comparison], tell: Callable[[Failure], None]
) -> None:
    """Call ``report`` with any damage that was found, or else with ``reason``."""

    def compared(comparison: Comparison) -> None:
        difference = comparison.difference
        tell(reason if difference is None else Failure(Outdated(difference)))

    def not_compared(why: Failure) -> None:
        if not why.check(Closed):
            tell(why if is_damage(why.value) else reason)

    examined.addCallbacks(compared, not_compared)


@dataclass(frozen=True)
class Turns:
    """Staggers a group's scrubs, so that only one member is slowed at a time.

    This needs no messages. Each member has its own slot in every minute of the wall
    clock, or in every 2, 4, ... minutes if a scrub would not fit.

    :ivar rank: the member's position in the order of leader preference, from 0.
    """

    place: int
    members: int
    wall: Callable[[], float]

    @property
    def first_seconds(self) -> float:
        """The delay before an unchecked file's scrub, in order of rank."""
        return FIRST_RECOUNT_SECONDS + self.place * FIRST_RECOUNT_APART_SECONDS

    def next_seconds(self, took: float) -> float:
        """Return the delay until the next scrub, given the last one's duration."""
        rest = max(RECOUNT_SECONDS, took / RECOUNT_SHARE_MAX) - took
        if took <= RECOUNT_BRIEF_SECONDS_MAX:
            return rest
        part = RECOUNT_SECONDS / self.members
        while part < took:
            part *= 2
        return rest + (self.place * part - self.wall() - rest) % (self.members * part)


class Scrubber:
    """Verifies one replica's tables against their digest and against its peers."""

    def __init__(
        self,
        driver: Driver,
        recount: Callable[[], Deferred[Comparison]],
        recounts: DeferredLock,
        turns: Turns,
        clock: IReactorTime,
        failed: Callable[[Failure], None],
        logger: Logger,
    ) -> None:
        """:param scrub: compares the tables on disk with their stored digest.
        :param scrub_lock: held by the one replica of this process that is scrubbing.
        :param on_failure: called with any damage that is found.
        """
        self._driver = driver
        self._recount = recount
        self._recounts = recounts
        self._turn: Deferred[Any] | None = None
        self._clock = clock
        self._turns = turns
        self._next: IDelayedCall | None = None
        self._failed = failed
        self._logger = logger
        self._marking = LoopingCall(self._mark)
        self._marking.clock = clock
        self._marked_index = 0

    def start(self) -> None:
        """Start the periodic scrubs and marker entries."""
        if self._driver.raft.preference.checked:
            self._recount_after(RECOUNT_SECONDS)
        else:
            self._logger.info(
                "the tables are large: they are checked in the background"
            )
            self._recount_after(self._turns.first_seconds)
        self._marking.start(MARKER_SECONDS, now=False).addErrback(self._failed)

    def stop(self) -> None:
        if self._marking.running:
            self._marking.stop()
        due, self._next = self._next, None
        if due is not None and due.active():
            due.cancel()
        turn, self._turn = self._turn, None
        if turn is not None:
            # A crashed storage never completes its scrub, so release the lock here.
            if turn.called:
                self._recounts.release()
            else:
                turn.cancel()

    def _recount_after(self, seconds: float) -> None:
        self._next = self._clock.callLater(seconds, self._recount_tables)

    def _recount_tables(self) -> None:
        """Scrub the tables, to detect changes that the digest does not reflect."""
        self._turn = self._recounts.acquire()
        recounted = self._turn.addCallback(lambda _: self._recount_in_turn())
        recounted.addCallbacks(self._recounted, self._not_recounted)
        recounted.addErrback(self._failed)

    def _recount_in_turn(self) -> Deferred[Comparison]:
        began = self._clock.seconds()

        def ended(result: T) -> T:
            if self._turn is not None:
                took = self._clock.seconds() - began
                self._recount_after(self._turns.next_seconds(took))
                self._turn = None
                self._recounts.release()
            return result

        return maybeDeferred(self._recount).addBoth(ended)

    def _not_recounted(self, reason: Failure) -> None:
        """Report damage. After any other error, just wait for the next scrub."""
        if reason.check(CancelledError):
            return  # The replica stopped while waiting for the lock.
        if is_damage(reason.value):
            self._failed(reason)
        elif self._next is not None:
            self._logger.warn(
                "the tables cannot be recounted now, but later: {why}", why=reason.value
            )

    def _recounted(self, comparison: Comparison) -> None:
        preference = self._driver.raft.preference
        if comparison.difference is not None:
            self._failed(Failure(Outdated(comparison.difference)))
        elif not preference.checked:
            preference.checked = True
            self._logger.info("the tables are checked, and sound")

    def _mark(self) -> None:
        """Append an entry at which digests are compared, if the log has grown."""
        driver = self._driver
        if driver.raft.may_serve and driver.raft.log.last_index > self._marked_index:
            self._marked_index = driver.raft.log.last_index + 1
            # If the leader is overloaded, a later marker will cover these entries.
            marked = maybeDeferred(driver.propose, NO_OP)
            marked.addErrback(lambda failure: failure.trap(Refused))
