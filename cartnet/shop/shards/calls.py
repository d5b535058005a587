"""The internal calls that read and change the shard map."""

from typing import Annotated, Final

import msgspec
from msgspec import Meta

from cartnet.base.limits import HELLO_MEMBERS_MAX
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.topology import SHARD_NAME, VACANT
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.shards.tables import ShardRow

ShardName = Annotated[
    str,
    Meta(
        pattern=rf"\A{SHARD_NAME.pattern}\Z", description="s and a number, such as s3"
    ),
]
Addresses = Annotated[
    tuple[str, ...],
    Meta(
        min_length=1,
        max_length=HELLO_MEMBERS_MAX,
        description=f"a list of 1 to {HELLO_MEMBERS_MAX} addresses, each host:port",
    ),
]


class ShardArgs(Arguments, frozen=True):
    name: Logged[ShardName]


class AddShardArgs(ShardArgs, frozen=True):
    """A new shard's name, and its addresses in the order of its ``replicas`` line."""

    addresses: Logged[Addresses]

    def __post_init__(self) -> None:
        if not [split(each) for each in self.addresses if each != VACANT]:
            raise ValueError("a shard needs at least one host:port")


class ShardList(msgspec.Struct, frozen=True):
    """The whole shard map. Every call that reads or changes the map returns this."""

    shards: list[ShardRow]


class ShardNames(msgspec.Struct, frozen=True):
    """The shards that a group knows to hold data."""

    shards: list[str]


class ShardIdentity(msgspec.Struct, frozen=True):
    """The response to ``get_group_id``.

    :ivar has_data: Whether the shard has any registered account or order event.
    :ivar epoch: The shard's epoch (see ``ShardRow``) when it last rejoined the shop
        after being declared lost, or 0.
    """

    group_id: str
    has_data: bool
    epoch: int = 0


GET_SHARD_MAP: Final = Call(
    "get_shard_map",
    NoArguments,
    "replica",
    response=ShardList,
    is_read=True,
    group="directory",
)

ADD_SHARD: Final = Call(
    "add_shard", AddShardArgs, "replica", response=ShardList, group="directory"
)

CLOSE_SHARD: Final = Call(
    "close_shard", ShardArgs, "replica", response=ShardList, group="directory"
)

OPEN_SHARD: Final = Call(
    "open_shard", ShardArgs, "replica", response=ShardList, group="directory"
)

LOSE_SHARD: Final = Call(
    "lose_shard", ShardArgs, "replica", response=ShardList, group="directory"
)

GET_GROUP_ID: Final = Call(
    "get_group_id",
    NoArguments,
    "replica",
    response=ShardIdentity,
    is_read=True,
    group="shard",
)

LIST_SHARDS: Final = Call(
    "list_shards",
    NoArguments,
    "replica",
    response=ShardNames,
    is_read=True,
    group="any",
)

CALLS: Final = (
    GET_SHARD_MAP,
    ADD_SHARD,
    CLOSE_SHARD,
    OPEN_SHARD,
    LOSE_SHARD,
    GET_GROUP_ID,
    LIST_SHARDS,
)
