"""Fetches the shard map from the balancers before a process starts.

A process needs the map if it is told to run a shard that its configuration does not
list.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred
from twisted.internet.selectreactor import SelectReactor
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.storage.owner import StartError
from cartnet.server.clients import group_clients, with_tls
from cartnet.server.system_environment import system_environment
from cartnet.shop.api.sender import send
from cartnet.shop.shards.calls import GET_SHARD_MAP

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group


def fetch_shards(configuration: Configuration, name: str) -> list[Group]:
    """Return the shards in the map, or none if no balancer responds. This blocks.

    :param name: the replica, or ``console``, whose TLS certificate is used.
    :raises ConfigurationError: if that certificate cannot be loaded.
    """
    # A reactor cannot be restarted, so use a temporary one instead of the main reactor.
    reactor: Any = SelectReactor()
    outcomes: list[list[Group] | Failure] = []

    def start() -> None:
        fetched = Deferred.fromCoroutine(_fetch(configuration, name, reactor))
        fetched.addBoth(outcomes.append).addBoth(lambda _: reactor.stop())

    reactor.callWhenRunning(start)
    reactor.run(installSignalHandlers=False)
    (outcome,) = outcomes
    if isinstance(outcome, Failure):
        outcome.raiseException()
    return outcome


async def _fetch(configuration: Configuration, name: str, reactor: Any) -> list[Group]:
    membership = MembershipView(configuration.topology)
    try:
        environment = with_tls(configuration, system_environment(reactor), name)
    except StartError as error:
        raise ConfigurationError(str(error)) from None
    clients = group_clients(configuration, environment, "admin", membership=membership)
    balancers = clients[configuration.topology.balancers.name]
    try:
        for stale in (False, True):  # Without a leader, any balancer's map will do.
            with suppress(ApiError):
                found = await send(
                    balancers.call, GET_SHARD_MAP(), stale=stale, resend=True
                )
                return [row.group for row in found.shards if row.addresses]
        return []
    finally:
        clients.stop()
