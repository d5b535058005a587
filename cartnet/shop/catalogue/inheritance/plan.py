"""Plans what passes on in a bulk edit or an import, and writes it."""

from collections import defaultdict
from collections.abc import Generator, Iterable, Sequence
from contextlib import contextmanager
from itertools import batched
from typing import NamedTuple

from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import succession, view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.inheritance import offers, values
from cartnet.shop.catalogue.inheritance.edits import (
    Edit,
    JobEdit,
    ListedEdit,
    product_named_by,
)
from cartnet.shop.catalogue.succession import Product
from cartnet.shop.catalogue.tables import ImportedItemRow, ImportJobRow, ItemRow


class Inheritance(NamedTuple):
    """The changes to items, sales and codes that follow from an edit."""

    changes: Sequence[StagedItem] = ()
    rewritten: offers.Offers = offers.Offers()

    @contextmanager
    def writing(self, tables: Tables, index: int) -> Generator[None]:
        """Write these changes around those of the edit itself."""
        offers.store_sales(tables, self.rewritten.interim_sales)
        yield
        for change in self.changes:
            if catalogue.find(tables, change.item):  # A removed item must stay removed.
                catalogue.put(tables, index, change, skip_size_check=True)
        offers.store_sales(tables, self.rewritten.sales)
        for code in self.rewritten.codes:
            tables.put(code)


def plan_edit(
    tables: Tables,
    changes: Iterable[StagedItem],
    removed: Iterable[ItemRow],
    *,
    with_details: bool,
) -> Inheritance | CommandRejected:
    """Plan a bulk edit or a small import.

    :param with_details: Whether texts, pictures and categories pass on too.
    """
    if not succession.passes_on(tables):
        return Inheritance()
    edit = ListedEdit(tables, changes, removed)
    rows = set(edit.rows)
    if edit.may_split:  # The edit need not list the item that it splits.
        rows.update(_list_donors(tables, offers.list_named(tables)))
    ordered = sorted(rows, key=lambda row: row.item)
    return _plan(edit, ordered, with_details=with_details)


def plan_job(tables: Tables, job: ImportJobRow) -> Inheritance | CommandRejected:
    """Plan an import job's commit.

    A job can have any size, so only the items that have something to pass on are read.
    """
    if not succession.passes_on(tables):
        return Inheritance()
    named = sorted(offers.list_named(tables))
    rows = _list_donors(tables, named)
    groups = [name for kind, name in named if kind == "group"]
    for some in batched(groups, ITEM_IDS_MAX, strict=False):
        condition, names = among("item_group", some)
        rows += tables.select(ItemRow, f"{condition} AND removed = 0", *names)
    tables.load(ImportedItemRow, [(job.number, row.item) for row in rows])
    unique = sorted(set(rows), key=succession.rank)
    return _plan(JobEdit(tables, job), unique, with_details=False)


def _list_donors(tables: Tables, named: Iterable[Product]) -> list[ItemRow]:
    """Return the items that have a position, or that a sale or a code names by id.

    The latter include removed items, because an import can add to their variants.
    """
    placed = tables.select(ItemRow, "position IS NOT NULL AND removed = 0")
    ids = [row.item for row in placed]
    ids += sorted(name for kind, name in named if kind == "item")
    tables.load(ItemRow, ids)
    return [row for item in ids if (row := view.get(tables, item))]


def _plan(
    edit: Edit, rows: Iterable[ItemRow], *, with_details: bool
) -> Inheritance | CommandRejected:
    leaving: dict[Product, list[ItemRow]] = defaultdict(list)
    successors: dict[Product, list[Product]] = {}
    for row in rows:
        if not row.removed and edit.is_leaving(row):
            leaving[product_named_by(row)].append(row)
        elif succession.is_visible(row):
            continue
        # A split item passes to its variants' ids, unless it gets a successor below.
        if ids := edit.list_replacements(row.item):
            successors["item", row.item] = [("item", each) for each in ids]
    changes: list[StagedItem] = []
    for product, variants in leaving.items():
        if successor := edit.find_successor(product):
            successors[product] = [successor]
        elif product[0] == "item":
            continue
        if remaining := edit.list_remaining(successor or product):
            changes += values.pass_on_position(edit, variants, remaining)
            if with_details:
                changes += values.pass_on_details(edit, variants, remaining)
    rewritten = offers.follow(edit.tables, successors)
    if isinstance(rewritten, CommandRejected):
        return rewritten
    return Inheritance(changes, rewritten)
