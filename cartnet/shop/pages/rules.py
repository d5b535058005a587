"""Reads and changes staff-written content pages in the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.content_versions import compute_version
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.pages.results import PageList, PageSummary
from cartnet.shop.pages.tables import PageRow

OWN_PAGES_MAX: Final = 50
"""The most pages that staff can create. Creating another fails with ``too_large``."""

UNKNOWN: Final = stored_rejection("not_found", "There is no such page.")
TOO_MANY: Final = stored_rejection(
    "too_large", f"There can be at most {OWN_PAGES_MAX} pages. Remove one first."
)
CHANGED: Final = stored_rejection(
    "conflict", "The page has changed since you read it. Read it again, and retry."
)


def _has_changed(row: PageRow | None, expected_version: int | None) -> bool:
    if expected_version is None:
        return False
    return expected_version != (compute_version(row.title, row.text) if row else 0)


def get(tables: Tables, slug: str) -> PageRow:
    """Return a page, or raise ``not_found``."""
    return tables.get(PageRow, slug) or UNKNOWN.raise_()


def list_all(tables: Tables) -> PageList:
    tables.flush()
    tables.cursor.execute("SELECT slug, title FROM pages")
    rows = sorted(tables.cursor.fetchall())
    return PageList(tuple(PageSummary(*row) for row in rows))


def put(tables: Tables, command: PutPage) -> CommandRejected | None:
    """Create or replace a page, or return the reason for rejecting the command."""
    row = tables.get(PageRow, command.slug)
    if _has_changed(row, command.expected_version):
        return CHANGED
    if row is None and len(list_all(tables).pages) >= OWN_PAGES_MAX:
        return TOO_MANY
    tables.put(PageRow(command.slug, command.title, command.text))
    return None


def remove(tables: Tables, command: RemovePage) -> CommandRejected | None:
    """Remove a page, or return the reason for rejecting the command."""
    row = tables.get(PageRow, command.slug)
    if row is None:
        return UNKNOWN
    if _has_changed(row, command.expected_version):
        return CHANGED
    tables.remove(row)
    return None
