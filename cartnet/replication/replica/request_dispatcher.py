"""Dispatches and tracks the requests and subscriptions of one connection."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import LINE_BYTES_MAX, PENDING_RESPONSE_BYTES_MAX
from cartnet.replication.replica.interfaces import Caller, Subscription, WatchResult
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.replies import encode_error, encode_event, encode_ok
from cartnet.replication.rpc.requests import InvalidRequest, Request, decode_request


class _Session(msgspec.Struct):
    session: str


class _LoginReply(msgspec.Struct):
    ok: _Session


_decode_login_reply = msgspec.json.Decoder(_LoginReply).decode


class RequestConnection(Protocol):
    """A connection, as seen by its dispatcher. It is also the requests' ``Caller``."""

    @property
    def trusted(self) -> bool: ...

    @property
    def is_supervisor(self) -> bool:
        """Whether the connection may only send ``supervise`` requests."""

    @property
    def address(self) -> str: ...

    @property
    def writable(self) -> bool: ...

    def write(self, line: bytes) -> None: ...

    def on_idle(self) -> None:
        """Handle the last request in flight having finished."""

    def abort(self) -> None: ...


class RequestService(Protocol):
    """The server that handles the requests: a replica's listener or a console.

    :ivar request_seconds_max: a request with no result after this long gets
        ``timeout``.
    """

    @property
    def calls(self) -> CallTable: ...

    @property
    def clock(self) -> IReactorTime: ...

    @property
    def logger(self) -> Logger: ...

    @property
    def request_seconds_max(self) -> float: ...

    def admission_error(self, *, trusted: bool) -> ApiError | None:
        """Return the error with which to reject new requests now, or None."""

    def start_request(self, request: Request, caller: Caller) -> Deferred[object]:
        """Start a request, which is in flight until :meth:`finish_request`.

        Raises or fails with :class:`cartnet.base.errors.ApiError`.
        """

    def finish_request(self) -> None:
        """Count a request as finished, whether or not its client still waits."""


@dataclass(frozen=True)
class ConnectionLimits:
    """The limits of one connection. Requests beyond them get ``overloaded``.

    :ivar requests: the maximum number of requests in flight.
    :ivar watches: the maximum number of active watches.
    """

    requests: int
    watches: int


class _InFlight(msgspec.Struct):
    """A request that was passed to the service and has no reply yet.

    :ivar reply_bytes: the estimated size of the reply for large calls, otherwise 0.
    :ivar done: the reply was sent, or is no longer wanted.
    """

    request: Request
    started_at: float
    reply_bytes: int
    done: bool = False


class _ActiveWatch:
    """An active subscription, which writes its events to the connection."""

    def __init__(
        self,
        request: Request,
        dispatcher: RequestDispatcher,
        connection: RequestConnection,
    ) -> None:
        self.request = request
        self.done = False
        self.subscription: Subscription | None = None
        self._dispatcher = dispatcher
        self._connection = connection

    @property
    def writable(self) -> bool:
        return self._connection.writable

    def send(self, event: bytes) -> None:
        if not self.done:
            self._connection.write(encode_event(self.request.id, msgspec.Raw(event)))

    def subscribe(self, result: WatchResult) -> None:
        subscription = result.subscribe(self)
        if self.done:
            subscription.cancel()
        else:
            self.subscription = subscription

    def end(self, error: ApiError) -> None:
        if not self.done:
            del self._dispatcher.watches[self.request.id]
            self.cancel()
            self._connection.write(encode_error(self.request.id, error))

    def cancel(self) -> None:
        self.done = True
        if self.subscription is not None:
            self.subscription.cancel()


class RequestDispatcher:
    """Parses a client's requests, and makes sure that each gets a reply in time.

    :ivar in_flight: the requests that have no reply yet, by id, oldest first.
    :ivar watches: the active watches, by the id of the request that started each.
    :ivar session: the session of the connection's last login. Requests without a
        session token use it.
    """

    def __init__(
        self,
        service: RequestService,
        connection: RequestConnection,
        limits: ConnectionLimits,
        session: str | None = None,
    ) -> None:
        """
        :param session: the session that the connection starts with, if any.
        """
        self.in_flight: dict[int | str, _InFlight] = {}
        self.watches: dict[int | str, _ActiveWatch] = {}
        self.session = session
        self._service = service
        self._connection = connection
        self._calls = service.calls
        self._limits = limits
        self._expected_reply_bytes = 0
        # The size of the largest reply so far, for each large call.
        self._largest_reply: dict[str, int] = {}

    @property
    def is_full(self) -> bool:
        """Whether the expected replies could fill the send buffer.

        If so, the next request should wait until one of them has been sent.
        """
        return self._expected_reply_bytes >= PENDING_RESPONSE_BYTES_MAX

    @property
    def is_busy(self) -> bool:
        """Whether the client is waiting for a reply or has an active subscription."""
        return bool(self.in_flight or self.watches)

    def handle_line(self, line: bytes) -> None:
        try:
            request = decode_request(line, self._calls)
        except InvalidRequest as bad:
            self._connection.write(encode_error(bad.id, bad.error))
            return
        try:
            if request.id in self.in_flight or request.id in self.watches:
                id_shown = quote_value(request.id)
                raise ApiError(
                    "bad_request",
                    f"a request with the id {id_shown} is still in flight on this "
                    "connection",
                )
            if request.call == "ping":
                self._calls.decode_arguments(
                    "ping", request.args, trusted=self._connection.trusted
                )
                self._connection.write(encode_ok(request.id, {}))
            elif request.call == "cancel":
                self._cancel(request)
            else:
                self._start_request(request)
        except ApiError as error:
            self._connection.write(encode_error(request.id, error))

    def expire(self, now: float) -> None:
        """Reply ``timeout`` to overdue requests, whose outcome is unknown."""
        cutoff = now - self._service.request_seconds_max
        for pending in list(self.in_flight.values()):
            if pending.started_at > cutoff:
                break
            timeout = ApiError(
                "timeout", "the request timed out; it may or may not have taken effect"
            )
            self._complete(pending, encode_error(pending.request.id, timeout))

    def wake(self) -> None:
        """Resume sending subscription events, as the connection is writable again."""
        for watch in list(self.watches.values()):
            if watch.subscription is not None and not watch.done:
                watch.subscription.wake()

    def end(self) -> None:
        """Cancel all subscriptions and discard future replies: the client is gone."""
        for pending in self.in_flight.values():
            pending.done = True
        self.in_flight.clear()
        self._expected_reply_bytes = 0
        watches = list(self.watches.values())
        self.watches.clear()
        for watch in watches:
            watch.cancel()

    def end_watches(self, matches: Callable[[Request], bool], error: ApiError) -> None:
        """Send ``error`` to end each subscription where ``matches(request)`` holds."""
        for watch in list(self.watches.values()):
            if matches(watch.request):
                watch.end(error)

    # --- requests ---------------------------------------------------------------------

    def _start_request(self, request: Request) -> None:
        service = self._service
        if self._connection.is_supervisor and request.call != "supervise":
            raise ApiError(
                "forbidden", "a supervisor's connection may only call supervise"
            )
        rejection = service.admission_error(trusted=self._connection.trusted)
        if rejection is not None:
            raise rejection
        if len(self.in_flight) >= self._limits.requests:
            raise ApiError(
                "overloaded",
                f"this connection already has {self._limits.requests} requests "
                "in flight",
            )
        if request.session is None and self.session is not None:
            request = msgspec.structs.replace(request, session=self.session)
        reply_bytes = 0
        if request.call in self._calls.large:
            reply_bytes = self._largest_reply.get(request.call, LINE_BYTES_MAX)
        pending = _InFlight(request, service.clock.seconds(), reply_bytes)
        self.in_flight[request.id] = pending
        self._expected_reply_bytes += reply_bytes
        try:
            deferred = service.start_request(request, self._connection)
        except Exception:
            self._on_result(Failure(), pending)
        else:
            deferred.addBoth(self._on_result, pending)

    def _on_result(self, outcome: Any, pending: _InFlight) -> None:
        """Send a request's result, if it is still wanted, and count it as finished."""
        call = pending.request.call
        if isinstance(outcome, Failure):
            error = self._to_api_error(outcome, call)
            self._complete(pending, encode_error(pending.request.id, error))
        elif not pending.done:
            try:
                self._send_result(outcome, pending)
            except Exception:
                error = self._to_api_error(Failure(), call)
                self._complete(pending, encode_error(pending.request.id, error))
        self._service.finish_request()

    def _to_api_error(self, failure: Failure, call: str) -> ApiError:
        """Convert a failure to an API error. Unexpected ones are logged and hidden."""
        if isinstance(failure.value, ApiError):
            return failure.value
        self._service.logger.failure(
            "unexpected error in the call {call}", failure, call=quote_value(call)
        )
        return ApiError("internal", "internal error; see the server's log")

    def _send_result(self, value: Any, pending: _InFlight) -> None:
        request = pending.request
        if isinstance(value, WatchResult):
            self._start_watch(value, pending)
            return
        line = encode_ok(request.id, value)
        if len(line) > LINE_BYTES_MAX:
            raise ApiError("too_large", "the response would be too large")
        if request.call in self._calls.large:
            largest = self._largest_reply.get(request.call, 0)
            self._largest_reply[request.call] = max(largest, len(line))
        # A trusted connection carries many users' requests, so it keeps no session.
        if request.call == "login" and not self._connection.trusted:
            self.session = _decode_login_reply(line).ok.session
        elif request.call == "logout" and request.session == self.session:
            self.session = None
        self._complete(pending, line)

    def _complete(self, pending: _InFlight, line: bytes | None) -> None:
        """Complete a request, sending ``line`` if given. Later calls do nothing."""
        if pending.done:
            return
        pending.done = True
        del self.in_flight[pending.request.id]
        self._expected_reply_bytes -= pending.reply_bytes
        if line is not None:
            self._connection.write(line)
        if not self.in_flight:
            self._connection.on_idle()

    # --- watches ----------------------------------------------------------------------

    def _start_watch(self, result: WatchResult, pending: _InFlight) -> None:
        if len(self.watches) >= self._limits.watches:
            too_many = (
                f"this connection already has {self._limits.watches} active "
                "subscriptions"
            )
            raise ApiError("overloaded", too_many)
        request = pending.request
        watch = self.watches[request.id] = _ActiveWatch(request, self, self._connection)
        self._complete(pending, encode_ok(request.id, {}))
        if watch.done:
            return  # Sending that reply ended the connection.
        try:
            watch.subscribe(result)
        except Exception:
            # The client was already told that the subscription succeeded. The only way
            # to report the failure now is to close the connection.
            self._to_api_error(Failure(), request.call)
            self._connection.abort()

    def _cancel(self, request: Request) -> None:
        arguments: Any = self._calls.decode_arguments(
            "cancel", request.args, trusted=self._connection.trusted
        )
        watch = self.watches.pop(arguments.id, None)
        pending = self.in_flight.get(arguments.id)
        if watch is not None:
            watch.cancel()
        elif pending is not None and pending.request.call.startswith("watch_"):
            self._complete(pending, None)
        else:
            id_shown = quote_value(arguments.id)
            raise ApiError(
                "not_found",
                f"this connection has no subscription with the id {id_shown}",
            )
        self._connection.write(encode_ok(request.id, {}))
