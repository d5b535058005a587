"""Finds the later settings, items and accounts that a restore leaves out.

These have no history, so their versions tell which of two states is the later one.
Logins and removals of accounts are not listed, because a restore carries them over.
"""

from collections.abc import Iterator
from typing import Any, Final

import msgspec
from msgspec.structs import asdict

from cartnet.ops.backups.archive import BackupReader
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.catalogue.tables import DescriptionRow, ItemRow, ReloadRow
from cartnet.shop.machines.revocations import RevocationRow, hash_subject
from cartnet.shop.sales.item_sales import row_at
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.settings.tables import SettingsRow
from cartnet.tools.backup.dropped_report import Loss

_BOOKKEEPING: Final = frozenset(
    {"stock", "initial_stock", "operator_changes", "revision", "price_history"}
)
"""The columns of an item that change without an edit, or are listed as its stock."""


def find_lost_edits(old: BackupReader, new: BackupReader) -> Iterator[Loss]:
    """Yield the settings, items and accounts that only ``new`` has."""
    yield from _find_settings(old, new)
    if has_later_catalogue(old, new):
        yield from _find_items(old, new)
    yield from _find_accounts(old, new)


def has_later_catalogue(old: BackupReader, new: BackupReader) -> bool:
    return _catalogue_revision(new) > _catalogue_revision(old)


def _catalogue_revision(backup: BackupReader) -> int:
    # An import job resets its items' revisions, and records a reload instead.
    items = (row.revision for row in backup.read(ItemRow, INVENTORY))
    reloads = (row.revision for row in backup.read(ReloadRow, INVENTORY))
    return max((*items, *reloads), default=0)


def _find_settings(old: BackupReader, new: BackupReader) -> Iterator[Loss]:
    blank = SettingsRow(1, 0, "{}")
    before = next(old.read(SettingsRow, INVENTORY), blank)
    after = next(new.read(SettingsRow, INVENTORY), blank)
    if after.version > before.version:
        values = (msgspec.json.decode(row.settings) for row in (before, after))
        for name in _differing_keys(*values) - {"version"}:
            yield Loss("setting", name)


def _find_items(old: BackupReader, new: BackupReader) -> Iterator[Loss]:
    known = {row.item: row for row in old.read(ItemRow, INVENTORY)}
    old_texts, new_texts = (
        {row.item: row for row in each.read(DescriptionRow, INVENTORY)}
        for each in (old, new)
    )
    for row in new.read(ItemRow, INVENTORY):
        if (earlier := known.get(row.item)) is None:
            if not row.removed:
                yield Loss("new item", row.item)
            continue
        # The restored shop starts and ends the scheduled sales again by itself.
        values = (asdict(row_at(each, new.contents.made_at)) for each in (earlier, row))
        changed = _differing_keys(*values) - _BOOKKEEPING
        if old_texts.get(row.item) != new_texts.get(row.item):
            changed.add("description")
        if changed:
            yield Loss("item change", f"of {row.item}: {', '.join(sorted(changed))}")


def _find_accounts(old: BackupReader, new: BackupReader) -> Iterator[Loss]:
    known = {(row.username, row.created_at) for row in old.read(AccountRow)}
    deleted = {(row.subject, row.created_at) for row in old.read(RevocationRow)}
    shards = [part.name for part in new.contents.groups if part.kind == "shard"]
    for row in (row for shard in shards for row in new.read(AccountRow, shard)):
        is_known = (row.username, row.created_at) in known
        is_deleted = (hash_subject("account", row.username), row.created_at) in deleted
        if not (is_known or is_deleted or is_guest(row.username)):
            yield Loss("new account", row.username)


def _differing_keys(one: dict[str, Any], other: dict[str, Any]) -> set[str]:
    return {key for key in one.keys() | other.keys() if one.get(key) != other.get(key)}
