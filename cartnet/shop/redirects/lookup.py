"""Finds the item or the path to which an old URL redirects.

These queries work in every format version. On a replica that has no data yet, they fail
instead of reporting "not found", because search engines would remember that 404
response.
"""

from typing import Final

from cartnet.base import categories
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import succession, view
from cartnet.shop.catalogue.renaming.renames import Rename
from cartnet.shop.catalogue.tables import ItemRow, RenamedCategoryRow
from cartnet.shop.redirects.paths import (
    handles_in,
    is_same_path,
    item_id_in,
    matching_digests,
)
from cartnet.shop.redirects.results import RedirectFingerprints, RedirectTarget
from cartnet.shop.redirects.rules import UNKNOWN, summary
from cartnet.shop.redirects.tables import RedirectRow

REDIRECT_CHAIN_MAX: Final = 10
"""The most redirects that may follow one another. A longer chain, such as a loop, is
not followed at all.
"""

FINGERPRINT_DIGITS: Final = 8
"""The length of a fingerprint (a short hash of a redirect's source).

The fingerprints of all redirects must fit in one response.
"""

_HANDLE_OWNERS_MAX: Final = 8
"""The most hidden items, and the most removed ones, that are tried for one handle."""


def find_target(tables: Tables, address: str) -> RedirectTarget:
    """Return the item or the path to which an old address leads.

    :raises ApiError: ``not_found``, or ``unavailable`` before the group has started.
    """
    _require_data(tables)
    if found := _follow(tables, address):
        return found
    if variant := find_other_variant(tables, address):
        return RedirectTarget(item=variant, choose=True)
    return UNKNOWN.raise_()


def _follow(tables: Tables, address: str) -> RedirectTarget | None:
    """Follow the handles, stored redirects and renamed categories from an address.

    An item whose handle (its URL slug) appears in the address takes precedence over a
    stored redirect without a query. If redirects form a chain, only the first target is
    returned, because it may be one of the shop's own pages. Only the web server knows
    those pages.
    """
    requested, previous = address, None
    targets: list[str] = []
    are_stored: list[bool] = []
    while (item := find_item(tables, address)) is None:
        stored = find_row(tables, address)
        are_stored.append(stored is not None)
        row = stored or _find_renamed(tables, address)
        if row is None:
            break
        # The redirect matches its own target, so it only corrects the letter case or a
        # final slash.
        if row == previous:
            if is_same_path(requested, address):
                return None
            break
        if len(targets) == REDIRECT_CHAIN_MAX:
            # A stored redirect can lead to a category's former name, which is in use
            # again. A browser cannot loop, because that name gets no redirect.
            if are_stored[0] and not all(are_stored):
                break
            return None
        address, previous = row.target, row
        targets.append(address)
    # If a redirect points to a product's old address, go straight to the item. Such an
    # address is never one of the shop's own pages.
    if item is not None and len(targets) <= 1:
        return RedirectTarget(item=item)
    return RedirectTarget(target=targets[0]) if targets else None


def find_other_variant(tables: Tables, address: str) -> str | None:
    """Return a visible variant for the address of a hidden or removed item, or None."""
    products = {
        succession.product_of(tables, row): row
        for row in _list_named_items(tables, address)
        if not succession.is_visible(row)
    }
    found = (succession.find_visible_variant(tables, row) for row in products.values())
    return next((row.item for row in found if row is not None), None)


def _list_named_items(tables: Tables, address: str) -> list[ItemRow]:
    """Return the items whose id or handle is in an address, including removed ones."""
    ids = [item_id] if (item_id := item_id_in(address)) else []
    for handle in handles_in(address):
        for removed in (0, 1):
            condition = f"handle = ? AND removed = {removed} ORDER BY item LIMIT ?"
            stored = tables.select(ItemRow, condition, handle, _HANDLE_OWNERS_MAX)
            ids += [row.item for row in stored]
    return [row for each in ids if (row := view.get(tables, each))]


def _find_renamed(tables: Tables, address: str) -> RedirectRow | None:
    """Return a redirect for the address of a category that has been renamed."""
    path, rest = categories.parse_category_url(address)
    # PostgreSQL would refuse to look up a null character.
    if len(path) > CATEGORY_CHARACTERS_MAX or "\0" in path:
        return None
    ancestors = categories.path_and_ancestors(path)
    tables.load(RenamedCategoryRow, ancestors)
    for each in reversed(ancestors):
        if row := tables.get(RenamedCategoryRow, each):
            levels = categories.category_levels(Rename(each, row.new_path).apply(path))
            return RedirectRow("", address, categories.category_url(levels) + rest)
    return None


def fingerprints(tables: Tables, known_revision: int) -> RedirectFingerprints:
    """Return short hashes of all redirects' old addresses, joined into one string.

    The string is None if the redirects are still at ``known_revision``.
    """
    _require_data(tables)
    revision = summary(tables).revision
    if revision == known_revision:
        return RedirectFingerprints(revision, None)
    tables.flush()
    tables.cursor.execute("SELECT digest FROM redirects")
    found = [digest[:FINGERPRINT_DIGITS] for (digest,) in tables.cursor.fetchall()]
    return RedirectFingerprints(revision, "".join(found))


def _require_data(tables: Tables) -> None:
    if group_id(tables) is None:
        NOT_BOOTSTRAPPED.raise_()


def find_item(tables: Tables, address: str) -> str | None:
    """Return the id of the item for sale whose handle is in an address, or None."""
    *with_query, _ = matching_digests(address)
    if any(tables.get(RedirectRow, digest) for digest in with_query):
        return None  # The owner has stored where this query, such as a variant, leads.
    rows = (view.find_by_handle(tables, handle) for handle in handles_in(address))
    return next((row.item for row in rows if row is not None), None)


def find_row(tables: Tables, address: str) -> RedirectRow | None:
    """Return the stored redirect that best matches an address, or None."""
    rows = (tables.get(RedirectRow, digest) for digest in matching_digests(address))
    return next((row for row in rows if row is not None), None)
