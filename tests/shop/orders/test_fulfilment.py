"""Shipping, cancellation and payment of orders, and the races between them."""

from __future__ import annotations

from typing import Any

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.shop.machines.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    MarkOrder,
)
from cartnet.shop.machines.results import (
    Answer,
    CheckoutBegun,
    Order,
    Refusal,
    ReturnBegun,
)
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders import search
from tests.shop.orders.test_rules import OrderCase


class Fulfilment(OrderCase):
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

    def cancel(self, begun: CheckoutBegun, **more: Any) -> Answer:
        return self.group.do(
            CancelOrder(None, None, begun.order, **{"by": "operator", **more})
        )

    def mark(self, begun: CheckoutBegun, delivery: str, **more: Any) -> Answer:
        key = more.pop("key", None)
        return self.group.do(
            MarkOrder(None, key, begun.order, delivery, by="operator", **more)
        )

    def pay(
        self, begun: CheckoutBegun, reference: str = "r1", amount: int = 600
    ) -> Answer:
        return self.group.do(
            ConfirmPayment(None, None, begun.order, amount, reference, "bank")
        )

    def code(self, answer: Answer) -> str:
        assert isinstance(answer, Refusal), answer
        return answer.code

    def now(self, begun: CheckoutBegun) -> Order:
        found = self.find(begun.order)
        assert found is not None
        return found

    def returning(self) -> tuple[ReturnBegun, ...]:
        time = self.group.time
        return self.group.read(lambda tables: orders.returning(tables, time))


class DeliveryTests(Fulfilment):
    """Marking an order as packed or shipped."""

    def test_on_its_way(self) -> None:
        """Each mark records who made it and when, and leaves the lines unchanged."""
        before = self.now(self.placed)

        self.mark(self.placed, "packed", note="two boxes")
        self.mark(self.placed, "shipped", tracking="CH 1")

        order = self.now(self.placed)
        assert order.changes is not None
        self.assertEqual((order.delivery, order.tracking), ("shipped", "CH 1"))
        self.assertEqual(
            [(each.by, each.what, each.note) for each in order.changes],
            [("operator", "packed", "two boxes"), ("operator", "shipped", None)],
        )
        self.assertEqual((order.lines, order.total), (before.lines, before.total))

    def test_nothing_new(self) -> None:
        self.mark(self.placed, "packed")

        self.assertEqual(self.mark(self.placed, "packed"), self.now(self.placed))
        self.assertEqual(len(self.now(self.placed).changes or ()), 1)

    def test_repeated(self) -> None:
        """Retrying a mark with its idempotency key does not undo later marks."""
        self.mark(self.placed, "packed", key="k")
        self.mark(self.placed, "shipped")

        again = self.mark(self.placed, "packed", key="k")

        self.assertEqual(again, self.now(self.placed))
        self.assertEqual(self.now(self.placed).delivery, "shipped")
        self.assertEqual(self.code(self.mark(self.placed, "open", key="k")), "conflict")

    def test_not_to_be_sent(self) -> None:
        self.cancel(self.placed)

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "conflict")
        self.assertEqual(self.code(self.mark(self.unpaid, "packed")), "conflict")
        pending = self.begin()
        self.assertEqual(self.code(self.mark(pending, "packed")), "unavailable")

    def test_bound(self) -> None:
        """The number of changes is limited, but a cancellation is always possible."""
        for number in range(ORDER_CHANGES_MAX):
            self.mark(self.placed, "open", note=str(number))

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "too_large")
        self.assertIsInstance(self.cancel(self.placed), ReturnBegun)


class CancellationTests(Fulfilment):
    """Cancelling an order, and restocking its items."""

    def test_until_its_stock_is_back(self) -> None:
        """Repeated cancellations share a single restock."""
        for _ in "ab":
            answer = self.cancel(self.placed, reason="broken")
            self.assertEqual(answer, ReturnBegun(self.placed.order, self.placed.index))
        self.assertEqual(self.returning(), (answer,))

        done = self.group.do(FinishReturn(self.placed.order))

        self.assertEqual(self.returning(), ())
        self.assertEqual(self.cancel(self.placed), done)
        self.assertEqual(self.now(self.placed), done)
        self.assertEqual(self.now(self.placed).status, "cancelled")
        self.assertEqual(len(self.now(self.placed).changes or ()), 1)

    def test_not_fit_to_be_sold(self) -> None:
        """With ``restock=False``, not even an unpaid order is ever restocked."""
        for begun in (self.placed, self.unpaid):
            self.assertIsInstance(self.cancel(begun, restock=False), Order)
        self.group.time += 3_600

        self.assertEqual(self.returning(), ())

    def test_taken_back(self) -> None:
        self.mark(self.placed, "shipped")
        self.cancel(self.placed)

        self.assertEqual(self.now(self.placed).delivery, "returned")

    def test_by_its_user(self) -> None:
        """A customer can cancel only their own unpaid orders."""

        def ask(begun: CheckoutBegun, session: str) -> Answer:
            # A customer's restock=False is ignored.
            return self.group.do(CancelOrder(session, None, begun.order, restock=False))

        other = self.group.log_in("bob")
        self.assertEqual(self.code(ask(self.unpaid, other)), "not_found")
        self.assertEqual(self.code(ask(self.unpaid, "nobody's")), "unauthenticated")
        self.assertEqual(self.code(ask(self.placed, self.session)), "conflict")
        self.assertIsInstance(ask(self.unpaid, self.session), ReturnBegun)

    def test_undecided(self) -> None:
        self.assertEqual(self.code(self.cancel(self.begin())), "unavailable")


class PaymentTests(Fulfilment):
    """Of a payment, an expiry and a cancellation, the first in the log wins."""

    def test_paid(self) -> None:
        """A payment places the order, and a retry gets the same response."""
        first = self.pay(self.unpaid)
        self.mark(self.unpaid, "shipped")
        self.group.time += 3_600

        self.assertEqual(self.pay(self.unpaid), first)
        assert isinstance(first, Order)
        self.assertEqual((first.status, first.delivery), ("placed", "open"))
        self.assertEqual(
            self.group.do(ExpireOrder(self.unpaid.order)), self.now(self.unpaid)
        )
        self.assertEqual(self.now(self.unpaid).status, "placed")
        self.assertEqual(self.returning(), ())

    def test_expired(self) -> None:
        """An unpaid order expires at its deadline and not before, and is restocked."""
        order = self.unpaid.order
        self.assertEqual(self.now(self.unpaid).pay_by, self.group.time + 60)
        self.group.time += 59
        self.assertIsInstance(self.group.do(ExpireOrder(order)), Order)
        self.assertEqual(self.returning(), ())

        self.group.time += 1

        self.assertEqual([each.order for each in self.returning()], [order])
        self.assertIsInstance(self.group.do(ExpireOrder(order)), ReturnBegun)
        self.assertEqual(self.now(self.unpaid).status, "cancelled")

    def test_too_late(self) -> None:
        """A cancelled order's payment is due for a refund until that is confirmed."""
        self.cancel(self.unpaid)

        late = self.pay(self.unpaid)

        assert isinstance(late, Order)
        assert late.payment is not None
        self.assertEqual((late.status, late.payment.refund), ("cancelled", "due"))
        self.assertEqual(self.due(), [self.unpaid.order])
        refund = ConfirmRefund(None, None, self.unpaid.order, by="operator")
        done = self.group.do(refund)
        assert isinstance(done, Order)
        assert done.payment is not None
        self.assertEqual(done.payment.refund, "done")
        self.assertEqual(self.due(), [])
        self.assertEqual(self.group.do(refund), done)
        self.assertEqual(self.pay(self.unpaid), late)

    def test_cancelled_after_it_was_paid(self) -> None:
        self.pay(self.unpaid)
        self.assertEqual(self.due(), [])
        self.cancel(self.unpaid)

        self.assertEqual(self.due(), [self.unpaid.order])

    def test_other_payments(self) -> None:
        """Another amount or a second reference is a conflict, and changes nothing."""
        self.assertEqual(self.code(self.pay(self.unpaid, amount=599)), "conflict")
        self.pay(self.unpaid)
        self.assertEqual(self.code(self.pay(self.unpaid, "r2")), "conflict")
        self.assertEqual(self.code(self.pay(self.unpaid, amount=1)), "conflict")
        refund = ConfirmRefund(None, None, self.placed.order, by="operator")
        self.assertEqual(self.code(self.group.do(refund)), "conflict")

    def test_refund_refused(self) -> None:
        """A rejected refund stays rejected when it is retried with the same key."""
        refund = ConfirmRefund(None, "k", self.placed.order, by="operator")
        self.assertEqual(self.code(self.group.do(refund)), "conflict")
        self.pay(self.placed)
        self.cancel(self.placed)

        self.assertEqual(self.code(self.group.do(refund)), "conflict")
        self.assertEqual(self.due(), [self.placed.order])

    def due(self) -> list[str]:
        found = self.group.read(
            lambda tables: search.find(tables, search.Wanted(refund=True))
        )
        return [order.id for order in found.orders]


class EventTests(Fulfilment):
    """Each placed order, and each change to one, is a numbered event."""

    def test_as_it_was_then(self) -> None:
        seen = [self.now(self.placed), self.now(self.unpaid)]
        self.mark(self.placed, "packed")
        seen.append(self.now(self.placed))
        self.pay(self.unpaid)
        seen.append(self.now(self.unpaid))
        self.cancel(self.unpaid)
        seen.append(self.now(self.unpaid))

        events = self.group.read(lambda tables: order_events.between(tables, 0, 99))

        self.assertEqual([event.number for event in events], [1, 2, 3, 4, 5])
        shown = [
            self.group.read(lambda tables, event=event: orders.then(tables, event))
            for event in events
        ]
        # The payment deadline is not kept after the payment.
        shown[1] = seen[1]
        self.assertEqual(shown, seen)

    def test_replicas_agree(self) -> None:
        """Replaying the log gives the same tables."""
        self.test_as_it_was_then()

        self.assertEqual(self.group.replay().tables(), self.group.replica.tables())
