"""The commands of the inventory's log."""

from __future__ import annotations

from typing import Any, ClassVar, Final

import msgspec
from typing_extensions import override

from cartnet.base import versions
from cartnet.shop.machines.commands import (
    CloseSession,
    Command,
    EndSessions,
    ExtendSession,
    InitGroup,
    KeyedCommand,
    OpenSession,
    RecordClockSkew,
    RecordCurrency,
    SetPassword,
)

ITEM_DETAIL_FIELDS: Final = (
    "description",
    "category",
    "picture",
    "hidden",
    "tax",
    "group",
    "option",
)
"""The optional fields of an item, which format version 5 added."""


class SetOperatorPassword(Command, frozen=True, tag="set_operator_password"):
    """Create the operator's account. Only ``replace`` changes an existing one."""

    password_hash: str
    replace: bool = False


class StaffCommand(KeyedCommand, frozen=True):
    """Base class of the inventory commands that staff can issue.

    :ivar session: The operator's session or an API token. It is null if the command
        comes from the admin line, or if ``by`` names a staff member whose rights a
        balancer has checked.
    :cvar optional_key_fields: Fields added in later versions. They are stored with the
        idempotency key only when set, so that older keys still match.
    """

    optional_key_fields: ClassVar[tuple[str, ...]] = ()

    @override
    def key_arguments(self) -> list[Any]:
        given = {name: getattr(self, name) for name in self.optional_key_fields}
        more = {name: value for name, value in given.items() if value is not None}
        return [*super().key_arguments(), more] if more else super().key_arguments()


class PutItem(StaffCommand, frozen=True, tag="put_item"):
    """Create an item, or set the name, price and stock of an existing one.

    An optional field that is null keeps its value, and an empty string clears it.
    """

    call = "put_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = ITEM_DETAIL_FIELDS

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
    """Change the given fields of an existing item. Null fields keep their value."""

    since = 3
    call = "change_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = ITEM_DETAIL_FIELDS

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
    """Remove an item from the catalogue and write off its stock."""

    call = "remove_item"
    key_fields = ("item",)

    item: str
    by: str | None = None


class StagedItem(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """One item of a catalogue import. Null fields keep their value, or stay empty."""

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
    """Store one part of a catalogue import, replacing an earlier copy of it."""

    since = versions.V5_ITEM_DETAILS
    call = "stage_items"

    batch: str
    part: int
    items: tuple[StagedItem, ...]
    by: str | None = None


class ImportItems(StaffCommand, frozen=True, tag="import_items"):
    """Apply all staged parts of a catalogue import atomically.

    :ivar parts: The number of parts.
    :ivar replace: Whether to remove the items that are not in the import.
    :ivar check: Whether this is a dry run, which only reports the result.
    """

    since = versions.V5_ITEM_DETAILS
    call = "import_items"
    key_fields = ("batch", "parts", "replace", "check")

    batch: str
    parts: int
    replace: bool = False
    check: bool = False
    by: str | None = None


class ChangeStock(StaffCommand, frozen=True, tag="change_stock"):
    """Add ``quantity_change`` to an item's stock (the call ``update_inventory``).

    :ivar quantity_change: May be negative. The command is rejected with ``conflict`` if
        the stock would fall below zero, and with ``too_large`` if it would exceed
        ``STOCK_MAX``.
    """

    call = "update_inventory"
    key_fields = ("item", "quantity_change")

    item: str
    quantity_change: int
    by: str | None = None


class SetStock(Command, frozen=True, tag="set_stock"):
    """Set an item's stock (the admin command ``stock ITEM QUANTITY``)."""

    item: str
    stock: int


class ResetInventory(StaffCommand, frozen=True, tag="reset_inventory"):
    """Restore the sample items of a new inventory, and remove all others."""

    call = "reset_inventory"

    by: str | None = None


class RequestedLine(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An item and the quantity that an order needs."""

    item: str
    quantity: int


class AllocateStock(Command, frozen=True, tag="take"):
    """Decide a checkout: allocate stock for all of its lines, or for none.

    :ivar group_id: The shard's random id. Together with ``index`` it forms the order
        id.
    :ivar index: The log index of the shard's ``begin_checkout``.
    :ivar finished: All orders of this shard up to this log index are finished, so the
        inventory can forget its rejections of them.
    :ivar numbered: Whether to assign an order number. Older shards cannot decode one.
    :ivar shipping: The shipping cost, or null.
    :ivar shipping_free_from: The subtotal from which shipping is free, or null.
    :ivar tax: The tax rate included in prices, in hundredths of a per cent, or null.
    """

    group_id: str
    index: int
    lines: tuple[RequestedLine, ...]
    expected_total: int | None
    finished: int
    numbered: bool = False
    shipping: int | None = None
    shipping_free_from: int | None = None
    tax: int | None = None


class Restock(Command, frozen=True, tag="take_back"):
    """Put an order's lines back into stock. Repeating the command has no effect."""

    since = versions.V4_FULFILMENT

    group_id: str
    index: int


class AssignOffsets(Command, frozen=True, tag="place_events"):
    """Assign offsets in the order feed to a shard's events, up to number ``events``.

    :ivar shard: The shard's name; since version 7.
    """

    since = versions.V4_FULFILMENT

    group_id: str
    events: int
    shard: str | None = None


class UpdateSubscriber(Command, frozen=True, tag="note_receiver"):
    """Record a subscriber's progress. A new subscriber starts at the end of the feed.

    The fields are those of :class:`SubscriberRow`.
    """

    since = versions.V4_FULFILMENT

    name: str
    place: int = 0
    failing_since: int | None = None
    why: str | None = None
    stopped: int = 0


class PruneSubscribers(Command, frozen=True, tag="keep_receivers"):
    """Delete all subscribers except ``names``, along with their progress."""

    since = versions.V4_FULFILMENT

    names: tuple[str, ...]


class RecordMailFailure(Command, frozen=True, tag="note_mail"):
    """Record that a mail was deferred or has failed.

    The fields are those of :class:`UndeliveredMailRow`.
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


class RemoveMailFailure(Command, frozen=True, tag="forget_mail"):
    """Remove the record of a mail that was delivered after all, or failed long ago."""

    since = versions.V7

    name: str
    place: int


class RetryMail(Command, frozen=True, tag="retry_mail"):
    """Try the undelivered mails of one order again, or those of all orders."""

    since = versions.V7

    order: str | None = None


class CreateToken(KeyedCommand, frozen=True, tag="create_token"):
    """Create an API token. ``token`` is its SHA-256, in hex."""

    since = versions.V4_FULFILMENT
    call = "create_token"

    name: str
    rights: tuple[str, ...]
    days: int
    token: str


class RemoveToken(KeyedCommand, frozen=True, tag="remove_token"):
    """Revoke an API token."""

    since = versions.V4_FULFILMENT
    call = "remove_token"

    name: str


class PutStaff(StaffCommand, frozen=True, tag="put_staff"):
    """Set the staff rights of an account. Empty ``rights`` remove it from the staff.

    :ivar created_at: The account's creation time. It prevents a later account with the
        same name from inheriting the rights.
    """

    since = versions.V5_ITEM_DETAILS
    call = "put_staff"
    key_fields = ("user", "rights")

    user: str
    rights: tuple[str, ...]
    created_at: int = 0


InventoryCommand = (
    InitGroup
    | RecordClockSkew
    | RecordCurrency
    | OpenSession
    | SetPassword
    | EndSessions
    | ExtendSession
    | CloseSession
    | SetOperatorPassword
    | PutItem
    | ChangeItem
    | RemoveItem
    | ChangeStock
    | SetStock
    | ResetInventory
    | AllocateStock
    | Restock
    | AssignOffsets
    | UpdateSubscriber
    | PruneSubscribers
    | RecordMailFailure
    | RemoveMailFailure
    | RetryMail
    | CreateToken
    | RemoveToken
    | StageItems
    | ImportItems
    | PutStaff
)
