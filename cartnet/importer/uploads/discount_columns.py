"""Recognises the column titles in a file of discount codes."""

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
_WOOCOMMERCE_LIMITS: Final = (
    *("usagelimit", "usagelimitperuser", "limitusagetoxitems", "maximumamount"),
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
