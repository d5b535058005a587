"""The cost of reading the ledger is proportional to its rows, even within one day.

The cost is counted in steps on SQLite, and in buffers on PostgreSQL.
"""

from functools import partial

import pytest

from cartnet.shop.books import reports
from cartnet.shop.books.calls import ListDocumentsArgs, SumLedgerArgs
from tests.postgres.orders.query_costs import count_buffers, count_read, count_steps
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.books.bookshop import Bookshop

POSITIONS = (range(1, 2_001), range(2_001, 20_001))


def add_invoices(cursor, positions):
    cursor.execute(
        f"""WITH RECURSIVE copies (n) AS (SELECT {positions[0]} UNION ALL
          SELECT n + 1 FROM copies WHERE n < {positions[-1]})
        INSERT INTO ledger (position, group_id, log_index, part, series, number, day,
          kind, order_id, decimals, taxes, test, lost)
        SELECT n, 's', n, 0, 'R-', 'R-' || n, 20250101, 'invoice', 's-' || n, 2,
          '[{{"rate":"19","net":100,"tax":19}}]', 0, 0 FROM copies"""
    )


def sum_page(cursor, tables):
    return reports.sum_page(tables, SumLedgerArgs(after=cursor))


def list_newest_first(cursor, tables):
    return reports.list_documents(tables, ListDocumentsArgs(before=cursor, limit=200))


def measure(cost_of, tables):
    """Return the costs of all pages of the tax report, and of the journal."""
    totals = []
    for read in (sum_page, list_newest_first):
        page, total = count_read(cost_of, partial(read, None), tables)
        while page.next:
            page, cost = count_read(cost_of, partial(read, page.next), tables)
            total += cost
        totals.append(total)
    return totals


def assert_proportional(small, large):
    for before, after in zip(small, large, strict=True):
        assert 0 < after <= 12 * before


@pytest.mark.standard
def test_on_sqlite():
    shop = Bookshop()

    def grow(positions, tables):
        add_invoices(tables.cursor, positions)
        return measure(count_steps, tables)

    costs = [shop.groups["it"].query(partial(grow, each)) for each in POSITIONS]
    shop.stop()
    assert_proportional(*costs)


class TaxReportCostTests(TwoProcessTestCase):
    async def test_on_postgresql(self):
        await self.open()
        cursor, costs = self.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = it")
        for positions in POSITIONS:
            add_invoices(cursor, positions)
            cursor.execute("ANALYZE ledger")
            costs.append(await self.inventory.read(partial(measure, count_buffers)))
        assert_proportional(*costs)
