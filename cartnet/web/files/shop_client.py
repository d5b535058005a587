"""Calls the shop on behalf of the user who uploads or downloads a file."""

from collections.abc import Sequence
from typing import Final

import msgspec
from twisted.internet.interfaces import IReactorTime
lazy from twisted.web.server import Request as HttpRequest

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.calls import GET_RIGHTS
from cartnet.shop.api.call import BoundCall
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.shop.sessions.users import with_implied_rights
from cartnet.web.http.requests import CallDispatcher, HttpCaller, session_of

EXPORT_TIMEOUT_SECONDS: Final = 60.0
"""An export that has started is aborted if a group has no leader for this long."""

EXPORT_RETRY_SECONDS: Final = 0.5
"""The delay between an export's retries while a group has no leader."""

_TRANSIENT_CODES: Final = ("unavailable", "overloaded", "timeout")
"""The error codes to retry. Every call made through this module is idempotent."""


class _LocalCaller:
    """This process, when it makes a call with a user's session."""

    trusted = False
    address = "127.0.0.1"


class ShopClient:
    """Sends calls with an HTTP request's session, and retries transient errors.

    Implements :class:`~cartnet.importer.importer.Shop`.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        clock: IReactorTime,
        request: HttpRequest | None,
        session: str | None = None,
    ) -> None:
        """:param request: None if this process makes the calls of its own accord.
        :param session: a token to use in place of the request's own.
        """
        self._calls = calls
        self._clock = clock
        self._caller = _LocalCaller() if request is None else HttpCaller(request)
        self._session = session or (None if request is None else session_of(request))

    async def send[T](self, call: BoundCall[T], *, first: bool = False) -> T:
        """Send a call as :meth:`send_raw` does, and decode its response."""
        return call.decode_response(await self.send_raw(call, first=first))

    async def send_raw(self, call: BoundCall[object], *, first: bool = False) -> bytes:
        """Send a call, and return its encoded response.

        :param first: must be true until this HTTP request has made a call as staff.
            Only such a call counts against the rate limit.
        :raises ApiError: the error is permanent, or persists after
            ``EXPORT_TIMEOUT_SECONDS``.
        """
        deadline = self._clock.seconds() + EXPORT_TIMEOUT_SECONDS
        while True:
            try:
                return await self._attempt(call, first)
            except ApiError as error:
                is_late = self._clock.seconds() > deadline
                if error.code not in _TRANSIENT_CODES or is_late:
                    raise
                # An upgrade ends only when the administrator acts.
                if error.details.get("upgrading"):
                    raise
            await self.pause(EXPORT_RETRY_SECONDS)

    async def send_once[T](self, call: BoundCall[T], *, first: bool = False) -> T:
        """Send a call without retrying it, and return its decoded response."""
        return call.decode_response(await self._attempt(call, first))

    async def send_all(self, calls: Sequence[BoundCall[object]]) -> None:
        """Send several calls at once, and raise the first error."""
        for response in await self.call_all(calls):
            if isinstance(response, ApiError):
                raise response

    async def call_all(
        self, calls: Sequence[BoundCall[object]]
    ) -> list[bytes | ApiError]:
        async def result(call: BoundCall[object]) -> bytes | ApiError:
            try:
                return await self.send_raw(call)
            except ApiError as error:
                return error

        return await gather(result(call) for call in calls)

    async def pause(self, seconds: float) -> None:
        await pause(self._clock, seconds)

    async def _attempt(self, call: BoundCall[object], first: bool) -> bytes:
        args = msgspec.Raw(msgspec.json.encode(call.args))
        request = Request(id=0, call=call.name, args=args, session=self._session)
        caller = self._caller if first else FollowUpCaller(self._caller)
        return msgspec.json.encode(await self._calls.call(request, caller))

    async def require_right(self, right: str) -> set[str]:
        """Check a right before a file's first call, and return all the user's rights.

        :raises ApiError: ``forbidden`` if the user lacks it.
        """
        own = await self.send(GET_RIGHTS(), first=True)
        rights = with_implied_rights(own.rights)
        if right not in rights:
            raise ApiError("forbidden", f"This needs the permission {right}.")
        return rights
