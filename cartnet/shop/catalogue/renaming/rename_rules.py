"""Scans the items for a job that renames a category, and renames it everywhere else.

No price or prior price moves, because every item matches the same selections after the
commit as before. That holds for all past times, so no item's history is rewritten. It
requires that no item has the new path yet, which the scan establishes.
"""

from collections.abc import Iterator
from typing import Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base import categories
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.field_types import CONTACT_CHARACTERS_MAX
from cartnet.shop.catalogue import size, view
from cartnet.shop.catalogue.renaming import renames
from cartnet.shop.catalogue.renaming.renames import Rename, is_within
from cartnet.shop.catalogue.sale_prices import SALES_BYTES_MAX, DatedSale
from cartnet.shop.catalogue.tables import (
    CURRENT_SALES,
    ImportJobRow,
    RenamedCategoryRow,
    SalesRow,
)
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.selection import Selection
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.settings.field_types import SETTING_TEXT_CHARACTERS_MAX
from cartnet.shop.settings.tables import SettingsRow

SCAN_STEP_ROWS: Final = 1_000
"""The number of items that one log entry checks before a category is renamed."""


class Step(NamedTuple):
    """A job after one step of its scan. After the last, its ``scanned_until`` is None.

    :ivar offers: The rows of sales and codes to store if the job commits now.
    """

    job: ImportJobRow
    offers: list[msgspec.Struct]


class _Refused(Exception):
    """Raised when a sale or a discount code cannot take the category's new name."""

    def __init__(self, rejection: CommandRejected) -> None:
        super().__init__(rejection)
        self.rejection = rejection


def scan(tables: Tables, job: ImportJobRow) -> Step | CommandRejected:
    """Check and count the next items, without writing anything."""
    assert job.renames is not None
    rename, is_first = renames.decode(job.renames), not job.scanned_until
    rows = view.stored_page(tables, job.scanned_until or "", SCAN_STEP_ROWS)
    for row in rows:
        if rejection := rename.check_item(row):
            return rejection
        job = size.counted_in_rename(job, rename, row)
    is_last = len(rows) < SCAN_STEP_ROWS
    if is_last and not job.staged:
        message = f'No product is in the category "{rename.category}".'
        return stored_rejection("not_found", message)
    try:
        # The check in the first step only spares the caller a futile wait.
        offers = [*_renamed_offers(tables, rename)] if is_first or is_last else []
    except _Refused as refused:
        return refused.rejection
    return Step(replace(job, scanned_until=None if is_last else rows[-1].item), offers)


def _renamed_offers(tables: Tables, rename: Rename) -> Iterator[msgspec.Struct]:
    if row := tables.get(SalesRow, CURRENT_SALES):
        sales = msgspec.json.decode(row.sales, type=list[DatedSale])
        text = msgspec.json.encode([_sale(rename, s, row.shown_at) for s in sales])
        if len(text) > max(SALES_BYTES_MAX, len(row.sales.encode())):
            raise _Refused(renames.TOO_LONG)
        yield replace(row, sales=text.decode())
    length = 0
    for code in tables.select(DiscountRow, "removed = 0 ORDER BY code"):
        old = discounts.selection_of(code)
        if (new := _selection(rename, old, f"discount code {code.code}")) != old:
            yield (code := replace(code, selection=msgspec.json.encode(new).decode()))
        length += discounts.rule_bytes(code)
    if length > discounts.DISCOUNT_RULES_BYTES_MAX:
        raise _Refused(renames.TOO_LONG)


def _sale(rename: Rename, sale: DatedSale, at: int) -> DatedSale:
    def renamed(old: Selection) -> Selection:
        has_ended = sale.state_at(at) == "ended"
        return _selection(rename, old, f'sale "{sale.sale}"', has_ended=has_ended)

    exclusions = [replace(e, selection=renamed(e.selection)) for e in sale.exclusions]
    return replace(sale, selection=renamed(sale.selection), exclusions=(*exclusions,))


def _selection(
    rename: Rename, old: Selection, owner: str, *, has_ended: bool = False
) -> Selection:
    before, after = ({*categories.path_and_ancestors(path)[:-1]} for path in rename)
    paths = []
    for path in old.categories:
        is_taken = is_within(path, rename.to)
        if path in before ^ after or (is_taken and not has_ended):
            message = (
                f'The {owner} names "{path}", so it would apply to other products than'
                " before. Choose another name, or move the products instead."
            )
            raise _Refused(stored_rejection("conflict", message))
        # An ended sale that names the new path gets the old one, which will be as empty
        # as the new one was. Without either, it might select everything.
        paths.append((rename.inverse if is_taken else rename).apply(path))
        if len(paths[-1]) > CATEGORY_CHARACTERS_MAX:
            raise _Refused(renames.TOO_LONG)
    return replace(old, categories=tuple(paths))


def update_links(tables: Tables, rename: Rename) -> None:
    """Make the old address, the menu and ``home_category`` lead to the new name."""
    for older in tables.select(RenamedCategoryRow, "TRUE"):
        # These names are in use again. Without their rows, redirects cannot loop.
        if is_within(older.category, rename.to) or is_within(rename.to, older.category):
            tables.remove(older)
    tables.put(RenamedCategoryRow(*rename))
    if (row := tables.get(SettingsRow, 1)) is None:
        return
    old = msgspec.json.decode(row.settings)
    new = dict(old)
    home = rename.apply(old.get("home_category") or "")
    if 0 < len(home) <= CATEGORY_CHARACTERS_MAX:
        new["home_category"] = home
    if "menu" in old:
        new["menu"] = [_link(rename, **link) for link in old["menu"]]
    if new != old:
        encoded = msgspec.json.encode(new).decode()
        tables.put(replace(row, version=row.version + 1, settings=encoded))


def _link(rename: Rename, label: str, path: str) -> dict[str, Any]:
    """Return a menu link. Its label changes too if it is the category's name."""
    old, rest = categories.parse_category_url(path)
    if is_within(old, rename.category):
        levels = categories.category_levels(rename.apply(old))
        if (
            len(url := categories.category_url(levels) + rest)
            <= SETTING_TEXT_CHARACTERS_MAX
        ):
            path = url
        if label == categories.category_levels(old)[-1]:
            label = levels[-1][:CONTACT_CHARACTERS_MAX]
    return {"label": label, "path": path}
