"""Records the revocations and erasures that a restore must not undo.

A missing row proves nothing, because the data that lacks it may be older than the
backup, or a clone's. So ``cartnet restore`` carries over only what is recorded here.
"""

from hashlib import sha256
from typing import Literal

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules

Kind = Literal[
    "token",
    "webhook",
    "staff",
    "login",
    "account",
    "order",
    "access",
    "unsubscribe",
    "consent",
]
"""The kinds of subject. ``login`` is a changed password, email address or second
factor, ``staff`` is a loss of rights, ``access`` is an order's new owner or private
link, and ``consent`` is an order's marketing consent that an unsubscribe has voided.
The others were removed or erased.
"""

Key = tuple[str, int]


@stored("revocations", "subject", "created_at")
class RevocationRow(msgspec.Struct, frozen=True, gc=False):
    """The latest revocation or erasure of one subject.

    :ivar subject: A hash of its kind and its name, so that no erased name is kept.
    :ivar created_at: Its creation time, which tells it from others with that name.
    :ivar at: The wall-clock time. It rises with each change, even within a second.
    """

    subject: str
    created_at: int
    at: int


def hash_subject(kind: Kind, name: str) -> str:
    return sha256(f"{kind} {name}".encode()).hexdigest()[:32]


def record(tables: Tables, kind: Kind, name: str, created_at: int, now: int) -> None:
    """Record a revocation or an erasure, at a time on the replicated clock."""
    if old_rules.RECORDED_REVOCATIONS.is_available(group.version(tables)):
        key, at = (
            (hash_subject(kind, name), created_at),
            group.to_wall_time(tables, now),
        )
        earlier = tables.get(RevocationRow, key)
        tables.put(RevocationRow(*key, max(at, earlier.at + 1) if earlier else at))


def checksum(tables: Tables) -> int:
    """Return a number that changes with every revocation or erasure."""
    tables.cursor.execute("SELECT COALESCE(SUM(at), 0) FROM revocations")
    return int(tables.cursor.fetchone()[0])
