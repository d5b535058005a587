"""A shard's queue of changes to passwords, email addresses and second factors.

The owner is told when the login of a staff member changes. Only the inventory knows who
is staff, so a shard queues the changes of every account, in the command that makes
them. :mod:`cartnet.shop.notifications.notice_job` mails those of staff, and drops the
others.
"""

from typing import Literal

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import RemoveLoginChanges
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.machines import old_rules, revocations
from cartnet.shop.sessions.users import is_guest

Change = Literal[
    "password_changed",
    "password_reset",
    "email_changed",
    "email_removed",
    "factor_enabled",
    "factor_disabled",
    "factor_removed",
]


@stored(
    "login_changes",
    "username",
    "log_index",
    indexes=("login_changes_in_order ON login_changes (log_index)",),
)
class LoginChangeRow(msgspec.Struct, frozen=True, gc=False):
    """A change of an account's login that has been neither mailed nor dropped yet.

    :ivar created_at: The account's creation time, to which staff rights are tied.
    :ivar change: A :data:`Change`.
    :ivar at: The wall-clock time of the change.
    """

    username: str
    log_index: int
    created_at: int
    change: str
    at: int


def _has_queue(tables: Tables, username: str) -> bool:
    """Return whether the changes of a user are queued. A guest has no login."""
    return not is_guest(username) and old_rules.LOGIN_CHANGES.is_available(
        group.version(tables)
    )


def queue(tables: Tables, index: int, now: int, username: str, change: Change) -> None:
    """Queue a change that the command at a log index has made, and record it."""
    if _has_queue(tables, username) and (account := tables.get(AccountRow, username)):
        at = group.to_wall_time(tables, now)
        tables.put(LoginChangeRow(username, index, account.created_at, change, at))
        revocations.record(tables, "login", username, account.created_at, now)


def oldest(tables: Tables, limit: int) -> list[LoginChangeRow]:
    return tables.select(LoginChangeRow, "TRUE ORDER BY log_index LIMIT ?", limit)


def remove(tables: Tables, index: int, now: int, command: RemoveLoginChanges) -> None:
    for key in command.changes:
        if (row := tables.get(LoginChangeRow, key)) is not None:
            tables.remove(row)


def erase(tables: Tables, username: str) -> None:
    """Remove the waiting changes of an account that is being deleted."""
    if _has_queue(tables, username):
        for row in tables.select(LoginChangeRow, "username = ?", username):
            tables.remove(row)
