"""Checks whether the products and pages to which redirects lead exist."""

import re
from collections.abc import Sequence
from typing import Final
from urllib.parse import unquote

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.pages.tables import PageRow
from cartnet.shop.redirects.lookup import find_item, find_other_variant, find_row
from cartnet.shop.redirects.paths import (
    handles_in,
    item_id_in,
    matching_digests,
    path_of,
)
from cartnet.shop.redirects.tables import RedirectRow

_ITEM_OR_PAGE: Final = re.compile("/(items|pages)/([^/]+)")


def find_missing(tables: Tables, targets: Sequence[str]) -> tuple[str, ...]:
    """Return the targets that name a missing or hidden product, or a missing page."""
    distinct = dict.fromkeys(targets)
    # Cache the items together, or each would cost a query.
    view.get_many(tables, list(filter(None, map(item_id_in, distinct))))
    return tuple(each for each in distinct if _is_missing(tables, each))


def find_dead_ends(tables: Tables, targets: Sequence[str]) -> tuple[str, ...]:
    """Return the missing targets from which no stored redirect leads elsewhere."""
    missing = find_missing(tables, targets)
    tables.load(RedirectRow, [d for each in missing for d in matching_digests(each)])
    rows = {each: find_row(tables, each) for each in missing}
    return tuple(each for each, row in rows.items() if not row or row.target == each)


def _is_missing(tables: Tables, address: str) -> bool:
    if find_other_variant(tables, address):
        return False
    if handles_in(address):
        return find_item(tables, address) is None
    found = _ITEM_OR_PAGE.fullmatch(path_of(address))
    if found is None:
        return False
    name = unquote(found[2])
    if "\0" in name:  # PostgreSQL would refuse to look it up.
        return True
    if found[1] == "pages":
        return tables.get(PageRow, name) is None
    # The ids "." and ".." have a space appended in addresses.
    item = name.rstrip() if name in (". ", ".. ") else name
    return all(row.hidden for row in view.get_many(tables, [item]))
