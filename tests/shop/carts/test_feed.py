from functools import partial
from random import Random
from typing import Any
from unittest.mock import Mock, patch

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    FEED_RETRY_SECONDS,
    FEED_SECONDS_MIN,
    SESSION_SECONDS_MAX,
    WATCH_KEEPALIVE_SECONDS,
)
from cartnet.base.timeouts import observe
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Subscription, WatchResult
from cartnet.shop.carts.rules import read, states
from cartnet.shop.carts.tables import CartRow
from tests import examples
from tests.shop.api.groups_fixture import STRANGER, ShopFixture
from tests.shop.api.shard_case import ADA, FOLLOWER, LEADER, ShardTestCase

pytestmark = pytest.mark.standard


class CartSink:
    """A sink that records the events of a cart watch."""

    def __init__(self) -> None:
        self.writable = True
        self.raw: list[bytes] = []
        self.ended: list[str] = []

    def send(self, event: bytes) -> None:
        assert not self.ended
        self.raw.append(event)

    def end(self, error: ApiError) -> None:
        self.ended.append(error.code)

    @property
    def events(self) -> list[Any]:
        return [msgspec.json.decode(event) for event in self.raw]

    @property
    def carts(self) -> list[tuple[int, dict[str, int], str | None]]:
        """The version, quantities and pending order of each cart event."""
        return [
            (
                event["version"],
                {line["item"]: line["quantity"] for line in event["items"]},
                event["pending"],
            )
            for event in self.events
            if "version" in event
        ]


class CartFeedTests(ShardTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.session = self.login()

    def watch(
        self, replica: str = LEADER, session: str | None = None
    ) -> tuple[CartSink, Subscription]:
        watching = self.ok("watch_cart", to=replica, session=session or self.session)
        assert isinstance(watching, WatchResult)
        watcher = CartSink()
        return watcher, watching.subscribe(watcher)

    def add(self, item: str, quantity: int = 1, session: str | None = None) -> None:
        args = {"item": item, "quantity": quantity}
        self.ok("add_to_cart", args, session=session or self.session)
        self.settle()

    def settle(self) -> None:
        self.shop.clock.advance(FEED_SECONDS_MIN)
        self.shop.clock.advance(FEED_SECONDS_MIN)

    def reads(self, replica: str = LEADER) -> int:
        return self.shop.shard.members[replica].reads

    def test_any_replica_sends_the_cart_and_its_changes(self) -> None:
        self.add("A", 2)
        for replica in (LEADER, FOLLOWER):
            watcher, _ = self.watch(replica)
            self.settle()
            before = watcher.carts
            self.add("B")
            self.ok("remove_from_cart", {"item": "B"}, session=self.session)
            self.settle()

            version = before[0][0]
            self.assertEqual(before, [(version, {"A": 2}, None)])
            self.assertEqual(
                watcher.carts[1:],
                [(version + 1, {"A": 2, "B": 1}, None), (version + 2, {"A": 2}, None)],
            )

    def test_new_subscriber_does_not_wait_for_the_next_poll(self) -> None:
        self.add("A")
        earlier, _ = self.watch()

        watcher, _ = self.watch()

        self.assertEqual(watcher.events, earlier.events)
        self.settle()
        self.assertEqual(watcher.carts, [(1, {"A": 1}, None)])

    def test_unused_cart_is_empty_with_version_zero(self) -> None:
        watcher, _ = self.watch()

        empty = {"version": 0, "items": [], "pending": None}
        self.assertEqual(
            watcher.events, [{**empty, "checkout_takes": ["version", "contact"]}]
        )

    def test_checkout_freezes_and_then_empties_the_cart(self) -> None:
        self.add("A")
        self.shop.inventory.holds = True
        watcher, _ = self.watch()
        checkout = self.shop.send(LEADER, "checkout", session=self.session)
        self.settle()
        self.shop.inventory.commit()
        self.shop.inventory.holds = False
        self.settle()

        order = self.successResultOf(checkout)["id"]
        self.assertEqual(
            watcher.carts, [(1, {"A": 1}, None), (1, {"A": 1}, order), (2, {}, None)]
        )

    def test_feed_works_while_the_inventory_is_down(self) -> None:
        """The cart feed does not depend on the inventory (L5)."""
        watcher, _ = self.watch()
        self.shop.inventory.elect(None)
        self.shop.inventory_down = True

        self.add("A")

        self.assertEqual(watcher.carts[-1], (1, {"A": 1}, None))

    def test_keep_alive_is_stale_without_a_leader(self) -> None:
        self.shop.shard.elect(None)

        watcher, _ = self.watch(FOLLOWER)
        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)

        self.assertEqual(watcher.carts, [(0, {}, None)])
        self.assertEqual(watcher.events[1:], [{"stale": True}])

    def test_other_users_changes_are_not_sent(self) -> None:
        ada, _ = self.watch()
        bob, _ = self.watch(session=self.login("bob"))
        self.settle()

        self.add("A")

        self.assertEqual([len(ada.raw), len(bob.raw)], [2, 1])

    def test_sessions_of_one_user_share_a_read_and_an_encoding(self) -> None:
        second = self.ok("login", ADA)["session"]
        watchers = [self.watch(session=each)[0] for each in (self.session, second)]
        self.settle()
        before = self.reads()

        self.add("A", session=second)

        self.assertEqual(self.reads() - before, 1)
        self.assertIs(watchers[0].raw[-1], watchers[1].raw[-1])

    def test_one_query_loads_the_changed_carts_of_a_poll(self) -> None:
        sessions = [self.session, self.login("bob"), self.login("eve")]
        watchers = [self.watch(session=each)[0] for each in sessions]
        watchers.append(self.watch()[0])
        self.settle()
        for watcher in watchers:
            watcher.writable = False
        for quantity, session in enumerate(sessions, 1):
            self.add("A", quantity, session)
        statements: list[str] = []
        connection = self.shop.shard.members[LEADER].cursor.connection
        connection.set_trace_callback(statements.append)

        for watcher in watchers:
            watcher.writable = True
        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.settle()

        self.assertEqual(
            [each.carts[1:] for each in watchers],
            [[(1, {"A": quantity}, None)] for quantity in (1, 2, 3, 1)],
        )
        self.assertEqual(sum(" FROM carts " in each for each in statements), 1)

    def test_any_number_of_sessions_needs_few_prepared_statements(self) -> None:
        statements: set[str] = set()
        cursor = Mock(fetchall=list, execute=lambda sql, _: statements.add(sql))

        for count in range(1, 600, 7):
            keys = [str(each) for each in range(count)]
            states(Tables(cursor), keys, 0)
            Tables(cursor).load(CartRow, keys)

        self.assertLessEqual(len(statements), 20)

    def test_new_watches_share_the_check_of_their_sessions(self) -> None:
        log, held = self.shop.shard.members[FOLLOWER], Deferred[None]()
        read, before = log.read, log.reads
        self.patch(
            log,
            "read",
            lambda *a, **k: observe(held).addCallback(lambda _: read(*a, **k)),
        )
        *valid, unknown = [
            self.shop.send(FOLLOWER, "watch_cart", session=session)
            for session in (*[self.session] * 5, "s1.made-up")
        ]

        held.callback(None)

        for watching in valid:
            self.assertIsInstance(self.successResultOf(watching), WatchResult)
        self.assertEqual(self.failureResultOf(unknown).value.code, "unavailable")
        self.assertEqual(log.reads - before, 2)

    def test_idle_watch_gets_keep_alives(self) -> None:
        watcher, _ = self.watch()

        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)

        self.assertEqual(watcher.events[1:], [{}, {}])

    def test_slow_subscriber_gets_only_the_latest_cart(self) -> None:
        watcher, subscription = self.watch()
        watcher.writable = False
        for _ in range(5):
            self.add("A")
        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)
        self.assertEqual(len(watcher.raw), 1)

        watcher.writable = True
        subscription.wake()
        self.settle()

        self.assertEqual(watcher.carts[1:], [(5, {"A": 5}, None)])

    def test_logout_ends_only_that_sessions_watches(self) -> None:
        second = self.ok("login", ADA)["session"]
        stays, _ = self.watch(session=second)
        gone = [self.watch(replica)[0] for replica in (LEADER, FOLLOWER)]
        self.settle()

        self.ok("logout", session=self.session)
        self.settle()
        self.add("A", session=second)

        self.assertEqual([each.ended for each in gone], [["unauthenticated"]] * 2)
        self.assertEqual([each.carts[-1][0] for each in gone], [0, 0])
        self.assertEqual((stays.ended, stays.carts[-1][0]), ([], 1))

    def test_session_expiry_ends_the_watch_in_an_idle_shard(self) -> None:
        watcher, _ = self.watch()
        self.settle()

        self.shop.clock.advance(SESSION_SECONDS_MAX)
        self.settle()

        self.assertEqual(watcher.ended, ["unauthenticated"])

    def test_only_the_leader_declares_a_session_unknown(self) -> None:
        for session in (None, "s1.made-up", "s2.another"):
            error = self.error_of("watch_cart", session=session)
            self.assertEqual(error.code, "unauthenticated")
        error = self.error_of("watch_cart", to=FOLLOWER, session="s1.made-up")
        self.assertEqual(error.code, "unavailable")

    def test_lagging_follower_is_unavailable_for_a_new_session(self) -> None:
        self.shop.shard.members[FOLLOWER].lagging = True
        session = self.ok("login", ADA)["session"]
        error = self.error_of("watch_cart", to=FOLLOWER, session=session)
        self.assertEqual(error.code, "unavailable")

        self.shop.shard.members[FOLLOWER].catch_up()

        self.assertEqual(self.watch(FOLLOWER, session)[0].carts, [(0, {}, None)])

    def test_untrusted_caller_is_forbidden(self) -> None:
        error = self.error_of("watch_cart", session=self.session, caller=STRANGER)
        self.assertEqual(error.code, "forbidden")

    def test_nothing_is_sent_after_cancel(self) -> None:
        watcher, subscription = self.watch()

        subscription.cancel()
        self.add("A")
        self.shop.clock.advance(WATCH_KEEPALIVE_SECONDS)

        self.assertEqual(len(watcher.raw), 1)

    def test_failed_read_is_retried_after_a_pause(self) -> None:
        watcher, _ = self.watch()
        self.settle()
        log = self.shop.shard.members[LEADER]
        log.read_error = ApiError("unavailable", "not now")
        self.add("A")
        self.assertEqual(len(watcher.raw), 1)

        log.read_error = None
        self.shop.clock.advance(FEED_RETRY_SECONDS)

        self.assertEqual(watcher.carts[-1], (1, {"A": 1}, None))

    def test_bursts_of_changes_are_merged(self) -> None:
        watcher, _ = self.watch()
        self.settle()
        before = self.reads()

        for _ in range(100):
            args = {"item": "A", "quantity": 1}
            self.ok("add_to_cart", args, session=self.session)
        self.settle()

        self.assertLessEqual(self.reads() - before, 3)
        self.assertEqual(watcher.carts[-1], (100, {"A": 100}, None))

    def test_slow_polls_take_a_twentieth_of_the_time(self) -> None:
        """The pause is at most a second, though, because new watches wait for it."""
        clock, log = self.shop.clock, self.shop.shard.members[FOLLOWER]
        watcher, subscription = self.watch(FOLLOWER)
        read = log.read
        for duration, pause in ((0.02, 0.4), (0.5, 1)):
            self.settle()
            with patch.object(log, "read", partial(deferLater, clock, duration, read)):
                subscription.wake()
            clock.advance(duration)
            before = len(watcher.carts)
            self.ok("add_to_cart", {"item": "A", "quantity": 1}, session=self.session)

            clock.advance(pause - 0.01)
            self.assertEqual(len(watcher.carts), before)
            clock.advance(0.02)
            self.assertEqual(len(watcher.carts), before + 1)

    @examples(25)
    @given(seed=st.integers(0, 2**32))
    def test_subscribers_converge_and_versions_never_decrease(self, seed: int) -> None:
        random = Random(seed)
        shop = ShopFixture().open()
        self.shop, former = shop, self.shop
        former.stop()
        sessions = [self.login("ada"), self.ok("login", ADA)["session"]]
        watched = [self.watch(f"s1r{at}", random.choice(sessions)) for at in range(3)]
        for _ in range(40):
            watcher, subscription = random.choice(watched)
            action = random.randrange(5)
            if action < 2:
                args = {"item": random.choice("ABC"), "quantity": random.randrange(4)}
                self.ok("set_quantity", args, session=random.choice(sessions))
            elif action == 2:
                watcher.writable = not watcher.writable
                if watcher.writable:
                    subscription.wake()
            elif action == 3:
                log = shop.shard.members[f"s1r{random.choice((1, 2))}"]
                log.lagging = not log.lagging
                if not log.lagging:
                    log.catch_up()
            shop.clock.advance(random.choice((0.0, 0.01, 0.1, 5.0)))
        for name in ("s1r1", "s1r2"):
            shop.shard.members[name].catch_up()
        for watcher, subscription in watched:
            watcher.writable = True
            subscription.wake()
        self.settle()

        cart = shop.shard.query(lambda cursor: read(cursor, "ada"))
        quantities = {line.item: line.quantity for line in cart.items}
        for watcher, _ in watched:
            versions = [version for version, _, _ in watcher.carts]
            self.assertEqual(versions, sorted(set(versions)))
            self.assertEqual(watcher.carts[-1], (cart.version, quantities, None))
