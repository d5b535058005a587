"""The price and stock that each item last had in another platform's export.

Such a file cannot show which of its cells are new. The importer therefore compares them
with these values, so that an old file undoes neither sales nor the owner's changes.
"""

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.replication.objects.group import original_id
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import ItemId, Price, SingleLine, Stock
from cartnet.shop.catalogue import view
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part

_Checksum = Annotated[
    str, Meta(pattern=r"\A[0-9a-f]{1,16}\Z", description="1 to 16 hexadecimal digits")
]


@stored("last_imports", "item")
class LastImportRow(msgspec.Struct, frozen=True, gc=False):
    """The stored form of a :class:`LastImport` (format version 15)."""

    item: str
    price: int | None
    reduction: str | None
    stock: int | None


# Logs are decoded with this struct too, so never tighten its limits.
class LastImport(Arguments, frozen=True):
    """An item's values in the last export of another platform that gave them.

    :ivar reduction: A checksum of its compare-at price and its sale.
    :ivar stock: Its stock, or 1000000000 if the export did not track it.
    """

    item: ItemId
    price: Price | None = None
    reduction: _Checksum | None = None
    stock: Stock | None = None


class LastImports(msgspec.Struct, frozen=True):
    """The facts by which an import recognises the outdated cells of a file.

    :ivar items: The recorded values of those requested items that have any.
    :ivar sold: The ids of the requested items of which units have been sold, and not
        put back into stock.
    :ivar shop_id: The id that the shop was created with. No restore changes it.
    """

    items: tuple[LastImport, ...]
    sold: tuple[str, ...]
    shop_id: str | None


class RecordLastImports(KeyedCommand, frozen=True, tag="record_last_imports"):
    """Replace the recorded values of some items.

    The command can safely be repeated, so it stores no idempotency key.
    """

    call = "record_last_imports"
    locks = (Lock.CATALOGUE,)

    items: tuple[LastImport, ...]
    by: str | None = None


def find(tables: Tables, ids: Sequence[str]) -> LastImports:
    tables.load(LastImportRow, ids)
    rows = filter(None, (tables.get(LastImportRow, item) for item in ids))
    return LastImports(
        tuple(
            LastImport(row.item, row.price, row.reduction, row.stock) for row in rows
        ),
        tuple(
            row.item
            for row in view.get_many(tables, ids)
            if row.initial_stock + row.operator_changes > row.stock
        ),
        original_id(tables),
    )


def _record(tables: Tables, index: int, now: int, command: RecordLastImports) -> None:
    tables.load(LastImportRow, [each.item for each in command.items])
    for each in command.items:
        tables.put(LastImportRow(each.item, each.price, each.reduction, each.stock))


INVENTORY: Final = Part((LastImportRow,), (_record,))


class FindLastImportsArgs(Arguments, frozen=True):
    ids: Annotated[tuple[ItemId, ...], list_of(ITEM_IDS_MAX, "item ids", 0)] = ()


class RecordLastImportsArgs(Arguments, frozen=True):
    items: Annotated[tuple[LastImport, ...], list_of(ITEM_IDS_MAX, "items")]
    by: Trusted[SingleLine] | None = None


FIND_LAST_IMPORTS: Final = Call(
    "find_last_imports",
    FindLastImportsArgs,
    "staff",
    "Find the prices and stock that items last had in another platform's export. The"
    " import of a file calls this, to recognise the cells that are outdated",
    LastImports,
    http="POST /last-imports/find",
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, args: find(tables, args.ids),
)

RECORD_LAST_IMPORTS: Final = Call(
    "record_last_imports",
    RecordLastImportsArgs,
    "staff",
    "Record the prices and stock that items have in another platform's export. The"
    " import of such a file calls this when it has taken effect",
    http="POST /last-imports",
    right="catalogue",
    group="inventory",
    command=RecordLastImports,
)

CALLS: Final = (FIND_LAST_IMPORTS, RECORD_LAST_IMPORTS)
