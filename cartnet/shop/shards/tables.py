"""The table of the shard map."""

from typing import Annotated, Literal

import msgspec

from cartnet.replication.cluster.topology import Group, group_of_addresses
from cartnet.replication.objects.layout import Since, stored

State = Literal["joining", "open", "closed", "lost"]
"""The state of a shard.

- ``joining``: its group has not responded yet, or it is returning after it was lost.
- ``open``: it gets new accounts and guests.
- ``closed``: it serves the users that it has, and gets no new ones.
- ``lost``: the operator has declared its data lost, so nothing waits for the shard.
"""


@stored("shards", "name", kept=True)
class ShardRow(msgspec.Struct, frozen=True, gc=False):
    """One shard of the map. Rows are never deleted.

    :ivar addresses: Its replicas, in the format of the setting ``replicas``. A process
        uses them to find the shard if its own configuration does not name it.
    :ivar group_id: The id that the shard last reported, or null.
    :ivar epoch: A counter that shows whether a cached assignment of a username to this
        shard is still valid. It starts at 0, and grows each time that a username moves
        away while the shard is lost. Once above 0, it also grows whenever the shard is
        declared lost again.
    """

    name: str
    addresses: str
    state: State
    group_id: str | None = None
    epoch: Annotated[int, Since(8)] = 0

    @property
    def is_suspended(self) -> bool:
        """Whether the shard is lost, or is rejoining with an epoch above 0.

        It must then serve no customers, because some of its accounts may have usernames
        that now belong to other people.
        """
        return self.state == "lost" or (self.state == "joining" and self.epoch > 0)

    @property
    def group(self) -> Group:
        return group_of_addresses(self.name, "shard", tuple(self.addresses.split()))
