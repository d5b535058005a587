"""The tables and commands that second factors add to the shards and the inventory."""

from typing import Final

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import login_changes, staff_rules
from cartnet.shop.accounts.rules import end_sessions, find
from cartnet.shop.accounts.totp import rules
from cartnet.shop.accounts.totp.codes import find_step
from cartnet.shop.accounts.totp.commands import (
    BeginTotp,
    ConfirmTotp,
    CreateLoginCode,
    DisableTotp,
    RemoveTotp,
    RequireTotp,
)
from cartnet.shop.accounts.totp.tables import FactorRow, OneTimeCodeRow, RequirementRow
from cartnet.shop.machines import old_rules, owner_notices, revocations
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.users import OPERATOR

LOGIN_CODE_SECONDS: Final = 60

ALREADY_ENABLED: Final = CommandRejected(
    "conflict", "This account already has a second factor. Turn it off first."
)
NOT_BEGUN: Final = CommandRejected(
    "conflict", "There is no second factor to confirm. Start setting it up again."
)
NOT_ENABLED: Final = CommandRejected("not_found", "This account has no second factor.")

# Releases before 0.8.0 did not ask for codes. Only old logs meet this rejection.
_OLDER_PROCESSES: Final = CommandRejected(
    "conflict",
    "A second factor needs cartnet 0.8.0 on every host. Finish the upgrade first.",
    {NEEDS_VERSION: versions.V9},
)


def _admits_older(tables: Tables) -> bool:
    return not old_rules.SECOND_FACTORS.is_available(group.minimum_version(tables))


def _begin(
    tables: Tables, index: int, now: int, command: BeginTotp
) -> CommandResult | None:
    if session_user(tables, command.session, now) != command.username:
        return UNAUTHENTICATED
    if rules.is_enabled(tables, command.username):
        return ALREADY_ENABLED
    tables.put(FactorRow(command.username, command.secret))
    return None


def _confirm(
    tables: Tables, index: int, now: int, command: ConfirmTotp
) -> CommandResult | None:
    username, code = command.username, command.code
    if session_user(tables, command.session, now) != username:
        return UNAUTHENTICATED
    factor = rules.find(tables, username)
    if factor is None:
        return NOT_BEGUN
    if factor.last_step is not None:
        return None if factor.attempt == code.id else ALREADY_ENABLED
    is_correct = find_step(factor.secret, code.code_hash, code.wall_time) is not None
    if is_correct and _admits_older(tables):
        return _OLDER_PROCESSES
    if refusal := rules.use_code(tables, now, factor, code):
        return refusal
    for code_hash in command.recovery_hashes:
        tables.put(OneTimeCodeRow(code_hash, username))
    end_sessions(tables, username, command.session)
    if username == OPERATOR:
        _report_operators_factor(tables, index, now, "enabled")
    else:
        login_changes.queue(tables, index, now, username, "factor_enabled")
    return None


def _remove(
    tables: Tables, index: int, now: int, command: DisableTotp | RemoveTotp
) -> CommandResult | None:
    username = command.username
    if not rules.is_enabled(tables, username):
        return NOT_ENABLED if isinstance(command, RemoveTotp) else None
    if isinstance(command, RemoveTotp):
        end_sessions(tables, username)
    elif refusal := rules.check_login(tables, now, username, command.code):
        return refusal
    elif command.session is not None:
        end_sessions(tables, username, command.session)
    rules.erase(tables, username)
    if username == OPERATOR:
        _report_operators_factor(tables, index, now, "removed")
    elif isinstance(command, RemoveTotp):
        login_changes.queue(tables, index, now, username, "factor_removed")
    else:
        login_changes.queue(tables, index, now, username, "factor_disabled")
    return None


def _create_login_code(
    tables: Tables, index: int, now: int, command: CreateLoginCode
) -> CommandResult | None:
    username = command.username
    if not rules.is_enabled(tables, username):
        return NOT_ENABLED
    expired = "username = ? AND ends_at < ?"
    for row in tables.select(OneTimeCodeRow, expired, username, now):
        tables.remove(row)
    tables.put(OneTimeCodeRow(command.code_hash, username, now + LOGIN_CODE_SECONDS))
    return None


def _require(
    tables: Tables, index: int, now: int, command: RequireTotp
) -> CommandResult:
    if rejection := staff_rules.reject_unless_operator(tables, command.session, now):
        return rejection
    row = tables.get(RequirementRow, 1)
    if command.required and row is None:
        if _admits_older(tables):
            return _OLDER_PROCESSES
        tables.put(RequirementRow(1, now))
        _tell_owner(tables, index, now, "required")
    elif not command.required and row is not None:
        tables.remove(row)
        _tell_owner(tables, index, now, "optional")
    return staff_rules.list_staff(tables)


def _report_operators_factor(tables: Tables, index: int, now: int, change: str) -> None:
    _tell_owner(tables, index, now, change)
    if account := find(tables, OPERATOR):
        revocations.record(tables, "login", OPERATOR, account.created_at, now)


def _tell_owner(tables: Tables, index: int, now: int, change: str) -> None:
    owner_notices.queue(tables, now, "totp", str(index), {"change": change})


SHARD: Final = Part((FactorRow, OneTimeCodeRow), (_begin, _confirm, _remove))

INVENTORY: Final = Part(
    (*SHARD.tables, RequirementRow), (*SHARD.rules, _create_login_code, _require)
)
