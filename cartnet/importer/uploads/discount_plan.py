"""Decides which discount codes of a file to create."""

from collections import Counter, defaultdict
from itertools import islice
from typing import Any, Final

import msgspec

from cartnet.importer.rows.encodings import EncodingSample
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import SCIENTIFIC_ID, printable, shorten
from cartnet.importer.uploads import discount_rows
from cartnet.importer.uploads.discount_notices import list_notices, quote
from cartnet.importer.uploads.discount_tables import HEADINGS, Remarks
from cartnet.importer.uploads.discount_terms import Cells, Skipped, parse_terms
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.discounts.calls import DiscountCode, PutDiscountArgs, normalise_code
from cartnet.shop.discounts.results import Discount
from cartnet.shop.discounts.rules import DISCOUNTS_MAX, EXISTS, TOO_MANY
from cartnet.shop.settings.model import Settings

DISCOUNT_ROWS_MAX: Final = 50_000
"""The most codes in an uploaded file, including those that are skipped."""

_UNCLEAR_MINIMUMS: Final = {
    "shopify": "The file does not say whether the minimum counts money or items.",
    "woocommerce": "The file does not say whether the minimum includes tax.",
    "database": "The file does not say whether the minimum includes tax.",
}


class DiscountReport(msgspec.Struct):
    """The codes that a file creates, and the others by their reason for skipping.

    :ivar skipped: The codes that are left out, listed under each reason.
    :ivar notices: Things to check before the codes are created.
    :ivar imported: False for a preview.
    :ivar has_unclear_minimums: Whether the file has minimums whose meaning the owner
        must confirm.
    :ivar encoding: The encoding to check, or null for Unicode or a modern workbook.
    """

    discounts: list[Discount]
    skipped: dict[str, list[str]]
    notices: list[str]
    imported: bool = False
    has_unclear_minimums: bool = False
    encoding: EncodingSample | None = None

    def skip(self, code: str, reason: str) -> None:
        self.skipped.setdefault(reason, []).append(printable(shorten(code, 60)))


def plan_upload(
    data: bytes,
    shop: Settings,
    stored: set[str],
    now: float,
    trusts_minimums: bool,
    highest_price: int | None,
    encoding: str | None = None,
) -> DiscountReport | UnreadableFile:
    """Return the preview of an upload, or why the file is of no use."""
    remarks: Remarks = defaultdict(dict)
    try:
        found = discount_rows.read_rows(data, encoding, remarks)
        rows = list(islice(found, DISCOUNT_ROWS_MAX + 1))
    except UnreadableFile as error:
        return UnreadableFile(str(error))
    if len(rows) > DISCOUNT_ROWS_MAX:
        return UnreadableFile(f"it has more than {DISCOUNT_ROWS_MAX} codes")
    if not rows:
        start = " / ".join(map(quote, islice(remarks[HEADINGS], 3)))
        return UnreadableFile(
            "it has no coupons, and no rows under the titles Code and Discount"
            + (f"; it begins with {start}" if start else "")
            + "; put those two titles above your codes and their discounts"
        )
    discount_rows.limit_vouchers(rows)
    report = DiscountReport([], {}, [])
    counts = Counter(normalise_code(cells["code"]) for cells in rows)
    for cells in rows:
        code = normalise_code(cells["code"])
        try:
            if code in stored:
                raise Skipped(EXISTS.message)
            if counts[code] > 1:
                raise Skipped("The file has this code more than once.")
            discount = _to_discount(code, cells, shop, now)
            source = "database" if cells["database"] else cells["platform"]
            if discount.minimum and source and not trusts_minimums:
                report.has_unclear_minimums = True
                raise Skipped(_UNCLEAR_MINIMUMS[source])
            if len(stored) + len(report.discounts) >= DISCOUNTS_MAX:
                raise Skipped(TOO_MANY.message)
            report.discounts.append(discount)
        except Skipped as reason:
            report.skip(cells["code"], str(reason))
    report.notices += list_notices(report.discounts, rows, remarks, highest_price)
    return report


def _to_discount(code: str, cells: Cells, shop: Settings, now: float) -> Discount:
    discount_rows.check_restrictions(cells)
    discount_rows.resolve_value(cells)
    discount = parse_terms(code, cells, shop, now)
    if not is_valid(code, DiscountCode) or SCIENTIFIC_ID.fullmatch(code):
        raise Skipped("A code can have 40 characters, and no spaces. Rename it.")
    reduces_items = discount.percent or discount.amount
    if not (reduces_items or discount.free_shipping):
        raise Skipped("The code has no discount. Put one in a column titled Discount.")
    if reduces_items and discount.free_shipping:
        raise Skipped("A code cannot give both a discount and free shipping.")
    if discount.ends_at is not None and discount.ends_at <= (discount.starts_at or 0):
        raise Skipped("The code ends before it starts.")
    if not is_valid(to_arguments(discount), PutDiscountArgs):
        raise Skipped("An amount, a limit or a date is too large.")
    return discount


def to_arguments(discount: Discount) -> dict[str, Any]:
    """Return the arguments of ``put_discount`` that create a code, but change none."""
    terms = msgspec.to_builtins(discount)
    del terms["used"]
    return {**terms, "if_absent": True}
