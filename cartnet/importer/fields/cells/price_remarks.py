"""Separates a price from the words that suppliers add, as in "from 5.00 / kg"."""

import re
from functools import lru_cache
from typing import Final, NamedTuple

from cartnet.importer.fields.cells.money import parse_number

_CELL_CHARACTERS_MAX: Final = 100

_NO_PRICE: Final = re.compile(
    r"[$€£]?[-–—?/ ]+[$€£]?|n[./]?a\.?|p\.?o\.?[ar]\.?|a\. ?a\.?|tb[acd]|n\.?c\.?"
    r"|\D*\b(request|call|ask|enquire|inquire|quote|anfrage|tagespreis|demande|devis"
    r"|consult\w*|richiesta|aanvraag|zapytanie|dotaz|запросу|договор\w*"
    r"|дог|уточн\w*|звоните|заказ|запитом|договірна|cotizar|convenir|combinar|telefon\w*"
    r"|uzgodnienia|negocjacji|vereinbarung|dohodou|sorunuz)\b\D*"
)
_PIECE: Final = (
    r"(?:each|ea|pcs?|piece|unit|item|st|stk|stck|stück|pi[eè]ce|pce|unité|u|uds?"
    r"|unidad|un|pz|pezzo|stuk|szt|ks|шт)\.?"
)
_PER: Final = r"(?:[/\\]|\b(?:per|pro|je|par|por|la|le|za|за)\b|\bp\.) ?(?:1 )?"
_TAX: Final = (
    r"(?:\d{1,2}(?:[.,]\d)? ?% ?)?(?:vat|tax|mwst|ust|tva|iva|btw|dph|kdv|ндс|пдв)\b\.?"
)
# DA and CA$ are currencies.
_FROM: Final = (
    r"(?:ab|from|[aà] partir de|d[eè]s|desde|d(?-i:a)|vanaf|od|от|від|ca\.|approx\.?)"
)
_PER_MEASURE: Final = re.compile(
    rf"{_PER}(?:k?g|t|ton(?:ne)?|lb|l|litre|liter|m[23²³]?|metre|meter|qm|lfm|100+"
    r"|кг|тн?|тонн\w|л|м[23²³]?)\b",
    re.IGNORECASE,
)

_REMARKS: Final = tuple(
    (re.compile(pattern, re.IGNORECASE), warning)
    for pattern, warning in (
        (
            r"\*+\Z",
            "These prices have a footnote, which was left out",
        ),
        (
            rf"\(?(?:\b(?:in[ck]l\.?|inc\.?|con|с|з) ?{_TAX}"
            r"|\b(?:brutto|ttc)|税込)\)?\Z",
            "",
        ),
        (
            rf"\(?(?:(?:\+|\b(?:zzgl|ex[ck]l|ex|plus|sin|bez|без)\.?) ?{_TAX}"
            r"|\b(?:netto|net|ht))\)?\Z",
            "These prices are without tax, and no tax was added",
        ),
        (rf"(?:{_PER}{_PIECE}|\b(?:each|ea\.?|c/u|(?-i:cad)\.))\Z", ""),
        (
            rf"{_PER}(?:п\. ?|пог\. ?|кв\. ?)?[^\W\d_]{{1,12}}[23²³]?\.?\Z",
            "These prices are for a unit such as a kilogram or a box. The shop will"
            " sell that unit as one item",
        ),
        (
            rf"\A{_FROM}(?![^\W\d])",
            'These prices are minimums or estimates, such as "from 5", but customers'
            " will pay exactly that amount",
        ),
    )
)
"""Patterns for the words around a price, such as "from", each with its warning.

They are removed from a price cell in this order.
"""

_SIGN_AS_POINT: Final = re.compile(
    r"\A(\d[\d ]*?) ?(€|:|руб\.?|р\.|грн\.?) ?(\d\d)(?: ?коп\.?| ?kr\.?)?\Z"
)
"""Matches the French 12€50, the Swedish 12:50, and the Russian 12 руб. 50 коп."""

_UNKNOWN_TEXTS: Final = (
    re.compile(r"(?P<amount>\D*\d(?:[\d.,' \xa0]*\d)?)(?P<text>\D{1,25})"),
    re.compile(r"(?P<text>[^\d.,−-]\D{0,24}?)(?P<amount>[−-]?[.,]?\d.*)"),
)
"""Two patterns for a short unknown text: one after an amount, and one before it."""

_CHANGES_AMOUNT: Final = re.compile(
    r"[%‰¢万萬千億]|(?<![^\W\d])(?:k|к|m|м|mn|bn|tsd|mio|mrd|mln|tys|tis|bin|rb|jt|cr|pct"
    r"|c|cts?|gr|off|у\.? ?[ео]|yen|yuan|rmb|mil|mila|mille|тис"
    r"|mm|cm|kg|g|ml|l|pcs|pieces|units|мм|см|кг|г|мл|л)\b"
    r"|(?<![^\W\d])(?:thousand|tausend|mill?i[oóa]|millon|lakh|lac|crore|ribu|juta|тыс"
    r"|тисяч|млн|млрд|per ?cent|pro[cz]ent|проц|cent|pence|коп|dollar|d[oó]lar|долл?ар"
    r"|pound|евро|євро)|\d ?p\Z|\A\d-[^\W\d]{4}"
    r"|\d[oо]+\b|\b[oо]+\d|[<>]",  # The letter O may have been typed for a zero.
    re.IGNORECASE,
)
"""Matches text beside a price that may change its meaning, and so must be kept.

That is a percentage, a multiplier, a measure, a coin or a currency's name.
"""


class RemarkedPrice(NamedTuple):
    """The amount in a cell, and the warnings about the words around it."""

    amount: str
    warnings: tuple[str, ...] = ()


def marks_minimum(cell: str) -> bool:
    """Return whether a cell holds only a word such as "from" or "approx."."""
    return bool(re.fullmatch(_FROM, cell, re.IGNORECASE))


def is_per_measure(title: str) -> bool:
    """Return whether a column title is like "EUR/t" or "Price per 100"."""
    return bool(_PER_MEASURE.search(title))


def is_on_request(cell: str) -> bool:
    """Return whether a cell says that there is no price."""
    return len(cell) <= _CELL_CHARACTERS_MAX and bool(_NO_PRICE.fullmatch(cell.lower()))


@lru_cache(maxsize=256)
def split_remarks(cell: str) -> RemarkedPrice:
    """Remove the known remarks from a price. Unknown ones stay in its amount."""
    if len(cell) > _CELL_CHARACTERS_MAX or not any(map(str.isdigit, cell)):
        return RemarkedPrice(cell)
    warnings = []
    for pattern, warning in _REMARKS:
        cell, count = pattern.subn("", cell.strip())
        if count and warning:
            warnings.append(warning)
    if parts := _SIGN_AS_POINT.match(cell.strip()):
        cell = f"{parts[1]},{parts[3]} {parts[2].strip(':')}"
    return RemarkedPrice(cell.strip(), tuple(warnings))


@lru_cache(maxsize=256)
def without_unknown_text(amount: str) -> str:
    """Remove a short text from one side of a number, as in "48.21 DPCO" or "P5800".

    Nothing is removed if the cell is already a valid price, or if the text could change
    the meaning of the number.
    """
    if len(amount) > _CELL_CHARACTERS_MAX or _is_valid(amount):
        return amount
    for pattern in _UNKNOWN_TEXTS:
        parts = pattern.fullmatch(amount)
        if parts and _is_valid(parts["amount"]) and not _CHANGES_AMOUNT.search(amount):
            return parts["amount"]
    return amount


def _is_valid(amount: str) -> bool:
    try:
        parse_number(amount)
    except ValueError:
        return False
    return True
