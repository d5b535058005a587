from functools import partial
from typing import Any

import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import CODES, ApiError
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.accounts.routes import REGISTRATIONS_PER_MINUTE_MAX
from cartnet.shop.assembly.definitions import CALLS
from tests import examples
from tests.replication.client.scripted import error, ok
from tests.shop.api.balancer_fixture import (
    CART,
    ITEMS,
    BalancerFixture,
    FakeCaller,
    request_for,
)

CART_CALLS = frozenset(
    {"get_cart", "add_to_cart", "set_quantity", "remove_from_cart", "checkout"}
)
CATALOGUE_CALLS = frozenset(
    call.name
    for call in CALLS.values()
    if call.right == "catalogue" and call.command is not None and call.is_large
)
ORDER_CALLS = frozenset({"list_orders", "get_order"})
ARGUMENTS: dict[str, dict[str, Any]] = {
    "add_to_cart": {"item": "A", "quantity": 2},
    "set_quantity": {"item": "A", "quantity": 2},
    "remove_from_cart": {"item": "A"},
    "get_order": {"order": "o1"},
    "put_item": {"item": "A", "name": "Apple", "price": 1, "stock": 1},
    "change_item": {"item": "A", "price": 2},
    "remove_item": {"item": "A"},
    "update_inventory": {"item": "A", "quantity_change": -1},
}
TOKENS = st.text(st.characters(exclude_characters="\0", codec="utf-8"), max_size=20)
"""Any string that the line protocol can carry."""
ACCOUNT = {"username": "ann", "password": "a good password"}
HERE = {"address": "127.0.0.1"}
ORDER = {
    "id": "o1",
    "status": "placed",
    "lines": [],
    "total": 0,
    "placed_at": 1,
    "state": {"stage": "open", "actions": ["pack", "ship"]},
}


def respond_with(body: dict[str, Any], request: dict[str, Any]) -> dict[str, Any]:
    return body


class RouterTestCase(SynchronousTestCase):
    """Base class for tests of a router that is connected to scripted groups."""

    def setUp(self) -> None:
        self.balancing = BalancerFixture()
        self.addCleanup(self.balancing.stop)
        self.ask = self.balancing.ask
        self.shard = self.balancing.shard
        self.directory = self.balancing.directory
        self.inventory = self.balancing.inventory

    def error_of(self, call: str, args: Any = None, **fields: Any) -> ApiError:
        with self.assertRaises(ApiError) as caught:
            self.ask(call, ARGUMENTS.get(call) if args is None else args, **fields)
        rejected: ApiError = caught.exception
        return rejected


class SessionTests(RouterTestCase):
    """The session token determines the group that receives a call."""

    def test_call_without_session_is_unauthenticated(self) -> None:
        for call in CART_CALLS | ORDER_CALLS | CATALOGUE_CALLS | {"whoami", "logout"}:
            self.assertEqual(self.error_of(call).code, "unauthenticated", call)
        self.assertEqual(self.shard.requests, [])

    def test_token_of_an_unknown_group_is_unauthenticated(self) -> None:
        for token in ("", "s9.token", "lb.token", "S1.token", "."):
            for call in ("get_cart", "put_item", "whoami"):
                code = self.error_of(call, session=token).code
                self.assertEqual(code, "unauthenticated")

    def test_operator_has_no_cart_and_no_orders(self) -> None:
        for call in CART_CALLS | ORDER_CALLS - {"get_order"}:
            code = self.error_of(call, session="it.token").code
            self.assertEqual(code, "forbidden", call)

    def test_customer_without_rights_cannot_change_the_catalogue(self) -> None:
        self.shard.answer = lambda request: ok(user="ann", created_at=1)
        self.inventory.answer = lambda request: ok(user="ann", rights=[])
        for call in CATALOGUE_CALLS:
            code = self.error_of(call, session="s1.token").code
            self.assertEqual(code, "forbidden", call)
        self.assertEqual(set(self.inventory.calls), {"find_staff"})

    def test_token_prefix_selects_the_group(self) -> None:
        groups = {
            "s1.token": self.shard,
            "s2.a.b": self.balancing.s2.members[0],
            "it.token": self.inventory,
        }
        for token, member in groups.items():
            member.answer = lambda request: ok(user="ann", shard="s1")
            self.ask("whoami", session=token)
            self.assertEqual(member.requests[-1]["session"], token)

    def test_logout_goes_to_the_issuing_group(self) -> None:
        self.shard.answer = lambda request: ok(user="ann")

        self.assertEqual(self.ask("logout", session="s1.token"), {})
        self.assertEqual(self.shard.calls, ["whoami", "logout"])

    @given(TOKENS, st.sampled_from(sorted(CART_CALLS | CATALOGUE_CALLS)))
    @examples(50)
    def test_arbitrary_token_is_unauthenticated(self, token: str, call: str) -> None:
        if token.partition(".")[0] not in {"s1", "s2", "it"}:
            code = self.error_of(call, session=token).code
            self.assertEqual(code, "unauthenticated")


class ValidationTests(RouterTestCase):
    """Calls are validated before they are forwarded."""

    def test_unknown_or_internal_call_is_a_bad_request(self) -> None:
        for call in ("nonsense", "take", "find_item", "supervise", "set_stock"):
            code = self.error_of(call, {}, session="s1.token").code
            self.assertEqual(code, "bad_request", call)

    def test_invalid_arguments_are_a_bad_request(self) -> None:
        for args in (
            {"item": "A", "quantity": 0},
            {"item": "A", "quantity": True},
            {"item": "A"},
            {"item": "A", "quantity": 1, "unchecked": True},
        ):
            code = self.error_of("add_to_cart", args, session="s1.token").code
            self.assertEqual(code, "bad_request")


class AccountTests(RouterTestCase):
    """Accounts and logins."""

    def set_shard(self, shard: str | None) -> None:
        self.directory.answer = lambda request: ok(shard=shard)

    def test_account_is_created_on_its_shard_with_the_callers_key(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann", shard="s1")

        result = self.ask("create_account", ACCOUNT, key="mine")

        self.assertEqual(result, {"user": "ann", "shard": "s1"})
        self.assertEqual(self.directory.calls, ["assign"])
        self.assertEqual(self.shard.requests[0]["key"], "mine")

    def test_router_generates_a_missing_key(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann")
        self.ask("create_account", ACCOUNT)
        self.ask("create_account", ACCOUNT)

        first, second = (request["key"] for request in self.shard.requests)
        self.assertGreaterEqual(len(first), 32)
        self.assertNotEqual(first, second)

    def test_shard_decides_whether_a_username_is_taken(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: error("username_taken")

        self.assertEqual(
            self.error_of("create_account", ACCOUNT).code, "username_taken"
        )

    def test_shard_assignment_is_cached(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x")
        self.ask("create_account", ACCOUNT)
        self.ask("login", ACCOUNT)
        self.ask("login", {**ACCOUNT, "username": "ANN"})

        self.assertEqual(self.directory.calls, ["assign"])

    def test_login_goes_to_the_users_shard(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x")

        result = self.ask("login", ACCOUNT)

        self.assertEqual(result, {"user": "ann", "session": "s1.x"})
        self.assertEqual(self.shard.requests[0]["args"], {**ACCOUNT, **HERE})

    def test_login_forwards_address_and_earlier_session(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x", emails=[])
        visitors = {
            "192.0.2.7": "192.0.2.7",
            "::ffff:192.0.2.7": "192.0.2.7",
            "2001:db8:1:2:3:4:5:6": "2001:db8:1:2::/64",
        }
        for address, expected_address in visitors.items():
            caller = FakeCaller(address)
            self.ask("login", ACCOUNT, caller=caller, session="s1.before")
            forwarded, _ = self.shard.requests[-2:]  # The second is about orders.
            self.assertEqual(
                forwarded["args"], {**ACCOUNT, "address": expected_address}
            )
            self.assertEqual(forwarded["session"], "s1.before")

    def test_operator_login_goes_to_the_inventory(self) -> None:
        self.inventory.answer = lambda request: ok(user="operator", session="it.x")

        result = self.ask("login", {**ACCOUNT, "username": "operator"})

        self.assertEqual(result["session"], "it.x")
        self.assertEqual(self.directory.requests, [])

    def test_unknown_username_always_goes_to_the_same_shard(self) -> None:
        self.set_shard(None)
        shards = [self.shard, self.balancing.s2.members[0]]
        for shard in shards:
            shard.answer = lambda request: error("unauthenticated")
        for _ in range(3):
            self.assertEqual(self.error_of("login", ACCOUNT).code, "unauthenticated")

        self.assertEqual(sorted(len(shard.requests) for shard in shards), [0, 3])
        self.assertEqual(self.directory.calls, ["locate"] * 3)

    def test_registrations_are_limited_per_address_except_loopback(self) -> None:
        self.set_shard("s1")
        self.shard.answer = lambda request: ok(user="ann")
        remote = FakeCaller("192.0.2.7")
        for _ in range(REGISTRATIONS_PER_MINUTE_MAX):
            self.ask("create_account", ACCOUNT, caller=remote)

        rejected = self.error_of("create_account", ACCOUNT, caller=remote)

        self.assertEqual(rejected.code, "rate_limited")
        self.assertGreater(rejected.details["retry_after"], 0)
        self.ask("create_account", ACCOUNT, caller=FakeCaller("192.0.2.8"))
        self.ask("create_account", ACCOUNT)

    def test_login_is_unavailable_while_the_directory_is_down(self) -> None:
        self.directory.crash()

        self.assertEqual(self.error_of("login", ACCOUNT).code, "unavailable")


class CartTests(RouterTestCase):
    """The router checks and prices carts with its catalogue cache."""

    def setUp(self) -> None:
        super().setUp()
        self.balancing.fill_catalogue()
        self.inventory.requests.clear()
        self.shard.answer = lambda request: ok(**CART)

    def add(self, item: str = "A", **fields: Any) -> Any:
        return self.ask(
            "add_to_cart", {"item": item, "quantity": 2}, session="s1.token", **fields
        )

    def test_cart_gets_names_prices_and_total(self) -> None:
        result = self.ask("get_cart", session="s1.token")

        self.assertEqual(
            result,
            {
                "version": 1,
                "items": [
                    {"item": "A", "name": "Apple", "quantity": 2, "price": 100},
                    {"item": "Z", "name": None, "quantity": 1, "price": None},
                ],
                "total": 200,
                "pending": None,
            },
        )

    def test_stale_cart_is_marked(self) -> None:
        self.shard.answer = lambda request: ok(**CART, stale=request["stale"])

        self.assertIs(
            self.ask("get_cart", session="s1.token", stale=True)["stale"], True
        )

    def test_adding_a_cached_item_calls_only_the_shard(self) -> None:
        self.add()

        self.assertEqual(self.shard.calls, ["add_to_cart"])
        self.assertEqual(self.shard.requests[0]["args"], {"item": "A", "quantity": 2})
        self.assertEqual(self.inventory.requests, [])

    def test_every_write_has_a_key(self) -> None:
        self.add(key="mine")
        self.add()
        self.add()
        keys = [request["key"] for request in self.shard.requests]

        self.assertEqual(keys[0], "mine")
        self.assertEqual(len(set(keys)), 3)
        self.assertTrue(all(keys))

    def test_uncached_item_is_forwarded_as_unchecked(self) -> None:
        for call in ("add_to_cart", "set_quantity"):
            self.ask(call, {"item": "N", "quantity": 2}, session="s1.token", key="k")
            self.assertEqual(
                self.shard.requests[-1]["args"],
                {"item": "N", "quantity": 2, "unchecked": True},
            )
            self.assertEqual(self.shard.requests[-1]["key"], "k")
        self.assertEqual(self.inventory.requests, [])

    def test_carts_work_while_the_inventory_is_down(self) -> None:
        self.inventory.crash()

        self.assertEqual(self.add()["total"], 200)

    def test_unknown_item_can_be_removed(self) -> None:
        self.ask("remove_from_cart", {"item": "N"}, session="s1.token")
        self.ask("set_quantity", {"item": "N", "quantity": 0}, session="s1.token")

        self.assertEqual(self.shard.calls, ["remove_from_cart", "set_quantity"])
        self.assertEqual(self.inventory.requests, [])

    def test_orders_pass_through_and_only_checkout_has_a_key(self) -> None:
        self.shard.answer = lambda request: ok(**ORDER)

        self.assertEqual(self.ask("checkout", session="s1.token"), ORDER)
        self.assertEqual(
            self.ask("get_order", {"order": "o1"}, session="s1.token"), ORDER
        )
        self.shard.answer = lambda request: ok(orders=[ORDER], next=None)
        self.ask("list_orders", {"limit": 5}, session="s1.token")
        keys = [request.get("key") for request in self.shard.requests]
        self.assertTrue(keys[0])
        self.assertEqual(keys[1:], [None, None])

    def test_shard_errors_pass_through_with_details(self) -> None:
        for code in ("out_of_stock", "price_changed", "empty_cart", "conflict"):
            self.shard.answer = partial(respond_with, error(code, total=7))
            rejected = self.error_of("checkout", session="s1.token")
            self.assertEqual((rejected.code, rejected.details), (code, {"total": 7}))

    def test_cart_changed_error_contains_the_priced_cart(self) -> None:
        self.shard.answer = lambda request: error("cart_changed", cart=CART)

        cart = self.error_of("checkout", session="s1.token").details["cart"]

        self.assertEqual(cart, self.get_cart())

    def get_cart(self) -> Any:
        self.shard.answer = lambda request: ok(**CART)
        return self.ask("get_cart", session="s1.token")

    def test_shard_outage_fails_in_time_and_spares_other_shards(self) -> None:
        self.shard.crash()
        started = self.balancing.world.clock.seconds()

        self.assertEqual(
            self.error_of("get_cart", session="s1.token").code, "unavailable"
        )
        self.assertLess(self.balancing.world.clock.seconds() - started, 4)
        self.balancing.s2.members[0].answer = lambda request: ok(**CART)
        self.ask("get_cart", session="s2.token")

    @given(st.sampled_from(sorted(CODES)))
    @examples(20)
    def test_internal_error_codes_do_not_reach_the_caller(self, code: str) -> None:
        self.shard.answer = lambda request: error(code)

        received = self.error_of("checkout", session="s1.token").code

        self.assertIn(received, CODES - {"not_leader", "internal"})


class InventoryTests(RouterTestCase):
    """Reading, watching and changing the inventory."""

    def test_read_goes_to_the_leader_despite_the_cache(self) -> None:
        self.balancing.fill_catalogue()
        self.inventory.answer = lambda request: ok(revision=9, items=[])

        self.assertEqual(self.ask("get_inventory"), {"revision": 9, "items": []})

    def test_concurrent_reads_are_shared(self) -> None:
        self.balancing.fill_catalogue()
        self.inventory.answer = lambda request: ok(revision=9, items=[])
        request = request_for("get_inventory")
        pending = [
            self.balancing.router.call(request, FakeCaller()) for _ in range(100)
        ]
        self.balancing.world.clock.run_for(1.0)

        for result in pending:
            found: Any = self.successResultOf(result)
            self.assertEqual(msgspec.json.decode(found)["revision"], 9)
        self.assertLessEqual(self.inventory.calls.count("get_inventory"), 2)

    def test_stale_read_uses_the_cache_during_an_outage(self) -> None:
        self.balancing.fill_catalogue(revision=5)
        self.inventory.crash()

        self.assertEqual(
            self.ask("get_inventory", stale=True),
            {"revision": 5, "items": ITEMS, "stale": True},
        )
        self.assertEqual(self.error_of("get_inventory").code, "unavailable")

    def test_stale_read_is_forwarded_if_the_cache_is_empty(self) -> None:
        self.inventory.answer = lambda request: ok(revision=1, items=[], stale=True)

        self.assertEqual(self.ask("get_inventory", stale=True)["revision"], 1)

    def respond(self, request: Any) -> Any:
        """Respond to a change or a read as the inventory would."""
        if request["call"] == "get_inventory":
            return ok(revision=6, items=ITEMS)
        return ok(revision=6, user="operator")

    def test_change_is_forwarded_with_a_key_and_followed_by_a_read(self) -> None:
        self.inventory.answer = self.respond
        for call in sorted(CATALOGUE_CALLS):
            result = self.ask(call, ARGUMENTS.get(call), session="it.token")
            self.assertEqual(result, {"revision": 6, "items": ITEMS})
            change, read = self.inventory.requests[-2:]
            self.assertEqual(change["call"], call)
            self.assertTrue(change["key"])
            self.assertEqual(read["call"], "get_inventory")

    def test_concurrent_changes_share_their_reads(self) -> None:
        self.inventory.answer = self.respond
        request = request_for("put_item", ARGUMENTS["put_item"], session="it.token")
        pending = [
            self.balancing.router.call(request, FakeCaller()) for _ in range(100)
        ]
        self.balancing.world.clock.run_for(1.0)

        for result in pending:
            self.successResultOf(result)
        self.assertEqual(self.inventory.calls.count("put_item"), 100)
        self.assertLess(self.inventory.calls.count("get_inventory"), 20)

    def test_failed_read_after_a_change_is_reported_as_timeout(self) -> None:
        """The change was applied, so the error must not claim that nothing was done."""

        def unreadable(request: Any) -> Any:
            if request["call"] == "get_inventory":
                return error("unavailable")
            return ok(revision=6, user="operator")

        self.inventory.answer = unreadable
        put = ARGUMENTS["put_item"]

        self.assertEqual(
            self.error_of("put_item", put, session="it.token").code, "timeout"
        )

    def test_watch_is_served_from_the_cache(self) -> None:
        self.balancing.fill_catalogue()

        watching = self.ask("watch_inventory", plain=False)

        self.assertIsInstance(watching, WatchResult)

    def test_watch_is_unavailable_while_the_cache_is_empty(self) -> None:
        self.assertEqual(self.error_of("watch_inventory").code, "unavailable")

    def test_watch_from_a_newer_revision_refreshes_the_cache(self) -> None:
        self.balancing.fill_catalogue(revision=5)
        self.inventory.answer = lambda request: ok(revision=9, items=ITEMS[:1])

        self.ask("watch_inventory", {"from_revision": 8}, plain=False)

        self.assertEqual(self.balancing.catalogue.revision, 9)
        self.assertFalse(self.balancing.catalogue.has_item("B"))
