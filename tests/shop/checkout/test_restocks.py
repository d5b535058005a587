"""Tests that the inventory never restocks more than an order took."""

import pytest

from cartnet.shop.checkout.commands import RequestedLine, Restock
from cartnet.shop.orders.rules import parse_log_index
from tests.shop.sales import STOCK, Sales

WHOLE = None


@pytest.mark.parametrize(
    ("first", "second", "restocked"),
    [
        (WHOLE, ("book", 1), 2),
        (("book", 1), WHOLE, 1),
        (("book", 1), ("book", 2), 1),
        (("book", 1), ("mug", 1), 1),
    ],
)
def test_request_from_an_outdated_shard_is_refused(first, second, restocked):
    sales = Sales()
    index = parse_log_index(sales.buy({"book": 2}).id)

    def restock(refund, line):
        part = () if line is WHOLE else (refund, (RequestedLine(*line),))
        return sales.inventory.do(Restock("feed", index, *part))

    restock(1, first)

    assert restock(2, second).code == "conflict"
    assert (sales.stock("book"), sales.stock("mug")) == (STOCK - 2 + restocked, STOCK)
