"""The log commands of the product index."""

import msgspec

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class Position(msgspec.Struct, frozen=True):
    """New values for the fields of ``ProductScanRow`` that have the same names."""

    revision: int | None = None
    scanned_until: str | None = None
    restored_at: int = 0


class IndexProducts(Command, frozen=True, tag="index_products"):
    """Copy the current values of some items to the index, and assign missing ids.

    A late or repeated command only moves the position back, so that work is repeated.

    :ivar items: SKUs that count as modified if their values differ from the index.
    :ivar changed: SKUs that count as modified anyway, since an app may have read a
        change that has been undone.
    """

    locks = (Lock.CATALOGUE,)

    items: tuple[str, ...] = ()
    changed: tuple[str, ...] = ()
    position: Position | None = None


class MarkHidden(Command, frozen=True, tag="mark_hidden"):
    """Set ``ProductIdRow.hidden_as`` of some items, until they are shown again."""

    locks = (Lock.CATALOGUE,)

    items: tuple[str, ...]
    hidden_as: int
