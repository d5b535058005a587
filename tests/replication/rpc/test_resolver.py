"""Host name resolution with working, failing and unresponsive name servers."""

from collections.abc import Callable, Sequence
from functools import partial
from queue import SimpleQueue
from threading import Event
from typing import Any, Final

from twisted.internet.defer import CancelledError
from twisted.internet.error import DNSLookupError
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.rpc.resolver import (
    FIRST_RESOLVE_SECONDS_MAX,
    RESOLVE_SECONDS_MAX,
    HostResolver,
    find_local_hosts,
)

HERE: Final = ("203.0.113.1", "::1", "127.0.0.1")
"""The addresses of a local name, including one that is not local (RFC 5737)."""

ELSEWHERE: Final = ("203.0.113.2",)


THREAD_SECONDS_MAX = 60.0
"""A lookup thread that takes longer than this is considered hung."""


class FakeNameServer:
    """A fake name server.

    :ivar known: the addresses that it returns, by name.
    :ivar silent: the names whose lookups block until :meth:`unblock`.
    :ivar queries: the names that were looked up, in order.
    """

    def __init__(self, **known: Sequence[str]) -> None:
        self.known = known
        self.silent: set[str] = set()
        self.queries: list[str] = []
        self._unblocked = Event()

    def look_up(self, host: str) -> Sequence[str]:
        self.queries.append(host)
        if host in self.silent:
            self._unblocked.wait()
        if host not in self.known:
            raise OSError("no such name")
        return self.known[host]

    def unblock(self) -> None:
        self._unblocked.set()


class FakeReactor(Clock):
    """A fake reactor with a clock, and a queue for ``callFromThread``."""

    def __init__(self) -> None:
        super().__init__()
        self._calls: SimpleQueue[Callable[[], None]] = SimpleQueue()

    def callFromThread(  # noqa: N802 # Twisted's name
        self, function: Callable[..., None], *args: Any
    ) -> None:
        self._calls.put(partial(function, *args))

    def run_next_call(self) -> None:
        """Wait for the next call from a thread, and run it."""
        self._calls.get(timeout=THREAD_SECONDS_MAX)()


class HostResolverTests(SynchronousTestCase):
    """Resolving names while the reactor runs."""

    def setUp(self) -> None:
        self.server = FakeNameServer(shop=("203.0.113.1", "2001:db8::1"))
        self.addCleanup(self.server.unblock)
        self.loop = FakeReactor()
        self.names = HostResolver(self.loop, self.server.look_up)

    def addresses(self, host: str) -> Sequence[str]:
        """Resolve a name, and wait for the result."""
        deferred = self.names.addresses(host)
        self.loop.run_next_call()
        return self.successResultOf(deferred)

    def test_addresses(self) -> None:
        """A name resolves to all its addresses, and an IP address to itself."""
        self.assertEqual(self.addresses("shop"), self.server.known["shop"])
        for address in ("203.0.113.7", "2001:db8::7"):
            deferred = self.names.addresses(address)
            self.assertEqual(self.successResultOf(deferred), (address,))
        self.assertEqual(self.server.queries, ["shop"])

    def test_unknown(self) -> None:
        """A failed lookup is not cached."""
        for _ in range(2):
            deferred = self.names.addresses("nobody")
            self.loop.run_next_call()
            self.failureResultOf(deferred, DNSLookupError)
        self.assertEqual(self.server.queries, ["nobody"] * 2)

    def test_hung_lookup(self) -> None:
        """A hung lookup is shared, and its callers get the last known addresses."""
        last = self.addresses("shop")
        self.server.silent = {"shop", "absent"}
        waiting = [self.names.addresses("shop") for _ in range(100)]
        absent = self.names.addresses("absent")

        self.loop.advance(RESOLVE_SECONDS_MAX)

        for each in (*waiting, self.names.addresses("shop")):
            self.assertEqual(self.successResultOf(each), last)
        self.assertNoResult(absent)  # It has nothing to fall back on.
        self.loop.advance(FIRST_RESOLVE_SECONDS_MAX)
        for each in (absent, self.names.addresses("absent")):
            self.failureResultOf(each, DNSLookupError)
        self.server.silent = set()
        self.server.known = {"shop": ("203.0.113.9",), "absent": ("203.0.113.8",)}
        self.server.unblock()
        for _ in range(2):
            self.loop.run_next_call()
        self.assertEqual(self.addresses("shop"), ("203.0.113.9",))
        self.assertEqual(self.addresses("absent"), ("203.0.113.8",))
        self.assertEqual(len(self.server.queries), 5)

    def test_cancelled(self) -> None:
        """Cancelling one caller does not affect the others."""
        self.server.silent = {"shop"}
        gone, patient = (self.names.addresses("shop") for _ in range(2))

        gone.cancel()
        self.failureResultOf(gone, CancelledError)
        self.server.unblock()
        self.loop.run_next_call()

        self.assertEqual(self.successResultOf(patient), self.server.known["shop"])
        self.assertEqual(self.loop.getDelayedCalls(), [])


class FindLocalHostsTests(SynchronousTestCase):
    """Finding at start-up which host names refer to this machine."""

    def setUp(self) -> None:
        self.server = FakeNameServer(here=HERE, elsewhere=ELSEWHERE, six=("::1",))
        self.addCleanup(self.server.unblock)
        self.waited: list[Sequence[str]] = []

    def find(
        self, *hosts: str, wait: Callable[[Sequence[str]], None] | None = None
    ) -> dict[str, str]:
        return find_local_hosts(hosts, wait or self.waited.append, self.server.look_up)

    def test_local_addresses(self) -> None:
        """Each local host gets an address to listen on, preferably IPv4."""
        found = self.find("here", "elsewhere", "six")

        self.assertEqual(found, {"here": "127.0.0.1", "six": "::1"})
        self.assertEqual(self.find("elsewhere"), {})
        self.assertEqual(self.waited, [])

    def test_unresolved_names_are_skipped(self) -> None:
        """Once one host is local, unresolved names are not waited for."""
        self.assertEqual(self.find("here", "later"), {"here": "127.0.0.1"})
        self.assertEqual(self.waited, [])

    def test_name_resolves_later(self) -> None:
        """Unresolved names are reported, and retried until one is local."""

        def wait(hosts: Sequence[str]) -> None:
            self.waited.append(hosts)
            self.server.known["later"] = HERE

        found = self.find("elsewhere", "later", "never", wait=wait)

        self.assertEqual(found, {"later": "127.0.0.1"})
        self.assertEqual(self.waited, [["later", "never"]])
