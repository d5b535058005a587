"""Shuts out processes of older releases before the shop uses a feature they lack.

A replica group upgrades its format version without waiting for its clients, such as web
servers. A client on an older release would ignore a new setting, or misread new data.
So the first call that needs the new format version waits until no older process is
left, and then makes every group refuse such processes permanently.

A write by staff or a program needs the version of its call, and that of the arguments
which it uses (:mod:`cartnet.shop.api.argument_versions`). Reads and customers' calls
shut nobody out.
"""

from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.objects.store import Versions
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.calls import GET_VERSIONS, REQUIRE_VERSION
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap

type StaffCheck = Callable[[RequestContext], Awaitable[bool]]

GATE_SECONDS_MAX: Final = 2.0
"""The longest that the first use of a new feature waits for an upgrade to finish."""

POLL_SECONDS: Final = 0.25

MEMBER_SECONDS_MAX: Final = 1.0
"""The longest wait for a replica's list of the older processes connected to it.

The wait is also limited to a third of the request's remaining time, so that a silent
replica leaves enough time for the write.
"""


class ReleaseGate:
    """Makes sure that only processes which support a format version can use the shop.

    :param groups: A client for each group, by name.
    :param shard_map: None if the configured shards are fixed, as on PostgreSQL.
    """

    def __init__(
        self,
        topology: Topology,
        groups: Mapping[str, Client],
        clock: IReactorTime,
        shard_map: ShardMap | None = None,
    ) -> None:
        self._balancers = groups[topology.balancers.name]
        self._shards = ShardClients(topology, groups, shard_map)
        self._inventory = groups[topology.inventory.name]
        self._clients = groups
        self._clock = clock
        self._minimum = 0  # The highest version that is known to be required.

    @property
    def _groups(self) -> list[Client]:
        shards = [self._clients[name] for name in self._shards if name in self._clients]
        # The inventory is updated last. Once it requires a format version, all other
        # groups are therefore known to require it too.
        return [self._balancers, *shards, self._inventory]

    def wrap(self, call: AnyCall, handler: Handler, is_staff: StaffCheck) -> Handler:
        """Wrap a call's route so that it first shuts out older processes, if needed.

        The group that handles such a call can also demand a format version with the
        error detail ``NEEDS_VERSION``, for example because the catalogue would become
        large.

        :param is_staff: Returns whether the caller is staff, or raises if the caller
            may not make the call.
        """
        if call.is_staff_write:
            return partial(self._call, handler, is_staff)
        return handler

    async def _call(
        self, handler: Handler, is_staff: StaffCheck, context: RequestContext
    ) -> object:
        version = _required_version(context)
        if version > self._minimum and await is_staff(context):
            await self.require(version, context.deadline)
        try:
            return await handler(context)
        except ApiError as error:
            version = error.details.get(NEEDS_VERSION, 0)
            # A group of a later release may need a version that this process lacks.
            if version not in versions.RELEASES:
                raise
        # The group has checked the caller's right and has changed nothing, so it is
        # safe to shut out the older processes and repeat the call.
        self._minimum = 0
        await self.require(version, context.deadline)
        return await handler(context)

    async def require(self, version: int, deadline: float) -> None:
        """Make all groups refuse processes that do not support a format version.

        Nothing happens if they already do. Otherwise this first looks for connected
        processes of older releases, to avoid cutting off one that is in use. The search
        may miss a process that connects later, or is connected only to an unresponsive
        replica. Each replica disconnects such a process when it applies the change.

        :raises ApiError: ``unavailable`` if a group is down or not upgraded, or an
            older process is still running.
        """
        if version <= self._minimum:
            return
        reports = await self._ask_members(self._inventory, deadline)
        if _highest_minimum(reports) < version:
            await self._await_upgrade(version, reports, deadline)
            for group in self._groups:
                await _require_version(group, version, deadline)
        self._minimum = max(self._minimum, version)

    async def require_newest(self, deadline: float) -> None:
        """Discover any new shards, and then shut out every older release."""
        await self._shards.all(deadline)
        await self.require(versions.NEWEST, deadline)

    async def seconds_without_older(self, deadline: float) -> int:
        """Return for how long no replica has had a client of an older release.

        :raises ApiError: ``unavailable`` if a group is down.
        """
        reports = await self._ask_groups(self._groups, deadline)
        seconds = (e.seconds_without_older for group in reports.values() for e in group)
        return min(seconds, default=0)

    async def extend_to(self, shard: Client, deadline: float) -> None:
        """Make a joining shard refuse the processes that the other groups refuse."""
        reports = await self._ask_members(self._inventory, deadline)
        minimum = max(versions.OLDEST_SERVED, _highest_minimum(reports))
        await _require_version(shard, minimum, deadline)

    async def _await_upgrade(
        self, version: int, inventory_reports: list[Versions], deadline: float
    ) -> None:
        give_up_at = min(deadline, self._clock.seconds() + GATE_SECONDS_MAX)
        reports = await self._ask_groups(self._groups[:-1], deadline)
        reports[self._inventory.group.name] = inventory_reports
        while blocker := _find_blocker(version, reports):
            if self._clock.seconds() + POLL_SECONDS >= give_up_at:
                release = versions.RELEASES[version]
                raise still_upgrading(
                    "the shop",
                    f"this needs cartnet {release} everywhere, but {blocker}",
                )
            await pause(self._clock, POLL_SECONDS)
            reports = await self._ask_groups(self._groups, deadline)

    async def _ask_groups(
        self, groups: list[Client], deadline: float
    ) -> dict[str, list[Versions]]:
        """Return the version reports of each group's members, fetched concurrently."""
        reports = await gather(self._ask_members(each, deadline) for each in groups)
        return dict(zip((each.group.name for each in groups), reports, strict=True))

    async def _ask_members(self, group: Client, deadline: float) -> list[Versions]:
        """Return a version report from each member that responds.

        :raises ApiError: ``unavailable`` if no member responds.
        """
        remaining = max(0.0, deadline - self._clock.seconds())
        timeout = min(MEMBER_SECONDS_MAX, remaining / 3)
        outcomes = await group.call_members(GET_VERSIONS.name, timeout=timeout)
        if _are_all_silent(outcomes) and (left := deadline - self._clock.seconds()) > 0:
            outcomes = await group.call_members(GET_VERSIONS.name, timeout=left)
        if _are_all_silent(outcomes):
            raise ApiError(
                "unavailable", f"group {group.group.name} is not responding: try again"
            )
        return [
            GET_VERSIONS.decode_response(each)
            for each in outcomes
            if isinstance(each, msgspec.Raw)
        ]


def _required_version(context: RequestContext) -> int:
    """Return the format version that every process needs for a request, or 0."""
    call = context.call
    for_call = call.since if call.since > versions.OLDEST_SERVED else 0
    return max(for_call, call.argument_versions.required_version(context.args))


def _are_all_silent(outcomes: list[msgspec.Raw | ApiError]) -> bool:
    return all(isinstance(each, ApiError) for each in outcomes)


def _highest_minimum(reports: list[Versions]) -> int:
    return max((report.minimum for report in reports), default=0)


def _find_blocker(
    version: int, reports_by_group: Mapping[str, list[Versions]]
) -> str | None:
    """Describe the groups that are not upgraded, or else the older processes."""
    behind: list[str] = []
    names_by_host: dict[str, set[str]] = {}
    for name, reports in reports_by_group.items():
        if all(report.version < version for report in reports):
            behind.append(f"group {name}")
        for client in [each for report in reports for each in report.older_clients]:
            if client.speaks < version:
                names_by_host.setdefault(client.host, set()).add(client.name)
    if behind:
        return (
            f"the upgrade of {', '.join(behind)} has not finished "
            "(`cartnet ctl list` shows why)"
        )
    hosts = [
        f"{host} ({', '.join(sorted(names))})"
        for host, names in sorted(names_by_host.items())
    ]
    return f"an older release still runs on {', '.join(hosts)}" if hosts else None


async def _require_version(group: Client, version: int, deadline: float) -> None:
    """Make one group refuse processes that do not support format ``version``."""
    try:
        await send(
            group.call, REQUIRE_VERSION(version=version), resend=True, deadline=deadline
        )
    except ApiError as error:
        if error.code != "timeout":
            raise
        # Report `unavailable` instead of `timeout`, because the caller's own write has
        # certainly not happened.
        raise ApiError(
            "unavailable", f"group {group.group.name} is not responding: try again"
        ) from error
