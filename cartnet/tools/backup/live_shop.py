"""Detects a running shop, so that ``cartnet restore`` does not replace it by accident.

When a replica starts on a restored file, every replica that it contacts gives up any
data from before that restore. One restored host would therefore take down a healthy
cluster.
"""

import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import open_backup
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import split
from cartnet.replication.raft.quorum import majority

CONNECT_SECONDS: Final = 1.0
CONNECTIONS_MAX: Final = 32

RUNNING: Final = "a shop is running at the configured addresses"
WARNING: Final = f"""Warning: {RUNNING}. Starting a replica on
these files replaces that shop with the backup. Stop all its hosts first. To rehearse a
restore, use --rehearsal."""


def is_running(configuration: Configuration, backup: Path) -> bool:
    """Return whether a majority of each group's replicas accept connections.

    Shards that the backup lacks do not count, because they may be new.
    """
    if configuration.engine is not None:
        return False
    with open_backup(backup) as reader:
        names = {part.name for part in reader.contents.groups}
    groups = [each for each in configuration.topology.groups if each.name in names]
    addresses = [member.address for group in groups for member in group.members]
    with ThreadPoolExecutor(CONNECTIONS_MAX) as pool:
        listens = dict(zip(addresses, pool.map(_is_listening, addresses), strict=True))
    return all(
        sum(listens[member.address] for member in group.members)
        >= majority(len(group.members))
        for group in groups
    )


def is_inventory_running(configuration: Configuration) -> bool:
    """Return whether any of the inventory's replicas accepts connections."""
    members = configuration.topology.inventory.members
    return any(_is_listening(member.address) for member in members)


def refuse_if_running(configuration: Configuration, backup: Path) -> None:
    """Raise ToolError if the shop is running at the configured addresses."""
    if is_running(configuration, backup):
        raise ToolError(
            f"{RUNNING}, and starting a restored replica would replace that "
            "shop's data with the backup. A host that has lost its disk needs "
            "no backup: start it empty. To go back to the backup, stop all "
            "hosts first. To practise a restore, use --rehearsal"
        )


def _is_listening(address: str) -> bool:
    try:
        socket.create_connection(split(address), CONNECT_SECONDS).close()
    except OSError:
        return False
    return True
