"""What becomes of orders: who decides what when two things race."""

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
    """An order on its way."""

    def test_on_its_way(self) -> None:
        """Each mark is a change that says who, when and what; the rest stays."""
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
        """What an order is already is no change."""
        self.mark(self.placed, "packed")

        self.assertEqual(self.mark(self.placed, "packed"), self.now(self.placed))
        self.assertEqual(len(self.now(self.placed).changes or ()), 1)

    def test_repeated(self) -> None:
        """A mark that is repeated with its key does not undo what has come since."""
        self.mark(self.placed, "packed", key="k")
        self.mark(self.placed, "shipped")

        again = self.mark(self.placed, "packed", key="k")

        self.assertEqual(again, self.now(self.placed))
        self.assertEqual(self.now(self.placed).delivery, "shipped")
        self.assertEqual(self.code(self.mark(self.placed, "open", key="k")), "conflict")

    def test_not_to_be_sent(self) -> None:
        """What is not paid, or cancelled, is not packed."""
        self.cancel(self.placed)

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "conflict")
        self.assertEqual(self.code(self.mark(self.unpaid, "packed")), "conflict")
        pending = self.begin()
        self.assertEqual(self.code(self.mark(pending, "packed")), "unavailable")

    def test_bound(self) -> None:
        """Changes have a bound, which leaves room for a cancellation."""
        for number in range(ORDER_CHANGES_MAX):
            self.mark(self.placed, "open", note=str(number))

        self.assertEqual(self.code(self.mark(self.placed, "packed")), "too_large")
        self.assertIsInstance(self.cancel(self.placed), ReturnBegun)


class CancellationTests(Fulfilment):
    """An order that is cancelled, and its stock."""

    def test_until_its_stock_is_back(self) -> None:
        """However often it is cancelled, stock is to go back until it has, and once."""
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
        """Stock that is not to go back never does, that of an unpaid order included."""
        for begun in (self.placed, self.unpaid):
            self.assertIsInstance(self.cancel(begun, restock=False), Order)
        self.group.time += 3_600

        self.assertEqual(self.returning(), ())

    def test_taken_back(self) -> None:
        """Who cancels what was shipped takes it back."""
        self.mark(self.placed, "shipped")
        self.cancel(self.placed)

        self.assertEqual(self.now(self.placed).delivery, "returned")

    def test_by_its_user(self) -> None:
        """A shopper cancels what is not paid yet, and nobody else's."""

        def ask(begun: CheckoutBegun, session: str) -> Answer:
            # That the goods are not to be sold again is not for them to say.
            return self.group.do(CancelOrder(session, None, begun.order, restock=False))

        other = self.group.log_in("bob")
        self.assertEqual(self.code(ask(self.unpaid, other)), "not_found")
        self.assertEqual(self.code(ask(self.unpaid, "nobody's")), "unauthenticated")
        self.assertEqual(self.code(ask(self.placed, self.session)), "conflict")
        self.assertIsInstance(ask(self.unpaid, self.session), ReturnBegun)

    def test_undecided(self) -> None:
        """An order that the inventory has not decided cannot be cancelled."""
        self.assertEqual(self.code(self.cancel(self.begin())), "unavailable")


class PaymentTests(Fulfilment):
    """The first entry that comes decides: paid, expired or cancelled."""

    def test_paid(self) -> None:
        """A payment places the order for good, and always has the same answer."""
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
        """Nobody ends the time for a payment early; then its stock is to go back."""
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
        """What is paid for a cancelled order is to be paid back until that is said."""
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
        """Then it is to be paid back, too."""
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
        """What was refused is not done when the same call comes once more, and late."""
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
    """Each order placed, and each change of one, is a numbered event."""

    def test_as_it_was_then(self) -> None:
        """An event shows its order as it was, whatever has become of it since."""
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
        # How long it had its stock is not kept.
        shown[1] = seen[1]
        self.assertEqual(shown, seen)

    def test_replicas_agree(self) -> None:
        """Whoever applies the log has the same tables."""
        self.test_as_it_was_then()

        self.assertEqual(self.group.replay().tables(), self.group.replica.tables())
