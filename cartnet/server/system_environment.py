"""The real outside world: clocks, chance, sockets, files and threads, as seams."""

from __future__ import annotations

import os
import random
import resource
import socket
import sys
import time
from contextlib import suppress
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred, FailureGroup, race
from twisted.internet.endpoints import (
    TCP4ClientEndpoint,
    TCP4ServerEndpoint,
    TCP6ClientEndpoint,
    TCP6ServerEndpoint,
)
from twisted.internet.error import ConnectionRefusedError as NothingListensError
from twisted.internet.interfaces import (
    IStreamClientEndpoint,
    IStreamServerEndpoint,
    ISystemHandle,
)
from twisted.internet.threads import deferToThreadPool
from twisted.logger import Logger
from twisted.python import log
from zope.interface import implementer

from cartnet.base.environment import Seams
from cartnet.base.limits import (
    BACKLOG_CONNECTIONS_MAX,
    CONNECT_SECONDS_MAX,
    DESCRIPTORS_KEPT,
    DESCRIPTORS_SHARE_KEPT,
    KEEP_ALIVE_IDLE_SECONDS,
    KEEP_ALIVE_INTERVAL_SECONDS,
    KEEP_ALIVE_PROBES_MAX,
    UNACKNOWLEDGED_SECONDS_MAX,
)
from cartnet.replication.cluster.address import split
from cartnet.replication.rpc.resolver import Names
from cartnet.replication.storage.database import ThreadedDisk

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from twisted.internet.interfaces import IListeningPort, IProtocolFactory

    from cartnet.base.environment import Network, Stopwatch

_LOOPBACK_OF: Final = {"0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104 (only looked up)


class SocketNetwork:
    """TCP endpoints for addresses; a host with a colon is an IPv6 one."""

    def __init__(
        self,
        reactor: Any,
        interfaces: Mapping[str, str] | None = None,
        names: Names | None = None,
        bound: Mapping[str, tuple[str, int]] | None = None,
    ) -> None:
        """
        :param interfaces: the addresses of this machine that hosts stand for; one that
            is missing is such an address itself.
        :param names: knows the addresses of others.
        :param bound: the interface and port of this process's addresses, where a
            container or NAT stands between.
        """
        self._bound = bound or {}
        self._reactor = reactor
        self._interfaces = interfaces or {}
        self._names = names or Names(reactor)

    def client(self, address: str) -> IStreamClientEndpoint:
        # Not every NAT lets what is behind it reach itself from outside.
        host, port = self._bound.get(address) or split(address)
        host = _LOOPBACK_OF.get(host, host)
        return _ClientEndpoint(self._reactor, self._names, host, port)

    def server(self, address: str) -> IStreamServerEndpoint:
        host, port = self._bound.get(address) or split(address)
        interface = self._interfaces.get(host, host)
        endpoint = TCP6ServerEndpoint if ":" in interface else TCP4ServerEndpoint
        return _WatchfulEndpoint(
            endpoint(
                self._reactor,
                port,
                backlog=BACKLOG_CONNECTIONS_MAX,
                interface=interface,
            )
        )


@implementer(IStreamClientEndpoint)
class _ClientEndpoint:
    """Dials all addresses of a host at once, since a replica listens on one of them.

    Its connections end when the other host is gone, where that can be had.
    """

    def __init__(self, reactor: Any, names: Names, host: str, port: int) -> None:
        self._reactor = reactor
        self._names = names
        self._host = host
        self._port = port

    def connect(
        self,
        protocolFactory: IProtocolFactory,  # noqa: N803 # Twisted's name
    ) -> Deferred[Any]:
        return Deferred.fromCoroutine(self._connect(protocolFactory))

    async def _connect(self, factory: IProtocolFactory) -> Any:
        addresses = await self._names.addresses(self._host)
        attempts = [self._dial(address, factory) for address in addresses]
        try:
            _, protocol = await race(attempts)
        except FailureGroup as group:
            # Where nothing listens on one, the host is there.
            refused = [
                each for each in group.failures if each.check(NothingListensError)
            ]
            (refused or group.failures)[0].raiseException()
        return _do_not_wait_for_long(protocol)

    def _dial(self, address: str, factory: IProtocolFactory) -> Deferred[Any]:
        endpoint = TCP6ClientEndpoint if ":" in address else TCP4ClientEndpoint
        dialler = endpoint(
            self._reactor, address, self._port, timeout=CONNECT_SECONDS_MAX
        )
        dialled: Deferred[Any] = dialler.connect(factory)
        return dialled


def _do_not_wait_for_long(protocol: Any) -> Any:
    if ISystemHandle.providedBy(protocol.transport):
        handle: Any = protocol.transport.getHandle()
        _probe_soon(handle)
        option = getattr(socket, "TCP_USER_TIMEOUT", None)
        if option is not None:
            milliseconds = round(1000 * UNACKNOWLEDGED_SECONDS_MAX)
            handle.setsockopt(socket.IPPROTO_TCP, option, milliseconds)
    return protocol


@implementer(IStreamServerEndpoint)
class _WatchfulEndpoint:
    """Listens for connections whose keep-alive, once switched on, is worth it."""

    def __init__(self, endpoint: IStreamServerEndpoint) -> None:
        self._endpoint = endpoint

    def listen(
        self,
        protocolFactory: IProtocolFactory,  # noqa: N803 # Twisted's name
    ) -> Deferred[IListeningPort]:
        def listens(port: Any) -> Any:
            # What is accepted there inherits it.
            _probe_soon(port.socket)
            return port

        listening: Deferred[Any] = self._endpoint.listen(protocolFactory)
        return listening.addCallback(listens)


def _probe_soon(handle: socket.socket) -> None:
    """Set the pace of keep-alive, which is two hours by default."""
    for names, value in (
        # The second name is that of macOS.
        (("TCP_KEEPIDLE", "TCP_KEEPALIVE"), KEEP_ALIVE_IDLE_SECONDS),
        (("TCP_KEEPINTVL",), KEEP_ALIVE_INTERVAL_SECONDS),
        (("TCP_KEEPCNT",), KEEP_ALIVE_PROBES_MAX),
    ):
        option = next(getattr(socket, name) for name in names if hasattr(socket, name))
        handle.setsockopt(socket.IPPROTO_TCP, option, value)


class Uptime:
    """Counts seconds, those in which the machine slept included."""

    # macOS's monotonic clock does so; Linux has another one for it.
    _CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)

    def seconds(self) -> float:
        return time.clock_gettime(self._CLOCK)


class Descriptors:
    """How many files and connections this process may have."""

    def __init__(self) -> None:
        self._logger = Logger(namespace="cartnet.process")
        self._told = False

    def crowded(self) -> bool:
        """Whether those that are left are kept; says so, once."""
        most, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        if most == resource.RLIM_INFINITY:
            return False
        kept = min(DESCRIPTORS_KEPT, int(most * DESCRIPTORS_SHARE_KEPT))
        if _lowest_free_descriptor(most) < most - kept:
            return False
        if not self._told:
            self._told = True
            self._logger.warn(
                "{used} of {most} descriptors are in use, and the rest is kept for the"
                " cluster itself: from now on new clients take the places of the oldest"
                " ones; `ulimit -n`, or LimitNOFILE= of systemd, allows more",
                used=most - kept,
                most=most,
            )
        return True


def _lowest_free_descriptor(most: int) -> int:
    """All below it are in use; ``most`` where none is free."""
    try:
        # The next one opened is always that.
        descriptor = os.open(os.devnull, os.O_RDONLY)
    except OSError:
        return most
    os.close(descriptor)
    return descriptor


def allow_descriptors() -> None:
    """Let this process have as many descriptors as it may allow itself.

    The usual limit, 1,024, is there for programs that use select(2).
    """
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    for most in (hard, _MACOS_DESCRIPTORS_MAX):
        with suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (most, hard))
            return


_MACOS_DESCRIPTORS_MAX: Final = 10_240
"""What macOS allows where it says that there is no limit."""


def keep_steady_time(reactor: Any) -> None:
    """Have a reactor count seconds that nobody can set.

    Twisted's follows the wall clock: set that back by a minute, and for a minute no
    timer ends. Call this before the first timer is set.
    """
    assert not reactor.getDelayedCalls(), "timers by the other clock"
    reactor.seconds = time.monotonic


def spare_log_context(reactor: Any) -> None:
    """Have a reactor handle its sockets' events without a context for the legacy log.

    Nothing here reads that, and setting it up is a tenth of what a request costs.
    """
    logger = Logger(namespace="cartnet.process")

    def call(_: object, handle: Callable[..., object], *args: object) -> None:
        try:
            handle(*args)
        except Exception:
            logger.failure("an event of a socket broke")

    module = vars(sys.modules[type(reactor).__module__])
    if module.get("log") is log:
        module["log"] = SimpleNamespace(callWithLogger=call, msg=log.msg, err=log.err)


def outside(
    reactor: Any,
    interfaces: Mapping[str, str] | None = None,
    bound: Mapping[str, tuple[str, int]] | None = None,
) -> Seams:
    """Everything that is handed in, from the reactor and the operating system.

    :param interfaces: see :class:`SocketNetwork`.
    :param bound: likewise.
    """

    def in_thread(function: Callable[..., Any], *args: Any) -> Deferred[Any]:
        return deferToThreadPool(reactor, reactor.getThreadPool(), function, *args)

    return Seams(
        clock=reactor,
        uptime=Uptime(),
        wall=time.time,
        crowded=Descriptors().crowded,
        random=random.Random(os.urandom(16)),
        token_bytes=os.urandom,
        network=SocketNetwork(reactor, interfaces, bound=bound),
        disk=ThreadedDisk(reactor),
        in_thread=in_thread,
    )


if TYPE_CHECKING:
    _network: type[Network] = SocketNetwork
    _uptime: type[Stopwatch] = Uptime
