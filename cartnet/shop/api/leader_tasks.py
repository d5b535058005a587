"""Background tasks of a group's leader: initialise the group, and track clock skew."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Protocol

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import (
    AHEAD_LOOK_SECONDS,
    AHEAD_SECONDS_MIN,
    DUTY_RETRY_SECONDS_MAX,
    DUTY_RETRY_SECONDS_MIN,
)
from cartnet.base.timeouts import Backoff, pause, within
from cartnet.replication.objects.group import ahead, group_id
from cartnet.shop.machines.commands import Found, NoteAhead

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store

GROUP_ID_BYTES: Final = 8

AFTER_RETRY_SECONDS: Final = 1.0


class Leading(Protocol):
    """A task that runs only while its replica is the group's leader."""

    def led(self) -> None:
        """Start the task."""

    def deposed(self) -> None:
        """Stop the task. The next leader continues it."""


class Together:
    """Several leader tasks that start and stop together."""

    def __init__(self, *parts: Leading) -> None:
        self._parts = parts

    def led(self) -> None:
        """Start all tasks."""
        for part in self._parts:
            part.led()

    def deposed(self) -> None:
        """Stop all tasks."""
        for part in self._parts:
            part.deposed()


class Duties:
    """Initialises a new group, then checks periodically for clock skew.

    While this replica leads, each step is retried until it succeeds. Steps must be
    idempotent, because an earlier leader may have run them.

    :param before: Steps to run before the group gets its id and starts to serve calls.
    :param after: Steps to run once the group has its id and the newest format version.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        before: tuple[Callable[[], Awaitable[None]], ...] = (),
        after: tuple[Callable[[], Awaitable[None]], ...] = (),
    ) -> None:
        self._store = store
        self._seams = seams
        self._request_timeout = request_timeout
        self._logger = logger
        self._broken = broken
        self._steps = (*before, self._found)
        self._after = after
        self._work: Deferred[None] | None = None

    def led(self) -> None:
        """Start running the steps."""
        assert self._work is None, "a leader is deposed before it leads again"
        self._work = Deferred.fromCoroutine(self._do_all())
        self._work.addErrback(self._failed)

    def deposed(self) -> None:
        """Cancel the current step. The next leader repeats it."""
        work, self._work = self._work, None
        if work is not None:
            work.cancel()

    async def _do_all(self) -> None:
        for step in self._steps:
            backoff = Backoff(
                self._seams.random,
                seconds_min=DUTY_RETRY_SECONDS_MIN,
                seconds_max=DUTY_RETRY_SECONDS_MAX,
            )
            while not await self._done(step):
                await pause(self._seams.clock, backoff.next())
        waiting, look_at = list(self._after), 0.0
        clock = self._seams.clock
        while True:
            if self._store.version == versions.NEWEST:
                waiting = [step for step in waiting if not await self._done(step)]
            if clock.seconds() >= look_at:
                await self._done(self._note_ahead)
                look_at = clock.seconds() + AHEAD_LOOK_SECONDS
            await pause(clock, AFTER_RETRY_SECONDS if waiting else AHEAD_LOOK_SECONDS)

    async def _done(self, step: Callable[[], Awaitable[None]]) -> bool:
        try:
            await step()
        except Refused as refused:
            self._logger.info(
                "the leader's duties wait: {message}", message=refused.message
            )
            return False
        return True

    async def _found(self) -> None:
        clock, seconds = self._seams.clock, self._request_timeout
        known = await within(clock, seconds, self._store.read(group_id), _late)
        if known is None:
            # If another leader's proposal is applied first, its id wins.
            drawn = self._seams.token_bytes(GROUP_ID_BYTES).hex()
            proposed = self._store.propose(Found(group_id=drawn))
            await within(clock, seconds, proposed, _late)

    async def _note_ahead(self) -> None:
        """Record how far log time is ahead of the clocks, so that it keeps advancing.

        Log time never goes back. Without this, it would stand still until the clocks
        catch up.
        """
        clock, seconds = self._seams.clock, self._request_timeout
        now = self._store.now()
        reading = self._store.read(lambda tables: ahead(tables, now))
        noted, by = await within(clock, seconds, reading, _late)
        parted = by > AHEAD_SECONDS_MIN
        self._store.ahead(noted + by if parted else noted)
        if parted and self._store.version > versions.FIRST:
            self._logger.warn(
                "log time is {by} s ahead of the clocks, since most of them were wrong"
                " once: sessions and keys go by it, dates do not",
                by=by,
            )
            await within(clock, seconds, self._store.propose(NoteAhead(by)), _late)

    def _failed(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure("the leader's duties broke", failure)
        self._broken(failure)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")
