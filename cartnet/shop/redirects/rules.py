"""Reads and changes redirects in the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.redirects.commands import PutRedirects
from cartnet.shop.redirects.results import Redirect, RedirectList
from cartnet.shop.redirects.tables import RedirectRow, RedirectSummaryRow

REDIRECTS_MAX: Final = 100_000
"""The most redirects that a shop stores. Old addresses that lead to an item by its
handle need no redirect, and do not count.
"""

REDIRECTS_PER_CALL_MAX: Final = 500
"""The most redirects that one call stores or removes."""

REDIRECTS_PER_PAGE_MAX: Final = 200
"""The most redirects in one page of ``list_redirects``."""

UNKNOWN: Final = stored_rejection("not_found", "There is no such redirect.")
TOO_MANY: Final = stored_rejection(
    "too_large", f"There can be at most {REDIRECTS_MAX} redirects. Remove some first."
)

_SEARCH: Final = "(source LIKE ? ESCAPE '!' OR target LIKE ? ESCAPE '!')"
_LIKE_ESCAPES: Final = str.maketrans({each: f"!{each}" for each in "!%_"})


def summary(tables: Tables) -> RedirectSummaryRow:
    return tables.get(RedirectSummaryRow, 1) or RedirectSummaryRow(1, 0, 0)


def list_page(tables: Tables, after: str | None, search: str | None) -> RedirectList:
    """Return a page of the redirects whose old URL (source) sorts after ``after``.

    :param search: A text that the source or the target must contain.
    """
    condition, values = "source > ?", [after or ""]
    if search:
        condition += f" AND {_SEARCH}"
        values += 2 * [f"%{search.translate(_LIKE_ESCAPES)}%"]
    condition += " ORDER BY source LIMIT ?"
    rows = tables.select(RedirectRow, condition, *values, REDIRECTS_PER_PAGE_MAX + 1)
    page = [Redirect(row.source, row.target) for row in rows[:REDIRECTS_PER_PAGE_MAX]]
    last = page[-1].source if len(rows) > len(page) else None
    return RedirectList(tuple(page), last, summary(tables).total)


def put(tables: Tables, index: int, command: PutRedirects) -> CommandRejected | None:
    """Store all of a command's redirects, or return the reason for storing none."""
    rows = {each[0]: RedirectRow(*each) for each in command.redirects}
    tables.load(RedirectRow, list(rows))
    added = sum(tables.get(RedirectRow, digest) is None for digest in rows)
    if summary(tables).total + added > REDIRECTS_MAX:
        return TOO_MANY
    for row in rows.values():
        tables.put(row)
    _record_change(tables, index, added)
    return None


def remove(tables: Tables, index: int, digest: str) -> CommandRejected | None:
    """Remove a redirect, or return the reason for rejecting the command."""
    row = tables.get(RedirectRow, digest)
    if row is None:
        return UNKNOWN
    tables.remove(row)
    _record_change(tables, index, -1)
    return None


def remove_first(tables: Tables, index: int) -> None:
    """Remove the first ``REDIRECTS_PER_CALL_MAX`` redirects."""
    first = "TRUE ORDER BY source LIMIT ?"
    rows = tables.select(RedirectRow, first, REDIRECTS_PER_CALL_MAX)
    for row in rows:
        tables.remove(row)
    _record_change(tables, index, -len(rows))


def _record_change(tables: Tables, index: int, added: int) -> None:
    tables.put(RedirectSummaryRow(1, summary(tables).total + added, index))
