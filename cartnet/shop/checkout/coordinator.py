"""The coordinator, which drives a shard's checkout, restock and swap sagas."""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from random import Random
from typing import Any, Final, assert_never

import msgspec
from twisted.internet.defer import CancelledError, Deferred, fail
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import Backoff, IterativeSemaphore, pause, with_timeout
from cartnet.config.shop import Terms
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import group_id, time_at
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.errors import LeadershipLostError, timed_out
from cartnet.shop.checkout.batches import AllocationBatcher
from cartnet.shop.checkout.commands import (
    AllocateStock,
    Decision,
    FinishCheckout,
    FinishRestock,
    Restock,
)
from cartnet.shop.checkout.messages import call_arguments
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.checkout.saga import CheckoutSaga, RestockSaga, SagaOutcome
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import ExpireOrder
from cartnet.shop.orders.tables import ShardCountersRow
from cartnet.shop.swaps import rules as swaps
from cartnet.shop.swaps.commands import SwapBegun, SwapDecision, SwapStock
from cartnet.shop.swaps.saga import SwapSaga

SETTLEMENTS_AT_ONCE_MAX: Final = 256
"""The most checkouts that a shard's leader has in progress with the inventory group.
Further ones are queued.
"""

SETTLEMENT_RETRY_SECONDS_MIN: Final = 0.05
SETTLEMENT_RETRY_SECONDS_MAX: Final = 1.0
"""The longest delay in the exponential backoff before a failed checkout step is
retried.
"""

DECISION_FRESH_SECONDS: Final = 1.0
"""A shard's leader normally checks that the inventory group responds before it begins a
checkout. It skips that check for this long after the group's last checkout decision.
"""

SETTLEMENTS_REMEMBERED_MAX: Final = 1_024
"""The number of finished checkouts that a coordinator remembers. A scan for pending
orders can still see a checkout that has just finished, and finishing it again would
make the replicas of the shard and of the inventory group read from disk.
"""

PENDING_SCAN_SECONDS: Final = 1.0
"""The interval at which a shard's leader scans for pending orders that no request is
waiting for.
"""


SagaBegun = CheckoutBegun | RestockBegun | SwapBegun
"""A command's result that asks for a saga to be run."""

_Saga = CheckoutSaga | RestockSaga | SwapSaga

_SagaKey = tuple[type[SagaBegun], str, int | None]
"""A saga's kind, its order's id, and its refund's or swap's id. The order id alone is
not enough, because an order can be cancelled before the coordinator knows that its
checkout has finished.
"""


def _saga_key(begun: SagaBegun) -> _SagaKey:
    if isinstance(begun, SwapBegun):
        return SwapBegun, begun.order, begun.swap
    refund = begun.refund if isinstance(begun, RestockBegun) else None
    return type(begun), begun.order, refund


class _SagaRun:
    """A saga that this coordinator is running, and the callers that wait for it."""

    def __init__(self, saga: _Saga) -> None:
        self.order = saga.begun.order
        self.key = _saga_key(saga.begun)
        self.saga = saga
        self.work: Deferred[None] | None = None
        self._waiters: list[Deferred[SagaOutcome]] = []

    def wait(self) -> Deferred[SagaOutcome]:
        waiter: Deferred[SagaOutcome] = Deferred(self._forget)
        self._waiters.append(waiter)
        return waiter

    def end(self) -> None:
        """Pass the saga's outcome to the waiters."""
        outcome = self.saga.outcome
        assert outcome is not None, "a finished saga has an outcome"
        for waiter in self._pop_waiters():
            waiter.callback(outcome)

    def abandon(self) -> None:
        """Cancel the saga, and fail the waiters with :class:`LeadershipLostError`."""
        if self.work is not None:
            self.work.cancel()
        for waiter in self._pop_waiters():
            waiter.errback(LeadershipLostError())

    def _pop_waiters(self) -> Iterator[Deferred[SagaOutcome]]:
        # Pop one at a time, because a waiter's callback may cancel another waiter.
        while self._waiters:
            yield self._waiters.pop(0)

    def _forget(self, waiter: Deferred[SagaOutcome]) -> None:
        if waiter in self._waiters:
            self._waiters.remove(waiter)


class Coordinator:
    """Runs the sagas of orders while this replica is its shard's leader.

    It is safe for several coordinators to believe that they lead, and for their
    messages to arrive late: the inventory group decides an order only once, and the
    shard finishes it only once. One coordinator never runs two copies of a saga at
    once. Steps need no timers, because calls to the shard and to the inventory group
    have their own timeouts.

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
        on_fatal_error: Callable[[Failure], None],
        terms: Terms,
    ) -> None:
        self._terms = terms
        self._store = store
        self._inventory = inventory
        self._clock = clock
        self._random = random
        self._request_timeout = request_timeout
        self._logger = logger
        self._on_fatal_error = on_fatal_error
        self._is_leader = False
        self._scan_loop: Deferred[None] | None = None
        self._runs: dict[_SagaKey, _SagaRun] = {}
        self._recently_finished: deque[_SagaKey] = deque(
            maxlen=SETTLEMENTS_REMEMBERED_MAX
        )
        self._slots = IterativeSemaphore(SETTLEMENTS_AT_ONCE_MAX)
        self._batcher = AllocationBatcher(self._call_inventory, clock)
        self._group_id: str | None = None
        self._finished_index = 0
        self._last_scan: _Scan | None = None
        self._decided_at: float | None = None

    @property
    def has_recent_decision(self) -> bool:
        """Whether the inventory group has just accepted or rejected a checkout of this
        shard.
        """
        return (
            self._decided_at is not None
            and self._clock.seconds() - self._decided_at < DECISION_FRESH_SECONDS
        )

    def on_elected(self) -> None:
        """Start running sagas. Earlier leaders' entries have all been applied."""
        assert not self._is_leader, "a leader steps down before it is elected again"
        self._is_leader = True
        self._scan_loop = Deferred.fromCoroutine(self._scan_periodically())
        self._scan_loop.addErrback(self._on_failure)

    def on_step_down(self) -> None:
        """Stop at once, and fail all waiters with :class:`LeadershipLostError`."""
        self._is_leader = False
        scan_loop, self._scan_loop = self._scan_loop, None
        if scan_loop is not None:
            scan_loop.cancel()
        runs, self._runs = self._runs, {}
        for run in runs.values():
            run.abandon()
        self._batcher.stop()

    def run_saga(self, begun: SagaBegun) -> Deferred[SagaOutcome]:
        """Run an order's saga to its end, and fire with the outcome.

        The Deferred fails with :class:`LeadershipLostError` if this replica steps down.
        Cancelling it stops the wait, but not the saga.
        """
        if not self._is_leader:
            return fail(LeadershipLostError())
        run = self._runs.get(_saga_key(begun))
        if run is not None:
            return run.wait()
        run = _SagaRun(self._new_saga(begun))
        waiter = run.wait()
        self._begin(run)
        return waiter

    def _new_saga(self, begun: SagaBegun) -> _Saga:
        if isinstance(begun, RestockBegun):
            return RestockSaga(begun)
        if isinstance(begun, SwapBegun):
            return SwapSaga(begun)
        return CheckoutSaga(begun, self._terms)

    def rescan(self) -> None:
        """Make the next scan for unfinished orders search the tables, even if no order
        has been added.

        Call this when an order's hold on stock has been shortened.
        """
        self._last_scan = None

    def wait_for_checkout(self, order: str) -> Deferred[SagaOutcome | None]:
        """Fire once ``order``, which this replica has seen as pending, is finished.

        The Deferred fails with :class:`LeadershipLostError` if this replica steps down.
        """
        return Deferred.fromCoroutine(self._wait_for_checkout(order))

    async def _wait_for_checkout(self, order: str) -> SagaOutcome | None:
        if not self._is_leader:
            raise LeadershipLostError
        checkout = CheckoutBegun, order, None
        if checkout not in self._runs:
            try:
                await self._resume_unfinished()
            except ApiError as refused:
                self._logger.info(
                    "cannot read the state of order {order}: {why}",
                    order=order,
                    why=refused.message,
                )
                await pause(self._clock, SETTLEMENT_RETRY_SECONDS_MIN)
        run = self._runs.get(checkout)
        return None if run is None else await run.wait()

    # --- Finding unfinished orders ---------------------------------------------------

    async def _scan_periodically(self) -> None:
        while True:
            try:
                await self._resume_unfinished()
            except ApiError as refused:
                self._logger.warn(
                    "cannot read the pending orders: {message}",
                    message=refused.message,
                )
            # Scan periodically, to find orders whose handler never got the proposal's
            # result.
            await pause(self._clock, PENDING_SCAN_SECONDS)

    async def _resume_unfinished(self) -> None:
        """Start a saga for every pending order or swap, and every due restock."""
        # A stale read is enough. It includes everything that previous leaders began,
        # and running a finished order's saga again is harmless.
        now, last = self._store.now(), self._last_scan
        # A stale read waits for the disk and has no timeout of its own.
        reading = self._store.read(lambda tables: _scan(tables, now, last), stale=True)
        scan = await with_timeout(
            self._clock, self._request_timeout, reading, timed_out
        )
        if not self._is_leader:
            raise LeadershipLostError
        self._last_scan = scan
        self._group_id, self._finished_index = scan.group_id, scan.finished_index
        for begun in scan.pending:
            key = _saga_key(begun)
            if key not in self._runs and key not in self._recently_finished:
                self._begin(_SagaRun(self._new_saga(begun)))
        for restock in scan.restocks:
            if _saga_key(restock) not in self._runs:
                self._begin(_SagaRun(RestockSaga(restock, from_scan=True)))

    # --- Running one saga ------------------------------------------------------------

    def _begin(self, run: _SagaRun) -> None:
        key = run.key
        assert key not in self._runs, "a saga runs only once at a time"
        self._runs[key] = run
        run.work = Deferred.fromCoroutine(self._run(run))
        run.work.addErrback(self._on_failure)

    async def _run(self, run: _SagaRun) -> None:
        saga = run.saga
        backoff = None
        while True:
            await self._slots.acquire()
            try:
                while saga.outcome is None:
                    if self._runs.get(run.key) is not run:
                        return
                    if isinstance(saga, CheckoutSaga):
                        await self._checkout_step(saga)
                    elif isinstance(saga, RestockSaga):
                        await self._restock_step(saga)
                    else:
                        await self._swap_step(saga)
                break
            except (ApiError, msgspec.MsgspecError) as error:
                # A response that cannot be decoded comes from another release, so retry
                # it too.
                self._logger.info(
                    "order {order} stays pending for now: {why}",
                    order=run.order,
                    why=error.message if isinstance(error, ApiError) else error,
                )
            finally:
                self._slots.release()
            backoff = backoff or Backoff(
                self._random,
                seconds_min=SETTLEMENT_RETRY_SECONDS_MIN,
                seconds_max=SETTLEMENT_RETRY_SECONDS_MAX,
            )
            # Do not occupy one of the limited saga slots while waiting. Orders that can
            # never be decided would otherwise block all the others.
            await pause(self._clock, backoff.next())
        del self._runs[run.key]
        self._recently_finished.append(run.key)
        run.end()

    async def _restock_step(self, saga: RestockSaga) -> None:
        command = saga.next()
        match command:
            case Restock():
                await self._call_inventory("take_back", call_arguments(command))
                saga.on_restocked()
            case ExpireOrder() | FinishRestock():
                saga.on_shard_result(await self._store.propose(command))
            case None:
                raise AssertionError("a saga without an outcome has a next step")
            case _:
                assert_never(command)

    async def _swap_step(self, saga: SwapSaga) -> None:
        command = saga.next()
        if isinstance(command, SwapStock):
            result = await self._call_inventory("swap_stock", call_arguments(command))
            saga.decision = _SWAP_DECISIONS.decode(result)
        else:
            saga.on_shard_result(await self._store.propose(command))

    async def _checkout_step(self, saga: CheckoutSaga) -> None:
        if self._group_id is None:
            await self._resume_unfinished()
        if self._group_id is None:
            raise ApiError("unavailable", "this shard is not initialised yet")
        command = saga.next(self._group_id, self._finished_index)
        match command:
            case AllocateStock():
                saga.on_decision(await self._allocate(command, saga.begun))
            case FinishCheckout():
                saga.on_shard_result(await self._store.propose(command))
            case None:
                raise AssertionError("a saga without an outcome has a next step")
            case _:
                assert_never(command)

    def _call_inventory(self, call: str, args: dict[str, Any]) -> Deferred[msgspec.Raw]:
        deadline = self._clock.seconds() + self._request_timeout
        return self._inventory.call(call, args, resend=True, deadline=deadline)

    async def _allocate(self, command: AllocateStock, begun: CheckoutBegun) -> Decision:
        try:
            result = await self._batcher.allocate(
                command, begun.postcode, begun.email, begun.text_hashes
            )
        except ApiError:
            self._decided_at = None
            raise
        decision: Decision = _DECISIONS.decode(result)
        self._decided_at = self._clock.seconds()
        return decision

    def _on_failure(self, failure: Failure) -> None:
        if failure.check(CancelledError, LeadershipLostError):
            return
        self._logger.failure("the checkout coordinator failed unexpectedly", failure)
        self._on_fatal_error(failure)


_DECISIONS: Final = msgspec.json.Decoder[Decision](Decision)
_SWAP_DECISIONS: Final = msgspec.json.Decoder[SwapDecision](SwapDecision)


@dataclass(frozen=True)
class _Scan:
    """The result of a scan for unfinished orders.

    :ivar last_order: The shard's order counters, which change with every new checkout
        or swap, and every new hold on stock (for an unpaid or cancelled order).
    :ivar due_at: The time on the replicated clock at which the next hold expires.
    """

    group_id: str | None
    finished_index: int
    pending: tuple[CheckoutBegun | SwapBegun, ...]
    restocks: tuple[RestockBegun, ...]
    last_order: ShardCountersRow | None
    due_at: int


def _scan(tables: Tables, now: int, last: _Scan | None) -> _Scan:
    time, last_order = time_at(tables, now), tables.get(ShardCountersRow, 1)
    if (
        last is not None
        and (last.group_id, last.last_order) == (group_id(tables), last_order)
        and not (last.pending or last.restocks)
        and time < last.due_at
    ):
        # Nothing has changed, so avoid a search, which would force a flush.
        return last
    return _Scan(
        group_id(tables),
        orders.finished_index(tables),
        (*orders.pending(tables), *swaps.pending(tables)),
        orders.due_for_restock(tables, time),
        last_order,
        orders.next_hold_end(tables),
    )
