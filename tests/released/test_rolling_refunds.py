"""A refund's retry finds its key, although 0.8.0 does not know the caller's kind."""

from __future__ import annotations

from tests.released import BEFORE_V10
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
)
from tests.system.clusters import temporary_cluster
from tests.system.line_clients import LineClient


def test_either_release_may_handle_the_retry_on_postgresql(tmp_path, server):
    engine = server.database("rolling_refunds")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        open_old_shop(cluster, BEFORE_V10)
        replace(cluster, 0)
        operator, (first, second) = as_operator(cluster), cluster.balancers
        with LineClient(first) as new, LineClient(second) as old:
            erp = {"name": "erp", "rights": ["orders", "payments"]}
            token = new.call("create_token", erp, session=operator)["token"]
            guest = new.call("create_guest", {})["session"]
            new.call("add_to_cart", {"item": "A", "quantity": 1}, session=guest)
            order = new.call("checkout", CHECKOUT, session=guest)
            payment = {"order": order["id"], "amount": order["total"]}
            new.call("confirm_payment", payment | {"reference": "1"}, session=token)
            for amount, line in (1, new), (1, old), (2, old), (2, new):
                args = {"order": order["id"], "amount": amount}
                result = line.call("refund_order", args, session=token, key=f"{amount}")
        assert [each["amount"] for each in result["refunds"]] == [1, 2]
        cluster.stop()
