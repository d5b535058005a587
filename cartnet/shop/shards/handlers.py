"""The directory's handlers for the calls that read and change the shard map."""

from functools import partial

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.address import normalise_address, split
from cartnet.replication.cluster.topology import Group
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import no_shard_map
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.shards import calls, rules
from cartnet.shop.shards.calls import ShardList
from cartnet.shop.shards.commands import AddShard, AdoptShards, SetShardState
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.keeper import MapKeeper
from cartnet.shop.shards.tables import ShardRow, State


class ShardMapHandlers:
    """Handles the calls of the shard map on the directory's leader.

    :param keeper: None on PostgreSQL, where the map stays empty.
    """

    def __init__(self, dispatcher: Dispatcher, keeper: MapKeeper | None) -> None:
        self._dispatcher = dispatcher
        self._clock = dispatcher.environment.clock
        self._optional_keeper = keeper
        dispatcher.serve(calls.GET_SHARD_MAP, self._get)
        dispatcher.serve(calls.ADD_SHARD, self._add)
        dispatcher.serve(calls.OPEN_SHARD, partial(self._set_state, "open"))
        dispatcher.serve(calls.CLOSE_SHARD, partial(self._set_state, "closed"))
        dispatcher.serve(calls.LOSE_SHARD, self._lose)

    @property
    def _keeper(self) -> MapKeeper:
        if self._optional_keeper is None:
            raise no_shard_map()
        return self._optional_keeper

    async def _get(self, context: RequestContext) -> ShardList:
        return ShardList(await self._dispatcher.read(context, rules.all_shards))

    async def _add(self, context: RequestContext[calls.AddShardArgs]) -> ShardList:
        keeper, deadline = self._keeper, context.deadline
        row = ShardRow(context.args.name, " ".join(context.args.addresses), "joining")
        await keeper.adopt(deadline, repairs=row.name)
        _require_free_addresses(row.group, keeper.shard_map)
        _require_configured_addresses(row.group, keeper.shard_map)
        command = AddShard(row.name, row.addresses)
        return ShardList(await keeper.propose(command, deadline))

    async def _set_state(
        self, state: State, context: RequestContext[calls.ShardArgs]
    ) -> ShardList:
        keeper, name, deadline = self._keeper, context.args.name, context.deadline
        await keeper.adopt(deadline)
        row = keeper.shard_map.rows.get(name)
        if state == "open" and row and row.state == "lost" and row.addresses:
            # Reopen a lost shard only if it responds. Otherwise, searches, the order
            # feed and backups would all have to wait for it again.
            halfway = (self._clock.seconds() + deadline) / 2
            if not await keeper.is_responding(name, halfway):
                message = f"shard {name} is not responding: start its replicas first"
                raise ApiError("conflict", message)
        return ShardList(await keeper.propose(SetShardState(name, state), deadline))

    async def _lose(self, context: RequestContext[calls.ShardArgs]) -> ShardList:
        keeper, name, deadline = self._keeper, context.args.name, context.deadline
        await keeper.adopt(deadline, repairs=name)
        if name in keeper.shard_map.missing:
            await keeper.propose(AdoptShards({name: ""}), deadline)
        elif (row := keeper.shard_map.rows.get(name)) and row.state != "lost":
            await self._require_down(row, deadline)
        return ShardList(await keeper.propose(SetShardState(name, "lost"), deadline))

    async def _require_down(self, row: ShardRow, deadline: float) -> None:
        keeper, name, now = self._keeper, row.name, self._clock.seconds()
        seconds = (deadline - now) / 4
        if await keeper.is_responding(name, now + seconds):
            raise ApiError(
                "conflict",
                f"shard {name} is responding, so it is not lost: to give it no new "
                "users, use close-shard",
            )
        # A shard that has never opened holds no data that could be lost.
        has_opened = row.state != "joining" or row.group_id is not None
        if has_opened and await keeper.has_live_replica(name, seconds):
            raise ApiError(
                "conflict",
                f"a replica of {name} is responding, so its data may not be lost: "
                "start the other replicas, or recover the shard from that replica's "
                "file; to give it up anyway, first stop all its replicas",
            )


def _require_free_addresses(shard: Group, shard_map: ShardMap) -> None:
    """Reject an address that another replica has, unless its shard is lost."""
    holders = {
        normalise_address(*split(member.address)): member.name
        for group in shard_map.membership.combined.groups
        if group.name != shard.name and shard_map.state(group.name) != "lost"
        for member in group.members
    }
    given = set()
    for member in shard.members:
        address = normalise_address(*split(member.address))
        if holder := holders.get(address):
            raise ApiError("conflict", f"{member.address} is the address of {holder}")
        if address in given:
            raise ApiError("conflict", f"{member.address} is given twice")
        given.add(address)


def _require_configured_addresses(shard: Group, shard_map: ShardMap) -> None:
    """Reject new addresses that a section of the configuration would override."""
    if shard_map.state(shard.name) not in ("joining", "lost"):
        return
    for section in shard_map.membership.configured.shards:
        addresses = section.replicas_setting
        if section.name == shard.name and addresses != shard.replicas_setting:
            raise ApiError(
                "conflict",
                f"[shard:{shard.name}] in the configuration of the balancers' leader "
                f"has the addresses {addresses}: correct it, or choose a new name",
            )
