"""State machine rules for accounts and sessions, in the shards and inventory group.

The leader verifies a password against the stored hash before it proposes a command.
These rules only check that the stored hash has not changed since then.

A guest also has an account, which has no password and lasts as long as the guest's
session.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.limits import SESSION_SECONDS_MAX, SESSIONS_ENDED_AT_ONCE_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import (
    CreateAccount,
    CreateGuest,
    OpenSession,
    SetPassword,
)
from cartnet.shop.accounts.erasure import on_session_ended
from cartnet.shop.accounts.other_shards import alias_of, names_of
from cartnet.shop.accounts.results import (
    AccountCreated,
    AccountExists,
    SessionClosed,
    SessionOpened,
)
from cartnet.shop.accounts.tables import AccountRow, LookAlikeRow
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.machines import idempotency
from cartnet.shop.sessions.rules import (
    UNAUTHENTICATED,
    extend_session,
    session_user,
)
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import OPERATOR, AccountDetails, is_guest

SESSIONS_PER_USER_MAX: Final = 100
"""The most sessions per user. A further login ends the oldest session."""


WRONG_CREDENTIALS: Final = CommandRejected(
    "unauthenticated", "The username or the password is wrong."
)
PASSWORD_CHANGED: Final = CommandRejected(
    "conflict", "The password has just been changed. Log in with the new one."
)
UNKNOWN_ACCOUNT: Final = CommandRejected("not_found", "There is no such account.")


def find(tables: Tables, username: str) -> AccountRow | None:
    return tables.get(AccountRow, username)


def to_response(tables: Tables, account: AccountRow, now: int) -> AccountDetails:
    """Return an account as the API shows it, counting the sessions valid at ``now``."""
    condition = "username = ? AND ends_at > ?"
    sessions = tables.select(SessionRow, condition, account.username, now)
    return AccountDetails(
        account.username,
        account.created_at,
        len(sessions),
        account.email,
        totp.is_enabled(tables, account.username),
        names_of(account),
        alias_of(account) if account.other_shards else None,
    )


def create_account(
    tables: Tables, now: int, command: CreateAccount
) -> AccountCreated | AccountExists:
    """Create an account, unless one exists with the same or a confusable name."""
    username, key = command.username, command.key
    skeleton = username if command.skeleton is None else command.skeleton
    look_alike = tables.get(LookAlikeRow, skeleton)
    name = username if look_alike is None else look_alike.username
    account = find(tables, name) or find(tables, skeleton)
    if account is not None:
        same = account.username == username and key is not None
        same_key = same and key == account.creation_key
        return AccountExists(account.username, account.password_hash, same_key)
    if skeleton != username:
        tables.put(LookAlikeRow(skeleton, username))
    tables.put(AccountRow(username, command.password_hash, key, now, command.email))
    return AccountCreated(username)


def open_guest(
    tables: Tables, index: int, now: int, command: CreateGuest
) -> SessionOpened:
    """Create a guest's account and session, unless the session exists.

    A command with ``is_fresh`` skips that check on replicas, so never repeat it.
    """
    if tables.get(SessionRow, command.session) is None:
        tables.put(AccountRow(command.username, "", None, now))
        ends_at = now + SESSION_SECONDS_MAX
        tables.put(SessionRow(command.session, command.username, index, ends_at))
    return SessionOpened(command.username)


def set_password(
    tables: Tables, now: int, command: SetPassword, *, is_reset: bool = False
) -> AccountDetails | CommandRejected:
    """Change an account's password, and end its sessions except ``command.session``.

    :param is_reset: whether a valid reset link was presented, so that the old password
        is not needed.
    """
    account = find(tables, command.username)
    if account is None:
        return UNKNOWN_ACCOUNT
    # If the account already has the new hash, this command is a repeat. Salts make
    # every hash unique.
    if account.password_hash != command.password_hash:
        if not is_reset and account.password_hash != command.was:
            return PASSWORD_CHANGED
        account = replace(
            account,
            password_hash=command.password_hash,
            common_password=int(command.is_common),
        )
        tables.put(account)
        end_sessions(tables, command.username, command.session)
        if not is_reset:  # Or a thief with the mailbox could guess codes for ever.
            totp.forget_failures(tables, command.username)
    return to_response(tables, account, now)


def end_sessions(tables: Tables, username: str, keep: str | None = None) -> None:
    """End all sessions of a user, except ``keep`` if it is given."""
    for session in tables.select(SessionRow, "username = ?", username):
        if session.session != keep:
            _end_session(tables, session)


def set_operator_password(
    tables: Tables, now: int, password_hash: str, *, replaced: bool
) -> AccountCreated | AccountExists:
    """Create the operator's account or, if ``replaced`` is set, change its password.

    A new password ends the operator's sessions.
    """
    account = find(tables, OPERATOR)
    if account is None:
        tables.put(AccountRow(OPERATOR, password_hash, None, now))
    elif not replaced:
        return AccountExists(OPERATOR, account.password_hash, same_key=False)
    else:
        tables.put(replace(account, password_hash=password_hash, common_password=0))
        end_sessions(tables, OPERATOR)
    return AccountCreated(OPERATOR)


def may_have_old_sessions(tables: Tables, account: AccountRow) -> bool:
    """Return whether an account's sessions may predate the check of its password."""
    if account.is_checked or is_guest(account.username):
        return False
    return group.first_version(tables) < versions.V15


def open_session(
    tables: Tables, index: int, now: int, command: OpenSession
) -> SessionOpened | totp.CodeRefused | CommandRejected:
    """Log in, unless the verified password has changed or the code is refused.

    If the user then has more than ``SESSIONS_PER_USER_MAX`` sessions, the oldest ends.
    """
    username, hashes = command.username, (command.password_hash, command.renewed)
    account = find(tables, username)
    if account is None or account.password_hash not in hashes:
        return WRONG_CREDENTIALS
    if refusal := totp.check_login(tables, now, username, command.code):
        return refusal
    checked = replace(
        account,
        password_hash=command.renewed or account.password_hash,
        common_password=int(command.is_common),
        is_checked=account.is_checked or int(command.is_first_check),
    )
    if checked != account:
        tables.put(checked)
    existing = tables.get(SessionRow, command.session)
    if existing is not None:
        # This login was proposed twice. Random tokens do not collide between users.
        assert existing.username == username, "a session token belongs to one user"
        return SessionOpened(username)
    tables.put(SessionRow(command.session, username, index, now + SESSION_SECONDS_MAX))
    if command.seconds is not None:
        extend_session(tables, now, command.session, command.seconds)
    for surplus in tables.select(
        SessionRow,
        "username = ? ORDER BY opened_index DESC LIMIT 1 OFFSET ?",
        username,
        SESSIONS_PER_USER_MAX,
    ):
        tables.remove(surplus)
    return SessionOpened(username)


def close_session(
    tables: Tables, now: int, session: str
) -> SessionClosed | CommandRejected:
    """Log out. An unknown or expired session is rejected as ``unauthenticated``."""
    if session_user(tables, session, now) is None:
        return UNAUTHENTICATED
    row = tables.get(SessionRow, session)
    assert row is not None
    _end_session(tables, row)
    return SessionClosed()


def _end_session(tables: Tables, session: SessionRow) -> None:
    tables.remove(session)
    on_session_ended(tables, session.username)


def advance(tables: Tables, stamped: int) -> int:
    """Advance the replicated clock to a command's timestamp, and return the new time.

    The replicated clock is the latest timestamp in the log. Sessions and idempotency
    keys that have expired by the new time are deleted.
    """
    now, later = group.advance(tables, stamped)
    if later:
        delete_expired_sessions(tables, now)
        idempotency.delete_expired(tables, now)
    return now


def delete_expired_sessions(tables: Tables, now: int) -> None:
    """Delete one batch of expired sessions. Any that remain are invalid anyway."""
    if now < tables.notes.get(SessionRow, 0):
        return
    for expired in tables.select(
        SessionRow,
        "ends_at <= ? ORDER BY ends_at, session LIMIT ?",
        now,
        SESSIONS_ENDED_AT_ONCE_MAX,
    ):
        _end_session(tables, expired)
    remaining = tables.select(SessionRow, "TRUE ORDER BY ends_at LIMIT 1")
    # Cache the time at which the next session expires. A session that is opened later
    # either expires after that time, or updates the cached time.
    tables.note(
        SessionRow, remaining[0].ends_at if remaining else now + SESSION_SECONDS_MAX
    )
