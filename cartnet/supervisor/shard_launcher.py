"""Starts this host's replicas of shards that were added at run time.

Such shards are in the shard map, but not in the configuration file.
"""

import socket
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Final

from twisted.internet.defer import Deferred, DeferredList, DeferredLock
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.manual import cite_manual
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.topology import Group
from cartnet.replication.storage.claims import discard_if_unformed
from cartnet.replication.storage.owner import Owner
from cartnet.replication.storage.traces import START_EMPTY_SUFFIX
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.missing_shards import shards_with_files
lazy from cartnet.supervisor.interfaces import Supervisor

LEADER_RETRY_SECONDS: Final = 1.0
"""The interval at which a host without a shard's files looks for the shard's leader."""


def is_port_free(plan: ProcessPlan, address: str) -> bool:
    """Return whether a replica could listen on a local address."""
    host, port = split(address)
    host = plan.interfaces.get(host, host)
    try:
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind((host, port))
    except OSError:
        return False
    return True


class ShardLauncher:
    """Follows the shard map, and starts each added shard's local replicas once.

    A replica whose port is taken is left to the process that has the port. If a
    shard has already formed but has no files in the data folder, its replicas start
    only once it has a leader to copy from. Otherwise they could form an empty group
    while the shard's data lies in another folder.

    :param find_leader: returns the name of a group's leader, or None if it has none.
    """

    def __init__(
        self,
        plan: ProcessPlan,
        shard_map: ShardMap,
        supervisor: Supervisor,
        find_leader: Callable[[str], Awaitable[str | None]],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._plan = plan
        self._shard_map = shard_map
        self._supervisor = supervisor
        self._find_leader = find_leader
        self._clock = clock
        self._logger = logger
        self._retry: IDelayedCall | None = None
        self._warned: set[str] = set()
        self._lock = DeferredLock()
        self._configured = {each.name for each in plan.configuration.topology.shards}

        shard_map.watch(self._on_change)

    async def resume(self) -> list[str]:
        """Start the shards that ran here before; return those that serve users."""
        if shards_with_files(self._plan.configuration.data) <= self._configured:
            return []
        # If the shard map cannot be read now, the shards start once it can.
        with suppress(ApiError):
            await self._shard_map.refresh(None)
        await self._on_change()
        here = {self._plan.group_of(name).name for name in self._supervisor.names}
        added = here - self._configured
        return [name for name in self._shard_map.serving if name in added]

    def _on_change(self) -> Deferred[None]:
        launched = self._lock.run(lambda: Deferred.fromCoroutine(self._launch_all()))
        return launched.addErrback(
            lambda failure: self._logger.failure("could not start a shard", failure)
        )

    async def _launch_all(self) -> None:
        for row in list(self._shard_map.rows.values()):
            if row.name in self._configured or row.state == "lost":
                continue
            launched = self._plan.added_shards.get(row.name)
            if row.state == "joining" and row.group_id is None:
                # Launch again if a repeated add-shard has corrected the addresses.
                if launched != row.group:
                    await self._launch(row.group)
            elif launched is None:
                if row.name in shards_with_files(self._plan.configuration.data):
                    await self._launch(row.group)
                else:
                    await self._rebuild(row.group)

    async def _rebuild(self, group: Group) -> None:
        """Start the local replicas of a shard without files, or try again later."""
        plan = self._plan
        local = [each for each in group.members if plan.is_local(each.address)]
        has_leader = bool(local) and await self._find_leader(group.name) is not None
        if not local or self._startable(group) != [each.name for each in local]:
            plan.added_shards[group.name] = group  # Other processes run this shard.
            return
        missing = f"shard {group.name} has no files in {plan.configuration.data}"
        names = " and ".join(member.name for member in local)
        if has_leader:
            self._logger.info(
                "{missing}: starting {names}, to copy the data from the shard's leader",
                missing=missing,
                names=names,
            )
            await self._launch(group)
            return
        if (plan.configuration.data / f"{group.name}{START_EMPTY_SUFFIX}").exists():
            await self._launch(group)
            return
        if group.name not in self._warned:
            self._warned.add(group.name)
            warn(
                self._logger,
                f"{missing} and no leader to copy them from, so {names} cannot start"
                " yet. Start the shard's other replicas, or stop cartnet and put the"
                " files back. If they are gone, see"
                f" {cite_manual('operator/repair', 'A group without data')}",
            )
        if self._retry is None or not self._retry.active():
            self._retry = self._clock.callLater(LEADER_RETRY_SECONDS, self._on_change)

    def _startable(self, group: Group) -> list[str]:
        """Return the local replicas whose ports are free, and log the others."""
        names = []
        for member in group.members:
            if not self._plan.is_local(member.address):
                continue
            if is_port_free(self._plan, member.address):
                names.append(member.name)
            else:
                self._logger.info(
                    "not starting {member.name} here: another process has"
                    " {member.address}",
                    member=member,
                )
        return names

    async def _launch(self, group: Group) -> None:
        plan, supervisor = self._plan, self._supervisor
        for name in filter(group.is_replica_name, supervisor.names):
            with suppress(ApiError):  # It is dead already.
                await supervisor.kill(name)
        names = self._startable(group)
        for name in names:
            # An earlier attempt with a wrong address may have left an empty database.
            owner = Owner.of(plan.configuration.topology.cluster, group, name)
            discard_if_unformed(plan.database(name), owner)
        plan.added_shards[group.name] = group
        supervisor.host(group, names)
        # The supervisor logs a replica that fails to start, so ignore the error here.
        # The admin command `start` can try again.
        starts = [supervisor.start(name) for name in names]
        for start in starts:
            start.addErrback(lambda failure: failure.trap(ApiError))
        await DeferredList(starts)
