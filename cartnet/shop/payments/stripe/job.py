"""The background job that ends sessions, sends refunds and replays Stripe's events."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import StripeRefusedError
from cartnet.base.timeouts import Backoff, pause
from cartnet.shop.refunds.failures import is_indeterminate

if TYPE_CHECKING:
    from collections.abc import Awaitable, Coroutine, Mapping

    from twisted.logger import Logger

    from cartnet.base.environment import Environment
    from cartnet.base.stripe_api import Event
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.payments.records import PaymentRecords
    from cartnet.shop.payments.results import StripeTask
    from cartnet.shop.payments.stripe.service import StripeService

STRIPE_POLL_SECONDS: Final = 1.0
"""The interval at which each shard is asked for sessions to end and refunds to send."""

STRIPE_RETRY_SECONDS_MAX: Final = 60.0
"""The longest pause before a failed request to Stripe is repeated."""

STRIPE_REPLAY_SECONDS: Final = 600
"""The interval at which Stripe's events are read, in case a webhook was lost. It is
also the longest pause between two checks of a refund that is pending at Stripe.
"""

STRIPE_REPLAY_DAYS: Final = 7
"""A new leader reads Stripe's events of this many days, because the shop may have been
down, or restored from a backup.
"""


class _Schedule(msgspec.Struct):
    """The time of a task's next attempt, and the pauses between later ones."""

    backoff: Backoff
    due_at: float = 0.0


class StripeJob:
    """Does the work with Stripe that no request waits for, on the inventory's leader.

    It keeps nothing that the next leader needs, and two leaders may run it at once.
    """

    def __init__(
        self,
        service: StripeService,
        records: PaymentRecords,
        shards: Mapping[str, Client],
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._service = service
        self._records = records
        self._shards = shards
        self._environment = environment
        self._clock = environment.clock
        self._logger = logger
        self._loops: list[Deferred[None]] = []

    def on_elected(self) -> None:
        """Start one loop for each shard, and one for Stripe's events."""
        self._start(self._follow_shards())
        self._start(self._replay_events())

    def _start(self, work: Coroutine[Any, Any, None]) -> None:
        loop = Deferred.fromCoroutine(work)
        self._loops.append(loop)
        loop.addErrback(lambda failure: failure.trap(CancelledError))

    async def _follow_shards(self) -> None:
        started: set[str] = set()
        while True:
            for name in [name for name in self._shards if name not in started]:
                started.add(name)
                self._start(self._serve_shard(name))
            await pause(self._clock, STRIPE_POLL_SECONDS)

    def on_step_down(self) -> None:
        """Stop all loops."""
        loops, self._loops = self._loops, []
        for loop in loops:
            loop.cancel()

    async def _attempt(self, action: str, work: Awaitable[None]) -> bool:
        """Return whether some work succeeded. A failure never stops the other work."""
        try:
            await work
        except CancelledError:
            raise
        except (ApiError, StripeRefusedError) as error:
            self._logger.warn(
                "cannot {action} for now: {why}", action=action, why=str(error)
            )
        except Exception:
            self._logger.failure("cannot {action}", action=action)
        else:
            return True
        return False

    def _backoff(self, seconds_max: float) -> Backoff:
        return Backoff(
            self._environment.random,
            seconds_min=STRIPE_POLL_SECONDS,
            seconds_max=seconds_max,
        )

    # --- Sessions and refunds --------------------------------------------------------

    async def _serve_shard(self, name: str) -> None:
        schedules: dict[StripeTask, _Schedule] = {}
        while True:
            try:
                shard = self._shards.get(name)  # None while the shard is lost.
                tasks = [] if shard is None else await self._records.list_tasks(shard)
            except ApiError:
                pass  # The shard has no leader, which is reported elsewhere.
            else:
                schedules = {
                    task: schedules.get(task) or self._schedule(task) for task in tasks
                }
                await self._run_due_tasks(schedules)
            await pause(self._clock, STRIPE_POLL_SECONDS)

    def _schedule(self, task: StripeTask) -> _Schedule:
        is_sent_refund = task.refund is not None and (
            task.reference is not None or is_indeterminate(task.failure)
        )
        longest = STRIPE_REPLAY_SECONDS if is_sent_refund else STRIPE_RETRY_SECONDS_MAX
        return _Schedule(self._backoff(longest))

    async def _run_due_tasks(self, schedules: dict[StripeTask, _Schedule]) -> None:
        for task, schedule in schedules.items():
            if schedule.due_at > self._clock.seconds():
                continue
            if task.refund is None:
                action, run = "end the Stripe session", self._service.end_session
            else:
                action, run = "update the refunds", self._service.refunds.send
            await self._attempt(f"{action} of order {task.order}", run(task.order))
            # A finished task is not listed again.
            schedule.due_at = self._clock.seconds() + schedule.backoff.next()

    # --- Events ----------------------------------------------------------------------

    async def _replay_events(self) -> None:
        wall = self._environment.wall
        since = int(wall()) - STRIPE_REPLAY_DAYS * 24 * 3600
        unhandled: dict[Event, None] = {}  # An ordered set.

        async def read() -> None:
            nonlocal since
            started_at = int(wall())
            unhandled.update(dict.fromkeys(await self._service.api.list_events(since)))
            # Overlap, because Stripe lists events with a delay and by its own clock.
            since = started_at - STRIPE_REPLAY_SECONDS

        backoff = self._backoff(STRIPE_RETRY_SECONDS_MAX)
        while True:
            is_read = await self._attempt("read Stripe's events", read())
            for event in list(unhandled):
                handling = self._service.handle_event(event)
                if await self._attempt(f"handle {event}", handling):
                    del unhandled[event]
            if is_read and not unhandled:
                backoff = self._backoff(STRIPE_RETRY_SECONDS_MAX)
                await pause(self._clock, STRIPE_REPLAY_SECONDS)
            else:
                await pause(self._clock, backoff.next())
