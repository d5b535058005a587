"""Translates Shopify's discounts, WooCommerce's coupons and plain lists to ``Cells``.

Any value that is not understood may be a restriction, so its code is skipped.

For the manual:

A code is skipped, with a reason, if it is expired, inactive, used up or listed twice,
or if it could become more generous than it was. These codes are skipped too:

- From Shopify: codes for certain products, customers or markets, a minimum number of
  items, Buy X Get Y, and names with spaces. The file does not mark automatic discounts,
  so one with a one-word name does become a code.
- From WooCommerce: coupons for certain products, categories or customers, amounts per
  item, a maximum spend, a limit per customer above 1, amounts that exclude sale items,
  and coupons with a plugin's fields.
- From both: free shipping, because the files do not say where it applies. Codes with a
  minimum are skipped until you confirm in the preview that the minimums are amounts,
  and include tax if this shop's prices do.
- From a list: rows with a value in an unknown column or an error such as ``#N/A``,
  hidden or struck-out rows, totals, and used codes if there is no column
  ``Usage limit``.
- From a database's export, also: codes with a usage limit if no column counts their
  uses, and amounts that may be in cents, such as ``500``. Minimums need the same
  confirmation as a platform's.
"""

import html
import re
from collections import defaultdict
from collections.abc import Iterator
from io import BytesIO
from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.rows.sheets import read_sheets
from cartnet.importer.rows.shown_cells import explain_error
from cartnet.importer.rows.text import clean_cell
from cartnet.importer.rows.wxr import is_wxr, read_posts
from cartnet.importer.uploads.discount_columns import by_column, column_of
from cartnet.importer.uploads.discount_tables import PLACEHOLDER, Remarks, TableReader
from cartnet.importer.uploads.discount_terms import Cells, Skipped

_COUNT: Final = re.compile(r"([0-9]+([.,]00?)?)?")
_AMOUNT_TYPE: Final = "fixed(.cart|.?amount)?|amount(.off)?|flat"
_AMBIGUOUS_NO: Final = ("-1", "draft", "archived", "inactive", "unlisted")
"""Words that mean no in a product's column, but not in the column Used."""

_RENAME_OR_DELETE: Final = (
    " Give a column a known title, such as Minimum, or delete it if it restricts"
    " nothing."
)
_SHOPIFY_COLUMNS: Final = frozenset(
    "minimum customers used status start end".split()
) | {"discount class", "once per customer", "usage limit"}
_INACTIVE: Final = "The file marks the code as inactive."
_REQUIREMENTS: Final = (
    ("status", "(?!hidden).*", "The code is hidden or struck out in the file."),
    ("status", "active|enabled|true|scheduled|publish(ed)?", _INACTIVE),
    ("inactive", "", _INACTIVE),
    ("discount class", "order|shipping", "The code is only for certain products."),
    ("customers", "all", "The code is only for certain customers."),
    ("context", "all", "The code is only for certain customers or markets."),
    ("once per customer", r"[01]([.,]0+)?|\D+", "The limit per customer is above 1."),
    (
        "usage limit per user",
        r"1([.,]0+)?|\D+",
        "The limit per customer can only be 1. For no limit, leave its cell empty.",
    ),
    ("label", "", "The row is a total or a remark, and not a code."),
)
"""The pattern that each column must match unless it is empty, and the reason if not."""


def read_rows(data: bytes, encoding: str | None, remarks: Remarks) -> Iterator[Cells]:
    """Yield each code's cells, and add the file's other texts to ``remarks``."""
    if not is_wxr(data):
        sheet = None
        sheets = read_sheets(
            BytesIO(data), encoding, is_title=lambda t: bool(column_of(t))
        )
        for sheet in sheets:
            yield from TableReader(sheet, remarks).read()
        if sheet:  # Any sheet gives the comments of the whole workbook.
            remarks["Comments"] = {clean_cell(text): [] for text in sheet.comments()}
        return
    for post in read_posts(BytesIO(data), ["shop_coupon"]):
        # This follows WC_Coupon_Data_Store_CPT::read. a:0:{} is PHP's empty array.
        meta = {key: each[0] for key, each in post.meta.items() if each[0] != "a:0:{}"}
        if end := meta.pop("date_expires", meta.pop("expiry_date", "")):
            # Old coupons have a date without a zone, so take the earliest zone.
            meta["expiry_date"] = f"@{end}" if end.isdigit() else f"{end}T00:00+14:00"
        own = [("code", html.unescape(post.title)), ("status", post.status or "draft")]
        if post.status != "trash":
            yield by_column([*own, *meta.items()], "woocommerce")


def limit_vouchers(rows: list[Cells]) -> None:
    """Limit one-time vouchers to one use, unless the file gives them a limit."""
    tables = defaultdict(list)
    for cells in rows:
        has_value = any(map(cells.get, ("percent", "amount", "value", "free shipping")))
        may_tick = not cells["platform"] and cells["used as"] != "count"
        if "used" in cells and has_value and may_tick:
            tables[cells["table"]].append(cells)
    for table in filter(_ticks_off_vouchers, tables.values()):
        for cells in table:
            is_reused = re.fullmatch(r"[2-9]|[1-9][0-9]+", cells["used"])
            if not cells.get("usage limit") and not is_reused:
                cells["usage limit"] = cells["voucher"] = "1"


def _ticks_off_vouchers(table: list[Cells]) -> bool:
    """Return whether the column Used marks spent vouchers, instead of counting uses."""
    texts = {cells["used"] for cells in table}
    marks = {t for t in texts if not (explain_error([t]) or PLACEHOLDER.fullmatch(t))}
    has_words_or_dates = not all(map(_COUNT.fullmatch, marks))
    has_limits = any("usage limit" in cells for cells in table)
    return (
        has_words_or_dates
        or any(map(_has_spent_money, table))
        or (table[0]["used as"] == "mark" and any(marks))
        or (not has_limits and ("" in marks or marks == {"0", "1"}))
    )


def _has_spent_money(cells: Cells) -> bool:
    """Return whether a code for an amount has a number such as 50.00 under Used."""
    is_amount = not cells["percent"] and "%" not in cells["value"]
    return is_amount and re.fullmatch(r"[0-9]+[.,]00", cells["used"]) is not None


def check_restrictions(cells: Cells) -> None:
    """Raise ``Skipped`` if a code may have a restriction that would be lost."""
    if row := cells["unknown titles row"]:
        raise Skipped(f"Row {row} seems to have other titles. Rename or delete them.")
    if error := explain_error(cells.values()):
        raise Skipped(error)
    if cells["platform"] == "shopify" and not _SHOPIFY_COLUMNS.issubset(cells):
        raise Skipped("Some of Shopify's columns are missing. Export the codes again.")
    for column, pattern, reason in _REQUIREMENTS:
        if cells[column] and not re.fullmatch(pattern, cells[column].lower()):
            raise Skipped(reason)
    unknown = dict.fromkeys(cells["unknown"].splitlines())
    if any(column_of(title.strip('"')) == "code" for title in unknown):
        raise Skipped(
            "The row has a second code, which is skipped too. Put tables below each"
            " other."
        )
    if titles := ", ".join(unknown):
        advice = "" if cells["platform"] else _RENAME_OR_DELETE
        raise Skipped(f"These fields may restrict the code: {titles}.{advice}")
    has_limit = cells.get("usage limit") or yes_or_no(cells["single use"])
    if cells["database"] and has_limit and "used" not in cells:
        raise Skipped(
            "The code has a usage limit, but the file does not say how often it was"
            " used. Add a column Times used."
        )
    if cells["used as"] == "mark" and re.fullmatch(r"0*[1-9][\d.,]*", cells["used"]):
        raise Skipped(
            "The code has been used. If the column counts uses, call it Times used."
        )
    if "usage limit" not in cells and yes_or_no(cells["used"] or "0") is not False:
        raise Skipped("The code has been used, and the file has no Usage limit.")
    used = cells["used"].lower()
    says_no = yes_or_no(used) is False and used not in _AMBIGUOUS_NO
    if not (_COUNT.fullmatch(used) or says_no):
        raise Skipped("The code has been used, or its uses are not whole numbers.")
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
    # A table with a column for each kind of discount may have 0 in the other one.
    given = [c for c in given if not re.fullmatch("0[.,0]*", cells[c])] or given
    text = cells.pop(given[0]).removeprefix("-")
    if with_off := re.fullmatch(r"(?i)(.*[^\d\s.,].*) off", text):  # 10% off
        text = with_off[1]
    kind = f"{cells['value type']} {cells['type']}".lower()
    if re.fullmatch(r" *(percent(age)?(.off)?|pct)( | amount off)?", kind):
        column = "percent"
    elif re.fullmatch(rf" *({_AMOUNT_TYPE})( | amount off)?", kind):
        column = "amount"
    elif kind.strip():
        raise Skipped("The discount is per item, or of a type that this shop lacks.")
    elif "%" in text or given == ["percent"]:
        column = "percent"
    else:
        column = "amount" if re.search(r"[^\d\s.,']", text) else given[0]
    if not cells["platform"] and re.fullmatch(r"0[.,]\d+|1([.,]0+)?", text):
        raise Skipped("A number up to 1 may be a fraction. Add its unit, as in 10%.")
    contradicts = (given[0], column) == ("percent", "amount")
    if column == "value" or contradicts or len(given) > 1 or cells[column]:
        raise Skipped("Write one discount with its unit, as in 10% or 10 EUR.")
    if column == "amount" and cells["counts cents"]:
        raise Skipped(
            "The amount may be in cents. Write it as in 12.50, and rename or delete the"
            " columns that count cents."
        )
    cells[column] = text
