"""Combines a shard's waiting stock allocations into one request and one log entry."""

from collections import deque
from collections.abc import Callable
from typing import Any, Final, NamedTuple

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.shop.checkout.calls import BATCH_LINES_MAX, BATCH_ORDERS_MAX
from cartnet.shop.checkout.commands import AllocateStock
from cartnet.shop.checkout.messages import call_arguments

BATCH_WAIT_SECONDS_MAX: Final = 0.1
"""The longest that a stock allocation is queued while the last batch is unanswered."""

_OUTAGE_CODES: Final = OUTCOME_UNKNOWN | {"unavailable", "overloaded"}

_BATCHED_ARGUMENTS: Final = {
    "postcode": "postcodes",
    "email": "emails",
    "text_hashes": "text_hashes",
    "expected_delivery": "expected_deliveries",
}
"""The arguments of ``take`` that ``take_batch`` lists apart, and their names there."""


class _Allocation(NamedTuple):
    command: AllocateStock
    postcode: str | None
    email: str | None
    text_hashes: tuple[str, ...]
    decision: Deferred[msgspec.Raw]

    def to_arguments(self) -> dict[str, Any]:
        arguments = call_arguments(self.command)
        if self.postcode is not None:
            arguments["postcode"] = self.postcode
        if self.email is not None:
            arguments["email"] = self.email
        if self.text_hashes:
            arguments["text_hashes"] = self.text_hashes
        return arguments


def _count_lines(command: AllocateStock) -> int:
    """Count an order's lines, and for an exchange also those that it restocks."""
    restock = command.choice and command.choice.restock
    return len(command.lines) + (len(restock.lines) if restock else 0)


class _Response(msgspec.Struct):
    decisions: list[msgspec.Raw]


_RESPONSES: Final = msgspec.json.Decoder(_Response)
_UNDECIDED: Final = msgspec.Raw(b"null")


class AllocationBatcher:
    """Sends orders' stock allocations to the inventory group, one batch at a time.

    If no request is in flight, the allocations of one reactor turn are sent together at
    its end. Allocations that arrive while a request is in flight form the next batch.
    Allocations are idempotent, so one that a batch leaves undecided can safely be sent
    again on its own.

    :param call: Sends a call's name and arguments to the inventory group.
    """

    def __init__(
        self,
        call: Callable[[str, dict[str, Any]], Deferred[msgspec.Raw]],
        clock: IReactorTime,
    ) -> None:
        self._call = call
        self._clock = clock
        self._queue: deque[_Allocation] = deque()
        self._requests: list[Deferred[None]] = []
        # Queued allocations wait only for the latest request, because earlier requests
        # may be stuck.
        self._latest: Deferred[None] | None = None
        self._timer: IDelayedCall | None = None

    def allocate(
        self,
        command: AllocateStock,
        postcode: str | None = None,
        email: str | None = None,
        text_hashes: tuple[str, ...] = (),
    ) -> Deferred[msgspec.Raw]:
        """Queue an order's request for stock, and fire with the inventory's decision.

        The decision is still encoded. Errors are the same as without batching.
        """
        allocation = _Allocation(command, postcode, email, text_hashes, Deferred())
        self._queue.append(allocation)
        if self._latest is None and self._timer is None:
            # Send at the end of this reactor turn, so that checkouts that were
            # committed together share one batch.
            self._timer = self._clock.callLater(0, self._on_timer)
        elif self._latest is not None:
            self._send_queued()
        return allocation.decision

    def stop(self) -> None:
        """Send nothing more. The caller has cancelled all of its allocations."""
        self._queue.clear()
        self._update_timer()
        for request in list(self._requests):
            request.cancel()

    def _send_queued(self, *, is_overdue: bool = False) -> None:
        while self._queue and (self._latest is None or is_overdue):
            self._send(self._pop_batch())
        self._update_timer()

    def _update_timer(self) -> None:
        if self._queue and self._timer is None:
            self._timer = self._clock.callLater(BATCH_WAIT_SECONDS_MAX, self._on_timer)
        elif not self._queue and self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _on_timer(self) -> None:
        self._timer = None
        self._send_queued(is_overdue=True)

    def _pop_batch(self) -> list[_Allocation]:
        """Remove the oldest allocations from the queue, as many as fit in a batch."""
        batch = [self._queue.popleft()]
        lines = _count_lines(batch[0].command)
        while self._queue and len(batch) < BATCH_ORDERS_MAX:
            lines += _count_lines(self._queue[0].command)
            if lines > BATCH_LINES_MAX:
                break
            batch.append(self._queue.popleft())
        return batch

    def _send(self, batch: list[_Allocation]) -> None:
        request = Deferred.fromCoroutine(self._decide(batch))
        if not request.called:
            self._requests.append(request)
            self._latest = request
            request.addCallback(self._on_done, request)

    def _on_done(self, _: None, request: Deferred[None]) -> None:
        self._requests.remove(request)
        if request is self._latest:
            self._latest = None
        self._send_queued()

    async def _decide(self, batch: list[_Allocation]) -> None:
        """Send a request, and pass each order its decision or the request's failure."""
        try:
            takes = [allocation.to_arguments() for allocation in batch]
            if len(batch) == 1:
                batch[0].decision.callback(await self._call("take", takes[0]))
                return
            decided = list(zip(batch, await self._call_batch(takes), strict=True))
        except Exception:
            failure = Failure()
            for allocation in batch:
                allocation.decision.errback(failure)
            return
        for allocation, decision in decided:
            if decision == _UNDECIDED:
                self._send([allocation])
            else:
                allocation.decision.callback(decision)

    async def _call_batch(self, takes: list[dict[str, Any]]) -> list[msgspec.Raw]:
        arguments = {"takes": takes}
        for name, plural in _BATCHED_ARGUMENTS.items():
            if any(values := [take.pop(name, None) for take in takes]):
                arguments[plural] = values
        try:
            response = await self._call("take_batch", arguments)
        except ApiError as error:
            if error.code in _OUTAGE_CODES:
                raise
            # One invalid order must not fail the others, so resend each on its own.
            return [_UNDECIDED] * len(takes)
        return _RESPONSES.decode(response).decisions
