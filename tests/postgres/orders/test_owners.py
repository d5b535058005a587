"""The owners of orders, with two processes on one database."""

from tests.postgres.two_processes import concurrently, outcome
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import ADDRESS, GERMANY

PASSWORD = {"password": "correct horse"}
BUYER = {"address": ADDRESS, "contact": {"email": "kim@example.com"}}
ORDER = {"lines": [{"item": "A", "quantity": 1}], **BUYER}


def shard_of(session):
    return session.partition(".")[0]


class OwnerTests(DatabaseTestCase):
    async def open(self):
        self.addCleanup(until, is_reactor_idle)
        self.processes = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in self.processes:
            self.addCleanup(process.groups.stop)
            await process.open()
        self.shop, self.other = self.processes
        self.guests = {}
        await self.shop.staff("change_settings", expected_version=0, **GERMANY)

    async def sign_up(self, username):
        login = {"username": username, **PASSWORD}
        await self.shop.ask("create_account", None, email="kim@example.com", **login)
        return (await self.shop.ask("login", None, **login))["session"]

    async def buy_as_guest(self, account, *, is_at_home):
        """Place an order on the shard of an account, or on another."""
        for _ in range(64):
            guest = (await self.shop.ask("create_guest", None))["session"]
            if (shard_of(guest) == shard_of(account)) == is_at_home:
                await self.shop.ask("add_to_cart", guest, item="A", quantity=1)
                order = await self.shop.ask("checkout", guest, **BUYER)
                self.guests[order["id"]] = guest
                return order
        raise AssertionError("the shop needs two shards")

    def keep(self, process, session, order):
        link = {"order": order["id"], "access_key": order["access_key"]}
        return process.ask("keep_order", session, **link)

    def join(self, process, username, order):
        login = {"username": username, **PASSWORD}
        return process.ask("login", self.guests[order["id"]], **login)

    def add_to(self, process, order):
        link = {"copied_from": order["id"], "ships_with": order["id"]}
        return process.staff("create_order", **ORDER, **link)

    async def ids(self, session):
        """List an account's orders, one on each page."""
        ids, cursor = [], {}
        while True:
            page = await self.other.ask("list_orders", session, limit=1, **cursor)
            ids += [order["id"] for order in page["orders"]]
            if page["next"] is None:
                return sorted(ids)
            cursor = {"before": page["next"]}

    async def owner(self, order):
        return (await self.other.staff("get_order", order=order["id"]))["user"]

    async def test_neither_an_address_nor_a_reused_name_reveals_an_order(self):
        await self.open()
        kim = await self.sign_up("kim")
        orders = [await self.buy_as_guest(kim, is_at_home=b) for b in (True, False)]
        self.assertEqual(await self.ids(kim), [])
        for order in orders:
            await self.join(self.shop, "kim", order)
        orders.append(await self.shop.staff("create_order", user="kim", **ORDER))
        kept = [await self.buy_as_guest(kim, is_at_home=b) for b in (True, False)]
        for order in kept:
            await self.keep(self.shop, kim, order)
        self.assertEqual(await self.ids(kim), sorted(e["id"] for e in orders + kept))

        await self.shop.ask("change_account", kim, email="k@example.com", **PASSWORD)
        for order in orders:
            staff_or_kim = self.shop.operator if "staff_entry" in order else kim
            done = await self.shop.ask("cancel_order", staff_or_kim, order=order["id"])
            self.assertEqual(done["contact"]["email"], "k@example.com")
        await self.other.ask("delete_account", kim, **PASSWORD)

        self.assertEqual([await self.owner(each) for each in orders], ["~"] * 3)
        for order in kept:
            self.assertEqual(await self.owner(order), order["user"])
        self.assertEqual(await self.ids(await self.sign_up("kim")), [])

    async def test_two_accounts_and_an_addition_race_for_an_order(self):
        await self.open()
        kim, lee = await self.sign_up("kim"), await self.sign_up("lee")
        for is_at_home in (True, False) * 3:
            order = await self.buy_as_guest(kim, is_at_home=is_at_home)
            earlier = await self.add_to(self.shop, order)

            *outcomes, later = await concurrently(
                [
                    outcome(self.join(self.shop, "kim", order)),
                    outcome(self.join(self.other, "lee", order)),
                    self.add_to(self.other, order),
                ]
            )

            self.assertEqual(outcomes, ["ok", "ok"])
            owners = {await self.owner(each) for each in (order, earlier, later)}
            self.assertEqual(len(owners), 1)
        self.assertEqual(len(await self.ids(kim) + await self.ids(lee)), 18)

    async def test_a_join_races_with_the_accounts_deletion(self):
        await self.open()
        for user in "ann", "ben", "cat", "dan":
            session = await self.sign_up(user)
            orders = [await self.buy_as_guest(session, is_at_home=False) for _ in "12"]
            for order in orders:
                await self.shop.staff("cancel_order", order=order["id"])
            await self.join(self.shop, user, orders[0])

            await concurrently(
                [
                    outcome(self.join(self.shop, user, orders[1])),
                    self.other.staff("delete_account", user=user),
                ]
            )

            self.assertEqual(await self.owner(orders[0]), "~")
            self.assertIn(await self.owner(orders[1]), ["~", orders[1]["user"]])

    async def test_an_order_for_an_account_races_with_its_deletion(self):
        await self.open()
        for user in "ann", "ben", "cat", "dan":
            await self.sign_up(user)

            outcomes = await concurrently(
                [
                    outcome(self.shop.staff("create_order", user=user, **ORDER)),
                    outcome(self.other.staff("delete_account", user=user)),
                ]
            )

            self.assertIn(tuple(outcomes), [("ok", "conflict"), ("not_found", "ok")])
