from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AllocateStock,
    AlreadyFinished,
    FinishCheckout,
    FinishRestock,
    OutOfStock,
    PriceChanged,
    RequestedLine,
    Restock,
    Shortage,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.checkout.saga import CheckoutSaga, RestockSaga, Superseded
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders.commands import ExpireOrder
from cartnet.shop.orders.results import Order, ShownLine

BEGUN = CheckoutBegun("shard-7", 7, (RequestedLine("A", 2),), 200)
TAKEN = Allocated((AllocatedLine("A", "Apple", 2, 100),), 200, 1_000)
PLACED = Order("shard-7", "placed", (ShownLine("A", "Apple", 2, 100),), 200, 1_000)


class CheckoutTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.saga = CheckoutSaga(BEGUN, Terms())

    def test_first_step_requests_the_orders_lines(self) -> None:
        self.assertEqual(
            self.saga.next("shard", 5),
            AllocateStock(
                group_id="shard",
                index=7,
                lines=(RequestedLine("A", 2),),
                expected_total=200,
                finished=5,
                numbered=True,
            ),
        )

    def test_order_never_reports_itself_as_finished(self) -> None:
        take = self.saga.next("shard", 9)

        assert isinstance(take, AllocateStock)
        self.assertEqual(take.finished, 6)

    def test_terms_are_passed_to_inventory_and_shard(self) -> None:
        checkout = CheckoutSaga(BEGUN, Terms(60, 590, 5_000, 810))

        take = checkout.next("shard", 5)
        checkout.on_decision(TAKEN)
        finish = checkout.next("shard", 5)

        assert isinstance(take, AllocateStock)
        self.assertTrue(take.numbered)
        self.assertEqual(
            (take.shipping, take.shipping_free_from, take.tax), (590, 5_000, 810)
        )
        self.assertEqual(finish, FinishCheckout("shard-7", TAKEN, 60))

    def test_decision_is_passed_to_the_shard_unchanged(self) -> None:
        for decision in (
            TAKEN,
            OutOfStock((Shortage("A", 2, 1),)),
            PriceChanged(300, (AllocatedLine("A", "Apple", 2, 150),)),
            AlreadyFinished(),
        ):
            saga = CheckoutSaga(BEGUN, Terms())
            saga.on_decision(decision)
            self.assertEqual(
                saga.next("shard", 5),
                FinishCheckout(order="shard-7", decision=decision),
            )

    def test_shards_result_is_the_outcome(self) -> None:
        self.saga.on_decision(TAKEN)

        self.saga.on_shard_result(PLACED)

        self.assertEqual(self.saga.outcome, PLACED)
        self.assertIsNone(self.saga.next("shard", 5))

    def test_outcome_of_an_already_finished_order_follows_the_decision(self) -> None:
        error = OutOfStock((Shortage("A", 2, 1),))
        outcomes = []
        for decision in (TAKEN, error, PriceChanged(300, ()), AlreadyFinished()):
            saga = CheckoutSaga(BEGUN, Terms())
            saga.on_decision(decision)
            saga.on_shard_result(NoResult())
            outcomes.append(saga.outcome)

        self.assertEqual(outcomes[0], Superseded())
        assert isinstance(outcomes[1], CommandRejected)
        self.assertEqual(outcomes[1].code, "out_of_stock")
        self.assertEqual(
            outcomes[1].details,
            {"shortages": [{"item": "A", "wanted": 2, "stock": 1}]},
        )
        assert isinstance(outcomes[2], CommandRejected)
        self.assertEqual(outcomes[2].code, "price_changed")
        self.assertEqual(outcomes[3], Superseded())


class RestockTests(SynchronousTestCase):
    def test_inventory_restocks_before_the_shard_finishes(self) -> None:
        returning = RestockSaga(RestockBegun("shard-7", 7))

        self.assertEqual(returning.next(), Restock("shard", 7))
        returning.on_restocked()
        self.assertEqual(returning.next(), FinishRestock("shard-7"))
        returning.on_shard_result(PLACED)

        self.assertEqual(returning.outcome, PLACED)
        self.assertIsNone(returning.next())

    def test_order_found_by_a_scan_is_expired_first(self) -> None:
        paid, unpaid = (
            RestockSaga(RestockBegun("shard-7", 7), from_scan=True) for _ in "ab"
        )
        self.assertEqual(unpaid.next(), ExpireOrder("shard-7"))

        paid.on_shard_result(PLACED)
        unpaid.on_shard_result(RestockBegun("shard-7", 7))

        self.assertEqual(paid.outcome, PLACED)
        self.assertEqual(unpaid.next(), Restock("shard", 7))
