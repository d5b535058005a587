"""The check of the events of orders."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from cartnet.verification.simulator.checks.order_history import check_ends
from cartnet.verification.simulator.checks.order_model import (
    Bought,
    EventBook,
    OrderBook,
    OrdersBook,
)
from cartnet.verification.workload.findings import Incorrect, Tally


def test_cancelled_after_an_upgrade():
    """Only an order from before the upgrade may have a cancellation as first event."""
    orders = OrdersBook()
    orders.begin("old", OrderBook("ann", None, [("A", 1)]))
    orders.finish("old", Bought(1, [("A", 1, 1)]), None, 0, told=False)
    cancelled = EventBook("old", 1, "cancelled", None, None, "cancelled", None, None)
    orders.events.append(cancelled)
    check_ends(SimpleNamespace(orders=orders), Tally())

    orders.events.append(cancelled._replace(order="new"))
    with pytest.raises(Incorrect):
        check_ends(SimpleNamespace(orders=orders), Tally())
