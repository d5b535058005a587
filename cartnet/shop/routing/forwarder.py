"""Finds the group that issued a session, and forwards requests to groups."""

from collections.abc import Mapping
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.probe import ShardProbe

KEY_BYTES: Final = 16


class Forwarder:
    """Forwards requests from a balancer to the shards and the inventory group.

    :ivar inventory: The client of the inventory group, which stores the operator's
        sessions and the API tokens.
    :ivar shards: The clients of the shards, by name. Each shard stores its own users'
        sessions.
    :ivar probe: Finds out which shards respond. None on PostgreSQL, where no shard can
        fail without the others.
    :param groups: A client for each Raft group, by name.
    """

    def __init__(
        self,
        topology: Topology,
        groups: Mapping[str, Client],
        environment: Environment,
        shard_map: ShardMap | None = None,
    ) -> None:
        self.inventory = groups[topology.inventory.name]
        self.shards = ShardClients(topology, groups, shard_map)
        self.probe = ShardProbe(self.shards, environment.clock) if shard_map else None
        self.balancers = groups[topology.balancers.name]
        self._token_bytes = environment.token_bytes

    def group_of(self, request: Request) -> Client:
        """Return the group that issued the session, which the token's prefix names.

        :raises ApiError: ``unauthenticated`` if the token is missing or invalid.
        """
        session = self._require_session(request)
        if session.partition(".")[0] == self.inventory.group.name:
            return self.inventory
        return self.shards.issuer(session)

    def _require_session(self, request: Request) -> str:
        if request.session is None:
            raise ApiError("unauthenticated", "log in first: this call needs a session")
        return request.session

    def shard_of(self, request: Request) -> Client:
        """Return the shard that issued the session.

        :raises ApiError: ``unauthenticated`` if the token names no group, or
            ``forbidden`` if the inventory issued it.
        """
        group = self.group_of(request)
        if group is self.inventory:
            raise ApiError("forbidden", "the operator has no cart and no orders")
        return group

    async def find_shard(self, context: RequestContext) -> Client:
        """Act like :meth:`shard_of`, but return a client that can also subscribe."""
        self.shard_of(context.request)
        session = self._require_session(context.request)
        return await self.shards.find_issuer(session, context.deadline)

    def require_inventory_session(self, request: Request) -> Client:
        """Return the inventory's client. Raise if another group issued the session."""
        if self.group_of(request) is not self.inventory:
            raise ApiError("forbidden", "only the operator may make this call")
        return self.inventory

    def forward(
        self,
        context: RequestContext,
        group: Client,
        args: Any = None,
        *,
        write: bool = False,
    ) -> Deferred[msgspec.Raw]:
        """Forward a request to a group, and retry until the deadline."""
        request = context.request
        # Every write needs an idempotency key, so that retrying it is safe (S6).
        key = (request.key or self.new_key()) if write else None
        return group.call(
            request.call,
            request.args if args is None else args,
            session=request.session,
            key=key,
            stale=request.stale,
            resend=True,
            deadline=context.deadline,
        )

    def identify(self, request: Request, name: str) -> CallerId:
        """Return the identity of a request's caller, whose rights have been checked."""
        if name == OPERATOR:
            return CallerId(name)
        is_token = self.group_of(request) is self.inventory
        return CallerId(name, "token" if is_token else "account")

    def forward_as_staff(
        self, context: RequestContext, group: Client, by: str
    ) -> Deferred[msgspec.Raw]:
        """Forward a request without a session, on behalf of the staff member in ``by``.

        The caller must already have checked that person's rights, because the receiving
        group does not know the session.
        """
        caller = self.identify(context.request, by)
        return group.call(
            context.request.call,
            {**msgspec.to_builtins(context.args), "by": str(caller)},
            key=context.request.key or self.new_key(),
            resend=True,
            deadline=context.deadline,
        )

    def new_key(self) -> str:
        """Generate a random idempotency key."""
        return self._token_bytes(KEY_BYTES).hex()
