"""Warns while the ``[shop]`` section of the configuration differs between processes.

A customer's terms of sale would then depend on which process serves the request.
"""

import socket
from contextlib import suppress
from functools import partial
from typing import override

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.timeouts import gather
from cartnet.config.placement import ProcessPlan
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.shop.api.sender import send
from cartnet.shop.settings.calls import (
    COMPARE_FILE_SETTINGS,
    GET_SETTINGS,
    CompareFileSettings,
    FileDifferences,
)
from cartnet.shop.settings.file_registry import FILE_REPORT_SECONDS
from cartnet.shop.settings.model import settings_from_file
from cartnet.supervisor.periodic_check import PeriodicCheck


class ShopSectionCheck(PeriodicCheck):
    """Sends this process's ``[shop]`` section to all balancers for comparison.

    It stops once the shop's settings have been saved, because they override the
    section.

    :ivar differences: how the other processes' sections differ, or None if they don't.
    """

    failure_message = "comparing the [shop] sections failed"

    def __init__(
        self,
        plan: ProcessPlan,
        membership: MembershipView,
        balancers: GroupClient,
        inventory: Client,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        super().__init__(clock, logger)
        self.differences: FileDifferences | None = None
        self._source = plan.configuration.source
        self._report = COMPARE_FILE_SETTINGS.bind(
            CompareFileSettings(
                _describe_process(plan), settings_from_file(plan.configuration.shop)
            )
        )
        self._membership = membership
        self._balancers = balancers
        self._inventory = inventory

    @override
    async def _run(self) -> None:
        while True:
            with suppress(ApiError):
                settings = await send(self._inventory.call, GET_SETTINGS(), resend=True)
                if settings.version:
                    self.differences = None
                    return
                await self._compare()
            await self._pause(FILE_REPORT_SECONDS)

    async def _ask(self, balancer: str) -> FileDifferences | None:
        transport = partial(self._balancers.call_member, balancer)
        try:
            return await send(transport, self._report, timeout=FILE_REPORT_SECONDS)
        except ApiError:
            return None  # It is down, or runs a release that lacks the call.

    async def _compare(self) -> None:
        names = self._membership.topology.balancers.names
        outcomes = await gather([self._ask(name) for name in names])
        replies = [each for each in outcomes if each is not None]
        if replies:
            keys = sorted({key for each in replies for key in each.keys})
            processes = sorted({name for each in replies for name in each.processes})
            self._update(
                FileDifferences(tuple(keys), tuple(processes)) if keys else None
            )

    def _update(self, differences: FileDifferences | None) -> None:
        before, self.differences = self.differences, differences
        if differences is None:
            if before is not None:
                self._logger.info("all running hosts now have the same [shop] settings")
        elif before is None or not {*differences.keys} <= {*before.keys}:
            warn(
                self._logger,
                f"{self._source}: [shop] {', '.join(differences.keys)}: this host"
                f" differs from {', '.join(differences.processes)}, so customers get"
                " different terms. Give all hosts the same [shop] section and restart"
                " them, or save the right values on the operator's Settings page",
            )


def _describe_process(plan: ProcessPlan) -> str:
    """Return a name that tells this process from the others, and survives a restart."""
    if plan.replicas:
        name = plan.replicas[0]
        host, _ = split(plan.configuration.topology.member(name).address)
        return f"{host} ({'supervisor of ' if plan.processes else ''}{name})"
    port = plan.console and parse_endpoint(plan.console).port
    return f"{socket.gethostname()} (web server{f' on port {port}' if port else ''})"
