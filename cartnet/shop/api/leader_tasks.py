"""Background tasks of a group's leader: initialise the group, and track clock skew."""

from collections.abc import Awaitable, Callable
from typing import Final, Protocol

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import CLOCK_SKEW_SECONDS_MIN
from cartnet.base.timeouts import Backoff, pause, with_timeout
from cartnet.replication.objects.commands import InitGroup, RecordClockSkew
from cartnet.replication.objects.group import clock_skew, group_id
from cartnet.replication.objects.store import Store
from cartnet.shop.api.errors import timed_out

CLOCK_SKEW_CHECK_SECONDS: Final = 60.0
"""The interval at which a leader checks whether the replicated clock (the latest
timestamp in the log) is ahead of its members' system clocks.
"""

LEADER_TASK_RETRY_SECONDS_MIN: Final = 0.1
LEADER_TASK_RETRY_SECONDS_MAX: Final = 2.0
"""The bounds of the exponential backoff before a new group's leader retries an
initialisation step.
"""


GROUP_ID_BYTES: Final = 8

AFTER_RETRY_SECONDS: Final = 1.0


class LeaderTask(Protocol):
    """A task that runs only while its replica is the group's leader."""

    def on_elected(self) -> None:
        """Start the task."""

    def on_step_down(self) -> None:
        """Stop the task. The next leader continues it."""


class TaskGroup:
    """Several leader tasks that start and stop together."""

    def __init__(self, *tasks: LeaderTask) -> None:
        self._tasks = tasks

    def on_elected(self) -> None:
        """Start all tasks."""
        for task in self._tasks:
            task.on_elected()

    def on_step_down(self) -> None:
        """Stop all tasks."""
        for task in self._tasks:
            task.on_step_down()


class LeaderTasks:
    """Initialises a new group, then checks periodically for clock skew.

    While this replica leads, each step is retried until it succeeds. Steps must be
    idempotent, because an earlier leader may have run them.

    :param before: Steps to run before the group gets its id and starts to serve calls.
    :param after: Steps to run once the group has its id.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        before: tuple[Callable[[], Awaitable[None]], ...] = (),
        after: tuple[Callable[[], Awaitable[None]], ...] = (),
    ) -> None:
        self._store = store
        self._environment = environment
        self._request_timeout = request_timeout
        self._logger = logger
        self._on_fatal_error = on_fatal_error
        self._steps = (*before, self._init_group)
        self._after = after
        self._logged_failures: dict[object, str] = {}
        self._work: Deferred[None] | None = None

    def on_elected(self) -> None:
        """Start running the steps."""
        assert self._work is None, "a leader steps down before it is elected again"
        self._work = Deferred.fromCoroutine(self._run())
        self._work.addErrback(self._on_failure)

    def on_step_down(self) -> None:
        """Cancel the current step. The next leader repeats it."""
        work, self._work = self._work, None
        if work is not None:
            work.cancel()

    def restart(self) -> None:
        """Run all steps again if this replica leads, because their input changed."""
        if self._work is not None:
            self.on_step_down()
            self.on_elected()

    async def _run(self) -> None:
        for step in self._steps:
            backoff = Backoff(
                self._environment.random,
                seconds_min=LEADER_TASK_RETRY_SECONDS_MIN,
                seconds_max=LEADER_TASK_RETRY_SECONDS_MAX,
            )
            while not await self._try_step(step):
                await pause(self._environment.clock, backoff.next())
        waiting, next_check = list(self._after), 0.0
        clock = self._environment.clock
        while True:
            waiting = [step for step in waiting if not await self._try_step(step)]
            if clock.seconds() >= next_check:
                await self._try_step(self._record_clock_skew)
                next_check = clock.seconds() + CLOCK_SKEW_CHECK_SECONDS
            await pause(
                clock, AFTER_RETRY_SECONDS if waiting else CLOCK_SKEW_CHECK_SECONDS
            )

    async def _try_step(self, step: Callable[[], Awaitable[None]]) -> bool:
        try:
            await step()
        except ApiError as error:
            # A task may wait for another group for hours, so log each cause only once.
            if self._logged_failures.get(step) != error.message:
                self._logged_failures[step] = error.message
                self._logger.info(
                    "a leader task failed and will be retried: {message}",
                    message=error.message,
                )
            return False
        self._logged_failures.pop(step, None)
        return True

    async def _init_group(self) -> None:
        clock, seconds = self._environment.clock, self._request_timeout
        known = await with_timeout(
            clock, seconds, self._store.read(group_id), timed_out
        )
        if known is None:
            await self._store.confirm_new()
            # If another leader's proposal is applied first, its id wins.
            new_id = self._environment.token_bytes(GROUP_ID_BYTES).hex()
            proposed = self._store.propose(InitGroup(group_id=new_id))
            await with_timeout(clock, seconds, proposed, timed_out)

    async def _record_clock_skew(self) -> None:
        """Record how far the replicated clock is ahead of the members' system clocks.

        The replicated clock (the latest timestamp in the log) never goes back. Without
        this recorded offset, it would stand still until the system clocks caught up.
        """
        clock, seconds = self._environment.clock, self._request_timeout
        now = self._store.now()
        reading = self._store.read(lambda tables: clock_skew(tables, now))
        recorded_skew, new_skew = await with_timeout(clock, seconds, reading, timed_out)
        is_skewed = new_skew > CLOCK_SKEW_SECONDS_MIN
        self._store.report_clock_skew(
            recorded_skew + new_skew if is_skewed else recorded_skew
        )
        if is_skewed:
            self._logger.warn(
                "the replicated clock (the latest timestamp in the log) is "
                "{by} s ahead of the machines' clocks, because most of those "
                "were once set too far ahead. Sessions and idempotency keys "
                "expire by the replicated clock; displayed dates are corrected",
                by=new_skew,
            )
            await with_timeout(
                clock,
                seconds,
                self._store.propose(RecordClockSkew(new_skew)),
                timed_out,
            )

    def _on_failure(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure("a leader task failed unexpectedly", failure)
        self._on_fatal_error(failure)
