"""Chooses the orders that one read of a search examines.

A shard runs its reads one after another, so none of them may examine all orders.
"""

# ruff: noqa: S608 (the SQL is made of constants)

from typing import Any, Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.contacts import fold_email, fold_term, normalise
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.rules import parse_log_index
from cartnet.shop.orders.tables import NOT_INDEXED, NOT_INDEXED_TIME

SLICE_ORDERS_MAX: Final = 1000
"""The most orders that one read takes from each source."""

SCANNED_ORDERS_MAX: Final = 4000
"""The most orders that one read tests in each scan."""

type Sql = tuple[str, list[Any]]
"""A piece of SQL, and its parameters."""

type SortKey = tuple[int, int]
"""An order's ``placed_at`` and ``log_index``."""

_BY_TERM: Final = (
    "(SELECT term, placed_at, order_index AS log_index FROM order_lookups) AS lookups"
    " WHERE term = ?"
)

# Adding 0 keeps the database from preferring the index of times.
_BY_NUMBER_OR_ID: Final = (
    "(SELECT placed_at + 0 AS placed_at, log_index, number FROM orders) AS numbered"
    " WHERE (number = ? OR log_index = ?)"
)


def indexed_sources(buyer: str | None, text: str) -> list[Sql]:
    """Return the sources of the indexed orders of a buyer, or else of a whole value."""
    sources: list[Sql] = [("orders WHERE buyer_email = ?", [fold_email(buyer or text)])]
    if buyer is None:
        plain = normalise(text)
        sources += [(_BY_TERM, [term]) for term in sorted({fold_term(text), plain})]
        sources += [
            (_BY_NUMBER_OR_ID, [parse_order_number(text), parse_log_index(plain)])
        ]
    return sources


def read(
    tables: Tables, sources: list[Sql], scans: dict[str, Sql], before: SortKey
) -> tuple[list[int], SortKey | None]:
    """Return the log indexes of the sources' newest orders that precede a sort key.

    :param scans: More sources. Each key is a condition that an index serves. Its value
        is a condition without an index, which is tested on a limited number of orders.
    :return: Also the key at which the slice ends, or None if no orders are left.
    """

    def newest(
        source: Sql, time: str, count: int, offset: int = 0, end: SortKey | None = None
    ) -> list[SortKey]:
        # SQLite cannot search an index of an expression for a pair, only for the time.
        where = f"{source[0]} AND {time} <= ? AND ({time}, log_index) < (?, ?)"
        values = [*source[1], before[0], *before]
        if end is not None:
            where += f" AND {time} >= ? AND ({time}, log_index) >= (?, ?)"
            values += [end[0], *end]
        tables.cursor.execute(
            f"SELECT {time}, log_index FROM {where}"
            f" ORDER BY {time} DESC, log_index DESC LIMIT ? OFFSET ?",
            [*values, count, offset],
        )
        return tables.cursor.fetchall()

    times = {s: NOT_INDEXED_TIME if s == NOT_INDEXED else "placed_at" for s in scans}
    ends = []
    for scope, time in times.items():
        ends += newest((f"orders WHERE {scope}", []), time, 1, SCANNED_ORDERS_MAX - 1)
    found = [newest(source, "placed_at", SLICE_ORDERS_MAX) for source in sources]
    for scope, (test, values) in scans.items():
        scan = f"orders WHERE {scope} AND {test}", values
        end = max(ends, default=None)
        found.append(newest(scan, times[scope], SLICE_ORDERS_MAX, end=end))
    ends += [keys[-1] for keys in found if len(keys) == SLICE_ORDERS_MAX]
    end = max(ends, default=None)
    kept = {key[1] for keys in found for key in keys if end is None or key >= end}
    return sorted(kept), end
