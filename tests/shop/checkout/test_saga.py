from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import Terms
from cartnet.shop.checkout.saga import Checkout, Return, Superseded
from cartnet.shop.machines.commands import (
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    Lapsed,
    OrderLine,
    OutOfStock,
    PriceChanged,
    Shortage,
    Taken,
)
from cartnet.shop.machines.inventory_commands import Take, TakeBack, TakeLine
from cartnet.shop.machines.results import (
    CheckoutBegun,
    Nothing,
    Order,
    Refusal,
    ReturnBegun,
    ShownLine,
)

BEGUN = CheckoutBegun("shard-7", 7, (TakeLine("A", 2),), 200)
TAKEN = Taken((OrderLine("A", "Apple", 2, 100),), 200, 1_000)
PLACED = Order("shard-7", "placed", (ShownLine("A", "Apple", 2, 100),), 200, 1_000)


class CheckoutTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.saga = Checkout(BEGUN)

    def test_take_first(self) -> None:
        self.assertEqual(
            self.saga.next("shard", 5),
            Take(
                group_id="shard",
                index=7,
                lines=(TakeLine("A", 2),),
                expected_total=200,
                finished=5,
            ),
        )

    def test_no_order_reports_itself_finished(self) -> None:
        take = self.saga.next("shard", 9)

        assert isinstance(take, Take)
        self.assertEqual(take.finished, 6)

    def test_terms(self) -> None:
        checkout = Checkout(BEGUN, Terms(60, 590, 5_000, 810))

        take = checkout.next("shard", 5)
        checkout.decided(TAKEN)
        finish = checkout.next("shard", 5)

        assert isinstance(take, Take)
        self.assertTrue(take.numbered)
        self.assertEqual(
            (take.shipping, take.shipping_free_from, take.tax), (590, 5_000, 810)
        )
        self.assertEqual(finish, FinishCheckout("shard-7", TAKEN, 60))

    def test_finish_with_exactly_the_answer(self) -> None:
        for decision in (
            TAKEN,
            OutOfStock((Shortage("A", 2, 1),)),
            PriceChanged(300, (OrderLine("A", "Apple", 2, 150),)),
            Lapsed(),
        ):
            saga = Checkout(BEGUN)
            saga.decided(decision)
            self.assertEqual(
                saga.next("shard", 5),
                FinishCheckout(order="shard-7", decision=decision),
            )

    def test_the_log_has_the_last_word(self) -> None:
        self.saga.decided(TAKEN)

        self.saga.finished(PLACED)

        self.assertEqual(self.saga.outcome, PLACED)
        self.assertIsNone(self.saga.next("shard", 5))

    def test_finished_before(self) -> None:
        refused = OutOfStock((Shortage("A", 2, 1),))
        outcomes = []
        for decision in (TAKEN, refused, PriceChanged(300, ()), Lapsed()):
            saga = Checkout(BEGUN)
            saga.decided(decision)
            saga.finished(Nothing())
            outcomes.append(saga.outcome)

        self.assertEqual(outcomes[0], Superseded())
        assert isinstance(outcomes[1], Refusal)
        self.assertEqual(outcomes[1].code, "out_of_stock")
        self.assertEqual(
            outcomes[1].details,
            {"shortages": [{"item": "A", "wanted": 2, "stock": 1}]},
        )
        assert isinstance(outcomes[2], Refusal)
        self.assertEqual(outcomes[2].code, "price_changed")
        self.assertEqual(outcomes[3], Superseded())


class ReturnTests(SynchronousTestCase):
    def test_cancelled(self) -> None:
        returning = Return(ReturnBegun("shard-7", 7))

        self.assertEqual(returning.next(), TakeBack("shard", 7))
        returning.returned()
        self.assertEqual(returning.next(), FinishReturn("shard-7"))
        returning.finished(PLACED)

        self.assertEqual(returning.outcome, PLACED)
        self.assertIsNone(returning.next())

    def test_found(self) -> None:
        paid, unpaid = (Return(ReturnBegun("shard-7", 7), found=True) for _ in "ab")
        self.assertEqual(unpaid.next(), ExpireOrder("shard-7"))

        paid.finished(PLACED)
        unpaid.finished(ReturnBegun("shard-7", 7))

        self.assertEqual(paid.outcome, PLACED)
        self.assertEqual(unpaid.next(), TakeBack("shard", 7))
