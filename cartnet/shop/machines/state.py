"""What the machines keep: each struct is a table, each of its fields a column.

Columns that later versions have added stand behind the others, with their version and
the default that older rows have. Amounts are integer minor units (cents), instants Unix
seconds of log time.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import TABLES, Since, stored

__all__ = ["TABLES"]

# --- Every machine's -----------------------------------------------------------------


@stored("machine", "id", always=True, kept=True)
class Group(msgspec.Struct, frozen=True, gc=False):
    """The one object that tells of the group itself.

    :ivar group_id: the group's random id, null before its first command.
    :ivar log_time: of the last command, in Unix seconds.
    :ivar version: that the group speaks (:mod:`cartnet.base.versions`).
    :ivar ahead: by how many seconds log time is ahead of the members' clocks.
    :ivar first_version: the version at its first command; 0 if that was below 7.
    """

    id: int = 1
    group_id: str | None = None
    log_time: int = 0
    version: Annotated[int, Since(3)] = versions.FIRST
    ahead: Annotated[int, Since(3)] = 0
    first_version: Annotated[int, Since(7)] = 0


@stored("recorded_currency", "id", kept=True)
class RecordedCurrency(msgspec.Struct, frozen=True, gc=False):
    """The currency that the group's leaders were configured with.

    :ivar code: the latest ISO 4217 code, or null; ``decimals`` belongs to it.
    :ivar first_code: the first one recorded; with ``first_decimals`` it applies to
        orders that have none of their own: those from before version 7, and those from
        before the owner named a currency.
    """

    id: int
    code: str | None
    decimals: int
    first_code: str | None
    first_decimals: int


# --- The directory -------------------------------------------------------------------


@stored("homes", "username")
class Home(msgspec.Struct, frozen=True, gc=False):
    """The shard that a username lives on."""

    username: str
    shard: str


# --- Accounts and sessions: a shard's users, the inventory's operator ----------------


@stored("accounts", "username")
class Account(msgspec.Struct, frozen=True, gc=False):
    """An account; a guest's has a name that nobody can log in with.

    :ivar creation_key: the idempotency key that it was made under, or null.
    :ivar email: where its user gets mail, or null.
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
class LookAlike(msgspec.Struct, frozen=True, gc=False):
    """The username that has taken all that look like it.

    :ivar skeleton: the same for all of them; names of ASCII are their own.
    """

    skeleton: str
    username: str


@stored("resets", "token", indexes=("resets_of_user ON resets (username, ends_at)",))
class Reset(msgspec.Struct, frozen=True, gc=False):
    """Who brings a token may set the account's password, once.

    :ivar token: its SHA-256, in hex.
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
class Session(msgspec.Struct, frozen=True, gc=False):
    """A login.

    :ivar session: the SHA-256 of its token, in hex.
    :ivar latest: when it ends however much it is used; 0 where that is ``ends_at``.
    """

    session: str
    username: str
    opened_index: int
    ends_at: int
    latest: Annotated[int, Since(6)] = 0


# Found by user and key. Rows are numbered by log index, so that the oldest are found
# without an index on time; and within their user, so that the one too many is found
# without counting.
@stored(
    "remembered_keys",
    "username",
    "key",
    primary="log_index",
    unique=("username, key", "username, number"),
)
class Key(msgspec.Struct, frozen=True, gc=False):
    """What a user's call under an idempotency key came to.

    :ivar arguments: canonical JSON, so that equal arguments are equal texts.
    :ivar order_index: the log index of a checkout's ``begin_checkout``, or null.
    :ivar refusal: the JSON of a refusal, or null.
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


# --- Carts and orders: a shard's -----------------------------------------------------


class CartLine(msgspec.Struct, frozen=True, gc=False):
    """An item in a cart.

    :ivar added_index: its place: the log index at which it came, or a later one.
    """

    item: str
    added_index: int
    quantity: int


@stored("carts", "username", lines="cart_lines", ordered_by="added_index", kept=True)
class Cart(msgspec.Struct, frozen=True, gc=False):
    """A user's cart.

    :ivar version: counts the changes of its lines.
    :ivar pending: the id of the undecided order that freezes it, or null.
    :ivar lines: in the order added.
    """

    username: str
    version: int = 0
    pending: str | None = None
    lines: tuple[CartLine, ...] = ()


class OrderLine(msgspec.Struct, frozen=True, gc=False):
    """An ordered item; name and price are null until its stock is taken."""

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
class Order(msgspec.Struct, frozen=True, gc=False):
    """An order: pending while ``placed_at`` is null, then placed.

    :ivar log_index: of its ``begin_checkout``.
    :ivar order_id: the group's id and that index.
    :ivar key: the idempotency key of its checkout, or null.
    :ivar cart_version: of the cart that was ordered, where the checkout named it.
    :ivar number: that people know it by, counted by the inventory.
    :ivar shipping: its part of the total, null where nothing is said of it.
    :ivar tax: the share of the total that is tax, likewise.
    :ivar contact: the JSON of who gets it, or null.
    :ivar found_by: what of that is searched for, folded.
    :ivar status: ``unpaid`` or ``cancelled``; null where ``placed_at`` says it.
    :ivar delivery: ``packed``, ``shipped`` or ``returned``; null while it is open.
    :ivar changes: how many there have been since it was placed.
    :ivar access_key: the secret of its private link. It is stored as it is, because
        later mails contain the link.
    :ivar decimals: of its amounts, which are in ``currency``; null before version 7.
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
    lines: tuple[OrderLine, ...] = ()


@stored("last_order", "id", always=True, kept=True)
class LastOrder(msgspec.Struct, frozen=True, gc=False):
    """The last order begun, which outlives a refused one.

    :ivar events: how many there have been of all orders.
    """

    id: int = 1
    log_index: int = 0
    events: Annotated[int, Since(4)] = 0


@stored(
    "order_events",
    "number",
    indexes=("events_of_order ON order_events (order_index, number)",),
)
class OrderEvent(msgspec.Struct, frozen=True, gc=False):
    """An order was placed, or something has become of it; with the order as it was.

    :ivar number: counts the events of all of a shard's orders; a database leaves gaps.
    :ivar by: who did it: its user where null, or time alone.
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
class Hold(msgspec.Struct, frozen=True, gc=False):
    """An order whose stock may go back.

    :ivar ends_at: log time until which an unpaid one has it; 0 for a cancelled one,
        which has it until the inventory has taken it back.
    """

    log_index: int
    ends_at: int


@stored(
    "payments",
    "log_index",
    indexes=("payments_due ON payments (log_index) WHERE due = 1",),
)
class Payment(msgspec.Struct, frozen=True, gc=False):
    """What was paid for an order.

    :ivar reference: what the provider calls it.
    :ivar event: the number of the event that it was.
    :ivar due: 1 while it has to be paid back.
    """

    log_index: int
    reference: str
    amount: int
    event: int
    due: int = 0


# --- The inventory -------------------------------------------------------------------


@stored("items", "item", indexes=("items_by_revision ON items (revision)",), kept=True)
class Item(msgspec.Struct, frozen=True, gc=False):
    """An item that there is or was.

    ``initial_stock + operator_changes - stock`` is what was sold of it (S7).

    :ivar removed: 1 where it has left the catalogue.
    :ivar revision: the log index of its last change.
    :ivar operator_changes: what the operator has put in, less what they took out.
    :ivar category: what it is listed under, or null.
    :ivar picture: the name of a picture that was uploaded, or the address of one.
    :ivar hidden: 1 where nobody but the staff sees it, and nobody can buy it.
    :ivar tax: the per cent that its price includes, where that is not the shop's.
    :ivar item_group: the name of the page that it shares with its other sizes, say.
    :ivar option: what tells it from these.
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
class Description(msgspec.Struct, frozen=True, gc=False):
    """What is said of an item on its page; apart, since stock changes all the time."""

    item: str
    text: str


@stored("staged_items", "batch", "part")
class StagedItems(msgspec.Struct, frozen=True, gc=False):
    """A part of a catalogue that does not count yet.

    :ivar items: their JSON, as they came.
    """

    batch: str
    part: int
    staged_at: int
    items: str


class TakingLine(msgspec.Struct, frozen=True, gc=False):
    """An item that was taken, at the name and price of that instant."""

    position: int
    item: str
    name: str
    quantity: int
    price: int


@stored(
    "takings", "group_id", "order_index", lines="taking_lines", ordered_by="position"
)
class Taking(msgspec.Struct, frozen=True, gc=False):
    """A shard's order whose lines were taken from stock; kept for ever.

    ``number``, ``shipping`` and ``tax`` are the order's.
    """

    group_id: str
    order_index: int
    total: int
    taken_at: int
    number: Annotated[int | None, Since(4)] = None
    shipping: Annotated[int | None, Since(4)] = None
    tax: Annotated[int | None, Since(4)] = None
    lines: tuple[TakingLine, ...] = ()


@stored("returns", "group_id", "order_index")
class Return(msgspec.Struct, frozen=True, gc=False):
    """A taking whose lines went back into stock, once."""

    group_id: str
    order_index: int
    returned_at: int


@stored("refused_takes", "group_id", "order_index")
class RefusedTake(msgspec.Struct, frozen=True, gc=False):
    """A shard's order that was refused; kept until the shard reports it as finished.

    :ivar decision: the JSON of the decision.
    """

    group_id: str
    order_index: int
    decision: str


@stored("finished_orders", "group_id", kept=True)
class FinishedOrders(msgspec.Struct, frozen=True, gc=False):
    """Through which index a shard's orders are finished, by its own word.

    :ivar events: how many events of its orders have their places in the feed.
    :ivar shard: the shard's name, once it has reported events at version 7.
    """

    group_id: str
    finished_index: int
    events: Annotated[int, Since(4)] = 0
    shard: Annotated[str | None, Since(7)] = None


@stored("order_counts", "id", kept=True)
class OrderCounts(msgspec.Struct, frozen=True, gc=False):
    """How many orders have a number, and how many events a place in the feed."""

    id: int = 1
    numbers: int = 0
    places: int = 0


@stored("places", "place")
class Places(msgspec.Struct, frozen=True, gc=False):
    """Places in the feed, one after the other, for a shard's next events.

    :ivar place: the last one.
    :ivar event: the number of the event that has it.
    :ivar count: how many there are.
    """

    place: int
    group_id: str
    event: int
    count: int


@stored("receivers", "name", kept=True)
class Receiver(msgspec.Struct, frozen=True, gc=False):
    """Who is sent the feed: a webhook, or those who get mail.

    :ivar place: of the last event that they have had.
    :ivar failing_since: when the next one was first tried, or null.
    :ivar why: what came of the last try, or null.
    :ivar stopped: 1 once it was tried for too long.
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
class UndeliveredMail(msgspec.Struct, frozen=True, gc=False):
    """A mail about an order that the mail server has not accepted (since version 7).

    It holds no address and no text, because deleting an account does not reach the
    inventory. Each attempt writes the mail anew from the event in the feed.

    :ivar name: of its :class:`Receiver`.
    :ivar place: of its event in the feed.
    :ivar number: the order's number, or null.
    :ivar event: what happened to the order, such as ``placed`` or ``shipped``.
    :ivar why: the outcome of the last attempt.
    :ivar due_at: when it is tried again or, if it has failed, forgotten.
    :ivar failed: 1 if it is not tried again unless staff asks for that.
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
class Token(msgspec.Struct, frozen=True, gc=False):
    """What a program proves its rights by.

    :ivar session: the SHA-256 of the token, in hex.
    :ivar rights: their names, with blanks between them.
    """

    session: str
    name: str
    rights: str
    created_at: int
    ends_at: int


@stored("staff", "username", kept=True)
class StaffMember(msgspec.Struct, frozen=True, gc=False):
    """A shopper who may do some of what the operator does.

    :ivar rights: their names, with blanks between them.
    :ivar created_at: when the account was made: a later one of this name has none.
    """

    username: str
    rights: str
    created_at: int
