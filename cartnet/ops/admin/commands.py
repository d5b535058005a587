"""Runs the admin commands defined in :mod:`cartnet.shop.api.admin_commands`."""

from collections.abc import Awaitable, Sequence
from typing import Any, Protocol, cast

import msgspec

from cartnet import __version__
from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.base.limits import STOCK_MAX
from cartnet.ops.admin.format import columns, format_list, format_shards, format_status
from cartnet.ops.admin.replies import AdminReply
from cartnet.replication.cluster.topology import Topology, describe_group
from cartnet.replication.replica.status import Status
from cartnet.shop.accounts.calls import RESET_OPERATOR_PASSWORD
from cartnet.shop.accounts.totp.calls import CREATE_LOGIN_CODE, REMOVE_TOTP
from cartnet.shop.api.admin_commands import (
    ADMIN_COMMANDS,
    REPLICA_CONTROLS,
    RUN_REPLICA,
)
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.catalogue.calls import (
    GET_INVENTORY,
    GET_ITEM,
    RESET_INVENTORY,
    SET_STOCK,
)
from cartnet.shop.catalogue.results import Item
from cartnet.shop.sessions.users import OPERATOR
from cartnet.supervisor.membership_admin import MembershipChange
from cartnet.supervisor.shard_admin import ChangedShard, ShardSummary, ShardVerb
from cartnet.supervisor.upgrade_admin import advise_on_upgrade


def is_write_command(words: list[str]) -> bool:
    """Return whether the command changes the cluster or the shop."""
    match words:
        case ["stock", *rest]:
            return len(rest) > 1
        case [verb, *_]:
            return verb in ADMIN_COMMANDS and ADMIN_COMMANDS[verb].is_write
    return False


class InventoryClient(Protocol):
    """The client interface through which admin commands call the inventory group.

    It has a single method so that ``ctl --url`` can implement it over HTTP.
    """

    def call(
        self, call: str, args: dict[str, Any], /, *, resend: bool
    ) -> Awaitable[msgspec.Raw]:
        """Send a call to the inventory's leader and return the raw response."""


_FAULT_TOLERANT_REPLICAS_MIN = 3


class ShardControl(Protocol):
    """The methods of :class:`cartnet.supervisor.shard_admin.ShardAdmin` used here."""

    async def fetch(self) -> Sequence[ShardSummary]: ...

    async def add(self, name: str, addresses: Sequence[str], /) -> ShardSummary: ...

    async def change(self, verb: ShardVerb, name: str, /) -> ChangedShard: ...

    async def call_for_user(
        self, call: BoundCall[object], username: str, /
    ) -> None: ...


class UpgradeControl(Protocol):
    """The methods of :class:`~cartnet.supervisor.upgrade_admin.UpgradeAdmin`."""

    async def fetch_is_unfinished(self) -> bool: ...

    async def finish(self) -> None: ...


class ClusterControl(Protocol):
    """The cluster operations that admin commands need.

    They are documented on :class:`cartnet.supervisor.cluster.Cluster`, and raise
    ``ApiError`` on failure.
    """

    @property
    def topology(self) -> Topology: ...

    @property
    def combined_topology(self) -> Topology: ...

    @property
    def inventory(self) -> InventoryClient: ...

    @property
    def shards(self) -> ShardControl: ...

    @property
    def upgrade(self) -> UpgradeControl: ...

    async def wait_for_statuses(self, group: str | None = None) -> Sequence[Status]: ...

    async def leader(self, group: str, /) -> str | None: ...

    async def control(self, verb: str, name: str, /) -> None: ...

    async def heal_all(self) -> Sequence[str]: ...

    async def transfer(self, group: str, target: str, /) -> None: ...

    async def add_replica(self, group: str, address: str, /) -> MembershipChange: ...

    async def remove_replica(self, name: str, /) -> MembershipChange: ...


class AdminCommandRunner:
    """Runs admin commands against a cluster.

    Commands that affect only the connection are handled by ``AdminSession`` instead.
    """

    def __init__(self, cluster: ClusterControl) -> None:
        self._cluster = cluster

    @property
    def _is_on_postgresql(self) -> bool:
        return not self._cluster.topology.inventory.members

    async def run(self, words: list[str]) -> AdminReply:
        """Run one command and return its reply.

        :raises ApiError: if the command fails.
        """
        match words:
            case ["help", *topics]:
                return _help(topics)
            case ["list"]:
                return await self._list()
            case [verb, name] if verb in REPLICA_CONTROLS:
                await self._cluster.control(verb, name)
                return _text_reply(f"{ADMIN_COMMANDS[verb].past_tense} {name}")
            case ["heal"]:
                return await self._heal_all()
            case ["transfer", group, name]:
                await self._cluster.transfer(group, name)
                return _text_reply(f"transferred {group} to {name}")
            case ["add-replica", group, address]:
                added = await self._cluster.add_replica(group, address)
                next_step = f"start it on its host: {RUN_REPLICA} {added.name}"
                summary = f"added {added.name} at {address}"
                if added.already:
                    # The operator may be retrying after a timeout, so still give the
                    # next steps.
                    summary = f"{added.name} at {address} is a member already"
                    next_step = f"if that replica is not running, {next_step}"
                return _membership_reply(summary, added, next_step)
            case ["remove-replica", name]:
                removed = await self._cluster.remove_replica(name)
                next_step = f"stop it, and delete {name}.db"
                return _membership_reply(f"removed {name}", removed, next_step)
            case ["shards"]:
                shards = await self._cluster.shards.fetch()
                return AdminReply(tuple(format_shards(shards)), shards)
            case ["add-shard", name, *addresses] if addresses:
                shard = await self._cluster.shards.add(name, addresses)
                return _shard_reply(shard, *_replica_count_warning(shard))
            case ["close-shard" | "open-shard" | "lose-shard" as command, name]:
                verb = cast("ShardVerb", command.removesuffix("-shard"))
                return _changed_shard_reply(
                    await self._cluster.shards.change(verb, name)
                )
            case ["finish-upgrade"]:
                return await self._finish_upgrade()
            case ["status"]:
                return await self._status(None)
            case ["status", what]:
                return await self._status(what)
            case ["leader", group]:
                return await self._leader(group)
            case ["stock"]:
                return await self._stock(None)
            case ["stock", item]:
                return await self._stock(item)
            case ["stock", item, quantity]:
                return await self._set_stock(item, quantity)
            case ["reset-inventory"]:
                await self._change(RESET_INVENTORY())
                return await self._stock(None)
            case ["reset-operator-password"]:
                return await self._reset_operator_password()
            case ["remove-totp", username]:
                return await self._remove_totp(username)
            case ["login-code"]:
                inventory = self._cluster.inventory
                created = await send(inventory.call, CREATE_LOGIN_CODE(), resend=True)
                return _text_reply(created.code)
            case _:
                raise usage_error(words[0])

    async def _list(self) -> AdminReply:
        statuses = await self._cluster.wait_for_statuses()
        not_added = {*self._cluster.combined_topology.names} - {
            *self._cluster.topology.names
        }
        return AdminReply(tuple(format_list(statuses, not_added)), statuses)

    async def _status(self, name: str | None) -> AdminReply:
        topology = self._cluster.combined_topology
        if name is None:
            statuses = await self._cluster.wait_for_statuses()
        elif name in topology.names:
            statuses = await self._replica_status(name)
        elif name in [group.name for group in topology.groups]:
            statuses = await self._cluster.wait_for_statuses(name)
        else:
            raise ApiError(
                "not_found", f"no replica or group is called {one_line(name)}"
            )
        lines = [line for status in statuses for line in format_status(status)]
        if name is None and await self._cluster.upgrade.fetch_is_unfinished():
            advice = advise_on_upgrade(on_postgresql=self._is_on_postgresql)
            lines.append(f"the upgrade is not finished: {advice}")
        return AdminReply(tuple(lines), statuses)

    async def _finish_upgrade(self) -> AdminReply:
        await self._cluster.upgrade.finish()
        lines = [
            f"the upgrade is finished: the shop refuses releases before {__version__}"
        ]
        if self._is_on_postgresql:
            lines += [
                "on PostgreSQL, cartnet cannot check for older processes: upgrade or"
                " stop any that remain, because their writes now fail",
                "this ends the way back: an older release now needs its own backup",
            ]
        return AdminReply(tuple(lines), "\n".join(lines))

    async def _replica_status(self, name: str) -> list[Status]:
        # Query the whole group: only the new leader's term reveals a stale leader.
        group = self._cluster.combined_topology.group_of(name).name
        statuses = await self._cluster.wait_for_statuses(group)
        return [status for status in statuses if status.name == name]

    async def _heal_all(self) -> AdminReply:
        healed = await self._cluster.heal_all()
        text = f"healed {' '.join(healed)}" if healed else "nothing was isolated"
        return AdminReply((text,), healed)

    async def _leader(self, group: str) -> AdminReply:
        leader = await self._cluster.leader(group)
        if leader is None:
            if not self._cluster.topology.group(group).members:
                raise ApiError(
                    "conflict",
                    f"group {group} has no leader, because its data is in "
                    "PostgreSQL, not on replicas",
                )
            raise ApiError(
                "unavailable", f"{describe_group(group)} has no leader at the moment"
            )
        return _text_reply(leader)

    async def _read_items(self) -> tuple[Item, ...]:
        inventory = self._cluster.inventory
        try:
            return (await send(inventory.call, GET_INVENTORY(), resend=True)).items
        except ApiError as error:
            if error.code != "too_large":
                raise
        raise ApiError(
            "too_large",
            "the catalogue is too large to list: name an item, or export it",
        )

    async def _read_item(self, item: str) -> Item:
        inventory = self._cluster.inventory
        if is_valid(item, ItemId):
            try:
                return await send(inventory.call, GET_ITEM(item=item), resend=True)
            except ApiError as error:
                if error.code != "not_found":
                    raise
        raise ApiError("not_found", f"no item is called {one_line(item)}")

    async def _stock(self, item: str | None) -> AdminReply:
        items = (
            await self._read_items() if item is None else (await self._read_item(item),)
        )
        rows = [[each.id, str(each.stock)] for each in items]
        return AdminReply(tuple(columns(rows)), {each.id: each.stock for each in items})

    async def _change(self, call: BoundCall[object]) -> None:
        # Do not retry: that could overwrite a change made by someone else in between.
        await send_raw(self._cluster.inventory.call, call, resend=False)

    async def _set_stock(self, item: str, quantity: str) -> AdminReply:
        if not (quantity.isascii() and quantity.isdigit() and len(quantity) <= 20):
            raise _bad_stock(quantity)
        stock = int(quantity)
        if stock > STOCK_MAX:
            raise _bad_stock(quantity)
        await self._change(SET_STOCK(item=item, stock=stock))
        return AdminReply((f"{item}  {stock}",), {item: stock})

    async def _remove_totp(self, username: str) -> AdminReply:
        if username.casefold() == OPERATOR:
            await self._change(REMOVE_TOTP(username=OPERATOR))
        else:
            call = REMOVE_TOTP(username=username)
            await self._cluster.shards.call_for_user(call, username)
        return _text_reply(f"removed the second factor of {username}")

    async def _reset_operator_password(self) -> AdminReply:
        inventory = self._cluster.inventory
        reset = await send(inventory.call, RESET_OPERATOR_PASSWORD(), resend=False)
        if (password := reset.password) is None:
            # Do not change this text. In JSON mode, it is the only way for a client to
            # distinguish this reply from one that contains a new password.
            return _text_reply("the operator's password is the configured one again")
        return AdminReply((f"the operator's new password: {password}",), password)


def usage_error(verb: str) -> ApiError:
    """Return the error for wrong arguments to a command, or an unknown command."""
    if verb in ADMIN_COMMANDS:
        return ApiError("bad_request", f"usage: {ADMIN_COMMANDS[verb].usage}")
    return ApiError(
        "bad_request",
        f"there is no command {one_line(verb, 40)!r}; help lists the commands",
    )


def _help(topics: list[str]) -> AdminReply:
    match topics:
        case []:
            entries = list(ADMIN_COMMANDS.values())
        case [verb] if verb in ADMIN_COMMANDS:
            entries = [ADMIN_COMMANDS[verb]]
        case [verb]:
            raise usage_error(verb)
        case _:
            raise usage_error("help")
    rows = [[entry.usage, entry.description] for entry in entries]
    return AdminReply(
        tuple(columns(rows)), {entry.usage: entry.description for entry in entries}
    )


def _text_reply(text: str) -> AdminReply:
    return AdminReply((text,), text)


def _membership_reply(
    summary: str, changed: MembershipChange, next_step: str
) -> AdminReply:
    lines = (
        summary,
        f"put this into [{changed.section}] of the configuration, on every host:",
        f"replicas = {changed.replicas}",
        f"then {next_step}",
    )
    return AdminReply(lines, changed)


def _replica_count_warning(shard: ShardSummary) -> list[str]:
    if len(shard.addresses) >= _FAULT_TOLERANT_REPLICAS_MIN:
        return []
    return [
        "warning: with fewer than three replicas, it stops if one of them fails; "
        "use add-replica to add more"
    ]


def _changed_shard_reply(shard: ChangedShard) -> AdminReply:
    if shard.taken_usernames is None:
        lines = (
            f"{shard.name} is {shard.state}",
            "usernames were registered again while it was lost: run open-shard again "
            "in a moment to list them",
        )
        return AdminReply(lines, shard)
    if not shard.taken_usernames:
        return _shard_reply(shard)
    return _shard_reply(
        shard,
        "these usernames were registered again while it was lost, and stay with the "
        "new accounts; the old accounts are closed, and their orders are kept:",
        *shard.taken_usernames,
    )


def _shard_reply(shard: ShardSummary, *warnings: str) -> AdminReply:
    lines = [f"{shard.name} is {shard.state}", *warnings]
    if shard.state == "joining":
        lines += [
            "it opens once all its replicas run; to start one that `list` shows as "
            "dead, put this into the configuration on its host:",
            f"[shard:{shard.name}]",
            f"replicas = {' '.join(shard.addresses)}",
            f"then run there: {RUN_REPLICA} NAME",
            "to correct an address, run add-shard again",
        ]
    return AdminReply(tuple(lines), shard)


def _bad_stock(quantity: str) -> ApiError:
    return ApiError(
        "bad_request",
        f"the stock must be a whole number from 0 to {STOCK_MAX}, not "
        f"{one_line(quantity, 40)}",
    )
