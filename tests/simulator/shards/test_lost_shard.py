"""The usernames of a lost shard, and what becomes of their accounts if it returns."""

from typing import Any

import msgspec

from cartnet.shop.accounts.results import UsernameList
from cartnet.shop.assembly.shard_handlers import ShardHandlers
from cartnet.shop.customers import guest_orders
from cartnet.shop.customers import handlers as release_handlers
from tests.simulator.growing_shop import BALANCERS, GrowingShop, ShopTestCase

OLD, NEW = "the old password", "the new password"
ANN = "ann@example.com"  # The directory has only a hash of such a name.


class LostShardTestCase(ShopTestCase):
    def register_on_s2(self, username: str) -> str:
        self.call("assign", username=username, preferred_shard="s2")
        self.call("create_account", username=username, password=OLD)
        return self.log_in(username, OLD)

    def log_in(self, username: str, password: str) -> str:
        return str(self.call("login", username=username, password=password)["session"])

    def take(self, *usernames: str) -> None:
        for username in usernames:
            account = self.call("create_account", username=username, password=NEW)
            self.assertEqual(account["shard"], "s1")

    def lose(self) -> None:
        self.shop.kill("s2r0")
        self.call("lose_shard", name="s2")

    def reopen(self) -> None:
        self.shop.start("s2r0")
        self.call("open_shard", name="s2")
        self.until_state("open")


class LostShardTests(LostShardTestCase):
    def setUp(self) -> None:
        self.start(GrowingShop())
        self.add()
        self.ann = self.register_on_s2(ANN)

    def buy(self, session: str) -> dict[str, Any]:
        self.call("add_to_cart", session, item="A", quantity=1)
        order: dict[str, Any] = self.call("checkout", session)
        return order

    def released(self) -> list[str]:
        call = self.shop.client("s2").call("list_released_names", {}, resend=True)
        response = self.shop.run_until_complete(call)
        return msgspec.json.decode(response, type=UsernameList).usernames

    def test_preorders_name_the_shard_whose_orders_they_lack(self) -> None:
        def listed() -> tuple[Any, ...]:
            found = self.call("list_preorders", self.operator, item="A")
            return found.get("lost_shards"), found["expected_on_hand"]

        self.call("change_item", self.operator, item="A", preorder_date="2099-01-01")
        self.buy(self.ann)
        lost, on_hand = listed()
        self.assertIsNone(lost)
        self.lose()
        self.assertEqual(listed(), (["s2"], on_hand - 1))
        self.reopen()
        self.assertEqual(listed(), (None, on_hand))

    def test_new_account_inherits_nothing_and_old_orders_are_kept(self) -> None:
        self.patch(guest_orders, "ORDERS_MAX", 2)
        self.patch(release_handlers, "NAMES_PER_PAGE_MAX", 1)
        orders = [self.buy(self.ann) for _ in range(3)]
        abe = self.register_on_s2("abe")
        self.call("put_staff", self.operator, user=ANN, rights=["orders"])
        self.call("put_staff", self.operator, user="abe", rights=["orders"])
        reset = self.call("create_reset", self.operator, user=ANN)["token"]
        self.lose()

        self.take(ANN)
        self.reopen()

        new = self.log_in(ANN, NEW)
        self.assertEqual(self.call("get_rights", new)["rights"], [])
        self.assertEqual(self.call("list_orders", new)["orders"], [])
        self.assertEqual(
            self.call("find_orders", self.operator, user=ANN)["orders"], []
        )
        self.assertEqual(self.error("get_cart", self.ann), "unauthenticated")
        self.assertEqual(
            self.error("reset_password", username=ANN, reset_token=reset, password=OLD),
            "not_found",
        )
        self.assertEqual(self.call("get_rights", abe)["rights"], ["orders"])
        self.assertEqual(self.released(), [ANN])
        found = self.call("find_orders", self.operator, text=ANN)["orders"]
        self.assertEqual([e["id"] for e in found], [e["id"] for e in orders[::-1]])
        (guest,) = {each["user"] for each in found}
        self.assertEqual(guest, f"~{ANN}~1")

        for order in orders:
            self.call(
                "mark_order", self.operator, order=order["id"], delivery="shipped"
            )
        self.call("delete_account", self.operator, user=guest)
        self.assertEqual(self.released(), [])

    def test_look_alike_takes_the_name_and_not_the_rights(self) -> None:
        old = self.register_on_s2("coco")
        self.call("put_staff", self.operator, user="coco", rights=["orders"])
        self.lose()

        self.take("\u0441\u043e\u0441\u043e")
        self.reopen()

        self.assertEqual(self.call("list_staff", self.operator)["staff"], [])
        self.assertEqual(self.error("get_cart", old), "unauthenticated")
        self.assertEqual(self.released(), ["coco"])

    def test_name_can_return_to_its_first_shard(self) -> None:
        self.lose()
        self.take(ANN)
        self.reopen()
        first_shard = self.shop.topology.group("s1").names
        self.shop.kill(*first_shard)
        self.call("lose_shard", name="s1")

        third = {"username": ANN, "password": "a third password"}
        self.assertEqual(self.call("create_account", **third)["shard"], "s2")
        self.shop.start(*first_shard)
        self.until(lambda: self.error("open_shard", name="s1") is None)
        self.until(lambda: self.call("get_shard_map")["shards"][0]["state"] == "open")

        self.assertIsNone(self.error("login", **third))
        for password in (OLD, NEW):
            error = self.error("login", username=ANN, password=password)
            self.assertEqual(error, "unauthenticated")

    def test_each_return_lists_its_own_names(self) -> None:
        self.lose()
        self.take(ANN)
        self.reopen()
        self.lose()
        self.reopen()

        self.assertEqual(self.released(), [])

    def test_balancer_with_an_outdated_map_cannot_use_the_old_account(self) -> None:
        self.call("get_cart", self.ann, "lb2")
        self.shop.world.network.partition(["lb2"], ["lb0", "lb1"])
        self.lose()
        self.take(ANN)
        self.shop.start("s2r0")
        self.until(lambda: self.shop.leader("s2"))

        self.assertEqual(self.error("get_cart", self.ann, "lb2"), "unavailable")
        error = self.error("login", via="lb2", username=ANN, password=OLD)
        self.assertEqual(error, "unavailable")

    def test_shard_with_an_outdated_map_gets_no_old_session(self) -> None:
        """The balancers alone keep customers away from a shard that is returning."""
        network = self.shop.world.network
        self.patch(ShardHandlers, "_hold_customers", lambda *args: None)
        self.shop.restart("s2r0")
        network.partition(["s2r0"], list(BALANCERS))
        self.call("lose_shard", name="s2")
        self.take(ANN)
        network.heal()
        self.shop.kill(*self.shop.topology.inventory.names)  # s2 stays joining.
        self.until(lambda: self.error("open_shard", name="s2") is None)

        self.assertEqual(self.error("get_cart", self.ann), "unavailable")
