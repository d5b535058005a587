"""Answers once per key: what a user's call under an idempotency key came to (S6).

A key is remembered while it is among its user's last ``KEYS_PER_USER_MAX`` and younger
than ``KEY_SECONDS_MAX`` by log time. Remembered are the call, its arguments and the
outcome: a refusal, an order, or plain success, which is answered with the cart (or the
inventory) as it is now. No password is ever among the arguments: ``create_account`` and
``login`` are not remembered here.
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
"""So many fingerprints take about as much memory as one object."""

_ENCODER = msgspec.json.Encoder()
_REFUSAL = msgspec.json.Decoder(Refusal)


class KeyedCall(msgspec.Struct, frozen=True, gc=False):
    """A call that its user gave a key.

    :ivar arguments: canonical JSON, so that equal arguments are equal texts.
    :ivar fingerprint: of the key; few others have the same.
    """

    username: str
    key: str
    call: str
    arguments: str
    fingerprint: bytes


class Remembered(msgspec.Struct, frozen=True):
    """A key's outcome: at most one of the two is there, neither for plain success.

    :ivar order_index: the log index of the checkout's ``begin_checkout``.
    """

    order_index: int | None
    refusal: Refusal | None


def keyed_call(username: str, command: KeyedCommand) -> KeyedCall | None:
    """Return the call that a user's command stands for; ``None`` without a key."""
    if command.key is None:
        return None
    encoded = _ENCODER.encode(command.arguments()).decode()
    return KeyedCall(
        username, command.key, command.call, encoded, _fingerprint(command.key)
    )


def recall(tables: Tables, keyed: KeyedCall, now: int) -> Remembered | Refusal | None:
    """Return what the key's call came to; ``None`` where the key is new (or forgotten).

    A key that was used with another call or other arguments is a ``conflict``.
    """
    used = tables.keys_used.get(keyed.username)
    # Not `in`, which first takes it for a number, at the cost of an exception.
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
    """Remember what the key's call came to: a refusal, an order's index, or success.

    Beyond ``KEYS_PER_USER_MAX`` the user's oldest key is forgotten.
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
        tables.put(new)  # An older one may have lapsed unnoticed.
    else:
        tables.add(new)
    prints = (prints + keyed.fingerprint)[-_PRINT_BYTES * KEYS_PER_USER_MAX :]
    tables.note(keyed.username, (number, prints), tables.keys_used)
    surplus = number - KEYS_PER_USER_MAX
    if surplus > 0:
        # As long as fewer objects are unwritten than a user has keys, it is written.
        written = tables.unwritten < KEYS_PER_USER_MAX
        search = tables.search if written else tables.select
        for old in search(Key, "username = ? AND number = ?", keyed.username, surplus):
            # What is found may have another number in memory: its key was used anew.
            if old.number == surplus:
                tables.remove(old)
    elif number % _PRINTS_PER_OBJECT == 0:
        tables.held += 1


def refuse(
    tables: Tables, username: str, key: str, order_index: int, refusal: Refusal
) -> None:
    """Let the key of a checkout that was undone answer with its refusal from now on."""
    found = tables.get(Key, (username, key))
    if found is not None and found.order_index == order_index:
        undone = msgspec.structs.replace(
            found, order_index=None, refusal=_encoded(refusal)
        )
        tables.put(undone)


def forget_lapsed(tables: Tables, now: int) -> None:
    """Drop keys that are too old, some at a time: an old one is not recalled anyway."""
    if now < tables.notes.get(Key, 0):
        return
    # Log time grows with the index, so the oldest come first.
    oldest = "TRUE ORDER BY log_index LIMIT ?"
    for key in tables.select(Key, oldest, KEYS_FORGOTTEN_AT_ONCE_MAX):
        if now - key.remembered_at < KEY_SECONDS_MAX:
            break
        if _used(tables, key.username)[0] == key.number:
            tables.note(key.username, (0, b""), tables.keys_used)  # They begin anew.
        tables.remove(key)
    left = tables.select(Key, oldest, 1)
    # None lapses before that: those to come are younger.
    first = left[0].remembered_at if left else now
    tables.note(Key, first + KEY_SECONDS_MAX)


def forget_user(tables: Tables, username: str) -> None:
    """Drop all of a user's keys: there is no such user any more."""
    for key in tables.select(Key, "username = ?", username):
        tables.remove(key)
    # Whoever is called that next begins anew.
    tables.note(username, (0, b""), tables.keys_used)


def read_ahead(tables: Tables, username: str) -> int:
    """Have in memory what a user's next key needs; say how many keys that tells of."""
    return len(_used(tables, username)[1]) // _PRINT_BYTES


def _used(tables: Tables, username: str) -> tuple[int, bytes]:
    """Return the number of a user's last key, 0 without any, and the fingerprints of
    all, oldest first; those of some forgotten keys may be among them.

    So a few bytes a key tell of nearly every new key that it is new.
    """
    used = tables.keys_used.get(username)
    if used is None:
        # Whoever changes the user's keys asks for this first: they are as written.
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
    """Take the numbers of a user's last key, and of one of them, from who has them."""
    prints = b"" if key is None or number is None else _fingerprint(key)
    tables.note(username, (last, prints), tables.keys_used)


def _encoded(refusal: Refusal) -> str:
    return _ENCODER.encode(refusal).decode()
