"""Checks the order lifecycle against a simple model, with random commands."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    rule,
    run_state_machine_as_test,
)
from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.machines.commands import (
    AddToCart,
    BeginCheckout,
    CancelOrder,
    Command,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    MarkOrder,
    OrderLine,
    Taken,
)
from cartnet.shop.machines.results import (
    Change,
    CheckoutBegun,
    Order,
    Paid,
    Refusal,
    ReturnBegun,
    ShownLine,
)
from cartnet.shop.orders import events
from cartnet.shop.orders import rules as orders
from tests import examples
from tests.shop.feeding import shard

PAYMENT_SECONDS = 60
ANY = st.integers(0, 1000)
STAFF = st.sampled_from(("boss", "boss", None))
"""The staff member who makes a call, or None for the order's customer."""

SHOWN = "shown"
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
    now: Order | None = None
    held_until: int | None = None
    paid: tuple[str, Order] | None = None


@dataclass
class Expected:
    """The expected result: an order, a rejection's code, or the start of a restock."""

    answer: Order | str | ReturnBegun = field(default=SHOWN)


class OrderLives(RuleBasedStateMachine):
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
        if self.orders and self.orders[-1].now is None:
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
        taken = Taken((OrderLine("A", "Item A", 2, 7),), 14, self.group.time)
        seconds = PAYMENT_SECONDS if held else 0
        if order.now is None:
            order.held_until = self.group.time + seconds if held else None
            order.now = Order(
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
            self.events.append(order.now)
        answer = self.group.do(FinishCheckout(order.begun.order, taken, seconds))
        assert answer == order.now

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
        def expect(order: OrderModel, now: Order) -> Expected:
            if now.status != "placed":
                return Expected("conflict")
            kept = now.tracking if tracking is None else tracking or None
            marked = replace(now, delivery=delivery, tracking=kept)
            if marked != now or note is not None:
                self._happened(order, marked, delivery, "boss", note)
            return Expected()

        self._do(
            choice,
            lambda name: MarkOrder(None, None, name, delivery, tracking, note, "boss"),
            expect,
        )

    @rule(choice=ANY, restock=st.booleans(), by=STAFF)
    def cancel(self, choice: int, restock: bool, by: str | None) -> None:
        def expect(order: OrderModel, now: Order) -> Expected:
            if now.status == "placed" and by is None:
                return Expected("conflict")
            if now.status != "cancelled":
                self._cancel(order, now, by or "ada", "gone", restock or by is None)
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

        def expect(order: OrderModel, now: Order) -> Expected:
            ends_at = order.held_until
            if now.status == "unpaid" and ends_at and self.group.time >= ends_at:
                self._cancel(order, now, None, "not paid in time", restock=True)
            return _cancelled(order)

        self._do(choice, ExpireOrder, expect, pending=None)

    @rule(choice=ANY)
    def return_stock(self, choice: int) -> None:
        """Report a finished restock, possibly a late or repeated one."""

        def expect(order: OrderModel, now: Order) -> Expected:
            if now.status == "cancelled":
                order.held_until = None
            return Expected()

        self._do(choice, FinishReturn, expect, pending=None)

    @rule(
        choice=ANY,
        amount=st.sampled_from((14, 14, 14, 13)),
        reference=st.sampled_from(("r1", "r1", "r2")),
    )
    def pay(self, choice: int, amount: int, reference: str) -> None:
        def expect(order: OrderModel, now: Order) -> Expected:
            if amount != 14:
                return Expected("conflict")
            if order.paid is not None:
                known, then = order.paid
                return Expected(then if known == reference else "conflict")
            paid = Paid(reference, amount, None)
            # A placed order was not waiting for payment.
            what = "settled" if now.status == "placed" else "paid"
            if now.status == "unpaid":
                order.held_until = None
                now = replace(now, status="placed", pay_by=None)
            elif now.status == "cancelled":
                paid = replace(paid, refund="due")
            self._happened(order, replace(now, payment=paid), what, "boss", reference)
            assert order.now is not None
            order.paid = reference, order.now
            return Expected()

        self._do(
            choice,
            lambda name: ConfirmPayment(None, None, name, amount, reference, "boss"),
            expect,
        )

    @rule(choice=ANY)
    def refund(self, choice: int) -> None:
        def expect(order: OrderModel, now: Order) -> Expected:
            if now.payment is None or now.payment.refund is None:
                return Expected("conflict")
            if now.payment.refund == "due":
                paid = replace(now.payment, refund="done")
                now = replace(now, payment=paid)
                self._happened(order, now, "refunded", "boss", None)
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
        if order.now is None:
            if pending is not None:
                answer = self.group.do(command(order.begun.order))
                assert isinstance(answer, Refusal)
                assert answer.code == pending
            return
        expected = expect(order, order.now).answer
        answer = self.group.do(command(order.begun.order))
        if isinstance(answer, Refusal):
            assert answer.code == expected, (answer, expected)
        else:
            assert answer == (order.now if expected is SHOWN else expected)

    def _cancel(
        self,
        order: OrderModel,
        now: Order,
        by: str | None,
        reason: str,
        restock: bool,
    ) -> None:
        order.held_until = 0 if restock else None
        delivery = "returned" if now.delivery == "shipped" else now.delivery
        now = replace(now, status="cancelled", delivery=delivery, pay_by=None)
        if now.payment is not None:
            now = replace(now, payment=replace(now.payment, refund="due"))
        self._happened(order, now, "cancelled", by, reason)

    def _happened(
        self, order: OrderModel, now: Order, what: str, by: str | None, note: str | None
    ) -> None:
        assert now.changes is not None
        change = Change(self.group.time, by, what, note)
        order.now = replace(now, changes=(*now.changes, change))
        self.events.append(order.now)

    @invariant()
    def reads_are_the_models(self) -> None:
        """Orders, pending restocks and past events all match the model."""
        for order in self.orders:
            found = self.group.read(
                lambda tables, name=order.begun.order: orders.find(tables, None, name)
            )
            assert order.now is None or found == order.now, (found, order.now)
        held = sorted(
            (order.held_until, order.begun.index, order.begun.order)
            for order in self.orders
            if order.held_until is not None and order.held_until <= self.group.time
        )
        assert self.group.read(
            lambda tables: orders.returning(tables, self.group.time)
        ) == tuple(ReturnBegun(name, index) for _, index, name in held)
        told = self.group.read(
            lambda tables: [
                orders.then(tables, event)
                for event in events.between(tables, 0, len(self.events) + 1)
            ]
        )
        # An event shows the payment deadline only while the order is still unpaid.
        assert [replace(each, pay_by=None) for each in told] == [
            replace(each, pay_by=None) for each in self.events
        ]
        payable = {
            order.begun.order: order.held_until
            for order in self.orders
            if order.now is not None and order.now.status == "unpaid"
        }
        for each in told:
            expected = payable.get(each.id) if each.status == "unpaid" else None
            assert each.pay_by == expected

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


def _cancelled(order: OrderModel) -> Expected:
    """Return the expected result of a cancellation, which may need a restock first."""
    assert order.now is not None
    if order.now.status == "cancelled" and order.held_until is not None:
        return Expected(ReturnBegun(order.begun.order, order.begun.index))
    return Expected()


class OrderModelTests(SynchronousTestCase):
    def test_model(self) -> None:
        """The first of payment, expiry and cancellation wins permanently."""
        run_state_machine_as_test(
            OrderLives,
            settings=examples(60, stateful_step_count=40),
        )
