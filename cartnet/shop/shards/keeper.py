"""A task on the balancers' leader that opens new shards and updates the shard map."""

from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from itertools import count
from typing import Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.api.calls import HEARTBEAT
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.sender import send
from cartnet.shop.shards import rules
from cartnet.shop.shards.calls import GET_GROUP_ID, ShardIdentity
from cartnet.shop.shards.clients import missing_shard
from cartnet.shop.shards.commands import AdoptShards, MapCommand, UpdateShard
from cartnet.shop.shards.follower import MAP_POLL_SECONDS, ShardMap
from cartnet.shop.shards.probe import is_response
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.shop.shards.tables import ShardRow

GROUP_ID_CHECK_ROUNDS: Final = 30
"""The directory's leader asks each shard for its id once in this many polls, which are
about a second apart. The id changes only if all the shard's files are wiped.
"""


class MapKeeper:
    """Keeps the shard map up to date.

    It adds the configured shards, opens joining ones, and records addresses and ids.

    :ivar clients: This replica's client for each group, by name.
    :param release_names: Called with a shard that returns after being declared lost,
        and with its epoch. It makes the shard give up the usernames that were
        registered on other shards meanwhile.
    :param announce: Tells the inventory a new shard's name and id.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        shard_map: ShardMap,
        clients: Mapping[str, Client],
        release_names: Callable[[Client, int], Awaitable[None]],
        announce: Callable[[Client, str, str], Awaitable[None]],
    ) -> None:
        self._announce = announce
        self._release_names = release_names
        self.shard_map = shard_map
        self._membership = shard_map.membership
        self._dispatcher = dispatcher
        self.clients = clients
        self._clock = clock = dispatcher.environment.clock
        self._gate = ReleaseGate(self._membership.configured, clients, clock, shard_map)
        self._obstacles: dict[str, str] = {}
        self._work: Deferred[None] | None = None

    def on_elected(self) -> None:
        """Start the task."""
        self._work = Deferred.fromCoroutine(self._run())
        self._work.addErrback(self._on_failure)

    def on_step_down(self) -> None:
        """Stop the task. The next leader continues it."""
        work, self._work = self._work, None
        if work is not None:
            work.cancel()

    async def adopt(self, deadline: float, repairs: str = "") -> list[ShardRow]:
        """Add the configured shards that the map lacks, and return the map.

        :param repairs: The shard that the operator is adding or declaring lost.
        :raises ApiError: ``unavailable`` if the map is still empty and the
            configuration omits a shard that has data, unless ``repairs`` names such a
            shard.
        """
        rows = await self._read(deadline)
        if not rows:
            if not self.shard_map.missing:
                await self.shard_map.verify(deadline)
            if (missing := self.shard_map.missing) and repairs not in missing:
                raise missing_shard(min(missing))
        names = {row.name for row in rows}
        new = {
            shard.name: shard.replicas_setting
            for shard in self._membership.configured.shards
            if shard.name not in names
        }
        return await self.propose(AdoptShards(new), deadline) if new else rows

    async def propose(self, command: MapCommand, deadline: float) -> list[ShardRow]:
        """Commit a command, and return the map."""
        await self._dispatcher.propose(command, deadline)
        return await self._read(deadline)

    async def _read(self, deadline: float) -> list[ShardRow]:
        reading = self._dispatcher.store.read(rules.all_shards)
        rows = await self._dispatcher.wait_until(deadline, reading, read_timed_out)
        self.shard_map.update(rows)
        return rows

    async def is_responding(self, name: str, deadline: float) -> bool:
        """Return whether a shard has a leader that responds by the deadline."""
        try:
            await self._identify(name, deadline)
        except ApiError as error:
            return is_response(error)
        return True

    async def has_live_replica(self, name: str, timeout: float) -> bool:
        """Return whether any replica of a shard responds, even without a leader."""
        if name not in self.clients:
            return False
        outcomes = await self.clients[name].call_members(
            HEARTBEAT.name, timeout=timeout
        )
        return any(not isinstance(e, ApiError) or is_response(e) for e in outcomes)

    async def _identify(self, name: str, deadline: float) -> ShardIdentity:
        if name not in self.clients:
            raise ApiError("unavailable", f"the addresses of {name} are unknown")
        shard = self.clients[name]
        return await send(shard.call, GET_GROUP_ID(), resend=True, deadline=deadline)

    def _deadline(self) -> float:
        return self._clock.seconds() + self._dispatcher.request_timeout

    async def _run(self) -> None:
        for turn in count():
            rows: list[ShardRow] = []
            with suppress(ApiError):
                rows = await self.adopt(self._deadline())
            for row in rows:
                if row.state == "joining":
                    await self._try_to_open(row)
                elif row.state != "lost":
                    with suppress(ApiError):
                        await self._update(row, turn % GROUP_ID_CHECK_ROUNDS == 0)
            await pause(self._clock, MAP_POLL_SECONDS)

    async def _try_to_open(self, row: ShardRow) -> None:
        name, logger = row.name, self._dispatcher.logger
        try:
            soon = self._clock.seconds() + MAP_POLL_SECONDS
            shard = await self._identify(name, soon)
            group_id = shard.group_id
            if shard.has_data and group_id != row.group_id:
                await self._require_known(name)
            await self._gate.extend_to(self.clients[name], self._deadline())
            # The inventory learns the name before the shard can hold any data, so a
            # search of all shards can be complete even while the directory is down.
            await self._announce(self.clients[INVENTORY], name, group_id)
            if row.epoch:
                await self._release_names(self.clients[name], row.epoch)
            if row not in await self._read(self._deadline()):
                return  # A repeated add-shard may have corrected the addresses.
            # The shard refuses sign-ups that were assigned in an epoch below its own.
            epoch = max(row.epoch, shard.epoch)
            command = UpdateShard(name, row.state, row.addresses, group_id, epoch)
            await self.propose(command, self._deadline())
        except ApiError as error:
            if self._obstacles.get(name) != error.message:
                self._obstacles[name] = why = error.message
                logger.info("shard {name} cannot open yet: {why}", name=name, why=why)
        else:
            logger.info("shard {name} has joined", name=name)

    async def _require_known(self, name: str) -> None:
        if name not in await self.shard_map.verify(self._deadline()):
            raise ApiError(
                "conflict",
                "its files hold accounts or orders that this shop does not know: stop "
                "its replicas, move their files away, and start them again",
            )

    async def _update(self, row: ShardRow, check_id: bool) -> None:
        addresses, group_id, epoch = row.addresses, row.group_id, row.epoch
        if check_id or group_id is None:
            with suppress(ApiError):
                soon = self._clock.seconds() + MAP_POLL_SECONDS
                shard = await self._identify(row.name, soon)
                group_id, epoch = shard.group_id, max(row.epoch, shard.epoch)
        if self._membership.latest_report(row.name) is not None:
            addresses = self._membership.topology.group(row.name).replicas_setting
        if (addresses, group_id, epoch) != (row.addresses, row.group_id, row.epoch):
            command = UpdateShard(row.name, row.state, addresses, group_id, epoch)
            await self.propose(command, self._deadline())

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._dispatcher.logger.failure("the shard map's task failed", failure)
            self._dispatcher.on_fatal_error(failure)
