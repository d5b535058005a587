"""Sales, local tax and rules for codes arrive as hosts are replaced one by one."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    GROUND,
    OLD_TOTAL,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
    sell,
)
from tests.system.clusters import temporary_cluster
from tests.system.line_clients import ErrorResponse, LineClient

LOCAL_RATE = {"country": "US", "region": "OH", "postcodes": ["43215"], "rate": "8"}
NEW_FEATURES = {
    "change_item": {"item": "A", "extra_categories": ["Gifts"]},
    "put_sale": {"sale": "Weekend", "percent": "20", "categories": ["Gifts"]},
    "put_discount": {"code": "HALF", "percent": "50", "items": ["A"]},
    "put_webhook": {"url": "http://localhost:1/", "paused": True},
    "stage_tax_rates": {"batch": "ohio", "rates": [LOCAL_RATE]},
    "switch_tax_table": {"batch": "ohio", "rows": 1},
    "change_settings": {
        "expected_version": 1,
        "shipping_methods": [{**GROUND, "excluded_regions": ["US-HI"]}],
    },
}
NEW_TOTAL = 1296
"""The item for 4.00 after the sale and the code, and the shipping, plus 8 %."""


def test_replicas_refuse_the_features_until_the_last_host_is_new(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        open_old_shop(cluster)
        replace(cluster, 0)
        # A new replica that recorded the earlier price would differ from the old ones.
        session = as_operator(cluster, change_item={"item": "A", "price": 1000})
        sell(cluster, OLD_TOTAL)
        replace(cluster, 1)
        with LineClient(cluster.balancers[0]) as line:
            for name, args in NEW_FEATURES.items():
                with pytest.raises(ErrorResponse, match="unavailable"):
                    line.call(name, args, session=session)
        sell(cluster, OLD_TOTAL)
        replace(cluster, 2)

        as_operator(cluster, **NEW_FEATURES)

        sell(cluster, NEW_TOTAL, discount_code="HALF")
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_an_old_process_on_postgresql_cannot_charge_the_old_total(tmp_path, server):
    engine = server.database("rolling_sales")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        open_old_shop(cluster)
        replace(cluster, 0)
        as_operator(cluster, change_item={"item": "A", "price": 1000})
        sell(cluster, OLD_TOTAL)
        with LineClient(cluster.balancers[1]) as old:
            session = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=session)

            as_operator(cluster, **NEW_FEATURES)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=session)
        replace(cluster, 1)
        sell(cluster, NEW_TOTAL, discount_code="HALF")
        cluster.stop()


SALE = {"sale": "Weekend", "percent": "50"}
REPAIRED_SALE = {**SALE, "excluded_items": ["A"]}


def begin_sale(cluster):
    """Halve a price of 20.00, and hide the item for a moment on the first new host."""
    open_old_shop(cluster, BEFORE_V10)
    as_operator(cluster, change_item={"item": "A", "price": 2000}, put_sale=SALE)
    replace(cluster, 0)
    for hidden in (True, False):
        session = as_operator(cluster, change_item={"item": "A", "hidden": hidden})
    return session


def test_replicas_refuse_an_exclusion_until_the_last_host_is_new(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        session = begin_sale(cluster)
        replace(cluster, 1)
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="unavailable"),
        ):
            line.call("put_sale", REPAIRED_SALE, session=session)
        sell(cluster, OLD_TOTAL)
        replace(cluster, 2)

        as_operator(cluster, put_sale=REPAIRED_SALE)

        sell(cluster, OLD_TOTAL + 1050)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_an_old_process_on_postgresql_cannot_ignore_an_exclusion(tmp_path, server):
    engine = server.database("rolling_exclusions")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        session = begin_sale(cluster)
        with LineClient(cluster.balancers[1]) as old:
            # It can still read and extend the history that the new process wrote.
            old.call("change_item", {"item": "A", "category": "Gifts"}, session=session)
            sell(cluster, OLD_TOTAL)
            guest = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=guest)

            as_operator(cluster, put_sale=REPAIRED_SALE)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=guest)
        replace(cluster, 1)
        sell(cluster, OLD_TOTAL + 1050)
        cluster.stop()
