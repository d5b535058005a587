"""Remembers for a while which orders came from the same client address.

The limit on mails about unpaid orders needs this. The address itself is never stored,
only a hash so short that tens of thousands of addresses share it.
"""

from hashlib import sha256
from typing import Final

from msgspec.structs import replace

from cartnet.replication.cluster.address import client_network, is_loopback
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import OrderClientRow
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.tables import HoldRow

_KEPT_SECONDS: Final = 31 * 24 * 3600

_EXPIRED_AT_ONCE_MAX: Final = 256


def hash_address(address: str) -> int | None:
    """Return a 16-bit hash of a client's network, or None for this machine."""
    network = client_network(address)
    if not network or is_loopback(network):
        return None
    return int.from_bytes(sha256(network.encode()).digest()[:2])


def remember(tables: Tables, order_index: int, now: int, client: int) -> None:
    tables.add(OrderClientRow(order_index, client, now + _KEPT_SECONDS))


def find(tables: Tables, order_index: int | None) -> OrderClientRow | None:
    if order_index is None or not _has_table(tables):
        return None
    return tables.get(OrderClientRow, order_index)


def forget(tables: Tables, order_index: int) -> None:
    if (row := find(tables, order_index)) is not None:
        tables.remove(row)


def delete_expired(tables: Tables, now: int) -> None:
    """Delete one batch of expired hashes.

    An order that still awaits payment keeps its hash, because its deadline will cause
    another mail.
    """
    if now < tables.notes.get(OrderClientRow, 0) or not _has_table(tables):
        return
    expired = "expires_at <= ? ORDER BY expires_at, log_index LIMIT ?"
    rows = tables.select(OrderClientRow, expired, now, _EXPIRED_AT_ONCE_MAX)
    tables.load(HoldRow, [row.log_index for row in rows])
    for row in rows:
        if tables.get(HoldRow, row.log_index) is None:
            tables.remove(row)
        else:
            tables.put(replace(row, expires_at=now + _KEPT_SECONDS))
    # Skip the search until the oldest remaining hash expires.
    left = tables.select(OrderClientRow, "TRUE ORDER BY expires_at LIMIT 1")
    tables.note(OrderClientRow, left[0].expires_at if left else now + _KEPT_SECONDS)


def _has_table(tables: Tables) -> bool:
    return old_rules.CLIENT_MAIL_LIMIT.is_available(group.version(tables))
