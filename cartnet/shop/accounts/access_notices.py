"""Queues a notice for the owner when a command changes who can manage the shop.

Each context manager compares the tables before and after the command, so a command that
is rejected or repeated queues nothing. A revocation is also recorded for restores.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.tables import AccountRow, ApiTokenRow, StaffMemberRow
from cartnet.shop.machines import owner_notices, revocations
from cartnet.shop.sessions.users import OPERATOR, with_implied_rights


@contextmanager
def watch_password(tables: Tables, index: int, now: int, change: str) -> Iterator[None]:
    """Report a new password of the operator, but not the first one."""
    old = tables.get(AccountRow, OPERATOR)
    yield
    if old is not None and old != tables.get(AccountRow, OPERATOR):
        owner_notices.queue(tables, now, "password", str(index), {"change": change})
        revocations.record(tables, "login", OPERATOR, old.created_at, now)


@contextmanager
def watch_staff(tables: Tables, index: int, now: int, user: str) -> Iterator[None]:
    """Report a change to a user's staff rights."""
    old = tables.get(StaffMemberRow, user)
    yield
    if old != (new := tables.get(StaffMemberRow, user)):
        owner_notices.queue(tables, now, "staff", str(index), _details(user, old, new))
        kept = with_implied_rights(new.rights.split() if new else ())
        if old and set(old.rights.split()) - kept:
            revocations.record(tables, "staff", user, old.created_at, now)


@contextmanager
def watch_token(tables: Tables, index: int, now: int, name: str) -> Iterator[None]:
    """Report the creation or revocation of the API token with a name."""

    def find() -> ApiTokenRow | None:
        rows = tables.select(ApiTokenRow, "name = ? AND ends_at > ?", name, now)
        return rows[0] if rows else None

    old = find()
    yield
    if old != (new := find()):
        title = next((row.title for row in (old, new) if row), None)
        details = _details(title or name, old, new)
        owner_notices.queue(tables, now, "token", str(index), details)
        if old and not new:
            revocations.record(tables, "token", old.session, old.created_at, now)


def _details(
    name: str,
    old: StaffMemberRow | ApiTokenRow | None,
    new: StaffMemberRow | ApiTokenRow | None,
) -> dict[str, str]:
    rows = {"old": old, "new": new}
    return {"name": name} | {key: row.rights for key, row in rows.items() if row}
