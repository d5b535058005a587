"""Passes a product's values on from the variants that leave it to one that stays.

Imported files often have them only for a product's first variant.
"""

from collections.abc import Iterator, Sequence
from typing import Any, Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import succession, view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.inheritance.edits import Edit
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.tables import ItemRow

_DETAILS: Final = (
    ("handle",),
    ("title",),
    ("brand",),
    ("category", "extra_categories"),
    ("picture", "pictures"),
    ("description", "description_markdown"),
    ("seo_title",),
    ("seo_description",),
)
"""The fields that pass on. Those in one tuple pass on together, or not at all, so that
one variant's extra category, such as Clearance, never brings its sale to another.
"""


def pass_on_position(
    edit: Edit, leaving: Sequence[ItemRow], remaining: Sequence[ItemRow]
) -> Iterator[StagedItem]:
    """Yield the changes that keep a product's position, the lowest of its variants'."""
    holders = [row for row in leaving if row.position]
    holder = min(holders, key=lambda row: row.position or 0, default=None)
    if holder is None or _is_set(edit, remaining, ["position"]):
        return
    if any(0 < (row.position or 0) <= (holder.position or 0) for row in remaining):
        return
    yield StagedItem(_list_heirs(remaining)[0].item, position=holder.position)
    if not _is_set(edit, [holder], ["position"]):
        yield StagedItem(holder.item, position=0)


def pass_on_details(
    edit: Edit, leaving: Sequence[ItemRow], remaining: Sequence[ItemRow]
) -> Iterator[StagedItem]:
    """Yield the changes that give a product the details that it would lose."""
    # A hidden variant that only follows its product to a new group takes nothing away.
    staying = {row.item for row in remaining}
    lost = [row for row in leaving if not (row.hidden and row.item in staying)]
    donors = _describe(edit.tables, sorted(lost, key=succession.rank))
    candidates = _list_heirs(remaining)
    heirs = _describe(edit.tables, candidates[:1])
    # A product can have thousands of variants, and its first usually lacks nothing.
    if any(_find_holder(donors, n) and not _find_holder(heirs, n) for n in _DETAILS):
        heirs = _describe(edit.tables, candidates)
    inherited: dict[str, Any] = {}
    for names in _DETAILS:
        donor = _find_holder(donors, names)
        if not donor or _find_holder(heirs, names) or _is_set(edit, remaining, names):
            continue
        inherited |= {name: getattr(donor, name) for name in names}
        # Otherwise the old address could lead to the product that the donor moves to.
        if "handle" in names and not getattr(edit.change_of(donor.id), "handle", None):
            yield StagedItem(donor.id, handle="")
    if inherited:
        yield StagedItem(heirs[0].id, **inherited)


def _list_heirs(remaining: Sequence[ItemRow]) -> Sequence[ItemRow]:
    """Return a product's visible variants, or all of them if it is hidden."""
    return [row for row in remaining if not row.hidden] or remaining


def _describe(tables: Tables, rows: Sequence[ItemRow]) -> list[DescribedItem]:
    view.description_rows(tables, [row.item for row in rows])  # Load them together.
    items = [catalogue.to_response(row, None) for row in rows]
    return [catalogue.with_description(tables, item) for item in items]


def _find_holder(
    items: Sequence[DescribedItem], names: Sequence[str]
) -> DescribedItem | None:
    """Return the first item that has a value in one of some fields."""
    return next((i for i in items if any(getattr(i, name) for name in names)), None)


def _is_set(edit: Edit, rows: Sequence[ItemRow], names: Sequence[str]) -> bool:
    """Return whether an edit sets or clears one of some fields on one of some items."""
    changes = [edit.change_of(row.item) for row in rows]
    return any(getattr(c, name, None) is not None for c in changes for name in names)
