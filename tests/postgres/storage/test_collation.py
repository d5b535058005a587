"""Text is compared as SQLite compares it, whatever the database's collation is."""

from functools import partial

import pytest
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.postgres.dialect import translate
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.notifications.commands import UpdateSubscriber
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.postgres.server import Server
from tests.postgres.shop import DatabaseShop

NAMES = ["a-2", "B-1", "a_1", "Z", "b.1", "ab", "a1", "10", "z-9"]
"""Every language sorts these differently from their bytes."""


class CollationTests(TestCase):
    """These use a Turkish database, where even the lower case of ``I`` differs."""

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, request: pytest.FixtureRequest) -> None:
        if not server.has_icu:
            pytest.skip("this PostgreSQL has no ICU collations for databases")
        turkish = "TEMPLATE template0 ICU_LOCALE 'tr-TR'"
        self.engine = server.database(request.node.name, turkish)

    async def shop(self) -> DatabaseShop:
        shop = DatabaseShop(self.engine, Terms(payment_seconds=3_600))
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    async def test_pages_list_each_item_once(self) -> None:
        inventory = (await self.shop()).groups["it"]
        for name in NAMES:
            await inventory.propose(PutItem(None, None, name, name, 1, 1))
        expected = sorted([*NAMES, "A", "B", "C"])
        listed: list[str] = []
        after = None
        for _ in expected:
            query = partial(catalogue.list_page, after=after, length_max=250)
            page = await inventory.read(query)
            listed += [item.id for item in page.items]
            after = page.next
            if after is None:
                break
        self.assertEqual(listed, expected)

    async def test_names_are_listed_in_byte_order(self) -> None:
        inventory = (await self.shop()).groups["it"]
        for name in NAMES:
            await inventory.propose(UpdateSubscriber(name, 0))
        found = await inventory.read(all_subscribers)
        self.assertEqual([each.name for each in found], sorted(NAMES))

    async def test_search_ignores_the_case_of_ascii_letters(self) -> None:
        shop = await self.shop()
        shard = shop.groups["s1"]
        order = await (await shop.new_customer()).order()
        await shard.propose(
            ConfirmPayment(None, None, order.id, order.total, "INV-7", by="operator")
        )
        wanted = OrderFilter(text="inv-7")
        found = await shard.read(partial(finder.find, criteria=wanted, now=0))
        self.assertEqual([each.id for each in found.orders], [order.id])


@pytest.mark.parametrize(
    ("written", "sent"),
    [
        (
            "item >= ? AND ? < i.name",
            'item COLLATE "C" >= $1 AND $2 < i.name COLLATE "C"',
        ),
        ("item BETWEEN ? AND ?", 'item COLLATE "C" BETWEEN $1 AND $2'),
        ("MAX(username), MAX(number)", 'MAX(username COLLATE "C"), MAX(number)'),
        ("found_by NOT LIKE ?", 'found_by COLLATE "C" NOT ILIKE $1'),
        ("(contact LIKE '%Ä%')", """(contact COLLATE "C" LIKE '%Ä%')"""),
        ("(contact LIKE '%Äb%')", """(contact COLLATE "C" ILIKE '%Äb%')"""),
        (
            "(ORDER BY ends_at DESC, s.token DESC LIMIT 1) AND name = ?",
            '(ORDER BY ends_at DESC, s.token COLLATE "C" DESC LIMIT 1) AND name = $1',
        ),
        # These need no collation, and would lose their indexes with one.
        ("item = ? AND name <> ?", "item = $1 AND name <> $2"),
    ],
)
def test_collation_is_added_only_where_order_or_case_matters(
    written: str, sent: str
) -> None:
    assert translate(written, "it").decode() == sent
