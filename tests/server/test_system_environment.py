"""Tests for the socket options and name handling of the real network."""

import socket
from typing import Any, override

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectionRefusedError as NothingListensError
from twisted.internet.protocol import Factory, Protocol
from twisted.trial.unittest import TestCase

from cartnet.base.limits import UNACKNOWLEDGED_SECONDS_MAX
from cartnet.replication.rpc.resolver import HostResolver
from cartnet.server.system_environment import (
    KEEP_ALIVE_IDLE_SECONDS,
    KEEP_ALIVE_INTERVAL_SECONDS,
    KEEP_ALIVE_PROBES_MAX,
    SocketNetwork,
)
from tests.system.clusters import free_ports


class AcceptedProtocol(Protocol):
    """Fires a Deferred with its transport once it is connected."""

    def __init__(self, connected: Deferred[Any]) -> None:
        self._connected = connected

    @override
    def connectionMade(self) -> None:
        self._connected.callback(self.transport)


class SocketNetworkTests(TestCase):
    """Connections over loopback."""

    async def connected(self) -> tuple[socket.socket, socket.socket]:
        """Connect, and return the client's socket and the server's socket."""
        network = SocketNetwork(reactor)
        (number,) = free_ports(1)
        address = f"127.0.0.1:{number}"
        accepted: Deferred[Any] = Deferred()
        listening = Factory.forProtocol(lambda: AcceptedProtocol(accepted))
        port = await network.server(address).listen(listening)
        self.addCleanup(port.stopListening)
        client = await network.client(address).connect(Factory.forProtocol(Protocol))
        self.addCleanup(client.transport.abortConnection)
        server_transport = await accepted
        self.addCleanup(server_transport.abortConnection)
        return client.transport.getHandle(), server_transport.getHandle()

    async def test_a_dead_host_ends_a_connection(self) -> None:
        """TCP_USER_TIMEOUT is set, on systems that have it."""
        client, _ = await self.connected()

        option = getattr(socket, "TCP_USER_TIMEOUT", None)
        if option is not None:
            milliseconds = client.getsockopt(socket.IPPROTO_TCP, option)
            self.assertEqual(milliseconds, 1000 * UNACKNOWLEDGED_SECONDS_MAX)

    async def test_a_dead_host_is_probed_for(self) -> None:
        """Both ends have keep-alive timers that detect a dead host quickly."""
        idle = "TCP_KEEPIDLE" if hasattr(socket, "TCP_KEEPIDLE") else "TCP_KEEPALIVE"

        for end in await self.connected():
            timers = [
                end.getsockopt(socket.IPPROTO_TCP, getattr(socket, option))
                for option in (idle, "TCP_KEEPINTVL", "TCP_KEEPCNT")
            ]
            expected = [KEEP_ALIVE_IDLE_SECONDS, KEEP_ALIVE_INTERVAL_SECONDS]
            self.assertEqual(timers, [*expected, KEEP_ALIVE_PROBES_MAX])

    async def test_a_host_with_several_addresses(self) -> None:
        """All of a host's addresses are tried before a connection is refused."""
        (number,) = free_ports(1)
        names = HostResolver(reactor, lambda host: ("127.0.0.1", "::1"))
        network = SocketNetwork(reactor, {"shop": "::1"}, names)
        address = f"shop:{number}"

        with self.assertRaises(NothingListensError):
            await network.client(address).connect(Factory.forProtocol(Protocol))
        port = await network.server(address).listen(Factory.forProtocol(Protocol))
        self.addCleanup(port.stopListening)
        client = await network.client(address).connect(Factory.forProtocol(Protocol))

        self.addCleanup(client.transport.abortConnection)
        self.assertEqual(client.transport.getPeer().host, "::1")
