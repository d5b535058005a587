"""Translates a product that an app writes into the arguments of ``change_items``."""

import re
from collections.abc import Mapping, Sequence
from decimal import ROUND_HALF_UP, Decimal
from typing import Any, Final

from cartnet.base.limits import STOCK_MAX
from cartnet.shop.product_ids.prices import DatedPrices
from cartnet.web.woocommerce.descriptions import description_change
from cartnet.web.woocommerce.product_body import CONSTANTS, SALE_DATES
from cartnet.web.woocommerce.product_details import DETAILS, details_change
from cartnet.web.woocommerce.sale_dates import written_period
from cartnet.web.woocommerce.wire import (
    AppRequest,
    WooError,
    dates,
    invalid,
    is_changed,
    to_flag,
)

NEW_PRODUCT: Final = {**CONSTANTS, "type": "simple", "tax_class": "", "categories": ()}
"""The body with which the fields of a new product are compared."""

_FIXED: Final = ("type", "tax_status", "backorders", "sku", "attributes")
"""The fields whose change is refused, since ignoring it would mislead the app."""

_KNOWN: Final = {
    *("name", "status", "virtual", "weight", "global_unique_id", "description"),
    *("manage_stock", "stock_quantity", "stock_status", "regular_price", "sale_price"),
    *(*DETAILS, *SALE_DATES, "shipping_class_id"),
    *("date_modified", "date_modified_gmt", "permalink", "variations", "has_options"),
    *("price", "price_html", "on_sale", "purchasable"),
    *("shipping_required", "shipping_taxable"),
}
"""The fields that this module handles, and those that follow from them."""

_SHARED: Final = {
    *("title", "hidden", "description", "description_markdown"),
    *("tax_class", "shipping_class", "category", "extra_categories", "pictures"),
}
"""The arguments that a variable product passes on to its variations."""

_STATUSES: Final = ("publish", "private", "draft", "pending")
_NUMBER: Final = re.compile(r"-?([0-9]{1,15}\.?|[0-9]{0,15}\.[0-9]{1,30})")


async def to_change(
    request: AppRequest,
    current: Mapping[str, Any],
    prices: Sequence[DatedPrices] = (),
    *,
    clears_class: bool = False,
) -> dict[str, Any]:
    """Return the arguments for the fields that differ from a product's current body.

    :param prices: The product's latest prices, which an outdated copy may not restore.
    :param clears_class: Whether the request's empty ``shipping_class`` counts.
    """
    written = request.body
    new = {key: v for key, v in written.items() if v not in (None, current.get(key))}
    for name in _FIXED:
        if new.get(name) and is_changed(new[name], current.get(name)):
            raise invalid(f"Apps cannot change {name}. Leave it out of the request.")
    request.ignore_other_fields("products", current, _KNOWN)
    change = _stock(request, new, current) | _texts_and_flags(request, new, current)
    if isinstance(html := new.get("description"), str):
        change |= await description_change(html, request.environment)
    elif "description" in new:
        request.ignore("A description that was not text was ignored.")
    is_redated = any(is_changed(new.get(e), current.get(e)) for e in SALE_DATES)
    if is_redated or "regular_price" in new or "sale_price" in new:
        change |= _prices(request, {**current, **new}, current)
        _reject_restored_prices(request, current, prices)
    elif new.get("price") and written.keys().isdisjoint(
        ("regular_price", "sale_price")
    ):
        request.ignore("The field price was ignored. Send regular_price or sale_price.")
    details = await details_change(request, current, clears_class=clears_class)
    if details and _is_old_copy(new, current):
        raise _outdated(
            "This product has changed since the app read it, so its tax_class,"
            " shipping_class, categories or images may be outdated."
        )
    change |= details
    if current["type"] == "variable" and change.keys() - _SHARED:
        raise invalid(
            "A variable product has only a name, status, description, tax class,"
            " shipping class, categories and images. Set everything else on its"
            " variations."
        )
    return change


def _texts_and_flags(
    request: AppRequest, new: Mapping[str, Any], current: Mapping[str, Any]
) -> dict[str, Any]:
    change: dict[str, Any] = {}
    is_variable = current["type"] == "variable"
    if "name" in new:
        change["title" if is_variable else "name"] = new["name"]
        if current["type"] == "simple":
            change["title"] = ""  # Pages would show it instead of the name.
    # A status on its own counts even if it seems unchanged, because a variation may be
    # hidden with its product. In a copy of the product, it is only an echo.
    status = (new if "date_modified_gmt" in request.body else request.body).get(
        "status"
    )
    if status is not None:
        if status not in _STATUSES:
            raise invalid(f"status must be one of: {', '.join(_STATUSES)}.")
        change["hidden"] = status != "publish"
    if "virtual" in new:
        change["requires_shipping"] = not to_flag("virtual", new["virtual"])
    if "weight" in new:
        change["weight_grams"] = _number(new, "weight", 3) or 0
    if "global_unique_id" in new:
        change["gtin"] = new["global_unique_id"]
    return change


def _is_old_copy(new: Mapping[str, Any], current: Mapping[str, Any]) -> bool:
    """Return whether an app writes back a product that changed after it was read."""
    read_at = str(new.get("date_modified_gmt", ""))
    created_at: str = current.get("date_created_gmt", "")
    modified_at: str = current.get("date_modified_gmt", "")
    return created_at <= read_at < modified_at


def _outdated(problem: str) -> WooError:
    message = f"{problem} Read it again, or send only what you change."
    return WooError(409, "woocommerce_rest_conflict", message)


def _stock(
    request: AppRequest, new: Mapping[str, Any], current: Mapping[str, Any]
) -> dict[str, Any]:
    stock = _number(new, "stock_quantity", 0)
    change: dict[str, Any] = {}
    is_tracked = current.get("manage_stock", stock is not None)
    if "manage_stock" in new:
        is_tracked = to_flag("manage_stock", new["manage_stock"])
    # In WooCommerce, the status alone can stop sales. Here, only a stock of 0 can.
    status = (new if current["type"] == "variable" else request.body).get(
        "stock_status"
    )
    if not is_tracked and status == "outofstock":
        is_tracked, stock = True, 0
    if is_tracked != current.get("manage_stock"):
        change["track_stock"] = is_tracked
    if is_tracked and stock is not None:
        if stock > (current.get("stock_quantity") or 0) and _is_old_copy(new, current):
            raise _outdated(
                "This product has changed since the app read it, so its stock_quantity"
                " may include sold units."
            )
        change["stock"] = min(max(stock, 0), STOCK_MAX)
    elif new.get("stock_status") == "outofstock":
        raise invalid("To mark this as sold out, set stock_quantity to 0.")
    elif stock is not None:
        request.ignore("The field stock_quantity was ignored. Also set manage_stock.")
    has_stock = not is_tracked or change.get("stock", current.get("stock_quantity"))
    if new.get("stock_status") not in (None, "instock" if has_stock else "outofstock"):
        request.ignore("The field stock_status was ignored. It follows stock_quantity.")
    return change


def _reject_restored_prices(
    request: AppRequest, current: Mapping[str, Any], prices: Sequence[DatedPrices]
) -> None:
    """Raise 409 if a dated copy would put back a price that it had at that date."""
    zone = "_gmt" if request.body.get("date_modified_gmt") else ""
    read_at = str(request.body.get(f"date_modified{zone}") or "")
    earlier = [
        each
        for each in prices
        if str(dates("since", each.since, request.site)[f"since{zone}"]) <= read_at
    ]
    if not earlier or read_at < current[f"date_created{zone}"]:
        return
    decimals, then = request.site.currency.decimals, earlier[-1]
    for name, price in (("regular_price", then.regular), ("sale_price", then.sale)):
        if request.body.get(name) is None:
            continue
        written, now = (
            _number(e, name, decimals) or 0 for e in (request.body, current)
        )
        if written == price != now:
            raise _outdated(f"This product's {name} has changed since the app read it.")


def _prices(
    request: AppRequest, fields: Mapping[str, Any], current: Mapping[str, Any]
) -> dict[str, object]:
    """Return the prices to store.

    A sale with dates becomes the item's own sale. One without is stored as the price to
    pay.
    """
    decimals = request.site.currency.decimals
    regular = _number(fields, "regular_price", decimals)
    sale = _number(fields, "sale_price", decimals)
    if regular is None:
        raise invalid("Give each simple product and variation a regular_price.")
    unreduced = {"regular_price": regular, "compare_at_price": 0, "scheduled_sale": {}}
    # Programs that cannot leave a number empty send 0, which must not give goods away.
    if not sale:
        # Otherwise a sale price that follows in the next request would never end.
        if request.body.get("sale_price") is None and any(map(fields.get, SALE_DATES)):
            raise invalid("Send the dates of a sale together with its sale_price.")
        return unreduced
    if sale >= regular:
        request.ignore("A sale_price was ignored, as it was not below regular_price.")
        return unreduced
    starts_at, ends_at = written_period(request, current)
    if starts_at is None and ends_at is None:
        # Send ``price``, so that the shop ignores the price of a sale that just ended.
        # During a sale, the app's new reduction is deliberate.
        name = "regular_price" if current.get("on_sale") else "price"
        return unreduced | {name: sale, "compare_at_price": regular}
    dated = {"price": sale, "starts_at": starts_at, "ends_at": ends_at}
    return unreduced | {"scheduled_sale": dated}


def _number(fields: Mapping[str, Any], name: str, decimals: int) -> int | None:
    """Return a number in units of its last decimal place, or None if it is empty."""
    text = str(fields.get(name, "")).strip()
    if text and not _NUMBER.fullmatch(text):
        raise invalid(f"{name} must be a number, such as 12 or 12.50.")
    rounded = Decimal(text or 0).scaleb(decimals).to_integral_value(ROUND_HALF_UP)
    return int(rounded) if text else None
