"""Idempotency keys: store the outcome of a call, so that a retry can return it (S6).

A key is kept while it is among its user's last ``KEYS_PER_USER_MAX`` keys and is
younger than ``KEY_SECONDS_MAX`` in log time. Its row holds the call, the arguments and
the outcome: a rejection, an order, or plain success. After plain success, a retry
returns the current cart or inventory.

Passwords never reach this table, because ``create_account`` and ``login`` do not use
it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final
from zlib import crc32

import msgspec

from cartnet.base.limits import (
    KEY_SECONDS_MAX,
    KEYS_FORGOTTEN_AT_ONCE_MAX,
    KEYS_PER_USER_MAX,
)
from cartnet.shop.machines.results import Refusal
from cartnet.shop.machines.state import Key

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import KeyedCommand

CONFLICT: Final = Refusal(
    "conflict",
    "This key was used before with another call or other arguments; use a new key.",
)

_PRINT_BYTES: Final = 4

_PRINTS_PER_OBJECT: Final = 32
"""The number of fingerprints that take about as much memory as one cached row."""

_ENCODER = msgspec.json.Encoder()
_REFUSAL = msgspec.json.Decoder(Refusal)


class KeyedCall(msgspec.Struct, frozen=True, gc=False):
    """A call that was sent with an idempotency key.

    :ivar arguments: Canonical JSON, so that equal arguments compare equal as strings.
    :ivar fingerprint: A short hash of the key.
    """

    username: str
    key: str
    call: str
    arguments: str
    fingerprint: bytes


class Remembered(msgspec.Struct, frozen=True):
    """The outcome stored for a key. Both fields are None after plain success.

    :ivar order_index: For a checkout, the log index of its ``begin_checkout``.
    """

    order_index: int | None
    refusal: Refusal | None


def keyed_call(username: str, command: KeyedCommand) -> KeyedCall | None:
    """Describe a user's command as a keyed call, or return None if it has no key."""
    if command.key is None:
        return None
    encoded = _ENCODER.encode(command.arguments()).decode()
    return KeyedCall(
        username, command.key, command.call, encoded, _fingerprint(command.key)
    )


def recall(tables: Tables, keyed: KeyedCall, now: int) -> Remembered | Refusal | None:
    """Return the outcome stored for a key, or None if the key is new or has expired.

    Return a ``conflict`` if the key was used with another call or other arguments.
    """
    used = tables.keys_used.get(keyed.username)
    # `find` is faster than `in`, which first tries to treat its operand as an integer.
    if used is not None and used[1].find(keyed.fingerprint) < 0:
        return None
    key = tables.get(Key, (keyed.username, keyed.key))
    if key is None or now - key.remembered_at >= KEY_SECONDS_MAX:
        return None
    if key.call != keyed.call or key.arguments != keyed.arguments:
        return CONFLICT
    refusal = None if key.refusal is None else _REFUSAL.decode(key.refusal)
    return Remembered(key.order_index, refusal)


def remember(
    tables: Tables,
    index: int,
    now: int,
    keyed: KeyedCall,
    outcome: Refusal | int | None,
) -> None:
    """Store a key's outcome: a rejection, an order's log index, or None for success.

    If the user now has more than ``KEYS_PER_USER_MAX`` keys, delete the oldest.
    """
    last, prints = _used(tables, keyed.username)
    number = last + 1
    new = Key(
        index,
        keyed.username,
        keyed.key,
        number,
        keyed.call,
        keyed.arguments,
        now,
        outcome if isinstance(outcome, int) else None,
        _encoded(outcome) if type(outcome) is Refusal else None,
    )
    if prints.find(keyed.fingerprint) >= 0:
        tables.put(new)  # An expired row with the same key may still exist.
    else:
        tables.add(new)
    prints = (prints + keyed.fingerprint)[-_PRINT_BYTES * KEYS_PER_USER_MAX :]
    tables.note(keyed.username, (number, prints), tables.keys_used)
    surplus = number - KEYS_PER_USER_MAX
    if surplus > 0:
        # If fewer rows are unflushed than a user has keys, the oldest key is on disk
        # already, and the search needs no flush.
        written = tables.unwritten < KEYS_PER_USER_MAX
        search = tables.search if written else tables.select
        for old in search(Key, "username = ? AND number = ?", keyed.username, surplus):
            # The cached row may have a newer number, if its key has been reused.
            if old.number == surplus:
                tables.remove(old)
    elif number % _PRINTS_PER_OBJECT == 0:
        tables.held += 1


def refuse(
    tables: Tables, username: str, key: str, order_index: int, refusal: Refusal
) -> None:
    """Replace the pending order stored for a checkout's key with a rejection."""
    found = tables.get(Key, (username, key))
    if found is not None and found.order_index == order_index:
        undone = msgspec.structs.replace(
            found, order_index=None, refusal=_encoded(refusal)
        )
        tables.put(undone)


def forget_lapsed(tables: Tables, now: int) -> None:
    """Delete one batch of expired keys. Lookups ignore expired keys in any case."""
    if now < tables.notes.get(Key, 0):
        return
    # Log time grows with the log index, so this order puts the oldest first.
    oldest = "TRUE ORDER BY log_index LIMIT ?"
    for key in tables.select(Key, oldest, KEYS_FORGOTTEN_AT_ONCE_MAX):
        if now - key.remembered_at < KEY_SECONDS_MAX:
            break
        if _used(tables, key.username)[0] == key.number:
            # That was the user's last key, so the numbering restarts.
            tables.note(key.username, (0, b""), tables.keys_used)
        tables.remove(key)
    left = tables.select(Key, oldest, 1)
    # Skip the search until the oldest remaining key expires.
    first = left[0].remembered_at if left else now
    tables.note(Key, first + KEY_SECONDS_MAX)


def forget_user(tables: Tables, username: str) -> None:
    """Delete all keys of a deleted account."""
    for key in tables.select(Key, "username = ?", username):
        tables.remove(key)
    # Restart the numbering for a later account with the same name.
    tables.note(username, (0, b""), tables.keys_used)


def read_ahead(tables: Tables, username: str) -> int:
    """Load the fingerprints of a user's keys into memory, and return their count."""
    return len(_used(tables, username)[1]) // _PRINT_BYTES


def _used(tables: Tables, username: str) -> tuple[int, bytes]:
    """Return a user's highest key number (0 if none) and all key fingerprints.

    The fingerprints are concatenated, oldest first, and may include deleted keys. At a
    few bytes per key, they identify almost every new key as new without a query.
    """
    used = tables.keys_used.get(username)
    if used is None:
        # No flush is needed: every change to a user's keys fills this cache first.
        tables.cursor.execute(
            "SELECT number, key FROM remembered_keys WHERE username = ?"
            " ORDER BY number",
            (username,),
        )
        rows = tables.cursor.fetchall()
        prints = b"".join([_fingerprint(key) for _, key in rows])
        used = (rows[-1][0] if rows else 0, prints)
        tables.note(username, used, tables.keys_used)
        tables.held += 1 + len(rows) // _PRINTS_PER_OBJECT
    return used


def _fingerprint(key: str) -> bytes:
    return crc32(key.encode()).to_bytes(_PRINT_BYTES)


def know(
    tables: Tables, username: str, key: str | None, last: int, number: int | None
) -> None:
    """Cache key numbers that the caller has already read from the database.

    :param last: The user's highest key number.
    :param number: The number of ``key``, or None if it is not stored.
    """
    prints = b"" if key is None or number is None else _fingerprint(key)
    tables.note(username, (last, prints), tables.keys_used)


def _encoded(refusal: Refusal) -> str:
    return _ENCODER.encode(refusal).decode()
