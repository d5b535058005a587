"""Keeps a client for each shard in this process's copy of the shard map."""

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NoReturn, override

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import SHARD_NAME, Group, Topology
from cartnet.shop.shards.follower import ShardMap


def missing_shard(name: str) -> ApiError:
    """Build the error for a call that needs a shard whose addresses are unknown."""
    return ApiError(
        "unavailable",
        f"shard {name} is missing from this server's configuration:"
        " try again once the operator has restored it",
    )


def suspended_shard(name: str) -> ApiError:
    """Build the error for a customer's call to a shard that is lost or returning."""
    return ApiError(
        "unavailable",
        f"shard {name} was declared lost and is not open again yet: try again later",
    )


def invalid_session() -> ApiError:
    """Build the error for a session token that names none of the shop's groups."""
    return ApiError("unauthenticated", "the session token is not valid: log in")


class ShardClients(Mapping[str, Client]):
    """The clients of the shards that may hold data, by name.

    A shard whose addresses are unknown is treated like one that is down: its sessions
    stay valid, and a search of all shards fails instead of returning part of the
    result. A shard that was declared lost is left out.

    :param clients: A client for each group, by name.
    :param shard_map: None if the configured shards are fixed, as on PostgreSQL.
    """

    def __init__(
        self,
        topology: Topology,
        clients: Mapping[str, Client],
        shard_map: ShardMap | None = None,
    ) -> None:
        self._configured = tuple(shard.name for shard in topology.shards)
        self._clients = clients
        self._map = shard_map

    @property
    def _names(self) -> Sequence[str]:
        return self._configured if self._map is None else self._map.serving

    @override
    def __getitem__(self, name: str) -> Client:
        if name not in self._names:
            raise KeyError(name)
        try:
            return self._clients[name]
        except KeyError:
            return _StandIn(name, partial(_reject_missing, name))

    @override
    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    @override
    def __len__(self) -> int:
        return len(self._names)

    @property
    def lost(self) -> tuple[str, ...]:
        """The shards that are left out, because they are lost or still rejoining."""
        rows = self._map.rows.values() if self._map else ()
        return tuple(
            [it.name for it in rows if it.is_suspended and it.name not in self]
        )

    def _is_serving(self, name: str) -> bool:
        return name in self._names and not (self._map and self._map.is_suspended(name))

    def is_current(self, name: str, epoch: int) -> bool:
        """Return whether a cached assignment of a username to a shard is still valid.

        It is not if the shard is lost, or if the shard's epoch has grown beyond
        ``epoch``.
        """
        row = self._map.rows.get(name) if self._map else None
        return row is None or (row.state != "lost" and row.epoch <= epoch)

    async def all(self, deadline: float) -> list[Client]:
        """Return every shard that may hold data, even one that has just opened."""
        if self._map is not None:
            await self._map.discover_shards(deadline)
        return list(self.values())

    async def open_names(self, deadline: float) -> Sequence[str]:
        """Return the names of the shards that get new users."""
        if self._map is None:
            return self._configured
        # Load the shard map first. This process's configuration may name a shard that
        # the other processes do not know.
        await self._map.load(deadline)
        return self._map.open

    async def assigned(self, name: str, deadline: float) -> Client:
        """Return the shard that the directory has assigned to a username.

        :raises ApiError: ``unavailable`` if that shard is missing, lost or returning.
        """
        if not self._is_serving(name) and self._map is not None:
            await self._map.record_in_use([name], deadline)
            if await self._find(name, deadline) is None:
                raise ApiError(
                    "unavailable",
                    f"shard {name}, which held this account, has been lost: create the "
                    "account again",
                    {"reason": "account_lost"},
                )
        return self.get(name) or await _reject_missing(name, deadline)

    def issuer(self, session: str) -> Client:
        """Return the shard that a session token names.

        If this process does not know the name, the returned client refreshes the shard
        map before it makes a call.

        :raises ApiError: ``unauthenticated`` if no shard can have that name.
        """
        name = session.partition(".")[0]
        if self._is_serving(name):
            return self[name]
        if self._map is None or not SHARD_NAME.fullmatch(name):
            raise invalid_session()
        return _StandIn(name, partial(self.find_issuer, session))

    async def find_issuer(self, session: str, deadline: float | None) -> Client:
        """Return the shard that a session token names, after any refresh of the map.

        :raises ApiError: ``unauthenticated`` if the shard does not exist or is lost, or
            ``unavailable`` if it is rejoining after being lost, or if the shard map
            cannot be read from the directory.
        """
        shard = await self._find(session.partition(".")[0], deadline)
        if shard is None:
            raise invalid_session()
        return shard

    async def _find(self, name: str, deadline: float | None) -> Client | None:
        if (
            self._is_serving(name)
            or self._map is None
            or not SHARD_NAME.fullmatch(name)
        ):
            return self.get(name)
        if self._map.is_suspended(name):
            await self._map.refresh(deadline)
        else:
            await self._map.look_for([name], deadline)
        if self._map.state(name) == "lost":
            return None
        if self._map.is_suspended(name):
            raise suspended_shard(name)
        # A shard that is joining in this copy of the map may have opened meanwhile.
        return self.get(name) or self._clients.get(name)


async def _reject_missing(name: str, deadline: float | None) -> NoReturn:
    raise missing_shard(name)


class _StandIn:
    """A stand-in for a shard's client, which looks the shard up before each call."""

    def __init__(
        self, name: str, find: Callable[[float | None], Awaitable[Client]]
    ) -> None:
        self.group = Group(name, "shard", ())
        self._find = find

    def call(self, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
        async def find_and_call() -> msgspec.Raw:
            shard = await self._find(options.get("deadline"))
            return await shard.call(*args, **options)

        return Deferred.fromCoroutine(find_and_call())

    def watch(self, *_: Any, **__: Any) -> NoReturn:
        raise missing_shard(self.group.name)

    call_members = call_any_member = watch

    def stop(self) -> None:
        """Do nothing, since there are no connections."""
