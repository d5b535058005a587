"""Host names, with those who know them, do not know them, or say nothing."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from queue import SimpleQueue
from threading import Event
from typing import Any, Final

from twisted.internet.defer import CancelledError
from twisted.internet.error import DNSLookupError
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import LOOK_UP_SECONDS_MAX
from cartnet.replication.rpc.resolver import Names, find_here

HERE: Final = ("203.0.113.1", "::1", "127.0.0.1")
"""Addresses of a name that is this machine's, and another one's (RFC 5737) besides."""

ELSEWHERE: Final = ("203.0.113.2",)


HEARD_SECONDS_MAX = 60.0
"""A thread that says nothing for longer hangs."""


class Server:
    """A name server.

    :ivar known: the addresses that it tells.
    :ivar silent: names of which it says nothing before :meth:`speak`.
    :ivar asked: for which names, in this order.
    """

    def __init__(self, **known: Sequence[str]) -> None:
        self.known = known
        self.silent: set[str] = set()
        self.asked: list[str] = []
        self._speaks = Event()

    def look_up(self, host: str) -> Sequence[str]:
        self.asked.append(host)
        if host in self.silent:
            self._speaks.wait()
        if host not in self.known:
            raise OSError("no such name")
        return self.known[host]

    def speak(self) -> None:
        self._speaks.set()


class Loop(Clock):
    """A reactor's clock, and what threads want to have done in the reactor's own."""

    def __init__(self) -> None:
        super().__init__()
        self._asked: SimpleQueue[Callable[[], None]] = SimpleQueue()

    def callFromThread(  # noqa: N802 # Twisted's name
        self, function: Callable[..., None], *args: Any
    ) -> None:
        self._asked.put(partial(function, *args))

    def hear(self) -> None:
        """Do the next of it, once it comes."""
        self._asked.get(timeout=HEARD_SECONDS_MAX)()


class NamesTests(SynchronousTestCase):
    """A process that runs, and dials hosts by their names."""

    def setUp(self) -> None:
        self.server = Server(shop=("203.0.113.1", "2001:db8::1"))
        self.addCleanup(self.server.speak)
        self.loop = Loop()
        self.names = Names(self.loop, self.server.look_up)

    def addresses(self, host: str) -> Sequence[str]:
        """What a server that speaks says of a name."""
        asked = self.names.addresses(host)
        self.loop.hear()
        return self.successResultOf(asked)

    def test_addresses(self) -> None:
        """A name stands for all its addresses, an address for itself."""
        self.assertEqual(self.addresses("shop"), self.server.known["shop"])
        for address in ("203.0.113.7", "2001:db8::7"):
            asked = self.names.addresses(address)
            self.assertEqual(self.successResultOf(asked), (address,))
        self.assertEqual(self.server.asked, ["shop"])

    def test_unknown(self) -> None:
        """What nobody knows is asked for again."""
        for _ in range(2):
            asked = self.names.addresses("nobody")
            self.loop.hear()
            self.failureResultOf(asked, DNSLookupError)
        self.assertEqual(self.server.asked, ["nobody"] * 2)

    def test_silence(self) -> None:
        """A silent server is asked for a name once, however many wait; they soon hear
        what was known last, and who comes later hears it at once."""
        last = self.addresses("shop")
        self.server.silent = {"shop", "absent"}
        waiting = [self.names.addresses("shop") for _ in range(100)]
        absent = self.names.addresses("absent")

        self.loop.advance(LOOK_UP_SECONDS_MAX)

        for each in (*waiting, self.names.addresses("shop")):
            self.assertEqual(self.successResultOf(each), last)
        for each in (absent, self.names.addresses("absent")):
            self.failureResultOf(each, DNSLookupError)
        self.server.silent = set()
        self.server.known = {"shop": ("203.0.113.9",), "absent": ("203.0.113.8",)}
        self.server.speak()
        for _ in range(2):
            self.loop.hear()
        self.assertEqual(self.addresses("shop"), ("203.0.113.9",))
        self.assertEqual(self.addresses("absent"), ("203.0.113.8",))
        self.assertEqual(len(self.server.asked), 5)

    def test_cancelled(self) -> None:
        """Who waits no longer is not told; the others are."""
        self.server.silent = {"shop"}
        gone, patient = (self.names.addresses("shop") for _ in range(2))

        gone.cancel()
        self.failureResultOf(gone, CancelledError)
        self.server.speak()
        self.loop.hear()

        self.assertEqual(self.successResultOf(patient), self.server.known["shop"])
        self.assertEqual(self.loop.getDelayedCalls(), [])


class FindHereTests(SynchronousTestCase):
    """A start, which has to know which hosts are this machine."""

    def setUp(self) -> None:
        self.server = Server(here=HERE, elsewhere=ELSEWHERE, six=("::1",))
        self.addCleanup(self.server.speak)
        self.waited: list[Sequence[str]] = []

    def find(
        self, *hosts: str, wait: Callable[[Sequence[str]], None] | None = None
    ) -> dict[str, str]:
        return find_here(hosts, wait or self.waited.append, self.server.look_up)

    def test_addresses_here(self) -> None:
        """Each host that is here has an address to listen on, rather an IPv4 one."""
        found = self.find("here", "elsewhere", "six")

        self.assertEqual(found, {"here": "127.0.0.1", "six": "::1"})
        self.assertEqual(self.find("elsewhere"), {})
        self.assertEqual(self.waited, [])

    def test_others_are_unknown(self) -> None:
        """Where one host is here nobody waits for the names of others."""
        self.assertEqual(self.find("here", "later"), {"here": "127.0.0.1"})
        self.assertEqual(self.waited, [])

    def test_known_later(self) -> None:
        """A name that nobody knows yet is asked for until it is known, or another is
        here; who waits for that is told."""

        def wait(hosts: Sequence[str]) -> None:
            self.waited.append(hosts)
            self.server.known["later"] = HERE

        found = self.find("elsewhere", "later", "never", wait=wait)

        self.assertEqual(found, {"later": "127.0.0.1"})
        self.assertEqual(self.waited, [["later", "never"]])
