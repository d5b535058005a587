"""The results that all state machines share, and the union of all results.

Each feature defines its own results in its ``results.py``. Many are sent to clients
unchanged, so their field names are part of the API. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

from typing import Any, NoReturn

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError, Code
from cartnet.shop.machines import state
from cartnet.shop.machines.commands import (
    Allocated,
    AlreadyFinished,
    OutOfStock,
    PriceChanged,
)
from cartnet.shop.machines.inventory_commands import RequestedLine


class CommandRejected(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The result of a command that the state machine rejected. Nothing was changed.

    :ivar code: The error code for the caller.
    :ivar message: One human-readable sentence.
    :ivar details: Machine-readable data about the error; it must be JSON-encodable.
    """

    code: Code
    message: str
    details: dict[str, Any] = {}

    def to_error(self) -> ApiError:
        """Convert the rejection to the exception that callers receive."""
        return ApiError(self.code, self.message, dict(self.details))

    def raise_(self) -> NoReturn:
        """Raise the rejection as :class:`~cartnet.base.errors.ApiError`."""
        raise self.to_error()


class NoResult(msgspec.Struct, frozen=True):
    """The result of a command that has nothing to return."""


class ShardAssigned(msgspec.Struct, frozen=True):
    """The shard that a username is permanently assigned to."""

    shard: str


class AccountCreated(msgspec.Struct, frozen=True):
    """The account was created, or the operator's password was replaced."""

    user: str


class AccountExists(msgspec.Struct, frozen=True):
    """The username is taken. If key and password match, the caller created it.

    :ivar same_key: Whether the account was created with this command's idempotency key.
    """

    user: str
    password_hash: str
    same_key: bool


class SessionOpened(msgspec.Struct, frozen=True):
    """The session was opened."""

    user: str


class SessionClosed(msgspec.Struct, frozen=True):
    """The session was closed."""


class AccountDetails(msgspec.Struct, frozen=True, omit_defaults=True):
    """An account's details, without its orders.

    :ivar sessions: The number of open sessions.
    """

    user: str
    created_at: int
    sessions: int
    email: str | None = None


class AccountDeleted(msgspec.Struct, frozen=True):
    """One step of an account's deletion was applied.

    :ivar done: False if data remains and the command must be repeated.
    """

    done: bool


class CartLine(msgspec.Struct, frozen=True, gc=False):
    item: str
    quantity: int


class Cart(msgspec.Struct, frozen=True, omit_defaults=True):
    """A cart as its shard returns it, without names, prices or total.

    :ivar version: The number of changes to the items so far.
    :ivar items: The lines, in the order in which they were added.
    :ivar pending: The id of the pending order that has frozen the cart, or null.
    :ivar checkout_takes: The newer arguments of ``checkout`` that are accepted now; see
        :mod:`cartnet.shop.api.capabilities`.
    """

    version: int
    items: tuple[CartLine, ...]
    pending: str | None
    checkout_takes: tuple[str, ...] = ()


class CartFrozen(msgspec.Struct, frozen=True):
    """A pending checkout has frozen the cart, so the command had no effect.

    The idempotency key is not stored. The caller waits until ``order`` is decided, and
    proposes the command again.
    """

    order: str


class CheckoutBegun(msgspec.Struct, frozen=True):
    """A pending order that awaits the inventory's decision.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    """

    order: str
    index: int
    lines: tuple[RequestedLine, ...]
    expected_total: int | None


class RestockBegun(msgspec.Struct, frozen=True):
    """A cancelled order whose lines the inventory has yet to restock.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    """

    order: str
    index: int


class ShownLine(msgspec.Struct, frozen=True):
    """A line of an order. Name and price are null until stock has been allocated."""

    item: str
    name: str | None
    quantity: int
    price: int | None


class Contact(msgspec.Struct, frozen=True, omit_defaults=True):
    """The contact details of an order's recipient, as the customer entered them."""

    name: str | None = None
    email: str | None = None
    address: str | None = None
    phone: str | None = None
    note: str | None = None


class Change(msgspec.Struct, frozen=True, omit_defaults=True):
    """An entry in an order's history.

    :ivar what: The new status or delivery status, ``paid``, ``refunded``, or
        ``settled`` for the payment of an order that was already placed.
    :ivar by: The user who made the change; null if the order expired.
    :ivar note: Text that the customer sees.
    :ivar internal_note: Text that only staff see.
    """

    at: int
    by: str | None
    what: str
    note: str | None
    internal_note: str | None = None


class Paid(msgspec.Struct, frozen=True, omit_defaults=True):
    """The payment received for an order.

    :ivar refund: For a cancelled order, ``due`` until the payment is refunded, then
        ``done``.
    """

    reference: str
    amount: int
    refund: str | None = None


class Order(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order. While it is ``pending``, ``total`` and ``placed_at`` are null.

    :ivar cart_version: The version of the ordered cart, if the checkout specified it.
    :ivar number: The order number shown to customers and staff. Orders from before
        release 0.3.0 have none.
    :ivar delivery: ``open``, ``packed``, ``shipped`` or ``returned``.
    :ivar pay_by: For an ``unpaid`` order, the time at which its stock is released.
    :ivar shipping: The shipping cost, which is included in ``total``.
    :ivar tax: The amount of tax included in ``total``.
    :ivar currency: The ISO 4217 code of its amounts, if the shop had one.
    :ivar decimals: The number of decimals of its amounts. It is null while the shop is
        being upgraded to release 0.6.0; the shop's currency and decimals apply then.
    :ivar access_key: The secret in its private link, for ``view_order``. Only the
        customer receives it.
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
        """Return the order's currency, or ``default`` if it has none recorded."""
        if self.decimals is None:
            return default
        return Currency(self.currency, self.decimals)


class Orders(msgspec.Struct, frozen=True):
    """A page of orders, newest first.

    :ivar next: The value of ``before`` for the next page, or null on the last page.
    """

    orders: tuple[Order, ...]
    next: str | None


class OrderEvent(msgspec.Struct, frozen=True):
    """An event in the order feed, with the order as it was just after the event.

    :ivar cursor: The event's position in the feed. Pass it as ``after`` to resume
        without missing an event.
    """

    cursor: str
    order: Order


class OrderEvents(msgspec.Struct, frozen=True):
    """A page of the order feed, oldest event first."""

    events: tuple[OrderEvent, ...]


class OffsetRange(msgspec.Struct, frozen=True):
    """A run of consecutive feed offsets that belong to one shard.

    The offsets after ``place`` hold the shard's events ``after + 1`` to ``through``.

    :ivar group_id: The shard's random id.
    """

    group_id: str
    place: int
    after: int
    through: int


class OffsetRanges(msgspec.Struct, frozen=True):
    """The next offsets of the order feed, grouped into ranges by shard.

    :ivar feed: The feed's id, which is the prefix of its cursors.
    """

    feed: str
    parts: tuple[OffsetRange, ...]


class Item(msgspec.Struct, frozen=True, omit_defaults=True):
    """A catalogue item, without its description.

    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: Whether the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar group: The name shared by the variants (such as sizes) on one product page.
    :ivar option: The label of this variant within its group.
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
    """A catalogue item with its description."""

    description: str | None = None


class DescribedItems(msgspec.Struct, frozen=True):
    """A page of items with their descriptions, sorted by id.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    items: tuple[DescribedItem, ...]
    next: str | None


class Imported(msgspec.Struct, frozen=True):
    """The result of a catalogue import, or of its dry run.

    :ivar revision: The inventory's revision after the import.
    """

    revision: int
    added: int
    changed: int
    unchanged: int
    removed: int


class Staged(msgspec.Struct, frozen=True):
    """One part of a catalogue import is stored, but not yet applied."""

    batch: str
    part: int


class Inventory(msgspec.Struct, frozen=True):
    """All items, sorted by id, and the log index of the latest change to any item."""

    revision: int
    items: tuple[Item, ...]


class InventoryChanged(msgspec.Struct, frozen=True):
    """A change to the catalogue was applied.

    The items are not included. There are many, so callers read them separately, and
    concurrent callers share that read.

    :ivar revision: The inventory's revision after the change.
    """

    revision: int


class CatalogueChanges(msgspec.Struct, frozen=True):
    """The changes that bring a subscriber's copy of the catalogue up to ``revision``.

    :ivar full: Whether ``items`` is the whole catalogue and replaces the copy.
    :ivar items: The new and changed items, sorted by id.
    :ivar removed: The ids of the removed items.
    """

    revision: int
    full: bool
    items: tuple[Item, ...]
    removed: tuple[str, ...]


class Token(msgspec.Struct, frozen=True):
    """An API token's name, rights and lifetime, without the secret."""

    name: str
    rights: tuple[str, ...]
    created_at: int
    ends_at: int


class Tokens(msgspec.Struct, frozen=True):
    """All valid API tokens, sorted by name."""

    tokens: tuple[Token, ...]


class StaffMember(msgspec.Struct, frozen=True):
    """An account that has staff rights."""

    user: str
    rights: tuple[str, ...]


class Staff(msgspec.Struct, frozen=True):
    """All staff members, sorted by name."""

    staff: tuple[StaffMember, ...]


CommandResult = (
    NoResult
    | CommandRejected
    | ShardAssigned
    | AccountCreated
    | AccountExists
    | SessionOpened
    | SessionClosed
    | AccountDetails
    | AccountDeleted
    | state.CartRow
    | CartFrozen
    | CheckoutBegun
    | RestockBegun
    | Order
    | InventoryChanged
    | Staged
    | Imported
    | Tokens
    | Staff
    | Allocated
    | OutOfStock
    | PriceChanged
    | AlreadyFinished
)
"""Any result that a state machine can return for a command."""


def cart_changed(cart: Cart) -> CommandRejected:
    """Build the rejection for a checkout that specified an outdated cart version."""
    return CommandRejected(
        "cart_changed",
        "The cart has changed since it was looked at; nothing was ordered.",
        {
            "cart": {
                "version": cart.version,
                "items": [_to_dict(line) for line in cart.items],
                "pending": cart.pending,
            }
        },
    )


def out_of_stock(decision: OutOfStock) -> CommandRejected:
    """Build the rejection for a checkout with too little stock."""
    items = ", ".join(shortage.item for shortage in decision.shortages)
    return CommandRejected(
        "out_of_stock",
        f"There is not enough stock of {items}; nothing was ordered.",
        {"shortages": [_to_dict(shortage) for shortage in decision.shortages]},
    )


def price_changed(decision: PriceChanged) -> CommandRejected:
    """Build the rejection for a checkout whose total is not the expected one."""
    return CommandRejected(
        "price_changed",
        f"The total is {decision.total} by now, not what was expected;"
        " nothing was ordered.",
        {
            "total": decision.total,
            "lines": [_to_dict(line) for line in decision.lines],
        },
    )


def already_finished() -> CommandRejected:
    """Build the rejection for a checkout that the inventory regards as finished."""
    return CommandRejected(
        "conflict",
        "This checkout was cut off and has been undone; check out again.",
    )


def _to_dict(struct: msgspec.Struct) -> dict[str, Any]:
    return {name: getattr(struct, name) for name in struct.__struct_fields__}
