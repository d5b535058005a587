"""The size of the catalogue, and its limits.

A small catalogue fits in one response, so clients can hold all of it. Releases before
0.6.0 support only small catalogues, and do not update a stored size. So the size is
stored only once those releases can no longer join the shop. Until then it is computed
from the items and cached.
"""

from operator import attrgetter
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import (
    CATALOGUE_ITEMS_MAX,
    LINE_BYTES_MAX,
    PRICE_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
)
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import minimum_version, version
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import expected_prices, fields, sale_prices, view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import SALES_DETAILS
from cartnet.shop.catalogue.renaming import renames
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    ImportedItemRow,
    ImportJobRow,
    ItemRow,
    ReloadRow,
)
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.machines.stored_rejections import stored_rejection

SMALL_CATALOGUE_BYTES_MAX: Final = LINE_BYTES_MAX - 4_096
"""The largest encoded size of a small catalogue, without descriptions."""


TOO_MANY_ITEMS: Final = stored_rejection(
    "too_large", f"The catalogue holds at most {CATALOGUE_ITEMS_MAX} items."
)

_FULL_BEFORE_V5: Final = stored_rejection(
    "too_large", f"The catalogue holds at most {SMALL_CATALOGUE_ITEMS_MAX} items."
)

_ITEM_BYTES: Final = 150
"""An upper bound on an item's encoded size in bytes, without its strings and its
``SALES_DETAILS``.
"""

_SALE_BYTES: Final = len(f',"regular_price":{PRICE_MAX},"compare_at_price":{PRICE_MAX}')
_PRIOR_PRICE_BYTES: Final = len(f',"prior_price":{PRICE_MAX}')

_COUNTED_WHEN_SET: Final = tuple(
    (each.column, each.default, each.type, len(f',"{each.name}":'))
    for each in SALES_DETAILS
)
_NONE_SET: Final = tuple(each.default for each in SALES_DETAILS)

_sales_details_of = attrgetter(*(each.column for each in SALES_DETAILS))
_encode = msgspec.json.Encoder().encode


class CatalogueSize(NamedTuple):
    """The size of a catalogue.

    :ivar length: An upper bound on the encoded size of its items, in bytes.
    """

    items: int = 0
    length: int = 0

    def with_change(self, old: ItemRow | None, new: ItemRow | None) -> CatalogueSize:
        """Return the size after ``old`` is replaced with ``new``."""
        items, length = self
        for item, sign in ((old, -1), (new, 1)):
            if item is not None and not item.removed:
                items += sign
                length += sign * length_of(item)
        return CatalogueSize(items, length)

    def with_extra(self, item_bytes: int) -> CatalogueSize:
        """Return the size if each item were longer by ``item_bytes``."""
        return CatalogueSize(self.items, self.length + self.items * item_bytes)

    @property
    def is_small(self) -> bool:
        return (
            self.items <= SMALL_CATALOGUE_ITEMS_MAX
            and self.length <= SMALL_CATALOGUE_BYTES_MAX
        )


def length_of(item: ItemRow) -> int:
    """Return an upper bound on an item's encoded size, in bytes."""
    texts = (item.item, item.name, item.category, item.picture, item.item_group)
    length = _ITEM_BYTES + len(_encode((*texts, item.option)))
    if item.sale_price is not None:
        length += _SALE_BYTES
    # Newer fields count only when set, so that every release computes the same size
    # for an item without them.
    if _sales_details_of(item) == _NONE_SET:
        return length
    for column, default, value_type, key_length in _COUNTED_WHEN_SET:
        value = getattr(item, column)
        if value == default:
            continue
        if value_type in (int, bool, str):
            length += key_length + len(_encode(value_type(value)))
        else:  # The column holds JSON.
            length += key_length + len(value.encode())
    return length


def current(tables: Tables) -> CatalogueSize:
    """Return the size of the catalogue."""
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is not None:
        return CatalogueSize(catalogue.item_count, catalogue.length)
    known: CatalogueSize | None = tables.notes.get(CatalogueSize)
    if known is None:
        known = CatalogueSize()
        for item in tables.select(ItemRow, "removed = 0"):
            known = known.with_change(None, item)
        tables.note(CatalogueSize, known)
    return known


def is_small(tables: Tables) -> bool:
    """Return whether the whole catalogue, as it is stored, fits in one response."""
    return tables.get(CatalogueRow, 1) is None or current(tables).is_small


def is_listable(tables: Tables) -> bool:
    """Return whether the catalogue fits in one response with its computed prices."""
    return (
        tables.get(CatalogueRow, 1) is None
        or current(tables).with_extra(computed_bytes(tables)).is_small
    )


def computed_bytes(tables: Tables) -> int:
    """Return the most bytes that sales and prior prices now add to an item."""
    shown = sale_prices.schedule(tables)
    return bool(shown.running) * _SALE_BYTES + shown.prior_prices * _PRIOR_PRICE_BYTES


def is_large_during_sales(tables: Tables) -> bool:
    """Return whether the catalogue is small, but not with sale and prior prices.

    Prior prices count even while they are off, so that their setting can warn too.
    """
    extra = _SALE_BYTES + _PRIOR_PRICE_BYTES
    return is_small(tables) and not current(tables).with_extra(extra).is_small


def may_be_large(tables: Tables) -> bool:
    """Return whether the catalogue may grow too large to fit in one response.

    It may once the shop refuses the old releases that need it in one response.
    """
    return old_rules.LARGE_CATALOGUES.is_available(minimum_version(tables))


def check(
    tables: Tables, size: CatalogueSize, *, adds_item: bool = True
) -> CommandRejected | None:
    """Return the rejection for a catalogue that would grow to ``size``, if any."""
    if size.is_small:
        return None
    if size.items > CATALOGUE_ITEMS_MAX:
        return TOO_MANY_ITEMS
    if may_be_large(tables):
        return None
    has_too_many = size.items > SMALL_CATALOGUE_ITEMS_MAX
    if not old_rules.ITEM_DETAILS.is_available(version(tables)):
        return _FULL_BEFORE_V5 if adds_item and has_too_many else None
    details = (
        {NEEDS_VERSION: old_rules.LARGE_CATALOGUES.since}
        if old_rules.LARGE_CATALOGUES.is_available(version(tables))
        else None
    )
    if has_too_many:
        return stored_rejection(
            "too_large",
            f"The catalogue holds at most {SMALL_CATALOGUE_ITEMS_MAX} items; this would"
            f" make {size.items}.",
            details,
        )
    return stored_rejection(
        "too_large",
        "The names of all items, with their categories and pictures, are too"
        f" long together: {size.length} bytes of {SMALL_CATALOGUE_BYTES_MAX}.",
        details,
    )


def stored(tables: Tables) -> CatalogueRow:
    """Return the row with the catalogue's size, or build one if none is stored yet."""
    return tables.get(CatalogueRow, 1) or CatalogueRow(1, *current(tables))


def record_change(tables: Tables, old: ItemRow | None, new: ItemRow) -> None:
    """Update the size for a change to an item that is about to be stored."""
    # On PostgreSQL, may_be_large() may rely on a format version that another process
    # has since raised. So also check whether the size is stored.
    if not may_be_large(tables) and tables.get(CatalogueRow, 1) is None:
        if CatalogueSize in tables.notes:
            tables.note(CatalogueSize, current(tables).with_change(old, new))
        return
    after = current(tables).with_change(old, new)
    if is_listable(tables) != after.with_extra(computed_bytes(tables)).is_small:
        tables.put(ReloadRow(1, new.revision))
    catalogue = stored(tables)
    tables.put(replace(catalogue, item_count=after.items, length=after.length))
    _recount_in_job(tables, catalogue, old, new)


# --- The size after an import job ----------------------------------------------------


def counted(
    job: ImportJobRow, old: ItemRow | None, change: StagedItem, sign: int = 1
) -> ImportJobRow:
    """Return an import job whose totals include one more staged item.

    With a ``sign`` of -1, the item is taken out of the totals instead.
    """
    present = fields.if_present(old)
    return replace(
        job,
        length=job.length + sign * length_of(fields.updated(old, change, 0)),
        matched=job.matched + sign * (present is not None),
        matched_length=job.matched_length
        + sign * (0 if present is None else length_of(present)),
        incomplete=job.incomplete + sign * fields.is_incomplete(old, change),
    )


def counted_in_rename(
    job: ImportJobRow, rename: renames.Rename, old: ItemRow | None, sign: int = 1
) -> ImportJobRow:
    """Like :func:`counted`, for a job that renames a category."""
    if old is None or old.removed or (new := rename.apply_to_item(old)) is old:
        return job
    return replace(
        job,
        staged=job.staged + sign,
        length=job.length + sign * length_of(new),
        matched=job.matched + sign,
        matched_length=job.matched_length + sign * length_of(old),
    )


def after_job(tables: Tables, job: ImportJobRow) -> CatalogueSize:
    """Return the catalogue's size as it would be after committing an import job."""
    if job.replaces:
        return CatalogueSize(job.staged, job.length)
    items, length = current(tables)
    return CatalogueSize(
        items - job.matched + job.staged, length - job.matched_length + job.length
    )


def _recount_in_job(
    tables: Tables, catalogue: CatalogueRow, old: ItemRow | None, new: ItemRow
) -> None:
    """Correct an import job's size totals after an edit to one of its staged items.

    If the job expects the item to have another price or category, cancel the job.
    """
    job = None if catalogue.batch is None else tables.get(ImportJobRow, catalogue.batch)
    if job is None or job.state != "staging":
        return
    if job.renames and new.item <= (job.scanned_until or ""):
        rename = renames.decode(job.renames)
        job = counted_in_rename(counted_in_rename(job, rename, old, -1), rename, new)
        if not new.removed and (rejection := rename.check_item(new)):
            job = replace(job, state="cancelled", reason=rejection.message)
        tables.put(job)
    imported = tables.get(ImportedItemRow, (job.number, new.item))
    if imported is not None and imported.change is not None:
        change = view.decode_change(imported.change)
        job = counted(counted(job, old, change, -1), new, change)
        if not expected_prices.is_met(new, change):
            reason = f"the price of {new.item} is no longer the expected one"
            job = replace(job, state="cancelled", reason=reason)
            tables.put(replace(stored(tables), discard_until=job.number))
        tables.put(job)
