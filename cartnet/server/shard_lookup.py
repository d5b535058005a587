"""Fetches the shard map from the balancers before a process starts.

A process needs the map if it is told to run a shard that its configuration does not
list.
"""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.selectreactor import SelectReactor
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.config.sections import ConfigurationError
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group
from cartnet.replication.storage.owner import StartError
from cartnet.server.clients import group_clients, with_tls
from cartnet.server.system_environment import system_environment
from cartnet.shop.api.sender import send
from cartnet.shop.shards.calls import GET_SHARD_MAP


def fetch_shards(configuration: Configuration, name: str) -> list[Group]:
    """Return the shards in the map, or none if no balancer responds. This blocks."""
    return ask_group(configuration, name, configuration.topology.balancers, _fetch)


def ask_group[T](
    configuration: Configuration,
    name: str,
    group: Group,
    ask: Callable[[GroupClient, Any], Awaitable[T]],
) -> T:
    """Call ``ask`` with a client and its reactor, before the main reactor runs.

    :param name: the replica, or ``console``, whose TLS certificate is used.
    :raises ConfigurationError: if that certificate cannot be loaded.
    """
    # A reactor cannot be restarted, so use a temporary one instead of the main reactor.
    reactor: Any = SelectReactor()
    try:
        environment = with_tls(configuration, system_environment(reactor), name)
    except StartError as error:
        raise ConfigurationError(str(error)) from None
    outcomes: list[T | Failure] = []

    async def run() -> T:
        view = MembershipView(configuration.topology)
        clients = group_clients(configuration, environment, "admin", membership=view)
        try:
            return await ask(clients[group.name], reactor)
        finally:
            clients.stop()

    def start() -> None:
        fetched = Deferred.fromCoroutine(run())
        fetched.addBoth(outcomes.append).addBoth(lambda _: reactor.stop())

    reactor.callWhenRunning(start)
    reactor.run(installSignalHandlers=False)
    (outcome,) = outcomes
    if isinstance(outcome, Failure):
        outcome.raiseException()
    return outcome


async def _fetch(balancers: GroupClient, reactor: Any) -> list[Group]:
    for stale in (False, True):  # Without a leader, any balancer's map will do.
        with suppress(ApiError):
            found = await send(
                balancers.call, GET_SHARD_MAP(), stale=stale, resend=True
            )
            return [row.group for row in found.shards if row.addresses]
    return []
