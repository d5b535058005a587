"""The row locks that a command can declare for PostgreSQL.

On replicas, the log applies one command at a time, so nothing is locked. On PostgreSQL,
commands run in concurrent transactions. Each command therefore lists the rows that it
may change in its class attribute ``locks``, and :mod:`cartnet.postgres.locks` locks
them before the command is applied.
"""

from __future__ import annotations

from enum import IntEnum, auto


class Lock(IntEnum):
    """A set of rows to lock. To prevent deadlocks, list them in the order given here.

    The lock on an account protects all of that user's data, including cart and orders.
    """

    NAMED_ACCOUNT = auto()
    """The account in the command's ``username``."""

    GUEST_ACCOUNT = auto()
    """The account of the command's ``guest_session``, if it has one."""

    SESSION_ACCOUNT = auto()
    """The account of the command's ``session``."""

    OPERATOR_ACCOUNT = auto()
    """The operator's account, which also protects the lists of staff and API tokens."""

    API_TOKEN = auto()
    """The API token in the command's ``session``, which protects that client's keys."""

    ORDER = auto()
    """The order in the command's ``order``, and before it the customer's account."""

    ITEM = auto()
    """The item in the command's ``item``."""

    ALL_ITEMS = auto()

    SUBSCRIBER = auto()
    """The order feed subscriber in the command's ``name``."""

    ALL_SUBSCRIBERS = auto()

    CURRENCY = auto()
    """The recorded currency."""
