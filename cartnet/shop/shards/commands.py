"""The commands that change the shard map. A shop on PostgreSQL has no shard map, and
never runs them.
"""

from cartnet.replication.objects.commands import Command
from cartnet.shop.shards.tables import State


class _MapCommand(Command, frozen=True):
    locks = None


class AdoptShards(_MapCommand, frozen=True, tag="adopt_shards"):
    """Add the shards that are in the leader's configuration, but not yet in the map.

    If the map is empty, they are added as ``open``, because they were already in use
    before the map existed. Otherwise they are added as ``joining``.

    :ivar shards: The addresses of each shard, by name.
    """

    shards: dict[str, str]


class AddShard(_MapCommand, frozen=True, tag="add_shard"):
    """Add a shard in the state ``joining``.

    If the shard is in the map already but has never opened, replace its addresses.
    """

    name: str
    addresses: str


class SetShardState(_MapCommand, frozen=True, tag="set_shard_state"):
    """Mark a shard as open, closed or lost.

    If a lost shard is marked as open, it goes through the state ``joining`` first.
    """

    name: str
    state: State


class UpdateShard(_MapCommand, frozen=True, tag="update_shard"):
    """Record what the directory's leader has learned from a shard.

    If the shard is ``joining``, this also opens it.

    :ivar expected_state: The shard's state as the leader saw it in the shard map. If
        the state has changed since, nothing is recorded.
    :ivar epoch: The shard's epoch (see ``ShardRow``): either the value that the shard
        reported or the value that the leader saw in the map, whichever is higher. The
        shard's value is higher only if the directory has lost data. If the map now has
        a still higher epoch, nothing is recorded. This field was added in format
        version 8.
    """

    name: str
    expected_state: State
    addresses: str
    group_id: str | None
    epoch: int = 0


MapCommand = AdoptShards | AddShard | SetShardState | UpdateShard
