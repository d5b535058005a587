"""Warns of prices that may be without tax, or not what customers pay for one item."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

from cartnet.importer.fields.cells.price_remarks import is_per_measure
from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.notices import Notice
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.text import quoted

_WITHOUT_TAX: Final = re.compile(
    r"\b(ex|ex[ck]l|excluding|plus|without|zzgl|ohne|hors|sin|s|mas|no incluyen?|senza"
    r"|sem|bez|без) (\d+ )?(vat|tax|taxes?|mwst|ust|tva|iva|btw|dph|ндс|пдв)\b"
)
_NET: Final = re.compile(
    rf"\b(excl|excluded|netto|neto|ht|net)\b|{_WITHOUT_TAX.pattern}"
)
"""Words in a column title that indicate prices without tax."""

_COST_OR_PACK: Final = re.compile(
    r"\b(costo?|coste|custo|compra|purchase|ek|achat|wholesale|mayorista|mayor"
    r"|case|box|pack|dozen|caja|bulto|docena|karton|kg|kilo|100"
    r"|zakupu|hurt\w*|опт\w*|закуп\w*|(за|za) (?!(1 )?(шт|ед|szt|ks|kus))\w+)\b"
)
"""Words in a column title that indicate a cost, or a price per pack or by weight."""

_PLUS_TAX: Final = re.compile(r"\+ ?(?=vat|tax|mwst|ust|tva|iva|btw)", re.IGNORECASE)


def check_title(context: Context, preamble: Iterable[Row]) -> Iterator[Notice]:
    """Yield the warnings about the title of the price column.

    :param preamble: the rows above the header, which may say that tax is not included.
    """
    header = context.header
    title = header.title_of("price")
    titles = header.variants or (title,)
    texts = (str(cell) for cells in preamble for cell in cells)
    if net := _find_without_tax(titles, _NET):
        text = "these look like prices without tax, and no tax was added to them."
        yield Notice(f"{net}: {text}", warning=True)
    elif remark := _find_without_tax(texts, _WITHOUT_TAX):
        text = f"The list says {quoted(remark)}, and no tax was added to its prices."
        yield Notice(text, warning=True)
    is_cost_or_pack = _COST_OR_PACK.search(normalise_title(title))
    is_chosen = "price" in context.options.columns
    if header.source is None and (
        is_per_measure(title) or (is_cost_or_pack and not is_chosen)
    ):
        text = "check that this is what customers pay for one item."
        yield Notice(f"{title}: {text}", warning=True)


def _find_without_tax(texts: Iterable[str], pattern: re.Pattern[str]) -> str | None:
    """Return the first text which says that prices are without tax."""
    for text in texts:
        if _PLUS_TAX.search(text) or pattern.search(normalise_title(text)):
            return text
    return None
