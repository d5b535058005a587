"""Retries the calls of an import or download, so that it survives an election."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.limits import SHEET_PATIENCE_SECONDS, SHEET_RETRY_SECONDS
from cartnet.base.timeouts import pause
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.rate_limits import Continuing
from cartnet.web.http.requests import Visitor, session_of

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.web.server import Request as HttpRequest

    from cartnet.web.http.requests import Calls

_PASSING: Final = ("unavailable", "overloaded", "timeout")
"""The error codes to retry. Every call made through this module is idempotent."""


async def insist(
    calls: Calls,
    clock: IReactorTime,
    request: HttpRequest,
    call: str,
    args: Mapping[str, Any],
    *,
    first: bool,
) -> object:
    """Make a call with the request's session, retrying transient errors.

    :param first: false if this HTTP request has already made a call as staff. The call
        then does not count against the rate limit again.
    :raises Refused: the error is permanent, or persists after
        ``SHEET_PATIENCE_SECONDS``.
    """
    caller = Visitor(request) if first else Continuing(Visitor(request))
    asked = Request(
        id=0,
        call=call,
        args=msgspec.Raw(msgspec.json.encode(args)),
        session=session_of(request),
    )
    deadline = clock.seconds() + SHEET_PATIENCE_SECONDS
    while True:
        try:
            return await calls.call(asked, caller)
        except Refused as refused:
            if refused.code not in _PASSING or clock.seconds() > deadline:
                raise
        await pause(clock, SHEET_RETRY_SECONDS)
