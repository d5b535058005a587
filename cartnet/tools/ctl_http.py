"""``cartnet ctl --url``: runs admin commands through the web server's HTTP API.

The commands and their output are the same as on the admin port.
"""

from collections.abc import Mapping, Sequence
from typing import Any, NoReturn

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.base.timeouts import pause
from cartnet.ops.admin.commands import AdminCommandRunner
from cartnet.ops.admin.replies import reply_text
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.replication.cluster.topology import Group, Kind, Member, Topology
from cartnet.replication.replica.status import Status
from cartnet.shop.accounts.calls import RESET_OPERATOR_PASSWORD
from cartnet.shop.accounts.totp.calls import CREATE_LOGIN_CODE, REMOVE_TOTP
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.catalogue.calls import CHANGE_ITEM, SET_STOCK
from cartnet.supervisor.cluster import STATUS_SECONDS_MAX, demote_stale_leaders
from cartnet.supervisor.shard_admin import ChangedShard, ShardSummary, ShardVerb
from cartnet.tools.http_client import ConsoleClient, console_client, run_and_close
from cartnet.web.definitions import (
    CONTROL_REPLICA,
    CONTROL_SHARD,
    CREATE_SHARD,
    GET_CLUSTER,
    GET_SHARDS,
    TRANSFER,
)


class _ReportedGroup(msgspec.Struct):
    name: str
    kind: Kind
    members: tuple[str, ...]
    leader: str | None


class _ClusterReport(msgspec.Struct):
    """The fields of the console's ``GET /cluster`` response that ``ctl`` uses."""

    cluster: str
    groups: tuple[_ReportedGroup, ...]
    replicas: tuple[Status, ...]
    upgrade_unfinished: bool = False


class HttpInventory:
    """Sends the admin commands' calls to the inventory group as HTTP requests."""

    def __init__(self, console: ConsoleClient) -> None:
        self._console = console

    async def call(
        self, call: str, args: Mapping[str, Any], /, *, resend: bool
    ) -> msgspec.Raw:
        if call == RESET_OPERATOR_PASSWORD.name:
            raise ApiError(
                "forbidden",
                "to reset a lost password, run this on a host of the cluster without"
                " --url; to change a known one, use the operator's page",
            )
        if call in (REMOVE_TOTP.name, CREATE_LOGIN_CODE.name):
            raise _admin_port_error()
        if call == SET_STOCK.name:
            change = CHANGE_ITEM(item=args["item"], stock=args["stock"])
            return await send_raw(self._console.call, change)
        return await self._console.call(call, args)


class HttpShards:
    """Implements :class:`cartnet.ops.admin.commands.ShardControl` over HTTP."""

    def __init__(self, console: ConsoleClient) -> None:
        self._console = console

    async def fetch(self) -> Sequence[ShardSummary]:
        return (await send(self._console.call, GET_SHARDS())).shards

    async def add(self, name: str, addresses: Sequence[str]) -> ShardSummary:
        call = CREATE_SHARD(name=name, addresses=tuple(addresses))
        return await send(self._console.call, call)

    async def change(self, verb: ShardVerb, name: str) -> ChangedShard:
        call = CONTROL_SHARD(name=_checked_name(name), command=verb)
        return await send(self._console.call, call)

    async def call_for_user(self, call: BoundCall[object], username: str) -> NoReturn:
        raise _admin_port_error()


class HttpUpgrade:
    """Reads from the console's report whether an upgrade is unfinished."""

    def __init__(self, console: ConsoleClient) -> None:
        self._console = console

    async def fetch_is_unfinished(self) -> bool:
        return (await _fetch_report(self._console)).upgrade_unfinished

    async def finish(self) -> NoReturn:
        raise _admin_port_error()


class HttpCluster:
    """Implements :class:`cartnet.ops.admin.commands.ClusterControl` over HTTP."""

    def __init__(self, console: ConsoleClient, topology: Topology, clock: Any) -> None:
        self._clock = clock
        self.topology = self.combined_topology = topology
        self.inventory = HttpInventory(console)
        self.shards = HttpShards(console)
        self.upgrade = HttpUpgrade(console)
        self._console = console

    async def statuses(self) -> list[Status]:
        return list((await _fetch_report(self._console)).replicas)

    async def wait_for_statuses(self, group: str | None = None) -> list[Status]:
        """Ask again while a replica is unreachable, because it may only be slow."""
        deadline = self._clock.seconds() + SLOW_HOST_SECONDS_MAX
        found: dict[str, Status] = {}
        while True:
            for each in await self.statuses():
                is_news = each.state != "unreachable" or each.name not in found
                if is_news and group in (None, each.group):
                    found[each.name] = each
            states = {each.state for each in found.values()}
            if "unreachable" not in states or self._clock.seconds() >= deadline:
                return demote_stale_leaders([*found.values()])
            await pause(self._clock, STATUS_SECONDS_MAX)

    async def leader(self, group: str) -> str | None:
        for each in (await _fetch_report(self._console)).groups:
            if each.name == group:
                return each.leader
        raise ApiError("not_found", f"no group is called {group}")

    async def heal_all(self) -> list[str]:
        healed = []
        statuses = await self.statuses()
        for status in (each for each in statuses if each.state == "unreachable"):
            try:
                await self.control("heal", status.name)
            except ApiError as error:
                # The replica is unreachable for some other reason than isolation.
                if error.code not in ("conflict", "unavailable"):
                    raise
            else:
                healed.append(status.name)
        return healed

    async def transfer(self, group: str, target: str) -> None:
        call = TRANSFER(group=_checked_name(group), to=target)
        await send_raw(self._console.call, call)

    async def add_replica(self, group: str, address: str) -> NoReturn:
        raise _membership_error()

    async def remove_replica(self, name: str) -> NoReturn:
        raise _membership_error()

    async def control(self, verb: str, name: str) -> None:
        call = CONTROL_REPLICA(replica=_checked_name(name), command=verb)
        await send_raw(self._console.call, call)


def _admin_port_error() -> ApiError:
    return ApiError("forbidden", "run this on a host of the cluster without --url")


def _membership_error() -> ApiError:
    return ApiError(
        "forbidden",
        "to add or remove a replica, run this on a host of the cluster without --url",
    )


async def run_command(
    reactor: Any,
    url: str,
    password: OperatorPassword,
    words: Sequence[str],
    timeout: float,
) -> tuple[str, bool]:
    """Run one admin command, and return its reply and whether it succeeded.

    :raises ToolError: if the console does not respond or the login fails.
    """
    # Commands such as restart and add-shard are not safe to repeat.
    console = console_client(reactor, url, password, timeout, "never")

    async def run() -> tuple[str, bool]:
        try:
            report = await _fetch_report(console)
        except ApiError as error:
            raise ToolError(f"{console.transport.address}: {error.message}") from None
        cluster = HttpCluster(console, _topology(report), reactor)
        return await _reply(AdminCommandRunner(cluster), list(words))

    return await run_and_close(console, run())


async def _reply(commands: AdminCommandRunner, words: list[str]) -> tuple[str, bool]:
    as_json = words[:1] == ["json"]
    if as_json:
        words = words[1:]
    try:
        if words[:1] in (["exit"], ["quit"], ["password"]):
            raise ApiError(
                "bad_request", f"{words[0]} is only available on the admin port"
            )
        outcome = await commands.run(words or ["json"])
    except ApiError as error:
        return reply_text(error, as_json), False
    return reply_text(outcome, as_json), True


async def _fetch_report(console: ConsoleClient) -> _ClusterReport:
    response = await send_raw(console.call, GET_CLUSTER())
    try:
        return msgspec.json.decode(response, type=_ClusterReport)
    except msgspec.ValidationError as error:
        raise ConnectionError(f"its cluster report is invalid: {error}") from None


def _topology(report: _ClusterReport) -> Topology:
    addresses = {status.name: status.address for status in report.replicas}
    groups = [
        Group(
            group.name,
            group.kind,
            tuple(Member(name, addresses[name]) for name in group.members),
        )
        for group in report.groups
    ]
    return Topology(report.cluster, tuple(groups))


def _checked_name(name: str) -> str:
    """Return ``name``; raise ``not_found`` if it is no valid replica or group name."""
    if not name.replace("-", "").replace("_", "").replace(".", "").isalnum():
        raise ApiError("not_found", f"no replica or group is called {name}")
    return name
