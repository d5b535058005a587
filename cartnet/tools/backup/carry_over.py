"""Repeats a shop's later revocations, erasures and unsubscribes in a restored copy.

Only a record counts, never a missing row: see :mod:`cartnet.shop.machines.revocations`.
The records are copied too, so that a further restore finds them.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.base.escapes import one_line
from cartnet.ops.backups.archive import BackupReader, open_backup
from cartnet.ops.backups.format import GroupPart
from cartnet.replication.objects import group as groups
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.accounts import other_shards
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.accounts.tables import AccountRow, ApiTokenRow, StaffMemberRow
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.accounts.totp.tables import FactorRow, OneTimeCodeRow
from cartnet.shop.customers import deletion, guest_data, released_names
from cartnet.shop.machines import daily_notices
from cartnet.shop.machines.revocations import Key, Kind, RevocationRow, hash_subject
from cartnet.shop.orders import contacts, kept
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX, with_implied_rights
from cartnet.shop.unsubscribes.tables import UnsubscribeRow
from cartnet.shop.webhooks.tables import WebhookRow
from cartnet.tools.backup.order_access import LaterAccess, describe
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy

_KINDS: Final = {
    LAYOUTS[kind].table.name: kind
    for kind in (
        GroupRow,
        RevocationRow,
        AccountRow,
        FactorRow,
        OneTimeCodeRow,
        StaffMemberRow,
        UnsubscribeRow,
    )
}
"""The types of the rows that are read from the later data, by table."""


class LaterGroup:
    """One group's records in later data, and the rows that they refer to.

    :ivar accounts: the accounts whose logins have changed, by username.
    :ivar access: the later owners and links of its orders, if it is a shard.
    """

    def __init__(self, backup: BackupReader, part: GroupPart) -> None:
        self.name = part.name
        self.has_credentials = backup.contents.credentials
        self._rows: dict[type, list[Any]] = defaultdict(list)
        for table, rows in backup.rows(part):
            if kind := _KINDS.get(table):
                self._rows[kind] += [kind(*row) for row in rows]
        subjects = {row.subject for row in self.rows(RevocationRow)}
        self.accounts: dict[str, AccountRow] = {
            row.username: row
            for row in self._rows.pop(AccountRow, [])
            if hash_subject("login", row.username) in subjects
        }
        records = {(row.subject, row.created_at) for row in self.rows(RevocationRow)}
        is_shard = part.kind == "shard"
        self.access = LaterAccess(backup, part.name, records) if is_shard else None

    def rows[S: msgspec.Struct](self, kind: type[S]) -> list[S]:
        return self._rows[kind]


def read_later_groups(path: Path) -> list[LaterGroup]:
    """Read the records in a backup. A rehearsal's were only made for practice.

    :raises ToolError: if the file is damaged.
    """
    with open_backup(path) as backup:
        parts = [part for part in backup.contents.groups if part.kind != "balancer"]
        later = [LaterGroup(backup, part) for part in parts]
    is_rehearsal = any(row.rehearsal for each in later for row in each.rows(GroupRow))
    return [] if is_rehearsal else later


def carry_over(shop: ShopCopy, later: Iterable[LaterGroup], made_at: int) -> list[str]:
    """Apply the records that a shop lacks, and return lines that list the changes.

    Call this before the restore is recorded and the pending orders are finished.

    :param made_at: the time of the restored backup, at which orders count as open.
    """
    inventory = shop.inventory.objects.get(GroupRow, 1)
    assert inventory is not None, "every group has this row from the start"
    changes: list[str] = []
    done: list[_CarryOver] = []
    accounts = {
        other_shards.alias_of(account)
        for shard in shop.shards
        for account in shard.objects.select(AccountRow, "username NOT LIKE '~%'")
    }
    for source in sorted(later, key=lambda each: not each.has_credentials):
        if copy := shop.groups.get(source.name):
            step = _CarryOver(shop, copy, source, inventory.restored_at, made_at)
            changes += step.run(accounts)
            done.append(step)
    # Accounts come last, because they may have orders to erase on any shard.
    for step in done:
        changes += step.delete_accounts()
    warnings = [warning for step in done for warning in step.warnings]
    if not changes:
        return list(dict.fromkeys(warnings))
    return [
        "These later changes were carried over. If one of them was an accident, restore"
        " again with --no-carry-over:",
        *(f"  {one_line(each)}" for each in changes),
        *dict.fromkeys(warnings),
    ]


def _has_orders(copy: GroupCopy, username: str) -> bool:
    return bool(copy.objects.select(OrderRow, "username = ? LIMIT 1", username))


class _CarryOver:
    """Applies one group's later records. Its steps yield a line for each change.

    :param since: the time of the restore that the backup descends from. That restore
        may have left earlier records out on purpose.
    """

    def __init__(
        self,
        shop: ShopCopy,
        copy: GroupCopy,
        later: LaterGroup,
        since: int,
        made_at: int,
    ) -> None:
        self.warnings: list[str] = []
        self._inventory, self._shards, self._copy = shop.inventory, shop.shards, copy
        self._tables, self._later = copy.objects, later
        self._since, self._made_at = since, made_at
        self._deleted_names: list[str] = []
        self._records: dict[Key, RevocationRow] = {}
        for row in later.rows(RevocationRow):
            key = row.subject, row.created_at
            known = self._tables.get(RevocationRow, key)
            if row.at >= since and (known is None or known.at < row.at):
                self._records[key] = row

    def run(self, accounts: Collection[str]) -> Iterator[str]:
        """Apply all records, but leave the deletions to :meth:`delete_accounts`.

        :param accounts: the aliases of the restored accounts on all shards.
        """
        if (access := self._later.access) is not None:
            yield from access.apply(
                self._tables, self._records, accounts, self._made_at
            )
        if self._copy is self._inventory:
            yield from self._revoke_tokens()
            yield from self._reduce_staff()
            yield from self._repeat_unsubscribes()
        elif self._records:
            with steps.set_aside(self._tables):
                yield from self._erase_orders()
            yield from self._remove_consents()
        if self._records:
            for account in self._tables.select(AccountRow, "TRUE ORDER BY username"):
                if self._has_record("account", account.username, account.created_at):
                    self._deleted_names.append(account.username)
                elif self._has_record("login", account.username, account.created_at):
                    yield from self._change_login(account)
        for record in self._records.values():
            self._tables.put(record)
        self._tables.flush()

    def delete_accounts(self) -> Iterator[str]:
        """Repeat the accounts' deletions, once all shards have erased their orders."""
        for name in self._deleted_names:
            if account := self._tables.get(AccountRow, name):
                yield from self._delete_account(account)
        self._tables.flush()

    def _has_record(self, kind: Kind, name: str, created_at: int) -> bool:
        """Return whether a subject has a later revocation or erasure to apply."""
        return (hash_subject(kind, name), created_at) in self._records

    def _warn(self, text: str) -> None:
        self.warnings.append(f"Warning: {text}")

    def _revoke_tokens(self) -> Iterator[str]:
        for token in self._tables.select(ApiTokenRow, "TRUE ORDER BY name"):
            if self._has_record("token", token.session, token.created_at):
                self._tables.remove(token)
                yield f"revoked {'app key' if token.app_key else 'token'} {token.name}"
        # The webhooks' job tidies up after a listed webhook that has no row.
        for webhook in self._tables.select(WebhookRow, "TRUE ORDER BY id"):
            if self._has_record("webhook", str(webhook.id), webhook.created_at):
                self._tables.remove(webhook)
                yield f"removed webhook {webhook.id} of {webhook.owner}"

    def _reduce_staff(self) -> Iterator[str]:
        """Take away the rights that staff have lost. No right is ever granted."""
        later = {
            (row.username, row.created_at): with_implied_rights(row.rights.split())
            for row in self._later.rows(StaffMemberRow)
        }
        for member in self._tables.select(StaffMemberRow, "TRUE ORDER BY username"):
            key = member.username, member.created_at
            if not self._has_record("staff", *key):
                continue
            kept = [
                each for each in member.rights.split() if each in later.get(key, ())
            ]
            if not kept:
                self._tables.remove(member)
                yield f"removed {member.username} from the staff"
            elif kept != member.rights.split():
                self._tables.put(replace(member, rights=" ".join(kept)))
                yield f"reduced the rights of {member.username} to {', '.join(kept)}"

    def _repeat_unsubscribes(self) -> Iterator[str]:
        """Copy the later unsubscribes. The shop's job then removes their consents."""
        tables = self._tables
        # A pending record stays, because some orders may still have its consent.
        for row in tables.select(UnsubscribeRow, "is_pending = 0 ORDER BY email"):
            if self._has_record("unsubscribe", row.subject, row.last_number):
                tables.remove(row)
                daily_notices.remove(tables, daily_notices.UNSUBSCRIBED, row.email)
                yield "erased an address from the list of unsubscribes"
        for row in self._later.rows(UnsubscribeRow):
            known = tables.get(UnsubscribeRow, row.email)
            is_new = known is None or known.last_number < row.last_number
            key = hash_subject("unsubscribe", row.subject), row.last_number
            is_erased = key in self._records or tables.get(RevocationRow, key)
            if is_new and row.at >= self._since and not is_erased:
                tables.put(replace(row, is_pending=1))
                yield f"unsubscribed {row.email}"

    def _erase_orders(self) -> Iterator[str]:
        """Anonymise the orders that were erased later, but only warn of open ones."""
        tables = self._tables
        subjects = {subject for subject, _ in self._records}
        tables.flush()
        # An order that is erased already has the bare prefix as its username.
        query = (
            "SELECT log_index, order_id FROM orders"
            " WHERE username <> ? ORDER BY log_index"
        )
        last_command_at = groups.time_at(tables, 0)
        now = min(self._made_at, last_command_at)
        for index, id_ in self._copy.cursor.execute(query, (GUEST_PREFIX,)).fetchall():
            if hash_subject("order", id_) not in subjects:
                continue
            order = tables.get(OrderRow, index)
            assert order is not None, "the query just returned this order"
            # A clone or a snapshot may have given this id to another order.
            if order.placed_at and not self._has_record("order", id_, order.placed_at):
                continue
            name = describe(order)
            if guest_data.open_ids(tables, now, [order]):
                self._warn(
                    f"The customer of {name} was erased later, but the order is open in"
                    " the restored data. Finish it, and erase the customer again."
                )
                continue
            deletion.anonymise(tables, now, [order])
            if not _has_orders(self._copy, order.username):
                released_names.forget(tables, order.username)
            yield f"erased the customer's data in {name}"

    def _remove_consents(self) -> Iterator[str]:
        """Remove the voided consents, and those of erased customers' open orders."""
        self._tables.flush()
        query = (
            "SELECT log_index, order_id, placed_at FROM orders"
            " WHERE contact LIKE '%marketing_consent%' ORDER BY log_index"
        )
        for index, id_, placed_at in self._copy.cursor.execute(query).fetchall():
            key = id_, placed_at or 0
            if not (
                self._has_record("consent", *key) or self._has_record("order", *key)
            ):
                continue
            order = self._tables.get(OrderRow, index)
            assert order is not None, "the query just returned this order"
            contact = contacts.decode_stored(order.contact)
            if contact.marketing_consent is not None:
                encoded = contacts.encode(replace(contact, marketing_consent=None))
                self._tables.put(replace(order, contact=encoded))
                yield f"removed the marketing consent from {describe(order)}"

    def _delete_account(self, account: AccountRow) -> Iterator[str]:
        """Delete an account. If it still has orders, only end its access."""
        name, inventory = account.username, self._inventory.objects
        member = inventory.get(StaffMemberRow, name)
        if member is not None and member.created_at == account.created_at:
            inventory.remove(member)
            yield f"removed {name} from the staff"
        alias = other_shards.alias_of(account)
        has_others = any(_has_orders(shard, alias) for shard in self._shards)
        if not (has_others or _has_orders(self._copy, name)):
            for shard in self._shards:
                kept.drop_all(shard.objects, alias)
                shard.objects.flush()
            erase_user(self._tables, name)
            yield f"deleted the account {name}"
            return
        self._tables.put(replace(account, password_hash=""))
        self._warn(
            f"The account {name} was deleted later, but it has orders that could not be"
            " erased. Its password no longer works. Finish them, and delete it again."
        )

    def _change_login(self, account: AccountRow) -> Iterator[str]:
        """Copy the password together with the email address and the second factor."""
        name = account.username
        later = self._later.accounts.get(name)
        is_known = later is not None and later.created_at == account.created_at
        if later is None or not (is_known and later.password_hash):
            del self._records[hash_subject("login", name), account.created_at]
            self._warn(
                f"The login of {name} was changed later, but the later data has no"
                " password for it. Change it again."
            )
            return
        self._tables.put(later)
        totp.erase(self._tables, name)
        factors = self._later.rows(FactorRow), self._later.rows(OneTimeCodeRow)
        for rows in factors:
            for row in rows:
                if row.username == name:
                    self._tables.put(row)
        what = "password" if later.password_hash != account.password_hash else "login"
        yield f"changed the {what} of {name}"
