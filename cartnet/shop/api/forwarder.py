"""Finds the group that issued a session, and forwards requests to groups."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import Refused
from cartnet.shop.api.missing_shards import Shards

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.defer import Deferred

    from cartnet.base.environment import Seams
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.api.missing_shards import ShardCheck
    from cartnet.shop.api.request_context import Asked

KEY_BYTES: Final = 16


class Routing:
    """Forwards requests from a balancer to the other groups.

    :ivar inventory: The client of the inventory, which has the operator's sessions and
        the API tokens.
    :ivar shards: The clients of the shards, by name. Each has its own users' sessions.
    :param groups: A client for each group of the topology, by name.
    """

    def __init__(
        self,
        topology: Topology,
        groups: Mapping[str, Client],
        seams: Seams,
        shard_check: ShardCheck | None = None,
    ) -> None:
        self.inventory = groups[topology.inventory.name]
        self.shards = Shards(topology, groups, shard_check)
        self.balancers = groups[topology.balancers.name]
        self._token_bytes = seams.token_bytes

    def group_of(self, request: Request) -> Client:
        """Return the group that issued the session, which the token's prefix names.

        :raises Refused: ``unauthenticated`` if there is no token, or it names no group.
        """
        if request.session is None:
            raise Refused("unauthenticated", "log in first: this call needs a session")
        name = request.session.partition(".")[0]
        group = self.shards.get(name)
        if group is None:
            if name != self.inventory.group.name:
                raise Refused("unauthenticated", "that is no session: log in")
            return self.inventory
        return group

    def shard_of(self, request: Request) -> Client:
        """Return the shard that issued the session.

        :raises Refused: ``unauthenticated`` if the token names no group, or
            ``forbidden`` if the inventory issued it.
        """
        group = self.group_of(request)
        if group is self.inventory:
            raise Refused("forbidden", "the operator has no cart and no orders")
        return group

    def operators_group(self, request: Request) -> Client:
        """Return the inventory if it issued the session, or else raise an error."""
        if self.group_of(request) is not self.inventory:
            raise Refused("forbidden", "this is for the operator")
        return self.inventory

    def forward(
        self, asked: Asked, group: Client, args: Any = None, *, write: bool = False
    ) -> Deferred[msgspec.Raw]:
        """Forward a request to a group, and retry until it responds or the deadline
        passes.
        """
        request = asked.request
        # Every write needs an idempotency key, so that retrying it is safe (S6).
        key = (request.key or self.new_key()) if write else None
        return group.call(
            request.call,
            request.args if args is None else args,
            session=request.session,
            key=key,
            stale=request.stale,
            resend=True,
            deadline=asked.deadline,
        )

    def vouch(self, asked: Asked, group: Client, by: str) -> Deferred[msgspec.Raw]:
        """Forward a request on behalf of the staff member ``by``, without a session.

        The caller must have checked the rights, because the group does not know the
        session.
        """
        return group.call(
            asked.request.call,
            {**msgspec.to_builtins(asked.args), "by": by},
            key=asked.request.key or self.new_key(),
            resend=True,
            deadline=asked.deadline,
        )

    def new_key(self) -> str:
        """Generate a random idempotency key."""
        return self._token_bytes(KEY_BYTES).hex()
