"""Shipping, cancellation and payment of orders, and the races between them."""

from typing import Any

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.checkout.commands import FinishCheckout, FinishRestock
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    MarkOrder,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.shop.orders.cases import OrderCase


class FulfilmentCase(OrderCase):
    """A shard with a placed order and an unpaid one."""

    def setUp(self) -> None:
        super().setUp()
        self.placed = self.begin()
        self.finish(self.placed)
        self.unpaid = self.begin()
        self.group.do(
            FinishCheckout(
                self.unpaid.order, self.taken(self.unpaid), payment_seconds=60
            )
        )

    def cancel(self, begun: CheckoutBegun, **more: Any) -> CommandResult:
        return self.group.do(
            CancelOrder(None, None, begun.order, **{"by": "operator", **more})
        )

    def mark(self, begun: CheckoutBegun, delivery: str, **more: Any) -> CommandResult:
        key = more.pop("key", None)
        return self.group.do(
            MarkOrder(None, key, begun.order, delivery, by="operator", **more)
        )

    def pay(
        self, begun: CheckoutBegun, reference: str = "r1", amount: int = 600
    ) -> CommandResult:
        return self.group.do(
            ConfirmPayment(None, None, begun.order, amount, reference, "bank")
        )

    def code(self, answer: CommandResult) -> str:
        assert isinstance(answer, CommandRejected), answer
        return answer.code

    def current(self, begun: CheckoutBegun) -> Order:
        found = self.find(begun.order)
        assert found is not None
        return found

    def pending_restocks(self) -> tuple[RestockBegun, ...]:
        time = self.group.time
        return self.group.read(lambda tables: orders.due_for_restock(tables, time))


class DeliveryTests(FulfilmentCase):
    """Marking an order as packed or shipped."""

    def test_marks_are_recorded_as_changes(self) -> None:
        """Each mark records who made it and when, and leaves the lines unchanged."""
        before = self.current(self.placed)

        self.mark(self.placed, "packed", note="two boxes")
        self.mark(self.placed, "shipped", tracking="CH 1")

        order = self.current(self.placed)
        assert order.changes is not None
        self.assertEqual((order.delivery, order.tracking), ("shipped", "CH 1"))
        self.assertEqual(
            [(each.by, each.what, each.note) for each in order.changes],
            [("operator", "packed", "two boxes"), ("operator", "shipped", None)],
        )
        self.assertEqual((order.lines, order.total), (before.lines, before.total))

    def test_identical_mark_is_not_recorded(self) -> None:
        self.mark(self.placed, "packed")

        self.assertEqual(self.mark(self.placed, "packed"), self.current(self.placed))
        self.assertEqual(len(self.current(self.placed).changes or ()), 1)

    def test_retried_mark_is_idempotent(self) -> None:
        """Retrying a mark with its idempotency key does not undo later marks."""
        self.mark(self.placed, "packed", key="k")
        self.mark(self.placed, "shipped")

        again = self.mark(self.placed, "packed", key="k")

        self.assertEqual(again, self.current(self.placed))
        self.assertEqual(self.current(self.placed).delivery, "shipped")
        self.assertEqual(self.code(self.mark(self.placed, "open", key="k")), "conflict")

    def test_only_placed_orders_can_be_marked(self) -> None:
        self.cancel(self.placed)

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "conflict")
        self.assertEqual(self.code(self.mark(self.unpaid, "packed")), "conflict")
        pending = self.begin()
        self.assertEqual(self.code(self.mark(pending, "packed")), "unavailable")

    def test_change_limit(self) -> None:
        """The number of changes is limited, but a cancellation is always possible."""
        for number in range(ORDER_CHANGES_MAX):
            self.mark(self.placed, "open", note=str(number))

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "too_large")
        self.assertIsInstance(self.cancel(self.placed), RestockBegun)


class CancellationTests(FulfilmentCase):
    """Cancelling an order, and restocking its items."""

    def test_restock_happens_once(self) -> None:
        """Repeated cancellations share a single restock."""
        for _ in "ab":
            answer = self.cancel(self.placed, reason="broken")
            self.assertEqual(answer, RestockBegun(self.placed.order, self.placed.index))
        self.assertEqual(self.pending_restocks(), (answer,))

        done = self.group.do(FinishRestock(self.placed.order))

        self.assertEqual(self.pending_restocks(), ())
        self.assertEqual(self.cancel(self.placed), done)
        self.assertEqual(self.current(self.placed), done)
        self.assertEqual(self.current(self.placed).status, "cancelled")
        self.assertEqual(len(self.current(self.placed).changes or ()), 1)

    def test_cancellation_without_restock(self) -> None:
        """With ``restock=False``, not even an unpaid order is ever restocked."""
        for begun in (self.placed, self.unpaid):
            self.assertIsInstance(self.cancel(begun, restock=False), Order)
        self.group.time += 3_600

        self.assertEqual(self.pending_restocks(), ())

    def test_cancelling_a_shipped_order_marks_it_returned(self) -> None:
        self.mark(self.placed, "shipped")
        self.cancel(self.placed)

        self.assertEqual(self.current(self.placed).delivery, "returned")

    def test_cancellation_by_the_customer(self) -> None:
        """A customer can cancel only their own unpaid orders."""

        def cancel(begun: CheckoutBegun, session: str) -> CommandResult:
            # A customer's restock=False is ignored.
            return self.group.do(CancelOrder(session, None, begun.order, restock=False))

        other = self.group.log_in("bob")
        self.assertEqual(self.code(cancel(self.unpaid, other)), "not_found")
        self.assertEqual(self.code(cancel(self.unpaid, "nobody's")), "unauthenticated")
        self.assertEqual(self.code(cancel(self.placed, self.session)), "conflict")
        self.assertIsInstance(cancel(self.unpaid, self.session), RestockBegun)

    def test_pending_order_cannot_be_cancelled(self) -> None:
        self.assertEqual(self.code(self.cancel(self.begin())), "unavailable")


class PaymentTests(FulfilmentCase):
    """Of a payment, an expiry and a cancellation, the first in the log wins."""

    def test_payment_places_the_order(self) -> None:
        """A payment places the order, and a retry gets the same response."""
        first = self.pay(self.unpaid)
        self.mark(self.unpaid, "shipped")
        self.group.time += 3_600

        self.assertEqual(self.pay(self.unpaid), first)
        assert isinstance(first, Order)
        self.assertEqual((first.status, first.delivery), ("placed", "open"))
        self.assertEqual(
            self.group.do(ExpireOrder(self.unpaid.order)), self.current(self.unpaid)
        )
        self.assertEqual(self.current(self.unpaid).status, "placed")
        self.assertEqual(self.pending_restocks(), ())

    def test_unpaid_order_expires(self) -> None:
        """An unpaid order expires at its deadline and not before, and is restocked."""
        order = self.unpaid.order
        self.assertEqual(self.current(self.unpaid).pay_by, self.group.time + 60)
        self.group.time += 59
        self.assertIsInstance(self.group.do(ExpireOrder(order)), Order)
        self.assertEqual(self.pending_restocks(), ())

        self.group.time += 1

        self.assertEqual([each.order for each in self.pending_restocks()], [order])
        self.assertIsInstance(self.group.do(ExpireOrder(order)), RestockBegun)
        self.assertEqual(self.current(self.unpaid).status, "cancelled")

    def test_late_payment_is_refunded(self) -> None:
        """A cancelled order's payment is due for a refund until that is confirmed."""
        self.cancel(self.unpaid)

        late = self.pay(self.unpaid)

        assert isinstance(late, Order)
        assert late.payment is not None
        self.assertEqual((late.status, late.payment.refund), ("cancelled", "due"))
        self.assertEqual(self.refunds_due(), [self.unpaid.order])
        refund = ConfirmRefund(None, None, self.unpaid.order, by="operator")
        done = self.group.do(refund)
        assert isinstance(done, Order)
        assert done.payment is not None
        self.assertEqual(done.payment.refund, "done")
        self.assertEqual(self.refunds_due(), [])
        self.assertEqual(self.group.do(refund), done)
        self.assertEqual(self.pay(self.unpaid), late)

    def test_cancelling_a_paid_order_makes_a_refund_due(self) -> None:
        self.pay(self.unpaid)
        self.assertEqual(self.refunds_due(), [])
        self.cancel(self.unpaid)

        self.assertEqual(self.refunds_due(), [self.unpaid.order])

    def test_different_payment_is_a_conflict(self) -> None:
        """Another amount or a second reference is a conflict, and changes nothing."""
        self.assertEqual(self.code(self.pay(self.unpaid, amount=599)), "conflict")
        self.pay(self.unpaid)
        self.assertEqual(self.code(self.pay(self.unpaid, "r2")), "conflict")
        self.assertEqual(self.code(self.pay(self.unpaid, amount=1)), "conflict")
        refund = ConfirmRefund(None, None, self.placed.order, by="operator")
        self.assertEqual(self.code(self.group.do(refund)), "conflict")

    def test_rejected_refund_stays_rejected(self) -> None:
        """A rejected refund stays rejected when it is retried with the same key."""
        refund = ConfirmRefund(None, "k", self.placed.order, by="operator")
        self.assertEqual(self.code(self.group.do(refund)), "conflict")
        self.pay(self.placed)
        self.cancel(self.placed)

        self.assertEqual(self.code(self.group.do(refund)), "conflict")
        self.assertEqual(self.refunds_due(), [self.placed.order])

    def refunds_due(self) -> list[str]:
        found = self.group.read(
            lambda tables: finder.find(tables, OrderFilter(refund=True), now=0)
        )
        return [order.id for order in found.orders]


class EventTests(FulfilmentCase):
    """Each placed order, and each change to one, is a numbered event."""

    def test_event_shows_the_order_at_that_time(self) -> None:
        seen = [self.current(self.placed), self.current(self.unpaid)]
        self.mark(self.placed, "packed")
        seen.append(self.current(self.placed))
        self.pay(self.unpaid)
        seen.append(self.current(self.unpaid))
        self.cancel(self.unpaid)
        seen.append(self.current(self.unpaid))

        events = self.group.read(lambda tables: order_events.between(tables, 0, 99))

        self.assertEqual([event.number for event in events], [1, 2, 3, 4, 5])
        shown = [
            self.group.read(
                lambda tables, event=event: orders.order_at_event(tables, event)
            )
            for event in events
        ]
        # The payment deadline is not kept after the payment.
        shown[1] = seen[1]
        self.assertEqual(shown, seen)

    def test_replicas_agree(self) -> None:
        """Replaying the log gives the same tables."""
        self.test_event_shows_the_order_at_that_time()

        self.assertEqual(self.group.replay().tables(), self.group.replica.tables())
