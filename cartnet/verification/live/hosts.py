"""Connects the workload to a real cluster."""

from collections.abc import Iterable, Mapping
from random import Random
from typing import TYPE_CHECKING

from twisted.internet import error
from twisted.internet.endpoints import connectProtocol
from twisted.internet.protocol import Protocol

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.replication.client.discovery import Discovery
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.rpc.handshake import Purpose
from cartnet.server.clients import group_clients
from cartnet.verification.workload.workload import HostProvider


class LocalHosts:
    """Gives each simulated customer its own connections, all from this process."""

    is_old_client_connected = False

    def __init__(
        self,
        configuration: Configuration,
        environment: Environment,
        seed: int,
        membership_view: MembershipView,
    ) -> None:
        self._configuration = configuration
        self._environment = environment
        self._seed = seed
        self._clients: dict[tuple[str, Purpose], Mapping[str, GroupClient]] = {}
        self._membership_view = membership_view
        self._discovery = Discovery(
            membership_view, self.clients("members"), environment.clock
        )

    def start(self) -> None:
        """Start tracking the members of each group."""
        if self._configuration.engine is None:
            self._discovery.start()

    def clients(
        self, host: str, purpose: Purpose = "client"
    ) -> Mapping[str, GroupClient]:
        known = self._clients.get((host, purpose))
        if known is None:
            known = group_clients(
                self._configuration,
                self._environment,
                f"check {host}",
                purpose,
                self._membership_view,
            )
            if self._configuration.engine is not None:
                # On PostgreSQL, the balancers handle the calls of all groups.
                balancers = self._configuration.topology.balancers.name
                known = dict.fromkeys(known, known[balancers])
            self._clients[host, purpose] = known
        return known

    def environment(self, host: str) -> Environment:
        return self._environment

    def random(self, purpose: str) -> Random:
        return Random(f"{self._seed} {purpose}")

    async def all_refuse_connections(self, addresses: Iterable[str]) -> bool:
        for address in addresses:
            endpoint = self._environment.network.client(address)
            try:
                connected = await connectProtocol(endpoint, Protocol())
            except error.ConnectionRefusedError:
                continue
            except error.ConnectError, OSError:
                # Only a refused connection proves that nothing is listening.
                return False
            assert connected.transport is not None
            connected.transport.loseConnection()
            return False
        return True

    def stop(self) -> None:
        """Close all connections and stop reconnecting."""
        self._discovery.stop()
        for clients in self._clients.values():
            for client in clients.values():
                client.stop()


if TYPE_CHECKING:
    _hosts: type[HostProvider] = LocalHosts
