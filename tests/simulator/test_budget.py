"""Counts the work of orders and pages, and fails if it exceeds ``budget.txt``.

The network and the disks take no simulated time here. An operation is therefore over
before any timer fires, and heartbeats, scans and flushes are not counted.
"""

import os
from functools import partial
from pathlib import Path

import pytest

from cartnet.web.monitoring.observer import ClusterObserver
from tests.simulator.metered_shop import COLUMNS, ITEMS, MeteredShop

BUDGET = Path(__file__).with_name("budget.txt")
HEADER = """\
# The most work that each operation may take, on three groups of three replicas.
# Messages and SQL statements are those of all replicas, until the operation is over.
# Log entries and rows are counted once for each group.
"""


def measure_all(shop: MeteredShop) -> dict[str, list[int]]:
    """Take the least of three runs, because a timer can be due at the same instant."""

    def least(operations, **options) -> list[int]:
        runs = [shop.measure(each, **options) for each in operations]
        return [min(column) for column in zip(*runs, strict=True)]

    items = [partial(shop.view, f"/items/{item}") for item in ITEMS]
    searches = [partial(shop.view, f"/search?q={item}") for item in ITEMS]
    counts = {
        "an order of three items": least([partial(shop.order, shop.shoppers[:1])] * 3),
        "eight such orders at once": least([partial(shop.order, shop.shoppers)] * 3),
        "a new guest's first add": least([shop.add_as_new_guest] * 3),
        "an item page, uncached": least(items),
        "an item page, cached": least(items, warm=True),
        "a search page, uncached": least(searches),
        "a search page, cached": least(searches, warm=True),
    }
    shop.add_tax_and_shipping()
    return counts | {"a stranger's purchase": least([shop.buy_as_stranger] * 3)}


def format_budget(counts: dict[str, list[int]]) -> str:
    rows = {"#": COLUMNS, **counts}
    return HEADER + "".join(
        f"{name:26}" + "".join(f"{cell:>16}" for cell in cells) + "\n"
        for name, cells in rows.items()
    )


def parse_budget(text: str) -> dict[str, list[int]]:
    lines = [line for line in text.splitlines() if not line.startswith("#")]
    rows = [line.rsplit(maxsplit=len(COLUMNS)) for line in lines]
    return {name: list(map(int, cells)) for name, *cells in rows}


@pytest.mark.standard
def test_work_stays_within_the_budget(tmp_path, monkeypatch):
    # The operator's view polls the admin ports, which simulated replicas do not have.
    monkeypatch.setattr(ClusterObserver, "start", lambda self: None)
    shop = MeteredShop(tmp_path)
    counts = measure_all(shop)
    shop.stop()

    if os.environ.get("CARTNET_REWRITE") == "1":
        BUDGET.write_text(format_budget(counts), encoding="utf-8")
    budget = parse_budget(BUDGET.read_text(encoding="utf-8"))
    assert budget.keys() == counts.keys()
    excess = [
        f"{name}: {count} {column} instead of {limit}"
        for name in counts
        for column, count, limit in zip(
            COLUMNS, counts[name], budget[name], strict=True
        )
        if count > limit
    ]
    assert not excess, (
        "The work has grown:\n" + "\n".join(excess) + "\nIf that is intended, run this "
        f"test with CARTNET_REWRITE=1, and commit {BUDGET.name} with the reason."
    )
