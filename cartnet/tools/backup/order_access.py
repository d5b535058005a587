"""Gives a restored shop's orders their later owners, email addresses and private links.

Otherwise a restore would revive a link that was mailed to a stranger, and mail that
stranger again.
"""

from collections.abc import Collection, Iterator
from typing import Any

from msgspec.structs import replace

from cartnet.ops.backups.archive import BackupReader
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import alias_of
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.checkout.private_links import derive_access_key
from cartnet.shop.machines.revocations import Key, RevocationRow, hash_subject
from cartnet.shop.orders import contacts, owners
from cartnet.shop.orders.contacts import StoredContact
from cartnet.shop.orders.kept import KeptOrderRow
from cartnet.shop.orders.rules import by_id
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX


def describe(order: OrderRow) -> str:
    return f"order {order.number or '-'} ({order.order_id})"


def _with_address_of(old: StoredContact, new: StoredContact) -> StoredContact:
    return replace(old, email=new.email, marketing_consent=new.marketing_consent)


def _record_of(order: OrderRow) -> Key:
    return hash_subject("access", order.order_id), order.placed_at or 0


class LaterAccess:
    """The orders of one shard in later data whose owners or links have changed.

    :param records: the keys of that shard's revocations.
    """

    def __init__(
        self, backup: BackupReader, shard: str, records: Collection[Key]
    ) -> None:
        orders = backup.read(OrderRow, shard) if records else ()
        self._orders = [order for order in orders if _record_of(order) in records]
        users = {order.username for order in self._orders}
        # An alias tells an account from an earlier one with the same name.
        self._aliases = {
            account.username: alias_of(account)
            for account in (backup.read(AccountRow, shard) if users else ())
            if account.username in users
        }
        self._made_at = backup.contents.made_at
        self._has_credentials = backup.contents.credentials
        self._links = list(backup.read(KeptOrderRow, shard))

    def apply(
        self,
        tables: Tables,
        records: Collection[Key],
        accounts: Collection[str],
        backed_up_at: int,
    ) -> Iterator[str]:
        """Change a restored shard's orders, and yield a line for each change.

        :param records: the revocations that the restored shard lacks.
        :param accounts: the aliases of the restored accounts on all shards.
        :param backed_up_at: the time of the restored backup.
        """
        for later in self._orders:
            order = by_id(tables, later.order_id)
            if order is None or _record_of(later) not in records:
                continue
            if order.username == GUEST_PREFIX or not _is_same(order, later):
                continue
            if _has_new_link(order, later):
                # The keys in a backup without credentials are no secret.
                key = later.access_key if self._has_credentials else None
                order = _copy_address(tables, order, later, key)
                yield f"replaced the email address and the link of {describe(order)}"
            if order.placed_at is not None and later.username != GUEST_PREFIX:
                yield from self._copy_owner(tables, order, later, accounts)
        if self._made_at >= backed_up_at:
            yield from self._copy_kept_links(tables, accounts)

    def _copy_owner(
        self,
        tables: Tables,
        order: OrderRow,
        later: OrderRow,
        accounts: Collection[str],
    ) -> Iterator[str]:
        owner = later.username
        if owner == order.username:
            tables.put(replace(order, assigned_by=later.assigned_by))
            return
        if not owners.has_account(owner) or self._aliases.get(owner, owner) in accounts:
            owners.transfer(
                tables, replace(order, assigned_by=later.assigned_by), owner
            )
        elif owners.has_account(order.username):
            owners.release(tables, order)  # Its later account is newer than the backup.
        else:
            return
        yield f"changed the owner of {describe(order)}"

    def _copy_kept_links(
        self, tables: Tables, accounts: Collection[str]
    ) -> Iterator[str]:
        """List the orders that accounts have kept since. That gives them no right."""
        for link in self._links:
            order = tables.get(OrderRow, link.order_index)
            if order is None or order.access_key != link.access_key:
                continue
            known = tables.get(KeptOrderRow, (link.alias, link.order_index))
            if link.alias in accounts and known != link:
                tables.put(link)
                yield f"listed {describe(order)} in the account that has its link"


def _has_new_link(order: OrderRow, later: OrderRow) -> bool:
    """Return whether the key has changed, even in a backup without credentials."""
    key = order.access_key
    return later.access_key not in (key, key and derive_access_key(key))


def _is_same(order: OrderRow, later: OrderRow) -> bool:
    """Tell an order from the one that a clone or a snapshot has given the same id."""
    if order.placed_at is None:
        return order.username == later.username
    return order.placed_at == later.placed_at


def _copy_address(
    tables: Tables, order: OrderRow, later: OrderRow, access_key: str | None
) -> OrderRow:
    """Give an order its later email address, which is none after an erasure."""
    old, new = map(contacts.decode_stored, (order.contact, later.contact))
    contact = _with_address_of(old, new)
    changed = replace(
        order,
        contact=contacts.encode(contact),
        found_by=contacts.search_text(contact),
        access_key=access_key,
        lookup_revision=0,
    )
    tables.put(changed)
    return changed


def find_carried_corrections(
    old: BackupReader, new: BackupReader, shard: str, changed: Collection[int]
) -> set[int]:
    """Return the orders whose later corrections a restore repeats in full.

    :param changed: the log indexes of the orders to consider.
    """
    records = {(row.subject, row.created_at) for row in new.read(RevocationRow, shard)}
    later = {
        row.log_index: row
        for row in new.read(OrderRow, shard)
        if row.log_index in changed and _record_of(row) in records
    }
    if not later:
        return set()
    found = set()
    for order in old.read(OrderRow, shard):
        corrected = later.get(order.log_index)
        if corrected is None or order.source != corrected.source:
            continue
        before, after = map(contacts.decode_stored, (order.contact, corrected.contact))
        if _has_new_link(order, corrected) and _with_address_of(before, after) == after:
            found.add(order.log_index)
    # The same correction may have changed a personal text.
    lines = [_read_lines(backup, shard, found) for backup in (old, new)]
    return found - {line[0] for line in lines[0] ^ lines[1]}


def _read_lines(
    backup: BackupReader, shard: str, orders: Collection[int]
) -> set[tuple[Any, ...]]:
    """Return the lines of some orders. Each begins with its order's log index."""
    return {
        tuple(row)
        for part in backup.contents.groups
        if part.name == shard
        for row in backup.table_rows(part, "order_lines")
        if row[0] in orders
    }
