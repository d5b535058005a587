"""Idempotency keys: store a call's outcome for retries to return (guarantee S6).

A key is kept while it is among its user's last ``KEYS_PER_USER_MAX`` keys and is
younger than ``KEY_SECONDS_MAX`` on the replicated clock. Its row holds the call, the
arguments and the outcome: a rejection, an order, or success with no stored result. In
the last case, a retry returns the current cart or inventory.

Passwords are never stored with a key, because ``create_account`` and ``login`` do not
use the table of keys.
"""

from collections.abc import Callable, Collection
from hashlib import sha256
from typing import Final
from zlib import crc32

import msgspec

from cartnet.base.limits import KEY_SECONDS_MAX, KEYS_PER_USER_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.callers import CALLER_KINDS, OPERATOR, CallerId
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.tables import IdempotencyKeyRow

KEYS_EXPIRED_AT_ONCE_MAX: Final = 4_096
"""The most expired idempotency keys that one log entry deletes. Deletion runs at most
once per second of the replicated clock. The remaining expired keys are ignored, and
deleted later.
"""


CONFLICT: Final = CommandRejected(
    "conflict",
    "This key was used before with another call or other arguments; use a new key.",
)

_FINGERPRINT_BYTES: Final = 4

_FINGERPRINTS_PER_ROW: Final = 32
"""The number of key fingerprints (short hashes of idempotency keys) that take about as
much memory as one cached row.
"""

_ENCODER = msgspec.json.Encoder()
_REJECTION = msgspec.json.Decoder(CommandRejected)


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


class StoredOutcome(msgspec.Struct, frozen=True):
    """The outcome stored for an idempotency key.

    Both fields are None if the call succeeded and was not a checkout.

    :ivar order_index: For a checkout, the log index of its ``begin_checkout``.
    """

    order_index: int | None
    refusal: CommandRejected | None


def keyed_call(username: str, command: KeyedCommand) -> KeyedCall | None:
    """Return a command's :class:`KeyedCall`, or None if it has no idempotency key."""
    if command.key is None:
        return None
    encoded = _ENCODER.encode(command.key_arguments()).decode()
    return KeyedCall(
        username, command.key, command.call, encoded, _fingerprint(command.key)
    )


def find_outcome(
    tables: Tables, keyed: KeyedCall, now: int
) -> StoredOutcome | CommandRejected | None:
    """Return an idempotency key's stored outcome, or None if it is new or expired.

    Return a ``conflict`` if the key was used with another call or other arguments.
    """
    summary = tables.keys_used.get(keyed.username)
    # `find` is faster than `in`, which first tries to treat its operand as an integer.
    if summary is not None and summary[1].find(keyed.fingerprint) < 0:
        return None
    key = tables.get(IdempotencyKeyRow, (keyed.username, keyed.key))
    if key is None or now - key.remembered_at >= KEY_SECONDS_MAX:
        return None
    is_same = key.arguments in (keyed.arguments, _hash_arguments(keyed.arguments))
    if key.call != keyed.call or not is_same:
        return CONFLICT
    rejection = None if key.refusal is None else _REJECTION.decode(key.refusal)
    return StoredOutcome(key.order_index, rejection)


def store_outcome(
    tables: Tables,
    index: int,
    now: int,
    keyed: KeyedCall,
    outcome: CommandRejected | int | None,
) -> None:
    """Store a key's outcome: a rejection, an order's log index, or None for success.

    If the user now has more than ``KEYS_PER_USER_MAX`` keys, delete the oldest. Build
    any rejection that can get here with :mod:`cartnet.shop.machines.stored_rejections`.
    """
    last, fingerprints = _key_summary(tables, keyed.username)
    number = last + 1
    new = IdempotencyKeyRow(
        index,
        keyed.username,
        keyed.key,
        number,
        keyed.call,
        keyed.arguments,
        now,
        outcome if isinstance(outcome, int) else None,
        _encode_rejection(outcome) if type(outcome) is CommandRejected else None,
    )
    if fingerprints.find(keyed.fingerprint) >= 0:
        tables.put(new)  # An expired row with the same key may still exist.
    else:
        tables.add(new)
    fingerprints = (fingerprints + keyed.fingerprint)[
        -_FINGERPRINT_BYTES * KEYS_PER_USER_MAX :
    ]
    tables.note(keyed.username, (number, fingerprints), tables.keys_used)
    surplus = number - KEYS_PER_USER_MAX
    if surplus > 0:
        # The search for the oldest key needs no flush if that key is on disk already.
        # This is certain if there are fewer unflushed rows than the user has keys.
        written = tables.dirty_count < KEYS_PER_USER_MAX
        search = tables.select_flushed if written else tables.select
        for old in search(
            IdempotencyKeyRow, "username = ? AND number = ?", keyed.username, surplus
        ):
            # The cached row may have a newer number, if its key has been reused.
            if old.number == surplus:
                tables.remove(old)
    elif number % _FINGERPRINTS_PER_ROW == 0:
        tables.extra_size += 1


def staff_key_owner(tables: Tables, now: int, command: KeyedCommand, by: str) -> str:
    """Return the name under which a staff command's idempotency key is stored.

    Releases before 0.9.0 did not know the caller's kind. While they could write to the
    same database, the key was therefore stored under the bare name.
    """
    has_kinds = old_rules.CALLER_KINDS.is_available(group.writers_version(tables))
    own = CallerId(by, command.by_kind if has_kinds else None)
    others = [CallerId(by)] if own.kind else [CallerId(by, k) for k in CALLER_KINDS]
    for other in others if by != OPERATOR else ():
        keyed = keyed_call(f"staff:{other}", command)
        if keyed is not None and find_outcome(tables, keyed, now) is not None:
            return keyed.username
    return f"staff:{own}"  # No username can contain a colon.


def apply_staff_command(
    tables: Tables,
    index: int,
    now: int,
    command: KeyedCommand,
    by: str | None,
    apply: Callable[[], CommandRejected | None],
) -> CommandRejected | None:
    """Call ``apply``, unless the command's idempotency key has a stored outcome.

    :param by: The staff member who owns the key.
    :return: The rejection, or None for success.
    """
    keyed = keyed_call(staff_key_owner(tables, now, command, str(by)), command)
    if keyed is None:
        return apply()
    stored = find_outcome(tables, keyed, now)
    if stored is not None:
        return stored if isinstance(stored, CommandRejected) else stored.refusal
    rejection = apply()
    # The outcome `unavailable` is not final, so the client may retry with the same key.
    if rejection is None or rejection.code != "unavailable":
        store_outcome(tables, index, now, keyed, rejection)
    return rejection


def store_checkout_rejection(
    tables: Tables,
    username: str,
    key: str,
    order_index: int,
    rejection: CommandRejected,
) -> None:
    """Replace the order stored for a checkout's idempotency key with its rejection."""
    found = tables.get(IdempotencyKeyRow, (username, key))
    if found is not None and found.order_index == order_index:
        undone = msgspec.structs.replace(
            found, order_index=None, refusal=_encode_rejection(rejection)
        )
        tables.put(undone)


def delete_expired(tables: Tables, now: int) -> None:
    """Delete one batch of expired keys. Lookups ignore expired keys in any case."""
    if now < tables.notes.get(IdempotencyKeyRow, 0):
        return
    # Log time grows with the log index, so this order puts the oldest first.
    oldest = "TRUE ORDER BY log_index LIMIT ?"
    for key in tables.select(IdempotencyKeyRow, oldest, KEYS_EXPIRED_AT_ONCE_MAX):
        if now - key.remembered_at < KEY_SECONDS_MAX:
            break
        if _key_summary(tables, key.username)[0] == key.number:
            # That was the user's last key, so the numbering restarts.
            tables.note(key.username, (0, b""), tables.keys_used)
        tables.remove(key)
    left = tables.select(IdempotencyKeyRow, oldest, 1)
    # Skip the search until the oldest remaining key expires.
    first = left[0].remembered_at if left else now
    tables.note(IdempotencyKeyRow, first + KEY_SECONDS_MAX)


def delete_for_user(tables: Tables, username: str) -> None:
    """Delete all idempotency keys of a deleted account."""
    for key in tables.select(IdempotencyKeyRow, "username = ?", username):
        tables.remove(key)
    # Restart the numbering for a later account with the same name.
    tables.note(username, (0, b""), tables.keys_used)


def staff_keys_about(
    tables: Tables, order_ids: Collection[str]
) -> list[IdempotencyKeyRow]:
    """Return the staff's keys whose first argument is the id of one of some orders."""
    starts = tuple(f'["{order_id}"' for order_id in order_ids)
    of_staff = "username > 'staff:' AND username < 'staff;' ORDER BY username, key"
    keys = tables.select(IdempotencyKeyRow, of_staff)
    return [key for key in keys if key.arguments.startswith(starts)]


def erase_arguments(tables: Tables, key: IdempotencyKeyRow) -> None:
    """Replace a key's arguments with their hash, which still identifies a retry."""
    tables.put(msgspec.structs.replace(key, arguments=_hash_arguments(key.arguments)))


def _hash_arguments(arguments: str) -> str:
    return sha256(arguments.encode()).hexdigest()


def read_ahead(tables: Tables, username: str) -> int:
    """Cache the short hashes of a user's idempotency keys, and return their count."""
    return len(_key_summary(tables, username)[1]) // _FINGERPRINT_BYTES


def cache_no_keys(tables: Tables, username: str) -> None:
    """Cache the fact that a new user has no idempotency keys."""
    tables.note(username, (0, b""), tables.keys_used)
    tables.extra_size += 1


def _key_summary(tables: Tables, username: str) -> tuple[int, bytes]:
    """Summarise a user's idempotency keys: the last sequence number, and all hashes.

    The number is 0 if there are no keys. The short hashes (fingerprints) are
    concatenated, oldest first, and may include deleted keys. At a few bytes per key,
    they identify almost every new key as new without a query.
    """
    summary = tables.keys_used.get(username)
    if summary is None:
        # This query needs no flush. Every change to a user's keys fills this cache
        # first, so a user who is not cached has no unflushed keys.
        tables.cursor.execute(
            "SELECT number, key FROM remembered_keys WHERE username = ?"
            " ORDER BY number",
            (username,),
        )
        rows = tables.cursor.fetchall()
        fingerprints = b"".join([_fingerprint(key) for _, key in rows])
        summary = (rows[-1][0] if rows else 0, fingerprints)
        tables.note(username, summary, tables.keys_used)
        tables.extra_size += 1 + len(rows) // _FINGERPRINTS_PER_ROW
    return summary


def _fingerprint(key: str) -> bytes:
    return crc32(key.encode()).to_bytes(_FINGERPRINT_BYTES)


def cache_key_numbers(
    tables: Tables, username: str, key: str | None, last: int, number: int | None
) -> None:
    """Cache the sequence numbers of idempotency keys that the caller has already read.

    :param last: The highest sequence number among the user's keys.
    :param number: The sequence number of ``key``, or None if it is not stored.
    """
    fingerprints = b"" if key is None or number is None else _fingerprint(key)
    tables.note(username, (last, fingerprints), tables.keys_used)


def _encode_rejection(rejection: CommandRejected) -> str:
    return _ENCODER.encode(rejection).decode()
