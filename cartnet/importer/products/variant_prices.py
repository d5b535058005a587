"""Splits a row that has several prices, such as one for each size, into variants."""

import re
from collections.abc import Iterator
from typing import Final

import msgspec

from cartnet.base.limits import ITEM_ID_CHARACTERS_MAX
from cartnet.base.short_ids import shorten_uniquely
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import Note, ProductRow, cell_text
from cartnet.importer.products.completion import derive_id
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.text import SCIENTIFIC_ID

_WITHOUT_PRICES: Final = Note(
    "These rows were left out, because they have no prices. If one of them has the"
    " column titles of a new table, leave out that table's rows for now. Then import"
    " them separately, with that row as the header row",
    is_warning=True,
)
_NOT_A_PRICE: Final = Note(
    "These variants were left out, because their price cell has no amount",
    is_warning=True,
)
_NOT_OFFERED: Final = re.compile(r"[-–—/ ]*|n[./]?a\.?", re.IGNORECASE)
_FLOAT_ID: Final = re.compile(r"\A(\d+)\.0\Z")


def prefer_amount(row: ProductRow, cells: Row, header: Header) -> None:
    """Use the first of a row's several prices as its price, until the row is split."""
    amounts = filter(_has_digit, _price_texts(cells, header))
    row.texts["price"] = next(amounts, row.text("price"))


def split_variants(row: ProductRow, cells: Row, header: Header) -> Iterator[ProductRow]:
    """Yield a row for each price, or else the row itself with a ``skip_reason``."""
    prices = _price_texts(cells, header)
    if not any(map(_has_digit, prices)):
        row.skip_reason, row.notes = "it has no price", [_WITHOUT_PRICES]
        yield row
        return
    for index, (name, price) in enumerate(zip(header.variants, prices, strict=True)):
        if _NOT_OFFERED.fullmatch(price):
            continue
        option = " / ".join(filter(None, (row.text("option"), name)))
        texts = {**row.texts, "price": price, "option": option}
        # A SKU that a spreadsheet has garbled stays as it is, and is rejected later.
        if row.own_id and not SCIENTIFIC_ID.fullmatch(row.own_id):
            sku = "-".join((_FLOAT_ID.sub(r"\1", row.own_id), derive_id(name)))
            texts["sku"] = shorten_uniquely(sku, ITEM_ID_CHARACTERS_MAX)
        part = msgspec.structs.replace(
            row, texts=texts, notes=[*row.notes], variant=index
        )
        if not _has_digit(price):
            part.skip_reason, part.notes = "it has no price", [_NOT_A_PRICE]
        yield part


def _price_texts(cells: Row, header: Header) -> list[str]:
    positions = header.positions["price"]
    return [cell_text(cells[at]) if at < len(cells) else "" for at in positions]


def _has_digit(text: str) -> bool:
    return any(map(str.isdigit, text))
