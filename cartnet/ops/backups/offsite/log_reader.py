"""Reads the groups' new log entries, and batches them into uploads called rounds.

A round reads the shards, then the inventory, then the directory, each up to its commit
index. A full backup copies the groups in the same order, and a restore relies on that
order.
"""

import math
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from contextlib import suppress
from functools import partial
from typing import Final

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.ops.backups.completeness import needed_shards, with_shards
from cartnet.ops.backups.format import GroupPart
from cartnet.ops.backups.offsite.layout import Round, Segment
from cartnet.ops.backups.running_shop import RunningShop, fetch_shard_map
from cartnet.ops.errors import ToolError
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import describe_group
from cartnet.replication.replica.log_source import LOG_HOLD_SECONDS
from cartnet.replication.rpc.responses import LogPart
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.shop.api.calls import HOLD_LOG, READ_LOG
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.shards.tables import ShardRow

ROUND_BYTES: Final = 8 * 1024 * 1024
"""An upload with more bytes of log entries than this is split into several objects."""

READ_LOG_SECONDS_MAX: Final = 2.0
"""The longest that an off-site backup waits to read a group's log. A shard that does
not answer in time is left out of that upload.
"""

_HOLD_INTERVAL_SECONDS: Final = LOG_HOLD_SECONDS / 6


class ChainBroken(ToolError):
    """No more log entries can be added to a backup, so a new full backup is needed."""


class ShardSilent(ApiError):
    """A shard does not answer a request for its log."""


class LeaderChanged(Exception):
    """The inventory has had an election, so its new leader starts another uploader."""


async def read_log(
    client: Client, clock: IReactorTime, after: int | None = None
) -> LogPart:
    """Return a group's log entries that follow the index ``after``.

    Without ``after``, return only the position at which the log ends.

    :raises ApiError: if the group does not answer. For a shard, it is a ShardSilent.
    :raises ChainBroken: if the log lacks the entries.
    """
    name, deadline = client.group.name, clock.seconds() + READ_LOG_SECONDS_MAX
    try:
        call = READ_LOG(after=after)
        return await send(client.call, call, resend=True, deadline=deadline)
    except ApiError as error:
        if error.code == "not_found":
            raise ChainBroken(
                f"The log of {describe_group(name)} no longer has the entries"
                f" after {after}."
            ) from None
        kind = ShardSilent if client.group.kind == "shard" else ApiError
        raise kind(
            error.code, f"{describe_group(name)} cannot be read: {error.message}"
        ) from None


class _Tail:
    """One group's log entries that have been read, but not yet batched for upload.

    :ivar origin: the group's id and epoch. If either changes, a new full backup is
        needed.
    :ivar after: the last log index that is already in the full backup or in a batch for
        upload.
    :param term: the term of the entry at that index, if it is known.
    """

    def __init__(
        self,
        client: GroupClient,
        origin: tuple[str | None, int | None],
        after: int = 0,
        term: int | None = None,
    ) -> None:
        self.client = client
        self.origin = origin
        self.after = after
        self.size = 0
        self._commands: list[msgspec.Raw] = []
        self._digests: dict[int, str] = {}
        self._last_term = term

    @property
    def end(self) -> int:
        return self.after + len(self._commands)

    @property
    def has_writes(self) -> bool:
        return any(bytes(command) != NULL_COMMAND for command in self._commands)

    def check(self, part: LogPart) -> None:
        """Raise ChainBroken unless these entries continue the same log."""
        is_same_log = self._last_term in (None, part.previous_term)
        if (part.group_id, part.epoch) != self.origin or not is_same_log:
            raise ChainBroken(
                f"The data of {describe_group(self.client.group.name)} was replaced."
            )

    def extend(self, part: LogPart) -> None:
        self.check(part)
        self._commands += part.commands
        self.size += sum(map(len, part.commands))
        self._last_term = part.last_term
        if part.digest is not None and self.after < part.digest_index <= self.end:
            self._digests[part.digest_index] = part.digest

    def take(self) -> Segment:
        _, epoch = self.origin
        segment = Segment(
            self.after, self._commands, self._digests, epoch, self._last_term
        )
        self.after, self.size, self._commands, self._digests = self.end, 0, [], {}
        return segment


class LogReader:
    """Reads the log entries that each group commits after a full backup (the base).

    :param term: the inventory's term when the uploader started.
    """

    def __init__(self, shop: RunningShop, term: int) -> None:
        self._shop = shop
        self._term = term
        self._clock = shop.environment.clock
        self._id = shop.environment.token_bytes(32).hex()
        self._tails: dict[str, _Tail] = {}
        self._needed_shards: set[str] = set()
        self._map_checked_at = 0
        self._last_round: Round | None = None

    # --- While the base is made ------------------------------------------------------

    async def add_group(self, name: str) -> None:
        """Stop a group from compacting the log entries that the backup will need.

        Call this just before the group is copied.
        """
        client = self._shop.clients[name]
        start = await read_log(client, self._clock)
        self._tails[name] = _Tail(client, (start.group_id, start.epoch))
        await self._hold_logs()

    def start_after(
        self, base: Iterable[GroupPart], shard_map: Collection[ShardRow]
    ) -> None:
        """Continue reading each group's log from the index where the full backup ends.

        :raises ChainBroken: if a shard in that backup has been declared lost.
        """
        if any(row.state == "lost" and row.name in self._tails for row in shard_map):
            raise ChainBroken("A shard was declared lost during the full backup.")
        for group in base:
            self._tails[group.name].after = group.index
        self._needed_shards = needed_shards(shard_map)

    async def keep_holding_logs(self) -> None:
        """Until cancelled, have all replicas keep the entries that are still unread."""
        while True:
            await pause(self._clock, _HOLD_INTERVAL_SECONDS)
            await self._hold_logs()

    async def _hold_logs(self) -> None:
        async def hold(tail: _Tail, member: str) -> None:
            transport = partial(tail.client.call_member, member)
            call = HOLD_LOG(reader=self._id, after=tail.end)
            # Ignore a failure. At worst, unread entries are compacted away, and a new
            # chain has to be started.
            with suppress(ApiError):
                await send_raw(transport, call, timeout=READ_LOG_SECONDS_MAX)

        topology = self._shop.membership.topology
        await gather(
            hold(tail, member)
            for name, tail in self._tails.items()
            for member in topology.group(name).names
        )

    # --- While another chain is copied -----------------------------------------------

    async def resume_after(self, last: Round, group_ids: Mapping[str, str]) -> None:
        """Continue each group's log from another chain's last round, and hold the logs.

        :param group_ids: the id of each group in that chain, by name.
        :raises ApiError: if the directory does not answer.
        :raises ChainBroken: if that chain has other shards than the shop.
        """
        shop = self._shop
        rows = await fetch_shard_map(shop.directory)
        for shard in with_shards(shop.configuration, rows).topology.shards:
            if shard.name in last.groups:
                shop.membership.add_shard(shard)
        self._needed_shards = needed_shards(rows)
        lost = {row.name for row in rows if row.state == "lost"}
        usable = {each.name for each in shop.membership.topology.groups} - lost
        if not self._needed_shards <= last.groups.keys() <= usable:
            raise ChainBroken("A shard has been added or lost.")
        for name, segment in last.groups.items():
            origin = group_ids.get(name), segment.epoch
            self._tails[name] = _Tail(
                shop.clients[name], origin, segment.end, segment.term
            )
        await self._hold_logs()

    async def has_silent_shard(self) -> bool:
        """Check that the logs continue the chain, and return whether a shard is down.

        :raises ApiError: if the inventory or the directory does not answer.
        :raises ChainBroken: if a log has a gap, or belongs to another history.
        """

        async def is_silent(tail: _Tail) -> bool:
            try:
                tail.check(await read_log(tail.client, self._clock, tail.end))
            except ShardSilent:
                return True
            return False

        return any(await gather(map(is_silent, self._tails.values())))

    # --- Rounds ----------------------------------------------------------------------

    async def read_round(
        self, upload: Callable[[Round], Awaitable[None]], *, even_no_ops: bool = False
    ) -> None:
        """Read the new entries, and upload them unless they are all no-ops.

        :param upload: stores one batch of entries (a round). If it fails, no more
            rounds may be added, and a new full backup is needed.
        :raises ShardSilent: if a shard does not answer. The other groups' entries are
            still uploaded.
        :raises ApiError: if the inventory or the directory does not answer. The round
            is then not finished.
        :raises ChainBroken: if a log has a gap, or a shard has been added or lost.
        """
        inventory = self._tails[self._shop.inventory.group.name]
        directory = self._tails[self._shop.directory.group.name]
        shards = [
            each for each in self._tails.values() if each not in (inventory, directory)
        ]
        errors = await self._catch_up(shards, upload)
        silent = tuple(sorted(errors))
        for tail in inventory, directory:
            if failed := await self._catch_up([tail], upload):
                raise failed[tail.client.group.name]
        time = math.ceil(self._shop.environment.wall())
        if directory.end > self._map_checked_at:
            rows = await fetch_shard_map(directory.client)
            if needed_shards(rows) != self._needed_shards:
                raise ChainBroken("A shard has been added or lost.")
            self._map_checked_at = directory.end
        last = self._last_round
        if (
            even_no_ops
            or last is None
            or last.time is None
            or last.silent != silent
            or any(tail.has_writes for tail in self._tails.values())
        ):
            # Check that the inventory has had no election. If it has, this round may
            # contain directory entries that the new leader's uploader lacks, because
            # the directory was read last.
            if (await read_log(inventory.client, self._clock)).term != self._term:
                raise LeaderChanged
            await upload(self._cut(time, silent))
        if silent:
            raise errors[silent[0]]

    async def _catch_up(
        self, tails: list[_Tail], upload: Callable[[Round], Awaitable[None]]
    ) -> dict[str, ApiError]:
        """Read several groups' logs concurrently, and return any errors by group."""
        errors: dict[str, ApiError] = {}
        ends: dict[_Tail, int] = {}

        async def read_more(tail: _Tail) -> bool:
            try:
                part = await read_log(tail.client, self._clock, tail.end)
            except ApiError as error:
                errors[tail.client.group.name] = error
                return False
            if tail.client is self._shop.inventory and part.term != self._term:
                raise LeaderChanged
            tail.extend(part)
            # Read only as far as the log reached at the first read. Otherwise this loop
            # might never catch up with a busy group.
            return tail.end < ends.setdefault(tail, part.end)

        while tails:
            have_more = await gather(map(read_more, tails))
            tails = [tail for tail, more in zip(tails, have_more, strict=True) if more]
            if sum(tail.size for tail in self._tails.values()) >= ROUND_BYTES:
                await upload(self._cut(None, ()))
        return errors

    def _cut(self, time: int | None, silent: tuple[str, ...]) -> Round:
        self._last_round = Round({}, time, silent)
        segments = {name: tail.take() for name, tail in self._tails.items()}
        return Round(segments, time, silent)
