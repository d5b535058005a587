"""Results and API responses for items, stock and imports."""

from __future__ import annotations

import msgspec


class Item(msgspec.Struct, frozen=True, omit_defaults=True):
    """A catalogue item, without its description.

    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: Whether the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar group: The name shared by the variants (such as sizes) on one product page.
    :ivar option: The label of this variant within its group.
    :ivar tax_class: The class that selects its tax rate; null for ``standard``.
    :ivar requires_shipping: False for goods that are not shipped, such as services.
    """

    id: str
    name: str
    price: int
    stock: int
    category: str | None = None
    picture: str | None = None
    hidden: bool = False
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    tax_class: str | None = None
    weight_grams: int | None = None
    requires_shipping: bool = True


class DescribedItem(Item, frozen=True, omit_defaults=True):
    """A catalogue item with its description."""

    description: str | None = None


class DescribedItems(msgspec.Struct, frozen=True):
    """A page of items with their descriptions, sorted by id.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    items: tuple[DescribedItem, ...]
    next: str | None


class Imported(msgspec.Struct, frozen=True):
    """The result of a catalogue import, or of its dry run.

    :ivar revision: The inventory's revision after the import.
    """

    revision: int
    added: int
    changed: int
    unchanged: int
    removed: int


class Staged(msgspec.Struct, frozen=True):
    """One part of a catalogue import is stored, but not yet applied."""

    batch: str
    part: int


class Inventory(msgspec.Struct, frozen=True):
    """All items, sorted by id, and the log index of the latest change to any item."""

    revision: int
    items: tuple[Item, ...]


class InventoryChanged(msgspec.Struct, frozen=True):
    """The result of a command that changed the catalogue.

    The result does not include the items, because there are many. Callers fetch them
    with a separate read, which concurrent callers share.

    :ivar revision: The catalogue's revision (the log index of its latest change) after
        the command.
    """

    revision: int


class CatalogueChanges(msgspec.Struct, frozen=True):
    """The changes that bring a subscriber's copy of the catalogue up to ``revision``.

    :ivar full: Whether ``items`` is the whole catalogue and replaces the copy.
    :ivar items: The new and changed items, sorted by id.
    :ivar removed: The ids of the removed items.
    """

    revision: int
    full: bool
    items: tuple[Item, ...]
    removed: tuple[str, ...]


class Items(Inventory, omit_defaults=True, frozen=True):
    """All items, sorted by id. ``revision`` increases with every change."""

    stale: bool = False


class ShownItem(DescribedItem, omit_defaults=True, frozen=True):
    """A catalogue item with its description."""

    stale: bool = False
