"""A base class for tests that connect to a replica's port over TLS."""

from dataclasses import replace
from pathlib import Path
from typing import Any, override

import msgspec
from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.endpoints import TCP4ServerEndpoint, connectProtocol
from twisted.internet.protocol import Factory, Protocol
from twisted.trial.unittest import TestCase

from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import Group, Member, Topology
from cartnet.replication.replica.listener import Listener
from cartnet.replication.rpc.dialer import OutboundConnection, dial
from cartnet.replication.rpc.handshake import Handshake
from cartnet.replication.rpc.tls.cluster import Credentials, SecureNetwork
from cartnet.server.system_environment import SocketNetwork, system_environment
from cartnet.shop.assembly.definitions import CALL_TABLE
from tests.replication.replica.listener_harness import (
    SECRETS,
    FakeResponder,
    identity,
    logger,
)


class Relay(Protocol):
    """A TCP relay that records all the data that it forwards."""

    def __init__(self, port: int, seen: list[bytes]) -> None:
        self.seen = seen
        self.other: Any = None
        self.early: list[bytes] = []
        if port:
            back = Relay(0, seen)
            back.other = self
            endpoint = SocketNetwork(reactor).client(f"127.0.0.1:{port}")
            connectProtocol(endpoint, back).addCallback(self.reached)

    def reached(self, back: Relay) -> None:
        self.other = back
        back.transport.write(b"".join(self.early))

    @override
    def dataReceived(self, data: bytes) -> None:
        self.seen.append(data)
        if self.other is None:
            self.early.append(data)
        else:
            self.other.transport.write(data)

    @override
    def connectionLost(self, reason: Any = None) -> None:
        if self.other is not None:
            self.other.transport.loseConnection()


class ReplicaPortCase(TestCase):
    """Sets up a replica's port behind a relay that records the traffic."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.seen: list[bytes] = []
        self.ports: list[Any] = []
        self.lines: list[Any] = []

    async def open(self, mode: str | None) -> None:
        """Open the port of s1r0 in a TLS mode, or without TLS if ``mode`` is None."""
        credentials = None if mode is None else self.credentials("s1r0", mode)
        environment = replace(system_environment(reactor), server_tls=credentials)
        listener = Listener(
            FakeResponder(), CALL_TABLE, environment, logger(self.lines), 3.0
        )
        port = await self.listen(listener.factory)
        relay = await self.listen(Factory.forProtocol(lambda: Relay(port, self.seen)))
        self.addCleanup(listener.abort)
        address = f"127.0.0.1:{relay}"
        group = Group("s1", "shard", (Member("s1r0", address),))
        self.topology = Topology("demo", (group,))
        self.address = address

    async def listen(self, factory: Any) -> int:
        endpoint = TCP4ServerEndpoint(reactor, 0, interface="127.0.0.1")
        port = await endpoint.listen(factory)
        self.addCleanup(port.stopListening)
        return int(port.getHost().port)

    def credentials(self, name: str, mode: str, folder: Path | None = None) -> Any:
        return Credentials(self.tls(mode, folder), name)

    def tls(self, mode: Any, folder: Path | None = None) -> TlsSettings:
        folder = folder or self.folder
        paths = [folder / each for each in ("{replica}.pem", "{replica}-key.pem")]
        return TlsSettings(mode, *paths, self.folder / "authority.pem")

    def dial(
        self, credentials: Any, name: str = "s1r1"
    ) -> Deferred[OutboundConnection]:
        network: Any = SocketNetwork(reactor)
        if credentials is not None:
            environment = system_environment(reactor)
            network = SecureNetwork(
                network, credentials, MembershipView(self.topology), environment.clock
            )
        self.network = network
        return self.dial_again(name)

    def dial_again(
        self, name: str = "s1r1", **other: Any
    ) -> Deferred[OutboundConnection]:
        handshake = Handshake(
            "dialer",
            lambda: msgspec.structs.replace(identity(name), **other),
            "x" * 32,
            SECRETS,
            lambda _: None,
        )
        endpoint = self.network.client(self.address)
        dialling = dial(
            endpoint,
            handshake,
            system_environment(reactor).clock,
            lambda _: None,
            lambda: None,
        )
        return dialling.addCallback(self.dialled)

    def dialled(self, connection: OutboundConnection) -> OutboundConnection:
        self.addCleanup(connection.abort)
        return connection

    async def failure_of(self, dialling: Deferred[OutboundConnection]) -> str:
        try:
            await dialling
        except Exception as error:
            return str(error)
        raise AssertionError("it was let in")
