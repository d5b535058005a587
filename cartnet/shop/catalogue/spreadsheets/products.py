"""Turns rows into products. A product with variants spans several rows."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from decimal import Decimal
from hashlib import sha256
from typing import Final

from cartnet.base.limits import ITEM_ID_CHARACTERS_MAX, ITEM_NAME_CHARACTERS_MAX
from cartnet.shop.catalogue.spreadsheets.file_types import Cell, Row
from cartnet.shop.catalogue.spreadsheets.headers import Header
from cartnet.shop.catalogue.spreadsheets.text import one_line, unescape_cell

_DEFAULT_OPTIONS: Final = frozenset({"default title", "default", "regular"})
"""The placeholder options that platforms give to products without variants."""

_TOTALS: Final = frozenset(
    "total totals sum summe gesamt totaal totale suma somme итого".split()
)
_ROW_ABOVE: Final = "\n"
"""A placeholder for the product's handle (URL slug), in exports that link a variant to
its product only by putting it in a following row.
"""

_HASH_DIGITS: Final = 8
_NUMBER: Final = re.compile(r"\d+(\.\d+)?")


@dataclass
class ProductRow:
    """One row, completed with the values that it inherits from its parent row.

    :ivar texts: the text of each cell, by column role.
    :ivar id: the item's id, which is its SKU if it has one.
    :ivar group: the name of the product page that it shares with its other variants.
    :ivar skip_reason: why the row is not imported, or an empty string.
    :ivar error: why the row is invalid, or an empty string.
    :ivar has_own_name: whether the name is in this row, and not inherited.
    """

    row: int
    texts: dict[str, str]
    price: Cell
    stock: Cell
    id: str = ""
    name: str = ""
    group: str = ""
    option: str = ""
    skip_reason: str = ""
    error: str = ""
    has_own_name: bool = False

    @property
    def reference_keys(self) -> list[str]:
        """The values that a WooCommerce variation may use to name this row as its
        parent.
        """
        number = self.texts.get("id", "").removesuffix(".0")
        return [key for key in (f"id:{number}", self.texts.get("sku")) if key]


def kind_of(product: ProductRow) -> str:
    """Return the kind of a row in lower case, such as ``variation``."""
    return product.texts.get("kind", "").split(",")[0].strip().lower()


class ProductParser:
    """Parses rows in order, remembering parent rows for the variants that follow."""

    def __init__(self, header: Header) -> None:
        self._header = header
        self._parents: dict[str, dict[str, str]] = {}
        self._groups: dict[str, str] = {}

    def parse(self, rows: Iterable[tuple[int, Row]]) -> Iterator[ProductRow]:
        """Yield a product for each non-empty row, even a skipped or invalid one."""
        columns = self._header.cells
        for number, row in rows:
            if not any(_cell_text(cell, exact=False) for cell in row):
                continue
            product = _parse_row(self._header, number, row)
            if len(row) > len(columns) and any(row[len(columns) :]):
                product.error = (
                    f"the row has {len(row)} cells, but the header has "
                    f"{len(columns)}: put quotation marks around any cell that "
                    "contains the separator"
                )
            elif _filled_cells(product) == 1:
                product.skip_reason = "only one cell is filled in"
            elif _is_total(product):
                product.skip_reason = "it is a total"
            elif tuple(row) == tuple(columns):
                product.skip_reason = "it repeats the header"
            elif not self._header.is_own_export:
                self._complete(product)
            yield product

    def _complete(self, product: ProductRow) -> None:
        """Fill in the values that come from the parent row or from other columns."""
        texts, parents = product.texts, self._parents
        options = [
            one_line(texts[name])
            for name in ("option", "option 1", "option 2", "option 3")
            if texts.get(name) and texts[name].casefold() not in _DEFAULT_OPTIONS
        ]
        family = texts.get("handle", "")
        platform = self._header.platform
        key = _ROW_ABOVE if platform.omits_repeated_cells else family
        if key and key in parents and not texts.get("name"):
            if product.price == "" and not options:
                product.skip_reason = "it only adds a picture to the product above"
                return
            # This row's picture is an extra one of the product, not of the variant.
            texts["picture"] = parents[key].get("picture") or texts.get("picture", "")
            texts.update(_inherited(texts, parents[key]))
            product.name = one_line(texts.get("name", ""))
        elif key:
            parents[key] = texts
        if kind_of(product) in platform.parent_kinds:
            product.skip_reason = (
                "it is a parent row, so only its variants are imported"
            )
        if platform.parent_link == "reference":
            options = self._link_woocommerce_variation(product) or options
            family = texts.get("parent", "")
        base = product.name
        if not product.id:
            product.id = _derive_id([family or base, *options])
        if options and "group" not in self._header.positions:
            product.option = " / ".join(options)
            full_name = f"{base} - {product.option}"
            if base and len(full_name) <= ITEM_NAME_CHARACTERS_MAX:
                product.name = full_name
            # Two products may have the same name, but must not share a page.
            is_first_of_name = self._groups.setdefault(base, family) == family
            product.group = base if is_first_of_name else f"{base} ({family})"
        needs_price = (
            "price" in self._header.positions and not platform.allows_empty_price
        )
        if product.price == "" and needs_price and not product.skip_reason:
            product.skip_reason = "it has no price"

    def _link_woocommerce_variation(self, product: ProductRow) -> list[str]:
        """Inherit from a WooCommerce variation's parent, and return its options."""
        texts = product.texts
        if kind_of(product) != "variation":
            self._parents.update(dict.fromkeys(product.reference_keys, texts))
            return []
        parent = self._parents.get(texts.get("parent", ""))
        if parent is None:
            return []
        variation = product.name
        texts.update(_inherited(texts, parent))
        product.name = one_line(parent.get("name", ""))
        option = variation.removeprefix(product.name).strip(" -–,")
        return [option or texts.get("id", "")]


def strip_float_suffixes(products: Iterable[ProductRow]) -> ProductRow | None:
    """Change ids such as 40.0 to 40, if all numeric ids end in ``.0``.

    Ids only all end that way when a program has written them as floats. Return the
    first changed product, or None.
    """
    numbers = [each for each in products if _NUMBER.fullmatch(each.id)]
    if not all(each.id.endswith(".0") for each in numbers):
        return None
    for each in numbers:
        each.id = each.id.removesuffix(".0")
    return next(iter(numbers), None)


def _parse_row(header: Header, number: int, row: Row) -> ProductRow:
    cells = {role: row[at] for role, at in header.positions.items() if at < len(row)}
    texts = {
        role: _cell_text(cell, exact=header.is_own_export)
        for role, cell in cells.items()
    }
    return ProductRow(
        number,
        texts,
        _number_cell(cells.get("price", "")),
        _number_cell(cells.get("stock", "")),
        (texts.get("sku") or texts.get("id", "")).strip(" \t\n\xa0"),
        texts.get("name", "")
        if header.is_own_export
        else one_line(texts.get("name", "")),
        texts.get("group", ""),
        texts.get("option", ""),
        has_own_name=bool(texts.get("name")),
    )


def _filled_cells(product: ProductRow) -> int:
    """Count the filled cells, except for a currency, which every row may repeat."""
    return sum(bool(text) for role, text in product.texts.items() if role != "currency")


def _is_total(product: ProductRow) -> bool:
    """Return whether a row is a total of the other rows."""
    names = [product.texts.get(name, "") for name in ("id", "sku", "handle", "name")]
    return "".join(names).casefold().rstrip(":") in _TOTALS


def _number_cell(cell: Cell) -> Cell:
    return unescape_cell(cell).strip() if isinstance(cell, str) else cell


def _cell_text(cell: Cell, *, exact: bool) -> str:
    if isinstance(cell, Decimal):
        return format(cell, "f")
    text = unescape_cell(cell).replace("\r\n", "\n")
    return text if exact else unicodedata.normalize("NFC", text.strip())


def _inherited(texts: Mapping[str, str], parent: Mapping[str, str]) -> dict[str, str]:
    not_inherited = (
        *("id", "sku", "price", "stock", "own picture"),
        *("option", "option 1", "option 2", "option 3"),
    )
    return {
        name: text
        for name, text in parent.items()
        if name not in not_inherited and not texts.get(name)
    }


def _derive_id(parts: list[str]) -> str:
    """Derive a stable item id from some texts. Empty texts give an empty id."""
    letters = (
        # Keep combining marks, which are the vowels of many scripts.
        each if each.isalnum() or unicodedata.category(each)[0] == "M" else "-"
        for each in "-".join(parts).casefold()
    )
    slug = re.sub("-+", "-", "".join(letters)).strip("-")
    if len(slug) <= ITEM_ID_CHARACTERS_MAX:
        return slug
    # Append a hash, since two long ids could be the same after truncation.
    digits = sha256(slug.encode()).hexdigest()[:_HASH_DIGITS]
    return f"{slug[: ITEM_ID_CHARACTERS_MAX - _HASH_DIGITS - 1]}-{digits}"
