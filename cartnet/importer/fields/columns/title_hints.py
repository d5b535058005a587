"""Words that hint at the meaning of a column title that is not recognised."""

import re
from typing import Final

from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.columns.titles import title_role

SALE_TITLE: Final = re.compile(
    r"\bsale\b|discount|rabat|remise|reduc|descuento|desconto|sconto|korting|скидк"
    r"|\bpromo|aktion|angebot|oferta|offerta"
)
MONEY_TITLE: Final = re.compile(
    r"price|preis|\bprix|precio|prezzo|\bpreco|prijs|pris\b|\bcen[ay]|цен[аы]|ціна|fiyat"
    rf"|価格|价格|surcharge|markup|aufschlag|{SALE_TITLE.pattern}"
    r"|\b(valor|importe|monto|venta|vente|vendita|venda|publico|sugerido|p unit\w*)\b"
)
VISIBILITY_TITLE: Final = re.compile(
    r"visib|sichtbar|zichtbaar|видим|publish|\bhid(e|den)\b|\b(in)?a[ck]tive?\b"
    r"|\bstatus\b|(en|dis)abled|archiv|availab|verfugbar|disponib|\bonline\b|draft"
    r"|discontinued|sellable"
)
STOCK_TITLE: Final = re.compile(r"\bstock\b|inventory|bestand|giacenz|voorraad|остат")
HARMLESS_TITLE: Final = re.compile(
    r"cost|wholesale|suppl|purchase|einkauf|achat|compra|acquisto|inkoop|msrp|\bmap\b"
    r"|\bek(\b|preis)|\brrp\b|\bmeta\b|\bseo\b|description|tax status|\bid\b|\bdate\b"
    r"|\blink\b|\burl\b"
)
"""Matches the titles of columns that can be ignored without a warning.

They hold the shop's own costs, or texts, ids, dates and links.
"""

RETAIL_TITLE: Final = re.compile(
    r"\b(m?srp|rrp|uvp|evp|pvp|pvc|ppc|vk\w*|retail|ррц|мрц|розн\w*|роздр\w*)\b"
)
"""Matches the title of a retail price.

If a supplier's list has such a column, its column "Price" is what the shop pays.
"""


def rules_out_price(title: str) -> bool:
    """Return whether a title shows that its column holds no regular selling price."""
    name = normalise_title(title)
    return title_role(title) not in (None, "price") or any(
        pattern.search(name) for pattern in (SALE_TITLE, STOCK_TITLE, HARMLESS_TITLE)
    )
