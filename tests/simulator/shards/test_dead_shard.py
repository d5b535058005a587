"""The shop while one of its two shards is down, and not declared lost."""

from tests.simulator.growing_shop import BALANCERS, GrowingShop, ShopTestCase

PASSWORD = "a good password"


class DeadShardTests(ShopTestCase):
    def setUp(self) -> None:
        self.start(GrowingShop())
        self.add()
        self.guest, self.order = self.order_on_s2()

    def test_new_users_go_to_the_other_shard_until_it_returns(self) -> None:
        clock = self.shop.world.clock
        self.shop.kill("s2r0")
        began = clock.seconds()

        self.assertEqual(self.new_homes(), {"s1"})
        self.assertLess(clock.seconds() - began, 8, "few of the 24 calls wait")

        self.shop.start("s2r0")
        self.until(lambda: self.new_homes() == {"s1", "s2"})

    def test_unreachable_shard_gets_no_new_users(self) -> None:
        self.shop.world.network.partition(["s2r0"], list(BALANCERS))

        self.assertEqual(self.new_homes(), {"s1"})

    def test_name_stays_on_its_shard(self) -> None:
        ann = {"username": "ann", "password": PASSWORD}
        self.call("create_account", self.guest, keep_orders=True, **ann)
        self.shop.kill("s2r0")

        self.assertEqual(self.error("create_account", **ann), "unavailable")
        self.assertEqual(self.call("locate", username="ann")["shard"], "s2")

    def test_failed_sign_up_does_not_bind_the_name(self) -> None:
        """A guest's orders cannot move, so only the guest's shard would do."""
        ann = {"username": "ann", "password": PASSWORD}
        self.shop.kill("s2r0")

        error = self.error("create_account", self.guest, keep_orders=True, **ann)

        self.assertEqual(error, "unavailable")
        self.assertEqual(self.call("create_account", **ann)["shard"], "s1")

    def test_partial_search(self) -> None:
        def search(**args: object) -> tuple[list[str], object]:
            page = self.call("find_orders", self.operator, partial=True, **args)
            return [each["id"] for each in page["orders"]], page.get("missing_shards")

        self.assertEqual(search(), ([self.order], None))
        self.shop.kill("s1r0", "s1r1")
        self.until(lambda: self.shop.leader("s1") is None)

        self.assertEqual(search(), ([self.order], ["s1"]))
        self.assertEqual(search(status="cancelled"), ([], ["s1"]))
        self.assertEqual(self.error("find_orders", self.operator), "unavailable")

        self.shop.start("s1r0")
        self.until(lambda: search() == ([self.order], None))

        self.shop.kill("s1r0", "s1r2", "s2r0")
        error = self.error("find_orders", self.operator, partial=True)
        self.assertEqual(error, "unavailable")
