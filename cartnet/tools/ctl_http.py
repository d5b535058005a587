"""``cartnet ctl --url``: runs admin commands through a console's HTTP API.

The commands and their output are those of the admin line. Only the way of reaching the
cluster differs.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NoReturn

import msgspec

from cartnet.base.errors import ApiError
from cartnet.ops.admin.commands import AdminCommandRunner
from cartnet.ops.admin.replies import Reply, reply_text
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Group, Kind, Member, Topology
from cartnet.replication.replica.status import Status
from cartnet.tools.http_client import ConsoleSession, item_path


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


class HttpInventory:
    """Maps the admin line's inventory calls to HTTP requests."""

    def __init__(self, web: ConsoleSession) -> None:
        self._web = web

    async def call(
        self, call: str, args: Mapping[str, Any], /, *, resend: bool
    ) -> msgspec.Raw:
        match call:
            case "get_inventory":
                response = await self._web.request("GET", "/inventory")
            case "reset_inventory":
                response = await self._web.request("POST", "/inventory/reset")
            case "reset_operator_password":
                raise ApiError(
                    "forbidden",
                    "a lost password is replaced on a host of the cluster, without"
                    " --url; one that is known is changed on the operator's page",
                )
            case _:
                assert call == "set_stock"
                response = await self._set_stock(args["item"], args["stock"])
        return msgspec.Raw(msgspec.json.encode(response))

    async def _set_stock(self, item: str, stock: int) -> Any:
        try:
            return await self._web.request("PATCH", item_path(item), {"stock": stock})
        except ApiError as refused:
            if refused.code not in {"not_found", "unavailable", "bad_request"}:
                raise
        # Release 0.1.0 can only replace a whole item. The same goes for an inventory
        # that is still being upgraded from it.
        inventory = await self._web.request("GET", "/inventory")
        for known in inventory["items"]:
            if known["id"] == item:
                body = {**known, "stock": stock}
                del body["id"]
                return await self._web.request("PUT", item_path(item), body)
        raise ApiError("not_found", f"no item is called {item}")


class HttpCluster:
    """Implements :class:`cartnet.ops.admin.commands.ClusterControl` over HTTP."""

    def __init__(self, web: ConsoleSession, topology: Topology) -> None:
        self.topology = self.everyone = topology
        self.inventory = HttpInventory(web)
        self._web = web

    async def statuses(self) -> list[Status]:
        return list((await _fetch_report(self._web)).replicas)

    async def group_statuses(self, group: str) -> list[Status]:
        return [each for each in await self.statuses() if each.group == group]

    async def leader(self, group: str) -> str | None:
        for each in (await _fetch_report(self._web)).groups:
            if each.name == group:
                return each.leader
        raise ApiError("not_found", f"no group is called {group}")

    async def heal_all(self) -> list[str]:
        healed = []
        statuses = await self.statuses()
        for status in (each for each in statuses if each.state == "unreachable"):
            try:
                await self.control("heal", status.name)
            except ApiError as refused:
                # The replica is unreachable for some other reason than isolation.
                if refused.code not in ("conflict", "unavailable"):
                    raise
            else:
                healed.append(status.name)
        return healed

    async def transfer(self, group: str, target: str) -> None:
        await self._web.request(
            "POST", f"/cluster/groups/{_segment(group)}/transfer", {"to": target}
        )

    async def add_replica(self, group: str, address: str) -> NoReturn:
        raise _membership_error()

    async def remove_replica(self, name: str) -> NoReturn:
        raise _membership_error()

    async def control(self, verb: str, name: str) -> None:
        path = f"/cluster/replicas/{_segment(name)}/{verb}"
        await self._web.request("POST", path)


def _membership_error() -> ApiError:
    return ApiError(
        "forbidden", "members are changed on a host of the cluster, without --url"
    )


async def command(
    reactor: Any, url: str, password: str, words: Sequence[str], seconds_max: float
) -> tuple[str, bool]:
    """Run one admin command, and return its reply and whether it succeeded.

    :raises ToolError: if the console does not respond or the login fails.
    """
    web = ConsoleSession(reactor, url, seconds_max)
    try:
        try:
            await web.log_in(password)
            report = await _fetch_report(web)
        except ApiError as refused:
            raise ToolError(f"{web.url}: {refused.message}") from None
        cluster = HttpCluster(web, _topology(report))
        return await _reply(AdminCommandRunner(cluster), list(words))
    except OSError as error:
        raise ToolError(
            f"no answer from the console at {web.url}: {error}; is it running?"
        ) from None
    finally:
        await web.close()


async def _reply(commands: AdminCommandRunner, words: list[str]) -> tuple[str, bool]:
    as_json = words[:1] == ["json"]
    if as_json:
        words = words[1:]
    outcome: Reply
    try:
        if words[:1] in (["exit"], ["quit"], ["password"]):
            raise ApiError("bad_request", f"{words[0]} is for the admin port alone")
        outcome = await commands.run(words or ["json"])
    except ApiError as refused:
        return reply_text(refused, as_json), False
    return reply_text(outcome, as_json), True


async def _fetch_report(web: ConsoleSession) -> _ClusterReport:
    response = await web.request("GET", "/cluster")
    try:
        return msgspec.convert(response, _ClusterReport)
    except msgspec.ValidationError as error:
        raise ConnectionError(f"its report of the cluster is unfit: {error}") from None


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


def _segment(name: str) -> str:
    """Return a name for use in a URL path. Valid names never need escaping."""
    if not name.replace("-", "").replace("_", "").replace(".", "").isalnum():
        raise ApiError("not_found", f"no replica or group is called {name}")
    return name
