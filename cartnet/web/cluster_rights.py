"""Who looks after the cluster: asked of the inventory, and remembered where it cannot
say."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    OPERATOR_CONFIRM_SECONDS_MAX,
    OPERATOR_SESSIONS_MAX,
    OPERATOR_TRUSTED_SECONDS,
)
from cartnet.shop.accounts.rights import Rights
from cartnet.shop.accounts.session_tokens import hashed
from cartnet.shop.api.missing_shards import Shards

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Topology
    from cartnet.shop.api.missing_shards import ShardCheck


class Operators:
    """Confirms sessions with the right ``cluster``.

    The inventory group knows them. An operator must be able to repair that group too:
    while it has no leader, a session that was confirmed lately passes.
    """

    def __init__(
        self,
        topology: Topology,
        clients: Mapping[str, Client],
        clock: IReactorTime,
        shard_check: ShardCheck | None = None,
    ) -> None:
        """:param clients: of every group, by its name."""
        shards = Shards(topology, clients, shard_check)
        self._rights = Rights(clients[topology.inventory.name], shards)
        self._clock = clock
        # When each session was confirmed last, and whose it is, by the session's hash,
        # oldest first.
        self._confirmed: dict[str, tuple[float, str]] = {}

    async def confirm(self, session: str | None, deadline: float) -> str:
        """Return the user of a session, who looks after the cluster.

        :raises Refused: ``unauthenticated``; ``forbidden`` for a shopper;
            ``unavailable`` or ``timeout`` where nobody can tell.
        """
        key = hashed(session or "")
        known = self._known(key)
        if known is not None:
            # What is asked for has to be done within the deadline, too.
            soon = self._clock.seconds() + OPERATOR_CONFIRM_SECONDS_MAX
            deadline = min(deadline, soon)
        try:
            user = await self._rights.confirm(session, "cluster", deadline)
        except Refused as refused:
            if refused.code in ("unavailable", "timeout", "overloaded") and known:
                return known
            if refused.code in ("unauthenticated", "forbidden"):
                self._confirmed.pop(key, None)
            raise
        self._remember(key, user)
        return user

    def forget(self, session: str) -> None:
        """A session has ended."""
        self._confirmed.pop(hashed(session), None)

    def _known(self, key: str) -> str | None:
        at, user = self._confirmed.get(key, (None, None))
        if at is None or self._clock.seconds() - at > OPERATOR_TRUSTED_SECONDS:
            return None
        return user

    def _remember(self, key: str, user: str) -> None:
        self._confirmed.pop(key, None)
        self._confirmed[key] = self._clock.seconds(), user
        if len(self._confirmed) > OPERATOR_SESSIONS_MAX:
            del self._confirmed[next(iter(self._confirmed))]
