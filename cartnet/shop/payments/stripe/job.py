"""The background job that ends payment sessions and sends refunds at Stripe.

It also rereads Stripe's events, in case a webhook was lost.
"""

from collections.abc import Awaitable
from contextlib import suppress
from typing import Final, override

import msgspec
from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import Event, StripeRefusedError
from cartnet.base.timeouts import Backoff, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import POLL_SECONDS, ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.results import StripeTask
from cartnet.shop.payments.stripe.service import StripeService, make_stripe_service
from cartnet.shop.refunds.failures import is_indeterminate

STRIPE_RETRY_SECONDS_MAX: Final = 60.0
"""The longest pause before a failed request to Stripe is repeated."""

STRIPE_REPLAY_SECONDS: Final = 600
"""The interval at which Stripe's events are read, in case a webhook was lost. It is
also the longest pause between two checks of a refund that is pending at Stripe.
"""

STRIPE_RECHECK_SECONDS: Final = 6 * 3600
"""The longest pause between two checks of a payment that has yet to clear, or of an
open dispute. It is long because Stripe's events normally report any change, and Stripe
limits an account's reads per month.
"""

STRIPE_REPLAY_DAYS: Final = 7
"""A new leader reads Stripe's events going back this many days, because the shop may
have been down, or restored from a backup.
"""

_REPLAY_PERIOD_SECONDS: Final = STRIPE_REPLAY_DAYS * 24 * 3600


def make_stripe_job(context: JobContext) -> StripeJob | None:
    """Return the job, or None if the shop does not use Stripe."""
    if context.environment.stripe is None:
        return None
    ids = ShardIds(context.shards, context.shard_map)
    records = PaymentRecords(context.inventory, ids, context.clock, context.timeout)
    url = context.configuration.shop.url
    service = make_stripe_service(context.environment, records, url, context.logger)
    assert service is not None, "a shop that uses Stripe has a URL"
    job = StripeJob(context, service, records)
    context.on_loss.append(job.read_again)
    return job


class _Schedule(msgspec.Struct):
    """The time of a task's next attempt, and the pauses between later ones."""

    backoff: Backoff
    due_at: float = 0.0


class StripeJob(ShardJob):
    """Runs a shard's background tasks at Stripe, such as sending refunds."""

    action = "list the Stripe tasks"

    def __init__(
        self, context: JobContext, service: StripeService, records: PaymentRecords
    ) -> None:
        super().__init__(context)
        self._service = service
        self._records = records
        self._environment = context.environment
        self._schedules: dict[Client, dict[StripeTask, _Schedule]] = {}
        self._lost_since: int | None = None

    def read_again(self, lost_since: int) -> None:
        """Reread Stripe's events, as the shop has lost its changes since a time."""
        self._lost_since = min(lost_since, self._lost_since or lost_since)

    @override
    async def prepare(self) -> None:
        self._schedules = {}
        self.start(self._replay_events())
        self.start(self._recheck_disputes())

    async def _attempt(self, action: str, work: Awaitable[None]) -> bool:
        """Await ``work``, and return whether it succeeded. Errors are only logged."""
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
            seconds_min=POLL_SECONDS,
            seconds_max=seconds_max,
        )

    # --- Sessions and refunds --------------------------------------------------------

    @override
    async def serve(self, shard: Client) -> bool:
        earlier = self._schedules.get(shard, {})
        tasks = await self._records.list_tasks(shard)
        schedules = {task: earlier.get(task) or self._schedule(task) for task in tasks}
        self._schedules[shard] = schedules
        await self._run_due_tasks(schedules)
        return False

    def _schedule(self, task: StripeTask) -> _Schedule:
        if task.is_clearing:
            return _Schedule(self._backoff(STRIPE_RECHECK_SECONDS))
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
            # Always schedule another attempt. If the task is finished, the shard does
            # not list it again, so that attempt never runs.
            schedule.due_at = self._clock.seconds() + schedule.backoff.next()

    # --- Disputes --------------------------------------------------------------------

    async def _recheck_disputes(self) -> None:
        """Ask Stripe about known disputes, as their events may be too old to replay."""
        due_at: dict[str, float] = {}
        while True:
            for name, shard in list(self._shards.items()):
                if self._clock.seconds() >= due_at.get(name, 0.0):
                    with suppress(ApiError):  # The shard is asked again soon.
                        await self._check_disputes(shard)
                        due_at[name] = self._clock.seconds() + STRIPE_RECHECK_SECONDS
            await pause(self._clock, STRIPE_RETRY_SECONDS_MAX)

    async def _check_disputes(self, shard: Client) -> None:
        for each in await self._records.list_disputed(shard):
            checking = self._service.disputes.check(each.order)
            await self._attempt(f"check the disputes of {each.order}", checking)

    # --- Events ----------------------------------------------------------------------

    async def _replay_events(self) -> None:
        wall = self._environment.wall
        since = int(wall()) - _REPLAY_PERIOD_SECONDS
        unhandled: dict[Event, None] = {}  # An ordered set.

        async def read() -> None:
            nonlocal since
            started_at = int(wall())
            if self._lost_since is not None:
                # Go back further, as the shop may have handled some events late.
                since = min(since, self._lost_since - _REPLAY_PERIOD_SECONDS)
                self._lost_since = None
            unhandled.update(dict.fromkeys(await self._service.api.list_events(since)))
            # Let the next period overlap this one, because Stripe lists events with a
            # delay and by its own clock.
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
                await self._wait_for_loss(STRIPE_REPLAY_SECONDS)
            else:
                await pause(self._clock, backoff.next())

    async def _wait_for_loss(self, seconds_max: float) -> None:
        end = self._clock.seconds() + seconds_max
        while self._lost_since is None and self._clock.seconds() < end:
            await pause(self._clock, POLL_SECONDS)
