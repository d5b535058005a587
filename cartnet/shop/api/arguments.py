"""The base class and helpers for call arguments, and the cluster calls' arguments.

If a call maps directly to a command, :func:`arguments_for` derives its arguments from
that command. Decoding validates types and bounds, but never looks at the shop's state.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from types import GenericAlias
from typing import Annotated, Any, Final, get_args

import msgspec
from msgspec import Meta

from cartnet.base.escapes import quote_value
from cartnet.base.limits import CART_LINES_MAX, LOG_LINES_DEFAULT, STAGED_ITEMS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import (
    Hash,
    Index,
    LogLines,
    ReplicaName,
)
from cartnet.shop.accounts.commands import CreateToken, PutStaff, RemoveToken
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.field_types import (
    OPERATOR,
    Address,
    Batch,
    ControlCommand,
    Days,
    Delivery,
    Description,
    Email,
    EmailOrEmpty,
    FeedCursor,
    Flag,
    GroupId,
    GroupName,
    Host,
    ItemId,
    ItemName,
    Label,
    LinkSecret,
    Note,
    OrderId,
    OrdersLimit,
    OrderStatus,
    PageCursor,
    PartCount,
    PartNumber,
    Password,
    Picture,
    Price,
    Quantity,
    QuantityChange,
    QuantityOrZero,
    Revision,
    Rights,
    RightsOrEmpty,
    SingleLine,
    Stock,
    Tax,
    Timestamp,
    TokenName,
    Total,
    Tracking,
    Username,
)
from cartnet.shop.carts.commands import CartItem, MergeCart, SetQuantity
from cartnet.shop.catalogue.commands import ChangeItem, StagedItem, StageItems
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from cartnet.shop.machines import commands
from cartnet.shop.notifications.mail_addresses import encode_address, is_address
from cartnet.shop.orders.results import Contact

ORDERS_PER_PAGE_DEFAULT: Final = 100
"""The default number of orders in one page of results."""

TOKEN_DAYS_DEFAULT: Final = 365
"""The default lifetime of an API token."""

HISTORY_SECONDS_MAX: Final = 7 * 24 * 3600
"""The longest period that ``get_history`` covers."""


__all__ = [
    "OPERATOR",
    "canonical_username",
    "describe_type",
    "downgrade_arguments",
]


class NoArguments(Arguments, frozen=True):
    """The call takes no arguments."""


class CredentialsArgs(Arguments, frozen=True):
    """A username in canonical form, and a password.

    Only balancers may set ``address``. It is the client's address, which is used to
    throttle password guessing.
    """

    username: Username
    password: Password
    address: Host | None = None

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class CreateAccountArgs(CredentialsArgs, frozen=True):
    """With ``keep_orders`` and a guest's session, the guest's orders move to the
    account.
    """

    email: Email | None = None
    keep_orders: Flag = False

    def __post_init__(self) -> None:
        typed = self.username
        if _canonicalise_username(self, typed) == OPERATOR:
            raise ValueError(f"username must not be {OPERATOR}, which is reserved")
        _check_email("email", self.email)
        if self.email is None and not typed.isascii() and is_address(typed):
            # Keep the username as typed for the email address, because case folding
            # turns ß into ss.
            msgspec.structs.force_setattr(self, "email", typed)


class LoginArgs(CredentialsArgs, frozen=True):
    pass


class ChangePasswordArgs(Arguments, frozen=True):
    """Only balancers may set ``address``, which is the client's address."""

    password: Password
    new_password: Password
    address: Host | None = None


class AccountArgs(Arguments, frozen=True):
    """Selects the caller's own account or, for staff, the account of ``user``.

    Only balancers may set ``by``. It names the staff member whose rights they have
    checked.
    """

    user: SingleLine | None = None
    by: SingleLine | None = None


class DeleteAccountArgs(AccountArgs, frozen=True):
    """Users must give their ``password`` to change or delete their own account."""

    password: Password | None = None
    address: Host | None = None


class ChangeAccountArgs(DeleteAccountArgs, frozen=True, kw_only=True):
    email: EmailOrEmpty

    def __post_init__(self) -> None:
        _check_email("email", self.email)


class RequestResetArgs(Arguments, frozen=True):
    """Only balancers may set ``address``, which is the client's address."""

    username: Username
    address: Host | None = None

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class ResetPasswordArgs(RequestResetArgs, frozen=True, kw_only=True):
    """``reset_token`` is the last path segment of the reset link."""

    reset_token: LinkSecret
    password: Password


class CreateResetArgs(Arguments, frozen=True):
    user: SingleLine
    by: SingleLine | None = None


class GetInventoryArgs(Arguments, frozen=True):
    """``all`` includes hidden items, and needs the right ``catalogue``."""

    all: Flag = False


class GetItemArgs(Arguments, frozen=True):
    item: ItemId
    all: Flag = False


class WatchInventoryArgs(Arguments, frozen=True):
    from_revision: Revision | None = None
    all: Flag = False


class ListOrdersArgs(Arguments, frozen=True):
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: OrderId | None = None


class GetOrderArgs(Arguments, frozen=True):
    order: OrderId


class ViewOrderArgs(GetOrderArgs, frozen=True):
    access_key: LinkSecret


class FindOrders(Arguments, frozen=True):
    """Search filters. ``refund`` selects the orders for which a refund is due."""

    status: OrderStatus | None = None
    delivery: Delivery | None = None
    user: SingleLine | None = None
    text: SingleLine | None = None
    since: Timestamp | None = None
    until: Timestamp | None = None
    refund: Flag = False
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: PageCursor | None = None


class WatchOrdersArgs(Arguments, frozen=True):
    after: FeedCursor | None = None


class ListOrderEventsArgs(Arguments, frozen=True):
    after: FeedCursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ResumeSubscriberArgs(Arguments, frozen=True):
    name: SingleLine


class OrderMailArgs(Arguments, frozen=True):
    """The mails of one order or, without ``order``, of all orders."""

    order: OrderId | None = None


class ListItemsArgs(Arguments, frozen=True):
    """Selects the page of items whose ids come after ``after``."""

    after: ItemId | None = None
    by: SingleLine | None = None


# --- Arguments derived from commands ---------------------------------------------

FIELD_TYPES: Final[Mapping[str, Any]] = {
    "item": ItemId,
    "quantity": Quantity,
    "name": ItemName,
    "price": Price,
    "stock": Stock,
    "quantity_change": QuantityChange,
    "description": Description,
    "picture": Picture,
    "tax": Tax,
    "batch": Batch,
    "part": PartNumber,
    "parts": PartCount,
    "order": OrderId,
    "delivery": Delivery,
    "tracking": Tracking,
    "group_id": GroupId,
    "shard": GroupName,
    "created_at": Timestamp,
    **dict.fromkeys(("category", "group", "option"), Label),
    **dict.fromkeys(("note", "internal_note", "reason"), Note),
    **dict.fromkeys(("by", "user", "reference"), SingleLine),
    **dict.fromkeys(
        ("amount", "expected_total", "shipping", "shipping_free_from"), Total
    ),
    **dict.fromkeys(("index", "finished", "events"), Index),
    **dict.fromkeys(("hidden", "restock", "replace", "check", "numbered"), Flag),
}
"""The validated type of each command field, by field name.

Commands themselves have plain types, so that old log entries stay readable when a limit
changes.
"""


def arguments_for(
    command: type[msgspec.Struct],
    check: Callable[[Any], None] | None = None,
    defaults: Mapping[str, object] | None = None,
    **field_types: Any,
) -> type[Arguments]:
    """Derive an arguments class from a command. Nullable fields become optional.

    A command's ``unknown_item`` or ``unknown_items`` becomes the flag ``unchecked``. A
    balancer sets it when an item is missing from its catalogue cache, so that the shard
    checks with the inventory.

    :param check: Validates the whole struct, and raises ValueError with a message for
        the caller.
    :param defaults: Defaults for fields that have none in the command.
    :param field_types: Types that add to or override :data:`FIELD_TYPES`.
    """
    required: list[tuple[str, Any]] = []
    optional: list[tuple[str, Any, object]] = []
    for field in msgspec.structs.fields(command):
        name = field.name
        if name in ("unknown_item", "unknown_items"):
            optional.append(("unchecked", Flag, False))
        elif name not in commands.KeyedCommand.__struct_fields__:
            field_type = field_types.get(name) or FIELD_TYPES[name]
            default = (defaults or {}).get(name, field.default)
            if default is None or type(None) in get_args(field.type):
                optional.append((name, field_type | None, None))
            elif default is msgspec.NODEFAULT:
                required.append((name, field_type))
            else:
                optional.append((name, field_type, default))
    namespace: dict[str, Any] = {"__post_init__": check} if check else {}
    if issubclass(command, commands.KeyedCommand):
        namespace["command_type"] = command
    cls = msgspec.defstruct(
        command.__name__,
        [*required, *optional],
        bases=(Arguments,),
        module=__name__,
        namespace=namespace,
    )
    assert issubclass(cls, Arguments)
    return cls


def _list_of(part: type[msgspec.Struct], count_max: int, noun: str) -> Any:
    description = f"a list of 1 to {count_max} {noun}"
    bounds = Meta(min_length=1, max_length=count_max, description=description)
    return Annotated[GenericAlias(tuple, (arguments_for(part), ...)), bounds]


def _check_change(change: Any) -> None:
    names = (name for name in change.__struct_fields__ if name not in ("item", "by"))
    if all(getattr(change, name) is None for name in names):
        raise ValueError("name, price, stock or something else must be given")


class _Lines(msgspec.Struct, array_like=True):
    """A wrapper struct, because msgspec caches type analysis only for structs."""

    lines: list[tuple[ItemId, Quantity]]


def _check_lines(take: Any) -> None:
    # The state machine asserts these conditions, so a violation would stop every
    # replica.
    if not 1 <= len(take.lines) <= CART_LINES_MAX:
        raise ValueError(f"lines must be 1 to {CART_LINES_MAX}")
    if len({line.item for line in take.lines}) != len(take.lines):
        raise ValueError("lines must be of different items")
    try:
        msgspec.convert([[(line.item, line.quantity) for line in take.lines]], _Lines)
    except msgspec.ValidationError:
        raise ValueError("lines must be items and quantities") from None


_contact = arguments_for(
    Contact, name=SingleLine, email=Email, address=Address, phone=SingleLine
)
_contact.__doc__ = "Who gets an order."
*_others, _last = _contact.__struct_fields__
_ContactForm: Any = Annotated[
    _contact, Meta(description=f"an object with {', '.join(_others)} or {_last}")
]


class CheckoutArgs(Arguments, frozen=True):
    expected_total: Total | None = None
    version: Index | None = None
    contact: _ContactForm | None = None

    def __post_init__(self) -> None:
        _check_email("contact.email", self.contact and self.contact.email)


SetQuantityArgs = arguments_for(SetQuantity, quantity=QuantityOrZero)
MergeCartArgs = arguments_for(
    MergeCart,
    items=_list_of(CartItem, CART_LINES_MAX, "of {item, quantity}"),
)
ChangeItemArgs = arguments_for(ChangeItem, _check_change)
StageItemsArgs = arguments_for(
    StageItems,
    items=_list_of(StagedItem, STAGED_ITEMS_MAX, "items"),
)
PutStaffArgs = arguments_for(PutStaff, rights=RightsOrEmpty)
CreateTokenArgs = arguments_for(
    CreateToken,
    defaults={"days": TOKEN_DAYS_DEFAULT, "token": None},
    name=TokenName,
    rights=Rights,
    days=Days,
    token=Hash,
)
RemoveTokenArgs = arguments_for(RemoveToken, name=TokenName)
AllocateStockArgs = arguments_for(
    AllocateStock,
    _check_lines,
    lines=tuple[RequestedLine, ...],
    tax=Total,
)


# --- Calls between replicas ------------------------------------------------------


class LocateArgs(Arguments, frozen=True):
    """Looks up the shard of ``username``. The response's ``shard`` may be null."""

    username: Username

    def __post_init__(self) -> None:
        _canonicalise_username(self, self.username)


class AssignArgs(LocateArgs, frozen=True):
    """Assigns ``username`` to a shard unless it has one. Responds with ``shard``."""

    preferred_shard: GroupName | None = None


class RevokeResetsArgs(Arguments, frozen=True):
    username: Username


class FindItemArgs(Arguments, frozen=True):
    item: ItemId


class FindStaffArgs(Arguments, frozen=True):
    """Identifies an account by name and creation time, to look up its rights."""

    user: Username
    created_at: Timestamp


class ListOffsetsArgs(Arguments, frozen=True):
    """Selects the feed offsets after the cursor ``after``."""

    after: FeedCursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ListEventsArgs(Arguments, frozen=True):
    """Selects a shard's events with the numbers ``after + 1`` to ``through``."""

    group_id: GroupId
    after: Index
    through: Index
    with_access_keys: Flag = False


# --- Calls that only the console serves ------------------------------------------


class ControlReplica(Arguments, frozen=True):
    replica: ReplicaName
    command: ControlCommand


class Transfer(Arguments, frozen=True):
    """Transfers the leadership of ``group`` to the replica ``to``."""

    group: GroupName
    to: ReplicaName


class GetHistory(Arguments, frozen=True):
    seconds: Annotated[
        int,
        Meta(
            ge=1,
            le=HISTORY_SECONDS_MAX,
            description=f"an integer from 1 to {HISTORY_SECONDS_MAX}",
        ),
    ]


class GetLog(Arguments, frozen=True):
    replica: ReplicaName
    lines: LogLines = LOG_LINES_DEFAULT


TRUSTED_FIELDS: Final = frozenset({"unchecked", "address", "by", "token", "created_at"})
"""The arguments that only callers who have proved the cluster secret may send."""

OMITTABLE_SINCE: Final[Mapping[str, int]] = {
    "address": 3,
    "all": 5,
    **dict.fromkeys(("keep_orders", "preferred_shard", "shard", "with_access_keys"), 7),
    **dict.fromkeys(("numbered", "shipping_free_from", "tax"), 4),
}
"""The arguments that may be omitted for an older peer, with their first version.

Other new arguments are sent regardless, and the older peer rejects them. For example,
an order must fail rather than be sold without its ``shipping``.
"""


def downgrade_arguments(version: int, args: Any) -> Any:
    """Remove the omittable arguments that a peer on format ``version`` would reject."""
    if not isinstance(args, dict) or version >= max(OMITTABLE_SINCE.values()):
        return args
    return {
        name: args[name] for name in args if OMITTABLE_SINCE.get(name, 0) <= version
    }


def _canonicalise_username(credentials: Any, username: str) -> str:
    try:
        folded = canonical_username(username)
    except ValueError:
        field_type = describe_type(Username)
        raise ValueError(
            f"username must be {field_type}, not {quote_value(username)}"
        ) from None
    if folded != username:
        msgspec.structs.force_setattr(credentials, "username", folded)
    return folded


def _check_email(name: str, address: str | None) -> None:
    try:
        if address:
            encode_address(address)
    except ValueError as error:
        raise ValueError(
            f"{name} must be {describe_type(Email)}, not {quote_value(address)}: "
            f"{error}"
        ) from None


def fields_of(field_type: Any) -> dict[str, Any]:
    """Return the types of an object type's fields, or ``{}`` for any other type."""
    for part in get_args(field_type):
        if isinstance(part, type) and issubclass(part, Arguments):
            return {each.name: each.type for each in msgspec.structs.fields(part)}
        if inner := fields_of(part):
            return inner
    return {}


def describe_type(field_type: Any) -> str:
    """Return the description of a field type's valid values. The outermost one wins."""
    for meta in getattr(field_type, "__metadata__", ()):
        if meta.description is not None:
            return str(meta.description)
    for part in getattr(field_type, "__args__", ()):
        if part is not type(None) and hasattr(part, "__metadata__"):
            return describe_type(part)
    return "a list of {item, quantity}"
