"""Shuts out older processes before the shop first uses a feature of format version 7.

A group's upgrade does not wait for the processes that only call it, such as consoles.
An older process would ignore the saved settings, and misread refunds. So the first call
that needs version 7 waits until no older process is left, and then makes every group
refuse them for good. To protect another call, add it to :data:`GATED`.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.objects.store import Versions
from cartnet.shop.api.definitions import CALLS
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.catalogue.commands import needs_version_7
from cartnet.shop.catalogue.size import NEEDS_VERSION
from cartnet.shop.shards.clients import ShardClients

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Topology
    from cartnet.shop.accounts.rights import RightsChecker
    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.shards.follower import ShardMap

GATE_SECONDS_MAX: Final = 2.0
"""The longest that the first use of a new feature waits for an upgrade to finish."""

POLL_SECONDS: Final = 0.25

MEMBER_SECONDS_MAX: Final = 1.0
"""The longest wait for a replica's list of the older processes connected to it.

The wait is also limited to a third of the request's remaining time, so that a silent
replica leaves enough time for the write.
"""

_decode_versions = msgspec.json.Decoder(Versions).decode


GATED: Final[Mapping[str, Callable[[Any], bool]]] = {
    "change_settings": lambda _: True,
    "put_discount": lambda _: True,
    "put_page": lambda _: True,
    "refund_order": lambda _: True,
    "extend_payment": lambda _: True,
    "confirm_refund": lambda args: args.refund is not None,
    "put_item": needs_version_7,
    "change_item": needs_version_7,
    "stage_items": lambda args: any(map(needs_version_7, args.items)),
    "import_items": lambda _: False,
    "begin_import": lambda _: True,
}
"""The staff calls that may need version 7, each with a test of its arguments.

A call also needs it if the inventory says so, because the catalogue would become large.
"""


class ReleaseGate:
    """Makes sure that only processes which support version 7 can use the shop.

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
        self._passed = False

    @property
    def _groups(self) -> list[Client]:
        shards = [self._clients[name] for name in self._shards if name in self._clients]
        # The inventory comes last, so its minimum version vouches for all groups.
        return [self._balancers, *shards, self._inventory]

    def wrap(
        self, handlers: Mapping[str, Handler], rights: RightsChecker
    ) -> dict[str, Handler]:
        """Return the handlers, with the gate in front of those in :data:`GATED`."""
        return {
            name: partial(self._call, handler, rights) if name in GATED else handler
            for name, handler in handlers.items()
        }

    async def _call(
        self, handler: Handler, rights: RightsChecker, context: RequestContext
    ) -> object:
        request = context.request
        if not self._passed and GATED[request.call](context.args):
            right = CALLS[request.call].right
            assert right is not None, "only staff can shut processes out"
            await rights.require(request.session, right, context.deadline)
            await self.require(context.deadline)
        try:
            return await handler(context)
        except ApiError as error:
            if NEEDS_VERSION not in error.details:
                raise
        # The inventory has checked the caller's right, and has changed nothing.
        self._passed = False
        await self.require(context.deadline)
        return await handler(context)

    async def require(self, deadline: float, *, wait: bool = True) -> None:
        """Shut out older processes, unless that has been done.

        The search for older processes only avoids cutting off one that is in use. It
        may miss a process that connects later, or only to a replica that does not
        respond. Each replica disconnects such a process when it applies the change.

        :param wait: Whether to give an upgrade a moment to finish.
        :raises ApiError: ``unavailable`` if a group or an older process is in the way.
        """
        if self._passed:
            return
        reports = await self._ask_members(self._inventory, deadline)
        if all(report.minimum < versions.V7 for report in reports):
            await self._await_upgrade(reports, deadline, wait)
            for group in self._groups:
                await require_version(group, deadline)
        self._passed = True

    async def _await_upgrade(
        self, inventory_reports: list[Versions], deadline: float, wait: bool
    ) -> None:
        give_up_at = min(deadline, self._clock.seconds() + GATE_SECONDS_MAX)
        reports = await self._ask_groups(self._groups[:-1], deadline)
        reports[self._inventory.group.name] = inventory_reports
        while blocker := _find_blocker(reports):
            if not wait or self._clock.seconds() + POLL_SECONDS >= give_up_at:
                raise still_upgrading(
                    "the shop",
                    f"this needs cartnet {__version__} everywhere, but {blocker}",
                )
            await pause(self._clock, POLL_SECONDS)
            reports = await self._ask_groups(self._groups, deadline)

    async def _ask_groups(
        self, groups: list[Client], deadline: float
    ) -> dict[str, list[Versions]]:
        """Ask several groups at once, and return their members' reports by group."""
        reports = await gather(self._ask_members(each, deadline) for each in groups)
        return dict(zip((each.group.name for each in groups), reports, strict=True))

    async def _ask_members(self, group: Client, deadline: float) -> list[Versions]:
        """Return the reports of those members of a group that run this release.

        :raises ApiError: ``unavailable`` if no member of any release responds.
        """
        remaining = max(0.0, deadline - self._clock.seconds())
        timeout = min(MEMBER_SECONDS_MAX, remaining / 3)
        outcomes = await group.call_members("get_versions", timeout=timeout)
        # An older release does not know the call.
        if all(isinstance(e, ApiError) and e.code != "bad_request" for e in outcomes):
            raise ApiError(
                "unavailable", f"group {group.group.name} is not responding: try again"
            )
        return [
            _decode_versions(each) for each in outcomes if isinstance(each, msgspec.Raw)
        ]


def _find_blocker(reports_by_group: Mapping[str, list[Versions]]) -> str | None:
    """Describe the groups that are not upgraded, or else the older processes."""
    behind: list[str] = []
    names_by_host: dict[str, set[str]] = {}
    for name, reports in reports_by_group.items():
        if all(report.version < versions.V7 for report in reports):
            behind.append(f"group {name}")
        for client in [each for report in reports for each in report.older_clients]:
            if client.speaks < versions.V7:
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


async def require_version(group: Client, deadline: float) -> None:
    """Make one group refuse older processes."""
    try:
        await group.call(
            "require_version", {"version": versions.V7}, resend=True, deadline=deadline
        )
    except ApiError as error:
        if error.code != "timeout":
            raise
        # The caller's own write has certainly not happened.
        raise ApiError(
            "unavailable", f"group {group.group.name} is not responding: try again"
        ) from error
