"""Resolves host names so that an unresponsive name server blocks nothing.

A lookup can take half a minute, and its thread cannot be interrupted. Each lookup
therefore runs in its own daemon thread, which does not delay the process's exit.
"""

import socket
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from threading import Condition, Event, Thread
from typing import Any, Final

from twisted.internet.abstract import isIPAddress, isIPv6Address
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.error import DNSLookupError
from twisted.internet.interfaces import IDelayedCall

RESOLVE_SECONDS_MAX: Final = 0.5
"""The timeout for resolving a host name. After it, the last known addresses are used.
"""

FIRST_RESOLVE_SECONDS_MAX: Final = 3.0
"""The timeout for resolving a host name that has no known addresses to fall back on."""

LOCAL_HOSTS_SECONDS_MAX: Final = 3.0
"""The longest that start-up waits for name resolution to show which configured hosts
are this machine.
"""

LOCAL_HOSTS_RETRY_SECONDS: Final = 1.0
"""The delay before start-up retries the host names that did not resolve. It retries
until one of the hosts proves to be this machine, or all have resolved.
"""


type LookUp = Callable[[str], Sequence[str]]
"""Returns a host's IP addresses, or raises OSError or UnicodeError if it has none."""


def look_up(host: str) -> Sequence[str]:
    """Resolve a host with the system's resolver; see :data:`LookUp`."""
    found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    return tuple(dict.fromkeys(str(address[0]) for *_, address in found))


@dataclass(frozen=True)
class _Lookup:
    """A lookup in progress.

    :ivar waiting: the Deferreds to fire as soon as the lookup finishes or times out.
    :ivar timeout: the timer for the timeout. It is active until the lookup finishes or
        times out.
    """

    waiting: list[Deferred[Sequence[str]]]
    timeout: IDelayedCall


class HostResolver:
    """Resolves host names in a running reactor, and remembers the last results."""

    def __init__(self, reactor: Any, look_up: LookUp = look_up) -> None:
        self._reactor = reactor
        self._look_up = look_up
        self._last_known: dict[str, Sequence[str]] = {}
        self._lookups: dict[str, _Lookup] = {}

    def addresses(self, host: str) -> Deferred[Sequence[str]]:
        """Fire with a host's IP addresses.

        If the lookup fails or times out, use the last known addresses. Fail with
        ``DNSLookupError`` if there are none.
        """
        if isIPAddress(host) or isIPv6Address(host):
            return succeed((host,))
        lookup = self._lookups.get(host) or self._start_lookup(host)
        if not lookup.timeout.active():
            return self._cached_addresses(host)
        waiting: Deferred[Sequence[str]] = Deferred()
        lookup.waiting.append(waiting)
        return waiting

    def _start_lookup(self, host: str) -> _Lookup:
        def resolve() -> None:
            try:
                found = self._look_up(host)
            except OSError, UnicodeError:
                found = ()
            self._reactor.callFromThread(self._on_result, host, found)

        Thread(target=resolve, daemon=True).start()
        waiting: list[Deferred[Sequence[str]]] = []
        is_known = host in self._last_known
        seconds = RESOLVE_SECONDS_MAX if is_known else FIRST_RESOLVE_SECONDS_MAX
        timeout = self._reactor.callLater(seconds, self._notify, host, waiting)
        lookup = self._lookups[host] = _Lookup(waiting, timeout)
        return lookup

    def _on_result(self, host: str, found: Sequence[str]) -> None:
        if found:
            self._last_known[host] = found
        lookup = self._lookups.pop(host)
        if lookup.timeout.active():
            lookup.timeout.cancel()
            self._notify(host, lookup.waiting)

    def _notify(self, host: str, waiting: list[Deferred[Sequence[str]]]) -> None:
        for each in waiting:
            if not each.called:  # It may have been cancelled.
                self._cached_addresses(host).chainDeferred(each)

    def _cached_addresses(self, host: str) -> Deferred[Sequence[str]]:
        known = self._last_known.get(host)
        if known is None:
            return fail(DNSLookupError(f"cannot resolve {host}"))
        return succeed(known)


def find_local_hosts(
    hosts: Collection[str],
    wait: Callable[[Sequence[str]], None],
    look_up: LookUp = look_up,
) -> dict[str, str]:
    """Find which of ``hosts`` name this machine.

    This function blocks, so call it before the reactor starts.

    At boot, the machine's name may become resolvable only after this process starts.
    This therefore waits indefinitely while no host is local and some are unresolved.
    Once one is local, hosts that are unresolved after ``LOCAL_HOSTS_SECONDS_MAX`` count
    as remote.

    :param wait: called once with the unresolved names, if it has to keep waiting.
    :return: the local hosts, each with an address to listen on.
    """
    tried: set[str] = set()
    known: dict[str, str | None] = {}
    progress, finished = Condition(), Event()

    def resolve(host: str) -> None:
        while host not in known and not finished.is_set():
            try:
                own = _own_address(look_up(host))
            except OSError, UnicodeError:
                found = {}
            else:
                found = {host: own}
            with progress:
                tried.add(host)
                known.update(found)
                progress.notify()
            finished.wait(0 if found else LOCAL_HOSTS_RETRY_SECONDS)

    for host in hosts:
        Thread(target=resolve, args=(host,), daemon=True).start()
    with progress:
        progress.wait_for(lambda: len(tried) == len(hosts), LOCAL_HOSTS_SECONDS_MAX)
        if len(known) < len(hosts) and not any(known.values()):
            wait([host for host in hosts if host not in known])
            progress.wait_for(lambda: len(known) == len(hosts) or any(known.values()))
        finished.set()
        return {host: own for host, own in known.items() if own is not None}


def _own_address(addresses: Sequence[str]) -> str | None:
    """Return the first address that can be bound, preferring IPv4, or None."""
    for address in sorted(addresses, key=isIPv6Address):
        family = socket.AF_INET6 if isIPv6Address(address) else socket.AF_INET
        try:
            with socket.socket(family, socket.SOCK_STREAM) as probe:
                probe.bind((address, 0))
        except OSError:
            continue
        return address
    return None
