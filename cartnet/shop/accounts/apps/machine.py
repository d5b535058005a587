"""The commands and rules that store app keys in the inventory group."""

from collections.abc import Iterable
from typing import Annotated, Final, Literal, cast

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.layout import Since
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import staff_rules
from cartnet.shop.accounts.access_notices import watch_token
from cartnet.shop.accounts.tables import ApiTokenRow
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NEEDS_VERSION, NoResult

APP_REFUSALS_MAX: Final = 20
"""The number of refused requests, and of ignored fields, that are kept for each app."""

_NEVER: Final = 253_402_300_799  # The end of the year 9999.

# Only old logs meet these rejections, because the minimum version is higher now.
_OLDER_PROCESSES: Final = CommandRejected(
    "conflict",
    "An app key needs cartnet 0.8.0 on every host. Finish the upgrade first.",
    {NEEDS_VERSION: versions.V9},
)
_PROCESSES_WITHOUT_HOLDS: Final = CommandRejected(
    "conflict",
    "Holding orders needs cartnet 0.9.0 on every host. Finish the upgrade first.",
    {NEEDS_VERSION: versions.V10},
)
_UNKNOWN: Final = CommandRejected("not_found", "There is no app with this name.")

Scope = Literal["read", "write", "read_write"]


class AppRefusal(msgspec.Struct, frozen=True):
    """A refused request, or with the status 200 an ignored part of a request.

    :ivar request: The method and path, without the query.
    """

    at: int
    request: str
    status: int
    message: str


class App(msgspec.Struct, frozen=True, omit_defaults=True):
    """A connected app. ``refusals`` and ``ignored`` are listed oldest first.

    :ivar payments: Whether it may mark orders as paid, and cancel paid ones.
    :ivar refusals: Its latest requests that the shop refused.
    :ivar ignored: The parts of its latest requests that had no effect.
    :ivar holds: Whether it may put orders on hold.
    :ivar title: Its name for people, if it was given one.
    """

    name: str
    scope: Scope
    payments: bool
    created_at: int
    used_at: int | None
    refusals: tuple[AppRefusal, ...]
    ignored: tuple[AppRefusal, ...] = ()
    holds: bool = False
    title: str | None = None


class Apps(msgspec.Struct, frozen=True):
    """The connected apps."""

    apps: tuple[App, ...]


class AppTitle(msgspec.Struct, frozen=True):
    """The title of the app that orders record as ``name``.

    :ivar since: When it was connected. An earlier app may have had the same name.
    """

    name: str
    title: str
    since: int


class AppTitles(msgspec.Struct, frozen=True):
    """The connected apps that have a title."""

    titles: tuple[AppTitle, ...]


class StoredKey(msgspec.Struct, frozen=True):
    """An app, and the values that verify its secret. ``token`` is a SHA-256 hash."""

    app: App
    salt: str
    token: str


class CreateAppKey(KeyedCommand, frozen=True, tag="create_app_key"):
    """Create an app key. ``token`` and ``app_key`` are SHA-256 hashes, in hex."""

    call = "create_app_key"
    locks = (Lock.OPERATOR_ACCOUNT,)

    name: str
    scope: str
    payments: bool
    token: str
    app_key: str
    salt: str
    holds: Annotated[bool | None, Since(versions.V10)] = None
    title: Annotated[str | None, Since(versions.V15)] = None


class ChangeApp(KeyedCommand, frozen=True, tag="change_app"):
    """Allow an app to put orders on hold, or forbid it."""

    call = "change_app"
    locks = (Lock.OPERATOR_ACCOUNT,)

    name: str
    holds: bool


class RecordAppUse(Command, frozen=True, tag="record_app_use"):
    """Record the last use of an app or a token. Repeating this changes nothing."""

    locks = (Lock.OPERATOR_ACCOUNT,)

    token: str
    used_at: int
    refusals: tuple[AppRefusal, ...]
    ignored: Annotated[tuple[AppRefusal, ...] | None, Since(versions.V10)] = None


def latest_ignored(entries: Iterable[AppRefusal]) -> tuple[AppRefusal, ...]:
    """Keep each message once, so that a frequent one does not displace the others."""
    latest = {each.message: each for each in sorted(entries, key=lambda e: e.at)}
    return tuple(sorted(latest.values(), key=lambda each: each.at)[-APP_REFUSALS_MAX:])


def list_apps(tables: Tables) -> Apps:
    rows = tables.select(ApiTokenRow, "app_key IS NOT NULL ORDER BY name")
    return Apps(tuple(map(_describe, rows)))


def list_titles(tables: Tables) -> AppTitles:
    titles = (
        AppTitle(app.name, app.title, group.to_wall_time(tables, app.created_at))
        for app in list_apps(tables).apps
        if app.title
    )
    return AppTitles(tuple(titles))


def find_keys(tables: Tables, app_key: str) -> list[StoredKey]:
    rows = tables.select(ApiTokenRow, "app_key = ?", app_key)
    return [StoredKey(_describe(row), row.salt or "", row.session) for row in rows]


def _describe(row: ApiTokenRow) -> App:
    refusals, ignored = (
        msgspec.json.decode(text or "[]", type=tuple[AppRefusal, ...])
        for text in (row.refusals, row.ignored)
    )
    scope, payments = cast("Scope", row.scope), "payments" in row.rights.split()
    times = row.created_at, row.used_at
    holds = bool(row.holds)
    return App(row.name, scope, payments, *times, refusals, ignored, holds, row.title)


def _create(
    tables: Tables, index: int, now: int, command: CreateAppKey
) -> CommandResult:
    if rejection := staff_rules.reject_unless_operator(tables, command.session, now):
        return rejection
    # The higher demand comes first, because the balancer repeats the call only once.
    if command.holds and _has_processes_without_holds(tables):
        return _PROCESSES_WITHOUT_HOLDS
    if not old_rules.APP_KEYS.is_available(group.minimum_version(tables)):
        return _OLDER_PROCESSES
    rights = "catalogue orders payments" if command.payments else "catalogue orders"
    key = command.app_key, command.salt, command.scope
    row = ApiTokenRow(
        command.token, command.name, rights, now, _NEVER, *key, title=command.title
    )
    if command.holds:
        row = msgspec.structs.replace(row, holds=1)
    with watch_token(tables, index, now, command.name):
        return staff_rules.add_token(tables, row) or NoResult()


def _change(tables: Tables, index: int, now: int, command: ChangeApp) -> CommandResult:
    if rejection := staff_rules.reject_unless_operator(tables, command.session, now):
        return rejection
    rows = tables.select(ApiTokenRow, "name = ? AND app_key IS NOT NULL", command.name)
    if not rows:
        return _UNKNOWN
    if command.holds and _has_processes_without_holds(tables):
        return _PROCESSES_WITHOUT_HOLDS
    tables.put(msgspec.structs.replace(rows[0], holds=1 if command.holds else None))
    return list_apps(tables)


def _has_processes_without_holds(tables: Tables) -> bool:
    """Return whether a process may still run that would ignore the status on-hold."""
    return not old_rules.APP_HOLDS.is_available(group.minimum_version(tables))


def _record_use(
    tables: Tables, index: int, now: int, command: RecordAppUse
) -> CommandResult:
    if row := tables.get(ApiTokenRow, command.token):
        if command.ignored:
            ignored = latest_ignored(_describe(row).ignored + command.ignored)
            row = msgspec.structs.replace(
                row, ignored=msgspec.json.encode(ignored).decode()
            )
        distinct = dict.fromkeys(_describe(row).refusals + command.refusals)
        latest = sorted(distinct, key=lambda each: each.at)[-APP_REFUSALS_MAX:]
        refusals = msgspec.json.encode(latest).decode()
        used_at = max(row.used_at or 0, command.used_at)
        tables.put(msgspec.structs.replace(row, used_at=used_at, refusals=refusals))
    return NoResult()


INVENTORY: Final = Part((), (_create, _change, _record_use))
