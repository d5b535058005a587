"""Tables for items, stock and imports."""

from __future__ import annotations

from typing import Annotated

import msgspec

from cartnet.replication.objects.layout import Since, stored


@stored("items", "item", indexes=("items_by_revision ON items (revision)",), kept=True)
class ItemRow(msgspec.Struct, frozen=True, gc=False):
    """A catalogue item. Removed items keep their row.

    ``initial_stock + operator_changes - stock`` is the number of units sold (guarantee
    S7).

    :ivar removed: 1 if the item has been removed from the catalogue.
    :ivar revision: The log index of its last change.
    :ivar operator_changes: The units that staff have added, minus those they removed.
    :ivar category: The category under which it is listed, or null.
    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: 1 if the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar item_group: The name shared by the variants (such as sizes) on one product
        page.
    :ivar option: The label of this variant within its group.
    :ivar tax_class: The class that selects its tax rate; null for ``standard``.
    :ivar requires_shipping: 0 for goods that are not shipped, such as services.
    """

    item: str
    name: str
    price: int
    stock: int
    removed: int
    revision: int
    initial_stock: int
    operator_changes: int
    category: Annotated[str | None, Since(5)] = None
    picture: Annotated[str | None, Since(5)] = None
    hidden: Annotated[int, Since(5)] = 0
    tax: Annotated[str | None, Since(5)] = None
    item_group: Annotated[str | None, Since(5)] = None
    option: Annotated[str | None, Since(5)] = None
    tax_class: Annotated[str | None, Since(7)] = None
    weight_grams: Annotated[int | None, Since(7)] = None
    requires_shipping: Annotated[int, Since(7)] = 1


@stored("descriptions", "item")
class DescriptionRow(msgspec.Struct, frozen=True, gc=False):
    """An item's description. It has its own table because item rows change often."""

    item: str
    text: str


@stored("staged_items", "batch", "part")
class StagedItemsRow(msgspec.Struct, frozen=True, gc=False):
    """One part of a catalogue import that has not been applied yet.

    :ivar items: The part's items, as JSON.
    """

    batch: str
    part: int
    staged_at: int
    items: str
