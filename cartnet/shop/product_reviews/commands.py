"""Log commands for product reviews."""

from hashlib import sha256
from typing import Any, override

import msgspec

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class StoreProductReview(Command, frozen=True, tag="store_product_review"):
    """Store a buyer's review as pending. Repeating this has no effect.

    :ivar items: All items of the order, which may include other variants of ``item``.
    """

    locks = (Lock.PRODUCT_REVIEWS,)

    order: str
    items: tuple[str, ...]
    item: str
    rating: int
    name: str | None = None
    text: str | None = None


class ChangeProductReview(KeyedCommand, frozen=True, tag="change_product_review"):
    """Change a review's status or reply. None leaves either as it is."""

    call = "change_product_review"
    locks = (Lock.PRODUCT_REVIEWS,)

    review: str
    status: str | None = None
    reason: str | None = None
    reply: str | None = None
    by: str | None = None

    @override
    def key_arguments(self) -> list[Any]:
        """Hash the reply, so that no copy of it outlives an erased review."""
        reply = sha256(msgspec.json.encode(self.reply)).hexdigest()
        return [self.review, self.status, self.reason, reply]


class EraseOrderReviews(Command, frozen=True, tag="erase_order_reviews"):
    """Erase the reviews of some orders. Repeating this has no effect."""

    locks = (Lock.PRODUCT_REVIEWS,)

    orders: tuple[str, ...]
