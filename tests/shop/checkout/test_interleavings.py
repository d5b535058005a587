import itertools
from collections import Counter
from typing import cast

import pytest
from hypothesis import HealthCheck
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.checkout.coordinator import (
    PENDING_SCAN_SECONDS,
    SETTLEMENT_RETRY_SECONDS_MAX,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.checkout.saga import SagaOutcome
from cartnet.shop.orders.results import Order
from tests import examples
from tests.shop.checkout.world import REQUEST_TIMEOUT, World

pytestmark = pytest.mark.standard

USERS = ("ada", "bob", "eve")
ITEMS = ("A", "B")
MEMBERS = ("s1r0", "s1r1", "s1r2")


class Interleavings(RuleBasedStateMachine):
    """A Hypothesis machine that injects faults between the steps of checkouts."""

    def __init__(self) -> None:
        super().__init__()
        self.world = World()
        for item in ITEMS:
            self.world.set_stock(item, 3)
        for user in USERS:
            self.world.register(user)
        self.world.shard.holds = True
        self.world.inventory.holds = True
        self.keys = map(str, itertools.count())
        self.last_key: dict[str, str] = {}
        self.outcomes: dict[str, list[SagaOutcome]] = {}

    # --- Actions ---------------------------------------------------------------------

    @rule(user=st.sampled_from(USERS), item=st.sampled_from(ITEMS))
    def check_out(self, user: str, item: str) -> None:
        """Begin a checkout under a new key."""
        with_holds, self.world.shard.holds = self.world.shard.holds, False
        if self.world.shard.leader is not None:
            self.world.fill(user, **{item: 2})
            self._begin(user, next(self.keys))
        self.world.shard.holds = with_holds

    @precondition(lambda self: self.last_key)
    @rule(user=st.sampled_from(USERS))
    def check_out_again(self, user: str) -> None:
        """Retry the last checkout with the same key."""
        with_holds, self.world.shard.holds = self.world.shard.holds, False
        if user in self.last_key and self.world.shard.leader is not None:
            self._begin(user, self.last_key[user])
        self.world.shard.holds = with_holds

    def _begin(self, user: str, key: str) -> None:
        result = self.world.begin(user, key)
        if isinstance(result, CartFrozen):
            return
        self.last_key[user] = key
        if isinstance(result, CheckoutBegun):
            settled = self.world.run_saga(result)
            settled.addCallbacks(
                self._on_outcome, self._on_step_down, callbackArgs=(key,)
            )
        else:
            self._on_outcome(cast("Order | CommandRejected", result), key)

    def _on_outcome(self, outcome: SagaOutcome, key: str) -> None:
        self.outcomes.setdefault(key, []).append(outcome)

    def _on_step_down(self, failure: Failure) -> None:
        failure.trap(LeadershipLostError)

    @precondition(lambda self: self.world.inventory.in_flight)
    @rule(how=st.sampled_from(("deliver", "lose", "lose_answer", "double")))
    def inventory(self, how: str) -> None:
        """Deliver, drop or duplicate a call to the inventory, or drop its response."""
        getattr(self.world.inventory, how)()

    @precondition(lambda self: self.world.shard.waiting)
    @rule(lost=st.booleans())
    def shard(self, lost: bool) -> None:
        """Commit the oldest proposal, and possibly lose its result."""
        self.world.shard.answers_lost = int(lost)
        self.world.shard.commit(1)
        self.world.shard.answers_lost = 0

    @rule(
        member=st.sampled_from(MEMBERS),
        committed=st.integers(0, 3),
        unnoticed=st.booleans(),
    )
    def lead(self, member: str, committed: int, unnoticed: bool) -> None:
        """Elect another leader, and lose some of the waiting proposals."""
        if member == self.world.shard.leader:
            return
        if self.world.shard.members[member].is_stale_leader:
            self.world.shard.members[member].step_down()
        self.world.shard.commit(committed)
        self.world.shard.elect(member, unnoticed=unnoticed)
        self.world.shard.lose()

    @rule(member=st.sampled_from(MEMBERS))
    def notice(self, member: str) -> None:
        """Let a paused ex-leader learn that it was replaced."""
        if self.world.shard.members[member].is_stale_leader:
            self.world.shard.members[member].step_down()

    @rule(seconds=st.sampled_from((0.05, 0.4, PENDING_SCAN_SECONDS, REQUEST_TIMEOUT)))
    def wait(self, seconds: float) -> None:
        self.world.clock.advance(seconds)

    @rule(item=st.sampled_from(ITEMS), stock=st.integers(0, 4))
    def restock(self, item: str, stock: int) -> None:
        self.world.set_stock(item, stock)

    # --- Invariants ------------------------------------------------------------------

    @invariant()
    def stock_is_conserved(self) -> None:
        """S7: for each item, the units missing from stock equal those allocated."""

        def query(tables: Tables) -> list[tuple[str, int, int]]:
            tables.cursor.execute(
                "SELECT item, initial_stock + operator_changes - stock, stock"
                " FROM items ORDER BY item"
            )
            return tables.cursor.fetchall()

        taken: Counter[str] = Counter()
        for lines in self.world.taken().values():
            taken.update(lines)
        for item, missing, stock in self.world.stock.query(query):
            assert stock >= 0
            assert missing == taken[item]

    @invariant()
    def checkouts_are_atomic(self) -> None:
        """S8: placed orders are allocated, and allocations are placed or pending."""
        placed, taken = self.world.placed(), self.world.taken()
        for order, lines in placed.items():
            assert taken[order] == lines
        pending = self.world.pending()
        for order in taken:
            assert order in placed or order in pending

    @invariant()
    def keys_have_one_outcome(self) -> None:
        """S6: all calls with one key get the same outcome, which matches the state."""
        for outcomes in self.outcomes.values():
            assert all(outcome == outcomes[0] for outcome in outcomes)
            if isinstance(outcomes[0], Order):
                assert outcomes[0].id in self.world.placed()

    @invariant()
    def nothing_is_broken(self) -> None:
        assert self.world.broken == []

    def teardown(self) -> None:
        """Heal all faults, and check that every checkout finishes without a client."""
        world = self.world
        world.shard.holds = world.inventory.holds = False
        for log in world.shard.members.values():
            if log.is_stale_leader:
                log.step_down()
        world.shard.lose()
        world.shard.elect("s1r0" if world.shard.leader != "s1r0" else "s1r1")
        while world.inventory.in_flight:
            world.inventory.deliver()
        world.clock.advance(REQUEST_TIMEOUT)
        world.clock.advance(SETTLEMENT_RETRY_SECONDS_MAX)

        assert world.pending() == ()
        assert world.placed() == world.taken()
        self.stock_is_conserved()
        for user, key in self.last_key.items():
            self._begin(user, key)
            assert self.outcomes[key], "every key has an outcome"
            assert world.cart(user).pending is None
        self.keys_have_one_outcome()
        for coordinator in world.coordinators.values():
            coordinator.on_step_down()
        assert world.clock.getDelayedCalls() == []
        assert world.broken == []


class InterleavingsTests(SynchronousTestCase):
    def test_invariants_hold_under_message_faults_and_elections(self) -> None:
        run_state_machine_as_test(
            Interleavings,
            settings=examples(
                60, stateful_step_count=40, suppress_health_check=[HealthCheck.too_slow]
            ),
        )
