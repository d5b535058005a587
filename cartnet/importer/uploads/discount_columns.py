"""Recognises the column titles in a file of discount codes.

For the manual:

You can upload Shopify's discount export, the coupons in WordPress's export, or a list
of your own. A list is a CSV file or a workbook with some of these columns. The titles
that databases use for them work too, such as ``min_order_amount`` or ``expiresAt``.

:column Code: The code that customers enter. This column is required. A number
    keeps the letters and zeros of its format, as in ``GV-0042``.
:column Discount: ``10%`` or ``10 EUR``, as text or as a number with that format.
:column Percent, Amount: The discount as a bare number. A number up to 1 always needs
    its unit, because 0.1 may mean 10%.
:column Minimum: The minimum order amount, such as ``1250`` or ``12.50``.
:column Start, Last day, End: A date such as ``2030-12-31``, ``1.5.30`` or
    ``1 May 2030``, with or without a time. A code still works on its ``Last day``, but
    not on the day of its ``End`` (or ``Expires``).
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
:column Status: A code is skipped unless this cell is empty, ``active``, ``enabled``,
    ``true``, ``scheduled``, ``publish`` or ``published``.
:column Single use: Yes or no. With yes, the code works once in all.
:column Currency: A code is skipped unless this cell is empty or the shop's currency.
:column Discount class, Customers, Context: A platform's restrictions to certain
    products, customers or markets. A restricted code is skipped.

Sheet names, headings, comments and the columns ``Name``, ``Title``, ``Note``,
``Description``, ``Remark`` and ``Comment`` have no effect, so the preview quotes them
for you to check. Colours of cells are not read.

A list may also have these columns of a database's table:

- ``active``, ``enabled``, ``published`` and ``valid``: a code is skipped unless the
  cell says yes.
- ``deleted``, ``deleted_at``, ``disabled``, ``archived``, ``expired``, ``revoked`` and
  titles such as ``first_order_only``: a code is skipped unless the cell is empty or
  says no.
- ``id``, ``uuid``, ``created_at``, ``updated_at``, ``created_by``, ``image`` and
  ``stackable`` have no effect.

``NULL`` counts as an empty cell, except as a status or a type. ``t`` and ``f`` mean yes
and no. A title such as ``id``, ``is_active`` or ``expires_at`` marks a list as a
database's export. There, a time without a zone is read as UTC or as the shop's time,
whichever is stricter, and a code no longer works on the day of its ``valid_until``.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.rows.text import quoted
from cartnet.importer.uploads.discount_terms import Cells

_COUNT_TITLES: Final = (
    "timesused timesusedintotal usagecount usedcount usescount usecount currentuses"
    " currentusage timesredeemed redemptioncount redeemedcount totaluses"
)
_MARK_TITLES: Final = (
    "redeemed spent usedon dateused redeemedon eingelöst eingelöstam benutzt verwendet"
    " isused usedat isredeemed redeemedat"
)
_SYNONYMS: Final = {
    "code": "discountcode couponcode coupon promocode promotioncode voucher vouchercode"
    " posttitle gutschein gutscheincode rabattcode aktionscode codepromo kortingscode"
    " código codice",
    "percent": "percentage percentoff discount% discount(%) discountpercent %off"
    " discountpercentage prozent rabatt% rabatt(%) rabattin%"
    " discountpct percentdiscount percentageoff percentagediscount",
    "amount": "amountoff betrag montant bedrag flatdiscount fixeddiscount",
    "value": "discount couponamount discountvalue discountamount rabatt wert remise"
    " réduction korting descuento sconto promoamount voucheramount",
    "value type": "discounttype discountkind",
    "minimum": "minimumamount minimumorder minimumpurchaserequirements minimumspend"
    " minimumordervalue minorder minspend minordervalue mindestbestellwert"
    " minamount minorderamount minimumorderamount minordertotal minsubtotal"
    " minpurchase minimumpurchase minpurchaseamount minimumpurchaseamount"
    " mincartvalue mincartamount",
    "start": "startdate firstday validfrom gültigab gültigvon"
    " startsat startat starttime validfromdate",
    "end": "enddate expires expiry expirydate expirationdate dateexpires ablaufdatum"
    " expiresat expireat expiredat expiryat expireson expiredate expiration endsat"
    " endat endtime validto validtill",
    "last day": "validuntil gültigbis",
    "usage limit": "usagelimitpercode maxuses maximumuses maxusage maxusagecount"
    " maxredemptions maxtotaluses totalusagelimit",
    "used": f"{_COUNT_TITLES} {_MARK_TITLES}",
    "once per customer": "appliesoncepercustomer onceperuser",
    "usage limit per user": "usagelimitpercustomer maxusesperuser maxusespercustomer"
    " peruserlimit percustomerlimit limitperuser usesperuser usespercustomer",
    "single use": "issingleuse onetime onetimeuse isonetime",
    "currency": "currencycode",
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
    r"name|title|notes?|description|comments?|remarks?|post_excerpt"
    r"|notiz(en)?|bemerkung(en)?|beschreibung|kommentar",
    re.IGNORECASE,
)
_HARMLESS: Final = re.compile(
    rf"{NOTE_TITLE.pattern}|combines.with.\w+.discounts|individual.use|apply_before_tax"
    r"|_used_by|_edit_(lock|last)|_wp_old_(slug|date)|_coupon_held_.*|_maybe_used_by_.*",
    re.IGNORECASE,
)
_PREFIX: Final = re.compile("^(coupon|promo(tion)?|voucher)(?=.)")
_BOOKKEEPING: Final = re.compile(
    r"(code|discount)?(id|uuid)|v|(created|updated|modified|inserted)(at|on|by|date)?"
    r"|date(created|updated|modified|added)|last(modified|updated|used)(at)?"
)
_REFERENCE: Final = re.compile(r"(coupon|promo|voucher|discount|code).*id")
_IRRELEVANT: Final = re.compile(r"image(url)?|(is)?(stackable|combinable)")
"""Matches titles that restrict nothing here, where an order has at most one code."""

_ENABLING: Final = re.compile(r"(is)?(active|enabled|published|valid)")
_DISABLING: Final = re.compile(
    r"(is)?(inactive|expired|(deleted|disabled|archived|revoked)(at)?)"
)
_RESTRICTING: Final = re.compile(r".+only|(is|for)?(firstorder|new(user|customer)s?)")
_DATABASE_STYLE: Final = re.compile(r"is[_A-Z].+|.+(_at|[a-z]At)")
_FLAG_COLUMNS: Final = frozenset(
    {"used", "status", "single use", "once per customer"}
    | {"free shipping", "exclude sale items"}
)
_POSTGRESQL_FLAGS: Final = {"t": "true", "f": "false"}
_WOOCOMMERCE_HARMLESS: Final = ("id", "postdate", "postauthor", "usedby")
_WOOCOMMERCE_LIMITS: Final = frozenset(
    {"usagelimit", "usagelimitperuser", "limitusagetoxitems", "maximumamount"}
)
"""The fields in which WooCommerce writes 0 for no limit."""


def column_of(title: str) -> str:
    """Return the column that a title names, or an empty string."""
    return _COLUMNS.get(_to_name(title), "")


def is_bookkeeping(title: str) -> bool:
    """Return whether a title names a database row's id, or a part of its history."""
    return _BOOKKEEPING.fullmatch(_to_name(title)) is not None


def is_database_title(title: str) -> bool:
    """Return whether a title is understood, although ``column_of`` gives no column."""
    kinds = _BOOKKEEPING, _IRRELEVANT, _ENABLING, _DISABLING, _RESTRICTING
    return any(kind.fullmatch(_to_name(title)) for kind in kinds)


def find_platform(titles: list[str]) -> str:
    """Return the platform that exports these titles, or an empty string for a list."""
    found = set(map(_simplify, titles))
    if "valuetype" in found and not {"code", "id"} <= found:
        return "shopify"
    has_own_title = "coupon_amount" in titles or "individualuse" in found
    is_woocommerce = has_own_title and {"discounttype", "couponamount"} <= found
    return "woocommerce" if is_woocommerce else ""


def by_column(titled: Iterable[tuple[str, str]], platform: str) -> Cells:
    """Turn the titles and texts of one code into its :data:`Cells`."""
    cells = defaultdict(str, platform=platform)
    names: list[str] = []
    for title, text in titled:
        names.append(name := _to_name(title))
        # After the first column, promotion_id may refer to another table's conditions.
        is_reference = len(names) > 1 and _REFERENCE.fullmatch(_simplify(title))
        if not (platform or is_reference):
            text = _read_list_cell(cells, title, text)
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
    if not platform:
        _relate_columns(cells, names)
    return cells


def _relate_columns(cells: Cells, names: list[str]) -> None:
    """Settle the meanings that depend on a list's other titles."""
    values = [name for name in names if _COLUMNS.get(name) in ("value", "amount")]
    if values == ["discountamount"] and "percent" in cells:
        cells["amount"] = cells.pop("value")
    if set(names) & set(_MARK_TITLES.split()) and cells["used"] in ("", "0"):
        cells["used as"] = "mark"  # A counter beside it does not make a code reusable.
    if "amountoff" in names and (cells["database"] or "timesredeemed" in names):
        cells["counts cents"] = "yes"  # These are Stripe's titles.
    if cells["database"] and "validuntil" in names:
        cells["excludes last day"] = "yes"  # Programs compare with the day's midnight.


def _read_list_cell(cells: Cells, title: str, text: str) -> str:
    """Record in ``cells`` what a database's column implies, and return its text.

    The text is empty if this has dealt with the column, so that it is not unknown.
    """
    name = _to_name(title)
    flag = _POSTGRESQL_FLAGS.get(text, text)
    says_no = flag.lower() in ("", "0", "false", "no", "n")
    if text and (is_bookkeeping(title) or _DATABASE_STYLE.fullmatch(title)):
        cells["database"] = "yes"
    if name.endswith(("cents", "minor", "minorunits", "paise")):
        cells["counts cents"] = "yes"
    if _ENABLING.fullmatch(name) and not yes_or_no(flag):
        cells["inactive"] = "yes"
    if _DISABLING.fullmatch(name) and not says_no:
        cells["inactive"] = "yes"
    if _RESTRICTING.fullmatch(name) and not says_no:
        return text
    if name == "id" and re.search(r"[@\s]", text):
        return text  # It may name the only customer who can use the code.
    if is_database_title(title):
        return ""
    return flag if column_of(title) in _FLAG_COLUMNS else text


@lru_cache(maxsize=1024)
def _to_name(title: str) -> str:
    """Simplify a title, and drop a table's name from one such as ``coupon_status``."""
    name = _simplify(title)
    return name if name in _COLUMNS else _PREFIX.sub("", name)


def _simplify(title: str) -> str:
    return re.sub(r"[\s._-]", "", title.lower()).rstrip(":?")
