"""Applies a shard's account commands, including password resets."""

from typing import Final, assert_never

from msgspec.structs import replace

from cartnet.base.limits import SESSIONS_ENDED_AT_ONCE_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import login_changes
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import (
    ChangeAccount,
    CloseSession,
    CreateGuest,
    CreateResetToken,
    EndSessions,
    OpenSession,
    RevokeResets,
    SetPassword,
)
from cartnet.shop.accounts.login_changes import Change
from cartnet.shop.accounts.tables import AccountRow, ResetTokenRow
from cartnet.shop.carts import read_ahead
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.machines import idempotency, old_rules
from cartnet.shop.machines.results import NoResult
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import AccountDetails

RESET_SECONDS_MAX: Final = 3600
"""The lifetime of a password reset link."""

RESETS_PER_USER_MAX: Final = 10
"""The number of password reset links that an account can have at once. A further link
revokes the oldest.
"""


AccountCommand = (
    CreateGuest
    | SetPassword
    | CreateResetToken
    | RevokeResets
    | ChangeAccount
    | EndSessions
    | OpenSession
    | CloseSession
)

INVALID_RESET_LINK: Final = CommandRejected(
    "not_found",
    "This link has expired or has already been used. Please request a new one.",
)

EMAIL_CHANGED_MEANWHILE: Final = CommandRejected(
    "unavailable", "This account's email address has just been changed. Try again."
)


def apply_account_command(
    tables: Tables, index: int, now: int, command: AccountCommand
) -> CommandResult:
    """Apply a command that concerns an account or its sessions."""
    match command:
        case CreateGuest():
            # PostgreSQL must look the guest up, because it may repeat a transaction.
            if tables.is_long_lived:
                _cache_guest(tables, command)
            return accounts.open_guest(tables, index, now, command)
        case OpenSession():
            return accounts.open_session(tables, index, now, command)
        case CloseSession():
            return accounts.close_session(tables, now, command.session)
        case SetPassword():
            return _set_password(tables, index, now, command)
        case CreateResetToken():
            _allow_reset(tables, now, command)
            return NoResult()
        case RevokeResets():
            _revoke_resets(tables, command.username)
            return NoResult()
        case ChangeAccount():
            return _change_email(tables, index, now, command)
        case EndSessions():
            accounts.end_sessions(tables, command.username)
            if old_rules.REVOKED_RESETS.is_available(group.version(tables)):
                _revoke_resets(tables, command.username)
            return NoResult()
        case _:
            assert_never(command)


def _cache_guest(tables: Tables, command: CreateGuest) -> None:
    """Fill the cache, so that a new guest's purchase causes no cache miss."""
    if not command.is_fresh:
        read_ahead.load_user(tables, command.username)
        return
    tables.cache_absent(SessionRow, command.session)
    tables.cache_absent(AccountRow, command.username)
    tables.cache_absent(CartRow, command.username)
    idempotency.cache_no_keys(tables, command.username)


def may_reset(tables: Tables, now: int, username: str, token: str | None) -> bool:
    """Return whether a password reset token is valid for an account.

    :param now: the time on the replicated clock, in Unix seconds.
    :param token: the SHA-256 of the token, in hex.
    """
    reset = None if token is None else tables.get(ResetTokenRow, token)
    return reset is not None and reset.username == username and reset.ends_at > now


def _set_password(
    tables: Tables, index: int, now: int, command: SetPassword
) -> AccountDetails | CommandRejected:
    """Set a password, given the old one or a reset token; revoke all reset links."""
    is_reset = may_reset(tables, now, command.username, command.reset)
    old = accounts.find(tables, command.username)
    result = accounts.set_password(tables, now, command, is_reset=is_reset)
    if isinstance(result, CommandRejected):
        return result if command.reset is None else INVALID_RESET_LINK
    _revoke_resets(tables, command.username)
    if accounts.find(tables, command.username) != old:
        change: Change = "password_reset" if is_reset else "password_changed"
        login_changes.queue(tables, index, now, command.username, change)
    return result


def _change_email(
    tables: Tables, index: int, now: int, command: ChangeAccount
) -> AccountDetails | CommandRejected:
    """Set or remove an email address. A new one revokes all reset links."""
    account = accounts.find(tables, command.username)
    if account is None:
        return accounts.UNKNOWN_ACCOUNT
    if command.replaces not in (None, account.email or ""):
        return EMAIL_CHANGED_MEANWHILE
    if command.email != account.email:
        if old_rules.REVOKED_RESETS.is_available(group.version(tables)):
            _revoke_resets(tables, command.username)
        change: Change = "email_changed" if command.email else "email_removed"
        login_changes.queue(tables, index, now, command.username, change)
    account = replace(account, email=command.email)
    tables.put(account)
    return accounts.to_response(tables, account, now)


def _revoke_resets(tables: Tables, username: str) -> None:
    for reset in tables.select(ResetTokenRow, "username = ?", username):
        tables.remove(reset)


def _allow_reset(tables: Tables, now: int, command: CreateResetToken) -> None:
    """Store a reset token. The result does not reveal whether the account exists."""
    for expired in tables.select(
        ResetTokenRow,
        "ends_at <= ? ORDER BY ends_at, token LIMIT ?",
        now,
        SESSIONS_ENDED_AT_ONCE_MAX,
    ):
        tables.remove(expired)
    if accounts.find(tables, command.username) is None:
        return
    tables.put(ResetTokenRow(command.token, command.username, now + RESET_SECONDS_MAX))
    for surplus in tables.select(
        ResetTokenRow,
        "username = ? ORDER BY ends_at DESC, token LIMIT 1 OFFSET ?",
        command.username,
        RESETS_PER_USER_MAX,
    ):
        tables.remove(surplus)
