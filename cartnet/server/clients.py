"""Creates the clients of the cluster's groups and of Stripe, and sets up TLS."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, Final, override

from twisted.logger import Logger

from cartnet.base.environment import Environment, OutsideAccess
from cartnet.base.logs.terminal import warn
from cartnet.base.stripe_api import StripeApi
from cartnet.config.configuration import Configuration
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.rpc.handshake import Purpose
from cartnet.replication.storage.owner import StartError
from cartnet.shop.assembly.definitions import CALL_TABLE
lazy from cartnet.replication.rpc.tls.cluster import Credentials, SecureNetwork
lazy from cartnet.shop.payments.stripe.library import StripeLibrary

STRIPE_TEST_MODE: Final = (
    "Stripe is in test mode, so card payments bring in no money. Set [stripe]"
    " secret_key to a live key before you open the shop."
)


class GroupClients(Mapping[str, GroupClient]):
    """A client for each group, by name. It gains a client when a shard is added."""

    def __init__(
        self, topology: Callable[[], Topology], connect: Callable[[Group], GroupClient]
    ) -> None:
        self._topology = topology
        self._connect = connect
        self._clients = {group.name: connect(group) for group in topology().groups}
        self._stopped = False

    @override
    def __getitem__(self, name: str) -> GroupClient:
        if name not in self._clients:
            self._clients[name] = self._connect(self._topology().group(name))
            if self._stopped:
                self._clients[name].stop()
        return self._clients[name]

    @override
    def __iter__(self) -> Iterator[str]:
        return (group.name for group in self._topology().groups)

    @override
    def __len__(self) -> int:
        return len(self._topology().groups)

    def stop(self) -> None:
        """Stop all clients, including those of shards that are added later."""
        self._stopped = True
        for client in list(self._clients.values()):
            client.stop()


def group_client(
    configuration: Configuration,
    environment: Environment,
    name: str,
    purpose: Purpose,
    membership: MembershipView | None,
    group: Group,
) -> GroupClient:
    """Return a client for one group. ``name`` is the caller's name."""
    return GroupClient(
        group,
        CALL_TABLE,
        environment,
        configuration.topology.cluster,
        configuration.secrets,
        name,
        configuration.timing.request_timeout,
        purpose,
        membership,
    )


def group_clients(
    configuration: Configuration,
    environment: Environment,
    name: str,
    purpose: Purpose = "client",
    membership: MembershipView | None = None,
) -> GroupClients:
    """Return a client for each group, by group name. ``name`` is the caller's name."""
    return GroupClients(
        lambda: (membership or configuration).topology,
        partial(group_client, configuration, environment, name, purpose, membership),
    )


def with_tls(
    configuration: Configuration,
    environment: Environment,
    name: str,
    membership: MembershipView | None = None,
) -> Environment:
    """Return the environment with TLS between replicas, if that is configured.

    :param name: the replica, or ``console``, whose certificate is used.
    :raises StartError: if the certificate cannot be loaded.
    """
    if configuration.tls is None:
        return environment
    try:
        credentials = Credentials(configuration.tls, name)
    except (OSError, TypeError, ValueError) as error:
        raise StartError(
            f"{configuration.source}: cannot load [cluster] tls_certificate, "
            f"tls_key and tls_authority for {name}: {error}"
        ) from None
    network = SecureNetwork(
        environment.network,
        credentials,
        membership or MembershipView(configuration.topology),
        environment.clock,
    )
    return replace(environment, network=network, server_tls=credentials)


def with_stripe(
    configuration: Configuration, environment: Environment, reactor: Any, logger: Logger
) -> Environment:
    """Return the environment with the shop's Stripe account, if that is configured.

    :raises StartError: if the secret key or Stripe's library is missing.
    """
    if configuration.stripe is None:
        return environment
    stripe = open_stripe(configuration, reactor, logger, environment.outside)
    if not stripe.livemode:
        warn(logger, STRIPE_TEST_MODE)
    return replace(environment, stripe=stripe)


def open_stripe(
    configuration: Configuration,
    reactor: Any,
    logger: Logger,
    outside: OutsideAccess | None = None,
) -> StripeApi:
    """Return a client for the account in ``[stripe]``, without contacting Stripe.

    :raises StartError: if the secret key or Stripe's library is missing.
    """
    stripe = configuration.stripe
    assert stripe is not None
    if stripe.secret_key is None:
        raise StartError(
            f"{configuration.source}: [stripe] needs secret_key, or the environment "
            "variable STRIPE_SECRET_KEY"
        )
    try:
        return StripeLibrary(
            stripe.secret_key,
            stripe.webhook_secret,
            stripe.api_base,
            reactor,
            logger,
            outside,
        )
    except ImportError as error:
        raise StartError(
            f"[stripe] needs Stripe's library ({error}): run pip install '.[stripe]' "
            "in cartnet's source directory"
        ) from None
