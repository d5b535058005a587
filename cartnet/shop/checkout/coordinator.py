"""The coordinator, which drives checkout and restock sagas on a shard's leader."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, assert_never

import msgspec
from twisted.internet.defer import (
    CancelledError,
    Deferred,
    fail,
)

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import (
    DECISION_FRESH_SECONDS,
    SETTLEMENT_RETRY_SECONDS_MAX,
    SETTLEMENT_RETRY_SECONDS_MIN,
    SETTLEMENTS_AT_ONCE_MAX,
    SETTLEMENTS_REMEMBERED_MAX,
    SURVEY_SECONDS,
)
from cartnet.base.timeouts import Backoff, Turns, pause, within
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.machine import group_id
from cartnet.shop.checkout.saga import Checkout, Outcome, Return
from cartnet.shop.machines.commands import (
    Decision,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
)
from cartnet.shop.machines.inventory_commands import Take, TakeBack
from cartnet.shop.machines.results import CheckoutBegun, ReturnBegun
from cartnet.shop.machines.state import LastOrder
from cartnet.shop.orders import rules as orders

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from random import Random

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.config.shop import Terms
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables


class DeposedError(Exception):
    """This replica is no longer the leader. The next leader finishes the order."""


_Way = tuple[type[CheckoutBegun] | type[ReturnBegun], str]
"""A saga's kind and order id. The id alone is not enough, because an order can be
cancelled before the coordinator knows that its checkout has finished.
"""


def _way(begun: CheckoutBegun | ReturnBegun) -> _Way:
    return type(begun), begun.order


class _Settlement:
    """A saga that this coordinator is running, and the callers that wait for it."""

    def __init__(self, saga: Checkout | Return) -> None:
        self.order = saga.begun.order
        self.way = _way(saga.begun)
        self.saga = saga
        self.work: Deferred[None] | None = None
        self._waiters: list[Deferred[Outcome]] = []

    def wait(self) -> Deferred[Outcome]:
        waiter: Deferred[Outcome] = Deferred(self._forget)
        self._waiters.append(waiter)
        return waiter

    def end(self) -> None:
        """Pass the saga's outcome to the waiters."""
        outcome = self.saga.outcome
        assert outcome is not None, "a settlement ends with an outcome"
        for waiter in self._taken():
            waiter.callback(outcome)

    def abandon(self) -> None:
        """Cancel the saga, and fail the waiters with :class:`LeadershipLostError`."""
        if self.work is not None:
            self.work.cancel()
        for waiter in self._taken():
            waiter.errback(DeposedError())

    def _taken(self) -> Iterator[Deferred[Outcome]]:
        # Pop one at a time, because a waiter's callback may cancel another waiter.
        while self._waiters:
            yield self._waiters.pop(0)

    def _forget(self, waiter: Deferred[Outcome]) -> None:
        if waiter in self._waiters:
            self._waiters.remove(waiter)


class Coordinator:
    """Runs the checkout and restock sagas while this replica is the leader.

    It is safe for several coordinators to believe that they lead, and for their
    messages to arrive late: the inventory decides an order once, and the shard finishes
    it once. One coordinator never runs the same saga twice at a time. Steps need no
    timers, because the store and the inventory's client have their own timeouts.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        inventory: Client,
        clock: IReactorTime,
        random: Random,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        terms: Terms,
    ) -> None:
        self._terms = terms
        self._store = store
        self._inventory = inventory
        self._clock = clock
        self._random = random
        self._request_timeout = request_timeout
        self._logger = logger
        self._broken = broken
        self._leads = False
        self._leading: Deferred[None] | None = None
        self._settlements: dict[_Way, _Settlement] = {}
        self._settled: deque[_Way] = deque(maxlen=SETTLEMENTS_REMEMBERED_MAX)
        self._turns = Turns(SETTLEMENTS_AT_ONCE_MAX)
        self._group_id: str | None = None
        self._finished_index = 0
        self._surveyed: _Survey | None = None
        self._decided_at: float | None = None

    @property
    def decides(self) -> bool:
        """Whether the inventory has just decided one of this replica's orders."""
        return (
            self._decided_at is not None
            and self._clock.seconds() - self._decided_at < DECISION_FRESH_SECONDS
        )

    def led(self) -> None:
        """Start work. This replica has applied all entries of the previous leaders."""
        assert not self._leads, "a leader is deposed before it leads again"
        self._leads = True
        self._leading = Deferred.fromCoroutine(self._lead())
        self._leading.addErrback(self._failed)

    def deposed(self) -> None:
        """Stop at once, and fail all waiters with :class:`LeadershipLostError`."""
        self._leads = False
        leading, self._leading = self._leading, None
        if leading is not None:
            leading.cancel()
        settlements, self._settlements = self._settlements, {}
        for settlement in settlements.values():
            settlement.abandon()

    def settle(self, begun: CheckoutBegun | ReturnBegun) -> Deferred[Outcome]:
        """Run an order's saga to its end, and fire with the outcome.

        The Deferred fails with :class:`LeadershipLostError` if this replica steps down.
        Cancelling it stops the wait, but not the saga.
        """
        if not self._leads:
            return fail(DeposedError())
        settlement = self._settlements.get(_way(begun))
        if settlement is not None:
            return settlement.wait()
        settlement = _Settlement(self._saga(begun))
        waiter = settlement.wait()
        self._begin(settlement)
        return waiter

    def _saga(self, begun: CheckoutBegun | ReturnBegun) -> Checkout | Return:
        if isinstance(begun, ReturnBegun):
            return Return(begun)
        can_take = self._store.version >= versions.HANDLED
        return Checkout(begun, self._terms if can_take else None)

    def ended(self, order: str) -> Deferred[Outcome | None]:
        """Fire once ``order``, which this replica has seen as pending, is finished.

        The Deferred fails with :class:`LeadershipLostError` if this replica steps down.
        """
        return Deferred.fromCoroutine(self._ended(order))

    async def _ended(self, order: str) -> Outcome | None:
        if not self._leads:
            raise DeposedError
        checkout = CheckoutBegun, order
        if checkout not in self._settlements:
            try:
                await self._survey()
            except Refused as refused:
                self._logger.info(
                    "cannot see {order}: {why}", order=order, why=refused.message
                )
                await pause(self._clock, SETTLEMENT_RETRY_SECONDS_MIN)
        settlement = self._settlements.get(checkout)
        return None if settlement is None else await settlement.wait()

    # --- Finding unfinished orders ---------------------------------------------------

    async def _lead(self) -> None:
        while True:
            try:
                await self._survey()
            except Refused as refused:
                self._logger.warn(
                    "cannot read the pending orders: {message}",
                    message=refused.message,
                )
            # Scan periodically, to find orders whose handler never got the proposal's
            # result.
            await pause(self._clock, SURVEY_SECONDS)

    async def _survey(self) -> None:
        """Start a saga for every order that is pending or due to be restocked."""
        # A stale read is enough. It includes everything that previous leaders began,
        # and running a finished order's saga again is harmless.
        now, last = self._store.now(), self._surveyed
        # A stale read waits for the disk and has no timeout of its own.
        reading = self._store.read(
            lambda tables: _survey(tables, now, last), stale=True
        )
        survey = await within(self._clock, self._request_timeout, reading, _late)
        if not self._leads:
            raise DeposedError
        self._surveyed = survey
        self._group_id, self._finished_index = survey.group_id, survey.finished_index
        for begun in survey.pending:
            way = _way(begun)
            if way not in self._settlements and way not in self._settled:
                self._begin(_Settlement(self._saga(begun)))
        for returning in survey.returning:
            if _way(returning) not in self._settlements:
                self._begin(_Settlement(Return(returning, found=True)))

    # --- Running one saga ------------------------------------------------------------

    def _begin(self, settlement: _Settlement) -> None:
        way = settlement.way
        assert way not in self._settlements, "one settlement of an order at a time"
        self._settlements[way] = settlement
        settlement.work = Deferred.fromCoroutine(self._settle(settlement))
        settlement.work.addErrback(self._failed)

    async def _settle(self, settlement: _Settlement) -> None:
        saga = settlement.saga
        backoff = None
        while True:
            await self._turns.acquire()
            try:
                while saga.outcome is None:
                    if self._settlements.get(settlement.way) is not settlement:
                        return
                    if isinstance(saga, Return):
                        await self._return(saga)
                    else:
                        await self._check_out(saga)
                break
            except (Refused, msgspec.MsgspecError) as error:
                # A response that cannot be decoded comes from another release, so retry
                # it too.
                self._logger.info(
                    "order {order} stays pending for now: {why}",
                    order=settlement.order,
                    why=error.message if isinstance(error, Refused) else error,
                )
            finally:
                self._turns.release()
            backoff = backoff or Backoff(
                self._random,
                seconds_min=SETTLEMENT_RETRY_SECONDS_MIN,
                seconds_max=SETTLEMENT_RETRY_SECONDS_MAX,
            )
            # Wait without holding a slot, because some orders may never be decided.
            await pause(self._clock, backoff.next())
        del self._settlements[settlement.way]
        self._settled.append(settlement.way)
        settlement.end()

    async def _return(self, saga: Return) -> None:
        command = saga.next()
        match command:
            case TakeBack():
                await self._ask(command)
                saga.returned()
            case ExpireOrder() | FinishReturn():
                saga.finished(await self._store.propose(command))
            case None:
                raise AssertionError("a settlement ends with its outcome")
            case _:
                assert_never(command)

    async def _check_out(self, saga: Checkout) -> None:
        if self._group_id is None:
            await self._survey()
        if self._group_id is None:
            raise Refused("unavailable", "the group is being founded")
        command = saga.next(self._group_id, self._finished_index)
        match command:
            case Take():
                saga.decided(await self._take(command))
            case FinishCheckout():
                saga.finished(await self._store.propose(command))
            case None:
                raise AssertionError("a settlement ends with its outcome")
            case _:
                assert_never(command)

    def _ask(self, command: Take | TakeBack) -> Deferred[msgspec.Raw]:
        """Send a command to the inventory, as the call named by its tag."""
        fields = msgspec.to_builtins(command).items()
        args = {name: value for name, value in fields if value is not None}
        return self._inventory.call(
            args.pop("do"),
            args,
            resend=True,
            deadline=self._clock.seconds() + self._request_timeout,
        )

    async def _take(self, take: Take) -> Decision:
        try:
            answer = await self._ask(take)
        except Refused:
            self._decided_at = None
            raise
        decision: Decision = _DECISIONS.decode(answer)
        self._decided_at = self._clock.seconds()
        return decision

    def _failed(self, failure: Failure) -> None:
        if failure.check(CancelledError, DeposedError):
            return
        self._logger.failure("the checkout coordinator broke", failure)
        self._broken(failure)


_DECISIONS: Final = msgspec.json.Decoder[Decision](Decision)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")


@dataclass(frozen=True)
class _Survey:
    """The result of a scan for unfinished orders.

    :ivar last_order: The shard's counters, which change with every new checkout or
        hold.
    :ivar due_at: The log time at which the next hold expires.
    """

    group_id: str | None
    finished_index: int
    pending: tuple[CheckoutBegun, ...]
    returning: tuple[ReturnBegun, ...]
    last_order: LastOrder | None
    due_at: int


def _survey(tables: Tables, now: int, last: _Survey | None) -> _Survey:
    time, last_order = time_at(tables, now), tables.get(LastOrder, 1)
    if (
        last is not None
        and (last.group_id, last.last_order) == (group_id(tables), last_order)
        and not last.pending
        and time < last.due_at
    ):
        # Nothing has changed, so avoid a search, which would force a flush.
        return last
    return _Survey(
        group_id(tables),
        orders.finished_index(tables),
        orders.pending(tables),
        orders.returning(tables, time),
        last_order,
        orders.next_hold_end(tables),
    )
