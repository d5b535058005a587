"""The overview works beside 0.9.0, and the takings include that release's sales."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V11
from tests.released.rolling_shop import OPERATOR, as_operator, open_old_shop, replace
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

SALE = {
    "lines": [{"item": "A", "quantity": 1, "price": 500}],
    "paid": {"by": "cash"},
    "handed_over": True,
    "expected_total": 525,
}


def test_takings_wait_for_the_last_host(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        open_old_shop(cluster, BEFORE_V11)
        session = as_operator(cluster, create_order=SALE)
        replace(cluster, 0)
        with RetryingClient("", cluster.balancers[:1]) as staff:
            assert staff.call("get_overview", session=session)["sales"]
            with (
                LineClient(cluster.balancers[0]) as line,
                pytest.raises(ErrorResponse, match="still being upgraded"),
            ):
                line.call("get_takings", {}, session=session)
            replace(cluster, 1)
            replace(cluster, 2)

            [cash] = staff.call("get_takings", session=session)["methods"]
        assert (cash["method"], cash["received"]) == ("cash", 525)
