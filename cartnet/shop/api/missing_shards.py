"""Detects shards that hold customers' data but are missing from the configuration.

No table lists a shop's shards, so three kinds of evidence are used: the
username-to-shard directory names the shard of every account, the inventory group knows
every shard that has orders, and this host's data folder has a database file for each
local replica.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NoReturn

import msgspec
from twisted.internet.defer import CancelledError, Deferred, fail
from typing_extensions import override

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import print_line
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import Group
from cartnet.shop.api.errors import still_upgrading

if TYPE_CHECKING:
    from pathlib import Path

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Topology

CHECK_SECONDS: Final = 300.0
"""The time between two checks for missing shards. Each check scans the whole
username-to-shard directory.
"""

RETRY_SECONDS: Final = 1.0
"""The time until the next check if a group did not respond."""

_SHARD_FILE: Final = re.compile(r"(s[1-9][0-9]*)r[0-9]+\.db")


class _ShardNames(msgspec.Struct):
    shards: list[str]


def shards_with_files(data: Path) -> set[str]:
    """Return the names of the shards that have a replica file in a data folder."""
    try:
        matches = [_SHARD_FILE.fullmatch(path.name) for path in data.iterdir()]
    except OSError:
        return set()
    return {match[1] for match in matches if match}


def describe_missing(names: Iterable[str], source: str) -> str:
    """Describe the sections that the configuration file ``source`` lacks."""
    ordered = sorted(names, key=lambda name: (len(name), name))
    sections = ", ".join(f"[shard:{name}]" for name in ordered)
    noun = "shard" if len(ordered) == 1 else "shards"
    return (
        f"the shop has data on {noun} {', '.join(ordered)}, but {source} lacks"
        f" {sections}"
    )


class ShardCheck:
    """Checks periodically whether this process's configuration lacks any shard.

    :ivar missing: The names of the missing shards.
    :param sources: Clients of the balancers' group and of the inventory group.
        :meth:`stop` stops them.
    """

    def __init__(
        self,
        configuration: Configuration,
        sources: Sequence[Client],
        environment: Environment,
        logger: Logger,
    ) -> None:
        self.missing: set[str] = set()
        self._configuration = configuration
        self._sources = sources
        self._clock = environment.clock
        self._logger = logger
        self._running: Deferred[None] | None = None
        self._stopped = False

    def reason(self) -> str | None:
        """Return why this process is not ready, or None if no shard is missing."""
        if not self.missing:
            return None
        return describe_missing(self.missing, self._configuration.source)

    def record_shards(self, names: Iterable[str]) -> None:
        """Record that these shards hold data, and log any that are newly missing."""
        configured = {shard.name for shard in self._configuration.topology.shards}
        new = set(names) - configured - self.missing
        if new:
            self.missing |= new
            self._logger.error(
                "not ready: {reason}; restore the configuration and restart",
                reason=self.reason(),
            )
            print_line(f"warning  not ready: {self.reason()}")

    async def _query_groups(self, deadline: float | None = None) -> None:
        """Update :attr:`missing` by asking the balancers' group and the inventory
        group.

        :raises ApiError: One of the two groups did not respond, or runs an older
            release.
        """
        for client in self._sources:
            try:
                response = await client.call(
                    "list_shards", {}, resend=True, deadline=deadline
                )
            except ApiError as error:
                if error.code != "bad_request":
                    raise
                raise still_upgrading("the cluster", "try again later") from None
            self.record_shards(msgspec.json.decode(response, type=_ShardNames).shards)

    async def require_complete(self, deadline: float) -> None:
        """Confirm that the configuration has every shard.

        :raises ApiError: ``unavailable`` or ``timeout`` if a shard is missing, or the
            check could not be completed.
        """
        await self._query_groups(deadline)
        if self.missing:
            raise MissingShard(min(self.missing)).error()

    def start(self) -> None:
        """Check now, and then periodically."""
        self.record_shards(shards_with_files(self._configuration.data))
        self._running = Deferred.fromCoroutine(self._run())
        self._running.addErrback(self._on_failure)

    def stop(self) -> None:
        self._stopped = True
        if self._running is not None:
            self._running.cancel()
        for client in self._sources:
            client.stop()

    async def _run(self) -> None:
        while True:
            seconds = CHECK_SECONDS
            try:
                await self._query_groups()
            except ApiError:
                seconds = RETRY_SECONDS
            if self._stopped:
                return
            await pause(self._clock, seconds)

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("the check for missing shards failed", failure)


class MissingShard:
    """A stand-in client for a shard whose addresses are unknown. Every call fails."""

    def __init__(self, name: str) -> None:
        self.group = Group(name, "shard", ())

    def call(self, *_: Any, **__: Any) -> Deferred[msgspec.Raw]:
        """Fail with ``unavailable``."""
        return fail(self.error())

    async def call_members(self, *_: Any, **__: Any) -> NoReturn:
        """Raise ``unavailable``."""
        raise self.error()

    async def call_any_member(self, *_: Any, **__: Any) -> NoReturn:
        """Raise ``unavailable``."""
        raise self.error()

    def watch(self, *_: Any, **__: Any) -> NoReturn:
        """Raise ``unavailable``."""
        raise self.error()

    def stop(self) -> None:
        """Do nothing, since there are no connections."""

    def error(self) -> ApiError:
        """Return the error that this shard's customers get."""
        return ApiError(
            "unavailable",
            f"shard {self.group.name} is missing from this server's configuration:"
            " try again once the operator has restored it",
        )


class ShardClients(Mapping[str, Client]):
    """A client for each of the shop's shards, even those missing from the
    configuration.

    Callers therefore treat a missing shard like one that is down: its sessions stay
    valid, and a search of all shards fails instead of returning part of the result.

    :param clients: a client for each configured group, by name.
    :param check: None if this process does not look for missing shards.
    """

    def __init__(
        self,
        topology: Topology,
        clients: Mapping[str, Client],
        check: ShardCheck | None = None,
    ) -> None:
        self.configured = {each.name: clients[each.name] for each in topology.shards}
        self._check = check

    def assigned(self, name: str) -> Client:
        """Return the client of a shard that a username is assigned to."""
        if name in self.configured:
            return self.configured[name]
        if self._check is not None:
            self._check.record_shards([name])
        return MissingShard(name)

    @property
    def _missing(self) -> list[str]:
        return [] if self._check is None else sorted(self._check.missing)

    @override
    def __getitem__(self, name: str) -> Client:
        client = self.configured.get(name)
        if client is not None:
            return client
        if name in self._missing:
            return MissingShard(name)
        raise KeyError(name)

    @override
    def __iter__(self) -> Iterator[str]:
        return iter([*self.configured, *self._missing])

    @override
    def __len__(self) -> int:
        return len(self.configured) + len(self._missing)
