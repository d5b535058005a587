"""What the machines answer, once a command is applied or when they are read.

Fields are those of the public replies where a reply shows them as they are. Amounts
are integer minor units (cents), instants Unix seconds of log time.
"""

from __future__ import annotations

from typing import Any, NoReturn

import msgspec

from cartnet.base.errors import Code, Refused
from cartnet.shop.machines import state
from cartnet.shop.machines.commands import Lapsed, OutOfStock, PriceChanged, Taken
from cartnet.shop.machines.inventory_commands import TakeLine
from cartnet.shop.pricing.currencies import Currency


class Refusal(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The log decided against it: nothing was done.

    :ivar code: the error code that the caller gets.
    :ivar message: one sentence for a person.
    :ivar details: what a program needs to go on, JSON-encodable.
    """

    code: Code
    message: str
    details: dict[str, Any] = {}

    def refused(self) -> Refused:
        """Return it as the exception that callers get."""
        return Refused(self.code, self.message, dict(self.details))

    def raise_(self) -> NoReturn:
        """Raise it as :class:`~cartnet.base.errors.Refused`."""
        raise self.refused()


class Nothing(msgspec.Struct, frozen=True):
    """There is nothing to say: the group is founded, or that order is no more."""


# --- The directory -------------------------------------------------------------------


class Assigned(msgspec.Struct, frozen=True):
    """The username's home, for ever."""

    shard: str


# --- Accounts and sessions -----------------------------------------------------------


class AccountCreated(msgspec.Struct, frozen=True):
    """The account is made (or, the operator's, has its new password)."""

    user: str


class AccountExists(msgspec.Struct, frozen=True):
    """The name is taken, by the caller where key and password are the account's.

    :ivar same_key: it was made under the very key of this command.
    """

    user: str
    password_hash: str
    same_key: bool


class SessionOpened(msgspec.Struct, frozen=True):
    """The session stands."""

    user: str


class SessionClosed(msgspec.Struct, frozen=True):
    """The session has ended."""


class Account(msgspec.Struct, frozen=True, omit_defaults=True):
    """What is known of an account, but its orders.

    :ivar sessions: how many are open.
    """

    user: str
    created_at: int
    sessions: int
    email: str | None = None


class AccountDeleted(msgspec.Struct, frozen=True):
    """Some of an account is forgotten.

    :ivar done: there is nothing left of it; else the command has to be repeated.
    """

    done: bool


# --- Carts and orders ----------------------------------------------------------------


class CartLine(msgspec.Struct, frozen=True, gc=False):
    item: str
    quantity: int


class Cart(msgspec.Struct, frozen=True, omit_defaults=True):
    """A cart as its shard knows it: without names, prices and total.

    :ivar version: counts the changes of the items; 0 before the first.
    :ivar items: in the order added.
    :ivar pending: the id of the undecided order that freezes the cart, or null.
    :ivar checkout_takes: new arguments of ``checkout`` that are taken by now
        (:mod:`cartnet.shop.api.capabilities`).
    """

    version: int
    items: tuple[CartLine, ...]
    pending: str | None
    checkout_takes: tuple[str, ...] = ()


class Frozen(msgspec.Struct, frozen=True):
    """Another checkout freezes the cart: nothing was done and nothing is remembered.

    The caller waits for ``order`` to be decided and sends its command again.
    """

    order: str


class CheckoutBegun(msgspec.Struct, frozen=True):
    """An order that waits for the inventory's decision.

    :ivar order: its id.
    :ivar index: the log index of its ``begin_checkout``.
    """

    order: str
    index: int
    lines: tuple[TakeLine, ...]
    expected_total: int | None


class ReturnBegun(msgspec.Struct, frozen=True):
    """A cancelled order whose lines the inventory has to take back.

    :ivar order: its id.
    :ivar index: the log index of its ``begin_checkout``.
    """

    order: str
    index: int


class ShownLine(msgspec.Struct, frozen=True):
    """A line of an order; name and price are null until its stock is taken."""

    item: str
    name: str | None
    quantity: int
    price: int | None


class Contact(msgspec.Struct, frozen=True, omit_defaults=True):
    """Who gets an order, as they have typed it."""

    name: str | None = None
    email: str | None = None
    address: str | None = None
    phone: str | None = None
    note: str | None = None


class Change(msgspec.Struct, frozen=True, omit_defaults=True):
    """What has become of an order.

    :ivar what: the delivery or status that it came to, ``paid``, ``refunded``, or
        ``settled`` where an order was paid that did not wait for it.
    :ivar by: who did it; null where it was time alone.
    :ivar note: text that the customer sees.
    :ivar internal_note: text that only staff see.
    """

    at: int
    by: str | None
    what: str
    note: str | None
    internal_note: str | None = None


class Paid(msgspec.Struct, frozen=True, omit_defaults=True):
    """What was paid for an order.

    :ivar refund: ``due`` while it has to be paid back, then ``done``.
    """

    reference: str
    amount: int
    refund: str | None = None


class Order(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order; while it is ``pending``, ``total`` and ``placed_at`` are null.

    :ivar cart_version: of the cart that was ordered, where the checkout named it.
    :ivar number: that people know it by; orders from before release 0.3.0 have none.
    :ivar delivery: ``open``, ``packed``, ``shipped`` or ``returned``.
    :ivar pay_by: until when an ``unpaid`` one has its stock.
    :ivar shipping: its part of the total.
    :ivar tax: the share of the total that is tax.
    :ivar currency: the ISO 4217 code of its amounts, if the shop had one.
    :ivar decimals: of its amounts. Null while the shop is being upgraded to release
        0.6.0; the shop's currency and decimals apply then.
    :ivar access_key: the secret of its private link, for ``view_order``. Only its
        customer gets it.
    """

    id: str
    status: str
    lines: tuple[ShownLine, ...]
    total: int | None
    placed_at: int | None
    cart_version: int | None = None
    number: int | None = None
    user: str | None = None
    contact: Contact | None = None
    delivery: str | None = None
    changes: tuple[Change, ...] | None = None
    tracking: str | None = None
    shipping: int | None = None
    tax: int | None = None
    pay_by: int | None = None
    payment: Paid | None = None
    currency: str | None = None
    decimals: int | None = None
    access_key: str | None = None

    def currency_or(self, default: Currency) -> Currency:
        """Return the currency of its amounts, or ``default`` if it states none."""
        if self.decimals is None:
            return default
        return Currency(self.currency, self.decimals)


class Orders(msgspec.Struct, frozen=True):
    """A page of a user's orders, newest first.

    :ivar next: what to give as ``before`` for the next page, or null at the end.
    """

    orders: tuple[Order, ...]
    next: str | None


class OrderEvent(msgspec.Struct, frozen=True):
    """An order as it was once it had been placed, or something had become of it.

    :ivar cursor: its place in the feed; whoever goes on after it misses nothing.
    """

    cursor: str
    order: Order


class OrderEvents(msgspec.Struct, frozen=True):
    """Events, in their order."""

    events: tuple[OrderEvent, ...]


class Part(msgspec.Struct, frozen=True):
    """Some places of the feed: those after ``place`` have the events of a shard with
    numbers above ``after``, up to ``through``.

    :ivar group_id: the shard's random id.
    """

    group_id: str
    place: int
    after: int
    through: int


class Parts(msgspec.Struct, frozen=True):
    """What comes next in the feed.

    :ivar feed: what its cursors begin with.
    """

    feed: str
    parts: tuple[Part, ...]


# --- The inventory -------------------------------------------------------------------


class Item(msgspec.Struct, frozen=True, omit_defaults=True):
    """An item, as all lists have it.

    :ivar picture: the name of one that was uploaded, or the address of one.
    :ivar hidden: whether it is not for sale; only the staff sees it.
    :ivar tax: the per cent that its price includes, where that is not the shop's.
    :ivar group: of the items that share a page: sizes or colours of one thing, say.
    :ivar option: what tells it from the others of its group.
    """

    id: str
    name: str
    price: int
    stock: int
    category: str | None = None
    picture: str | None = None
    hidden: bool = False
    tax: str | None = None
    group: str | None = None
    option: str | None = None


class DescribedItem(Item, frozen=True, omit_defaults=True):
    """An item, with what its page says of it."""

    description: str | None = None


class DescribedItems(msgspec.Struct, frozen=True):
    """As many items as fit, by id.

    :ivar next: what to give as ``after`` for the next ones, or null at the end.
    """

    items: tuple[DescribedItem, ...]
    next: str | None


class Imported(msgspec.Struct, frozen=True):
    """What came of a catalogue that came in as a whole, or would.

    :ivar revision: the inventory's, with it.
    """

    revision: int
    added: int
    changed: int
    unchanged: int
    removed: int


class Staged(msgspec.Struct, frozen=True):
    """A part of a catalogue is kept, and does not count yet."""

    batch: str
    part: int


class Inventory(msgspec.Struct, frozen=True):
    """All items, by id, and the log index of the last change of any."""

    revision: int
    items: tuple[Item, ...]


class InventoryChanged(msgspec.Struct, frozen=True):
    """The operator's change is made.

    :ivar revision: the inventory's, with it. The items are for whoever wants them to
        read: they are many, and the same for all changes of one moment.
    """

    revision: int


class Changes(msgspec.Struct, frozen=True):
    """What a watcher lacks to have the inventory of ``revision``.

    :ivar full: ``items`` are all there are, and replace everything.
    :ivar items: new or changed ones, by id.
    :ivar removed: ids of items that are no more.
    """

    revision: int
    full: bool
    items: tuple[Item, ...]
    removed: tuple[str, ...]


# --- Staff ---------------------------------------------------------------------------


class Token(msgspec.Struct, frozen=True):
    """A program's way in, without the token itself."""

    name: str
    rights: tuple[str, ...]
    created_at: int
    ends_at: int


class Tokens(msgspec.Struct, frozen=True):
    """All that are valid, by name."""

    tokens: tuple[Token, ...]


class StaffMember(msgspec.Struct, frozen=True):
    """A shopper who may do some of what the operator does."""

    user: str
    rights: tuple[str, ...]


class Staff(msgspec.Struct, frozen=True):
    """All of them, by name."""

    staff: tuple[StaffMember, ...]


Answer = (
    Nothing
    | Refusal
    | Assigned
    | AccountCreated
    | AccountExists
    | SessionOpened
    | SessionClosed
    | Account
    | AccountDeleted
    | state.Cart
    | Frozen
    | CheckoutBegun
    | ReturnBegun
    | Order
    | InventoryChanged
    | Staged
    | Imported
    | Tokens
    | Staff
    | Taken
    | OutOfStock
    | PriceChanged
    | Lapsed
)
"""Everything a machine may answer to a command."""


def cart_changed(cart: Cart) -> Refusal:
    """Return the refusal that a shopper gets who has seen another cart."""
    return Refusal(
        "cart_changed",
        "The cart has changed since it was looked at; nothing was ordered.",
        {
            "cart": {
                "version": cart.version,
                "items": [_plain(line) for line in cart.items],
                "pending": cart.pending,
            }
        },
    )


def out_of_stock(decision: OutOfStock) -> Refusal:
    """Return the refusal that a shopper gets for lack of stock."""
    items = ", ".join(shortage.item for shortage in decision.shortages)
    return Refusal(
        "out_of_stock",
        f"There is not enough stock of {items}; nothing was ordered.",
        {"shortages": [_plain(shortage) for shortage in decision.shortages]},
    )


def price_changed(decision: PriceChanged) -> Refusal:
    """Return the refusal that a shopper gets when the total is not the expected one."""
    return Refusal(
        "price_changed",
        f"The total is {decision.total} by now, not what was expected;"
        " nothing was ordered.",
        {
            "total": decision.total,
            "lines": [_plain(line) for line in decision.lines],
        },
    )


def lapsed() -> Refusal:
    """Return the refusal of a checkout that the inventory knows to be over."""
    return Refusal(
        "conflict",
        "This checkout was cut off and has been undone; check out again.",
    )


def _plain(struct: msgspec.Struct) -> dict[str, Any]:
    return {name: getattr(struct, name) for name in struct.__struct_fields__}
