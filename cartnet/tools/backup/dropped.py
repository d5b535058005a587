"""Lists the orders, payments and shipments that a restore from a bucket leaves out."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final, TypeVar

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.escapes import one_line
from cartnet.ops.backups.archive import open_backup
from cartnet.ops.output import count
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.orders.responses import decode_entry
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.payments.tables import UnmatchedPaymentRow

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from cartnet.ops.backups.archive import BackupReader

S = TypeVar("S", bound=msgspec.Struct)

_KINDS: Final = {"paid": "payment", "settled": "payment", "shipped": "shipment"}
"""The kind of loss that each order event stands for."""

Loss = tuple[int, str, str]
"""The time, the kind and the description of something that is dropped."""


def find_losses(kept: Path, latest: Path) -> set[Loss]:
    """Return the orders, payments and shipments that only ``latest`` holds.

    :param kept: the backup that is restored.
    :param latest: a later backup of the same shop, or of a restored copy of it.
    """
    losses: set[Loss] = set()
    with open_backup(kept) as old, open_backup(latest) as new:
        for group in new.contents.groups:
            if group.kind == "shard":
                losses.update(_in_shard(old, new, group.name))
            elif group.kind == "inventory":
                losses.update(_in_inventory(old, new, group.name))
    return losses


def describe_losses(losses: set[Loss]) -> list[str]:
    """Return a summary, and then a line for each loss."""
    if not losses:
        return ["This restore drops no orders, payments or shipments."]
    kinds = [kind for _, kind, _ in losses]
    orders, payments, shipments = (
        count(kinds.count(kind), kind) for kind in ("order", "payment", "shipment")
    )
    return [
        f"This restore drops {orders}, {payments} and {shipments}. Keep this list:",
        *(
            f"  {datetime.fromtimestamp(at, UTC):%Y-%m-%d %H:%M:%S} UTC  {kind} {text}"
            for at, kind, text in sorted(losses)
        ),
    ]


def _in_shard(old: BackupReader, new: BackupReader, shard: str) -> Iterator[Loss]:
    # A pending checkout counts as dropped: the restore may refuse or renumber it.
    placed = {row.log_index for row in _rows(old, shard, OrderRow) if row.placed_at}
    known = set(map(_identify, _events(old, shard)))
    events: dict[int, list[OrderEventRow]] = {}
    for event in _events(new, shard):
        if _identify(event) not in known:
            events.setdefault(event.order_index, []).append(event)
    for order in _rows(new, shard, OrderRow):
        name = f"{order.number or '-'} ({order.order_id})"
        if order.placed_at and order.log_index not in placed:
            yield order.placed_at, "order", f"{name}, {_total(order)}"
            entry = decode_entry(order.staff_entry) if order.staff_entry else None
            if entry is not None and entry.paid_by:
                text = f"of order {name}, {_total(order)}, {entry.paid_by}"
                if entry.replaces:  # The original may hold this same payment again.
                    text += f"; enter it by copying order {entry.copied_from}"
                yield order.placed_at, "payment", text
        for event in events.get(order.log_index, ()):
            kind, text = _KINDS[event.what], f"of order {name}"
            if kind == "payment":
                text += f", {_total(order)}, reference {one_line(event.note or '-')}"
            elif event.tracking:
                text += f", tracking number {one_line(event.tracking)}"
            yield event.at, kind, text


def _in_inventory(old: BackupReader, new: BackupReader, name: str) -> Iterator[Loss]:
    known = {(p.order_id, p.reference) for p in _rows(old, name, UnmatchedPaymentRow)}
    for each in _rows(new, name, UnmatchedPaymentRow):
        if (each.order_id, each.reference) not in known:
            text = f"that matched no order, reference {one_line(each.reference)}"
            yield each.received_at, "payment", text


def _events(backup: BackupReader, shard: str) -> Iterator[OrderEventRow]:
    return (row for row in _rows(backup, shard, OrderEventRow) if row.what in _KINDS)


def _identify(event: OrderEventRow) -> tuple[int, int, int]:
    """Return a key for an event. A recovered shard may use its number again."""
    return event.number, event.order_index, event.at


def _total(order: OrderRow) -> str:
    decimals = 2 if order.decimals is None else order.decimals
    return Currency(order.currency, decimals).format(order.total or 0)


def _rows(backup: BackupReader, group: str, kind: type[S]) -> Iterator[S]:
    """Yield a table's rows, without child rows. A missing group has none."""
    for part in backup.contents.groups:
        if part.name == group:
            for table, rows in backup.rows(part):
                if table == LAYOUTS[kind].table.name:
                    yield from (kind(*row) for row in rows)
