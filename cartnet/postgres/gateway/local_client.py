"""A client for a group whose handlers run in this process."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.limits import RETRY_SECONDS_MAX
from cartnet.replication.replica.interfaces import Watching
from cartnet.replication.rpc.requests import NO_ARGUMENTS, Request

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IDelayedCall, IReactorTime

    from cartnet.replication.client.interfaces import Client, Following
    from cartnet.replication.client.watch import Arguments
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.replica.interfaces import Calls, Subscription

_encode = msgspec.json.Encoder().encode


def _raw(value: object) -> msgspec.Raw:
    return value if isinstance(value, msgspec.Raw) else msgspec.Raw(_encode(value))


@dataclass(frozen=True)
class _Here:
    """The caller of every local call: this process, which is trusted."""

    trusted: bool = True
    address: str = ""


_HERE: Final = _Here()


class LocalClient:
    """Implements the group client's interface by calling the handlers directly.

    :ivar group: the group that is called.
    :ivar calls: the group's call handlers.
    """

    def __init__(self, group: Group, calls: Calls, clock: IReactorTime) -> None:
        self.group = group
        self.calls = calls
        self._clock = clock
        self._feeds: dict[_Feed, None] = {}

    def call(
        self,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
        resend: bool,
        deadline: float | None = None,
    ) -> Deferred[msgspec.Raw]:
        """Run a call and return its response as JSON.

        ``resend`` and ``deadline`` are ignored: the store does its own retries and
        timeouts.
        """
        asked = self.ask(call, args, session=session, key=key, stale=stale)
        return asked.addCallback(_raw)

    def ask(
        self,
        call: str,
        args: Arguments,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
    ) -> Deferred[object]:
        """Run a call and return its response without encoding it."""
        args = NO_ARGUMENTS if args is None else _raw(args)
        return self.calls.call(Request(0, call, args, session, key, stale), _HERE)

    async def call_member(
        self,
        name: str,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        timeout: float | None = None,
    ) -> msgspec.Raw:
        """Fail with ``unavailable``, since a group in PostgreSQL has no replicas."""
        raise Refused("unavailable", f"{self.group.name} has no members")

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[Refused], None] | None = None,
    ) -> Following:
        """Subscribe to a feed.

        See :meth:`cartnet.replication.client.group.GroupClient.watch` for the
        parameters.
        """
        feed = _Feed(
            self, self._clock, call, resume, session, on_event, on_state, on_end
        )
        self._feeds = {one: None for one in self._feeds if not one.stopped}
        self._feeds[feed] = None
        feed.begin()
        return feed

    def renew(self) -> None:
        """Resubscribe all watches, since the database may have been replaced."""
        for feed in list(self._feeds):
            feed.leave()

    def stop(self) -> None:
        """Stop all watches."""
        for feed in self._feeds:
            feed.stop()


class _Feed:
    """A watch on a local feed. It is also the sink that the feed writes to.

    :ivar stopped: whether the watch has ended and will deliver no more events.
    """

    writable = True

    def __init__(
        self,
        client: LocalClient,
        clock: IReactorTime,
        call: str,
        resume: Callable[[], Arguments],
        session: str | None,
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None,
        on_end: Callable[[Refused], None] | None,
    ) -> None:
        self.stopped = False
        self._client = client
        self._clock = clock
        self._call = call
        self._resume = resume
        self._session = session
        self._on_event = on_event
        self._on_state = on_state or (lambda followed: None)
        self._on_end = on_end or (lambda refused: None)
        self._followed = False
        self._asking: Deferred[Any] | None = None
        self._subscription: Subscription | None = None
        self._again: IDelayedCall | None = None

    def begin(self) -> None:
        """Subscribe, and keep retrying until that succeeds."""
        self._again = None
        asking = self._asking = self._client.ask(
            self._call, self._resume(), session=self._session
        )
        asking.addCallbacks(self._begun, self._refused)

    def _begun(self, watching: object) -> None:
        assert isinstance(watching, Watching)
        self._asking = None
        if not self.stopped:
            self._subscription = watching.subscribe(self)

    def _refused(self, reason: Failure) -> None:
        self._asking = None
        if self.stopped or reason.check(CancelledError):
            return
        refused = reason.value
        if not isinstance(refused, Refused):
            reason.raiseException()
        elif refused.code == "unauthenticated":
            self.end(refused)
        else:
            self._again = self._clock.callLater(RETRY_SECONDS_MAX, self.begin)

    def send(self, event: bytes) -> None:
        if not self._followed:
            self._followed = True
            self._on_state(True)
        self._on_event(msgspec.Raw(event))

    def end(self, refused: Refused) -> None:
        self.stop()
        self._on_end(refused)

    def leave(self) -> None:
        """Cancel the subscription, and subscribe again from the last position."""
        subscription, self._subscription = self._subscription, None
        if subscription is not None:
            subscription.cancel()
            self.begin()

    def stop(self) -> None:
        self.stopped = True
        subscription, self._subscription = self._subscription, None
        if subscription is not None:
            subscription.cancel()
        if self._again is not None:
            self._again.cancel()
            self._again = None


if TYPE_CHECKING:
    _client: type[Client] = LocalClient
