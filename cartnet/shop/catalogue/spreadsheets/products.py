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
from cartnet.shop.catalogue.spreadsheets.headers import Head
from cartnet.shop.catalogue.spreadsheets.text import one_line, typed

_PLAIN: Final = frozenset({"default title", "default", "regular"})
"""The placeholder options that platforms give to products without variants."""

_TOTALS: Final = frozenset(
    "total totals sum summe gesamt totaal totale suma somme итого".split()
)
_ROW_ABOVE: Final = "\n"
"""Stands in for the handle in files whose variants follow their product's row."""

_HASH_DIGITS: Final = 8
_NUMBER: Final = re.compile(r"\d+(\.\d+)?")


@dataclass
class Product:
    """One row, completed with the values that it inherits from its parent row.

    :ivar texts: the text of each cell, by column role.
    :ivar id: the item's id, which is its SKU if it has one.
    :ivar group: the name of the product page that it shares with its other variants.
    :ivar skip_reason: why the row is not imported, or an empty string.
    :ivar error: why the row is invalid, or an empty string.
    :ivar has_own_name: whether the name is in this row, and not inherited.
    """

    row: int
    said: dict[str, str]
    price: Cell
    stock: Cell
    id: str = ""
    name: str = ""
    group: str = ""
    option: str = ""
    why_not: str = ""
    wrong: str = ""
    has_own_name: bool = False

    @property
    def reference_keys(self) -> list[str]:
        """The texts by which a WooCommerce variation can name this row as parent."""
        number = self.said.get("id", "").removesuffix(".0")
        return [key for key in (f"id:{number}", self.said.get("sku")) if key]


def kind_of(product: Product) -> str:
    """Return the kind of a row in lower case, such as ``variation``."""
    return product.said.get("kind", "").split(",")[0].strip().lower()


class Products:
    """Parses rows in order, remembering parent rows for the variants that follow."""

    def __init__(self, head: Head) -> None:
        self._head = head
        self._heads: dict[str, dict[str, str]] = {}
        self._groups: dict[str, str] = {}

    def of(self, rows: Iterable[tuple[int, Row]]) -> Iterator[Product]:
        """Yield a product for each non-empty row, even a skipped or invalid one."""
        columns = self._head.cells
        for number, row in rows:
            if not any(_text(cell, exact=False) for cell in row):
                continue
            product = _product(self._head, number, row)
            if len(row) > len(columns) and any(row[len(columns) :]):
                product.wrong = (
                    f"it has {len(row)} cells, and there are {len(columns)} columns: a"
                    " separator within a cell needs quotation marks around the cell"
                )
            elif _filled_cells(product) == 1:
                product.why_not = "nothing stands there but one cell"
            elif _is_total(product):
                product.why_not = "it is a total"
            elif tuple(row) == tuple(columns):
                product.why_not = "the names of the columns stand there again"
            elif not self._head.is_own:
                self._complete(product)
            yield product

    def _complete(self, product: Product) -> None:
        """Fill in the values that come from the parent row or from other columns."""
        said, heads = product.said, self._heads
        options = [
            one_line(said[name])
            for name in ("option", "option 1", "option 2", "option 3")
            if said.get(name) and said[name].casefold() not in _PLAIN
        ]
        family = said.get("handle", "")
        platform = self._head.platform
        key = _ROW_ABOVE if platform.omits_repeated_cells else family
        if key and key in heads and not said.get("name"):
            if product.price == "" and not options:
                product.why_not = "it only adds a picture to the product above"
                return
            # This row's picture is an extra one of the product, not of the variant.
            said["picture"] = heads[key].get("picture") or said.get("picture", "")
            said.update(_inherited(said, heads[key]))
            product.name = one_line(said.get("name", ""))
        elif key:
            heads[key] = said
        if kind_of(product) in platform.parent_kinds:
            product.why_not = "it only heads its variants"
        if platform.parent_link == "reference":
            options = self._woocommerce(product) or options
            family = said.get("parent", "")
        base = product.name
        if not product.id:
            product.id = _made_of([family or base, *options])
        if options and "group" not in self._head.places:
            product.option = " / ".join(options)
            whole = f"{base} - {product.option}"
            if base and len(whole) <= ITEM_NAME_CHARACTERS_MAX:
                product.name = whole
            # Two products may have the same name, but must not share a page.
            own = self._groups.setdefault(base, family) == family
            product.group = base if own else f"{base} ({family})"
        needs_price = "price" in self._head.places and not platform.allows_empty_price
        if product.price == "" and needs_price and not product.why_not:
            product.why_not = "it has no price"

    def _woocommerce(self, product: Product) -> list[str]:
        """Inherit from a WooCommerce variation's parent, and return its options."""
        said = product.said
        if kind_of(product) != "variation":
            self._heads.update(dict.fromkeys(product.reference_keys, said))
            return []
        parent = self._heads.get(said.get("parent", ""))
        if parent is None:
            return []
        variation = product.name
        said.update(_inherited(said, parent))
        product.name = one_line(parent.get("name", ""))
        option = variation.removeprefix(product.name).strip(" -–,")
        return [option or said.get("id", "")]


def without_points(products: Iterable[Product]) -> Product | None:
    """Change ids such as 40.0 to 40, if all numeric ids end in ``.0``.

    That only happens when a program has written them as floats. Return the first
    changed product, or None.
    """
    numbers = [each for each in products if _NUMBER.fullmatch(each.id)]
    if not all(each.id.endswith(".0") for each in numbers):
        return None
    for each in numbers:
        each.id = each.id.removesuffix(".0")
    return next(iter(numbers), None)


def _product(head: Head, number: int, row: Row) -> Product:
    found = {role: row[at] for role, at in head.places.items() if at < len(row)}
    said = {role: _text(cell, exact=head.is_own) for role, cell in found.items()}
    return Product(
        number,
        said,
        _number(found.get("price", "")),
        _number(found.get("stock", "")),
        (said.get("sku") or said.get("id", "")).strip(" \t\n\xa0"),
        said.get("name", "") if head.is_own else one_line(said.get("name", "")),
        said.get("group", ""),
        said.get("option", ""),
        has_own_name=bool(said.get("name")),
    )


def _filled_cells(product: Product) -> int:
    """Count the filled cells, except for a currency, which every row may repeat."""
    return sum(bool(text) for role, text in product.said.items() if role != "currency")


def _is_total(product: Product) -> bool:
    """Return whether a row is a total of the other rows."""
    names = [product.said.get(name, "") for name in ("id", "sku", "handle", "name")]
    return "".join(names).casefold().rstrip(":") in _TOTALS


def _number(cell: Cell) -> Cell:
    return typed(cell).strip() if isinstance(cell, str) else cell


def _text(cell: Cell, *, exact: bool) -> str:
    if isinstance(cell, Decimal):
        return format(cell, "f")
    text = typed(cell).replace("\r\n", "\n")
    return text if exact else unicodedata.normalize("NFC", text.strip())


def _inherited(said: Mapping[str, str], parent: Mapping[str, str]) -> dict[str, str]:
    own = (
        *("id", "sku", "price", "stock", "own picture"),
        *("option", "option 1", "option 2", "option 3"),
    )
    return {
        name: text
        for name, text in parent.items()
        if name not in own and not said.get(name)
    }


def _made_of(parts: list[str]) -> str:
    """Derive a stable item id from some texts. Empty texts give an empty id."""
    letters = (
        # Keep combining marks, which are the vowels of many scripts.
        each if each.isalnum() or unicodedata.category(each)[0] == "M" else "-"
        for each in "-".join(parts).casefold()
    )
    made = re.sub("-+", "-", "".join(letters)).strip("-")
    if len(made) <= ITEM_ID_CHARACTERS_MAX:
        return made
    # Append a hash, since two long ids could be the same after truncation.
    digits = sha256(made.encode()).hexdigest()[:_HASH_DIGITS]
    return f"{made[: ITEM_ID_CHARACTERS_MAX - _HASH_DIGITS - 1]}-{digits}"
