"""The order search finds the same spellings on PostgreSQL as on SQLite."""

from functools import partial

from cartnet.shop.orders import contacts
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.order_index.callers import CALLERS, FOUND
from tests.shop.order_index.history import add_orders


class SearchWordsTests(TwoProcessTestCase):
    async def test_words_match_in_any_order_and_spelling(self):
        await self.open()
        sql = self.connect(autocommit=True).execute
        sql("SET search_path = s1")
        for statement in add_orders(1, len(CALLERS)):
            sql(statement)
        for number, contact in enumerate(CALLERS, 1):
            sql(
                "UPDATE orders SET contact = %s, found_by = %s WHERE number = %s",
                (contacts.encode(contact), contacts.search_text(contact), number),
            )

        for text, positions in FOUND.items():
            find = partial(finder.find, criteria=OrderFilter(text=text), now=0)
            page = await self.shard.read(find)
            found = sorted(order.number - 1 for order in page.orders)
            self.assertEqual(found, positions, text)
