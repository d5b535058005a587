"""Adding and losing a shard, with real replicas whose configurations differ."""

import msgspec
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.config.configuration import parse
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.server.clients import group_clients
from cartnet.shop.shards import follower
from cartnet.shop.shards.clients import ShardClients
from tests.simulator.growing_shop import (
    ADDRESS,
    BALANCERS,
    NEW,
    OLD,
    GrowingShop,
    ShopTestCase,
)


class JoiningTests(ShopTestCase):
    def setUp(self) -> None:
        self.start(GrowingShop())

    def test_shard_gets_no_users_until_it_responds(self) -> None:
        """A mistyped address can be corrected."""
        self.call("add_shard", name="s2", addresses=["10.0.3.9:5005"])
        self.shop.run_for(3)
        self.assertEqual((self.new_homes(), self.found()), ({"s1"}, []))

        self.add()
        self.assertEqual(self.new_homes(), {"s1", "s2"})
        minimum = self.shop.replicas["s2r0"].versions().minimum
        self.assertEqual(minimum, versions.OLDEST_SERVED)

        self.call("close_shard", name="s1")
        self.assertEqual(self.new_homes(), {"s2"})

    def test_staff_order_is_not_repeated_on_the_new_shard(self) -> None:
        args = {
            "lines": [{"item": "A", "quantity": 1, "price": 0}],
            "handed_over": True,
        }

        def enter(key: str) -> str:
            response = self.client.call(
                "create_order", args, session=self.operator, key=key, resend=True
            )
            return str(
                msgspec.json.decode(self.shop.run_until_complete(response))["id"]
            )

        first = enter("k")
        self.add()
        self.call("close_shard", name="s1")

        self.assertEqual(enter("k"), first)
        second = enter("other")
        self.assertCountEqual(self.found(), [first, second])
        self.assertNotEqual(first.rpartition("-")[0], second.rpartition("-")[0])

    def test_console_without_balancers_uses_its_configuration(self) -> None:
        """Only the first guest waits for the map, and only briefly."""
        shop, configuration = self.shop, parse(OLD, "simulated")
        shop.kill(*BALANCERS)
        environment, topology = shop.environment("console"), configuration.topology
        clients = group_clients(configuration, environment, "console")
        shard_map = follower.ShardMap(
            MembershipView(topology), clients, environment.clock, Logger(), "simulated"
        )
        shards = ShardClients(topology, clients, shard_map)

        for seconds in (1.5, 0):
            deadline = environment.clock.seconds() + 10
            names = Deferred.fromCoroutine(shards.open_names(deadline))
            shop.run_for(seconds)
            self.assertEqual(self.successResultOf(names), ("s1",))

    def test_shard_with_unknown_accounts_does_not_open(self) -> None:
        self.add()
        self.assertIn("s2", self.new_homes())
        self.shop.restart(*self.shop.first, wiped=True)
        self.until(
            lambda: self.error("add_shard", name="s2", addresses=[ADDRESS]) is None
        )

        self.until(lambda: "shop does not know" in "".join(self.shop.logs.lines))
        self.assertEqual(self.row()["state"], "joining")
        self.shop.restart("s2r0", wiped=True)
        self.until_state("open")

    def test_invalid_additions(self) -> None:
        for name, addresses, code in [
            ("it", [ADDRESS], "bad_request"),
            ("s2", ["nowhere"], "bad_request"),
            ("s2", ["-"], "bad_request"),
            ("s2", [ADDRESS, ADDRESS], "conflict"),
            ("s2", ["10.0.2.1:7105"], "conflict"),
            ("s1", [ADDRESS], "conflict"),
        ]:
            error = self.error("add_shard", name=name, addresses=addresses)
            self.assertEqual(error, code, addresses)
        self.assertEqual(self.error("get_cart", "s2.made-up"), "unauthenticated")

    def test_rolling_restart_with_a_new_section(self) -> None:
        """The polling of the map does not keep lb0 from regaining its leadership."""
        self.until(lambda: self.call("get_shard_map")["shards"])
        self.shop.edit(NEW, "lb0")
        self.shop.restart("lb0")
        self.until_state("joining")
        error = self.error("add_shard", name="s2", addresses=["10.0.3.9:5005"])
        self.assertEqual(error, "conflict")
        self.assertEqual(self.new_homes(), {"s1"})

        self.shop.start("s2r0")
        self.until_state("open")
        session, order = self.order_on_s2()

        self.assertIsNone(self.error("get_cart", session, "lb2"))
        self.assertEqual(self.found("lb1"), [order])
        self.until(lambda: self.feed("lb2"))
        self.assertEqual(self.feed("lb2"), [order])

    def test_balancer_that_missed_the_addition_gives_no_wrong_answer(self) -> None:
        self.shop.run_for(2)
        self.shop.world.network.partition(["lb2"], ["lb0", "lb1"])
        self.add()
        session, order = self.order_on_s2()

        self.assertEqual(self.error("get_cart", session, "lb2"), "unavailable")
        self.assertEqual(self.error("find_orders", self.operator, "lb2"), "unavailable")
        error = self.error("get_order", self.operator, "lb2", order=order)
        self.assertEqual(error, "unavailable")
        self.assertIsNone(self.feed("lb2"))


class AddedShardTests(ShopTestCase):
    """The shard s2 has an order, and no balancer's configuration names it."""

    def setUp(self) -> None:
        self.start(GrowingShop())
        self.add()
        self.session, self.order = self.order_on_s2()
        self.until(lambda: self.feed() == [self.order])

    def assert_served(self, via: str = "") -> None:
        self.until(lambda: self.error("get_cart", self.session, via) is None)
        self.assertEqual([self.found(via), self.feed(via)], [[self.order]] * 2)

    def test_start_while_the_directory_has_no_majority(self) -> None:
        self.shop.kill(*BALANCERS)
        self.shop.start("lb2")

        self.assert_served("lb2")
        self.assertIsNone(self.error("create_guest", via="lb2"))

    def test_feed_waits_until_the_shard_is_declared_lost(self) -> None:
        self.assertEqual(self.error("lose_shard", name="s2"), "conflict")
        self.shop.kill("s2r0")
        self.assertIsNone(self.feed())

        self.call("lose_shard", name="s2")
        self.assertEqual(self.error("open_shard", name="s2"), "conflict")
        self.assertEqual((self.feed(), self.found()), ([None], []))
        self.assertEqual(self.error("get_cart", self.session), "unauthenticated")
        self.assertEqual(self.new_homes(), {"s1"})

        self.shop.start("s2r0")
        self.call("open_shard", name="s2")
        self.assertNotEqual(self.feed("lb2"), [None])
        self.assert_served()

    def test_shard_without_a_majority_is_not_lost(self) -> None:
        shop = self.shop
        member = shop.add_host("s2")
        shop.start(member.name)
        args = {"name": member.name, "address": member.address}
        shop.run_until_complete(
            shop.client("s2").call("add_replica", args, resend=False)
        )
        self.until(lambda: (r := shop.replicas["s2r0"].raft) and len(r.voters) == 2)
        shop.kill(member.name)
        self.until(lambda: shop.leader("s2") is None)

        self.assertEqual(self.error("lose_shard", name="s2"), "conflict")
        shop.kill("s2r0")
        self.assertIsNone(self.error("lose_shard", name="s2"))

    def test_wiped_shard_has_null_events(self) -> None:
        old_id = self.row()["group_id"]
        self.shop.restart("s2r0", wiped=True)

        self.until(lambda: self.feed() == [None])
        self.until(lambda: self.row()["group_id"] != old_id)
        _, order = self.order_on_s2()
        self.until(lambda: self.feed() == [None, order])

    def wipe_directory(self) -> None:
        self.patch(follower, "print_line", lambda line: None)
        self.shop.restart(*BALANCERS, wiped=True)
        self.until(lambda: "lacks [shard:s2]" in "".join(self.shop.logs.lines))
        self.assertIsNone(self.feed())
        self.assertEqual(self.error("get_cart", self.session), "unavailable")

    def test_wiped_directory_gets_the_shard_back(self) -> None:
        self.wipe_directory()
        self.call("add_shard", name="s2", addresses=[ADDRESS])
        self.assert_served()

    def test_map_is_not_started_from_an_incomplete_configuration(self) -> None:
        self.wipe_directory()
        self.assertEqual(self.call("get_shard_map")["shards"], [])

        self.shop.edit(NEW, *BALANCERS)
        self.shop.restart(*BALANCERS)
        self.until(lambda: self.row()["state"])
        self.assertEqual(self.row()["state"], "open")

    def test_missing_shard_can_be_declared_lost(self) -> None:
        self.wipe_directory()
        self.call("lose_shard", name="s2")
        self.assertEqual(self.feed(), [None])

    def test_map_follows_replaced_members(self) -> None:
        shop = self.shop
        member = shop.add_host("s2")
        shop.start(member.name)

        def change(call: str, **args: str) -> bool:
            request = shop.client("s2").call(call, args, resend=False)
            return bool(shop.run_until_complete(request))

        change("add_replica", name=member.name, address=member.address)
        self.until(lambda: (r := shop.replicas["s2r0"].raft) and len(r.voters) == 2)
        shop.run_for(1)
        change("remove_replica", name="s2r0")
        self.until(lambda: self.row()["addresses"] == f"- {member.address}")
        shop.kill("s2r0")
        shop.restart(*BALANCERS)

        self.assert_served()
