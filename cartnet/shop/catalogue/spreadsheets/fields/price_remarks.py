"""Separates a price from the words that suppliers add, as in "from 5.00 / kg"."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import Final, NamedTuple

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

_REMARKS: Final = tuple(
    (re.compile(pattern, re.IGNORECASE), warning)
    for pattern, warning in (
        (
            r"\*+\Z",
            "Their prices have a footnote, which was left out",
        ),
        (
            rf"\(?(?:\b(?:in[ck]l\.?|inc\.?|con|с|з) ?{_TAX}"
            r"|\b(?:brutto|ttc)|税込)\)?\Z",
            "",
        ),
        (
            rf"\(?(?:(?:\+|\b(?:zzgl|ex[ck]l|ex|plus|sin|bez|без)\.?) ?{_TAX}"
            r"|\b(?:netto|net|ht))\)?\Z",
            "Their prices are without tax, and no tax was added",
        ),
        (rf"(?:{_PER}{_PIECE}|\b(?:each|ea\.?|c/u|(?-i:cad)\.))\Z", ""),
        (
            rf"{_PER}(?:п\. ?|пог\. ?|кв\. ?)?[^\W\d_]{{1,12}}[23²³]?\.?\Z",
            "Their prices are for a unit such as a kilogram or a box, which is now sold"
            " as one item",
        ),
        (
            # DA and CA$ are currencies.
            r"\A(?:ab|from|[aà] partir de|d[eè]s|desde|d(?-i:a)|vanaf|od|от|ca\."
            r"|approx\.?)(?![^\W\d])",
            'Their prices are minimums or estimates, such as "from 5", but are now'
            " what customers pay",
        ),
    )
)
"""The remarks, in the order in which they are removed, and the warning for each."""

_SIGN_AS_POINT: Final = re.compile(
    r"\A(\d[\d ]*?) ?(€|:|руб\.?|р\.|грн\.?) ?(\d\d)(?: ?коп\.?| ?kr\.?)?\Z"
)
"""Matches the French 12€50, the Swedish 12:50, and the Russian 12 руб. 50 коп."""


class RemarkedPrice(NamedTuple):
    """The amount in a cell, and the warnings about the words around it."""

    amount: str
    warnings: tuple[str, ...] = ()


def is_on_request(cell: str) -> bool:
    """Return whether a cell says that there is no price."""
    return len(cell) <= _CELL_CHARACTERS_MAX and bool(_NO_PRICE.fullmatch(cell.lower()))


@lru_cache(maxsize=256)
def split_remarks(cell: str) -> RemarkedPrice:
    """Remove the known remarks from a price. Unknown ones make it invalid later."""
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
