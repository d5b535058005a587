"""Tables about the usernames that a shard has given up."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("epoch", "id")
class EpochRow(msgspec.Struct, frozen=True, gc=False):
    """A shard's own copy of its epoch in the shard map.

    It is updated when the shard returns after having been lost.
    """

    id: int
    epoch: int


@stored("released_names", "guest")
class ReleasedNameRow(msgspec.Struct, frozen=True, gc=False):
    """A username that this shard gave up when it returned after being declared lost.

    Someone had registered the name again on another shard in the meantime.

    :ivar guest: The name of the guest who now owns the old account's orders.
    :ivar epoch: The epoch in which the shard returned.
    """

    guest: str
    username: str
    epoch: int
