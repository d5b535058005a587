"""Accounts and their sessions: a shard's users, and the inventory's operator.

Passwords are verified by the leader before a command is proposed; what is decided here
is that the hash it verified against still stands.

Guests have an account as well, without a password, for as long as their session.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base.limits import (
    SESSION_SECONDS_MAX,
    SESSIONS_ENDED_AT_ONCE_MAX,
    SESSIONS_PER_USER_MAX,
)
from cartnet.replication.objects import group
from cartnet.shop.accounts import deletion
from cartnet.shop.machines import idempotency, results
from cartnet.shop.machines.results import (
    AccountCreated,
    AccountExists,
    Refusal,
    SessionClosed,
    SessionOpened,
)
from cartnet.shop.machines.state import Account, LookAlike, Session

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import (
        CreateAccount,
        OpenGuest,
        OpenSession,
        SetPassword,
    )

OPERATOR: Final = "operator"
"""The username of the operator's account, which lives in the inventory group."""

UNAUTHENTICATED: Final = Refusal(
    "unauthenticated", "The session is unknown or has ended; log in again."
)
WRONG_CREDENTIALS: Final = Refusal(
    "unauthenticated", "The username or the password is wrong."
)
CHANGED: Final = Refusal(
    "conflict", "The password has been changed meanwhile: log in with that one."
)
UNKNOWN: Final = Refusal("not_found", "There is no such account.")


def find(tables: Tables, username: str) -> Account | None:
    """Return the account of ``username``, or ``None``."""
    return tables.get(Account, username)


def session_user(tables: Tables, session: str | None, now: int) -> str | None:
    """Return whose session this is, or ``None`` where it is unknown or has ended.

    :param session: the SHA-256 of the token, in hex.
    :param now: the instant to judge by, in Unix seconds.
    """
    found = tables.get(Session, session)
    return None if found is None or found.ends_at <= now else found.username


def shown(tables: Tables, account: Account, now: int) -> results.Account:
    """Return an account as its user sees it, at an instant of log time."""
    condition = "username = ? AND ends_at > ?"
    sessions = tables.select(Session, condition, account.username, now)
    return results.Account(
        account.username, account.created_at, len(sessions), account.email
    )


def create_account(
    tables: Tables, now: int, command: CreateAccount
) -> AccountCreated | AccountExists:
    """Make an account; one that exists stands as it is, and so does one whose name
    looks like this one."""
    username, key = command.username, command.key
    skeleton = username if command.skeleton is None else command.skeleton
    taken = tables.get(LookAlike, skeleton)
    name = username if taken is None else taken.username
    account = find(tables, name) or find(tables, skeleton)
    if account is not None:
        same = account.username == username and key is not None
        same_key = same and key == account.creation_key
        return AccountExists(account.username, account.password_hash, same_key)
    if skeleton != username:
        tables.put(LookAlike(skeleton, username))
    tables.put(Account(username, command.password_hash, key, now, command.email))
    return AccountCreated(username)


def open_guest(
    tables: Tables, index: int, now: int, command: OpenGuest
) -> SessionOpened:
    """Let somebody shop without an account; the same command again changes nothing."""
    if tables.get(Session, command.session) is None:
        tables.put(Account(command.username, "", None, now))
        ends_at = now + SESSION_SECONDS_MAX
        tables.put(Session(command.session, command.username, index, ends_at))
    return SessionOpened(command.username)


def set_password(
    tables: Tables, now: int, command: SetPassword, *, allowed: bool = False
) -> results.Account | Refusal:
    """Give an account another password, which ends all sessions but the command's.

    :param allowed: whoever asks need not have known the former one.
    """
    account = find(tables, command.username)
    if account is None:
        return UNKNOWN
    # The same command may come twice: no two hashes are equal by chance.
    if account.password_hash != command.password_hash:
        if not allowed and account.password_hash != command.was:
            return CHANGED
        account = replace(account, password_hash=command.password_hash)
        tables.put(account)
        end_sessions(tables, command.username, command.session)
    return shown(tables, account, now)


def end_sessions(tables: Tables, username: str, but: str | None = None) -> None:
    """Log a user out everywhere, but from one session perhaps."""
    for session in tables.select(Session, "username = ?", username):
        if session.session != but:
            _end(tables, session)


def set_operator_password(
    tables: Tables, now: int, password_hash: str, *, replaced: bool
) -> AccountCreated | AccountExists:
    """Make the operator's account, or give it a new password where ``replaced``.

    A new password ends the operator's sessions.
    """
    account = find(tables, OPERATOR)
    if account is None:
        tables.put(Account(OPERATOR, password_hash, None, now))
    elif not replaced:
        return AccountExists(OPERATOR, account.password_hash, same_key=False)
    else:
        tables.put(replace(account, password_hash=password_hash))
        end_sessions(tables, OPERATOR)
    return AccountCreated(OPERATOR)


def open_session(
    tables: Tables, index: int, now: int, command: OpenSession
) -> SessionOpened | Refusal:
    """Log in, unless the password has changed since the leader verified it.

    At ``SESSIONS_PER_USER_MAX`` the user's oldest session ends.
    """
    username, hashes = command.username, (command.password_hash, command.renewed)
    account = find(tables, username)
    if account is None or account.password_hash not in hashes:
        return WRONG_CREDENTIALS
    if command.renewed is not None:
        tables.put(replace(account, password_hash=command.renewed))
    known = tables.get(Session, command.session)
    if known is not None:
        # The same login, proposed twice; another's token cannot be drawn by chance.
        assert known.username == username, "a session token belongs to one user"
        return SessionOpened(username)
    tables.put(Session(command.session, username, index, now + SESSION_SECONDS_MAX))
    if command.seconds is not None:
        keep_session(tables, now, command.session, command.seconds)
    for surplus in tables.select(
        Session,
        "username = ? ORDER BY opened_index DESC LIMIT 1 OFFSET ?",
        username,
        SESSIONS_PER_USER_MAX,
    ):
        tables.remove(surplus)
    return SessionOpened(username)


def time_left(tables: Tables, session: str, now: int) -> int | None:
    """Return in how many seconds a session ends; ``None`` where use changes nothing.

    So it is for guests, who could not log in again.
    """
    found = tables.get(Session, session)
    if found is None or found.ends_at <= now or deletion.is_guest(found.username):
        return None
    return found.ends_at - now


def keep_session(tables: Tables, now: int, session: str, seconds: int) -> None:
    """Have a session end in ``seconds``, but no later than its login allows."""
    found = tables.get(Session, session)
    if found is None or time_left(tables, session, now) is None:
        return
    latest = found.latest or found.ends_at
    ends_at = min(now + seconds, latest)
    tables.put(replace(found, ends_at=ends_at, latest=latest))
    # A replica that has just started has no note, and must forget it at the same entry.
    tables.note(Session, min(ends_at, tables.notes.get(Session, 0)))


def close_session(tables: Tables, now: int, session: str) -> SessionClosed | Refusal:
    """Log out; a session that is unknown or over is ``unauthenticated``."""
    if session_user(tables, session, now) is None:
        return UNAUTHENTICATED
    found = tables.get(Session, session)
    assert found is not None
    _end(tables, found)
    return SessionClosed()


def _end(tables: Tables, session: Session) -> None:
    tables.remove(session)
    deletion.left(tables, session.username)


def advance(tables: Tables, stamped: int) -> int:
    """Move log time on to a command's stamp, and let go of the sessions and keys that
    have ended by then. Returns the command's log time."""
    now, later = group.advance(tables, stamped)
    if later:
        forget_ended(tables, now)
        idempotency.forget_lapsed(tables, now)
    return now


def forget_ended(tables: Tables, now: int) -> None:
    """Drop sessions that are over, some at a time: an ended one is not valid anyway."""
    if now < tables.notes.get(Session, 0):
        return
    for ended in tables.select(
        Session,
        "ends_at <= ? ORDER BY ends_at, session LIMIT ?",
        now,
        SESSIONS_ENDED_AT_ONCE_MAX,
    ):
        _end(tables, ended)
    left = tables.select(Session, "TRUE ORDER BY ends_at LIMIT 1")
    # None ends before that: those to come last as long, or bring the note forward.
    tables.note(Session, left[0].ends_at if left else now + SESSION_SECONDS_MAX)
