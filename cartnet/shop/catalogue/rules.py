"""Items in the inventory group's state machine: their responses, changes and stock."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from operator import attrgetter
from typing import Any, Final

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base.limits import (
    REVISIONS_BEHIND_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
    STOCK_MAX,
)
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import (
    fields,
    price_history,
    sale_prices,
    size,
    succession,
    view,
)
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import DETAILS, ItemChange
from cartnet.shop.catalogue.results import (
    CatalogueChanges,
    DescribedItem,
    DescribedItems,
    Inventory,
    Item,
    ScannedItem,
    SelectedItems,
)
from cartnet.shop.catalogue.sale_periods import SalePeriods
from cartnet.shop.catalogue.sale_prices import Schedule
from cartnet.shop.catalogue.tables import DescriptionRow, ImportedItemRow, ItemRow
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.stored_rejections import stored_rejection

INITIAL_ITEMS: Final = (
    Item("A", "Item A", 100, 100),
    Item("B", "Item B", 250, 100),
    Item("C", "Item C", 999, 100),
)
"""The demo items of a new or reset inventory. Prices are in cents."""

STOCK_TOO_LARGE: Final = stored_rejection(
    "too_large", f"The stock of an item is at most {STOCK_MAX}."
)
STOCK_TOO_SMALL: Final = stored_rejection(
    "conflict", "The stock of an item cannot fall below zero."
)
TOO_LARGE_TO_LIST: Final = CommandRejected(
    "too_large",
    "The catalogue is too large for one response: use find_items, get_items,"
    " watch_items or list_items.",
)

LIST_ITEMS_MAX: Final = 1_000
"""The most items in one page of ``list_items``, if the catalogue is large."""

_CONVERSIONS: Final[tuple[tuple[int, Callable[[Any], object]], ...]] = tuple(
    (at, bool if each.type is bool else msgspec.json.Decoder(each.type).decode)
    for at, each in enumerate(DETAILS)
    if each.type not in (str, int)
)
"""The position and decoder of each optional field that is stored as 0 or 1, or as JSON.
"""

_details_of = attrgetter(*(each.column for each in DETAILS))
_encode = msgspec.json.Encoder().encode


# --- Reads ---------------------------------------------------------------------------


def to_response(row: ItemRow, schedule: Schedule | None) -> Item:
    """Convert an item row to a response.

    :param schedule: The sales that set its prices, or None for the stored prices.
    """
    item = row if schedule is None else sale_prices.reduced(row, schedule)
    prior_price = None
    if schedule is not None and schedule.prior_prices and sale_prices.is_reduced(item):
        prior_price = price_history.prior_price(row, schedule)
    details = list(_details_of(item))
    for at, convert in _CONVERSIONS:
        if details[at] is not None:
            details[at] = convert(details[at])
    details += (None if item is row else row.price, prior_price)
    return Item(item.item, item.name, item.price, item.stock, *details)


def items(tables: Tables, *, hidden: bool = True) -> Inventory:
    """Return all items, sorted by id, and the current revision.

    :param hidden: Whether to include hidden items.
    :raises ApiError: ``too_large``, unless the catalogue is small.
    """
    if not size.is_listable(tables):
        TOO_LARGE_TO_LIST.raise_()
    return _inventory(tables, view.page(tables, "", SMALL_CATALOGUE_ITEMS_MAX), hidden)


def some_items(tables: Tables, ids: Sequence[str], *, hidden: bool) -> Inventory:
    """Return the existing items among ``ids``, sorted by id, and the revision.

    :param hidden: Whether to include hidden items, and to name the removed ones.
    """
    ids = sorted(set(ids))
    found = _inventory(tables, view.get_many(tables, ids), hidden)
    if not hidden or len(found.items) == len(ids):
        return found
    rows = (view.get(tables, item) for item in ids)
    removed = tuple(row.item for row in rows if row and row.removed)
    return SelectedItems(found.revision, found.items, removed=removed)


def _inventory(tables: Tables, rows: list[ItemRow], hidden: bool) -> Inventory:
    sales = sale_prices.schedule(tables)
    listed = [to_response(item, sales) for item in rows if hidden or not item.hidden]
    return Inventory(view.revision(tables), tuple(listed))


def changes(
    tables: Tables, from_revision: int | None, *, hidden: bool = True
) -> CatalogueChanges:
    """Return the changes since ``from_revision``.

    They cannot be listed if that revision is None, in the future or from before a
    restore or a reload, or if they would not fit in one response. The result then holds
    the whole catalogue if that is small, and otherwise tells the subscriber to reload.
    """
    latest = view.revision(tables)
    changed = None
    oldest = max(0, latest - REVISIONS_BEHIND_MAX)
    if from_revision is not None and oldest <= from_revision <= latest:
        changed = view.changed_since(tables, from_revision, SMALL_CATALOGUE_ITEMS_MAX)
    if changed is None or not _fit_in_one_event(tables, changed):
        if size.is_listable(tables):
            everything = items(tables, hidden=hidden).items
            return CatalogueChanges(latest, True, everything, ())
        return CatalogueChanges(latest, False, (), (), reload=True)
    changed.sort(key=lambda item: item.item)
    visible = [
        item for item in changed if not item.removed and (hidden or not item.hidden)
    ]
    ids = {item.item for item in visible}
    sales = sale_prices.schedule(tables)
    return CatalogueChanges(
        latest,
        False,
        tuple([to_response(item, sales) for item in visible]),
        tuple([item.item for item in changed if item.item not in ids]),
    )


def _fit_in_one_event(tables: Tables, changed: list[ItemRow]) -> bool:
    extra = size.computed_bytes(tables)
    length = sum(
        len(_encode(item.item)) + 1 if item.removed else size.length_of(item) + extra
        for item in changed
    )
    return length <= size.SMALL_CATALOGUE_BYTES_MAX


def find(tables: Tables, item: str) -> Item | None:
    """Return an item, or None if it does not exist or was removed."""
    found = fields.if_present(view.get(tables, item))
    return None if found is None else to_response(found, sale_prices.schedule(tables))


def with_description(tables: Tables, item: Item) -> DescribedItem:
    return _described(item, view.description(tables, item.id))


def with_scheduled_sale(item: DescribedItem, row: ItemRow) -> DescribedItem:
    """Add an item's own sale to a response. Only staff and apps may see it."""
    sale = fields.scheduled_sale(row)
    return item if sale is None else replace(item, scheduled_sale=sale)


def to_listed(row: ItemRow, description: DescriptionRow | None) -> DescribedItem:
    """Convert an item's rows to a response with its stored prices and its own sale."""
    return with_scheduled_sale(_described(to_response(row, None), description), row)


def _described(item: Item, description: DescriptionRow | None) -> DescribedItem:
    if description is None:
        return DescribedItem(**asdict(item))
    return DescribedItem(
        **asdict(item),
        description=description.text or None,
        description_markdown=description.markdown,
        seo_title=description.seo_title,
        seo_description=description.seo_description,
    )


def list_page(
    tables: Tables,
    after: str | None,
    length_max: int,
    *,
    as_shown: bool = False,
    now: int = 0,
) -> DescribedItems:
    """Return a page of items with their descriptions, of at most ``length_max`` bytes.

    The items have their stored prices, so they can be exported and written back.

    :param after: The id of the last item on the previous page.
    :param as_shown: Whether to return what customers see instead: reduced prices with
        their periods, and no hidden items. Any page may then be empty.
    :param now: The wall-clock time, which decides the future sales that are shown.
    """
    sales = sale_prices.schedule(tables) if as_shown else None
    periods = SalePeriods(tables, now) if as_shown else None
    to_page = partial(
        DescribedItems,
        has_extra_categories=after is None and view.has_extra_categories(tables),
        has_selling_fields=after is None and view.has_selling_fields(tables),
        has_shipping_fields=after is None and view.has_shipping_fields(tables),
        has_search_fields=after is None and view.has_search_fields(tables),
        has_scheduled_sales=after is None and view.has_scheduled_sales(tables),
        has_waiting_items=after is None and view.has_waiting_items(tables),
    )
    listed: list[DescribedItem] = []
    length = 0
    limit = LIST_ITEMS_MAX if sales is None else sales.page_size(LIST_ITEMS_MAX)
    while rows := view.page(tables, after or "", limit):
        descriptions = view.description_rows(tables, [row.item for row in rows])
        for row in rows:
            if as_shown and row.hidden:
                continue
            item = _described(to_response(row, sales), descriptions.get(row.item))
            if periods is None:
                item = with_scheduled_sale(item, row)
            elif period := periods.find(row):
                item = ScannedItem(**asdict(item), sale_period=period)
            length += len(_encode(item)) + 1
            if length > length_max:
                return to_page(tuple(listed), listed[-1].id)
            listed.append(item)
        after = rows[-1].item
        if (as_shown or not size.is_small(tables)) and view.page(tables, after, 1):
            return to_page(tuple(listed), after)
    return to_page(tuple(listed), None)


# --- Writes --------------------------------------------------------------------------


def put(
    tables: Tables,
    index: int,
    change: ItemChange,
    *,
    skip_size_check: bool = False,
    app: str | None = None,
) -> CommandRejected | None:
    """Create an item, or update the given fields of an existing one.

    :param change: A change with the prices to store. Pass a client's change through
        :func:`cartnet.shop.catalogue.sale_prices.resolve` first.
    :param skip_size_check: Set by an import, which has already checked its final size.
    :param app: The name of the app that makes the change, if any.
    """
    old = view.get(tables, change.item)
    if is_unchanged(tables, old, change):
        return None
    new, present = fields.updated(old, change, index, app), fields.if_present(old)
    if not old_rules.SHIPPING_CLASS_ORIGINS.is_available(group.version(tables)):
        new = replace(new, shipping_class_origin=None)
    if present is None or size.length_of(new) > size.length_of(present):
        new_size = size.current(tables).with_change(old, new)
        rejection = size.check(tables, new_size, adds_item=present is None)
        if rejection is not None and not skip_size_check:
            return rejection
    sale_prices.report_stored(tables, old, change.price)
    write(tables, old, new)
    if fields.sets_description(change):
        before = view.description(tables, change.item)
        set_description(tables, change.item, fields.updated_description(before, change))
    return None


def is_unchanged(tables: Tables, old: ItemRow | None, change: ItemChange) -> bool:
    """Return whether a change leaves an item and its description as they are."""
    if old is None or old != fields.updated(old, change, old.revision):
        return False
    if not fields.sets_description(change):
        return True
    before = view.description(tables, change.item)
    return before == fields.updated_description(before, change)


def set_description(tables: Tables, item: str, row: DescriptionRow | None) -> None:
    """Store an item's description. If ``row`` is None, delete the description."""
    if row is not None:
        tables.put(row)
    elif (stored := tables.get(DescriptionRow, item)) is not None:
        tables.remove(stored)


def set_stock(
    tables: Tables, index: int, item: Item, stock: int
) -> CommandRejected | None:
    """Set an existing item's stock, and record the difference as made by staff.

    This has no effect on an item whose stock is not tracked.
    """
    if not item.track_stock:
        return None
    if stock < 0:
        return STOCK_TOO_SMALL
    if stock > STOCK_MAX:
        return STOCK_TOO_LARGE
    if stock != item.stock:
        old = _existing_row(tables, item.id)
        operator_changes = old.operator_changes + stock - old.stock
        _write(
            tables,
            old,
            replace(
                old, stock=stock, revision=index, operator_changes=operator_changes
            ),
        )
    return None


def remove(tables: Tables, index: int, item: str) -> None:
    """Mark an item as removed, and record its remaining stock as taken out by staff."""
    old = _existing_row(tables, item)
    write(tables, old, fields.removed(old, index))
    set_description(tables, item, None)


def is_demo_item(item: Item) -> bool:
    """Return whether an item has the id, name and price of a demo item."""
    price = item.regular_price or item.price
    return any(
        (item.id, item.name, price) == (demo.id, demo.name, demo.price)
        for demo in INITIAL_ITEMS
    )


def reset(tables: Tables, index: int) -> None:
    """Restore the demo items, and remove all others. The catalogue must be small."""
    initial = {item.id: item for item in INITIAL_ITEMS}
    rows = view.page(tables, "", SMALL_CATALOGUE_ITEMS_MAX)
    present = {row.item: to_response(row, None) for row in rows}
    for item in sorted(present.keys() - initial.keys()):
        remove(tables, index, item)
    with_sale = {row.item for row in rows if row.sale_price is not None}
    for item in sorted(initial):
        if present.get(item) != initial[item] or item in with_sale:
            if item in present:
                remove(tables, index, item)
            sample = initial[item]
            put(
                tables,
                index,
                StagedItem(item, sample.name, sample.price, sample.stock),
            )
    succession.record_changes(tables, rows)


def sell(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Deduct sold units from stock. The caller has checked that there are enough.

    If an item's stock is not tracked, the sold units are added back at once and counted
    as a staff change, so that its stock still adds up (guarantee S7).
    """
    for item, quantity in lines:
        old = _existing_row(tables, item)
        assert old.stock >= quantity, "stock never becomes negative (S7)"
        if old.track_stock:
            new = replace(old, stock=old.stock - quantity, revision=index)
        else:
            refilled = old.operator_changes + quantity
            new = replace(old, operator_changes=refilled, revision=index)
        _write(tables, old, new)


def restock(tables: Tables, index: int, lines: Iterable[tuple[str, int]]) -> None:
    """Put sold units back into stock.

    Units that would exceed ``STOCK_MAX``, or whose item was removed, are written off as
    if staff had removed them, so that the stock still adds up (guarantee S7).
    """
    for item, quantity in lines:
        old = _existing_row(tables, item)
        room = 0 if old.removed else min(quantity, STOCK_MAX - old.stock)
        _write(
            tables,
            old,
            replace(
                old,
                stock=old.stock + room,
                operator_changes=old.operator_changes - (quantity - room),
                revision=index,
            ),
        )


def write(tables: Tables, old: ItemRow | None, new: ItemRow) -> None:
    """Store an item's new row, and update its price history and the catalogue's size.

    :param old: The row that :func:`cartnet.shop.catalogue.view.get` returned.
    """
    size.record_change(tables, old, new)
    new = sale_prices.with_ended_sale(tables, old, new)
    _write(tables, old, price_history.record_edit(tables, old, new), only_stock=False)


def _write(
    tables: Tables, old: ItemRow | None, item: ItemRow, *, only_stock: bool = True
) -> None:
    if (catalogue := view.merge_pending(tables, item.item)) is not None:
        # The new row already includes the import's changes, so mark the item as one
        # that the merge must skip.
        set_description(tables, item.item, view.description(tables, item.item))
        tables.put(ImportedItemRow(catalogue.number, item.item))
    tables.put(item)
    view.note_change(tables, old, item, only_stock=only_stock)


def _existing_row(tables: Tables, item: str) -> ItemRow:
    found = view.get(tables, item)
    assert found is not None, "the caller has checked that the item exists"
    return found
