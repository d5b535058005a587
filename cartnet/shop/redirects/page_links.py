"""Takes a removed page out of the footer and the checkout, unless it redirects."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.shop.machines import old_rules
from cartnet.shop.pages.tables import PageRow
from cartnet.shop.redirects.lookup import find_row
from cartnet.shop.settings.tables import SettingsRow

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables


def remove_links(tables: Tables, slug: str) -> None:
    """Remove a page from the settings ``pages`` and ``accept``, unless it redirects.

    The menu needs no change, because the storefront leaves out its missing pages.
    """
    if not old_rules.UNLINKED_PAGES.is_available(group.writers_version(tables)):
        return
    if tables.get(PageRow, slug):
        return  # The removal was a retry, and the page has been written again.
    url = f"/pages/{slug}"
    row = tables.get(SettingsRow, 1)
    if row is None or find_row(tables, url):
        return
    settings = msgspec.json.decode(row.settings)
    names = [link["name"] for link in settings.get("pages", ()) if link["url"] == url]
    if not names:
        return
    settings["pages"] = [link for link in settings["pages"] if link["url"] != url]
    if settings.get("accept") in names:
        settings["accept"] = None
    encoded = msgspec.json.encode(settings).decode()
    tables.put(replace(row, version=row.version + 1, settings=encoded))
