"""Gives a WooCommerce variation that has no SKU the SKU of its product.

Such a row is first read with the variation's number as its id. It gets the product's
SKU instead if it is the product's only variation and stands for any value, or if an
earlier import has given that SKU to a variation. An item that the shop has under the
number keeps it, because orders, links and apps know that id.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.importer.products.options import has_open_option
from cartnet.importer.products.scratch import create_empty
from cartnet.importer.rows.text import SCIENTIFIC_ID
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.catalogue.split_ids import id_stem, stem_of_variant

if TYPE_CHECKING:
    from collections.abc import Container, Iterable
    from sqlite3 import Connection

    from cartnet.importer.products.completion import ItemRow
    from cartnet.importer.products.item_table import ItemTable
    from cartnet.shop.catalogue.results import DescribedItem


class ParentSkus:
    """The variations without a SKU whose products have one."""

    def __init__(self, scratch: Connection, table: ItemTable) -> None:
        columns = "id TEXT PRIMARY KEY, sku, stem, is_open, is_due"
        create_empty(scratch, "parent_skus", columns)
        scratch.execute("CREATE INDEX IF NOT EXISTS by_sku_stem ON parent_skus (stem)")
        self._execute = scratch.execute
        self._table = table
        self._is_empty = True

    def add_row(self, item: ItemRow) -> None:
        """Record a row of a WooCommerce export, if it may get its product's SKU."""
        row = item.row
        has_own_id = row.text("sku") or "chosen id" in row.texts
        if has_own_id or row.kind != "variant" or not item.parents:
            return
        sku = str(item.parents[0].text("sku"))
        if not is_valid(sku, ItemId) or SCIENTIFIC_ID.fullmatch(sku):
            return
        is_open = has_open_option(row)
        is_due = is_open and item.product.variants == 1
        values = item.id, sku, id_stem(sku), is_open, is_due
        self._execute("REPLACE INTO parent_skus VALUES (?, ?, ?, ?, ?)", values)
        self._is_empty = False

    def add_items(self, items: Iterable[DescribedItem]) -> None:
        """Note the ids under which the shop has some of its items."""
        for item in () if self._is_empty else items:
            stem = stem_of_variant(item.id) or id_stem(item.id)
            self._execute("DELETE FROM parent_skus WHERE id IN (?, ?)", (item.id, stem))
            if item.group:
                update = "UPDATE parent_skus SET is_due = TRUE WHERE stem = ?"
                self._execute(update, (stem,))

    def apply(self, removed: Container[str]) -> bool:
        """Change the rows' ids after a comparison. Return True if any have changed.

        :param removed: the ids of the items that the shop has removed.
        """
        # Of several new variations, the first that stands for any value gets the SKU.
        query = "SELECT id, sku FROM parent_skus WHERE is_due ORDER BY -is_open, rowid"
        has_changed = False
        for item_id, sku in self._execute(query):
            if item_id not in removed:
                has_changed |= self._table.change_id(item_id, sku)
        return has_changed
