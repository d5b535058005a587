"""Swaps and invoice orders have the same results in the table on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.order_table.table import CASES, check_result

SWAPS = {"swapping", "swapped", "swapped for bulky goods"}
WITH_SWAPS = [case for case in CASES if SWAPS & set(case)]
ON_INVOICE = [case for case in CASES if case[1:] == ("on invoice", "transfer")]


@pytest.mark.parametrize(("step", "kind", "way"), sorted({*WITH_SWAPS, *ON_INVOICE}))
def test_result(engine, step, kind, way):
    with markets_on(engine):
        check_result(step, kind, way)
