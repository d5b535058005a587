"""Base classes for the commands in the replicated logs.

Each feature defines its own commands in its ``commands.py``. The leader validates a
call's arguments before it builds a command, and puts every time, id, hash and random
choice into the command, so that applying it is deterministic.

In all commands, prices and totals are integers in minor units (cents). ``session`` is
the SHA-256 of a session token, in hex. ``key`` is the caller's idempotency key, or
null.
"""

from __future__ import annotations

from hashlib import sha256
from typing import Any, ClassVar, Generic, TypeVar

import msgspec
from typing_extensions import override

from cartnet.base import versions


class Command(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    tag_field="do",
    omit_defaults=True,
):
    """Base class of all commands. The tag identifies the command in the log.

    Fields that have their default value are not encoded. A follower on an older release
    can therefore decode a command with a new optional field, as long as that field is
    unused.

    :cvar since: The first format version that supports the command.
    """

    since: ClassVar[int] = versions.FIRST


class KeyedCommand(Command, frozen=True):
    """A command that is executed at most once per idempotency key (S6).

    Its fields are ``session`` and ``key``, followed by the call's arguments.

    :cvar call: The name of the API call that creates this command.
    :cvar key_fields: The fields that are stored with the key. Reusing the key with
        other values is a conflict. Empty if the command has no arguments, or is
        naturally idempotent and stores no key.
    """

    call: ClassVar[str]
    key_fields: ClassVar[tuple[str, ...]] = ()

    session: str | None
    key: str | None

    def key_arguments(self) -> list[Any]:
        """Return the argument values that are stored with the idempotency key."""
        return [getattr(self, name) for name in self.key_fields]


class InitGroup(Command, frozen=True, tag="found"):
    """Give a new group its random id and initial state. This is its first command."""

    group_id: str


class RecordClockSkew(Command, frozen=True, tag="note_ahead"):
    """Record that log time has moved another ``by`` seconds ahead of the clocks."""

    by: int


class RecordCurrency(Command, frozen=True, tag="record_currency"):
    """Record the currency that the leader is configured with."""

    since = versions.V7

    code: str | None
    decimals: int


class AssignShard(Command, frozen=True, tag="assign_shard"):
    """Assign ``username`` to ``shard``, unless it already has a shard."""

    username: str
    shard: str


DirectoryCommand = InitGroup | RecordClockSkew | AssignShard


class CreateAccount(Command, frozen=True, tag="create_account"):
    """Create an account. If the name is taken, return the existing account instead.

    ``key`` is stored in the account's row, not with the other idempotency keys. It lets
    a retry of the same call recognise the account as its own.

    :ivar skeleton: The form shared by all usernames that look like this one; null if
        that is the username itself.
    :ivar guest_session: The session of a guest whose orders move to the new account;
        since version 7.
    """

    username: str
    password_hash: str
    key: str | None
    email: str | None = None
    skeleton: str | None = None
    guest_session: str | None = None


class CreateGuest(Command, frozen=True, tag="open_guest"):
    """Create a guest account, which has no password, and open its only session."""

    since = versions.V5_ITEM_DETAILS

    username: str
    session: str


class SetPassword(Command, frozen=True, tag="set_password"):
    """Change an account's password and end its sessions.

    The command is rejected unless ``was`` is the account's current password hash, or
    ``reset`` is the hash of a valid reset token for the account.

    :ivar session: A session to keep open.
    """

    since = versions.V5_ITEM_DETAILS

    username: str
    password_hash: str
    was: str | None = None
    reset: str | None = None
    session: str | None = None


class CreateResetToken(Command, frozen=True, tag="allow_reset"):
    """Store a password reset token for an account. ``token`` is its SHA-256."""

    since = versions.V5_ITEM_DETAILS

    username: str
    token: str


class RevokeResets(Command, frozen=True, tag="revoke_resets"):
    """Invalidate all password reset links of an account."""

    since = versions.V7

    username: str


class ChangeAccount(Command, frozen=True, tag="change_account"):
    """Set an account's email address, or remove it if ``email`` is null."""

    since = versions.V5_ITEM_DETAILS

    username: str
    email: str | None


class EndSessions(Command, frozen=True, tag="end_sessions"):
    """End all sessions of an account."""

    since = versions.V5_ITEM_DETAILS

    username: str


class DeleteAccount(Command, frozen=True, tag="delete_account"):
    """Delete an account and anonymise its orders, one batch of orders per command."""

    since = versions.V5_ITEM_DETAILS

    username: str


class OpenSession(Command, frozen=True, tag="open_session"):
    """Open a session. The leader has verified the password against ``password_hash``.

    The command is rejected if the account's password hash has changed since then.

    :ivar session: The SHA-256 of the session token, in hex.
    :ivar renewed: A stronger hash of the same password, which replaces the stored one;
        since version 5.
    :ivar seconds: The idle timeout of the session; since version 6.
    """

    username: str
    password_hash: str
    session: str
    renewed: str | None = None
    seconds: int | None = None


class ExtendSession(Command, frozen=True, tag="keep_session"):
    """Restart the idle timeout of a session, so that it expires in ``seconds``."""

    since = versions.V6_IDLE_SESSIONS

    session: str
    seconds: int


class CloseSession(Command, frozen=True, tag="close_session"):
    """End a session. An unknown session is rejected with ``unauthenticated``."""

    session: str


class AddToCart(KeyedCommand, frozen=True, tag="add_to_cart"):
    """Add ``quantity`` units of ``item`` to the cart of the session's user.

    :ivar quantity: 1 to ``QUANTITY_MAX``. If the line would exceed that limit, the
        command is rejected with ``too_large``.
    """

    call = "add_to_cart"
    key_fields = ("item", "quantity")

    item: str
    quantity: int
    unknown_item: bool = False
    """True if neither the balancer nor the inventory knows the item. The command is
    then rejected with ``not_found``, unless its key already has a stored result.
    """


class SetQuantity(KeyedCommand, frozen=True, tag="set_quantity"):
    """Set the quantity of ``item`` in the cart. A quantity of 0 removes the item."""

    call = "set_quantity"
    key_fields = ("item", "quantity")

    item: str
    quantity: int
    unknown_item: bool = False


class RemoveFromCart(KeyedCommand, frozen=True, tag="remove_from_cart"):
    """Remove ``item`` from the cart, if it is there."""

    call = "remove_from_cart"
    key_fields = ("item",)

    item: str


class CartItem(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An item and a quantity to add to a cart."""

    item: str
    quantity: int


class MergeCart(KeyedCommand, frozen=True, tag="merge_cart"):
    """Add several items to the cart atomically.

    :ivar unknown_items: The ids in ``items`` that the inventory does not know.
    """

    since = versions.V5_ITEM_DETAILS
    call = "merge_cart"
    key_fields = ("items",)

    items: tuple[CartItem, ...]
    unknown_items: tuple[str, ...] = ()


class BeginCheckout(KeyedCommand, frozen=True, tag="begin_checkout"):
    """Copy the cart's lines into a pending order, and freeze the cart.

    :ivar expected_total: The total that the customer agreed to. The checkout fails if
        the actual total differs.
    :ivar cart_version: The version of the cart that the customer saw. The checkout
        fails if the cart has changed. It is not stored with the idempotency key,
        because a client that retries may no longer know it.
    :ivar contact: The recipient's contact details, as JSON. Only a hash of them is
        stored with the idempotency key.
    :ivar found_by: The contact details, normalised for searching. The leader computes
        this, because Unicode normalisation differs between Python versions.
    :ivar access_key: The random secret in the order's private link; since version 7,
        like ``currency`` and ``decimals``.
    """

    call = "checkout"
    key_fields = ("expected_total",)

    expected_total: int | None
    cart_version: int | None = None
    contact: str | None = None
    found_by: str | None = None
    access_key: str | None = None
    currency: str | None = None
    decimals: int | None = None

    @override
    def key_arguments(self) -> list[Any]:
        if self.contact is None:
            return super().key_arguments()
        return [*super().key_arguments(), sha256(self.contact.encode()).hexdigest()]


class AllocatedLine(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An order line with the item's name and price at the time of allocation."""

    item: str
    name: str
    quantity: int
    price: int


class Shortage(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An order line with too little stock. An unknown item has a ``stock`` of 0."""

    item: str
    wanted: int
    stock: int


class Allocated(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    tag="taken",
):
    """The inventory's decision that stock was allocated for all lines of an order.

    :ivar taken_at: The time of the allocation, in Unix seconds.
    :ivar number: The order number shown to customers and staff.
    :ivar shipping: The shipping cost, which is included in ``total``.
    :ivar tax: The amount of tax included in ``total``.
    """

    lines: tuple[AllocatedLine, ...]
    total: int
    taken_at: int
    number: int | None = None
    shipping: int | None = None
    tax: int | None = None


class OutOfStock(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="out_of_stock"
):
    """The inventory's decision to allocate nothing, because some lines lack stock."""

    shortages: tuple[Shortage, ...]


class PriceChanged(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="price_changed"
):
    """The inventory's decision to allocate nothing, because the total has changed."""

    total: int
    lines: tuple[AllocatedLine, ...]


class AlreadyFinished(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="lapsed"
):
    """The inventory's reply to a late request for an order that is already finished."""


Decision = Allocated | OutOfStock | PriceChanged | AlreadyFinished


class FinishCheckout(Command, frozen=True, tag="finish_checkout"):
    """Apply the inventory's decision to a pending order.

    Either the order is placed and the cart emptied, or the order is dropped and the
    cart unfrozen. The command does nothing if the order is no longer pending.

    :ivar payment_seconds: The time for which stock is held for an unpaid order; 0 if
        the order is placed without waiting for payment.
    """

    order: str
    decision: Decision
    payment_seconds: int = 0


class CommandWithNotes(KeyedCommand, frozen=True):
    """A change to an order that can carry an ``internal_note`` (since version 7).

    The customer sees ``note``. Only staff see ``internal_note``.
    """

    @override
    def key_arguments(self) -> list[Any]:
        # Keys from before version 7 were stored without this argument.
        internal_note = getattr(self, "internal_note", None)
        arguments = super().key_arguments()
        return arguments if internal_note is None else [*arguments, internal_note]


class MarkOrder(CommandWithNotes, frozen=True, tag="mark_order"):
    """Set an order's delivery status. A null ``tracking`` keeps the current number."""

    since = versions.V4_FULFILMENT
    call = "mark_order"
    key_fields = ("order", "delivery", "tracking", "note")

    order: str
    delivery: str
    tracking: str | None = None
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None


class CancelOrder(KeyedCommand, frozen=True, tag="cancel_order"):
    """Cancel an order. If it was shipped, it is marked as returned.

    :ivar restock: Whether its lines go back into stock.
    """

    since = versions.V4_FULFILMENT
    call = "cancel_order"

    order: str
    restock: bool = True
    reason: str | None = None
    by: str | None = None


class ConfirmPayment(KeyedCommand, frozen=True, tag="confirm_payment"):
    """Record a payment. It places an unpaid order; for a cancelled one, a refund is
    due.
    """

    since = versions.V4_FULFILMENT
    call = "confirm_payment"

    order: str
    amount: int
    reference: str
    by: str | None = None


class ConfirmRefund(CommandWithNotes, frozen=True, tag="confirm_refund"):
    """Record that the payment for a cancelled order has been refunded."""

    since = versions.V4_FULFILMENT
    call = "confirm_refund"
    key_fields = ("order", "note")

    order: str
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None


class ExpireOrder(Command, frozen=True, tag="expire_order"):
    """Cancel an unpaid order if its payment deadline has passed."""

    since = versions.V4_FULFILMENT

    order: str


class FinishRestock(Command, frozen=True, tag="finish_return"):
    """Record that the inventory has restocked the lines of a cancelled order."""

    since = versions.V4_FULFILMENT

    order: str


ShardCommand = (
    InitGroup
    | RecordClockSkew
    | RecordCurrency
    | CreateAccount
    | CreateGuest
    | SetPassword
    | CreateResetToken
    | RevokeResets
    | ChangeAccount
    | EndSessions
    | DeleteAccount
    | OpenSession
    | ExtendSession
    | CloseSession
    | AddToCart
    | SetQuantity
    | RemoveFromCart
    | MergeCart
    | BeginCheckout
    | FinishCheckout
    | MarkOrder
    | CancelOrder
    | ConfirmPayment
    | ConfirmRefund
    | ExpireOrder
    | FinishRestock
)


C = TypeVar("C")


class TimestampedCommand(
    msgspec.Struct, Generic[C], frozen=True, array_like=True, forbid_unknown_fields=True
):
    """The payload of a log entry: a command and its leader's clock in Unix seconds."""

    time: int
    command: C
