"""A shard's waiting allocations share a request, and none can hold up the others."""

from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import CART_LINES_MAX
from cartnet.shop.assembly.definitions import decode_arguments
from cartnet.shop.checkout.batches import (
    BATCH_WAIT_SECONDS_MAX,
    AllocationBatcher,
)
from cartnet.shop.checkout.calls import BATCH_ORDERS_MAX
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from cartnet.shop.pricing.results import Choice, ReturnedUnits, StaffChoice


class BatcherTests(SynchronousTestCase):
    """The fake inventory's decision for an order is the order's own index."""

    def setUp(self) -> None:
        self.clock = Clock()
        self.batcher = AllocationBatcher(self.call, cast(Any, self.clock))
        self.in_flight: list[tuple[list[int], Deferred[msgspec.Raw]]] = []
        self.outcomes: dict[int, object] = {}

    def call(self, call: str, args: dict[str, Any]) -> Deferred[msgspec.Raw]:
        decode_arguments(call, msgspec.Raw(msgspec.json.encode(args)), trusted=True)
        takes = [args] if call == "take" else args["takes"]
        self.in_flight.append(([take["index"] for take in takes], Deferred()))
        return self.in_flight[-1][1]

    def allocate(self, *indexes: int, lines: int = 1) -> None:
        """Allocate each order in a reactor turn of its own."""
        for index in indexes:
            self.allocate_together(index, lines=lines)

    def allocate_together(self, *indexes: int, lines: int = 1) -> None:
        # Every field is set, and the escape makes the decoder count the delimiters.
        wanted = tuple(RequestedLine(f"i{at}", 1) for at in range(lines))
        staff = StaffChoice((1,) * lines, 1, True, "Handed over", True)
        choice = Choice("US", "NY", "post", "\\", "card", staff)
        for index in indexes:
            take = AllocateStock("s", index, wanted, 1, 0, True, 1, 1, 1, True, choice)
            self.batcher.allocate(take, "10001", "a@example.org").addCallbacks(
                msgspec.json.decode, lambda failure: failure.value.code
            ).addCallback(lambda outcome, at=index: self.outcomes.update({at: outcome}))
        self.clock.advance(0)

    def sent(self) -> list[list[int]]:
        return [indexes for indexes, _ in self.in_flight]

    def answer(self, at: int = 0, *, undecided: int = 0) -> None:
        indexes, response = self.in_flight.pop(at)
        decisions = [None if index == undecided else index for index in indexes]
        answer = {"decisions": decisions} if len(indexes) > 1 else indexes[0]
        response.callback(msgspec.Raw(msgspec.json.encode(answer)))

    def reject(self, code: Any) -> None:
        self.in_flight.pop(0)[1].errback(ApiError(code, "no"))

    def test_lone_order_does_not_wait(self) -> None:
        for index in (1, 2):
            self.allocate(index)
            self.assertEqual((self.sent(), self.clock.calls), ([[index]], []))
            self.answer()

    def test_orders_of_one_turn_share_a_request(self) -> None:
        self.allocate_together(1, 2, 3)
        self.assertEqual((self.sent(), self.clock.calls), ([[1, 2, 3]], []))

    def test_stop_drops_the_orders_of_this_turn(self) -> None:
        self.batcher.allocate(AllocateStock("s", 1, (RequestedLine("i", 1),), 1, 0))
        self.batcher.stop()
        self.assertEqual((self.sent(), self.clock.calls), ([], []))

    def test_waiting_orders_form_the_next_request(self) -> None:
        self.allocate(1, 2, 3)
        self.assertEqual(self.sent(), [[1]])
        self.answer()
        self.allocate(4)
        self.assertEqual(self.sent(), [[2, 3]])
        self.answer()
        self.answer()

        self.assertEqual(self.outcomes, {1: 1, 2: 2, 3: 3, 4: 4})
        self.assertEqual(self.clock.calls, [])

    def test_batches_are_bounded(self) -> None:
        for lines, count, sizes in (
            (4, BATCH_ORDERS_MAX + 3, [1, BATCH_ORDERS_MAX, 2]),
            (1, BATCH_ORDERS_MAX + 3, [1, BATCH_ORDERS_MAX, 2]),
            (CART_LINES_MAX, 6, [1, 2, 2, 1]),
        ):
            self.allocate(*range(1, count + 1), lines=lines)
            for size in sizes:
                self.assertEqual([len(each) for each in self.sent()], [size])
                self.answer()

    def test_restocked_lines_of_exchanges_count_towards_the_bound(self) -> None:
        returned = tuple((f"i{at}", 1) for at in range(CART_LINES_MAX))
        choice = Choice(restock=ReturnedUnits(1, returned))
        lines = (RequestedLine("i", 1),)
        for index in (2, 3, 4):
            self.batcher.allocate(AllocateStock("s", index, lines, 1, 0, choice=choice))
        self.clock.advance(0)

        self.assertEqual(self.sent(), [[2, 3], [4]])

    def test_stuck_request_delays_others_only_once(self) -> None:
        self.allocate(1, 2, 3)
        self.clock.advance(BATCH_WAIT_SECONDS_MAX)
        self.answer(1)
        self.allocate(4)

        self.assertEqual((self.sent(), self.outcomes), ([[1], [4]], {2: 2, 3: 3}))

    def test_undecided_order_gets_its_own_error(self) -> None:
        self.allocate(1, 2, 3, 4)
        self.answer()
        self.answer(undecided=3)
        self.assertEqual(self.sent(), [[3]])
        self.reject("conflict")

        self.assertEqual(self.outcomes, {1: 1, 2: 2, 3: "conflict", 4: 4})

    def test_outage_fails_the_batch_and_keeps_batching(self) -> None:
        self.allocate(1, 2, 3)
        self.answer()
        self.allocate(4, 5)
        self.reject("timeout")

        self.assertEqual(self.outcomes, {1: 1, 2: "timeout", 3: "timeout"})
        self.assertEqual(self.sent(), [[4, 5]])

    def test_rejected_batch_is_resent_as_single_requests(self) -> None:
        self.allocate(1, 2, 3)
        self.answer()
        self.reject("bad_request")
        self.assertEqual(sorted(self.sent()), [[2], [3]])
        while self.in_flight:
            self.answer()
        self.assertEqual(self.outcomes, {1: 1, 2: 2, 3: 3})
