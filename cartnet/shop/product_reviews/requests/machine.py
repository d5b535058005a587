"""The review requests' part of the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.product_reviews.requests.commands import (
    DeferReviewRequest,
    QueueReviewRequests,
    TakeReviewRequest,
)
from cartnet.shop.product_reviews.requests.tables import (
    RequestCursorRow,
    ReviewRequestRow,
)

_TAKEN: Final = CommandRejected("conflict", "Another process is sending this request.")


def read_cursor(tables: Tables, shard: str) -> tuple[int, int]:
    """Return how far the job has read a shard's shipments.

    The result is the last shipment's time in seconds, and its order's log index.
    """
    row = tables.get(RequestCursorRow, shard) or RequestCursorRow(shard)
    return row.shipped_at, row.order_index


def find_due(tables: Tables, shard: str, now: int) -> ReviewRequestRow | None:
    """Return the request of a shard that has been due for the longest time.

    None is due while a restore is being reviewed, because staff have yet to repeat the
    objections and erasures that it has undone.
    """
    restore = tables.get(RestoreReviewRow, 1)
    if restore is not None and restore.is_open(now):
        return None
    condition = "shard = ? AND due_at <= ? ORDER BY due_at LIMIT 1"
    return next(iter(tables.select(ReviewRequestRow, condition, shard, now)), None)


def queue(tables: Tables, index: int, now: int, command: QueueReviewRequests) -> None:
    shard, at = command.shard, command.queued_at
    cursor = read_cursor(tables, shard)
    for shipment in command.shipments:
        position = shipment.shipped_at, shipment.order_index
        if position > cursor:
            cursor = position
            if shipment.order is not None:
                tables.put(ReviewRequestRow(shipment.order, shard, at, at))
    tables.put(RequestCursorRow(shard, *cursor))


def take(
    tables: Tables, index: int, now: int, command: TakeReviewRequest
) -> CommandRejected | None:
    request = tables.get(ReviewRequestRow, command.order)
    if request is None:
        return _TAKEN
    tables.remove(request)
    return None


def defer(tables: Tables, index: int, now: int, command: DeferReviewRequest) -> None:
    order, shard = command.order, command.shard
    tables.put(ReviewRequestRow(order, shard, command.queued_at, command.due_at))


INVENTORY: Final = Part((RequestCursorRow, ReviewRequestRow), (queue, take, defer))
