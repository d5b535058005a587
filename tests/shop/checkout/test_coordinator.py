from __future__ import annotations

import msgspec
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    SETTLEMENT_RETRY_SECONDS_MAX,
    SETTLEMENTS_AT_ONCE_MAX,
    SURVEY_SECONDS,
)
from cartnet.config.shop import Terms
from cartnet.shop.checkout.coordinator import DeposedError
from cartnet.shop.checkout.saga import Outcome
from cartnet.shop.machines.commands import CancelOrder, FinishCheckout, Taken
from cartnet.shop.machines.results import CheckoutBegun, Order, Refusal, ReturnBegun
from cartnet.shop.orders import rules as orders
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
            coordinator.deposed()
        self.assertEqual(self.world.clock.getDelayedCalls(), [])

    def _checkout(self, user: str = "ada") -> Deferred[Outcome]:
        begun = self.world.begin(user, key=f"key of {user}")
        assert isinstance(begun, CheckoutBegun)
        return self.world.leader.settle(begun)

    def test_placed(self) -> None:
        outcome = self.successResultOf(self._checkout())

        assert isinstance(outcome, Order)
        self.assertEqual((outcome.status, outcome.total), ("placed", 450))
        self.assertEqual(self.world.placed(), {outcome.id: {"A": 2, "B": 1}})
        self.assertEqual(self.world.taken(), self.world.placed())
        self.assertEqual(self.world.quantities("ada"), {})
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_refused(self) -> None:
        self.world.set_stock("A", 1)

        outcome = self.successResultOf(self._checkout())

        assert isinstance(outcome, Refusal)
        self.assertEqual(outcome.code, "out_of_stock")
        self.assertEqual(self.world.quantities("ada"), {"A": 2, "B": 1})
        self.assertIsNone(self.world.cart("ada").pending)
        self.assertEqual(self.world.taken(), {})
        self.assertEqual(self.world.stock_of("B"), 100)

    def test_last_item(self) -> None:
        world = self.world
        world.set_stock("C", 1)
        world.inventory.holds = True
        users = [f"user{number}" for number in range(50)]
        outcomes = []
        for user in users:
            world.register(user)
            world.fill(user, C=1)
            outcomes.append(self._checkout(user))

        while world.inventory.on_their_way:
            world.inventory.deliver()

        results = [self.successResultOf(outcome) for outcome in outcomes]
        self.assertEqual(sum(isinstance(result, Order) for result in results), 1)
        refused = [result for result in results if isinstance(result, Refusal)]
        self.assertEqual({refusal.code for refusal in refused}, {"out_of_stock"})
        self.assertEqual(len(refused), 49)
        self.assertEqual(world.stock_of("C"), 0)
        full = [user for user in users if world.quantities(user) == {"C": 1}]
        self.assertEqual(len(full), 49)

    def test_found_by_a_new_leader(self) -> None:
        self.world.inventory.down = True
        waiting = self._checkout()

        self.world.shard.elect("s1r1")

        self.failureResultOf(waiting, DeposedError)
        self.world.inventory.down = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)
        self.assertEqual(self.world.pending(), ())
        self.assertEqual(self.world.taken(), self.world.placed())
        self.assertEqual(len(self.world.placed()), 1)

    def test_found_by_the_same_leader(self) -> None:
        self.world.begin("ada")
        self.assertEqual(len(self.world.pending()), 1)

        self.world.clock.advance(SURVEY_SECONDS)

        self.assertEqual(self.world.pending(), ())
        self.assertEqual(len(self.world.placed()), 1)

    def test_overtaken_survey(self) -> None:
        self.world.inventory.holds = True
        checkout = self._checkout()
        store = self.world.shard.members["s1r0"]
        read, held = store.read, []

        def slowly(query, *, stale):
            held.append(read(query, stale=stale))
            held[-1].pause()
            return held[-1]

        self.patch(store, "read", slowly)
        self.world.clock.advance(SURVEY_SECONDS)
        self.world.inventory.deliver()
        self.successResultOf(checkout)

        held[0].unpause()

        self.assertEqual(list(self.world.inventory.on_their_way), [])

    def test_no_search_for_nothing(self) -> None:
        self.successResultOf(self._checkout())
        self.world.clock.advance(SURVEY_SECONDS)
        searches = []
        self.patch(orders, "pending", lambda tables: searches.append(tables) or ())

        self.world.fill("ada", A=1)
        self.world.clock.advance(SURVEY_SECONDS)
        self.assertEqual(searches, [])

        self.world.begin("ada")
        self.world.clock.advance(SURVEY_SECONDS)
        self.assertEqual(len(searches), 1)

    def test_hold_ends_in_a_quiet_shop(self) -> None:
        self.tearDown()
        self.world = World(Terms(payment_seconds=5))
        self.world.register("ada")
        self.world.fill("ada", A=2)
        self.successResultOf(self._checkout())

        self.world.clock.pump([SURVEY_SECONDS] * 4)
        self.assertEqual(self.world.stock_of("A"), 98)
        self.world.clock.pump([SURVEY_SECONDS] * 2)
        self.assertEqual(self.world.stock_of("A"), 100)

    def test_cancelled_before_its_checkout_is_heard_of(self) -> None:
        self.world.inventory.holds = True
        checkout = self._checkout()
        (take,) = self.world.inventory.on_their_way
        taken = msgspec.json.decode(self.world.inventory.do(take), type=Taken)
        (order,) = self.world.pending()
        # A late proposal of an earlier leader.
        self.world.do(FinishCheckout(order, taken))
        self.assertEqual(self.world.stock_of("A"), 98)

        begun = self.world.do(CancelOrder(None, None, order, by="boss"))
        assert isinstance(begun, ReturnBegun)
        cancelled = self.world.leader.settle(begun)

        self.world.inventory.deliver()
        self.assertNoResult(cancelled)
        self.world.inventory.deliver()
        outcome = self.successResultOf(cancelled)
        assert isinstance(outcome, Order)
        self.assertEqual(outcome.status, "cancelled")
        self.assertEqual(self.world.stock_of("A"), 100)
        self.successResultOf(checkout)

    def test_inventory_outage(self) -> None:
        self.world.inventory.down = True
        waiting = self._checkout()
        self.world.clock.pump([0.1] * 600)
        self.assertNoResult(waiting)
        self.assertEqual(self.world.taken(), {})

        self.world.inventory.down = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)

    def test_silent_inventory(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        self.world.clock.advance(REQUEST_TIMEOUT)
        self.world.inventory.holds = False

        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_taken_but_unanswered(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        self.world.inventory.lose_answer()
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.world.inventory.deliver()

        self.assertIsInstance(self.successResultOf(waiting), Order)
        self.assertEqual(self.world.inventory.taken_count, 2)
        self.assertEqual(self.world.stock_of("A"), 98)

    def test_finished_but_unanswered(self) -> None:
        for stock, kind in ((100, Order), (0, Refusal)):
            self.world.set_stock("A", stock)
            begun = self.world.begin("ada", key=f"stock {stock}")
            if not isinstance(begun, CheckoutBegun):
                self.world.fill("ada", A=1)
                begun = self.world.begin("ada", key="again")
            assert isinstance(begun, CheckoutBegun)
            self.world.shard.answers_lost = 1

            waiting = self.world.leader.settle(begun)

            self.assertNoResult(waiting)
            self.world.clock.advance(REQUEST_TIMEOUT)
            self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)
            self.assertIsInstance(self.successResultOf(waiting), kind)

    def test_one_settlement_of_an_order(self) -> None:
        self.world.inventory.holds = True
        begun = self.world.begin("ada", key="k")
        assert isinstance(begun, CheckoutBegun)
        waiting = [self.world.leader.settle(begun) for _ in range(5)]
        self.world.clock.advance(SURVEY_SECONDS)

        self.assertEqual(len(self.world.inventory.on_their_way), 1)
        self.world.inventory.deliver()

        outcomes = [self.successResultOf(waiter) for waiter in waiting]
        self.assertEqual(len(set(map(repr, outcomes))), 1)

    def test_a_waiter_may_leave(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()

        waiting.cancel()

        self.failureResultOf(waiting)
        self.world.inventory.deliver()
        self.assertEqual(len(self.world.placed()), 1)

    def test_ended(self) -> None:
        self.world.inventory.holds = True
        begun = self.world.begin("ada")
        assert isinstance(begun, CheckoutBegun)

        waiting = self.world.leader.ended(begun.order)

        self.assertNoResult(waiting)
        self.world.inventory.deliver()
        self.successResultOf(waiting)
        self.successResultOf(self.world.leader.ended(begun.order))

    def test_deposed(self) -> None:
        self.world.inventory.holds = True
        waiting = self._checkout()
        former = self.world.leader

        self.world.shard.elect(None)
        self.world.inventory.deliver()

        self.failureResultOf(waiting, DeposedError)
        self.assertEqual(len(self.world.pending()), 1)
        begun = CheckoutBegun("shard-1", 1, (), None)
        self.failureResultOf(former.settle(begun), DeposedError)
        self.failureResultOf(former.ended("shard-1"), DeposedError)

    def test_late_message_of_a_former_leader(self) -> None:
        world = self.world
        world.set_stock("A", 0)
        world.inventory.holds = True
        self._checkout().addErrback(lambda failure: failure.trap(DeposedError))
        late = world.inventory.on_their_way.pop()
        world.inventory.holds = False
        world.shard.elect("s1r1")
        world.clock.advance(SURVEY_SECONDS)
        self.assertEqual(world.pending(), ())
        world.set_stock("A", 100)
        world.register("bob")
        world.fill("bob", A=1)
        self.successResultOf(self._checkout("bob"))
        world.fill("bob", A=1)
        world.clock.advance(SURVEY_SECONDS)
        begun = world.begin("bob")
        assert isinstance(begun, CheckoutBegun)
        self.successResultOf(world.leader.settle(begun))

        answer = world.inventory.do(late)

        self.assertEqual(bytes(answer), b'{"type":"lapsed"}')
        self.assertEqual(world.taken(), world.placed())
        self.assertEqual(world.stock_of("A"), 98)

    def test_bounded_at_once(self) -> None:
        world = self.world
        world.inventory.holds = True
        count = SETTLEMENTS_AT_ONCE_MAX + 10
        for number in range(count):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            world.begin(f"user{number}")
        world.set_stock("C", count)

        world.clock.advance(SURVEY_SECONDS)

        self.assertEqual(len(world.inventory.on_their_way), SETTLEMENTS_AT_ONCE_MAX)
        while world.inventory.on_their_way:
            world.inventory.deliver()
        self.assertEqual(world.pending(), ())
        self.assertEqual(world.stock_of("C"), 0)

    def test_deposed_with_many_in_turn(self) -> None:
        world = self.world
        world.inventory.holds = True
        count = 2 * SETTLEMENTS_AT_ONCE_MAX
        for number in range(count):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            world.begin(f"user{number}")
        world.clock.advance(SURVEY_SECONDS)
        leader = world.leader

        leader.deposed()
        world.inventory.on_their_way.clear()
        leader.led()

        self.assertEqual(len(world.inventory.on_their_way), SETTLEMENTS_AT_ONCE_MAX)

    def test_undecided(self) -> None:
        world = self.world
        for number in range(SETTLEMENTS_AT_ONCE_MAX):
            world.register(f"user{number}")
            world.fill(f"user{number}", C=1)
            begun = world.begin(f"user{number}")
            assert isinstance(begun, CheckoutBegun)
            world.inventory.undecided.add(begun.index)
        world.clock.advance(SURVEY_SECONDS)

        self.assertIsInstance(self.successResultOf(self._checkout()), Order)
        self.assertEqual(len(world.pending()), SETTLEMENTS_AT_ONCE_MAX)

    def test_unreadable(self) -> None:
        log = self.world.shard.members["s1r0"]
        self.world.begin("ada")
        log.reads_refused = Refused("overloaded", "busy")
        self.world.clock.advance(SURVEY_SECONDS)
        self.assertEqual(len(self.world.pending()), 1)

        log.reads_refused = None
        self.world.clock.advance(SURVEY_SECONDS)

        self.assertEqual(self.world.pending(), ())

    def test_not_understood(self) -> None:
        self.world.inventory.garbled = True
        waiting = self._checkout()
        self.assertNoResult(waiting)
        self.assertEqual(len(self.world.pending()), 1)

        self.world.inventory.garbled = False
        self.world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        self.assertIsInstance(self.successResultOf(waiting), Order)

    def test_broken(self) -> None:
        self.world.shard.members["s1r0"].reads_refused = ZeroDivisionError()

        self.world.clock.advance(SURVEY_SECONDS)

        [failure] = self.world.broken
        self.assertIs(failure.type, ZeroDivisionError)
        self.world.broken.clear()
