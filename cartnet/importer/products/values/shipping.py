"""Reads an item's weight, shipping class and lead time, and whether it is shipped."""

import html
import re
import unicodedata
from decimal import Decimal
from functools import lru_cache
from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.known_platforms import ETSY
from cartnet.importer.fields.context import Context, WeightUnit
from cartnet.importer.fields.product_rows import Note, ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.text import one_line, quoted
from cartnet.shop.api.arguments import describe_type
from cartnet.shop.api.field_types import WEIGHT_GRAMS_MAX, Weight

_GRAMS: Final[dict[WeightUnit, Decimal]] = {
    "g": Decimal(1),
    "kg": Decimal(1000),
    "oz": Decimal("28.349523125"),
    "lb": Decimal("453.59237"),
}
_UNIT_NAMES: Final[dict[WeightUnit, str]] = {
    "g": "g gr gram grams г 克 公克",
    "kg": "kg kgs kilogram kilograms кг 公斤",
    "oz": "oz ounce ounces uncje onça унция 盎司",
    "lb": "lb lbs pound pounds livres funty фунт 磅",
}
_UNITS: Final = {
    name: unit for unit, each in _UNIT_NAMES.items() for name in each.split()
}
_WORD: Final = re.compile(r"[^\W\d_]+")
_WHOLE_NUMBER: Final = re.compile(r"([0-9]{1,9})([.,]00?)?")
_NOT_SHIPPED: Final = frozenset(("digital", "d", "service", "virtual", "downloadable"))
_DOWNLOAD_WORD: Final = re.compile(
    r"download|\b(digital(e[mnrs]?|i)?|printables?|pdfs?|svgs?|druckbar\w*|numériques?"
    r"|télécharg\w+|imprim[ai]bles?|descarga(bles?)?|stampabil[ei])\b",
    re.IGNORECASE,
)
_MAY_BE_DOWNLOAD: Final = Note(
    "Etsy's file does not mark downloads, so customers pay shipping for them. Turn off"
    " shipping for each download, and send its file to buyers yourself. Judging by"
    " their titles, these may be downloads",
    is_warning=True,
)


def read_weight(row: ProductRow, context: Context) -> int | None:
    """Return the weight in grams. An empty cell in cartnet's export clears it.

    :raises InvalidCell: if the weight is invalid. In another platform's export, or
        in a list's column with a title such as "Weight", it is ignored instead.
    """
    header = context.header
    role = "weight" if "weight" in row.texts else "weight_grams"
    if not row.text(role).strip():
        return 0 if header.is_own_export and role in row.texts else None
    try:
        unit = _stated_unit(row, role, context)
        if role == "weight" or (unit and header.title_of(role).lower() != role):
            grams = _convert(row, role, unit, context)
        else:
            grams = parse_number(row.number(role), decimals=0).value
        if grams != grams.to_integral_value() or not 0 <= grams <= WEIGHT_GRAMS_MAX:
            expected = describe_type(Weight)
            raise ValueError(f"it must be {expected}, not {quoted(row.text(role))}")
    except ValueError as error:
        if role != "weight" and not header.is_platform_export:
            raise InvalidCell(role, str(error)) from None
        row.note(f"Invalid cells in {header.title_of(role)} were left out")
        return None
    return int(grams)


def local_weight_unit(context: Context) -> WeightUnit:
    """Return the unit that is usual where the shop's currency is used."""
    return "lb" if context.currency.code in (None, "USD") else "kg"


def _stated_unit(row: ProductRow, role: str, context: Context) -> WeightUnit | None:
    """Return the unit that the file gives for a weight, or else the user's choice."""
    texts = (row.text(role), row.text("weight unit"), context.header.title_of(role))
    return next(filter(None, map(_unit_in, texts)), context.options.weights)


def _convert(
    row: ProductRow, role: str, unit: WeightUnit | None, context: Context
) -> Decimal:
    """Convert a weight to whole grams."""
    header, cell = context.header, row.number(role)
    figure = _WORD.sub("", cell) if isinstance(cell, str) and _unit_in(cell) else cell
    usual = unit or header.platform.weight_unit or local_weight_unit(context)
    # Fractions with three digits are common in kilograms, and rare in grams.
    amount = context.parse_number(figure, decimals=0 if usual == "g" else 3).value
    if unit is None and amount:
        other = "lb" if usual == "kg" else "kg"
        text = f"The file names no unit for weights, so they were read as {usual}"
        row.notes.append(Note(text, is_warning=True, option=("weights", other)))
    return (amount * _GRAMS[usual]).to_integral_value()


@lru_cache(maxsize=64)
def _unit_in(text: str) -> WeightUnit | None:
    words = _WORD.findall(unicodedata.normalize("NFKC", text).casefold())
    return next((_UNITS[word] for word in words if word in _UNITS), None)


def read_shipping_class(row: ProductRow, header: Header) -> str:
    """Return the shipping class, which is empty if the row has none."""
    text = row.text("shipping_class")
    if header.source == "WooCommerce":
        # It escapes commas in its exports, and stores "&" and "<" as entities.
        text = html.unescape(text.replace("\\,", ","))
    return text.strip() if header.is_own_export else one_line(text)


def read_lead_days(row: ProductRow, header: Header) -> int | None:
    """Return the lead time in days. An empty cell in cartnet's export clears it.

    :raises InvalidCell: if the cell is not a whole number.
    """
    text = row.text("lead_days").strip()
    if not text:
        return 0 if header.is_own_export and "lead_days" in row.texts else None
    if not (found := _WHOLE_NUMBER.fullmatch(text)):
        reason = f"it must be a whole number of working days, not {quoted(text)}"
        raise InvalidCell("lead_days", reason)
    return int(found[1])


def requires_shipping(row: ProductRow, context: Context) -> bool | None:
    """Return whether an item is shipped, or None if the file does not say.

    :raises InvalidCell: if the cell is invalid, except in another platform's export.
    """
    header, text = context.header, row.text("requires_shipping").strip()
    if text and yes_or_no(text) is None:
        if not header.is_platform_export:
            reason = f"expected yes or no, not {quoted(text)}"
            raise InvalidCell("requires_shipping", reason)
        title = header.title_of("requires_shipping")
        row.note(f"Invalid cells in {title} were left out")
    if text or not header.is_platform_export:
        return yes_or_no(text)
    if header.platform is ETSY and _DOWNLOAD_WORD.search(row.text("name")):
        row.notes.append(_MAY_BE_DOWNLOAD)
    # In WooCommerce, even a "downloadable" product is shipped, unless its type also
    # says "virtual".
    kind = row.word("product type") or row.word("kind")
    is_virtual = kind in _NOT_SHIPPED or "virtual" in kind
    return False if is_virtual or yes_or_no(row.text("virtual")) else None
