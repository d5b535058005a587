"""A category can be renamed once no process of 0.8.0 can misread the result."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    OLD_TOTAL,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
    sell,
)
from tests.system.clusters import temporary_cluster
from tests.system.line_clients import ErrorResponse, LineClient

RENAME = {"category": "Men", "to": "Gents"}


def begin_upgrade(cluster):
    """Replace the first host, add a code for a category, and return staff's session."""
    open_old_shop(cluster, BEFORE_V10)
    replace(cluster, 0)
    return as_operator(
        cluster,
        change_item={"item": "A", "category": "Men"},
        put_discount={"code": "HI", "amount": 200, "categories": ["Men"]},
    )


def test_replicas_refuse_until_the_last_host_is_new(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        session = begin_upgrade(cluster)
        with LineClient(cluster.balancers[0]) as line:
            with pytest.raises(ErrorResponse, match="still being upgraded"):
                line.call("rename_category", RENAME, session=session)
            found = {"path": "/categories/Men"}
            with pytest.raises(ErrorResponse, match="not_found"):
                line.call("find_redirect", found)
        sell(cluster, OLD_TOTAL, discount_code="HI")
        replace(cluster, 1)
        replace(cluster, 2)

        as_operator(cluster, rename_category=RENAME)

        sell(cluster, OLD_TOTAL, discount_code="HI")
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


def test_renaming_on_postgresql_shuts_out_an_old_process(tmp_path, server):
    engine = server.database("rolling_renames")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        begin_upgrade(cluster)
        with LineClient(cluster.balancers[1]) as old:
            guest = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=guest)

            as_operator(cluster, rename_category=RENAME)

            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=guest)
        replace(cluster, 1)
        sell(cluster, OLD_TOTAL, discount_code="HI")
        cluster.stop()
