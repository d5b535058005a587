"""Finding orders and exporting and erasing a guest's data on PostgreSQL."""

from typing import Any

from cartnet.base import versions
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY


class OrderSearchTests(DatabaseTestCase):
    def setUp(self) -> None:
        self.addCleanup(until, is_reactor_idle)

    async def start(self) -> Process:
        shop = Process(self.engine, self.folder, [])
        self.addCleanup(shop.groups.stop)
        await shop.open()
        return shop

    async def test_find_export_and_erase(self) -> None:
        shop = await self.start()
        settings = {**GERMANY, "payment_methods": [{"id": "on_delivery"}]}
        await shop.staff("change_settings", expected_version=0, **settings)
        await shop.staff("put_item", item="A", name="Mug", price=1990, stock=100)
        owed, paid = await shop.buy(), await shop.pay(await shop.buy())
        for order in (paid, owed):
            mark = {"delivery": "shipped", "internal_note": "Ada rang"}
            await shop.staff("mark_order", order=order["id"], **mark)
            await shop.documents(order)

        async def found(**filters: Any) -> list[str]:
            page = await shop.staff("find_orders", **filters)
            return [each["id"] for each in page["orders"]]

        self.assertEqual(await found(owed_on_delivery=True), [owed["id"]])
        for text in ("inv-1", f"Order {paid['number']}"):
            self.assertEqual(await found(text=text), [paid["id"]])
        export = await shop.staff("export_guest", email="ada@example.com")
        self.assertEqual((len(export["documents"]), export["next"]), (2, None))

        keys = "TABLE s1.remembered_keys UNION TABLE s2.remembered_keys"
        self.assertIn("Ada rang", str(self.connect().execute(keys).fetchall()))
        await shop.pay(owed)
        await shop.staff("erase_guest", email="ada@example.com")
        self.assertNotIn("Ada rang", str(self.connect().execute(keys).fetchall()))

    async def test_upgrade_indexes_order_numbers(self) -> None:
        await self.start()
        database = self.connect()
        database.execute("DROP INDEX s1.orders_by_number")
        database.execute("UPDATE s1.machine SET version = %s", (versions.V8,))

        await self.start()

        (index,) = database.execute("SELECT to_regclass('s1.orders_by_number')")
        self.assertEqual(index, ("s1.orders_by_number",))
