"""A client for a group whose handlers run in this process."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import RETRY_SECONDS_MAX
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client, WatchHandle
from cartnet.replication.client.watch import Arguments
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.replica.interfaces import (
    RequestHandler,
    Subscription,
    WatchResult,
)
from cartnet.replication.rpc.requests import NO_ARGUMENTS, Request

_encode = msgspec.json.Encoder().encode


def _to_json(value: object) -> msgspec.Raw:
    return value if isinstance(value, msgspec.Raw) else msgspec.Raw(_encode(value))


@dataclass(frozen=True)
class _LocalCaller:
    """Identifies this process as the trusted caller of an in-process call."""

    trusted: bool = True
    address: str = ""


_LOCAL_CALLER: Final = _LocalCaller()


class LocalClient:
    """Implements the group client's interface by calling the handlers directly.

    :ivar group: the group that is called.
    :ivar calls: the group's call handlers. If the handlers need this client themselves,
        pass None and set this attribute before the first call.
    """

    def __init__(
        self, group: Group, calls: RequestHandler | None, clock: IReactorTime
    ) -> None:
        self.group = group
        self.calls = calls
        self._clock = clock
        self._watches: dict[_LocalWatch, None] = {}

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
        response = self.dispatch(call, args, session=session, key=key, stale=stale)
        return response.addCallback(_to_json)

    def dispatch(
        self,
        call: str,
        args: Arguments,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
    ) -> Deferred[object]:
        """Run a call and return its response without encoding it."""
        args = NO_ARGUMENTS if args is None else _to_json(args)
        assert self.calls is not None
        return self.calls.call(
            Request(0, call, args, session, key, stale), _LOCAL_CALLER
        )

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
        raise ApiError(
            "unavailable",
            f"{describe_group(self.group.name)} has no replicas: the shop runs on"
            " PostgreSQL",
        )

    async def call_any_member(
        self, call: str, args: Arguments, *, deadline: float
    ) -> msgspec.Raw:
        """Run a read in this process, and retry it while it is ``unavailable``."""
        while True:
            try:
                return await self.call(call, args, resend=True)
            except ApiError as error:
                seconds_left = deadline - self._clock.seconds()
                if error.code != "unavailable" or seconds_left < RETRY_SECONDS_MAX:
                    raise
            await pause(self._clock, RETRY_SECONDS_MAX)

    async def call_members(
        self, call: str, *, timeout: float
    ) -> list[msgspec.Raw | ApiError]:
        """Run a call in this process, which stands for all members of the group."""
        return [await self.call(call, resend=False)]

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[ApiError], None] | None = None,
    ) -> WatchHandle:
        """Subscribe to a feed.

        See :meth:`cartnet.replication.client.group.GroupClient.watch` for the
        parameters.
        """
        watch = _LocalWatch(
            self, self._clock, call, resume, session, on_event, on_state, on_end
        )
        self._watches[watch] = None
        watch.subscribe()
        return watch

    def forget(self, watch: _LocalWatch) -> None:
        self._watches.pop(watch, None)

    def resubscribe_all(self) -> None:
        """Renew all subscriptions, since the database may have been replaced."""
        for watch in list(self._watches):
            watch.fail_over()

    def stop(self) -> None:
        for watch in list(self._watches):
            watch.stop()


class _LocalWatch:
    """A subscription to a feed in this process, and the sink for that feed's events.

    :ivar stopped: whether the subscription has ended and will deliver no more events.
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
        on_end: Callable[[ApiError], None] | None,
    ) -> None:
        self.stopped = False
        self._client = client
        self._clock = clock
        self._call = call
        self._resume = resume
        self._session = session
        self._on_event = on_event
        self._on_state = on_state or (lambda connected: None)
        self._on_end = on_end or (lambda error: None)
        self._connected = False
        self._request: Deferred[Any] | None = None
        self._subscription: Subscription | None = None
        self._retry: IDelayedCall | None = None

    def subscribe(self) -> None:
        """Subscribe, and keep retrying until that succeeds."""
        self._retry = None
        request = self._request = self._client.dispatch(
            self._call, self._resume(), session=self._session
        )
        request.addCallbacks(self._on_accepted, self._on_error)

    def _on_accepted(self, watching: object) -> None:
        assert isinstance(watching, WatchResult)
        self._request = None
        if not self.stopped:
            self._subscription = watching.subscribe(self)

    def _on_error(self, reason: Failure) -> None:
        self._request = None
        if self.stopped or reason.check(CancelledError):
            return
        error = reason.value
        if not isinstance(error, ApiError):
            reason.raiseException()
        elif error.code == "unauthenticated":
            self.end(error)
        else:
            self._retry = self._clock.callLater(RETRY_SECONDS_MAX, self.subscribe)

    def send(self, event: bytes) -> None:
        if not self._connected:
            self._connected = True
            self._on_state(True)
        self._on_event(msgspec.Raw(event))

    def end(self, error: ApiError) -> None:
        self.stop()
        self._on_end(error)

    def fail_over(self) -> None:
        """Cancel the subscription, and subscribe again from the last position."""
        subscription, self._subscription = self._subscription, None
        if subscription is not None:
            subscription.cancel()
            self.subscribe()

    def stop(self) -> None:
        self.stopped = True
        self._client.forget(self)
        subscription, self._subscription = self._subscription, None
        if subscription is not None:
            subscription.cancel()
        if self._retry is not None:
            self._retry.cancel()
            self._retry = None


if TYPE_CHECKING:
    _client: type[Client] = LocalClient
