import msgspec
import pytest
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.checkout.batches import BATCH_WAIT_SECONDS_MAX
from cartnet.shop.checkout.commands import Allocated, FinishCheckout
from cartnet.shop.checkout.coordinator import (
    PENDING_SCAN_SECONDS,
    SETTLEMENT_RETRY_SECONDS_MAX,
    SETTLEMENTS_AT_ONCE_MAX,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.checkout.saga import SagaOutcome
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import PaymentSessionRow
from tests.shop.checkout.world import REQUEST_TIMEOUT, World


class CoordinatorTests(SynchronousTestCase):
    """The coordinator finishes every pending order."""

    def setUp(self) -> None:
        self.world = World()
        self.world.register("ada")
        self.world.fill("ada", A=2, B=1)

    def tearDown(self) -> None:
        self.assertEqual(self.world.broken, [])
        for coordinator in self.world.coordinators.values():
            coordinator.on_step_down()
        self.assertEqual(self.world.clock.getDelayedCalls(), [])

    def _checkout(self, user: str = "ada", key: str = "key") -> Deferred[SagaOutcome]:
        begun = self.world.begin(user, key=f"{key} of {user}")
        assert isinstance(begun, CheckoutBegun)
        return self.world.run_saga(begun)

    def test_order_is_placed_and_cart_emptied(self) -> None:
        outcome = self.successResultOf(self._checkout())

        assert isinstance(outcome, Order)
        self.assertEqual((outcome.status, outcome.total), ("placed", 450))
        self.assertEqual(self.world.placed(), {outcome.id: {"A": 2, "B": 1}})
        self.assertEqual(self.world.taken(), self.world.placed())
        self.assertEqual(self.world.quantities("ada"), {})
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_shortage_keeps_the_cart_and_allocates_nothing(self) -> None:
        self.world.set_stock("A", 1)

        outcome = self.successResultOf(self._checkout())

        assert isinstance(outcome, CommandRejected)
        self.assertEqual(outcome.code, "out_of_stock")
        self.assertEqual(self.world.quantities("ada"), {"A": 2, "B": 1})
        self.assertIsNone(self.world.cart("ada").pending)
        self.assertEqual(self.world.taken(), {})
        self.assertEqual(self.world.stock_of("B"), 100)

    def test_exactly_one_of_fifty_checkouts_gets_the_last_unit(self) -> None:
        world = self.world
        world.set_stock("C", 1)
        world.inventory.holds = True
        users = [f"user{number}" for number in range(50)]
        outcomes = []
        for user in users:
            world.register(user)
            world.fill(user, C=1)
            outcomes.append(self._checkout(user))

        while world.inventory.in_flight:
            world.inventory.deliver()

        results = [self.successResultOf(outcome) for outcome in outcomes]
        self.assertEqual(sum(isinstance(result, Order) for result in results), 1)
        error = [result for result in results if isinstance(result, CommandRejected)]
        self.assertEqual({refusal.code for refusal in error}, {"out_of_stock"})
        self.assertEqual(len(error), 49)
        self.assertEqual(world.stock_of("C"), 0)
        full = [user for user in users if world.quantities(user) == {"C": 1}]
        self.assertEqual(len(full), 49)

    def test_new_leader_finishes_a_pending_order(self) -> None:
        self.world.inventory.down = True
        waiting = self._checkout()

        self.world.shard.elect("s1r1")

        self.failureResultOf(waiting, LeadershipLostError)
        self.world.inventory.down = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)
        self.assertEqual(self.world.pending(), ())
        self.assertEqual(self.world.taken(), self.world.placed())
        self.assertEqual(len(self.world.placed()), 1)

    def test_scan_finishes_an_order_without_a_waiting_caller(self) -> None:
        self.world.begin("ada")
        self.assertEqual(len(self.world.pending()), 1)

        self.world.clock.advance(PENDING_SCAN_SECONDS)

        self.assertEqual(self.world.pending(), ())
        self.assertEqual(len(self.world.placed()), 1)

    def test_outdated_scan_does_not_repeat_a_finished_order(self) -> None:
        self.world.inventory.holds = True
        checkout = self._checkout()
        store = self.world.shard.members["s1r0"]
        read, held = store.read, []

        def slowly(query, *, stale):
            held.append(read(query, stale=stale))
            held[-1].pause()
            return held[-1]

        self.patch(store, "read", slowly)
        self.world.clock.advance(PENDING_SCAN_SECONDS)
        self.world.inventory.deliver()
        self.successResultOf(checkout)

        held[0].unpause()

        self.assertEqual(list(self.world.inventory.in_flight), [])

    def test_scan_searches_only_after_an_order_changed(self) -> None:
        self.successResultOf(self._checkout())
        self.world.clock.advance(PENDING_SCAN_SECONDS)
        searches = []
        self.patch(orders, "pending", lambda tables: searches.append(tables) or ())

        self.world.fill("ada", A=1)
        self.world.clock.advance(PENDING_SCAN_SECONDS)
        self.assertEqual(searches, [])

        self.world.begin("ada")
        self.world.clock.advance(PENDING_SCAN_SECONDS)
        self.assertEqual(len(searches), 1)

    def test_unpaid_order_is_restocked_in_an_idle_shop(self) -> None:
        self.tearDown()
        self.world = World(Terms(payment_seconds=5))
        self.world.register("ada")
        self.world.fill("ada", A=2)
        self.successResultOf(self._checkout())

        self.world.clock.pump([PENDING_SCAN_SECONDS] * 4)
        self.assertEqual(self.world.stock_of("A"), 98)
        self.world.clock.pump([PENDING_SCAN_SECONDS] * 2)
        self.assertEqual(self.world.stock_of("A"), 100)

    def test_unpaid_order_is_placed_without_reading_the_disk(self) -> None:
        """A cache miss would hold up all later entries, on every replica."""
        self.tearDown()
        self.world = World(Terms(payment_seconds=5))
        self.world.register("ada")
        self.world.fill("ada", A=2)
        self.successResultOf(self._checkout())
        self.world.fill("ada", A=2)
        read, missed = Tables._read, []
        self.patch(Tables, "_read", lambda *args: missed.append(args[1]) or read(*args))

        order = self.successResultOf(self._checkout(key="second"))

        self.assertEqual(order.status, "unpaid")
        self.assertNotIn(PaymentSessionRow, missed)

    def test_cancellation_waits_for_restock_while_checkout_is_in_flight(self) -> None:
        self.world.inventory.holds = True
        checkout = self._checkout()
        (take,) = self.world.inventory.in_flight
        taken = msgspec.json.decode(self.world.inventory.do(take), type=Allocated)
        (order,) = self.world.pending()
        # A late proposal of an earlier leader.
        self.world.do(FinishCheckout(order, taken))
        self.assertEqual(self.world.stock_of("A"), 98)

        begun = self.world.do(CancelOrder(None, None, order, by="boss"))
        assert isinstance(begun, RestockBegun)
        cancelled = self.world.run_saga(begun)

        self.world.inventory.deliver()
        self.assertNoResult(cancelled)
        self.world.inventory.deliver()
        outcome = self.successResultOf(cancelled)
        assert isinstance(outcome, Order)
        self.assertEqual(outcome.status, "cancelled")
        self.assertEqual(self.world.stock_of("A"), 100)
        self.successResultOf(checkout)

    def test_inventory_is_retried_until_it_recovers(self) -> None:
        self.world.inventory.down = True
        waiting = self._checkout()
        self.world.clock.pump([0.1] * 600)
        self.assertNoResult(waiting)
        self.assertEqual(self.world.taken(), {})

        self.world.inventory.down = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)

    def test_unanswered_call_times_out_and_is_retried(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        self.world.clock.advance(REQUEST_TIMEOUT)
        self.world.inventory.holds = False

        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_retry_after_a_lost_response_allocates_once(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        self.world.inventory.lose_answer()
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.world.inventory.deliver()

        self.assertIsInstance(self.successResultOf(waiting), Order)
        self.assertEqual(self.world.inventory.taken_count, 2)
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_finish_is_proposed_again_after_a_lost_result(self) -> None:
        for stock, kind in ((100, Order), (0, CommandRejected)):
            self.world.set_stock("A", stock)
            begun = self.world.begin("ada", key=f"stock {stock}")
            if not isinstance(begun, CheckoutBegun):
                self.world.fill("ada", A=1)
                begun = self.world.begin("ada", key="again")
            assert isinstance(begun, CheckoutBegun)
            self.world.shard.answers_lost = 1

            waiting = self.world.run_saga(begun)

            self.assertNoResult(waiting)
            self.world.clock.advance(REQUEST_TIMEOUT)
            self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)
            self.assertIsInstance(self.successResultOf(waiting), kind)

    def test_callers_and_scans_share_one_saga(self) -> None:
        self.world.inventory.holds = True
        begun = self.world.begin("ada", key="k")
        assert isinstance(begun, CheckoutBegun)
        waiting = [self.world.run_saga(begun) for _ in range(5)]
        self.world.clock.advance(PENDING_SCAN_SECONDS)

        self.assertEqual(len(self.world.inventory.in_flight), 1)
        self.world.inventory.deliver()

        outcomes = [self.successResultOf(waiter) for waiter in waiting]
        self.assertEqual(len(set(map(repr, outcomes))), 1)

    def test_cancelling_the_wait_does_not_stop_the_saga(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()

        waiting.cancel()

        self.failureResultOf(waiting)
        self.world.inventory.deliver()
        self.assertEqual(len(self.world.placed()), 1)

    def test_wait_for_checkout_fires_when_the_order_is_finished(self) -> None:
        self.world.inventory.holds = True
        begun = self.world.begin("ada")
        assert isinstance(begun, CheckoutBegun)

        waiting = self.world.leader.wait_for_checkout(begun.order)
        self.world.clock.advance(0)

        self.assertNoResult(waiting)
        self.world.inventory.deliver()
        self.successResultOf(waiting)
        self.successResultOf(self.world.leader.wait_for_checkout(begun.order))

    def test_step_down_stops_sagas_and_fails_waiters(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        former = self.world.leader

        self.world.shard.elect(None)
        self.world.inventory.deliver()

        self.failureResultOf(waiting, LeadershipLostError)
        self.assertEqual(len(self.world.pending()), 1)
        begun = CheckoutBegun("shard-1", 1, (), None)
        self.failureResultOf(former.run_saga(begun), LeadershipLostError)
        self.failureResultOf(former.wait_for_checkout("shard-1"), LeadershipLostError)

    def test_late_request_of_an_earlier_leader_allocates_nothing(self) -> None:
        world = self.world
        world.set_stock("A", 0)
        world.inventory.holds = True
        self._checkout().addErrback(lambda failure: failure.trap(LeadershipLostError))
        late = world.inventory.in_flight.pop()
        world.inventory.holds = False
        world.shard.elect("s1r1")
        world.clock.advance(PENDING_SCAN_SECONDS)
        self.assertEqual(world.pending(), ())
        world.set_stock("A", 100)
        world.register("bob")
        world.fill("bob", A=1)
        self.successResultOf(self._checkout("bob"))
        world.fill("bob", A=1)
        world.clock.advance(PENDING_SCAN_SECONDS)
        begun = world.begin("bob")
        assert isinstance(begun, CheckoutBegun)
        self.successResultOf(world.run_saga(begun))

        answer = world.inventory.do(late)

        self.assertEqual(bytes(answer), b'{"type":"lapsed"}')
        self.assertEqual(world.taken(), world.placed())
        self.assertEqual(world.stock_of("A"), 98)

    @pytest.mark.standard
    def test_concurrent_sagas_are_limited_and_all_finish(self) -> None:
        world = self.world
        world.inventory.holds = True
        count = SETTLEMENTS_AT_ONCE_MAX + 10
        for number in range(count):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            world.begin(f"user{number}")
        world.set_stock("C", count)

        world.clock.pump([PENDING_SCAN_SECONDS, BATCH_WAIT_SECONDS_MAX])

        self.assertEqual(world.inventory.orders_in_flight, SETTLEMENTS_AT_ONCE_MAX)
        while world.inventory.in_flight:
            world.inventory.deliver()
        self.assertEqual(world.pending(), ())
        self.assertEqual(world.stock_of("C"), 0)

    @pytest.mark.standard
    def test_step_down_releases_the_slots_of_queued_sagas(self) -> None:
        world = self.world
        world.inventory.holds = True
        count = 2 * SETTLEMENTS_AT_ONCE_MAX
        for number in range(count):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            world.begin(f"user{number}")
        world.clock.advance(PENDING_SCAN_SECONDS)
        leader = world.leader

        leader.on_step_down()
        world.inventory.in_flight.clear()
        leader.on_elected()
        world.clock.advance(BATCH_WAIT_SECONDS_MAX)

        self.assertEqual(world.inventory.orders_in_flight, SETTLEMENTS_AT_ONCE_MAX)

    @pytest.mark.standard
    def test_undecidable_orders_do_not_starve_others(self) -> None:
        world = self.world
        for number in range(SETTLEMENTS_AT_ONCE_MAX):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            begun = world.begin(f"user{number}")
            assert isinstance(begun, CheckoutBegun)
            world.inventory.undecided.add(begun.index)
        world.clock.advance(PENDING_SCAN_SECONDS)

        self.assertIsInstance(self.successResultOf(self._checkout()), Order)
        self.assertEqual(len(world.pending()), SETTLEMENTS_AT_ONCE_MAX)

    def test_failed_scan_is_retried(self) -> None:
        log = self.world.shard.members["s1r0"]
        self.world.begin("ada")
        log.read_error = ApiError("overloaded", "busy")
        self.world.clock.advance(PENDING_SCAN_SECONDS)
        self.assertEqual(len(self.world.pending()), 1)

        log.read_error = None
        self.world.clock.advance(PENDING_SCAN_SECONDS)

        self.assertEqual(self.world.pending(), ())

    def test_undecodable_response_is_retried(self) -> None:
        self.world.inventory.garbled = True
        waiting = self._checkout()
        self.assertNoResult(waiting)
        self.assertEqual(len(self.world.pending()), 1)

        self.world.inventory.garbled = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)

    def test_unexpected_failure_stops_the_replica(self) -> None:
        self.world.shard.members["s1r0"].read_error = ZeroDivisionError()

        self.world.clock.advance(PENDING_SCAN_SECONDS)

        [failure] = self.world.broken
        self.assertIs(failure.type, ZeroDivisionError)
        self.world.broken.clear()
