"""Refuses changes whose ``expected_price`` is not their item's stored price.

A client that computes new prices from old ones can thus not overwrite a later edit.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue.details import ItemChange
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines.stored_rejections import stored_rejection

_NAMED_ITEMS_MAX: Final = 10


def is_met(row: ItemRow | None, change: ItemChange) -> bool:
    price = None if row is None or row.removed else row.price
    return change.expected_price in (None, price)


def check(
    rows: Mapping[str, ItemRow | None], changes: Iterable[ItemChange]
) -> CommandRejected | None:
    """Return a rejection that names the first items with an unexpected price."""
    ids = [each.item for each in changes if not is_met(rows.get(each.item), each)]
    if not ids:
        return None
    named = ids[:_NAMED_ITEMS_MAX]
    more = f" and {len(ids) - len(named)} more" if ids != named else ""
    return stored_rejection(
        "conflict",
        f"The price of {', '.join(named)}{more} is not the expected one, so nothing"
        " was changed. Check the prices, and try again.",
        {"items": named},
    )
