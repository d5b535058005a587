"""Checks the order lifecycle against a simple model, with random commands."""

from collections.abc import Callable
from dataclasses import dataclass, field

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    rule,
    run_state_machine_as_test,
)
from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    BeginCheckout,
    FinishCheckout,
    FinishRestock,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders import events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    MarkOrder,
)
from cartnet.shop.orders.results import Change, Order, Paid, ShownLine
from cartnet.shop.refunds.results import Refund, RefundedLine
from tests import examples
from tests.shop.log_fixture import shard

pytestmark = pytest.mark.standard

PAYMENT_SECONDS = 60
ANY = st.integers(0, 1000)
STAFF = st.sampled_from(("boss", "boss", None))
"""The staff member who makes a call, or None for the order's customer."""

CURRENT_ORDER = "shown"
"""Stands for the order in its current state, as an expected result."""


@dataclass
class OrderModel:
    """The model of one order.

    :ivar current: the order as the API shows it, or None while it is pending.
    :ivar held_until: when its stock is due to be restocked: 0 for at once, and None for
        never.
    :ivar paid: the payment's reference, and the order just after that payment.
    """

    begun: CheckoutBegun
    current: Order | None = None
    held_until: int | None = None
    paid: tuple[str, Order] | None = None


@dataclass
class Expected:
    """The expected result: an order, a rejection's code, or the start of a restock."""

    answer: Order | str | RestockBegun = field(default=CURRENT_ORDER)


class OrderLifecycle(RuleBasedStateMachine):
    """One customer's orders in a shop with external payments, handled by staff."""

    def __init__(self) -> None:
        super().__init__()
        self.group = shard()
        self.session = self.group.log_in("ada")
        self.orders: list[OrderModel] = []
        self.events: list[Order] = []

    @rule(held=st.booleans())
    def buy(self, held: bool) -> None:
        """Check out an order, which is either placed at once or awaits payment."""
        self.begin()
        self.finish(len(self.orders) - 1, held)

    @rule()
    def begin(self) -> None:
        if self.orders and self.orders[-1].current is None:
            return  # The pending order has frozen the cart.
        self.group.do(AddToCart(self.session, None, "A", 2))
        begun = self.group.do(BeginCheckout(self.session, None, None))
        assert isinstance(begun, CheckoutBegun)
        self.orders.append(OrderModel(begun))

    @rule(choice=ANY, held=st.booleans())
    def finish(self, choice: int, held: bool) -> None:
        """Apply the inventory's decision, possibly for a second time."""
        if not self.orders:
            return
        order = self.orders[choice % len(self.orders)]
        taken = Allocated((AllocatedLine("A", "Item A", 2, 7),), 14, self.group.time)
        seconds = PAYMENT_SECONDS if held else 0
        if order.current is None:
            order.held_until = self.group.time + seconds if held else None
            order.current = Order(
                order.begun.order,
                "unpaid" if held else "placed",
                (ShownLine("A", "Item A", 2, 7),),
                14,
                self.group.time,
                user="ada",
                delivery="open",
                changes=(),
                pay_by=order.held_until,
            )
            self.events.append(order.current)
        answer = self.group.do(FinishCheckout(order.begun.order, taken, seconds))
        assert answer == order.current

    @rule(seconds=st.sampled_from((1, PAYMENT_SECONDS // 2, PAYMENT_SECONDS)))
    def wait(self, seconds: int) -> None:
        self.group.time += seconds

    @rule(
        choice=ANY,
        delivery=st.sampled_from(("open", "packed", "shipped")),
        tracking=st.sampled_from((None, "", "T1")),
        note=st.sampled_from((None, "fragile")),
    )
    def mark(
        self, choice: int, delivery: str, tracking: str | None, note: str | None
    ) -> None:
        def expect(order: OrderModel, current: Order) -> Expected:
            if current.status != "placed":
                return Expected("conflict")
            kept = current.tracking if tracking is None else tracking or None
            marked = replace(current, delivery=delivery, tracking=kept)
            if marked != current or note is not None:
                self._record_change(order, marked, delivery, "boss", note)
            return Expected()

        self._do(
            choice,
            lambda name: MarkOrder(None, None, name, delivery, tracking, note, "boss"),
            expect,
        )

    @rule(choice=ANY, restock=st.booleans(), by=STAFF)
    def cancel(self, choice: int, restock: bool, by: str | None) -> None:
        def expect(order: OrderModel, current: Order) -> Expected:
            if current.status == "placed" and by is None:
                return Expected("conflict")
            if current.status != "cancelled":
                self._cancel(order, current, by or "ada", "gone", restock or by is None)
            return _cancelled(order)

        self._do(
            choice,
            lambda name: CancelOrder(
                None if by else self.session, None, name, restock, "gone", by
            ),
            expect,
        )

    @rule(choice=ANY)
    def expire(self, choice: int) -> None:
        """Propose an expiry, whether or not the deadline has passed."""

        def expect(order: OrderModel, current: Order) -> Expected:
            ends_at = order.held_until
            if current.status == "unpaid" and ends_at and self.group.time >= ends_at:
                self._cancel(order, current, None, "not paid in time", restock=True)
            return _cancelled(order)

        self._do(choice, ExpireOrder, expect, pending=None)

    @rule(choice=ANY)
    def return_stock(self, choice: int) -> None:
        """Report a finished restock, possibly a late or repeated one."""

        def expect(order: OrderModel, current: Order) -> Expected:
            if current.status == "cancelled":
                order.held_until = None
            return Expected()

        self._do(choice, FinishRestock, expect, pending=None)

    @rule(
        choice=ANY,
        amount=st.sampled_from((14, 14, 14, 13)),
        reference=st.sampled_from(("r1", "r1", "r2")),
    )
    def pay(self, choice: int, amount: int, reference: str) -> None:
        def expect(order: OrderModel, current: Order) -> Expected:
            if amount != 14:
                return Expected("conflict")
            if order.paid is not None:
                known, when_paid = order.paid
                return Expected(when_paid if known == reference else "conflict")
            paid = Paid(reference, amount, None)
            # A placed order was not waiting for payment.
            what = "settled" if current.status == "placed" else "paid"
            if current.status == "unpaid":
                order.held_until = None
                current = replace(current, status="placed", pay_by=None)
            elif current.status == "cancelled":
                paid = replace(paid, refund="due")
            self._record_change(
                order, replace(current, payment=paid), what, "boss", reference
            )
            assert order.current is not None
            order.paid = reference, order.current
            return Expected()

        self._do(
            choice,
            lambda name: ConfirmPayment(None, None, name, amount, reference, "boss"),
            expect,
        )

    @rule(choice=ANY)
    def refund(self, choice: int) -> None:
        def expect(order: OrderModel, current: Order) -> Expected:
            if current.payment is None or current.payment.refund is None:
                return Expected("conflict")
            if current.payment.refund == "due":
                paid = replace(current.payment, refund="done")
                current = replace(current, payment=paid)
                self._record_change(order, current, "refunded", "boss", None)
            return Expected()

        self._do(
            choice,
            lambda name: ConfirmRefund(None, None, name, None, "boss"),
            expect,
            pending="conflict",
        )

    # --- The model -------------------------------------------------------------------

    def _do(
        self,
        choice: int,
        command: Callable[[str], Command],
        expect: Callable[[OrderModel, Order], Expected],
        pending: str | None = "unavailable",
    ) -> None:
        """Apply a command to an order, and compare the result with the model's.

        :param pending: the rejection code that is expected for a pending order. If it
            is None, pending orders are skipped.
        """
        if not self.orders:
            return
        order = self.orders[choice % len(self.orders)]
        if order.current is None:
            if pending is not None:
                answer = self.group.do(command(order.begun.order))
                assert isinstance(answer, CommandRejected)
                assert answer.code == pending
            return
        expected = expect(order, order.current).answer
        answer = self.group.do(command(order.begun.order))
        if isinstance(answer, CommandRejected):
            assert answer.code == expected, (answer, expected)
        else:
            assert answer == (order.current if expected is CURRENT_ORDER else expected)

    def _cancel(
        self,
        order: OrderModel,
        current: Order,
        by: str | None,
        reason: str,
        restock: bool,
    ) -> None:
        order.held_until = 0 if restock else None
        delivery = "returned" if current.delivery == "shipped" else current.delivery
        current = replace(current, status="cancelled", delivery=delivery, pay_by=None)
        if current.payment is not None:
            current = replace(current, payment=replace(current.payment, refund="due"))
        self._record_change(order, current, "cancelled", by, reason)

    def _record_change(
        self,
        order: OrderModel,
        current: Order,
        what: str,
        by: str | None,
        note: str | None,
    ) -> None:
        assert current.changes is not None
        change = Change(self.group.time, by, what, note)
        if current.payment is not None and current.payment.refund is not None:
            at = current.refunds[0].at if current.refunds else self.group.time
            lines = (RefundedLine("A", 2, 14),)
            whole = Refund(
                14,
                lines,
                0,
                None,
                (),
                id="cancellation",
                status=current.payment.refund,
                at=at,
            )
            current = replace(current, refunds=(whole,))
        order.current = replace(current, changes=(*current.changes, change))
        self.events.append(order.current)

    @invariant()
    def reads_match_the_model(self) -> None:
        """Orders, pending restocks and past events all match the model."""
        for order in self.orders:
            found = self.group.read(
                lambda tables, name=order.begun.order: orders.find(tables, None, name)
            )
            assert order.current is None or found == order.current, (
                found,
                order.current,
            )
        held = sorted(
            (order.held_until, order.begun.index, order.begun.order)
            for order in self.orders
            if order.held_until is not None and order.held_until <= self.group.time
        )
        assert self.group.read(
            lambda tables: orders.due_for_restock(tables, self.group.time)
        ) == tuple(RestockBegun(name, index) for _, index, name in held)
        event_orders = self.group.read(
            lambda tables: [
                orders.order_at_event(tables, event)
                for event in events.between(tables, 0, len(self.events) + 1)
            ]
        )
        # An event shows the payment deadline only while the order is still unpaid.
        assert [replace(each, pay_by=None) for each in event_orders] == [
            replace(each, pay_by=None) for each in self.events
        ]
        payable = {
            order.begun.order: order.held_until
            for order in self.orders
            if order.current is not None and order.current.status == "unpaid"
        }
        for each in event_orders:
            expected = payable.get(each.id) if each.status == "unpaid" else None
            assert each.pay_by == expected

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


def _cancelled(order: OrderModel) -> Expected:
    """Return the expected result of a cancellation, which may need a restock first."""
    assert order.current is not None
    if order.current.status == "cancelled" and order.held_until is not None:
        return Expected(RestockBegun(order.begun.order, order.begun.index))
    return Expected()


class OrderModelTests(SynchronousTestCase):
    def test_orders_match_the_model(self) -> None:
        """The first of payment, expiry and cancellation wins permanently."""
        run_state_machine_as_test(
            OrderLifecycle,
            settings=examples(60, stateful_step_count=40),
        )
