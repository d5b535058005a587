"""The responses about the review of a restore."""

from typing import Literal

import msgspec

from cartnet.shop.machines.restore_reviews import RestoreReviewRow


class OrderToReview(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order whose payment, shipment or refund a restore may have lost.

    :ivar refund_due: In the list ``refunds_due``, the sum of its due refunds.
    """

    id: str
    number: int | None
    placed_at: int
    total: int
    currency: str | None = None
    decimals: int | None = None
    refund_due: int | None = None


class OrdersToReview(msgspec.Struct, frozen=True):
    """The newest orders of one kind.

    :ivar count: The number of such orders, including those that are not listed.
    """

    orders: tuple[OrderToReview, ...] = ()
    count: int = 0


class Access(msgspec.Struct, frozen=True):
    """A staff member, API token, app or stored webhook."""

    kind: Literal["staff", "token", "app", "webhook"]
    name: str


class RestoreReview(msgspec.Struct, frozen=True, omit_defaults=True):
    """The things that staff should check after a restore. Times are in Unix seconds.

    :ivar began_at: The time of the restore.
    :ivar lost_since: The time after which changes may have been lost.
    :ivar ends_at: The time at which the review ends unless staff finish it.
    :ivar last_number: The last order number before the gap that the restore left, or 0.
        It and ``next_number`` are null if there is no gap.
    :ivar unpaid: The orders from before the restore that are kept from expiring, or are
        still to be paid on delivery or on invoice.
    :ivar unshipped: The orders from before the restore that are waiting to be shipped.
    :ivar missing_shards: The shards that did not answer, whose orders are not listed.
    :ivar access: For the operator only, everything that has access to the shop. The
        restore has undone any removals since ``lost_since``.
    :ivar refunds_due: The orders from before the restore that have a due refund, which
        staff may already have paid.
    :ivar after_interruption: True if the shop was not restored, but off for over an
        hour without a clean stop. It has then lost nothing, unless an old copy of its
        server was put back.
    """

    began_at: int
    lost_since: int
    ends_at: int
    last_number: int | None
    next_number: int | None
    unpaid: OrdersToReview
    unshipped: OrdersToReview
    missing_shards: tuple[str, ...]
    refunds_due: OrdersToReview
    access: tuple[Access, ...] | None = None
    after_interruption: bool = False


class OpenRestoreReview(msgspec.Struct, frozen=True):
    """The review that is waiting for staff, or null if there is none."""

    review: RestoreReview | None


# --- Internal ------------------------------------------------------------------------


class StoredRestoreReview(msgspec.Struct, frozen=True, omit_defaults=True):
    review: RestoreReviewRow | None
    access: tuple[Access, ...] | None = None


class ShardOrders(msgspec.Struct, frozen=True, omit_defaults=True):
    unpaid: OrdersToReview
    unshipped: OrdersToReview
    refunds_due: OrdersToReview


class Rehearsal(msgspec.Struct, frozen=True):
    id: str | None
