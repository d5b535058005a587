"""What the inventory's log holds: what is for sale, what was taken of it, and who may
change that.

As in :mod:`cartnet.shop.machines.commands`, which has the other groups' commands.
"""

from __future__ import annotations

from typing import Any, ClassVar, Final

import msgspec
from typing_extensions import override

from cartnet.base import versions
from cartnet.shop.machines.commands import (
    CloseSession,
    Command,
    EndSessions,
    Found,
    KeepSession,
    KeyedCommand,
    NoteAhead,
    OpenSession,
    RecordCurrency,
    SetPassword,
)

DETAILS: Final = (
    "description",
    "category",
    "picture",
    "hidden",
    "tax",
    "group",
    "option",
)
"""What is said of an item besides its name, price and stock."""


class SetOperatorPassword(Command, frozen=True, tag="set_operator_password"):
    """Make the operator's account; a former one stands unless ``replace``."""

    password_hash: str
    replace: bool = False


class StaffCommand(KeyedCommand, frozen=True):
    """What whoever may change the catalogue does.

    :ivar session: the operator's or a program's; null where the admin line asks.
    :cvar details: what has been added to the arguments: a key covers what is given.
    """

    details: ClassVar[tuple[str, ...]] = ()

    @override
    def arguments(self) -> list[Any]:
        given = {name: getattr(self, name) for name in self.details}
        more = {name: value for name, value in given.items() if value is not None}
        return [*super().arguments(), more] if more else super().arguments()


class PutItem(StaffCommand, frozen=True, tag="put_item"):
    """Make an item, or set name, price and stock of the one there is.

    Null leaves all else as it is; an empty text takes it away.

    :ivar by: who of the staff asks, which a balancer has made sure of; null where the
        session says it, as in the commands that follow.
    """

    call = "put_item"
    covered = ("item", "name", "price", "stock")
    details = DETAILS

    item: str
    name: str
    price: int
    stock: int
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    by: str | None = None


class ChangeItem(StaffCommand, frozen=True, tag="change_item"):
    """Set what is given of an item that there is; null leaves it as it is."""

    since = 3
    call = "change_item"
    covered = ("item", "name", "price", "stock")
    details = DETAILS

    item: str
    name: str | None
    price: int | None
    stock: int | None
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    by: str | None = None


class RemoveItem(StaffCommand, frozen=True, tag="remove_item"):
    """Take an item out of the catalogue; what it had in stock is gone."""

    call = "remove_item"
    covered = ("item",)

    item: str
    by: str | None = None


class StagedItem(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """An item of a catalogue that is to count as a whole: null leaves it as it is, or
    empty where it is new."""

    item: str
    name: str | None = None
    price: int | None = None
    stock: int | None = None
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None


class StageItems(StaffCommand, frozen=True, tag="stage_items"):
    """Keep a part of a catalogue until it counts; the same part again replaces it."""

    since = versions.DESCRIBED
    call = "stage_items"

    batch: str
    part: int
    items: tuple[StagedItem, ...]
    by: str | None = None


class ImportItems(StaffCommand, frozen=True, tag="import_items"):
    """Have all parts of a catalogue count, or none.

    :ivar parts: how many there are.
    :ivar replace: whether what is in none of them leaves the catalogue.
    :ivar check: only say what would come of it.
    """

    since = versions.DESCRIBED
    call = "import_items"
    covered = ("batch", "parts", "replace", "check")

    batch: str
    parts: int
    replace: bool = False
    check: bool = False
    by: str | None = None


class ChangeStock(StaffCommand, frozen=True, tag="change_stock"):
    """``update_inventory``: add ``quantity_change`` to the stock.

    :ivar quantity_change: may be negative; a stock below zero is a ``conflict``, one
        over ``STOCK_MAX`` is ``too_large``.
    """

    call = "update_inventory"
    covered = ("item", "quantity_change")

    item: str
    quantity_change: int
    by: str | None = None


class SetStock(Command, frozen=True, tag="set_stock"):
    """The admin line's ``stock ITEM QUANTITY``."""

    item: str
    stock: int


class ResetInventory(StaffCommand, frozen=True, tag="reset_inventory"):
    """Go back to what a fresh inventory holds; other items go."""

    call = "reset_inventory"

    by: str | None = None


class TakeLine(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A line of an order that asks for stock."""

    item: str
    quantity: int


class Take(Command, frozen=True, tag="take"):
    """Decide a checkout: take all lines out of stock, or none.

    :ivar group_id: the shard's random id; with ``index`` it is the order's id.
    :ivar index: the log index of the shard's ``begin_checkout``.
    :ivar finished: every order of this shard at or below this index is finished;
        refusals of those are forgotten.
    :ivar numbered: whether the order gets a number; the shard can take it.
    :ivar shipping: what it costs to send, or null.
    :ivar shipping_free_from: what the lines have to come to for none, or null.
    :ivar tax: in hundredths of a per cent; prices include it. Or null.
    """

    group_id: str
    index: int
    lines: tuple[TakeLine, ...]
    expected_total: int | None
    finished: int
    numbered: bool = False
    shipping: int | None = None
    shipping_free_from: int | None = None
    tax: int | None = None


class TakeBack(Command, frozen=True, tag="take_back"):
    """Put an order's lines back into stock, once."""

    since = versions.HANDLED

    group_id: str
    index: int


class PlaceEvents(Command, frozen=True, tag="place_events"):
    """Give a shard's events their places in the feed, up to a number.

    :ivar shard: its name; since version 7.
    """

    since = versions.HANDLED

    group_id: str
    events: int
    shard: str | None = None


class NoteReceiver(Command, frozen=True, tag="note_receiver"):
    """Note how far a receiver of the feed is; a new one begins where the feed is.

    The fields are those of :class:`cartnet.shop.machines.state.Receiver`.
    """

    since = versions.HANDLED

    name: str
    place: int = 0
    failing_since: int | None = None
    why: str | None = None
    stopped: int = 0


class KeepReceivers(Command, frozen=True, tag="keep_receivers"):
    """Forget how far all others are: who is named again begins anew."""

    since = versions.HANDLED

    names: tuple[str, ...]


class NoteMail(Command, frozen=True, tag="note_mail"):
    """Record that a mail was deferred or has failed.

    The fields are those of :class:`cartnet.shop.machines.state.UndeliveredMail`.
    """

    since = versions.V7

    name: str
    place: int
    order_id: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    due_at: int
    failed: int


class ForgetMail(Command, frozen=True, tag="forget_mail"):
    """Remove the record of a mail that was delivered after all, or failed long ago."""

    since = versions.V7

    name: str
    place: int


class RetryMail(Command, frozen=True, tag="retry_mail"):
    """Try the undelivered mails of one order again, or those of all orders."""

    since = versions.V7

    order: str | None = None


class CreateToken(KeyedCommand, frozen=True, tag="create_token"):
    """Let a program in, which proves itself by ``token``: the SHA-256, in hex."""

    since = versions.HANDLED
    call = "create_token"

    name: str
    rights: tuple[str, ...]
    days: int
    token: str


class RemoveToken(KeyedCommand, frozen=True, tag="remove_token"):
    """Let a program in no more."""

    since = versions.HANDLED
    call = "remove_token"

    name: str


class PutStaff(StaffCommand, frozen=True, tag="put_staff"):
    """Let a shopper do some of what the operator does; without rights, nothing.

    :ivar created_at: when the account was made.
    """

    since = versions.DESCRIBED
    call = "put_staff"
    covered = ("user", "rights")

    user: str
    rights: tuple[str, ...]
    created_at: int = 0


InventoryCommand = (
    Found
    | NoteAhead
    | RecordCurrency
    | OpenSession
    | SetPassword
    | EndSessions
    | KeepSession
    | CloseSession
    | SetOperatorPassword
    | PutItem
    | ChangeItem
    | RemoveItem
    | ChangeStock
    | SetStock
    | ResetInventory
    | Take
    | TakeBack
    | PlaceEvents
    | NoteReceiver
    | KeepReceivers
    | NoteMail
    | ForgetMail
    | RetryMail
    | CreateToken
    | RemoveToken
    | StageItems
    | ImportItems
    | PutStaff
)
