"""Simulated TCP endpoints: listening ports and connection attempts."""

# ruff: noqa: N802, N803 - the names are those of Twisted's interfaces.

from collections.abc import Callable
from random import Random

from twisted.internet import error
from twisted.internet.address import IPv4Address
from twisted.internet.defer import Deferred, execute, succeed
from twisted.internet.interfaces import (
    IListeningPort,
    IProtocol,
    IProtocolFactory,
    IStreamClientEndpoint,
    IStreamServerEndpoint,
)
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base import limits
from cartnet.replication.cluster.address import split
from cartnet.verification.simulator.clock import SimulatedClock
from cartnet.verification.simulator.network import LinkLayer, NetworkLink
from cartnet.verification.simulator.transport import SimulatedTransport


class SimulatedNetwork(LinkLayer):
    """All links, listening ports and connections of one simulated world."""

    def __init__(
        self,
        clock: SimulatedClock,
        random: Callable[[str], Random],
        trace: Callable[[str, str, bytes], None],
        new_link: Callable[[], NetworkLink] = NetworkLink,
    ) -> None:
        super().__init__(clock, random, trace, new_link)
        self._host_by_address: dict[str, str] = {}
        self._ips: dict[str, str] = {}
        self._ports: dict[str, SimulatedPort] = {}
        self.open_transports: dict[SimulatedTransport, None] = {}
        self._ephemeral_port = 40_000

    def assign_address(self, host: str, address: str) -> None:
        """Give a host an address, even before the host listens on it."""
        self._host_by_address[address] = host
        self._ips.setdefault(host, split(address)[0])

    def transports(self, host: str | None = None) -> list[SimulatedTransport]:
        """Return the open transports of one host, or of all hosts, oldest first."""
        return [
            end for end in self.open_transports if host is None or end.local == host
        ]

    def crash(self, host: str) -> None:
        """Close a crashed host's ports and reset its connections."""
        for address, port in list(self._ports.items()):
            if port.host == host:
                del self._ports[address]
        for end in self.transports(host):
            end.close_silently()

    def deliver_pending(self, host: str) -> None:
        """Deliver the data that arrived while a host's process was paused."""
        for end in self.transports(host):
            end.deliver()

    def is_listening(self, address: str) -> bool:
        return address in self._ports

    def host_at(self, address: str) -> str:
        """Return the host at ``address``, or the address itself if no host has it."""
        return self._host_by_address.get(address, address)

    def ip(self, host: str) -> str:
        return self._ips.get(host, "127.0.0.1")

    def ephemeral_port(self) -> int:
        self._ephemeral_port += 1
        return self._ephemeral_port

    def port(self, address: str) -> SimulatedPort | None:
        return self._ports.get(address)

    def open_port(self, port: SimulatedPort) -> None:
        if port.address in self._ports:
            in_use = OSError(98, "Address already in use")
            raise error.CannotListenError(*split(port.address), in_use)
        self._host_by_address.setdefault(port.address, port.host)
        self._ports[port.address] = port

    def close_port(self, port: SimulatedPort) -> None:
        if self._ports.get(port.address) is port:
            del self._ports[port.address]


class HostNetwork:
    """The ``Network`` of one simulated process."""

    def __init__(self, network: SimulatedNetwork, host: str) -> None:
        self.host = host
        self._network = network
        self.alive = True

    def client(self, address: str) -> IStreamClientEndpoint:
        return SimulatedClientEndpoint(self._network, self, address)

    def server(self, address: str) -> IStreamServerEndpoint:
        return SimulatedServerEndpoint(self._network, self.host, address)

    def crash(self) -> None:
        """Abandon the process's pending connection attempts."""
        self.alive = False


@implementer(IListeningPort)
class SimulatedPort:
    """A listening port. Closing it leaves its connections open."""

    def __init__(
        self,
        network: SimulatedNetwork,
        host: str,
        address: str,
        factory: IProtocolFactory,
    ) -> None:
        self.host = host
        self.address = address
        self.factory = factory
        self._network = network

    def startListening(self) -> None:
        self._network.open_port(self)
        self.factory.doStart()

    def stopListening(self) -> Deferred[None]:
        self._network.close_port(self)
        self.factory.doStop()
        return succeed(None)

    def getHost(self) -> IPv4Address:
        return IPv4Address("TCP", *split(self.address))


@implementer(IStreamServerEndpoint)
class SimulatedServerEndpoint:
    def __init__(self, network: SimulatedNetwork, host: str, address: str) -> None:
        self._network, self._host, self._address = network, host, address

    def listen(self, protocolFactory: IProtocolFactory) -> Deferred[IListeningPort]:
        def start() -> IListeningPort:
            port = SimulatedPort(
                self._network, self._host, self._address, protocolFactory
            )
            port.startListening()
            return port

        return execute(start)


@implementer(IStreamClientEndpoint)
class SimulatedClientEndpoint:
    """Connects within ``CONNECT_SECONDS_MAX``, or fails with ``TimeoutError``."""

    def __init__(
        self, network: SimulatedNetwork, process: HostNetwork, address: str
    ) -> None:
        self._network, self._process, self._address = network, process, address

    def connect(self, protocolFactory: IProtocolFactory) -> Deferred[IProtocol]:
        attempt = ConnectionAttempt(
            self._network, self._process, self._address, protocolFactory
        )
        return attempt.start()


class ConnectionAttempt:
    """A connection attempt, which takes one round trip to establish both sides."""

    def __init__(
        self,
        network: SimulatedNetwork,
        process: HostNetwork,
        address: str,
        factory: IProtocolFactory,
    ) -> None:
        self._network, self._process = network, process
        self._address, self._factory = address, factory
        self._source, self._target = process.host, network.host_at(address)
        self._connected: Deferred[IProtocol] = Deferred(self._on_cancelled)
        self._finished = False

    def start(self) -> Deferred[IProtocol]:
        self._timeout = self._network.clock.callLater(
            limits.CONNECT_SECONDS_MAX, self._fail, error.TimeoutError
        )
        self._factory.doStart()
        self._carry(self._source, self._target, self._on_request_arrived)
        return self._connected

    def _on_request_arrived(self) -> None:
        """Handle the connection request when it reaches the target host."""
        if self._finished:
            return
        port = self._network.port(self._address)
        if port is None:
            self._carry(
                self._target,
                self._source,
                lambda: self._fail(error.ConnectionRefusedError),
            )
            return
        ip = self._network.ip(self._source)
        client_address = IPv4Address("TCP", ip, self._network.ephemeral_port())
        server_address = port.getHost()
        network, open_transports = self._network, self._network.open_transports
        client_side = SimulatedTransport(
            network,
            open_transports,
            self._source,
            self._target,
            client_address,
            server_address,
        )
        server_side = SimulatedTransport(
            network,
            open_transports,
            self._target,
            self._source,
            server_address,
            client_address,
        )
        client_side.other, server_side.other = server_side, client_side
        client_side.is_client = True
        self._carry(self._target, self._source, lambda: self._establish(client_side))
        protocol = port.factory.buildProtocol(client_address)
        if protocol is None:
            server_side.close_silently()
        else:
            server_side.establish(protocol)

    def _establish(self, client_side: SimulatedTransport) -> None:
        """Complete the connection when the target's reply arrives."""
        if self._finished or not self._process.alive:
            client_side.close_silently()
            return
        if self._network.is_paused(self._source):
            self._network.processes[self._source].enter(self._establish, client_side)
            return
        if client_side.disconnected:
            self._fail(error.ConnectionLost)
            return
        self._end()
        protocol = self._factory.buildProtocol(client_side.getPeer())
        if protocol is None:
            client_side.close_silently()
            self._finish(Failure(error.NoProtocol()))
            return
        client_side.establish(protocol)
        self._finish(protocol)

    def _fail(self, error_type: type[Exception]) -> None:
        if self._finished:
            return
        if self._network.is_paused(self._source):
            self._network.processes[self._source].enter(self._fail, error_type)
            return
        self._end()
        self._finish(Failure(error_type()))

    def _end(self) -> None:
        self._finished = True
        # The timeout may have fired while the process was paused.
        if self._timeout.active():
            self._timeout.cancel()

    def _finish(self, result: IProtocol | Failure) -> None:
        if self._process.alive and not self._connected.called:
            self._connected.callback(result)

    def _on_cancelled(self, connected: Deferred[IProtocol]) -> None:
        self._end()
        address = IPv4Address("TCP", *split(self._address))
        connected.errback(error.ConnectingCancelledError(address))

    def _carry(self, source: str, target: str, arrive: Callable[[], None]) -> None:
        if not self._network.should_drop(source, target):
            self._network.carry(source, target, arrive)
