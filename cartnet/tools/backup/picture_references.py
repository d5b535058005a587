"""Finds the pictures that items refer to, but that a backup lacks."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Final

from cartnet.ops.backups.format import MISSING_PICTURES
from cartnet.shop.catalogue import rules, view
from cartnet.tools.backup.archive import open_backup
from cartnet.tools.backup.file_writer import writing_to
from cartnet.tools.backup.restore import load_group
from cartnet.tools.backup.working_copy import ShopCopy

if TYPE_CHECKING:
    from cartnet.replication.cluster.topology import Topology

PAGE_ITEMS: Final = 1_000
EXAMPLES_MAX: Final = 10


def describe_missing_pictures(
    path: Path, topology: Topology, suspects: set[str]
) -> str | None:
    """Return a warning about the missing pictures that items use, if there are any.

    :param suspects: the names that occur in the inventory's rows but have no picture.
        Some are no longer in use, for example if an import has replaced them.
    """
    if not suspects:
        return None
    users: dict[str, str] = {}
    with (
        open_backup(path) as backup,
        writing_to("the temporary folder"),
        TemporaryDirectory(prefix="cartnet-backup-") as folder,
        ShopCopy(topology, Path(folder)) as shop,
    ):
        tables, after = load_group(backup, shop, topology.inventory).objects, ""
        tables.flush()
        while rows := view.page(tables, after, PAGE_ITEMS):
            for item in map(rules.to_response, rows):
                for name in suspects.intersection(item.pictures or [item.picture]):
                    users.setdefault(name, item.id)
            after = rows[-1].item
            tables.clear_cache()
    if not users:
        return None
    examples = [f"{name} (item {users[name]})" for name in list(users)[:EXAMPLES_MAX]]
    more = ", ..." if len(users) > EXAMPLES_MAX else ""
    return (
        f"{MISSING_PICTURES} that items use, {len(users):,} in all: "
        f"{', '.join(examples)}{more}"
    )
