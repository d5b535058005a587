"""The groups as a balancer reaches them: whose session it is, and how to ask them."""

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
    """Has the group do a request that it concerns.

    :ivar inventory: it has the operator's sessions, and programs' tokens.
    :ivar shards: by name; each has its users' sessions.

    :param groups: a client for each group of the topology, by its name.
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
        """Return the group that gave the session's token out, which its prefix names.

        :raises Refused: ``unauthenticated`` where none has.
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
        """Return the shard that gave the session out.

        :raises Refused: ``unauthenticated`` where none has; ``forbidden`` where it is
            the operator's.
        """
        group = self.group_of(request)
        if group is self.inventory:
            raise Refused("forbidden", "the operator has no cart and no orders")
        return group

    def operators_group(self, request: Request) -> Client:
        """Return the inventory, or refuse a session that it has not given out."""
        if self.group_of(request) is not self.inventory:
            raise Refused("forbidden", "this is for the operator")
        return self.inventory

    def forward(
        self, asked: Asked, group: Client, args: Any = None, *, write: bool = False
    ) -> Deferred[msgspec.Raw]:
        """Have a group do the request itself, as often as it takes to be sure."""
        request = asked.request
        # A write without a key gets one, so that it can be sent again (S6).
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
        """Have a group do it for ``by``, of the staff, whose session is elsewhere."""
        return group.call(
            asked.request.call,
            {**msgspec.to_builtins(asked.args), "by": by},
            key=asked.request.key or self.new_key(),
            resend=True,
            deadline=asked.deadline,
        )

    def new_key(self) -> str:
        """Draw an idempotency key."""
        return self._token_bytes(KEY_BYTES).hex()
