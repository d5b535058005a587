"""Translates a product that an app writes into the arguments of ``change_items``."""

from __future__ import annotations

import re
from collections.abc import Mapping
from decimal import ROUND_HALF_UP, Decimal
from typing import Any, Final

from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX, STOCK_MAX
from cartnet.importer.fields.cells.html_text import plain_text
from cartnet.web.woocommerce.product_body import SALE_DATES
from cartnet.web.woocommerce.wire import WooError, invalid, to_flag

NEW_PRODUCT: Final = {"type": "simple", "tax_status": "taxable", "backorders": "no"}
"""The fields that every new product has, and that an app cannot set differently."""

_READ_ONLY: Final = (
    *(*NEW_PRODUCT, *SALE_DATES, "sku", "tax_class"),
    *("categories", "images", "image", "attributes"),
)
"""The fields whose change is refused, since ignoring it would mislead the app."""

_SHARED: Final = {"title", "hidden", "description", "description_markdown"}
"""The arguments that a variable product passes on to all its variations."""

_STATUSES: Final = ("publish", "private", "draft", "pending")
_NUMBER: Final = re.compile(r"-?([0-9]{1,15}\.?|[0-9]{0,15}\.[0-9]{1,30})")


def to_change(
    written: Mapping[str, Any], current: Mapping[str, Any], decimals: int
) -> dict[str, Any]:
    """Return the arguments for the fields that differ from a product's current body."""
    new = {key: v for key, v in written.items() if v not in (None, current.get(key))}
    for name in _READ_ONLY:
        if new.get(name) and not _matches(new[name], current.get(name)):
            raise invalid(f"Apps cannot change {name}. Leave it out of the request.")
    is_variable = current["type"] == "variable"
    change = _stock(new, current)
    if "regular_price" in new or "sale_price" in new:
        change |= _prices({**current, **new}, decimals)
    if "name" in new:
        change["title" if is_variable else "name"] = new["name"]
        if current["type"] == "simple":
            change["title"] = ""  # Pages would show it instead of the name.
    if "status" in new:
        if new["status"] not in _STATUSES:
            raise invalid(f"status must be one of: {', '.join(_STATUSES)}.")
        change["hidden"] = new["status"] != "publish"
    if "virtual" in new:
        change["requires_shipping"] = not to_flag("virtual", new["virtual"])
    if "weight" in new:
        change["weight_grams"] = _number(new, "weight", 3) or 0
    if "global_unique_id" in new:
        change["gtin"] = new["global_unique_id"]
    if isinstance(html := new.get("description"), str):
        # Import it only now, because the Markdown parser costs every server memory.
        from cartnet.importer.fields.cells.html_markdown import to_markdown

        change["description"] = plain_text(html)[:DESCRIPTION_CHARACTERS_MAX]
        change["description_markdown"] = to_markdown(html, keeps_lines=True).text
    if is_variable and change.keys() - _SHARED:
        raise invalid(
            "A variable product has only a name, a status and a description. Set"
            " everything else on its variations."
        )
    return change


def _matches(written: object, current: object) -> bool:
    """Return whether a value is unchanged, ignoring keys that only one side has."""
    if isinstance(written, list) and isinstance(current, list):
        return len(written) == len(current) and all(map(_matches, written, current))
    if isinstance(written, dict) and isinstance(current, dict):
        shared = [key for key in current if written.get(key) is not None]
        return bool(shared) and all(written[key] == current[key] for key in shared)
    return written == current


def _is_old_copy(new: Mapping[str, Any], current: Mapping[str, Any]) -> bool:
    """Return whether an app writes back a product that changed after it was read."""
    read_at = str(new.get("date_modified_gmt", ""))
    created_at: str = current.get("date_created_gmt", "")
    modified_at: str = current.get("date_modified_gmt", "")
    return created_at <= read_at < modified_at


def _stock(new: Mapping[str, Any], current: Mapping[str, Any]) -> dict[str, Any]:
    stock = _number(new, "stock_quantity", 0)
    change: dict[str, Any] = {}
    is_tracked = current.get("manage_stock", stock is not None)
    if "manage_stock" in new:
        is_tracked = to_flag("manage_stock", new["manage_stock"])
    if is_tracked != current.get("manage_stock"):
        change["track_stock"] = is_tracked
    if is_tracked and stock is not None:
        if stock > (current.get("stock_quantity") or 0) and _is_old_copy(new, current):
            message = (
                "This product has changed since the app read it, so its stock_quantity"
                " may include sold units. Read it again, or send only what you change."
            )
            raise WooError(409, "woocommerce_rest_conflict", message)
        change["stock"] = min(max(stock, 0), STOCK_MAX)
    elif new.get("stock_status") == "outofstock":
        raise invalid("To mark this as sold out, set manage_stock and stock_quantity.")
    return change


def _prices(fields: Mapping[str, Any], decimals: int) -> dict[str, int]:
    """Return the prices to store. In cartnet, ``regular_price`` is the price to pay."""
    regular = _number(fields, "regular_price", decimals)
    sale = _number(fields, "sale_price", decimals)
    if regular is None:
        raise invalid("Give each simple product and variation a regular_price.")
    # Programs that cannot leave a number empty send 0, which must not give goods away.
    if sale and sale < regular:
        return {"regular_price": sale, "compare_at_price": regular}
    return {"regular_price": regular, "compare_at_price": 0}


def _number(fields: Mapping[str, Any], name: str, decimals: int) -> int | None:
    """Return a number in units of its last decimal place, or None if it is empty."""
    text = str(fields.get(name, "")).strip()
    if text and not _NUMBER.fullmatch(text):
        raise invalid(f"{name} must be a number, such as 12 or 12.50.")
    rounded = Decimal(text or 0).scaleb(decimals).to_integral_value(ROUND_HALF_UP)
    return int(rounded) if text else None
