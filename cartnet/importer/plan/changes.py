"""Reduces an item from a file to the fields that differ from the shop's item.

The import must not send the unchanged fields. One of them, such as the stock, may
change in the shop before the import is applied, and would then be overwritten.
"""

from typing import Any, Final

from msgspec.structs import astuple

from cartnet.base.limits import STOCK_MAX
from cartnet.config.shop import parse_tax_rate
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.settings.entries import STANDARD_CLASS

_FIELDS: Final = StagedItem.__struct_fields__[1:]
_BLANK: Final = DescribedItem("", "", 0, 0)


def changed_fields(old: DescribedItem | None, new: StagedItem) -> dict[str, Any]:
    """Return the fields to send, treating an empty value as a missing one.

    :param old: the shop's item, or None for a new one.
    """
    current = old or _BLANK
    changes = {
        name: wanted
        for name, wanted in zip(_FIELDS, astuple(new)[1:], strict=True)
        if wanted is not None and _differs(name, wanted, current)
    }
    if "options" in changes and new.option is not None:
        # Send the option even if it is unchanged, or the shop would derive a new one
        # from the options.
        changes["option"] = new.option
    if "price" in changes and new.scheduled_sale:
        # A new price would cancel the sale.
        changes["scheduled_sale"] = new.scheduled_sale
    if "description" in changes or "description_markdown" in changes:
        changes.pop("description_markdown", None)
        changes |= _description_changes(new)
    if old is None:
        changes["price"] = new.price
    if not changes.get("track_stock", current.track_stock):
        changes.pop("stock", None)
    elif new.stock is not None and (old is None or not old.track_stock):
        changes["stock"] = new.stock
    return changes


def _description_changes(new: StagedItem) -> dict[str, str]:
    """Return the description fields to send for an item whose description has changed.

    Sending only the plain text or only the Markdown makes the shop change the other, so
    both are sent if the file has both.
    """
    text, markdown = new.description, new.description_markdown
    if markdown:
        # If the plain text is missing, the shop derives it from the Markdown.
        return {"description_markdown": markdown} | (
            {"description": text} if text else {}
        )
    return {"description_markdown": ""} if text is None else {"description": text}


def is_markdown_outdated(old: DescribedItem | None, new: StagedItem) -> bool:
    """Return whether a file changes the plain description but not the Markdown."""
    return (
        old is not None
        and bool(new.description and new.description_markdown)
        and new.description_markdown == old.description_markdown
        and new.description != old.description
    )


def is_stock_ignored(old: DescribedItem | None, new: StagedItem) -> bool:
    """Return whether the file's stock is ignored because the item is not tracked."""
    # An export gives STOCK_MAX as the stock of an item whose stock is not tracked.
    if new.stock in (None, STOCK_MAX):
        return False
    if new.track_stock is None:
        return not (old or _BLANK).track_stock
    # Other platforms export 0 as the stock of an untracked item.
    return not new.track_stock and new.stock != 0


def _differs(name: str, wanted: Any, item: DescribedItem) -> bool:
    current = getattr(item, name)
    match name:
        case "tax_class" if wanted == STANDARD_CLASS:
            return bool(current)
        case "tax" if wanted and current:
            return parse_tax_rate(wanted) != parse_tax_rate(current)
        case "options" if current:
            return list(wanted.items()) != list(current.items())
        case "pictures" if len(wanted) <= 1 and len(current or ()) <= 1:
            # A single picture is already compared as the field ``picture``.
            return False
    return bool((wanted or None) != (current or None))
