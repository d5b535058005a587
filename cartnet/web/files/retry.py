"""The transports for the calls that an upload or a download makes for its user."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeAlias

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.web.http.requests import HttpCaller, session_of

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.web.server import Request as HttpRequest

    from cartnet.replication.replica.interfaces import Caller
    from cartnet.web.http.requests import CallDispatcher

EXPORT_TIMEOUT_SECONDS: Final = 60.0
"""An export that has started is aborted if a group has no leader for this long."""

EXPORT_RETRY_SECONDS: Final = 0.5
"""The delay between an export's retries while a group has no leader."""


Transport: TypeAlias = "Callable[..., Awaitable[msgspec.Raw]]"
"""One of the functions below, bound to the parameters that precede ``call``."""

_TRANSIENT_CODES: Final = ("unavailable", "overloaded", "timeout")
"""The error codes to retry. Every call made through this module is idempotent."""


async def call_once(
    calls: CallDispatcher, caller: Caller, session: str | None, call: str, args: object
) -> msgspec.Raw:
    """Make a call through this web server, and return its encoded response."""
    encoded = msgspec.Raw(msgspec.json.encode(args))
    request = Request(id=0, call=call, args=encoded, session=session)
    return msgspec.Raw(msgspec.json.encode(await calls.call(request, caller)))


async def call_with_retry(
    calls: CallDispatcher,
    clock: IReactorTime,
    request: HttpRequest,
    call: str,
    args: Mapping[str, Any],
    *,
    first: bool,
    awaits_upgrade: bool = True,
) -> msgspec.Raw:
    """Make a call with the request's session, retrying transient errors.

    :param first: false if this HTTP request has already made a call as staff. The call
        then does not count against the rate limit again.
    :param awaits_upgrade: whether to retry while the shop is being upgraded.
    :raises ApiError: the error is permanent, or persists after
        ``EXPORT_TIMEOUT_SECONDS``.
    """
    caller = HttpCaller(request) if first else FollowUpCaller(HttpCaller(request))
    session = session_of(request)
    deadline = clock.seconds() + EXPORT_TIMEOUT_SECONDS
    while True:
        try:
            return await call_once(calls, caller, session, call, args)
        except ApiError as error:
            if error.code not in _TRANSIENT_CODES or clock.seconds() > deadline:
                raise
            if error.details.get("upgrading") and not awaits_upgrade:
                raise
        await pause(clock, EXPORT_RETRY_SECONDS)
