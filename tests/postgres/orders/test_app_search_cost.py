"""An app's search that finds nothing reads little more than the table of orders."""

from cartnet.shop.orders.search import conditions
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.pricing.results import Choice
from tests.postgres.orders.query_costs import copy_order, count_buffers
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)

TEXT = "nowhere-1"


def measure(tables):
    def cost(condition, values):
        query = f"SELECT log_index FROM orders WHERE {condition}"
        return count_buffers(tables.cursor, query, values)

    tests, values = conditions.sql_conditions(tables, OrderFilter(text=TEXT))
    return cost(" AND ".join(tests), values), cost(*conditions.with_part(TEXT))


class AppSearchCostTests(TwoProcessTestCase):
    async def test_no_subquery_runs_for_an_indexed_order(self):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        await check_out((await self.shoppers(1))[0], Choice("DE"))
        cursor = self.connect(autocommit=True).cursor()
        cursor.execute("SET search_path = s1; UPDATE orders SET lookup_revision = 99")
        copy_order(cursor, range(1, 5_000))
        cursor.execute("ANALYZE")

        app_search, part_of_name = await self.shard.read(measure)

        self.assertLessEqual(app_search, 2 * part_of_name)
