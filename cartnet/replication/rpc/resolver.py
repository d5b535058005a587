"""Host names: what they stand for, asked so that a silent name server holds up nobody.

An answer may take half a minute, and a thread that waits for one cannot be stopped. So
each question has a thread of its own, which ends with the process at the latest.
"""

from __future__ import annotations

import socket
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from threading import Condition, Event, Thread
from typing import TYPE_CHECKING, Any, TypeAlias

from twisted.internet.abstract import isIPAddress, isIPv6Address
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.error import DNSLookupError

from cartnet.base.limits import (
    LOOK_UP_SECONDS_MAX,
    PLACING_RETRY_SECONDS,
    PLACING_SECONDS_MAX,
)

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall

LookUp: TypeAlias = Callable[[str], Sequence[str]]
"""Gives the IP addresses of a host; raises OSError, or UnicodeError, where it has none
that anybody knows."""


def look_up(host: str) -> Sequence[str]:
    """Ask the system; see :data:`LookUp`."""
    found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    return tuple(dict.fromkeys(str(address[0]) for *_, address in found))


@dataclass(frozen=True)
class _Question:
    """A look-up in hand.

    :ivar waiting: those who are told of the answer, unless it comes too late.
    :ivar patience: active until then.
    """

    waiting: list[Deferred[Sequence[str]]]
    patience: IDelayedCall


class Names:
    """Knows the addresses of hosts, for a process that runs."""

    def __init__(self, reactor: Any, look_up: LookUp = look_up) -> None:
        self._reactor = reactor
        self._look_up = look_up
        self._last: dict[str, Sequence[str]] = {}
        self._questions: dict[str, _Question] = {}

    def addresses(self, host: str) -> Deferred[Sequence[str]]:
        """Fire with a host's IP addresses, within ``LOOK_UP_SECONDS_MAX``.

        Where nobody says them by then these are the last ones known. Fails with
        ``DNSLookupError`` where there are none.
        """
        if isIPAddress(host) or isIPv6Address(host):
            return succeed((host,))
        question = self._questions.get(host) or self._ask(host)
        if not question.patience.active():
            return self._known(host)
        waiting: Deferred[Sequence[str]] = Deferred()
        question.waiting.append(waiting)
        return waiting

    def _ask(self, host: str) -> _Question:
        def ask() -> None:
            try:
                found = self._look_up(host)
            except (OSError, UnicodeError):
                found = ()
            self._reactor.callFromThread(self._answered, host, found)

        Thread(target=ask, daemon=True).start()
        waiting: list[Deferred[Sequence[str]]] = []
        patience = self._reactor.callLater(
            LOOK_UP_SECONDS_MAX, self._tell, host, waiting
        )
        question = self._questions[host] = _Question(waiting, patience)
        return question

    def _answered(self, host: str, found: Sequence[str]) -> None:
        if found:
            self._last[host] = found
        question = self._questions.pop(host)
        if question.patience.active():
            question.patience.cancel()
            self._tell(host, question.waiting)

    def _tell(self, host: str, waiting: list[Deferred[Sequence[str]]]) -> None:
        for each in waiting:
            if not each.called:  # It may have been cancelled.
                self._known(host).chainDeferred(each)

    def _known(self, host: str) -> Deferred[Sequence[str]]:
        known = self._last.get(host)
        if known is None:
            return fail(DNSLookupError(f"nobody says what address {host} has"))
        return succeed(known)


def find_here(
    hosts: Collection[str],
    wait: Callable[[Sequence[str]], None],
    look_up: LookUp = look_up,
) -> dict[str, str]:
    """Find out which hosts this machine is, before a reactor runs.

    At a machine's start its name may be known later than this process begins. So this
    waits, for ever, as long as none of the hosts is here and one may yet turn out to
    be. What is not known after ``PLACING_SECONDS_MAX`` is another's where one is here.

    :param wait: told, once, for which names it waits.
    :return: the hosts that are here, each with an address to listen on.
    """
    tried: set[str] = set()
    known: dict[str, str | None] = {}
    heard, over = Condition(), Event()

    def ask(host: str) -> None:
        while host not in known and not over.is_set():
            try:
                own = _own_address(look_up(host))
            except (OSError, UnicodeError):
                found = {}
            else:
                found = {host: own}
            with heard:
                tried.add(host)
                known.update(found)
                heard.notify()
            over.wait(0 if found else PLACING_RETRY_SECONDS)

    for host in hosts:
        Thread(target=ask, args=(host,), daemon=True).start()
    with heard:
        heard.wait_for(lambda: len(tried) == len(hosts), PLACING_SECONDS_MAX)
        if len(known) < len(hosts) and not any(known.values()):
            wait([host for host in hosts if host not in known])
            heard.wait_for(lambda: len(known) == len(hosts) or any(known.values()))
        over.set()
        return {host: own for host, own in known.items() if own is not None}


def _own_address(addresses: Sequence[str]) -> str | None:
    """The first that can be bound to; IPv4 first, which names once meant alone."""
    for address in sorted(addresses, key=isIPv6Address):
        family = socket.AF_INET6 if isIPv6Address(address) else socket.AF_INET
        try:
            with socket.socket(family, socket.SOCK_STREAM) as probe:
                probe.bind((address, 0))
        except OSError:
            continue
        return address
    return None
