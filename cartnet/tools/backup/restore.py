"""``cartnet restore``: creates replica files, or fills PostgreSQL, from a backup.

Changes made after the backup are lost, but clients may remember their identifiers, so
those must not be reused. Log indexes (and therefore order ids) and order numbers resume
after a gap, invoice numbers start a new series, and the order feed gets a new name. The
files get a new epoch (generation number), which shuts out the old cluster's replicas.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import Final

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.config.listeners import check_address_conflicts
from cartnet.ops import rehearsal
from cartnet.ops.backups.archive import NEWER_SHOP_WARNING, BackupReader, open_backup
from cartnet.ops.backups.completeness import with_shards
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.replication.cluster.topology import Group
from cartnet.replication.objects import group as groups
from cartnet.replication.storage import apply
from cartnet.shop.shards.missing_shards import describe_missing
from cartnet.tools.backup.carry_over import LaterGroup, carry_over
from cartnet.tools.backup.file_writer import (
    add_empty_group,
    file_destination,
)
from cartnet.tools.backup.order_numbers import describe_next_number
from cartnet.tools.backup.picture_references import describe_missing_from_backup
from cartnet.tools.backup.pipeline import Destination, transfer_shop
from cartnet.tools.backup.reconcile import after_restore, warn_of_lost_unsubscribes
from cartnet.tools.backup.taken_names import release_taken_names
from cartnet.tools.backup.target_shards import (
    add_empty_shards,
    is_same_cluster,
    remove_shard_map,
    update_shard_map,
)
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
lazy from cartnet.tools.backup.database import database_destination

REAL_SHOP_NOTE: Final = """
Once started, this copy acts as the real shop: it mails customers and makes refunds. To
practise a restore, use --rehearsal instead."""

STILL_REHEARSAL_NOTE: Final = """
Warning: the backup was made from a rehearsal. To get the real shop back, restore one of
the real shop's backups."""

REHEARSAL_START_NOTE: Final = """
Start every process with --rehearsal, so that none can join the real shop. Give it other
ports too, or commands such as cartnet ctl reach the real shop on this machine."""

LOGGED_OUT_NOTE: Final = """
Everybody is logged out. Guests cannot log in, so they see their orders only through the
orders' private links."""

PASSWORD_FILE_NOTE: Final = """
The operator's password is unchanged, but its file is not in the backup: put that file
back into the data folder, or run cartnet ctl reset-operator-password."""

NO_CREDENTIALS_NOTE: Final = """
Passwords are not in this backup: every customer has to ask for a new one, API clients
need new tokens, and a new operator password is generated at the first start.
Connect each app again, and add again any webhooks that are not in cartnet.ini.
The orders have new private links, so the links in earlier mails no longer work."""

OLD_ACCESS_NOTE: Final = """
API tokens, passwords and staff permissions are as in the backup. If you revoked any
after the backup was made, revoke them again. Second factors and their recovery codes,
app keys and stored webhooks are also as in the backup."""

CARRIED_OVER_NOTE: Final = """
Revocations, erasures and unsubscribes were taken from the shop's later data. Repeat any
that this report does not list, because that data may lack the latest ones."""

CLOCK_BEHIND_NOTE: Final = """
Warning: the backup is dated later than this host's clock. If this clock is wrong, set
it and restore again: otherwise new orders may get the ids of lost ones."""

CLOCK_TOLERANCE_SECONDS: Final = 60
"""A backup dated further in the future than this causes a warning."""


def restore(
    configuration: Configuration,
    path: Path,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
    *,
    with_pictures: bool = True,
    as_rehearsal: bool = False,
    highest_number: int = 0,
    later: Sequence[LaterGroup] = (),
) -> str:
    """Restore a backup, and return a report for the operator.

    :param token_bytes: the source of random bytes for the files' ids.
    :param now: the current time in Unix seconds.
    :param as_rehearsal: whether to make a copy that cannot reach the outside. The
        backup of such a copy always gives another one.
    :param highest_number: the highest order number known to have been used since the
        backup.
    :param later: the shop's later revocations, erasures and unsubscribes.
    :raises ToolError: if a shop already exists, a shard has no addresses, or a
        write fails. No restored data is left behind.
    """
    with open_backup(path) as backup:
        contents = backup.contents
        configuration, shard_notes = _with_added_shards(backup, configuration)

        def reconcile(shop: ShopCopy) -> list[str]:
            notes = shard_notes + add_empty_shards(shop, token_bytes)
            notes += release_taken_names(shop)
            if configuration.engine is None:
                notes += update_shard_map(shop)
            else:
                remove_shard_map(shop, configuration)
            notes += carry_over(shop, later, contents.made_at)
            progress("resolving pending orders")
            groups.record_restore(shop.inventory.objects, now)
            if as_rehearsal:
                rehearsal_id = token_bytes(rehearsal.ID_BYTES).hex()
                groups.mark_as_rehearsal(shop.inventory.objects, rehearsal_id)
            notes += after_restore(
                shop,
                configuration.shop.terms,
                now=now,
                made_at=contents.made_at,
                feed_name=token_bytes(8).hex(),
                highest_number=highest_number,
            )
            if not later:
                notes += warn_of_lost_unsubscribes(shop.inventory)
            notes.append(describe_next_number(shop.inventory.objects))
            missing = describe_missing_from_backup(contents, shop.inventory)
            return [*notes, f"Warning: {missing}"] if missing else notes

        read = partial(_read_backup, backup, now, progress)
        pictures = backup.pictures() if with_pictures else ()
        with _destination(
            configuration, progress, token_bytes, now, contents.epoch, pictures
        ) as destination:
            report = transfer_shop(configuration.topology, read, reconcile, destination)
    if backup.lost_pictures:
        report += f"\nWarning: {backup.describe_lost_pictures()}."
    if backup.is_of_newer_shop:
        report += f"\nWarning: {NEWER_SHOP_WARNING}"
    report += LOGGED_OUT_NOTE
    if later:
        report += CARRIED_OVER_NOTE
    if not contents.credentials:
        report += NO_CREDENTIALS_NOTE
    else:
        report += "" if later else OLD_ACCESS_NOTE
        if configuration.operator_password is None:
            report += PASSWORD_FILE_NOTE
    if rehearsal.NOTICE not in report.splitlines():
        report += REAL_SHOP_NOTE
    elif not as_rehearsal:
        report += STILL_REHEARSAL_NOTE
    else:
        report += REHEARSAL_START_NOTE
    if now < contents.made_at - CLOCK_TOLERANCE_SECONDS:
        report += CLOCK_BEHIND_NOTE
    return report


def _destination(
    configuration: Configuration,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
    epoch: int,
    pictures: Iterable[tuple[str, bytes]],
) -> AbstractContextManager[Destination]:
    """Return the data folder or the database, whichever is configured."""
    if configuration.engine is None:
        return file_destination(
            configuration,
            progress,
            token_bytes,
            "restoring-",
            now=now,
            source_epoch=epoch,
            pictures=pictures,
        )
    try:
        return database_destination(
            configuration.engine,
            configuration.topology,
            progress,
            "cartnet-restore-",
            pictures,
        )
    except ImportError as error:
        raise ToolError(
            f"[cluster] engine needs the PostgreSQL driver ({error}): run pip "
            "install '.[postgresql]' in cartnet's source directory"
        ) from None


def _with_added_shards(
    backup: BackupReader, configuration: Configuration
) -> tuple[Configuration, list[str]]:
    """Add the backup's shards that the configuration lacks, and return notes on them.

    :raises ToolError: if the addresses in the backup's shard map cannot be used.
    """
    topology, parts = configuration.topology, backup.contents.groups
    names = {part.name for part in parts} - {group.name for group in topology.groups}
    if not names:
        return configuration, []
    rows = backup.coverage(part for part in parts if part.kind == "balancer").shard_map
    if not (names <= rows.keys() and is_same_cluster(topology, rows.values())):
        raise ToolError(
            f"{describe_missing(names, configuration.source)}: every shard in the "
            "backup needs a section, with any number of replicas"
        )
    added = [row for row in rows.values() if row.name in names]
    configuration = with_shards(configuration, added)
    check_address_conflicts(configuration)
    return configuration, [
        f"Shard {row.name} is not in {configuration.source}, so it keeps its "
        f"addresses: {row.addresses}"
        for row in added
    ]


def _read_backup(
    backup: BackupReader, now: int, progress: Progress, shop: ShopCopy
) -> None:
    """Add a copy of each group in the backup to ``shop``."""
    for part in backup.contents.groups:
        progress(f"restoring {part.name}")
        group = shop.topology.group(part.name)
        groups.advance(load_group(backup, shop, group).objects, now)


def load_group(backup: BackupReader, shop: ShopCopy, group: Group) -> GroupCopy:
    """Add a copy of one of the backup's groups to ``shop``, and return it."""
    (part,) = (each for each in backup.contents.groups if each.name == group.name)
    copy = add_empty_group(shop, group, part.version)
    backup.load(part, copy.objects)
    copy.index = part.index
    apply.migrate(copy.objects, versions.NEWEST)
    return copy
