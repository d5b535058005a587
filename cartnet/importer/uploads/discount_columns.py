"""Recognises the column titles in a file of discount codes.

For the manual:

You can upload Shopify's discount export, the coupons in WordPress's export, or a list
of your own. A list is a CSV file or a workbook with some of these columns:

:column Code: The code that customers enter. This column is required.
:column Discount: ``10%`` or ``10 EUR``, as text or as a number with that format.
:column Percent, Amount: The discount as a bare number. A number up to 1 always needs
    its unit, because 0.1 may mean 10%.
:column Minimum: The minimum order amount, such as ``1250`` or ``12.50``.
:column Start, Last day, End: A date such as ``2030-12-31``, ``1.5.30`` or
    ``1 May 2030``, in the shop's time zone. A date in digits may have a time.
    ``03/04/2030`` is skipped, because it has two readings. A year of two digits must be
    below 60, in a date with dots. A code still works on its ``Last day``, but not on
    the day of its ``End`` (or ``Expires``).
:column Usage limit, Usage limit per user: A whole number, or nothing for no limit. The
    limit per user can only be 1. A 0 means no limit only in WooCommerce's files, and in
    lists with its titles ``discount_type`` and ``coupon_amount``.
:column Used: The number of past uses, or yes or no. If this column seems to tick off
    vouchers, codes without a limit work only once. It seems so if it has words, dates
    or money such as ``50.00``. Without a column ``Usage limit``, it also seems so if it
    has empty cells, or both 0 and 1.
:column Times used: The number of past uses. It never makes a code work only once.
:column Redeemed, Spent: A code is skipped unless this cell is empty, 0 or no, because a
    number may be money. If the column has any value, codes without a limit work only
    once.
:column Free shipping, Once per customer, Exclude sale items: Yes or no.
:column Type, Value type: The kind of discount in a platform's export, such as a
    percentage or a fixed amount.
:column Status: A code is skipped unless this cell is empty, ``active``, ``scheduled``
    or ``publish``.
:column Discount class, Customers, Context: A platform's restrictions to certain
    products, customers or markets. A restricted code is skipped.

Sheet names, headings, comments and the columns ``Name``, ``Note``, ``Description``,
``Remark`` and ``Comment`` have no effect, so the preview quotes them for you to check.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Final

from cartnet.importer.rows.text import quoted
from cartnet.importer.uploads.discount_terms import Cells

_COUNT_TITLES: Final = "timesused timesusedintotal usagecount"
_MARK_TITLES: Final = (
    "redeemed spent usedon dateused redeemedon eingelöst eingelöstam benutzt verwendet"
)
_SYNONYMS: Final = {
    "code": "discountcode couponcode coupon promocode promotioncode voucher vouchercode"
    " posttitle gutschein gutscheincode rabattcode aktionscode codepromo kortingscode"
    " código codice",
    "percent": "percentage percentoff discount% discount(%) discountpercent %off"
    " discountpercentage prozent rabatt% rabatt(%) rabattin%",
    "amount": "amountoff betrag montant bedrag",
    "value": "discount couponamount discountvalue discountamount rabatt wert remise"
    " réduction korting descuento sconto",
    "value type": "discounttype",
    "minimum": "minimumamount minimumorder minimumpurchaserequirements minimumspend"
    " minimumordervalue minorder minspend minordervalue mindestbestellwert",
    "start": "startdate firstday validfrom gültigab gültigvon",
    "end": "enddate expires expiry expirydate expirationdate dateexpires ablaufdatum",
    "last day": "validuntil gültigbis",
    "usage limit": "usagelimitpercode maxuses",
    "used": f"{_COUNT_TITLES} {_MARK_TITLES}",
    "once per customer": "appliesoncepercustomer",
    "usage limit per user": "",
    "free shipping": "",
    "exclude sale items": "",
    "status": "poststatus",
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
NOTE_TITLE: Final = re.compile(
    r"name|notes?|description|comments?|remarks?|post_excerpt"
    r"|notiz(en)?|bemerkung(en)?|beschreibung|kommentar",
    re.IGNORECASE,
)
_HARMLESS: Final = re.compile(
    rf"{NOTE_TITLE.pattern}|combines.with.\w+.discounts|individual.use|apply_before_tax"
    r"|_used_by|_edit_(lock|last)|_wp_old_(slug|date)|_coupon_held_.*|_maybe_used_by_.*",
    re.IGNORECASE,
)
_WOOCOMMERCE_HARMLESS: Final = ("id", "postdate", "postauthor", "usedby")
_WOOCOMMERCE_LIMITS: Final = frozenset(
    {"usagelimit", "usagelimitperuser", "limitusagetoxitems", "maximumamount"}
)
"""The fields in which WooCommerce writes 0 for no limit."""


def column_of(title: str) -> str:
    """Return the column that a title names, or an empty string."""
    return _COLUMNS.get(_simplify(title), "")


def find_platform(titles: list[str]) -> str:
    """Return the platform that exports these titles, or an empty string for a list."""
    found = set(map(_simplify, titles))
    if "valuetype" in found:
        return "shopify"
    has_own_title = "coupon_amount" in titles or "individualuse" in found
    is_woocommerce = has_own_title and {"discounttype", "couponamount"} <= found
    return "woocommerce" if is_woocommerce else ""


def by_column(titled: Iterable[tuple[str, str]], platform: str) -> Cells:
    """Sort a code's texts by column. ``unknown`` gets a line for each other title."""
    cells = defaultdict(str, platform=platform)
    for title, text in titled:
        name = _simplify(title)
        if platform == "woocommerce":
            is_unlimited = name in _WOOCOMMERCE_LIMITS and re.fullmatch("0[.0]*", text)
            if is_unlimited or name in _WOOCOMMERCE_HARMLESS:
                text = ""
            elif name == "dateexpires" and re.fullmatch("[0-9]{9,}", text):
                text = f"@{text}"
        if (column := column_of(title)) and cells[column] in ("", text):
            cells[column] = text
            if name in _MARK_TITLES.split():
                cells["used as"] = "mark"
            elif name in _COUNT_TITLES.split():
                cells["used as"] = "count"
        elif text and not _HARMLESS.fullmatch(title):
            cells["unknown"] += f"{quoted(title or '(no title)')}\n"
    return cells


def _simplify(title: str) -> str:
    return re.sub(r"[\s._-]", "", title.lower()).rstrip(":?")
