"""Helpers for defining call arguments, and the arguments of the web console's calls.

If a call maps directly to a log command, :func:`arguments_for` derives the call's
arguments from that command. Decoding validates types and bounds, but never looks at the
shop's state.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from types import GenericAlias
from typing import Annotated, Any, Final, Literal, get_args, get_origin

import msgspec
from msgspec import Meta

from cartnet.base.limits import LOG_LINES_DEFAULT
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index, LogLines, ReplicaName
from cartnet.shop.api.field_types import (
    Batch,
    Category,
    ControlCommand,
    Delivery,
    Description,
    Flag,
    GroupId,
    GroupName,
    ItemId,
    ItemName,
    Label,
    Note,
    Options,
    OrderId,
    PartCount,
    PartNumber,
    Picture,
    Pictures,
    Price,
    Quantity,
    QuantityChange,
    SingleLine,
    Stock,
    Tax,
    TaxClassOrEmpty,
    Timestamp,
    Total,
    Tracking,
    Weight,
)
from cartnet.shop.machines import commands

HISTORY_SECONDS_MAX: Final = 7 * 24 * 3600
"""The longest period that ``get_history`` covers."""


class NoArguments(Arguments, frozen=True):
    """The call takes no arguments."""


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
    "tax_class": TaxClassOrEmpty,
    "weight_grams": Weight,
    "requires_shipping": Flag,
    "compare_at_price": Price,
    "track_stock": Flag,
    "options": Options,
    "pictures": Pictures,
    "category": Category,
    "batch": Batch,
    "part": PartNumber,
    "parts": PartCount,
    "order": OrderId,
    "delivery": Delivery,
    "tracking": Tracking,
    "group_id": GroupId,
    "shard": GroupName,
    **dict.fromkeys(("created_at", "pay_by"), Timestamp),
    **dict.fromkeys(("group", "option"), Label),
    **dict.fromkeys(("note", "internal_note", "reason"), Note),
    **dict.fromkeys(("by", "user", "reference", "refund", "provider"), SingleLine),
    **dict.fromkeys(
        ("amount", "expected_total", "shipping", "shipping_free_from"), Total
    ),
    **dict.fromkeys(("index", "finished", "events"), Index),
    **dict.fromkeys(("hidden", "restock", "replace", "check"), Flag),
    **dict.fromkeys(("numbered", "itemised", "livemode"), Flag),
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

    A command's field ``unknown_item`` or ``unknown_items`` becomes the flag
    ``unchecked``. A balancer sets that flag when an item is missing from its catalogue
    cache, so that the shard asks the inventory group whether the item exists.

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


_element_for: Final = cache(arguments_for)
"""Lists of the same struct share one class, and so one name in the OpenAPI document."""


def list_of(
    part: type[msgspec.Struct], count_max: int, noun: str, count_min: int = 1
) -> Any:
    description = f"a list of {count_min} to {count_max} {noun}"
    bounds = Meta(min_length=count_min, max_length=count_max, description=description)
    return Annotated[GenericAlias(tuple, (_element_for(part), ...)), bounds]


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


TRUSTED_FIELDS: Final = frozenset(
    {
        "unchecked",
        "address",
        "by",
        "token",
        "created_at",
        "provider",
        "shard_epoch",
        "retry_after",
        "reloads",
        "livemode",
        "from_file",
    }
)
"""The arguments that only callers who know the cluster's shared secret may send, unless
a call lists them in its ``public_fields``.
"""


OMITTABLE_SINCE: Final[Mapping[str, int]] = {
    "address": 3,
    "all": 5,
    "from_file": 8,
    "itemised": 7,
    "livemode": 8,
    "numbers": 7,
    "reloads": 7,
    "retry_after": 8,
    **dict.fromkeys(("keep_orders", "preferred_shard", "shard", "with_access_keys"), 7),
    **dict.fromkeys(("numbered", "shipping_free_from", "tax"), 4),
}
"""Arguments that may be left out when calling a peer that runs an older release.

Each is listed with the format version that introduced it. Other new arguments are sent
regardless, and the older peer rejects the call. For example, a checkout must fail
rather than go through without its ``shipping`` cost.
"""


def downgrade_arguments(version: int, args: Any) -> Any:
    """Drop the ``OMITTABLE_SINCE`` arguments that are newer than format ``version``."""
    if not isinstance(args, dict) or version >= max(OMITTABLE_SINCE.values()):
        return args
    return {
        name: args[name] for name in args if OMITTABLE_SINCE.get(name, 0) <= version
    }


def fields_of(field_type: Any) -> dict[str, msgspec.structs.FieldInfo]:
    """Return an object type's fields by their JSON names; ``{}`` for any other type."""
    if isinstance(field_type, type) and issubclass(field_type, Arguments):
        return {each.encode_name: each for each in msgspec.structs.fields(field_type)}
    parts = () if get_origin(field_type) is tuple else get_args(field_type)
    return next(filter(None, map(fields_of, parts)), {})


def element_of(field_type: Any) -> Any:
    """Return the type of a list type's elements, or None for any other type."""
    parts = get_args(field_type)
    if get_origin(field_type) is tuple:
        return parts[0] if parts[-1] is ... else None
    return next(filter(None, map(element_of, parts)), None)


def describe_type(field_type: Any) -> str:
    """Describe a field type's valid values, using its outermost annotation's text."""
    for meta in getattr(field_type, "__metadata__", ()):
        if meta.description is not None:
            return str(meta.description)
    for part in getattr(field_type, "__args__", ()):
        if part is not type(None) and hasattr(part, "__metadata__"):
            return describe_type(part)
    if fields := fields_of(field_type):
        return f"an object with {', '.join(fields)}"
    if get_origin(field_type) is Literal:
        return f"one of {', '.join(get_args(field_type))}"
    return "a list of {item, quantity}"
