"""Finds the pictures that are in use, but that a backup or a copy lacks."""

from collections.abc import Mapping
from typing import Final

from cartnet.ops.backups.format import MISSING_PICTURES, Contents
from cartnet.shop.catalogue import rules, view
from cartnet.shop.pictures.names import NAME
from cartnet.shop.settings.rules import saved
from cartnet.tools.backup.working_copy import GroupCopy

PAGE_ITEMS: Final = 1_000
EXAMPLES_MAX: Final = 10


def pictures_in_use(inventory: GroupCopy) -> dict[str, str]:
    """Map the name of each uploaded picture in use to one place that shows it.

    The place is ``logo``, ``home page`` or ``item ID``.
    """
    tables, after = inventory.objects, ""
    users: dict[str, str] = {}
    tables.flush()
    if settings := saved(tables):
        brand = {"logo": settings.logo, "home page": settings.home_picture}
        users = {name: user for user, name in brand.items() if name}
    while rows := view.page(tables, after, PAGE_ITEMS):
        for item in (rules.to_response(row, None) for row in rows):
            for name in item.pictures or [item.picture]:
                if name and NAME.fullmatch(name):
                    users.setdefault(name, f"item {item.id}")
        after = rows[-1].item
        tables.clear_cache()
    return users


def describe_missing_from_backup(
    contents: Contents, inventory: GroupCopy
) -> str | None:
    """Return a warning if the backup lacks pictures that are in use."""
    if contents.missing_pictures == ():
        return None
    users = pictures_in_use(inventory)
    for name in (*contents.pictures, *contents.shared_pictures):
        users.pop(name, None)
    return f"{MISSING_PICTURES} {describe_users(users)}" if users else None


def describe_users(users: Mapping[str, str]) -> str:
    """Return the end of a warning about missing pictures: a count, and examples."""
    examples = [f"{name} ({users[name]})" for name in list(users)[:EXAMPLES_MAX]]
    more = ", ..." if len(users) > EXAMPLES_MAX else ""
    return f"that are in use, {len(users):,} in all: {', '.join(examples)}{more}"
