"""Log commands for review requests."""

import msgspec

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class Shipment(msgspec.Struct, frozen=True):
    """A ``shipped`` event.

    :ivar order: The order's id if this is the first shipment of an order with consent.
    """

    shipped_at: int
    order_index: int
    order: str | None = None


class QueueReviewRequests(Command, frozen=True, tag="queue_review_requests"):
    """Move a shard's cursor over some shipments, and queue the orders that they name.

    Shipments at or before the cursor are ignored, so no order is queued twice.
    """

    locks = (Lock.PRODUCT_REVIEWS,)

    shard: str
    shipments: tuple[Shipment, ...]
    queued_at: int


class TakeReviewRequest(Command, frozen=True, tag="take_review_request"):
    """Remove a request from the queue. Only the proposer that succeeds may send it."""

    locks = (Lock.PRODUCT_REVIEWS,)

    order: str


class DeferReviewRequest(Command, frozen=True, tag="defer_review_request"):
    """Put a request that could not be sent back into the queue."""

    locks = (Lock.PRODUCT_REVIEWS,)

    order: str
    shard: str
    queued_at: int
    due_at: int
