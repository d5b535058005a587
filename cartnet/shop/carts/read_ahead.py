"""Preloads carts and their users' idempotency keys into a shard's row cache.

This is done for recent sessions when a replica starts, and for new guests before format
version 11. A cache miss costs a database transaction, and delays all later log entries.
"""

from functools import partial
from typing import Final

from cartnet.base.dbapi import Cursor
from cartnet.base.limits import OBJECTS_CACHED_MAX
from cartnet.replication.objects.machine import ReadAhead
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts import rules as carts
from cartnet.shop.machines import idempotency
from cartnet.shop.sessions.tables import SessionRow

SESSIONS_READ_AHEAD_MAX: Final = 20_000
"""The number of recent sessions that are preloaded, with their carts, at start-up."""

ROWS_READ_AHEAD_MAX: Final = 512
"""The approximate number of rows that are preloaded into the cache per Raft tick, while
the database's writer thread is idle.
"""


def plan(cursor: Cursor) -> ReadAhead | None:
    """Return a function that loads the newest sessions, or None if there are none."""
    cursor.execute(
        "SELECT session FROM sessions ORDER BY ends_at DESC LIMIT ?",
        (SESSIONS_READ_AHEAD_MAX,),
    )
    sessions = [session for (session,) in reversed(cursor.fetchall())]
    return partial(_load_batch, sessions) if sessions else None


def load_user(tables: Tables, username: str) -> int:
    """Load a user's cart and idempotency keys into the cache.

    Return the number of rows that were loaded.
    """
    cart = carts.find(tables, username)
    return 1 + len(cart.lines) + idempotency.read_ahead(tables, username)


def _load_batch(sessions: list[str], tables: Tables) -> bool:
    """Pop some sessions off the list, and load their carts and idempotency keys.

    Return whether to continue with another batch.
    """
    rows = 0
    while sessions and rows < ROWS_READ_AHEAD_MAX:
        rows += 1
        if (session := tables.get(SessionRow, sessions.pop())) is not None:
            rows += load_user(tables, session.username)
    # Leave half the cache for live traffic.
    return bool(sessions) and tables.extra_size <= OBJECTS_CACHED_MAX // 2
