"""The real environment: the system's clock, randomness, network, disk and threads."""

import ctypes
import os
import platform
import random
import resource
import socket
import sys
import time
from collections.abc import Callable, Mapping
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
    IListeningPort,
    IProtocolFactory,
    IStreamClientEndpoint,
    IStreamServerEndpoint,
    ISystemHandle,
)
from twisted.internet.threads import deferToThreadPool
from twisted.logger import Logger
from twisted.python import log
from zope.interface import implementer

from cartnet.base.environment import Environment, Network, Stopwatch
from cartnet.base.limits import (
    BACKLOG_CONNECTIONS_MAX,
    CONNECT_SECONDS_MAX,
    UNACKNOWLEDGED_SECONDS_MAX,
)
from cartnet.base.process_clock import ProcessClock
from cartnet.replication.cluster.address import split
from cartnet.replication.rpc.resolver import HostResolver
from cartnet.replication.storage.database import ThreadedDisk

DESCRIPTORS_RESERVED: Final = 256
"""The file descriptors reserved for peers, files and the admin port."""

DESCRIPTORS_RESERVED_SHARE_MAX: Final = 0.25
"""The largest share of the process's file descriptors that may be reserved."""

KEEP_ALIVE_IDLE_SECONDS: Final = 15
"""The idle time after which TCP keep-alive probes begin."""

KEEP_ALIVE_INTERVAL_SECONDS: Final = 5
"""The interval between TCP keep-alive probes."""

KEEP_ALIVE_PROBES_MAX: Final = 3
"""A connection is closed after this many unanswered TCP keep-alive probes.

A dead host is then noticed in half a minute instead of two hours.
"""


_LOOPBACK_OF: Final = {"0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104 (only looked up)


class SocketNetwork:
    """Creates TCP endpoints for addresses. A host that contains a colon is IPv6."""

    def __init__(
        self,
        reactor: Any,
        interfaces: Mapping[str, str] | None = None,
        names: HostResolver | None = None,
        bound: Mapping[str, tuple[str, int]] | None = None,
    ) -> None:
        """
        :param interfaces: maps host names to the local IP addresses to listen on. A
            host that is not in it must be an IP address itself.
        :param names: resolves the names of other hosts.
        :param bound: maps this process's public addresses to the interface and port
            that it really binds, when it is in a container or behind NAT.
        """
        self._bound = bound or {}
        self._reactor = reactor
        self._interfaces = interfaces or {}
        self._names = names or HostResolver(reactor)

    def client(self, address: str) -> IStreamClientEndpoint:
        # Connect to our own replicas directly, since not every NAT supports
        # hairpinning.
        host, port = self._bound.get(address) or split(address)
        host = _LOOPBACK_OF.get(host, host)
        return _ClientEndpoint(self._reactor, self._names, host, port)

    def server(self, address: str) -> IStreamServerEndpoint:
        host, port = self._bound.get(address) or split(address)
        interface = self._interfaces.get(host, host)
        endpoint = TCP6ServerEndpoint if ":" in interface else TCP4ServerEndpoint
        return _KeepAliveEndpoint(
            endpoint(
                self._reactor,
                port,
                backlog=BACKLOG_CONNECTIONS_MAX,
                interface=interface,
            )
        )


@implementer(IStreamClientEndpoint)
class _ClientEndpoint:
    """Tries all of a host's IP addresses at once, since a replica listens on only one.

    Where the operating system supports it, a connection times out if the other host
    vanishes.
    """

    def __init__(self, reactor: Any, names: HostResolver, host: str, port: int) -> None:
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
            # Prefer "connection refused", since it proves that the host is up.
            refused = [
                each for each in group.failures if each.check(NothingListensError)
            ]
            (refused or group.failures)[0].raiseException()
        return _set_dead_peer_timeouts(protocol)

    def _dial(self, address: str, factory: IProtocolFactory) -> Deferred[Any]:
        endpoint = TCP6ClientEndpoint if ":" in address else TCP4ClientEndpoint
        dialler = endpoint(
            self._reactor, address, self._port, timeout=CONNECT_SECONDS_MAX
        )
        dialled: Deferred[Any] = dialler.connect(factory)
        return dialled


def _set_dead_peer_timeouts(protocol: Any) -> Any:
    if ISystemHandle.providedBy(protocol.transport):
        handle: Any = protocol.transport.getHandle()
        _set_keep_alive_timers(handle)
        option = getattr(socket, "TCP_USER_TIMEOUT", None)
        if option is not None:
            milliseconds = round(1000 * UNACKNOWLEDGED_SECONDS_MAX)
            handle.setsockopt(socket.IPPROTO_TCP, option, milliseconds)
    return protocol


@implementer(IStreamServerEndpoint)
class _KeepAliveEndpoint:
    """A server endpoint that shortens the TCP keep-alive timers of its connections."""

    def __init__(self, endpoint: IStreamServerEndpoint) -> None:
        self._endpoint = endpoint

    def listen(
        self,
        protocolFactory: IProtocolFactory,  # noqa: N803 # Twisted's name
    ) -> Deferred[IListeningPort]:
        def on_listening(port: Any) -> Any:
            # Accepted sockets inherit the options of the listening socket.
            _set_keep_alive_timers(port.socket)
            return port

        listening: Deferred[Any] = self._endpoint.listen(protocolFactory)
        return listening.addCallback(on_listening)


def _set_keep_alive_timers(handle: socket.socket) -> None:
    """Shorten the keep-alive timers, which default to two hours."""
    for names, value in (
        # macOS uses the second name.
        (("TCP_KEEPIDLE", "TCP_KEEPALIVE"), KEEP_ALIVE_IDLE_SECONDS),
        (("TCP_KEEPINTVL",), KEEP_ALIVE_INTERVAL_SECONDS),
        (("TCP_KEEPCNT",), KEEP_ALIVE_PROBES_MAX),
    ):
        option = next(getattr(socket, name) for name in names if hasattr(socket, name))
        handle.setsockopt(socket.IPPROTO_TCP, option, value)


class Uptime:
    """A monotonic clock that keeps counting while the machine is suspended."""

    # Linux needs CLOCK_BOOTTIME for this. On macOS, CLOCK_MONOTONIC already does it.
    _CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)

    def seconds(self) -> float:
        return time.clock_gettime(self._CLOCK)


class DescriptorMonitor:
    """Watches how close this process is to its limit on file descriptors."""

    def __init__(self) -> None:
        self._logger = Logger(namespace="cartnet.process")
        self._warned = False

    def is_near_limit(self) -> bool:
        """Return whether only the reserved file descriptors are free; warn once."""
        limit, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        if limit == resource.RLIM_INFINITY:
            return False
        reserved = min(
            DESCRIPTORS_RESERVED, int(limit * DESCRIPTORS_RESERVED_SHARE_MAX)
        )
        if _lowest_free_descriptor(limit) < limit - reserved:
            return False
        if not self._warned:
            self._warned = True
            self._logger.warn(
                "{used} of {most} file descriptors are in use, and the rest "
                "are reserved for the cluster: each new client connection now "
                "closes the oldest one. Raise the limit with `ulimit -n` or "
                "systemd's LimitNOFILE=",
                used=limit - reserved,
                most=limit,
            )
        return True


def _lowest_free_descriptor(limit: int) -> int:
    """Return the lowest unused file descriptor, or ``limit`` if all are in use."""
    try:
        # POSIX guarantees that open() returns the lowest unused descriptor.
        descriptor = os.open(os.devnull, os.O_RDONLY)
    except OSError:
        return limit
    os.close(descriptor)
    return descriptor


def raise_descriptor_limit() -> None:
    """Raise this process's soft limit on file descriptors to the hard limit.

    The usual soft limit of 1,024 exists only for programs that use select(2).
    """
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    for limit in (hard, _MACOS_DESCRIPTORS_MAX):
        with suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
            return


_MACOS_DESCRIPTORS_MAX: Final = 10_240
"""The real limit on macOS when it reports the hard limit as unlimited."""


def limit_retained_memory() -> None:
    """Make glibc return large blocks to the system as soon as they are freed.

    By default, glibc raises its threshold for "large" to the largest block freed so
    far. Every thread that has hashed a password would then keep Argon2's 19 MiB for
    good. The threads also share two arenas, because each keeps its own free space.
    """
    if platform.libc_ver()[0] == "glibc":
        mallopt = ctypes.CDLL(None).mallopt
        mallopt(_M_MMAP_THRESHOLD, _RETAINED_BYTES_MAX)
        mallopt(_M_TRIM_THRESHOLD, _RETAINED_BYTES_MAX)
        mallopt(_M_ARENA_MAX, 2)


def release_free_memory() -> None:
    """Make glibc return the free pages between its blocks to the system."""
    if platform.libc_ver()[0] == "glibc":
        ctypes.CDLL(None).malloc_trim(0)


_M_TRIM_THRESHOLD: Final = -1
_M_MMAP_THRESHOLD: Final = -3
_M_ARENA_MAX: Final = -8
_RETAINED_BYTES_MAX: Final = 4 * 1024**2


def use_monotonic_clock(reactor: Any) -> None:
    """Switch a reactor to the monotonic clock. Call this before setting any timer.

    By default Twisted uses the wall clock, so setting the system time back by a minute
    would delay all timers by a minute.
    """
    assert not reactor.getDelayedCalls(), (
        "the clock must be switched before any timer is set"
    )
    reactor.seconds = time.monotonic


def process_clock(
    reactor: Any, request_timeout: float, on_stall: Callable[[float], None]
) -> ProcessClock:
    """Return a server's clock, which leaves out stalls once the reactor runs."""
    clock = ProcessClock(reactor, time.process_time, request_timeout, on_stall)
    reactor.callWhenRunning(clock.start)
    return clock


def skip_log_context(reactor: Any) -> None:
    """Stop the reactor from setting up a legacy log context for each socket event.

    cartnet never reads that context, and it accounts for a tenth of a request's cost.
    """
    logger = Logger(namespace="cartnet.process")

    def call(_: object, handle: Callable[..., object], *args: object) -> None:
        try:
            handle(*args)
        except Exception:
            logger.failure("unhandled error in a socket event")

    module = vars(sys.modules[type(reactor).__module__])
    if module.get("log") is log:
        module["log"] = SimpleNamespace(callWithLogger=call, msg=log.msg, err=log.err)


def system_environment(
    reactor: Any,
    interfaces: Mapping[str, str] | None = None,
    bound: Mapping[str, tuple[str, int]] | None = None,
) -> Environment:
    """Build the real environment from the reactor and the operating system.

    See :class:`SocketNetwork` for ``interfaces`` and ``bound``.
    """

    def in_thread(function: Callable[..., Any], *args: Any) -> Deferred[Any]:
        return deferToThreadPool(reactor, reactor.getThreadPool(), function, *args)

    return Environment(
        clock=reactor,
        real_clock=reactor,
        uptime=Uptime(),
        wall=time.time,
        is_low_on_descriptors=DescriptorMonitor().is_near_limit,
        random=random.Random(os.urandom(16)),
        token_bytes=os.urandom,
        network=SocketNetwork(reactor, interfaces, bound=bound),
        disk=ThreadedDisk(reactor),
        in_thread=in_thread,
    )


if TYPE_CHECKING:
    _network: type[Network] = SocketNetwork
    _uptime: type[Stopwatch] = Uptime
