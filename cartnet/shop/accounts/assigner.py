"""The directory's handlers that look up the shard of a username, or assign one."""

from collections.abc import Sequence
from functools import partial

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import calls, directory
from cartnet.shop.accounts.commands import AssignShard, ReassignShard
from cartnet.shop.accounts.results import Location, ShardAssigned
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.shards import rules as shard_map
from cartnet.shop.shards.keeper import MapKeeper
from cartnet.shop.shards.probe import ShardProbe


class ShardAssigner:
    """Assigns a reachable shard to each username that is new or whose shard is lost.

    :param shards: The names of the configured shards.
    :param keeper: Maintains the shard map. It is None on PostgreSQL, where no shard can
        fail or be lost on its own.
    """

    def __init__(
        self, dispatcher: Dispatcher, shards: Sequence[str], keeper: MapKeeper | None
    ) -> None:
        clock = dispatcher.environment.clock
        self._dispatcher = dispatcher
        self._shards = tuple(shards)
        self._keeper = keeper
        self._probe = ShardProbe(keeper.clients, clock) if keeper else None
        dispatcher.serve(calls.LOCATE, self._locate)
        dispatcher.serve(calls.ASSIGN, self._assign)
        dispatcher.serve(calls.ASSIGN_GUEST, self._assign_guest)

    async def _locate(self, context: RequestContext[calls.LocateArgs]) -> Location:
        key = directory_key(context.args.username)
        found = await self._dispatcher.read(
            context, lambda tables: directory.find(tables, key)
        )
        return Location(None) if found is None else Location(found.shard, found.epoch)

    async def _assign(self, context: RequestContext[calls.AssignArgs]) -> ShardAssigned:
        username = context.args.username
        names, preferred = self._candidates(context.args.preferred_shard)
        key = directory_key(username)
        found, is_lost = await self._read_assignment(context, key)
        if found is not None and not is_lost:
            return found
        shard = await self._choose(names, context.deadline)
        if is_lost:
            await self._remove_staff_rights(context, key)
        # The result may name a different shard: the username may have been assigned one
        # meanwhile, or the proposed shard may not be open.
        command = (ReassignShard if is_lost else AssignShard)(key, shard, preferred)
        result = await self._dispatcher.propose(command, context.deadline)
        assert isinstance(result, ShardAssigned)
        return result

    async def _assign_guest(
        self, context: RequestContext[calls.AssignGuestArgs]
    ) -> ShardAssigned:
        guest, deadline = context.args.guest, context.deadline
        found, is_lost = await self._read_assignment(context, guest)
        if is_lost:
            raise ApiError(
                "conflict", "This order's shard is lost. Enter it again with a new key."
            )
        if found is not None:
            return found
        names, preferred = self._candidates(context.args.preferred_shard)
        command = AssignShard(guest, await self._choose(names, deadline), preferred)
        result = await self._dispatcher.propose(command, deadline)
        assert isinstance(result, ShardAssigned)
        return result

    async def _choose(self, names: list[str], deadline: float) -> str:
        # Choose a shard that responds. A username that is assigned to an unreachable
        # shard cannot be used until the shard is back.
        return await self._probe.choose(names, deadline) if self._probe else names[0]

    def _candidates(self, preferred: str | None) -> tuple[list[str], bool]:
        """Return the shards to try, and whether the preferred shard was chosen.

        If ``preferred`` is a known shard, it is the only candidate.
        """
        known = self._keeper.shard_map if self._keeper else None
        if preferred and (
            preferred in self._shards or (known and preferred in known.rows)
        ):
            return [preferred], True
        names = [*(known.open if known else self._shards)]
        # Shuffle here, because the state machine must be deterministic.
        self._dispatcher.environment.random.shuffle(names)
        return names, False

    async def _read_assignment(
        self, context: RequestContext, key: str
    ) -> tuple[ShardAssigned | None, bool]:
        """Return the username's assignment, and whether its shard is lost."""

        def query(tables: Tables) -> tuple[ShardAssigned | None, bool]:
            found = directory.find(tables, key)
            return found, found is not None and shard_map.is_lost(tables, found.shard)

        return await self._dispatcher.read_linearizable(context, query)

    async def _remove_staff_rights(
        self, context: RequestContext[calls.AssignArgs], key: str
    ) -> None:
        """Remove the staff rights of the account that had a lost shard's username."""
        keeper, deadline = self._keeper, context.deadline
        assert keeper is not None, "only a shard map can have a lost shard"
        inventory = partial(
            keeper.clients[INVENTORY].call, resend=True, deadline=deadline
        )
        staff = await send(
            inventory, calls.IDENTIFY_STAFF(username=context.args.username)
        )
        for account in staff.accounts:
            # Check that the username is still on the lost shard. If it has been
            # registered again meanwhile, the rights may belong to its new owner.
            if (await self._read_assignment(context, key))[1]:
                await send(
                    inventory,
                    calls.REMOVE_STAFF(
                        user=account.user, created_at=account.created_at
                    ),
                )
                self._dispatcher.logger.warn(
                    "{user} has lost all staff rights, because the account's shard is "
                    "lost and its username is being registered again",
                    user=account.user,
                )
