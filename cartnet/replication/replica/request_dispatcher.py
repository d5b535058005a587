"""Dispatches one connection's requests, and tracks them and its watches."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol

import msgspec
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import ANSWERS_BYTES_MAX, LINE_BYTES_MAX
from cartnet.base.quoting import shown
from cartnet.replication.replica.interfaces import Subscription, Watching
from cartnet.replication.rpc.replies import encode_error, encode_event, encode_ok
from cartnet.replication.rpc.requests import BadLine, Request, decode_request
from cartnet.shop.api.definitions import LARGE, decode_arguments

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.replica.interfaces import Caller


class _Session(msgspec.Struct):
    session: str


class _LoggedIn(msgspec.Struct):
    ok: _Session


_session_of = msgspec.json.Decoder(_LoggedIn).decode


class Line(Protocol):
    """A connection, as seen by its dispatcher. It is also the requests' ``Caller``."""

    @property
    def trusted(self) -> bool: ...

    @property
    def supervises(self) -> bool:
        """Whether the connection may only send ``supervise`` requests."""

    @property
    def address(self) -> str: ...

    @property
    def writable(self) -> bool: ...

    def write(self, line: bytes) -> None: ...

    def idle(self) -> None:
        """Handle the last request in flight having finished."""

    def abort(self) -> None: ...


class Service(Protocol):
    """The server that handles the requests: a replica's listener or a console.

    :ivar request_seconds_max: a request with no result after this long gets
        ``timeout``.
    """

    @property
    def clock(self) -> IReactorTime: ...

    @property
    def logger(self) -> Logger: ...

    @property
    def answer_seconds_max(self) -> float: ...

    def refusal(self, *, trusted: bool) -> Refused | None:
        """Return the error with which to reject new requests now, or None."""

    def begin(self, request: Request, caller: Caller) -> Deferred[object]:
        """Start a request, which is in flight until :meth:`finish_request`.

        Raises or fails with :class:`cartnet.base.errors.Refused`.
        """

    def answered(self) -> None:
        """Count a request as finished, whether or not its client still waits."""


@dataclass(frozen=True)
class Bounds:
    """The limits of one connection. Requests beyond them get ``overloaded``.

    :ivar requests: the maximum number of requests in flight.
    :ivar watches: the maximum number of active watches.
    """

    requests: int
    watches: int


class _InHand(msgspec.Struct):
    """A request that was passed to the service and has no reply yet.

    :ivar reply_bytes: the estimated size of the reply for large calls, otherwise 0.
    :ivar done: the reply was sent, or is no longer wanted.
    """

    request: Request
    since: float
    answer_bytes: int
    over: bool = False


class _Watch:
    """An active watch, and the sink that writes its events to the connection."""

    def __init__(self, request: Request, serving: Serving, line: Line) -> None:
        self.request = request
        self.over = False
        self.subscription: Subscription | None = None
        self._serving = serving
        self._line = line

    @property
    def writable(self) -> bool:
        return self._line.writable

    def send(self, event: bytes) -> None:
        if not self.over:
            self._line.write(encode_event(self.request.id, msgspec.Raw(event)))

    def subscribe(self, watching: Watching) -> None:
        subscription = watching.subscribe(self)
        if self.over:
            subscription.cancel()
        else:
            self.subscription = subscription

    def end(self, refused: Refused) -> None:
        if not self.over:
            del self._serving.watches[self.request.id]
            self.cancel()
            self._line.write(encode_error(self.request.id, refused))

    def cancel(self) -> None:
        self.over = True
        if self.subscription is not None:
            self.subscription.cancel()


class Serving:
    """Parses a client's requests, and makes sure that each gets a reply in time.

    :ivar in_flight: the requests that have no reply yet, by id, oldest first.
    :ivar watches: the active watches, by the id of the request that started each.
    :ivar session: the last login's session, used for requests that name none.
    """

    def __init__(
        self,
        service: Service,
        line: Line,
        bounds: Bounds,
        session: str | None = None,
        speaks: int = versions.NEWEST,
    ) -> None:
        """:param session: the session that the connection starts with, if any.
        :param peer_version: the newest format version of the remote process; newer
            error codes are translated for it. External clients get the default, because
            they see new codes only if they use new features.
        """
        self.in_hand: dict[int | str, _InHand] = {}
        self.watches: dict[int | str, _Watch] = {}
        self.session = session
        self._service = service
        self._line = line
        self._bounds = bounds
        self._speaks = speaks
        self._answer_bytes = 0
        # The size of the largest reply so far, for each large call.
        self._largest: dict[str, int] = {}

    @property
    def full(self) -> bool:
        """Whether the expected replies could fill the send buffer.

        If so, the next request should wait until one of them has been sent.
        """
        return self._answer_bytes >= ANSWERS_BYTES_MAX

    @property
    def busy(self) -> bool:
        """Whether the client is waiting for a reply or has an active watch."""
        return bool(self.in_hand or self.watches)

    def take(self, line: bytes) -> None:
        """Handle one request line."""
        try:
            request = decode_request(line)
        except BadLine as bad:
            self._line.write(encode_error(bad.id, bad.refused))
            return
        try:
            if request.id in self.in_hand or request.id in self.watches:
                id_shown = shown(request.id)
                raise Refused("bad_request", f"id {id_shown} is still in flight")
            if request.call == "ping":
                decode_arguments("ping", request.args, trusted=self._line.trusted)
                self._line.write(encode_ok(request.id, {}))
            elif request.call == "cancel":
                self._cancel(request)
            else:
                self._begin(request)
        except Refused as refused:
            self._line.write(encode_error(request.id, refused))

    def expire(self, now: float) -> None:
        """Reply ``timeout`` to overdue requests, whose outcome is unknown."""
        late = now - self._service.answer_seconds_max
        for in_hand in list(self.in_hand.values()):
            if in_hand.since > late:
                break
            timeout = Refused("timeout", "no answer in time; it may have been done")
            self._settle(in_hand, encode_error(in_hand.request.id, timeout))

    def wake(self) -> None:
        """Wake the watches, because the connection is writable again."""
        for watch in list(self.watches.values()):
            if watch.subscription is not None and not watch.over:
                watch.subscription.wake()

    def end(self) -> None:
        """Cancel the watches and discard future replies, as the client is gone."""
        for in_hand in self.in_hand.values():
            in_hand.over = True
        self.in_hand.clear()
        self._answer_bytes = 0
        watches = list(self.watches.values())
        self.watches.clear()
        for watch in watches:
            watch.cancel()

    def end_watches(self, chosen: Callable[[Request], bool], why: Refused) -> None:
        """End, with ``error``, each watch whose request satisfies ``matches``."""
        for watch in list(self.watches.values()):
            if chosen(watch.request):
                watch.end(why)

    # --- requests ---------------------------------------------------------------------

    def _begin(self, request: Request) -> None:
        service = self._service
        if self._line.supervises and request.call != "supervise":
            raise Refused("forbidden", "this connection is for supervise alone")
        refusal = service.refusal(trusted=self._line.trusted)
        if refusal is not None:
            raise refusal
        if len(self.in_hand) >= self._bounds.requests:
            raise Refused(
                "overloaded",
                f"{self._bounds.requests} requests of this connection are in flight"
                " already",
            )
        if request.session is None and self.session is not None:
            request = msgspec.structs.replace(request, session=self.session)
        answer_bytes = 0
        if request.call in LARGE:
            answer_bytes = self._largest.get(request.call, LINE_BYTES_MAX)
        in_hand = _InHand(request, service.clock.seconds(), answer_bytes)
        self.in_hand[request.id] = in_hand
        self._answer_bytes += answer_bytes
        try:
            answering = service.begin(request, self._line)
        except Exception:
            self._done(Failure(), in_hand)
        else:
            answering.addBoth(self._done, in_hand)

    def _done(self, outcome: Any, in_hand: _InHand) -> None:
        """Send a request's result, if it is still wanted, and count it as finished."""
        call = in_hand.request.call
        if isinstance(outcome, Failure):
            refused = self._refusal(outcome, call)
            self._settle(in_hand, encode_error(in_hand.request.id, refused))
        elif not in_hand.over:
            try:
                self._succeed(outcome, in_hand)
            except Exception:
                refused = self._refusal(Failure(), call)
                self._settle(in_hand, encode_error(in_hand.request.id, refused))
        self._service.answered()

    def _refusal(self, failure: Failure, call: str) -> Refused:
        """Convert a failure to an API error. Unexpected ones are logged and hidden."""
        if isinstance(failure.value, Refused):
            return failure.value.told_to(self._speaks)
        self._service.logger.failure("the call {call} broke", failure, call=shown(call))
        return Refused("internal", "something broke; the log here says what")

    def _succeed(self, value: Any, in_hand: _InHand) -> None:
        request = in_hand.request
        if isinstance(value, Watching):
            self._watch(value, in_hand)
            return
        line = encode_ok(request.id, value)
        if len(line) > LINE_BYTES_MAX:
            raise Refused("too_large", "the answer would be too large")
        if request.call in LARGE:
            largest = self._largest.get(request.call, 0)
            self._largest[request.call] = max(largest, len(line))
        # A trusted connection carries many users' requests, so it keeps no session.
        if request.call == "login" and not self._line.trusted:
            self.session = _session_of(line).ok.session
        elif request.call == "logout" and request.session == self.session:
            self.session = None
        self._settle(in_hand, line)

    def _settle(self, in_hand: _InHand, line: bytes | None) -> None:
        """Complete a request, sending ``line`` if given. Later calls do nothing."""
        if in_hand.over:
            return
        in_hand.over = True
        del self.in_hand[in_hand.request.id]
        self._answer_bytes -= in_hand.answer_bytes
        if line is not None:
            self._line.write(line)
        if not self.in_hand:
            self._line.idle()

    # --- watches ----------------------------------------------------------------------

    def _watch(self, watching: Watching, in_hand: _InHand) -> None:
        if len(self.watches) >= self._bounds.watches:
            too_many = f"{self._bounds.watches} watches are live already"
            raise Refused("overloaded", too_many)
        request = in_hand.request
        watch = self.watches[request.id] = _Watch(request, self, self._line)
        self._settle(in_hand, encode_ok(request.id, {}))
        if watch.over:
            return  # Sending that reply ended the connection.
        try:
            watch.subscribe(watching)
        except Exception:
            # Success was already reported, and only closing the connection retracts it.
            self._refusal(Failure(), request.call)
            self._line.abort()

    def _cancel(self, request: Request) -> None:
        arguments: Any = decode_arguments(
            "cancel", request.args, trusted=self._line.trusted
        )
        watch = self.watches.pop(arguments.id, None)
        begun = self.in_hand.get(arguments.id)
        if watch is not None:
            watch.cancel()
        elif begun is not None and begun.request.call.startswith("watch_"):
            self._settle(begun, None)
        else:
            id_shown = shown(arguments.id)
            raise Refused("not_found", f"no watch has the id {id_shown} here")
        self._line.write(encode_ok(request.id, {}))
