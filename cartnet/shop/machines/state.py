"""The tables that several state machines share.

Each feature defines its own tables in its ``tables.py``. A struct is a table, and its
fields are the columns. Columns added by later format versions come last, marked with
their version and with the default for older rows. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import TABLES, Since, stored

__all__ = ["TABLES"]


@stored("machine", "id", always=True, kept=True)
class GroupRow(msgspec.Struct, frozen=True, gc=False):
    """The single row that describes the group itself.

    :ivar group_id: The group's random id; null before its first command.
    :ivar log_time: The log time of the last command, in Unix seconds.
    :ivar version: The group's format version; see :mod:`cartnet.base.versions`.
    :ivar ahead: The number of seconds by which log time is ahead of the members'
        clocks.
    :ivar first_version: The format version at the group's first command; 0 if that was
        below 7.
    """

    id: int = 1
    group_id: str | None = None
    log_time: int = 0
    version: Annotated[int, Since(3)] = versions.FIRST
    ahead: Annotated[int, Since(3)] = 0
    first_version: Annotated[int, Since(7)] = 0


@stored("recorded_currency", "id", kept=True)
class CurrencyRow(msgspec.Struct, frozen=True, gc=False):
    """The currency that the group's leaders were configured with.

    :ivar code: The latest ISO 4217 code, or null. ``decimals`` belongs to it.
    :ivar first_code: The first code recorded. Together with ``first_decimals``, it
        applies to orders that have no currency of their own, because they predate
        version 7 or the first configured currency.
    """

    id: int
    code: str | None
    decimals: int
    first_code: str | None
    first_decimals: int


@stored("homes", "username")
class ShardAssignmentRow(msgspec.Struct, frozen=True, gc=False):
    """The shard that a username is assigned to."""

    username: str
    shard: str


@stored("accounts", "username")
class AccountRow(msgspec.Struct, frozen=True, gc=False):
    """An account. A guest's account has a name that is not a valid login.

    :ivar creation_key: The idempotency key of the call that created it, or null.
    :ivar email: The user's email address, or null.
    """

    username: str
    password_hash: str
    creation_key: str | None
    created_at: int
    email: Annotated[str | None, Since(5)] = None


@stored(
    "look_alikes",
    "skeleton",
    indexes=("look_alike_of_user ON look_alikes (username)",),
)
class LookAlikeRow(msgspec.Struct, frozen=True, gc=False):
    """A reservation that stops others from registering a look-alike of a username.

    :ivar skeleton: The form shared by all usernames that look alike. An ASCII name is
        its own skeleton.
    """

    skeleton: str
    username: str


@stored("resets", "token", indexes=("resets_of_user ON resets (username, ends_at)",))
class ResetTokenRow(msgspec.Struct, frozen=True, gc=False):
    """A single-use password reset token.

    :ivar token: The token's SHA-256, in hex.
    """

    token: str
    username: str
    ends_at: int


@stored(
    "sessions",
    "session",
    indexes=(
        "sessions_of_user ON sessions (username, opened_index)",
        "sessions_by_end ON sessions (ends_at)",
    ),
    kept=True,
)
class SessionRow(msgspec.Struct, frozen=True, gc=False):
    """A login session.

    :ivar session: The SHA-256 of its token, in hex.
    :ivar latest: The absolute expiry time, which activity cannot extend; 0 if that is
        ``ends_at``.
    """

    session: str
    username: str
    opened_index: int
    ends_at: int
    latest: Annotated[int, Since(6)] = 0


# Rows are looked up by user and key. The primary key is the log index, so the oldest
# rows are found without an index on time. Rows are also numbered per user, so a user's
# surplus key is found without counting.
@stored(
    "remembered_keys",
    "username",
    "key",
    primary="log_index",
    unique=("username, key", "username, number"),
)
class IdempotencyKeyRow(msgspec.Struct, frozen=True, gc=False):
    """The stored outcome of a call that had an idempotency key.

    :ivar arguments: Canonical JSON, so that equal arguments compare equal as strings.
    :ivar order_index: For a checkout, the log index of its ``begin_checkout``.
    :ivar refusal: The rejection as JSON, including its message, or null.
    """

    log_index: int
    username: str
    key: str
    number: int
    call: str
    arguments: str
    remembered_at: int
    order_index: int | None
    refusal: str | None


class CartLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of a cart.

    :ivar added_index: The sort key: the log index at which the item was added, or
        higher if one entry added several items.
    """

    item: str
    added_index: int
    quantity: int


@stored("carts", "username", lines="cart_lines", ordered_by="added_index", kept=True)
class CartRow(msgspec.Struct, frozen=True, gc=False):
    """A user's cart.

    :ivar version: The number of changes to its lines so far.
    :ivar pending: The id of the pending order that has frozen the cart, or null.
    :ivar lines: The lines, in the order in which they were added.
    """

    username: str
    version: int = 0
    pending: str | None = None
    lines: tuple[CartLineRow, ...] = ()


class OrderLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of an order. Name and price are null until stock has been allocated."""

    position: int
    item: str
    quantity: int
    name: str | None = None
    price: int | None = None


@stored(
    "orders",
    "log_index",
    lines="order_lines",
    ordered_by="position",
    indexes=(
        "orders_of_user ON orders (username, log_index)",
        "orders_pending ON orders (log_index) WHERE placed_at IS NULL",
        "orders_by_time ON orders (placed_at)",
        "orders_to_pack ON orders (placed_at)"
        " WHERE delivery IS NULL AND status IS NULL",
    ),
    kept=lambda order: order is not None and order.placed_at is None,
)
class OrderRow(msgspec.Struct, frozen=True, gc=False):
    """An order. It is pending while ``placed_at`` is null.

    :ivar log_index: The log index of its ``begin_checkout``.
    :ivar order_id: The group's id and ``log_index``, joined by a hyphen.
    :ivar key: The idempotency key of its checkout, or null.
    :ivar cart_version: The version of the ordered cart, if the checkout specified it.
    :ivar number: The order number, which the inventory assigns.
    :ivar shipping: The shipping cost included in ``total``; null if none is configured.
    :ivar tax: The amount of tax included in ``total``; null if no rate is configured.
    :ivar contact: The recipient's contact details as JSON, or null.
    :ivar found_by: The contact details, normalised for searching.
    :ivar status: ``unpaid`` or ``cancelled``; null for a pending or placed order.
    :ivar delivery: ``packed``, ``shipped`` or ``returned``; null means ``open``.
    :ivar changes: The number of events after the one that placed it.
    :ivar access_key: The secret in its private link. It is not hashed, because later
        mails contain the link.
    :ivar decimals: The number of decimals of its amounts; null before version 7.
    """

    log_index: int
    order_id: str
    username: str
    key: str | None = None
    expected_total: int | None = None
    total: int | None = None
    placed_at: int | None = None
    cart_version: Annotated[int | None, Since(3)] = None
    number: Annotated[int | None, Since(4)] = None
    shipping: Annotated[int | None, Since(4)] = None
    tax: Annotated[int | None, Since(4)] = None
    contact: Annotated[str | None, Since(4)] = None
    found_by: Annotated[str | None, Since(4)] = None
    status: Annotated[str | None, Since(4)] = None
    delivery: Annotated[str | None, Since(4)] = None
    tracking: Annotated[str | None, Since(4)] = None
    changes: Annotated[int, Since(4)] = 0
    access_key: Annotated[str | None, Since(7)] = None
    currency: Annotated[str | None, Since(7)] = None
    decimals: Annotated[int | None, Since(7)] = None
    lines: tuple[OrderLineRow, ...] = ()


@stored("last_order", "id", always=True, kept=True)
class ShardCountersRow(msgspec.Struct, frozen=True, gc=False):
    """A shard's order counters.

    :ivar log_index: The log index of the latest checkout, even if that was rejected.
    :ivar events: The number of order events so far.
    """

    id: int = 1
    log_index: int = 0
    events: Annotated[int, Since(4)] = 0


@stored(
    "order_events",
    "number",
    indexes=("events_of_order ON order_events (order_index, number)",),
)
class OrderEventRow(msgspec.Struct, frozen=True, gc=False):
    """An immutable record of a change to an order, with the order's state after it.

    :ivar number: The event's sequence number in its shard. PostgreSQL leaves gaps.
    :ivar by: The user who made the change; null for the checkout and for an expiry.
    """

    number: int
    order_index: int
    at: int
    what: str
    by: str | None
    note: str | None
    status: str | None
    delivery: str | None
    tracking: str | None
    internal_note: Annotated[str | None, Since(7)] = None


@stored("holds", "log_index", kept=lambda hold: hold is not None)
class HoldRow(msgspec.Struct, frozen=True, gc=False):
    """A hold on the stock of an unpaid or cancelled order, which may be restocked.

    :ivar ends_at: For an unpaid order, the payment deadline in log time. For a
        cancelled order it is 0, and the row remains until the inventory has restocked
        the lines.
    """

    log_index: int
    ends_at: int


@stored(
    "payments",
    "log_index",
    indexes=("payments_due ON payments (log_index) WHERE due = 1",),
)
class PaymentRow(msgspec.Struct, frozen=True, gc=False):
    """The payment received for an order.

    :ivar reference: The payment provider's reference.
    :ivar event: The number of the order event that recorded the payment.
    :ivar due: 1 while a refund is due.
    """

    log_index: int
    reference: str
    amount: int
    event: int
    due: int = 0


@stored("items", "item", indexes=("items_by_revision ON items (revision)",), kept=True)
class ItemRow(msgspec.Struct, frozen=True, gc=False):
    """A catalogue item. Removed items keep their row.

    ``initial_stock + operator_changes - stock`` is the number of units sold (S7).

    :ivar removed: 1 if the item has been removed from the catalogue.
    :ivar revision: The log index of its last change.
    :ivar operator_changes: The units that staff have added, minus those they removed.
    :ivar category: The category under which it is listed, or null.
    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: 1 if the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar item_group: The name shared by the variants (such as sizes) on one product
        page.
    :ivar option: The label of this variant within its group.
    """

    item: str
    name: str
    price: int
    stock: int
    removed: int
    revision: int
    initial_stock: int
    operator_changes: int
    category: Annotated[str | None, Since(5)] = None
    picture: Annotated[str | None, Since(5)] = None
    hidden: Annotated[int, Since(5)] = 0
    tax: Annotated[str | None, Since(5)] = None
    item_group: Annotated[str | None, Since(5)] = None
    option: Annotated[str | None, Since(5)] = None


@stored("descriptions", "item")
class DescriptionRow(msgspec.Struct, frozen=True, gc=False):
    """An item's description. It has its own table because item rows change often."""

    item: str
    text: str


@stored("staged_items", "batch", "part")
class StagedItemsRow(msgspec.Struct, frozen=True, gc=False):
    """One part of a catalogue import that has not been applied yet.

    :ivar items: The part's items, as JSON.
    """

    batch: str
    part: int
    staged_at: int
    items: str


class AllocationLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of an allocation, with the item's name and price at that time."""

    position: int
    item: str
    name: str
    quantity: int
    price: int


@stored(
    "takings", "group_id", "order_index", lines="taking_lines", ordered_by="position"
)
class AllocationRow(msgspec.Struct, frozen=True, gc=False):
    """The stock allocated to one order. These rows are never deleted.

    ``number``, ``shipping`` and ``tax`` have the same values as in the order.
    """

    group_id: str
    order_index: int
    total: int
    taken_at: int
    number: Annotated[int | None, Since(4)] = None
    shipping: Annotated[int | None, Since(4)] = None
    tax: Annotated[int | None, Since(4)] = None
    lines: tuple[AllocationLineRow, ...] = ()


@stored("returns", "group_id", "order_index")
class RestockRow(msgspec.Struct, frozen=True, gc=False):
    """A record that an allocation was restocked, which prevents a second restock."""

    group_id: str
    order_index: int
    returned_at: int


@stored("refused_takes", "group_id", "order_index")
class RejectedAllocationRow(msgspec.Struct, frozen=True, gc=False):
    """A rejected allocation. It is kept until the shard reports the order as finished.

    :ivar decision: The inventory's decision, as JSON.
    """

    group_id: str
    order_index: int
    decision: str


@stored("finished_orders", "group_id", kept=True)
class ShardProgressRow(msgspec.Struct, frozen=True, gc=False):
    """The progress that one shard has reported to the inventory.

    :ivar finished_index: All of the shard's orders up to this log index are finished.
    :ivar events: The number of the shard's events that have an offset in the order
        feed.
    :ivar shard: The shard's name, once it has reported events at version 7.
    """

    group_id: str
    finished_index: int
    events: Annotated[int, Since(4)] = 0
    shard: Annotated[str | None, Since(7)] = None


@stored("order_counts", "id", kept=True)
class InventoryCountersRow(msgspec.Struct, frozen=True, gc=False):
    """The inventory's counters: the last order number and the last feed offset."""

    id: int = 1
    numbers: int = 0
    places: int = 0


@stored("places", "place")
class FeedOffsetsRow(msgspec.Struct, frozen=True, gc=False):
    """A run of consecutive feed offsets, assigned to consecutive events of one shard.

    :ivar place: The last offset of the run.
    :ivar event: The number of the event at that offset.
    :ivar count: The length of the run.
    """

    place: int
    group_id: str
    event: int
    count: int


@stored("receivers", "name", kept=True)
class SubscriberRow(msgspec.Struct, frozen=True, gc=False):
    """The progress of a subscriber to the order feed: a webhook or a mail queue.

    :ivar place: The offset of the last event that it has received.
    :ivar failing_since: The time of the first failed attempt at the next event, or
        null.
    :ivar why: The error of the last attempt, or null.
    :ivar stopped: 1 if delivery was suspended after failing for too long.
    """

    name: str
    place: int
    failing_since: int | None = None
    why: str | None = None
    stopped: int = 0


@stored(
    "undelivered_mails",
    "name",
    "place",
    indexes=(
        "undelivered_mails_due ON undelivered_mails (name, due_at)",
        "undelivered_mails_of_order ON undelivered_mails (order_id)",
    ),
)
class UndeliveredMailRow(msgspec.Struct, frozen=True, gc=False):
    """A mail about an order that the mail server has not accepted (since version 7).

    It holds no address and no text, because deleting an account does not reach the
    inventory. Each attempt builds the mail again from the event in the feed.

    :ivar name: The name of its subscriber.
    :ivar place: The feed offset of its event.
    :ivar number: The order number, or null.
    :ivar event: The kind of event, such as ``placed`` or ``shipped``.
    :ivar why: The outcome of the last attempt.
    :ivar due_at: The time of the next attempt or, if it has failed, of its deletion.
    :ivar failed: 1 if it is only retried when staff request that.
    """

    name: str
    place: int
    order_id: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    due_at: int
    failed: int


@stored("tokens", "session", unique=("name",), kept=True)
class ApiTokenRow(msgspec.Struct, frozen=True, gc=False):
    """An API token.

    :ivar session: The token's SHA-256, in hex.
    :ivar rights: The names of its rights, separated by spaces.
    """

    session: str
    name: str
    rights: str
    created_at: int
    ends_at: int


@stored("staff", "username", kept=True)
class StaffMemberRow(msgspec.Struct, frozen=True, gc=False):
    """An account that has staff rights.

    :ivar rights: The names of its rights, separated by spaces.
    :ivar created_at: The account's creation time. It prevents a later account with the
        same name from inheriting the rights.
    """

    username: str
    rights: str
    created_at: int
