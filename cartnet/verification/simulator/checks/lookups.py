"""Checks the values by which a shard finds its orders (invariant O6).

For the manual:

:invariant O6: An order that counts as indexed can be found by all its values; an erased
    order keeps no email address.
"""

from typing import Any, Final

from cartnet.shop.orders.tables import NOT_INDEXED
from cartnet.verification.workload.findings import Tally

_MISSING_TERMS: Final = (
    "SELECT log_index, lower(term) FROM (SELECT log_index, item term FROM order_lines"  # noqa: S608
    " UNION ALL SELECT order_index, tracking FROM order_events"
    " UNION ALL SELECT log_index, reference FROM payments"
    " UNION ALL SELECT order_index, json_extract(content, '$.number') FROM documents)"
    f" JOIN orders USING (log_index) WHERE term <> '' AND NOT {NOT_INDEXED}"
    " EXCEPT SELECT order_index, term FROM order_lookups"
)
_WRONG_ADDRESSES: Final = (
    "SELECT log_index, buyer_email FROM orders"  # noqa: S608
    f" WHERE (contact IS NULL OR NOT {NOT_INDEXED})"
    " AND buyer_email IS NOT lower(json_extract(contact, '$.email'))"
)


def check_entry(cursor: Any, index: int, tally: Tally) -> None:
    """Check the orders that count as indexed, and those that have been erased."""
    for check, sql in (
        ("O6 an indexed order has all its lookups, at every index", _MISSING_TERMS),
        ("O6 no order keeps an outdated address, at every index", _WRONG_ADDRESSES),
    ):
        wrong = cursor.execute(sql).fetchall()
        tally.require(check, not wrong, "after ", index, ": ", wrong)
