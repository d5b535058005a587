"""Splits a row that has several prices, such as one for each size, into variants."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.limits import ITEM_ID_CHARACTERS_MAX
from cartnet.shop.catalogue.spreadsheets.columns.titles import has_word
from cartnet.shop.catalogue.spreadsheets.products.completion import derive_id
from cartnet.shop.catalogue.spreadsheets.products.rows import Note, cell_text
from cartnet.shop.catalogue.spreadsheets.text import shorten_uniquely

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.shop.catalogue.spreadsheets.columns.headers import Header
    from cartnet.shop.catalogue.spreadsheets.formats.file_types import Row
    from cartnet.shop.catalogue.spreadsheets.products.rows import ProductRow

_WITHOUT_PRICES: Final = Note(
    "Left out, because they have no prices. If such a row has new titles for the"
    " columns, leave out the rows from there on, and import them afterwards with that"
    " row as the header row",
    is_warning=True,
)
_WORDS_FOR_PRICE: Final = Note(
    "Some of their variants were left out, because they have words instead of a price",
    is_warning=True,
)


def split_variants(row: ProductRow, cells: Row, header: Header) -> Iterator[ProductRow]:
    """Yield a row for each price, or else the row itself with a ``skip_reason``."""
    texts = [
        cell_text(cells[at]) if at < len(cells) else ""
        for at in header.positions["price"]
    ]
    prices = {at: text for at, text in enumerate(texts) if any(map(str.isdigit, text))}
    if not prices:
        row.skip_reason, row.notes = "it has no price", [_WITHOUT_PRICES]
        yield row
        return
    has_words = any(has_word(text) for at, text in enumerate(texts) if at not in prices)
    notes = [*row.notes, _WORDS_FOR_PRICE] if has_words else row.notes
    for index, price in prices.items():
        name = header.variants[index]
        option = " / ".join(filter(None, (row.text("option"), name)))
        own_texts = {**row.texts, "price": price, "option": option}
        if row.own_id:
            sku = f"{row.own_id}-{derive_id(name)}"
            own_texts["sku"] = shorten_uniquely(sku, ITEM_ID_CHARACTERS_MAX)
        yield msgspec.structs.replace(
            row, texts=own_texts, notes=[*notes], variant=index
        )
        notes = []  # A remark on the row need not name each of its variants.
