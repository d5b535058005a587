"""SQL that fills a shard of either engine with many paid and shipped orders."""

from collections.abc import Iterator

FIRST = 1_000_000
"""The log index and the time of order number 0."""

_EMAIL = "'buyer' || (n / 2) || '@example.org'"
_TABLES = {
    "orders (log_index, order_id, username, total, placed_at, number, contact,"
    " found_by, changes, documents, refunds, lookup_revision, buyer_email)": (
        f"""i, 'feed-' || i, '~guest' || n, 200, i, n, '{{"email":"' || {_EMAIL}"""
        f""" || '"}}', {_EMAIL}, 0, 0, 0, 1, {_EMAIL}"""
    ),
    "order_lines (log_index, position, item, quantity, name, price)": (
        "i, 0, 'Mug', 1, 'Mug', 200"
    ),
    "order_events (number, order_index, at, what, tracking, another_parcel)": (
        "i, i, i, 'placed', 'RR' || n, 0"
    ),
    "payments (log_index, reference, amount, event, due, is_refunding)": (
        "i, 'Ref' || n, 200, i, 0, 0"
    ),
}
_TERMS = ("'mug'", "'rr' || n", "'ref' || n")


def add_orders(first: int, last: int) -> Iterator[str]:
    """Yield the statements that add indexed orders with a range of numbers.

    Each has the SKU ``Mug``. Order 7 has the tracking number ``RR7``, the reference
    ``Ref7`` and, like order 6, the address ``buyer3@example.org``.
    """
    lookups = [("order_lookups", f"{term}, i, i") for term in _TERMS]
    for table, values in [*_TABLES.items(), *lookups]:
        yield (
            f"WITH RECURSIVE numbers (n, i) AS (SELECT {first}, {FIRST + first}"
            f" UNION ALL SELECT n + 1, i + 1 FROM numbers WHERE n < {last})"
            f" INSERT INTO {table} SELECT {values} FROM numbers"
        )


LOOKUPS = [
    ({"text": "#7", "exact": True}, [7]),
    ({"text": f"feed-{FIRST + 7}", "exact": True}, [7]),
    ({"text": "rr7", "exact": True}, [7]),
    ({"text": "REF7", "exact": True}, [7]),
    ({"text": "Buyer3@example.org", "exact": True}, [7, 6]),
    ({"text": "nothing1", "exact": True}, []),
    ({"text": "mug", "exact": True, "before": f"{FIRST + 3}-feed-0"}, [2, 1]),
    ({"buyer": "buyer3@example.org"}, [7, 6]),
]
"""Searches that one read must answer, and the numbers that they find."""

SLICES = [
    {"text": "mug", "exact": True, "limit": 1},
    {"text": "mug", "exact": True, "status": "cancelled"},
    {"text": "nothing1"},
    {"limit": 1, "before": f"{FIRST + 30}-feed-0"},
]
"""Searches whose first read must not examine more orders in a larger shop."""
