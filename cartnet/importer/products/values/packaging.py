"""Reads what a product's packaging says: its GTIN and its net content.

A product can be sold without these fields, so an invalid cell is ignored and does not
make its row invalid.
"""

import re
import unicodedata
from decimal import Decimal
from typing import Final

from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.rows.text import SCIENTIFIC_ID
from cartnet.shop.api.field_types import Gtin, NetContent, is_valid
from cartnet.shop.catalogue import gtin

_AROUND_DIGITS: Final = re.compile(r"[\s'’\"=-]|[.,]0{1,2}\Z")
"""Matches the characters to remove from a GTIN.

People use them to group its digits, and programs use them to protect or pad it.
"""

_RESTORABLE_LENGTHS: Final = (10, 11)
"""The lengths that a UPC can have after a spreadsheet has dropped its leading zeros.

Shorter numbers are not restored, because they are more probably article numbers. The
check digit cannot settle that, since one in ten numbers passes it by chance.
"""

_UNIT_NAMES: Final = {
    "0.001 g": "mg",
    "1 g": "g gr gram grams gramm gramme grammes gramos г",
    "1 kg": "kg kgs kilo kilos kilogramm кг",
    "28.3495 g": "oz",
    "453.592 g": "lb lbs",
    "1 ml": "ml мл",
    "10 ml": "cl",
    "100 ml": "dl",
    "1 l": "l lt ltr liter liters litre litres litro litros л",
    "0.001 m": "mm",
    "0.01 m": "cm",
    "1 m": "m lfm meter meters metre metres metro metros",
    "1 m2": "m2 qm sqm",
    "1 m3": "m3 cbm",
    "1 pcs": "pcs pc ct item piece pieces st stk stück pièce pièces uds unidades pz",
}
_UNITS: Final = {
    name: (Decimal(size.split()[0]), size.split()[1])
    for size, names in _UNIT_NAMES.items()
    for name in names.split()
}
_WORD: Final = r"[^\W\d_]+[23]?"
_CONTENT: Final = re.compile(
    rf"(?:(?P<count>[0-9]{{1,4}}) ?[x×*] ?)?(?P<amount>[0-9.,]{{1,12}})"
    rf" ?(?P<unit>{_WORD})?\.?"
)


def read_gtin(row: ProductRow, header: Header) -> str | None:
    """Return a row's GTIN, or "" if its cell is empty, or None if it is invalid."""
    text = row.text("gtin")
    if header.is_own_export and is_valid(text, Gtin):
        # Do not verify the check digit. The shop accepts GTINs with a wrong check
        # digit, so its own export may contain them.
        return text
    digits = _AROUND_DIGITS.sub("", text)
    if not digits.strip("0"):
        return ""
    is_old_isbn = len(digits) == 10 and "isbn" in header.title_of("gtin").lower()
    if (
        len(digits) in _RESTORABLE_LENGTHS
        and not is_old_isbn
        and gtin.is_valid(digits.zfill(12))
    ):
        row.note("Leading zeros were restored to GTINs")
        return digits.zfill(12)
    if gtin.is_valid(digits):
        return digits
    if SCIENTIFIC_ID.fullmatch(digits):
        row.note(
            "GTINs that a spreadsheet has shortened to a form such as 4.00638E+12 were"
            " left out; format their column as Text",
            is_warning=True,
        )
    else:
        row.note("GTINs with a wrong length or check digit were left out")
    return None


def read_net_content(row: ProductRow, header: Header) -> str | None:
    """Return the normalised net content; "" for an empty cell, None for a bad one.

    If the cell has no unit, the unit comes from the column's title, as in "Content
    (ml)".
    """
    text = row.text("net_content")
    if not text or (header.is_own_export and is_valid(text, NetContent)):
        return text
    content = parse_content(
        text, row.text("content unit") or header.title_of("net_content")
    )
    if content is None or not is_valid(content, NetContent):
        row.note("Net contents that are not in a form such as 0.75 l were left out")
        return None
    return content


def parse_content(text: str, unit_hint: str = "") -> str | None:
    """Return an amount such as ``6 x 33 cl`` in the shop's units, or None."""
    match = _CONTENT.fullmatch(_fold(text))
    if match is None:
        return None
    names = [match["unit"]] if match["unit"] else re.findall(_WORD, _fold(unit_hint))
    units = {_UNITS[name] for name in names if name in _UNITS}
    if len(units) != 1:
        return None
    size, unit = units.pop()
    # 1.000 g means a thousand grams, but 1.500 kg means one and a half kilograms.
    is_small = unit in ("g", "ml", "pcs") and size <= 1
    try:
        amount = parse_number(match["amount"], decimals=0 if is_small else 3).value
    except ValueError:
        return None
    total = amount * size * int(match["count"] or 1)
    return f"{total.quantize(Decimal('1e-6')).normalize():f} {unit}"


def _fold(text: str) -> str:
    return unicodedata.normalize("NFKC", text).casefold()
