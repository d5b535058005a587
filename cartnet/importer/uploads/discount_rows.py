"""Translates Shopify's discounts, WooCommerce's coupons and plain lists to ``Cells``.

Any value that is not understood may be a restriction, so its code is skipped.
"""

from __future__ import annotations

import html
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from io import BytesIO
from itertools import chain, repeat
from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.rows.sheets import Sheet, read_sheets
from cartnet.importer.rows.text import clean_cell, quoted, shorten
from cartnet.importer.rows.wxr import is_wxr, read_posts
from cartnet.importer.uploads.discount_terms import Cells, Skipped

_SYNONYMS: Final = {
    "code": "discountcode couponcode coupon",
    "percent": "percentage percentoff discount% discount(%)",
    "amount": "amountoff",
    "value": "discount couponamount",
    "value type": "discounttype",
    "minimum": "minimumamount minimumorder minimumpurchaserequirements",
    "start": "startdate firstday validfrom",
    "end": "enddate expires expirydate",
    "last day": "validuntil",
    "usage limit": "usagelimitpercode maxuses",
    "used": "timesused timesusedintotal usagecount",
    "once per customer": "appliesoncepercustomer usagelimitperuser",
    "free shipping": "",
    "exclude sale items": "",
    "status": "",
    "type": "",
    "discount class": "productids productcategories excludeproductids",
    "customers": "customerselection customeremail",
    "context": "",
}
_COLUMNS: Final = {
    title: column
    for column, titles in _SYNONYMS.items()
    for title in [column.replace(" ", ""), *titles.split()]
}
_HARMLESS: Final = re.compile(
    r"combines.with.\w+.discounts|individual_use|apply_before_tax|_used_by"
    r"|name|notes?|description|comments?|remarks?"
    r"|_edit_(lock|last)|_wp_old_(slug|date)|_coupon_held_.*|_maybe_used_by_.*",
    re.IGNORECASE,
)
_SHOPIFY_COLUMNS: Final = frozenset(
    "minimum customers used status start end".split()
) | {"discount class", "once per customer", "usage limit"}
_ZERO_IS_NO_LIMIT: Final = ("usage_limit", "limit_usage_to_x_items", "maximum_amount")
_REQUIREMENTS: Final = (
    ("status", "active|scheduled|publish", "The file marks the code as inactive."),
    ("discount class", "order|shipping", "The code is only for certain products."),
    ("customers", "all", "The code is only for certain customers."),
    ("context", "all", "The code is only for certain customers or markets."),
    ("once per customer", r"[01]([.,]0+)?|\D+", "The limit per customer is above 1."),
)
"""The pattern that each column must match unless it is empty, and the reason if not."""


def read_rows(data: bytes) -> Iterator[Cells]:
    """Yield each code's cells, with its ``platform`` and any ``unknown`` title."""
    if not is_wxr(data):
        for sheet in read_sheets(BytesIO(data), is_title=lambda t: bool(_column(t))):
            yield from _read_sheet(sheet)
        return
    for post in read_posts(BytesIO(data), ["shop_coupon"]):
        # This follows WC_Coupon_Data_Store_CPT::read. a:0:{} is PHP's empty array.
        meta = {key: each[0] for key, each in post.meta.items() if each[0] != "a:0:{}"}
        meta |= {key: "" for key in _ZERO_IS_NO_LIMIT if meta.get(key, "0") == "0"}
        if end := meta.pop("date_expires", meta.pop("expiry_date", "")):
            # Old coupons have a date without a zone, so take the earliest zone.
            meta["expiry_date"] = f"@{end}" if end.isdigit() else f"{end}T00:00+14:00"
        own = [("code", html.unescape(post.title)), ("status", post.status or "draft")]
        if post.status != "trash":
            yield _by_column([*own, *meta.items()], "woocommerce")


def _read_sheet(sheet: Sheet) -> Iterator[Cells]:
    rows = ((number, list(map(clean_cell, row))) for number, row in sheet.rows())
    for _, header in rows:
        titles = [shorten(title, 60) for title in header]
        if is_shopify := any(re.fullmatch("(?i)value.?type", t) for t in titles):
            titles = ["code" if each.lower() == "name" else each for each in titles]
        columns = list(map(_column, titles))
        if "code" in columns and len(set(columns) - {""}) > 1:
            break
    else:
        return
    struck = sheet.struck_rows([columns.index("code")])
    hidden = struck | (sheet.hidden_rows() or frozenset())
    for number, row in rows:
        if any(row) and row != header:
            titled = zip(chain(titles, repeat("")), row, strict=False)
            cells = _by_column(titled, "shopify" if is_shopify else "")
            cells["code"] = cells["code"] or f"(row {number})"
            if sheet.is_hidden or number in hidden:
                cells["status"] = "hidden"
            yield cells


def _column(title: str) -> str:
    return _COLUMNS.get(re.sub(r"[\s_-]", "", title.lower()), "")


def _by_column(titled: Iterable[tuple[str, str]], platform: str) -> Cells:
    cells = defaultdict(str, platform=platform)
    for title, text in titled:
        if (column := _column(title)) and not cells[column]:
            cells[column] = text
        elif text and not _HARMLESS.fullmatch(title):
            cells.setdefault("unknown", quoted(title or "(no title)"))
    return cells


def check_restrictions(cells: Cells) -> None:
    """Raise ``Skipped`` if a code may have a restriction that would be lost."""
    if cells["platform"] == "shopify" and not _SHOPIFY_COLUMNS.issubset(cells):
        raise Skipped("Some of Shopify's columns are missing. Export the codes again.")
    for column, pattern, reason in _REQUIREMENTS:
        if cells[column] and not re.fullmatch(pattern, cells[column].lower()):
            raise Skipped(reason)
    if title := cells["unknown"]:
        advice = "" if cells["platform"] else " Delete the column if it does not."
        raise Skipped(f"The field {title} may restrict the code.{advice}")
    if "usage limit" not in cells and yes_or_no(cells["used"] or "0") is not False:
        raise Skipped("The code has been used, and the file has no Usage limit.")
    if cells["status"].lower() == "scheduled" and not cells["start"]:
        raise Skipped("The code is scheduled, but has no start.")
    if cells["platform"] == "shopify" and cells["minimum"].isdigit():
        raise Skipped("The minimum has no decimals, so it may be a number of items.")
    is_free = cells["discount class"].lower() == "shipping"
    if is_free or (cells["platform"] and cells["free shipping"] not in ("", "no")):
        raise Skipped("The file does not say which countries and methods ship free.")
    if (cells["value type"], cells["exclude sale items"]) == ("fixed_cart", "yes"):
        raise Skipped("The code is only for carts without any sale item.")


def resolve_value(cells: Cells) -> None:
    """Move a code's value to ``percent`` or ``amount``, as its type or unit says."""
    given = [column for column in ("percent", "amount", "value") if cells[column]]
    if not given:
        return
    text = cells.pop(given[0]).removeprefix("-")
    kind = f"{cells['value type']} {cells['type']}".lower()
    if re.fullmatch(r" *(percent(age)?)( | amount off)?", kind):
        column = "percent"
    elif re.fullmatch(r" *(fixed(.cart|.amount)?|amount)( | amount off)?", kind):
        column = "amount"
    elif kind.strip():
        raise Skipped("The discount is per item, or of a type that this shop lacks.")
    elif "%" in text or given == ["percent"]:
        column = "percent"
    else:
        column = "amount" if re.search(r"[^\d\s.,']", text) else given[0]
    if not cells["platform"] and re.fullmatch(r"0[.,]\d+|1([.,]0+)?", text):
        raise Skipped("A workbook stores 10% as 0.1. Save it as CSV, or add the unit.")
    contradicts = (given[0], column) == ("percent", "amount")
    if column == "value" or contradicts or len(given) > 1:
        raise Skipped("Write one discount as text with its unit, as in 10% or 10 EUR.")
    cells[column] = text
