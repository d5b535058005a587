"""Copies the tables of all groups from their leaders, while the shop is running.

Each group is copied at a different moment: first the shards, then the inventory group,
and last the username-to-shard directory. The inventory's copy may therefore refer to
orders that the shards' copies lack. A restore reconciles such differences.

The shard map says which shards to copy. If a shard opens meanwhile, it is copied too,
and then the inventory group and the directory are copied again.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import msgspec
from twisted.internet.task import deferLater

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.completeness import (
    groups_in_copy_order,
    shards_to_copy,
    with_shards,
)
from cartnet.ops.backups.format import Rows
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.replica.status import Status
from cartnet.replication.rpc.responses import CopyInfo
from cartnet.shop.api.calls import READ_COPY, STATUS, TAKE_COPY
from cartnet.shop.api.sender import send
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.shop.shards.calls import GET_SHARD_MAP
from cartnet.shop.shards.tables import ShardRow

POLL_SECONDS: Final = 0.1
"""The interval between polls of a leader that is still preparing its backup data."""

RETRY_SECONDS_MAX: Final = 60.0
"""A backup fails if copying a group makes no progress for this long."""

STATUS_SECONDS_MAX: Final = 1.0
"""The timeout for asking a replica why its group cannot be copied."""


class _Part(msgspec.Struct):
    rows: Rows


@dataclass(frozen=True)
class RunningShop:
    """The clients with which a backup reads a shop that runs on replicas.

    :ivar clients: a client for each group in ``membership``, by name.
    """

    configuration: Configuration
    environment: Environment
    membership: MembershipView
    clients: Mapping[str, GroupClient]
    pictures: ReplicatedStore

    @property
    def inventory(self) -> GroupClient:
        return self.clients[self.configuration.topology.inventory.name]

    @property
    def directory(self) -> GroupClient:
        return self.clients[self.configuration.topology.balancers.name]


async def copy_groups(
    shop: RunningShop,
    writer: BackupWriter,
    progress: Progress,
    warn: Progress,
    prepare: Callable[[str], Awaitable[None]] | None = None,
) -> None:
    """Copy every group that may hold data into the backup.

    :param warn: called when the copy has to wait for a group.
    :param prepare: called with a group's name just before the group is copied.
    :raises ToolError: if a group cannot be copied.
    """
    configuration, membership = shop.configuration, shop.membership
    rows = await _wait_for_shard_map(shop.environment, shop.directory, warn)
    shards = shards_to_copy(configuration, rows)
    while shards:
        topology = with_shards(configuration, rows).topology
        for group in groups_in_copy_order(topology, shards):
            if group.kind == "shard":
                membership.add_shard(group)
            if prepare is not None:
                await prepare(group.name)
            client = shop.clients[group.name]
            await _copy_group(shop.environment, client, group, writer, progress, warn)
        rows = [*writer.coverage.shard_map.values()]
        known = with_shards(configuration, rows).topology.shards
        locatable = {*writer.coverage.shard_map, *(shard.name for shard in known)}
        shards = writer.coverage.missing & locatable
    reports = (
        membership.latest_report(each.name) for each in membership.topology.groups
    )
    writer.epoch = max((report.epoch for report in reports if report), default=0)


class _RetryBudget:
    """Paces the retries of calls to a group, and gives up if they make no progress."""

    def __init__(
        self, environment: Environment, client: GroupClient, warn: Progress
    ) -> None:
        self._clock, self._client, self._warn = environment.clock, client, warn
        self._group = client.group.name
        self._has_warned = False
        self.record_progress()

    def record_progress(self) -> None:
        self._deadline = self._clock.seconds() + RETRY_SECONDS_MAX

    async def wait_after(self, error: ApiError) -> None:
        """Wait until the next attempt is due, or raise ToolError."""
        if reason := await self._stopped_reason():
            group = describe_group(self._group, "group ")
            raise ToolError(f"{group} has stopped, and cannot be copied: {reason}")
        if self._clock.seconds() > self._deadline:
            raise ToolError(
                f"{describe_group(self._group)} cannot be copied: {error.message}"
            )
        if not self._has_warned:
            self._has_warned = True
            self._warn(
                f"waiting for {describe_group(self._group)},"
                f" {RETRY_SECONDS_MAX:.0f} s at most: {error.message}"
            )
        await deferLater(self._clock, POLL_SECONDS)

    async def _stopped_reason(self) -> str | None:
        """Return why the group needs repair. None if it has a working leader."""
        outcomes = await self._client.call_members(
            STATUS.name, timeout=STATUS_SECONDS_MAX
        )
        statuses = [
            msgspec.json.decode(each, type=Status)
            for each in outcomes
            if not isinstance(each, ApiError)
        ]
        leaders = [each for each in statuses if each.role == "leader"]
        return next(
            (each.stopped for each in leaders or statuses if each.stopped), None
        )


async def _wait_for_shard_map(
    environment: Environment, directory: GroupClient, warn: Progress
) -> Sequence[ShardRow]:
    retries = _RetryBudget(environment, directory, warn)
    while True:
        try:
            return await fetch_shard_map(directory)
        except ApiError as error:
            await retries.wait_after(error)


async def fetch_shard_map(directory: GroupClient) -> Sequence[ShardRow]:
    return (await send(directory.call, GET_SHARD_MAP(), resend=True)).shards


async def _copy_group(
    environment: Environment,
    client: GroupClient,
    group: Group,
    writer: BackupWriter,
    progress: Progress,
    warn: Progress,
) -> None:
    """Copy a group's tables from its leader, and start again if the leader changes."""
    copy = environment.token_bytes(32).hex()
    retries = _RetryBudget(environment, client, warn)
    while True:
        progress(f"copying {describe_group(group.name)}")
        try:
            info = await _wait_for_copy(environment, client, copy)
            writer.begin()
            for part in range(info.parts):
                progress(
                    f"copying {describe_group(group.name)}, {part + 1} of {info.parts}"
                )
                call = READ_COPY(copy=copy, part=part).decoded_as(_Part)
                response = await send(client.call, call, resend=True)
                writer.write(response.rows, group.kind)
                retries.record_progress()
        except ApiError as error:
            await retries.wait_after(error)
            continue
        writer.end(group, info.index, info.version, info.digest)
        return


async def _wait_for_copy(
    environment: Environment, client: GroupClient, copy: str
) -> CopyInfo:
    while True:
        taken = (await send(client.call, TAKE_COPY(copy=copy), resend=True)).taken
        if taken is not None:
            return taken
        await deferLater(environment.clock, POLL_SECONDS)
