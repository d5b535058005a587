"""Queries read the fields of stored JSON on both engines, however it is laid out."""

import json
from functools import partial

import pytest

from cartnet.shop.buyers.calls import BuyerOrdersArgs
from cartnet.shop.buyers.queries import list_orders
from cartnet.shop.order_lists.calls import OrderKeysArgs
from cartnet.shop.order_lists.queries import list_keys
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.search.finder import find_rows
from cartnet.shop.overview.queries import count_orders, sum_sales
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.log_fixture import shard

ORDERS = {
    1: (None, "on_delivery", "post"),
    2: (None, "on_delivery", "Post"),  # Only this one has a payment.
    3: ("unpaid", "bank_transfer", "handed over"),
    4: ("unpaid", "stripe", "bank_transfer"),
    5: (None, "outside", "on_delivery"),
    6: (None, None, "123"),
    7: (None, None, None),
    8: (None, None, None),  # This one has no breakdown.
}
"""By its number, each order's status, payment method and shipping method."""

EXPECTED = {
    "owed on delivery": [1],
    "count of owed": 1,
    "shipping": [[1], [2], [3], [6], []],
    "on hold": [3],
    "spent": [2, 6, 7, 8],
    "sales": 2**2 + 2**6 + 2**7 + 2**8,
    "document": [[1], []],
}

compact = partial(json.dumps, separators=(",", ":"))


def reordered(value):
    return compact(
        json.loads(compact(value), object_pairs_hook=lambda pairs: dict(pairs[::-1]))
    )


def with_seller(name):
    return lambda value: compact({"seller": {"name": name}, **value})


ENCODERS = {
    "compact": compact,
    "reordered": reordered,
    "spaced": json.dumps,
    "nulls": lambda value: compact({"payment_method": None, **value}),
    "nul": with_seller("a\0b"),
    "surrogates": with_seller("\ud800 \udc00"),
    "backslashes": with_seller("C:\\users \\u0000 \\\0 \\"),
}


def statements(encode):
    """Yield the SQL that replaces a shard's orders, with its parameters."""
    for table in ("documents", "payments", "holds", "orders"):
        yield f"DELETE FROM {table}", ()
    for n, (status, payment, shipping) in ORDERS.items():
        breakdown = {"lines": [[2**n]], "discount_code": "post"}
        if shipping:
            breakdown["shipping_method"] = {"id": shipping, "name": "Van", "price": 0}
        if payment:
            breakdown["payment_method"] = {"id": payment, "name": "Money"}
        yield (
            "INSERT INTO orders (log_index, number, placed_at, order_id, total, status,"
            " breakdown, username, contact, buyer_email, decimals)"
            " VALUES (?, ?, ?, ?, ?, ?, ?, 'ada', '{}', 'ada@example.org', 2)",
            (n, n, n, f"feed-{n}", 2**n, status, None if n == 8 else encode(breakdown)),
        )
    yield "INSERT INTO holds (log_index, ends_at) VALUES (3, 99), (4, 99)", ()
    yield (
        "INSERT INTO payments (log_index, reference, amount, event, due)"
        " VALUES (2, 'cash', 4, 1, 0)",
        (),
    )
    yield (
        "INSERT INTO documents (log_index, part, order_index, written_by_change,"
        " content) VALUES (9, 0, 1, 0, ?)",
        (compact({"number": "INV-70", "note": "INV-7"}),),
    )


def run_queries(tables):
    def find(**filters):
        return [row.number for row in find_rows(tables, OrderFilter(**filters))[0]]

    methods = "post", "Post", "handed over", "123", "Van"
    on_hold = list_keys(tables, OrderKeysArgs(("on-hold",), count=10)).keys
    bought = list_orders(tables, BuyerOrdersArgs(("ada@example.org",))).orders
    return {
        "owed on delivery": find(owed_on_delivery=True),
        "count of owed": count_orders(tables).owed_on_delivery,
        "shipping": [find(shipping_method=each) for each in methods],
        "on hold": [number for _, number in on_hold],
        "spent": [each.position.log_index for each in bought if each.spent],
        "sales": sum_sales(tables, (0, 99), None).subtotals[0].total,
        "document": [find(text="inv-70"), find(text="inv-7")],
    }


@pytest.mark.quick
@pytest.mark.parametrize("layout", ENCODERS)
def test_on_sqlite(layout):
    group = shard()
    for sql, values in statements(ENCODERS[layout]):
        group.replica.cursor.execute(sql, values)
    assert group.read(run_queries) == EXPECTED


class StoredJsonTests(TwoProcessTestCase):
    @pytest.mark.standard
    async def test_on_postgresql(self):
        await self.open()
        connection = self.connect(autocommit=True)
        connection.execute("SET search_path = s1")
        for layout, encode in ENCODERS.items():
            for sql, values in statements(encode):
                connection.execute(sql.replace("?", "%s"), values)
            assert await self.shard.read(run_queries) == EXPECTED, layout
