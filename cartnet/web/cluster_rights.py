"""Checks that a session has the ``cluster`` permission."""

from collections.abc import Mapping
from typing import Final

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import Topology
from cartnet.shop.routing.rights import RightsChecker
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap

OPERATOR_CONFIRM_SECONDS_MAX: Final = 1.0
"""The time to wait for the inventory group to confirm an operator's session. After
that, a recently confirmed session is accepted.
"""

OPERATOR_TRUSTED_SECONDS: Final = 3600.0
"""While the inventory group is unavailable, an operator's session is accepted for this
long after it was last confirmed.
"""

OPERATOR_SESSIONS_MAX: Final = 1_000
"""The most operator sessions that are cached. The least recently confirmed are evicted
first.
"""


class ClusterAuthorizer:
    """Checks that a session has the ``cluster`` permission, to administer replicas.

    The inventory group stores the permissions, but staff must be able to repair that
    group too. While the group cannot respond, a recently confirmed session is accepted
    from a cache.
    """

    def __init__(
        self,
        topology: Topology,
        clients: Mapping[str, Client],
        environment: Environment,
        shard_map: ShardMap | None = None,
    ) -> None:
        """:param clients: a client for each group, by group name."""
        shards = ShardClients(topology, clients, shard_map)
        self._rights = RightsChecker(clients[topology.inventory.name], shards)
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        # Maps a session's hash to the time of its last confirmation and its username,
        # oldest first.
        self._confirmed: dict[str, tuple[float, str]] = {}

    async def confirm(self, session: str | None, deadline: float) -> str:
        """Check the session's ``cluster`` permission and return its username.

        :raises ApiError: ``unauthenticated``; ``forbidden`` if the user lacks the
            permission; ``unavailable`` or ``timeout`` if the inventory does not respond
            and the session is not cached.
        """
        key = hash_token(session or "")
        cached_user = self._cached_user(key)
        if cached_user is not None:
            # Fall back to the cache early, so that the operation itself still has time
            # to finish.
            early_deadline = self._clock.seconds() + OPERATOR_CONFIRM_SECONDS_MAX
            deadline = min(deadline, early_deadline)
        try:
            user = await self._rights.confirm(session, "cluster", deadline)
        except ApiError as error:
            if error.code in ("unavailable", "timeout", "overloaded") and cached_user:
                return cached_user
            if error.code in ("unauthenticated", "forbidden"):
                self._confirmed.pop(key, None)
            raise
        self._cache(key, user)
        return user

    def forget(self, session: str) -> None:
        """Remove a session from the cache after it has logged out."""
        self._confirmed.pop(hash_token(session), None)

    def _cached_user(self, key: str) -> str | None:
        at, user = self._confirmed.get(key, (None, None))
        if at is None or self._real_clock.seconds() - at > OPERATOR_TRUSTED_SECONDS:
            return None
        return user

    def _cache(self, key: str, user: str) -> None:
        self._confirmed.pop(key, None)
        self._confirmed[key] = self._real_clock.seconds(), user
        if len(self._confirmed) > OPERATOR_SESSIONS_MAX:
            del self._confirmed[next(iter(self._confirmed))]
