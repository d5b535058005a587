"""Looks up and extends sessions in a state machine."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import is_guest

UNAUTHENTICATED: Final = CommandRejected(
    "unauthenticated", "The session is unknown or has ended; log in again."
)


def session_user(tables: Tables, session: str | None, now: int) -> str | None:
    """Return a session's username, or ``None`` if it is unknown or has expired.

    :param session: the SHA-256 of the token, in hex.
    :param now: the current time, in Unix seconds.
    """
    row = tables.get(SessionRow, session)
    return None if row is None or row.ends_at <= now else row.username


def time_left(tables: Tables, session: str, now: int) -> int | None:
    """Return the seconds until a session expires, or ``None`` if it cannot be extended.

    A guest's session has no idle timeout, because a guest cannot log in again.
    """
    row = tables.get(SessionRow, session)
    if row is None or row.ends_at <= now or is_guest(row.username):
        return None
    return row.ends_at - now


def extend_session(tables: Tables, now: int, session: str, seconds: int) -> None:
    """Make a session expire in ``seconds``, but not beyond its maximum lifetime."""
    row = tables.get(SessionRow, session)
    if row is None or time_left(tables, session, now) is None:
        return
    latest = row.latest or row.ends_at
    ends_at = min(now + seconds, latest)
    tables.put(replace(row, ends_at=ends_at, latest=latest))
    # Lower the cached time of the earliest expiry if this session now ends sooner. A
    # replica that has just started has no cached time, and searches the table instead.
    # Both must delete the session at the same log entry.
    tables.note(SessionRow, min(ends_at, tables.notes.get(SessionRow, 0)))
