from __future__ import annotations

from functools import partial
from typing import Any

import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import CODES, Refused
from cartnet.base.limits import REGISTRATIONS_PER_MINUTE_MAX
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.api.definitions import CALLS
from tests import examples
from tests.replication.client.scripted import error, ok
from tests.shop.api.balancer_fixture import CART, ITEMS, Balancing, Visitor, request_for

CART_CALLS = frozenset(
    {"get_cart", "add_to_cart", "set_quantity", "remove_from_cart", "checkout"}
)
CATALOGUE_CALLS = frozenset(
    call.name
    for call in CALLS.values()
    if call.right == "catalogue" and call.command is not None and call.large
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
ORDER = {"id": "o1", "status": "placed", "lines": [], "total": 0, "placed_at": 1}


def answer_with(body: dict[str, Any], request: dict[str, Any]) -> dict[str, Any]:
    return body


class Routing(SynchronousTestCase):
    """Base class for tests of a router that is connected to scripted groups."""

    def setUp(self) -> None:
        self.balancing = Balancing()
        self.addCleanup(self.balancing.stop)
        self.ask = self.balancing.ask
        self.shard = self.balancing.shard
        self.directory = self.balancing.directory
        self.inventory = self.balancing.inventory

    def refused(self, call: str, args: Any = None, **fields: Any) -> Refused:
        with self.assertRaises(Refused) as caught:
            self.ask(call, ARGUMENTS.get(call) if args is None else args, **fields)
        refused: Refused = caught.exception
        return refused


class SessionTests(Routing):
    """The session token determines the group that receives a call."""

    def test_without(self) -> None:
        for call in CART_CALLS | ORDER_CALLS | CATALOGUE_CALLS | {"whoami", "logout"}:
            self.assertEqual(self.refused(call).code, "unauthenticated", call)
        self.assertEqual(self.shard.asked_for, [])

    def test_of_no_group(self) -> None:
        for token in ("", "s9.token", "lb.token", "S1.token", "."):
            for call in ("get_cart", "put_item", "whoami"):
                code = self.refused(call, session=token).code
                self.assertEqual(code, "unauthenticated")

    def test_operator_has_no_cart(self) -> None:
        for call in CART_CALLS | ORDER_CALLS - {"get_order"}:
            code = self.refused(call, session="it.token").code
            self.assertEqual(code, "forbidden", call)

    def test_user_is_no_operator(self) -> None:
        self.shard.answer = lambda request: ok(user="ann", created_at=1)
        self.inventory.answer = lambda request: ok(user="ann", rights=[])
        for call in CATALOGUE_CALLS:
            code = self.refused(call, session="s1.token").code
            self.assertEqual(code, "forbidden", call)
        self.assertEqual(set(self.inventory.calls), {"find_staff"})

    def test_prefix_names_the_group(self) -> None:
        groups = {
            "s1.token": self.shard,
            "s2.a.b": self.balancing.s2.members[0],
            "it.token": self.inventory,
        }
        for token, member in groups.items():
            member.answer = lambda request: ok(user="ann", shard="s1")
            self.ask("whoami", session=token)
            self.assertEqual(member.asked_for[-1]["session"], token)

    def test_logout(self) -> None:
        self.shard.answer = lambda request: ok(user="ann")

        self.assertEqual(self.ask("logout", session="s1.token"), {})
        self.assertEqual(self.shard.calls, ["whoami", "logout"])

    @given(TOKENS, st.sampled_from(sorted(CART_CALLS | CATALOGUE_CALLS)))
    @examples(50)
    def test_any_token(self, token: str, call: str) -> None:
        if token.partition(".")[0] not in {"s1", "s2", "it"}:
            code = self.refused(call, session=token).code
            self.assertEqual(code, "unauthenticated")


class FormTests(Routing):
    """Calls are validated before they are forwarded."""

    def test_unknown_call(self) -> None:
        for call in ("nonsense", "take", "find_item", "supervise", "set_stock"):
            code = self.refused(call, {}, session="s1.token").code
            self.assertEqual(code, "bad_request", call)

    def test_bad_arguments(self) -> None:
        for args in (
            {"item": "A", "quantity": 0},
            {"item": "A", "quantity": True},
            {"item": "A"},
            {"item": "A", "quantity": 1, "unchecked": True},
        ):
            code = self.refused("add_to_cart", args, session="s1.token").code
            self.assertEqual(code, "bad_request")


class AccountTests(Routing):
    """Accounts and logins."""

    def home(self, shard: str | None) -> None:
        self.directory.answer = lambda request: ok(shard=shard)

    def test_create(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann", shard="s1")

        answer = self.ask("create_account", ACCOUNT, key="mine")

        self.assertEqual(answer, {"user": "ann", "shard": "s1"})
        self.assertEqual(self.directory.calls, ["assign"])
        self.assertEqual(self.shard.asked_for[0]["key"], "mine")

    def test_create_without_a_key(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann")
        self.ask("create_account", ACCOUNT)
        self.ask("create_account", ACCOUNT)

        first, second = (request["key"] for request in self.shard.asked_for)
        self.assertGreaterEqual(len(first), 32)
        self.assertNotEqual(first, second)

    def test_username_taken(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: error("username_taken")

        self.assertEqual(self.refused("create_account", ACCOUNT).code, "username_taken")

    def test_homes_are_remembered(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x")
        self.ask("create_account", ACCOUNT)
        self.ask("login", ACCOUNT)
        self.ask("login", {**ACCOUNT, "username": "ANN"})

        self.assertEqual(self.directory.calls, ["assign"])

    def test_login(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x")

        answer = self.ask("login", ACCOUNT)

        self.assertEqual(answer, {"user": "ann", "session": "s1.x"})
        self.assertEqual(self.shard.asked_for[0]["args"], {**ACCOUNT, **HERE})

    def test_who_logs_in(self) -> None:
        """The address is omitted for release 0.1.0, which would reject it."""
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann", session="s1.x")
        visitors = {
            "192.0.2.7": "192.0.2.7",
            "::ffff:192.0.2.7": "192.0.2.7",
            "2001:db8:1:2:3:4:5:6": "2001:db8:1:2::/64",
        }
        for address, whose in visitors.items():
            caller = Visitor(address)
            self.ask("login", ACCOUNT, caller=caller, session="s1.before")
            asked = self.shard.asked_for[-1]
            self.assertEqual(asked["args"], {**ACCOUNT, "address": whose})
            self.assertEqual(asked["session"], "s1.before")

        self.patch(versions, "NEWEST", versions.FIRST)
        older = Balancing()
        self.addCleanup(older.stop)
        older.directory.answer = lambda request: ok(shard="s1")
        older.shard.answer = self.shard.answer
        older.ask("login", ACCOUNT)
        self.assertEqual(older.shard.asked_for[-1]["args"], ACCOUNT)

    def test_login_of_the_operator(self) -> None:
        self.inventory.answer = lambda request: ok(user="operator", session="it.x")

        answer = self.ask("login", {**ACCOUNT, "username": "operator"})

        self.assertEqual(answer["session"], "it.x")
        self.assertEqual(self.directory.asked_for, [])

    def test_login_of_nobody(self) -> None:
        self.home(None)
        shards = [self.shard, self.balancing.s2.members[0]]
        for shard in shards:
            shard.answer = lambda request: error("unauthenticated")
        for _ in range(3):
            self.assertEqual(self.refused("login", ACCOUNT).code, "unauthenticated")

        self.assertEqual(sorted(len(shard.asked_for) for shard in shards), [0, 3])
        self.assertEqual(self.directory.calls, ["locate"] * 3)

    def test_registrations_are_limited(self) -> None:
        self.home("s1")
        self.shard.answer = lambda request: ok(user="ann")
        abroad = Visitor("192.0.2.7")
        for _ in range(REGISTRATIONS_PER_MINUTE_MAX):
            self.ask("create_account", ACCOUNT, caller=abroad)

        refused = self.refused("create_account", ACCOUNT, caller=abroad)

        self.assertEqual(refused.code, "rate_limited")
        self.assertGreater(refused.details["retry_after"], 0)
        self.ask("create_account", ACCOUNT, caller=Visitor("192.0.2.8"))
        self.ask("create_account", ACCOUNT)

    def test_directory_down(self) -> None:
        self.directory.crash()

        self.assertEqual(self.refused("login", ACCOUNT).code, "unavailable")


class CartTests(Routing):
    """The router checks and prices carts with its catalogue cache."""

    def setUp(self) -> None:
        super().setUp()
        self.balancing.stock()
        self.inventory.asked_for.clear()
        self.shard.answer = lambda request: ok(**CART)

    def add(self, item: str = "A", **fields: Any) -> Any:
        return self.ask(
            "add_to_cart", {"item": item, "quantity": 2}, session="s1.token", **fields
        )

    def test_decorated(self) -> None:
        answer = self.ask("get_cart", session="s1.token")

        self.assertEqual(
            answer,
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

    def test_stale(self) -> None:
        self.shard.answer = lambda request: ok(**CART, stale=request["stale"])

        self.assertIs(
            self.ask("get_cart", session="s1.token", stale=True)["stale"], True
        )

    def test_add_is_one_call(self) -> None:
        self.add()

        self.assertEqual(self.shard.calls, ["add_to_cart"])
        self.assertEqual(self.shard.asked_for[0]["args"], {"item": "A", "quantity": 2})
        self.assertEqual(self.inventory.asked_for, [])

    def test_keys(self) -> None:
        self.add(key="mine")
        self.add()
        self.add()
        keys = [request["key"] for request in self.shard.asked_for]

        self.assertEqual(keys[0], "mine")
        self.assertEqual(len(set(keys)), 3)
        self.assertTrue(all(keys))

    def test_unchecked_item(self) -> None:
        for call in ("add_to_cart", "set_quantity"):
            self.ask(call, {"item": "N", "quantity": 2}, session="s1.token", key="k")
            self.assertEqual(
                self.shard.asked_for[-1]["args"],
                {"item": "N", "quantity": 2, "unchecked": True},
            )
            self.assertEqual(self.shard.asked_for[-1]["key"], "k")
        self.assertEqual(self.inventory.asked_for, [])

    def test_inventory_outage(self) -> None:
        self.inventory.crash()

        self.assertEqual(self.add()["total"], 200)

    def test_remove_needs_no_catalogue(self) -> None:
        self.ask("remove_from_cart", {"item": "N"}, session="s1.token")
        self.ask("set_quantity", {"item": "N", "quantity": 0}, session="s1.token")

        self.assertEqual(self.shard.calls, ["remove_from_cart", "set_quantity"])
        self.assertEqual(self.inventory.asked_for, [])

    def test_checkout_and_orders(self) -> None:
        self.shard.answer = lambda request: ok(**ORDER)

        self.assertEqual(self.ask("checkout", session="s1.token"), ORDER)
        self.assertEqual(
            self.ask("get_order", {"order": "o1"}, session="s1.token"), ORDER
        )
        self.ask("list_orders", {"limit": 5}, session="s1.token")
        keys = [request.get("key") for request in self.shard.asked_for]
        self.assertTrue(keys[0])
        self.assertEqual(keys[1:], [None, None])

    def test_refusals_pass_through(self) -> None:
        for code in ("out_of_stock", "price_changed", "empty_cart", "conflict"):
            self.shard.answer = partial(answer_with, error(code, total=7))
            refused = self.refused("checkout", session="s1.token")
            self.assertEqual((refused.code, refused.details), (code, {"total": 7}))

    def test_cart_that_has_changed(self) -> None:
        self.shard.answer = lambda request: error("cart_changed", cart=CART)

        cart = self.refused("checkout", session="s1.token").details["cart"]

        self.assertEqual(cart, self.ask_for_cart())

    def ask_for_cart(self) -> Any:
        self.shard.answer = lambda request: ok(**CART)
        return self.ask("get_cart", session="s1.token")

    def test_offers(self) -> None:
        self.shard.answer = lambda request: ok(**CART, checkout_takes=["version"])
        offered = []
        for version in (versions.FIRST, versions.NEWEST):
            self.balancing.version = version
            cart = self.ask("get_cart", session="s1.token")
            offered.append(cart.get("checkout_takes"))

        self.assertEqual(offered, [None, ["version"]])
        self.assertNotIn("checkout_takes", self.ask_for_cart())

    def test_shard_outage(self) -> None:
        self.shard.crash()
        started = self.balancing.world.clock.seconds()

        self.assertEqual(
            self.refused("get_cart", session="s1.token").code, "unavailable"
        )
        self.assertLess(self.balancing.world.clock.seconds() - started, 4)
        self.balancing.s2.members[0].answer = lambda request: ok(**CART)
        self.ask("get_cart", session="s2.token")

    @given(st.sampled_from(sorted(CODES)))
    @examples(20)
    def test_only_known_codes(self, code: str) -> None:
        self.shard.answer = lambda request: error(code)

        heard = self.refused("checkout", session="s1.token").code

        self.assertIn(heard, CODES - {"not_leader", "internal"})


class InventoryTests(Routing):
    """Reading, watching and changing the inventory."""

    def test_read_is_the_leaders(self) -> None:
        self.balancing.stock()
        self.inventory.answer = lambda request: ok(revision=9, items=[])

        self.assertEqual(self.ask("get_inventory"), {"revision": 9, "items": []})

    def test_many_reads_at_once(self) -> None:
        self.balancing.stock()
        self.inventory.answer = lambda request: ok(revision=9, items=[])
        request = request_for("get_inventory")
        asking = [self.balancing.router.call(request, Visitor()) for _ in range(100)]
        self.balancing.world.clock.run_for(1.0)

        for answer in asking:
            found: Any = self.successResultOf(answer)
            self.assertEqual(msgspec.json.decode(found)["revision"], 9)
        self.assertLessEqual(self.inventory.calls.count("get_inventory"), 2)

    def test_stale_read_is_the_copys(self) -> None:
        self.balancing.stock(revision=5)
        self.inventory.crash()

        self.assertEqual(
            self.ask("get_inventory", stale=True),
            {"revision": 5, "items": ITEMS, "stale": True},
        )
        self.assertEqual(self.refused("get_inventory").code, "unavailable")

    def test_stale_read_without_a_copy(self) -> None:
        self.inventory.answer = lambda request: ok(revision=1, items=[], stale=True)

        self.assertEqual(self.ask("get_inventory", stale=True)["revision"], 1)

    def changing(self, request: Any) -> Any:
        """Respond to a change or a read as the inventory would."""
        if request["call"] == "get_inventory":
            return ok(revision=6, items=ITEMS)
        return ok(revision=6, user="operator")

    def test_operator_calls(self) -> None:
        self.inventory.answer = self.changing
        for call in sorted(CATALOGUE_CALLS):
            answer = self.ask(call, ARGUMENTS.get(call), session="it.token")
            self.assertEqual(answer, {"revision": 6, "items": ITEMS})
            change, read = self.inventory.asked_for[-2:]
            self.assertEqual(change["call"], call)
            self.assertTrue(change["key"])
            self.assertEqual(read["call"], "get_inventory")

    def test_many_changes_at_once(self) -> None:
        self.inventory.answer = self.changing
        request = request_for("put_item", ARGUMENTS["put_item"], session="it.token")
        asking = [self.balancing.router.call(request, Visitor()) for _ in range(100)]
        self.balancing.world.clock.run_for(1.0)

        for answer in asking:
            self.successResultOf(answer)
        self.assertEqual(self.inventory.calls.count("put_item"), 100)
        self.assertLess(self.inventory.calls.count("get_inventory"), 20)

    def test_change_that_cannot_be_shown(self) -> None:
        """The change was applied, so the error must not claim that nothing was done."""

        def unreadable(request: Any) -> Any:
            if request["call"] == "get_inventory":
                return error("unavailable")
            return ok(revision=6, user="operator")

        self.inventory.answer = unreadable
        put = ARGUMENTS["put_item"]

        self.assertEqual(
            self.refused("put_item", put, session="it.token").code, "timeout"
        )

    def test_watch(self) -> None:
        self.balancing.stock()

        watching = self.ask("watch_inventory", plain=False)

        self.assertIsInstance(watching, Watching)

    def test_watch_before_there_is_a_copy(self) -> None:
        self.assertEqual(self.refused("watch_inventory").code, "unavailable")

    def test_watch_from_ahead(self) -> None:
        self.balancing.stock(revision=5)
        self.inventory.answer = lambda request: ok(revision=9, items=ITEMS[:1])

        self.ask("watch_inventory", {"from_revision": 8}, plain=False)

        self.assertEqual(self.balancing.catalogue.revision, 9)
        self.assertFalse(self.balancing.catalogue.known("B"))
