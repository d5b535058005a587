"""The four steps that move a whole shop: read, reconcile, verify and write.

Each command picks its own first two steps and its destination::

    command      reads          reconciles with   writes
    restore      a backup       after_restore     replica files or PostgreSQL
    copy --to    replica files  settle_orders     PostgreSQL
    copy --from  PostgreSQL     rebuild_counters  replica files

Two commands use only some steps. ``backup`` streams each group from the same readers
into an archive, and leaves reconciling to the restore. ``recover`` reconciles a single
group inside its own file, because it must keep that file's log.
"""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from cartnet.ops.rehearsal import NOTICE
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.objects import group as groups
from cartnet.tools.backup.working_copy import ShopCopy


class Destination(NamedTuple):
    """The target of a restore or copy: an empty data folder or PostgreSQL database.

    :ivar workspace: a temporary folder for the working copies.
    :ivar write: stores the whole shop, or nothing if it fails.
    """

    workspace: Path
    write: Callable[[ShopCopy], None]


def transfer_shop(
    topology: Topology,
    read: Callable[[ShopCopy], None],
    reconcile: Callable[[ShopCopy], list[str] | None],
    destination: Destination,
) -> str:
    """Read, reconcile, verify and write a shop; return a summary and any notes.

    :param read: adds a working copy of each group to an empty shop.
    :param reconcile: makes the groups agree. It may return notes to show to the user.
    :raises ToolError: if a step fails. The destination is then still empty.
    """
    with ShopCopy(topology, destination.workspace) as shop:
        read(shop)
        shop.require_complete()
        notes = reconcile(shop) or []
        notes += _spread_rehearsal_id(shop)
        shop.require_stock_conserved()
        summary = shop.summary()
        destination.write(shop)
    return "\n".join([summary, *notes])


def _spread_rehearsal_id(shop: ShopCopy) -> list[str]:
    """If any group is part of a rehearsal, mark all, including the added shards."""
    copies = (shop.inventory, *shop.groups.values())
    ids = (groups.rehearsal(each.objects) for each in copies)
    rehearsal_id = next(filter(None, ids), None)
    if rehearsal_id is None:
        return []
    for copy in shop.groups.values():
        groups.mark_as_rehearsal(copy.objects, rehearsal_id)
    shop.flush()
    return [NOTICE]
