"""Checks the catalogue's stored size and its import jobs against their rows."""

from typing import Final

from cartnet.ops.output import count
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.size import CatalogueSize
from cartnet.shop.catalogue.tables import CatalogueRow, ImportJobRow
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

_PAGE_ROWS: Final = 2_000


def check(inventory: ReplayedGroup, section: ReportSection) -> int:
    """Check the catalogue's stored size and import jobs. Return its number of items."""
    found = _measure(inventory)
    catalogue = Tables(inventory.cursor).get(CatalogueRow, 1)
    if catalogue is None:
        return found.items
    if found != (catalogue.item_count, catalogue.length):
        section.problems.append(
            f"the catalogue has {count(found.items, 'item')} of {found.length:,} bytes,"
            f" but its stored size is {count(catalogue.item_count, 'item')} of"
            f" {catalogue.length:,} bytes"
        )
    _check_jobs(inventory, catalogue, section)
    return found.items


def _measure(inventory: ReplayedGroup) -> CatalogueSize:
    size, after = CatalogueSize(), ""
    # Each page gets its own cache, so that the items do not pile up in memory.
    while rows := view.page(Tables(inventory.cursor), after, _PAGE_ROWS):
        for row in rows:
            size = size.with_change(None, row)
        after = rows[-1].item
    return size


def _check_jobs(
    inventory: ReplayedGroup, catalogue: CatalogueRow, section: ReportSection
) -> None:
    rows = dict(inventory.rows("SELECT number, COUNT(*) FROM import_rows GROUP BY 1"))
    for job in Tables(inventory.cursor).select(ImportJobRow, "TRUE ORDER BY number"):
        name, found = f"import {job.batch}", rows.get(job.number, 0)
        has_cursor = job.number == catalogue.number and (
            catalogue.merged_until is not None
        )
        if has_cursor != (job.state == "merging"):
            section.problems.append(
                f"{name} is {job.state}, but the catalogue"
                f" {'is' if has_cursor else 'is not'} merging it"
            )
        staged = 0 if job.renames else job.staged
        if found != {"staging": staged, "done": 0}.get(job.state, found):
            section.problems.append(
                f"{name} is {job.state} with {count(job.staged, 'item')},"
                f" but has {count(found, 'staged row')}"
            )
