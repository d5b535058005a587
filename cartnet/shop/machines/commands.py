"""What the replicated logs hold: each machine's commands, as they stand in an entry.

Times, ids, hashes and random choices are in the command, decided by the leader; form
has been checked before a command is made (:mod:`cartnet.shop.api.arguments`). Prices
and totals are integer minor units (cents). A ``session`` is the SHA-256 of its token,
in hex; a ``key`` is the caller's idempotency key, or null where none was given.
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
    """The base of every command; the tag names it in the log.

    What has its default is left out. So a field that a later version adds, with a
    default, stops no follower of an older release, as long as nobody uses it.

    :cvar since: the first version that has the command.
    """

    since: ClassVar[int] = versions.FIRST


class KeyedCommand(Command, frozen=True):
    """What a user does, perhaps under a key: then it is done once (S6).

    Each has the user's ``session`` and the ``key`` first, then the call's arguments.

    :cvar call: the call that asks for it.
    :cvar covered: the arguments that the key covers: with others it is another call's.
        None where no key is kept, since the call is done once by its nature.
    """

    call: ClassVar[str]
    covered: ClassVar[tuple[str, ...]] = ()

    session: str | None
    key: str | None

    def arguments(self) -> list[Any]:
        """Return what the key stands for."""
        return [getattr(self, name) for name in self.covered]


class Found(Command, frozen=True, tag="found"):
    """The group's first command: its random id, and what a fresh machine holds."""

    group_id: str


class NoteAhead(Command, frozen=True, tag="note_ahead"):
    """Log time is ``by`` seconds more ahead of the members' clocks than was noted."""

    by: int


class RecordCurrency(Command, frozen=True, tag="record_currency"):
    """Record the currency that the leader is configured with."""

    since = versions.V7

    code: str | None
    decimals: int


# --- The directory (group lb) --------------------------------------------------------


class AssignShard(Command, frozen=True, tag="assign_shard"):
    """Give ``username`` a home; the leader drew ``shard``, a former answer stands."""

    username: str
    shard: str


DirectoryCommand = Found | NoteAhead | AssignShard


# --- Accounts and sessions (a shard's users; the inventory's operator) ---------------


class CreateAccount(Command, frozen=True, tag="create_account"):
    """Make an account; one of that name stands as it is, and the answer shows it.

    The shard keeps ``key`` with the account, apart from other keys: whoever repeats the
    call with it is told that the account is theirs.

    :ivar skeleton: what all names have that look like this one; null where it is the
        name itself.
    :ivar guest_session: the session of a guest whose orders move to the new account;
        since version 7.
    """

    username: str
    password_hash: str
    key: str | None
    email: str | None = None
    skeleton: str | None = None
    guest_session: str | None = None


class OpenGuest(Command, frozen=True, tag="open_guest"):
    """Make an account that has no password, and log it in, once."""

    since = versions.DESCRIBED

    username: str
    session: str


class SetPassword(Command, frozen=True, tag="set_password"):
    """Give an account another password, which ends its sessions.

    Refused where neither ``was`` is its hash nor ``reset`` the hash of a token that it
    has been sent.

    :ivar session: the one that goes on.
    """

    since = versions.DESCRIBED

    username: str
    password_hash: str
    was: str | None = None
    reset: str | None = None
    session: str | None = None


class AllowReset(Command, frozen=True, tag="allow_reset"):
    """Let who brings a token set an account's password; ``token`` is its SHA-256."""

    since = versions.DESCRIBED

    username: str
    token: str


class RevokeResets(Command, frozen=True, tag="revoke_resets"):
    """Invalidate all password reset links of an account."""

    since = versions.V7

    username: str


class ChangeAccount(Command, frozen=True, tag="change_account"):
    """Set where an account's user gets mail; null is nowhere."""

    since = versions.DESCRIBED

    username: str
    email: str | None


class EndSessions(Command, frozen=True, tag="end_sessions"):
    """Log an account out everywhere."""

    since = versions.DESCRIBED

    username: str


class DeleteAccount(Command, frozen=True, tag="delete_account"):
    """Forget an account, and who has ordered what it ordered: some orders at a time."""

    since = versions.DESCRIBED

    username: str


class OpenSession(Command, frozen=True, tag="open_session"):
    """Log in: the leader verified the password against ``password_hash``.

    Refused where the account's hash is another one by now. ``session`` is the SHA-256
    of the token, in hex.

    :ivar renewed: a stronger hash of the same password, which takes the other's place;
        since ``versions.DESCRIBED``.
    :ivar seconds: after which it ends unless it is kept; since ``versions.IDLE``.
    """

    username: str
    password_hash: str
    session: str
    renewed: str | None = None
    seconds: int | None = None


class KeepSession(Command, frozen=True, tag="keep_session"):
    """A session is in use: it ends in ``seconds``, unless it is kept again."""

    since = versions.IDLE

    session: str
    seconds: int


class CloseSession(Command, frozen=True, tag="close_session"):
    """Log out; a session that is not there is ``unauthenticated``."""

    session: str


# --- Carts and orders (a shard) ------------------------------------------------------


class AddToCart(KeyedCommand, frozen=True, tag="add_to_cart"):
    """Put ``quantity`` more of ``item`` into the cart of the session's user.

    :ivar quantity: 1 to ``QUANTITY_MAX``; what adds up beyond is ``too_large``.
    """

    call = "add_to_cart"
    covered = ("item", "quantity")

    item: str
    quantity: int
    unknown_item: bool = False
    """The balancer and the inventory know no such item: the answer is a remembered
    one, else ``not_found``."""


class SetQuantity(KeyedCommand, frozen=True, tag="set_quantity"):
    """Make it ``quantity`` of ``item`` in the cart; 0 takes it out."""

    call = "set_quantity"
    covered = ("item", "quantity")

    item: str
    quantity: int
    unknown_item: bool = False


class RemoveFromCart(KeyedCommand, frozen=True, tag="remove_from_cart"):
    """Take ``item`` out of the cart, which need not hold it."""

    call = "remove_from_cart"
    covered = ("item",)

    item: str


class CartItem(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """So many of an item."""

    item: str
    quantity: int


class MergeCart(KeyedCommand, frozen=True, tag="merge_cart"):
    """Put all of some items into the cart, or none.

    :ivar unknown_items: those that the inventory does not know.
    """

    since = versions.DESCRIBED
    call = "merge_cart"
    covered = ("items",)

    items: tuple[CartItem, ...]
    unknown_items: tuple[str, ...] = ()


class BeginCheckout(KeyedCommand, frozen=True, tag="begin_checkout"):
    """Copy the cart's lines into a pending order under the key, and freeze the cart.

    :ivar expected_total: what the shopper expects to pay; another total is refused.
    :ivar cart_version: of the cart that the shopper sees; another cart is refused. Its
        key does not cover it: a call may be repeated by who does not know it.
    :ivar contact: the JSON of who gets it. What is remembered with the key is a hash.
    :ivar found_by: what of that is searched for, folded: Pythons differ in how.
    :ivar access_key: the random secret of the order's private link; since version 7,
        like ``currency`` and ``decimals``.
    """

    call = "checkout"
    covered = ("expected_total",)

    expected_total: int | None
    cart_version: int | None = None
    contact: str | None = None
    found_by: str | None = None
    access_key: str | None = None
    currency: str | None = None
    decimals: int | None = None

    @override
    def arguments(self) -> list[Any]:
        if self.contact is None:
            return super().arguments()
        return [*super().arguments(), sha256(self.contact.encode()).hexdigest()]


class OrderLine(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A line of an order that was taken: name and price are those of that instant."""

    item: str
    name: str
    quantity: int
    price: int


class Shortage(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A line that lacked stock: an item that is not there has ``stock`` 0."""

    item: str
    wanted: int
    stock: int


class Taken(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    tag="taken",
):
    """The inventory's decision: all lines were taken from stock.

    :ivar taken_at: when, in Unix seconds of the inventory's log time.
    :ivar number: that people know the order by.
    :ivar shipping: its part of the total.
    :ivar tax: the share of the total that is tax.
    """

    lines: tuple[OrderLine, ...]
    total: int
    taken_at: int
    number: int | None = None
    shipping: int | None = None
    tax: int | None = None


class OutOfStock(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="out_of_stock"
):
    """The inventory's decision: nothing was taken, these lines lacked stock."""

    shortages: tuple[Shortage, ...]


class PriceChanged(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="price_changed"
):
    """The inventory's decision: nothing was taken, the total is not the expected."""

    total: int
    lines: tuple[OrderLine, ...]


class Lapsed(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="lapsed"):
    """The shard has reported this order as finished before: nothing was taken now."""


Decision = Taken | OutOfStock | PriceChanged | Lapsed


class FinishCheckout(Command, frozen=True, tag="finish_checkout"):
    """Place the order and empty the cart, or unfreeze it; nothing if not pending.

    :ivar payment_seconds: for so long its stock is held until it is paid; with 0 it
        need not be.
    """

    order: str
    decision: Decision
    payment_seconds: int = 0


# --- What becomes of orders (a shard) ------------------------------------------------
#
# Each has ``by``: who of the staff asks, which a balancer has made sure of; null where
# it is the order's shopper, whose ``session`` it has.


class NotedCommand(KeyedCommand, frozen=True):
    """A change to an order that may have an ``internal_note``, since version 7.

    The customer sees ``note``. Only staff see ``internal_note``.
    """

    @override
    def arguments(self) -> list[Any]:
        # Keys from before version 7 were stored without this argument.
        internal_note = getattr(self, "internal_note", None)
        arguments = super().arguments()
        return arguments if internal_note is None else [*arguments, internal_note]


class MarkOrder(NotedCommand, frozen=True, tag="mark_order"):
    """Say how far an order is on its way; null leaves its tracking as it is."""

    since = versions.HANDLED
    call = "mark_order"
    covered = ("order", "delivery", "tracking", "note")

    order: str
    delivery: str
    tracking: str | None = None
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None


class CancelOrder(KeyedCommand, frozen=True, tag="cancel_order"):
    """Cancel an order, or take one back that was shipped.

    :ivar restock: whether its lines go back into stock.
    """

    since = versions.HANDLED
    call = "cancel_order"

    order: str
    restock: bool = True
    reason: str | None = None
    by: str | None = None


class ConfirmPayment(KeyedCommand, frozen=True, tag="confirm_payment"):
    """An order was paid: it is placed, or what was paid has to be paid back."""

    since = versions.HANDLED
    call = "confirm_payment"

    order: str
    amount: int
    reference: str
    by: str | None = None


class ConfirmRefund(NotedCommand, frozen=True, tag="confirm_refund"):
    """What was paid for an order has been paid back."""

    since = versions.HANDLED
    call = "confirm_refund"
    covered = ("order", "note")

    order: str
    note: str | None = None
    by: str | None = None
    internal_note: str | None = None


class ExpireOrder(Command, frozen=True, tag="expire_order"):
    """Cancel an order that was not paid, if its time is over."""

    since = versions.HANDLED

    order: str


class FinishReturn(Command, frozen=True, tag="finish_return"):
    """The inventory has taken a cancelled order's lines back."""

    since = versions.HANDLED

    order: str


ShardCommand = (
    Found
    | NoteAhead
    | RecordCurrency
    | CreateAccount
    | OpenGuest
    | SetPassword
    | AllowReset
    | RevokeResets
    | ChangeAccount
    | EndSessions
    | DeleteAccount
    | OpenSession
    | KeepSession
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
    | FinishReturn
)


C = TypeVar("C")


class Stamped(
    msgspec.Struct, Generic[C], frozen=True, array_like=True, forbid_unknown_fields=True
):
    """A command with its leader's wall clock in Unix seconds: a log entry's payload."""

    time: int
    command: C
