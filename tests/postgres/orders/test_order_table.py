"""The table of kinds and steps has the same results for swaps on PostgreSQL."""

from __future__ import annotations

import pytest

from tests.postgres.market import markets_on
from tests.shop.order_table.table import CASES, check_result

WITH_SWAPS = [case for case in CASES if {"swapping", "swapped"} & set(case)]


@pytest.mark.parametrize(("step", "kind", "way"), WITH_SWAPS)
def test_result(engine, step, kind, way):
    with markets_on(engine):
        check_result(step, kind, way)
