"""The base class and helpers for call arguments, and the cluster calls' arguments.

If a call maps directly to a command, :func:`arguments_for` derives its arguments from
that command. Decoding validates types and bounds, but never looks at the shop's state.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from types import GenericAlias
from typing import Annotated, Any, ClassVar, Final, get_args

import msgspec
from msgspec import Meta

from cartnet.base.limits import (
    CART_LINES_MAX,
    HISTORY_SECONDS_MAX,
    LOG_LINES_DEFAULT,
    ORDERS_PER_PAGE_DEFAULT,
    STAGED_ITEMS_MAX,
    TOKEN_DAYS_DEFAULT,
)
from cartnet.base.quoting import shown
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.field_types import (
    OPERATOR,
    Address,
    Batch,
    ControlCommand,
    Cursor,
    Days,
    Delivery,
    Description,
    Email,
    EmailOrNone,
    Flag,
    GroupId,
    GroupName,
    Hash,
    Host,
    Index,
    Instant,
    ItemId,
    ItemName,
    Label,
    Line,
    LinkSecret,
    LogLines,
    Mark,
    Note,
    OrderId,
    OrdersLimit,
    OrderStatus,
    Part,
    Parts,
    Password,
    Picture,
    Price,
    Quantity,
    QuantityChange,
    QuantityOrNone,
    ReplicaAddress,
    ReplicaName,
    RequestId,
    Revision,
    Rights,
    RightsOrNone,
    Stock,
    Tax,
    TokenName,
    Total,
    Tracking,
    Username,
    Word,
)
from cartnet.shop.machines import commands, inventory_commands, results
from cartnet.shop.machines.inventory_commands import TakeLine
from cartnet.shop.notifications.mail_addresses import encode_address, is_address

__all__ = ["OPERATOR", "Arguments", "canonical_username", "described", "told_to"]


class Arguments(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """Base class of every call's arguments.

    :cvar command_type: The command that is built from the fields of the same names.
    """

    logged_as: ClassVar[type[commands.KeyedCommand] | None] = None


class Nothing(Arguments, frozen=True):
    """The call takes no arguments."""


class Credentials(Arguments, frozen=True):
    """A username in canonical form, and a password.

    Only balancers may set ``address``. It is the client's address, which is used to
    throttle password guessing.
    """

    username: Username
    password: Password
    address: Host | None = None

    def __post_init__(self) -> None:
        _fold(self, self.username)


class CreateAccount(Credentials, frozen=True):
    """With ``keep_orders`` and a guest's session, the guest's orders move to the
    account.
    """

    email: Email | None = None
    keep_orders: Flag = False

    def __post_init__(self) -> None:
        typed = self.username
        if _fold(self, typed) == OPERATOR:
            raise ValueError(f"username must not be {OPERATOR}, which is reserved")
        _check_email("email", self.email)
        if self.email is None and not typed.isascii() and is_address(typed):
            # Keep the username as typed for the email address, because case folding
            # turns ß into ss.
            msgspec.structs.force_setattr(self, "email", typed)


class Login(Credentials, frozen=True):
    pass


class ChangePassword(Arguments, frozen=True):
    """Only balancers may set ``address``, which is the client's address."""

    password: Password
    new_password: Password
    address: Host | None = None


class OfAccount(Arguments, frozen=True):
    """Selects the caller's own account or, for staff, the account of ``user``.

    Only balancers may set ``by``. It names the staff member whose rights they have
    checked.
    """

    user: Line | None = None
    by: Line | None = None


class DeleteAccount(OfAccount, frozen=True):
    """Users must give their ``password`` to change or delete their own account."""

    password: Password | None = None
    address: Host | None = None


class ChangeAccount(DeleteAccount, frozen=True, kw_only=True):
    email: EmailOrNone

    def __post_init__(self) -> None:
        _check_email("email", self.email)


class RequestReset(Arguments, frozen=True):
    """Only balancers may set ``address``, which is the client's address."""

    username: Username
    address: Host | None = None

    def __post_init__(self) -> None:
        _fold(self, self.username)


class ResetPassword(RequestReset, frozen=True, kw_only=True):
    """``reset_token`` is the last path segment of the reset link."""

    reset_token: LinkSecret
    password: Password


class CreateReset(Arguments, frozen=True):
    user: Line
    by: Line | None = None


class GetInventory(Arguments, frozen=True):
    """``all`` includes hidden items, and needs the right ``catalogue``."""

    all: Flag = False


class GetItem(Arguments, frozen=True):
    item: ItemId
    all: Flag = False


class WatchInventory(Arguments, frozen=True):
    from_revision: Revision | None = None
    all: Flag = False


class ListOrders(Arguments, frozen=True):
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: OrderId | None = None


class GetOrder(Arguments, frozen=True):
    order: OrderId


class ViewOrder(GetOrder, frozen=True):
    access_key: LinkSecret


class FindOrders(Arguments, frozen=True):
    """Search filters. ``refund`` selects the orders for which a refund is due."""

    status: OrderStatus | None = None
    delivery: Delivery | None = None
    user: Line | None = None
    text: Line | None = None
    since: Instant | None = None
    until: Instant | None = None
    refund: Flag = False
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: Mark | None = None


class WatchOrders(Arguments, frozen=True):
    after: Cursor | None = None


class ListOrderEvents(Arguments, frozen=True):
    after: Cursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ResumeReceiver(Arguments, frozen=True):
    name: Line


class MailOfOrder(Arguments, frozen=True):
    """The mails of one order or, without ``order``, of all orders."""

    order: OrderId | None = None


class ListItems(Arguments, frozen=True):
    """Selects the page of items whose ids come after ``after``."""

    after: ItemId | None = None
    by: Line | None = None


class Cancel(Arguments, frozen=True):
    id: RequestId


# --- Arguments derived from commands ---------------------------------------------

FORMS: Final[Mapping[str, Any]] = {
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
    "part": Part,
    "parts": Parts,
    "order": OrderId,
    "delivery": Delivery,
    "tracking": Tracking,
    "group_id": GroupId,
    "shard": GroupName,
    "created_at": Instant,
    **dict.fromkeys(("category", "group", "option"), Label),
    **dict.fromkeys(("note", "internal_note", "reason"), Note),
    **dict.fromkeys(("by", "user", "reference"), Line),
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


def of(
    command: type[msgspec.Struct],
    check: Callable[[Any], None] | None = None,
    defaults: Mapping[str, object] | None = None,
    **forms: Any,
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
            form = forms.get(name) or FORMS[name]
            default = (defaults or {}).get(name, field.default)
            if default is None or type(None) in get_args(field.type):
                optional.append((name, form | None, None))
            elif default is msgspec.NODEFAULT:
                required.append((name, form))
            else:
                optional.append((name, form, default))
    namespace: dict[str, Any] = {"__post_init__": check} if check else {}
    if issubclass(command, commands.KeyedCommand):
        namespace["logged_as"] = command
    made = msgspec.defstruct(
        command.__name__,
        [*required, *optional],
        bases=(Arguments,),
        module=__name__,
        namespace=namespace,
    )
    assert issubclass(made, Arguments)
    return made


def _list_of(part: type[msgspec.Struct], count_max: int, what: str) -> Any:
    description = f"a list of 1 to {count_max} {what}"
    bounds = Meta(min_length=1, max_length=count_max, description=description)
    return Annotated[GenericAlias(tuple, (of(part), ...)), bounds]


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


_contact = of(results.Contact, name=Line, email=Email, address=Address, phone=Line)
_contact.__doc__ = "Who gets an order."
*_others, _last = _contact.__struct_fields__
_ContactForm: Any = Annotated[
    _contact, Meta(description=f"an object with {', '.join(_others)} or {_last}")
]


class Checkout(Arguments, frozen=True):
    expected_total: Total | None = None
    version: Index | None = None
    contact: _ContactForm | None = None

    def __post_init__(self) -> None:
        _check_email("contact.email", self.contact and self.contact.email)


SetQuantity = of(commands.SetQuantity, quantity=QuantityOrNone)
MergeCart = of(
    commands.MergeCart,
    items=_list_of(commands.CartItem, CART_LINES_MAX, "of {item, quantity}"),
)
ChangeItem = of(inventory_commands.ChangeItem, _check_change)
StageItems = of(
    inventory_commands.StageItems,
    items=_list_of(inventory_commands.StagedItem, STAGED_ITEMS_MAX, "items"),
)
PutStaff = of(inventory_commands.PutStaff, rights=RightsOrNone)
CreateToken = of(
    inventory_commands.CreateToken,
    defaults={"days": TOKEN_DAYS_DEFAULT, "token": None},
    name=TokenName,
    rights=Rights,
    days=Days,
    token=Hash,
)
RemoveToken = of(inventory_commands.RemoveToken, name=TokenName)
Take = of(inventory_commands.Take, _check_lines, lines=tuple[TakeLine, ...], tax=Total)


# --- Calls between replicas ------------------------------------------------------


class Locate(Arguments, frozen=True):
    """Looks up the shard of ``username``. The response's ``shard`` may be null."""

    username: Username

    def __post_init__(self) -> None:
        _fold(self, self.username)


class Assign(Locate, frozen=True):
    """Assigns ``username`` to a shard unless it has one. Responds with ``shard``."""

    preferred_shard: GroupName | None = None


class RevokeResets(Arguments, frozen=True):
    username: Username


class FindItem(Arguments, frozen=True):
    item: ItemId


class FindStaff(Arguments, frozen=True):
    """Identifies an account by name and creation time, to look up its rights."""

    user: Username
    created_at: Instant


class ListPlaces(Arguments, frozen=True):
    """Selects the feed offsets after the cursor ``after``."""

    after: Cursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ListEvents(Arguments, frozen=True):
    """Selects a shard's events with the numbers ``after + 1`` to ``through``."""

    group_id: GroupId
    after: Index
    through: Index
    with_access_keys: Flag = False


class TakeCopy(Arguments, frozen=True):
    """Starts a copy of the group's tables, or polls whether that copy is ready."""

    copy: Hash


class ReadCopy(TakeCopy, frozen=True):
    part: Index


class RemoveReplica(Arguments, frozen=True):
    """Removes the replica ``name`` from the group."""

    name: ReplicaName


class AddReplica(Arguments, frozen=True):
    """Adds a replica to the group. ``name`` must be the group's next unused name."""

    name: ReplicaName
    address: ReplicaAddress


class Supervise(Arguments, frozen=True):
    """A command for the supervisor of the process that runs this replica.

    :ivar target: For ``transfer``, the replica that is to become leader.
    :ivar lines: For ``log``, the number of lines to return.
    """

    command: Word
    replica: ReplicaName | None = None
    target: ReplicaName | None = None
    lines: LogLines = LOG_LINES_DEFAULT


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

TRUSTED_SINCE: Final[Mapping[str, int]] = {
    "address": 3,
    "all": 5,
    **dict.fromkeys(("keep_orders", "preferred_shard", "shard", "with_access_keys"), 7),
    **dict.fromkeys(("numbered", "shipping_free_from", "tax"), 4),
}
"""The arguments that may be omitted for an older peer, with their first version.

Other new arguments are sent regardless, and the older peer rejects them. For example,
an order must fail rather than be sold without its ``shipping``.
"""


def told_to(version: int, args: Any) -> Any:
    """Remove the omittable arguments that a peer on format ``version`` would reject."""
    if not isinstance(args, dict) or version >= max(TRUSTED_SINCE.values()):
        return args
    return {name: args[name] for name in args if TRUSTED_SINCE.get(name, 0) <= version}


def _fold(credentials: Any, username: str) -> str:
    try:
        folded = canonical_username(username)
    except ValueError:
        form = described(Username)
        raise ValueError(f"username must be {form}, not {shown(username)}") from None
    if folded != username:
        msgspec.structs.force_setattr(credentials, "username", folded)
    return folded


def _check_email(name: str, address: str | None) -> None:
    try:
        if address:
            encode_address(address)
    except ValueError as error:
        raise ValueError(
            f"{name} must be {described(Email)}, not {shown(address)}: {error}"
        ) from None


def fields_of(form: Any) -> dict[str, Any]:
    """Return the types of an object type's fields, or ``{}`` for any other type."""
    for part in get_args(form):
        if isinstance(part, type) and issubclass(part, Arguments):
            return {each.name: each.type for each in msgspec.structs.fields(part)}
        if inner := fields_of(part):
            return inner
    return {}


def described(form: Any) -> str:
    """Return the description of a field type's valid values. The outermost one wins."""
    for meta in getattr(form, "__metadata__", ()):
        if meta.description is not None:
            return str(meta.description)
    for part in getattr(form, "__args__", ()):
        if part is not type(None) and hasattr(part, "__metadata__"):
            return described(part)
    return "a list of {item, quantity}"
