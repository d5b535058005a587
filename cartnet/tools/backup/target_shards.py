"""Adapts a copied shop to the shards of the configuration that will run it.

- An open or closed shard keeps its state, and gets the configured addresses. If it is
  not configured, it keeps its addresses, provided that the other shards' match too.
- A configured shard that the copy lacks starts empty.
- A joining shard that is not configured is removed from the map.
- A lost shard stays lost. It gets empty files if it is configured, and otherwise loses
  its addresses.

PostgreSQL has no shard map. There, every shard must be configured, all shards are open,
and a lost shard becomes an empty one.
"""

from collections.abc import Callable, Iterable

from msgspec.structs import replace

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.objects.commands import InitGroup
from cartnet.shop.api.leader_tasks import GROUP_ID_BYTES
from cartnet.shop.customers import released_names
from cartnet.shop.customers.tables import EpochRow
from cartnet.shop.shards.missing_shards import describe_missing
from cartnet.shop.shards.rules import all_shards
from cartnet.shop.shards.tables import ShardRow
from cartnet.tools.backup.file_writer import add_empty_group
from cartnet.tools.backup.working_copy import ShopCopy


def is_same_cluster(topology: Topology, rows: Iterable[ShardRow]) -> bool:
    """Return whether the configured shards' addresses match the shard map.

    Only then may a restore take the addresses of shards that are not configured from
    the map. A trial restore at other addresses must never contact the shards of the
    live shop.
    """
    mapped = {row.name: _addresses(row.group) for row in rows if row.state != "lost"}
    common = [shard for shard in topology.shards if shard.name in mapped]
    return bool(common) and all(_addresses(each) & mapped[each.name] for each in common)


def _addresses(group: Group) -> set[str]:
    return {member.address for member in group.members}


def add_empty_shards(shop: ShopCopy, token_bytes: Callable[[int], bytes]) -> list[str]:
    """Add an empty shard for each configured shard that the copied shop lacks.

    Return notes to show to the user. These also name each lost shard whose customers
    are missing.
    """
    notes = [
        f"Warning: the customers of shard {name} are missing: it was declared lost."
        for name in sorted(shop.shards_in_use() - shop.groups.keys())
    ]
    for shard in shop.topology.shards:
        if shard.name not in shop.groups:
            group_id = token_bytes(GROUP_ID_BYTES).hex()
            add_empty_group(shop, shard).apply(InitGroup(group_id))
            notes.append(f"Shard {shard.name} starts empty.")
    return notes


def update_shard_map(shop: ShopCopy) -> list[str]:
    """Replace the shard map's addresses with those of the target configuration.

    Return notes to show to the user.
    """
    objects, notes = shop.directory.objects, []
    rows = {row.name: row for row in all_shards(objects)}
    if not rows:
        return []  # The directory's leader creates the map from its configuration.
    for shard in shop.topology.shards:
        row = rows.pop(shard.name, None) or ShardRow(shard.name, "", "joining")
        objects.put(replace(row, addresses=shard.replicas_setting))
    for row in rows.values():
        if row.state == "lost":
            objects.put(replace(row, addresses=""))
        else:
            # This shard was still joining, so leave it out. Its replicas may have
            # gained data since the copy, and no other group would know of that data.
            objects.remove(row)
            notes.append(
                f"Shard {row.name} was still joining, and is left out. Delete its "
                "replicas' files before you add it again."
            )
    return notes


def remove_shard_map(shop: ShopCopy, configuration: Configuration) -> None:
    """Delete the shard map, because on PostgreSQL the configuration lists the shards.

    :raises ToolError: if the configuration lacks a lost shard that had customers.
    """
    if missing := shop.shards_in_use() - shop.groups.keys():
        raise ToolError(
            f"{describe_missing(missing, configuration.source)}: on PostgreSQL, even a "
            "lost shard needs its section"
        )
    for row in all_shards(shop.directory.objects):
        shop.directory.objects.remove(row)
    for shard in shop.shards:
        # Delete the shard's epoch too. Without a shard map, every assignment of a
        # username to a shard has the epoch 0.
        if epoch := released_names.epoch(shard.objects):
            shard.objects.remove(EpochRow(1, epoch))
