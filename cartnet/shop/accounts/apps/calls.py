"""API calls and their arguments for app keys."""

from typing import Annotated, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Hash
from cartnet.shop.accounts.apps import machine
from cartnet.shop.accounts.apps.machine import AppRefusal, Scope
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, SingleLine, Timestamp, TokenName

_Scope = Annotated[Scope, msgspec.Meta(description="read, write or read_write")]
_Refusals = Annotated[
    tuple[AppRefusal, ...], msgspec.Meta(description="a list of refused requests")
]


class CreateAppKeyArgs(Arguments, frozen=True):
    """The arguments of ``create_app_key``.

    :ivar payments: Lets the app record payments.
    :ivar holds: Lets the app put orders on hold.
    :ivar title: The name that the list of apps shows, in any script.
    """

    name: Logged[TokenName]
    scope: Logged[_Scope]
    payments: Logged[Flag] = False
    holds: Flag | None = None
    title: Annotated[SingleLine, Since(versions.V15)] | None = None
    token: Trusted[Hash] | None = None
    app_key: Trusted[Hash] | None = None
    salt: Trusted[Hash] | None = None


class ChangeAppArgs(Arguments, frozen=True):
    name: Logged[TokenName]
    holds: Flag


class FindAppKeysArgs(Arguments, frozen=True):
    app_key: Hash


class RecordAppUseArgs(Arguments, frozen=True, omit_defaults=True):
    token: Hash
    used_at: Timestamp
    refusals: _Refusals
    ignored: _Refusals | None = None


class NewAppKey(msgspec.Struct, frozen=True):
    name: str
    consumer_key: str
    consumer_secret: str


CREATE_APP_KEY: Final = Call(
    "create_app_key",
    CreateAppKeyArgs,
    "operator",
    "Create a key for WooCommerce's API. `remove_token` revokes it",
    NewAppKey,
    http="POST /apps 201",
    errors=("conflict",),
    group="session",
    command=machine.CreateAppKey,
)

CHANGE_APP: Final = Call(
    "change_app",
    ChangeAppArgs,
    "operator",
    "Allow an app to put orders on hold, or forbid it. Its existing holds remain",
    machine.Apps,
    http="PATCH /apps/{name}",
    errors=("not_found", "conflict"),
    group="session",
    command=machine.ChangeApp,
)

LIST_APPS: Final = Call(
    "list_apps",
    NoArguments,
    "operator",
    "List the apps, with their last use, refused requests and ignored fields",
    machine.Apps,
    http="GET /apps",
    group="session",
)

LIST_APP_TITLES: Final = Call(
    "list_app_titles",
    NoArguments,
    "staff",
    "List the titles of the apps, to show them in an order's history",
    machine.AppTitles,
    http="GET /app-titles",
    right="orders",
    group="inventory",
    query=lambda tables, _: machine.list_titles(tables),
)

FIND_APP_KEYS: Final = Call(
    "find_app_keys",
    FindAppKeysArgs,
    "replica",
    response=list[machine.StoredKey],
    group="inventory",
    query=lambda tables, args: machine.find_keys(tables, args.app_key),
)

RECORD_APP_USE: Final = Call(
    "record_app_use",
    RecordAppUseArgs,
    "replica",
    group="inventory",
    command=machine.RecordAppUse,
    count_nested_keys=lambda args: (
        len(args.refusals + (args.ignored or ())) * len(AppRefusal.__struct_fields__)
    ),
)

CALLS: Final = (
    CREATE_APP_KEY,
    CHANGE_APP,
    LIST_APPS,
    LIST_APP_TITLES,
    FIND_APP_KEYS,
    RECORD_APP_USE,
)
