"""The check of the events of orders."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from cartnet.verification.simulator.checks.order_history import check_transitions
from cartnet.verification.simulator.checks.order_model import (
    OrderEventModel,
    OrderModel,
    Purchase,
    ShardOrdersModel,
)
from cartnet.verification.workload.findings import GuaranteeViolation, Tally


def test_cancelled_after_an_upgrade():
    """Only an order from before the upgrade may have a cancellation as first event."""
    orders = ShardOrdersModel()
    orders.begin("old", OrderModel("ann", None, [("A", 1)]))
    orders.finish("old", Purchase(1, [("A", 1, 1)]), None, 0, has_events=False)
    cancelled = OrderEventModel(
        "old", 1, "cancelled", None, None, "cancelled", None, None, swaps=0
    )
    orders.events.append(cancelled)
    check_transitions(SimpleNamespace(orders=orders), Tally())

    orders.events.append(cancelled._replace(order="new"))
    with pytest.raises(GuaranteeViolation):
        check_transitions(SimpleNamespace(orders=orders), Tally())
