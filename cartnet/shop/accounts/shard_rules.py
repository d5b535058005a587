"""Applies a shard's account commands, including password resets."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.limits import (
    RESET_SECONDS_MAX,
    RESETS_PER_USER_MAX,
    SESSIONS_ENDED_AT_ONCE_MAX,
)
from cartnet.replication.objects import group
from cartnet.shop.accounts import adoption, deletion
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.machines.commands import (
    AllowReset,
    ChangeAccount,
    CloseSession,
    CreateAccount,
    DeleteAccount,
    EndSessions,
    KeepSession,
    OpenGuest,
    OpenSession,
    RevokeResets,
    SetPassword,
)
from cartnet.shop.machines.results import AccountCreated, Nothing, Refusal
from cartnet.shop.machines.state import Reset

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines import results
    from cartnet.shop.machines.results import Answer

AccountCommand = (
    CreateAccount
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
)

RESET_UNKNOWN: Final = Refusal(
    "not_found", "This link was used before, or is too old: ask for another."
)


def do(tables: Tables, index: int, now: int, command: AccountCommand) -> Answer:
    """Apply a command that concerns an account or its sessions."""
    match command:
        case CreateAccount():
            created = accounts.create_account(tables, now, command)
            if isinstance(created, AccountCreated) and command.guest_session:
                adoption.adopt(tables, now, command.guest_session, command.username)
            return created
        case OpenGuest():
            return accounts.open_guest(tables, index, now, command)
        case OpenSession():
            return accounts.open_session(tables, index, now, command)
        case KeepSession():
            accounts.keep_session(tables, now, command.session, command.seconds)
            return Nothing()
        case CloseSession():
            return accounts.close_session(tables, now, command.session)
        case SetPassword():
            return _set_password(tables, now, command)
        case AllowReset():
            _allow_reset(tables, now, command)
            return Nothing()
        case RevokeResets():
            _revoke_resets(tables, command.username)
            return Nothing()
        case ChangeAccount():
            account = accounts.find(tables, command.username)
            if account is None:
                return accounts.UNKNOWN
            if command.email != account.email and group.version(tables) >= versions.V7:
                _revoke_resets(tables, command.username)
            account = replace(account, email=command.email)
            tables.put(account)
            return accounts.shown(tables, account, now)
        case EndSessions():
            accounts.end_sessions(tables, command.username)
            if group.version(tables) >= versions.V7:
                _revoke_resets(tables, command.username)
            return Nothing()
        case DeleteAccount():
            return deletion.delete(tables, now, command.username)
        case _:
            assert_never(command)


def may_reset(tables: Tables, now: int, username: str, token: str | None) -> bool:
    """Return whether a reset token is valid for an account at log time ``now``.

    :param token: the SHA-256 of the token, in hex.
    """
    reset = None if token is None else tables.get(Reset, token)
    return reset is not None and reset.username == username and reset.ends_at > now


def _set_password(
    tables: Tables, now: int, command: SetPassword
) -> results.Account | Refusal:
    """Set a password, given the old one or a reset token, and revoke all resets."""
    allowed = may_reset(tables, now, command.username, command.reset)
    answer = accounts.set_password(tables, now, command, allowed=allowed)
    if isinstance(answer, Refusal):
        return answer if command.reset is None else RESET_UNKNOWN
    _revoke_resets(tables, command.username)
    return answer


def _revoke_resets(tables: Tables, username: str) -> None:
    for reset in tables.select(Reset, "username = ?", username):
        tables.remove(reset)


def _allow_reset(tables: Tables, now: int, command: AllowReset) -> None:
    """Store a reset token. The result does not reveal whether the account exists."""
    for ended in tables.select(
        Reset,
        "ends_at <= ? ORDER BY ends_at, token LIMIT ?",
        now,
        SESSIONS_ENDED_AT_ONCE_MAX,
    ):
        tables.remove(ended)
    if accounts.find(tables, command.username) is None:
        return
    tables.put(Reset(command.token, command.username, now + RESET_SECONDS_MAX))
    for surplus in tables.select(
        Reset,
        "username = ? ORDER BY ends_at DESC, token LIMIT 1 OFFSET ?",
        command.username,
        RESETS_PER_USER_MAX,
    ):
        tables.remove(surplus)
