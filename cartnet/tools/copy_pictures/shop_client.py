"""Calls the shop's web server as the operator, and retries transient errors."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec
from twisted.internet.defer import DeferredLock

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.base.timeouts import IterativeSemaphore, pause
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.shop.pictures.library import Uploaded
from cartnet.tools.copy_pictures.http_get import NotCopied
from cartnet.tools.http_client import ConsoleSession
from cartnet.tools.operator_client import (
    RETRY_AFTER_SECONDS_MAX,
    RETRY_PAUSE_SECONDS,
    STALL_SECONDS_MAX,
    TRANSIENT_CODES,
    is_upgrading,
)
from cartnet.web.files.upload_limits import HTTP_UPLOADS_PER_ADDRESS_MAX, PICTURES

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

_RESPONSE_SECONDS: Final = 180.0
"""The timeout for a response from the shop.

It is long because an upload may queue behind other uploads, each of which may take 45
seconds to process.
"""


T = TypeVar("T")


class ShopClient:
    """A client that calls the shop's web server, logged in as the operator.

    It retries after transient errors, so every request must be safe to repeat.
    """

    def __init__(self, reactor: Any, url: str, password: OperatorPassword) -> None:
        self._clock = reactor
        self._console = ConsoleSession(reactor, url, _RESPONSE_SECONDS)
        self._password = password
        self._is_logged_in = self._has_answered = False
        self._login_lock = DeferredLock()
        self._uploads = IterativeSemaphore(HTTP_UPLOADS_PER_ADDRESS_MAX)

    async def close(self) -> None:
        await self._console.close()

    async def call(self, name: str, args: Mapping[str, Any]) -> msgspec.Raw:
        """Make a call, and return its response.

        :raises ToolError: if the shop refuses it, or stays unavailable.
        """
        try:
            return await self._retry(lambda: self._console.call(name, args))
        except ApiError as error:
            raise ToolError(one_line(error.message)) from None

    async def upload(self, data: bytes) -> str:
        """Upload a picture, and return its name.

        :raises NotCopied: if the shop rejects this picture, or reports it as damaged.
        :raises ToolError: if it refuses all uploads, or stays unavailable.
        """
        try:
            async with self._uploads:
                response = await self._retry(
                    lambda: self._console.request("POST", PICTURES, data)
                )
        except ApiError as error:
            if error.code in ("bad_request", "too_large"):
                raise NotCopied(one_line(error.message)) from None
            raise ToolError(one_line(error.message)) from None
        uploaded = msgspec.convert(response, Uploaded)
        if uploaded.warning is not None:
            raise NotCopied("the picture is damaged or incomplete")
        return uploaded.picture

    async def _retry(self, send: Callable[[], Awaitable[T]]) -> T:
        deadline = self._clock.seconds() + STALL_SECONDS_MAX
        while True:
            seconds = RETRY_PAUSE_SECONDS
            try:
                await self._log_in()
                return await send()
            except OSError as error:
                if not self._has_answered or self._clock.seconds() >= deadline:
                    raise ToolError(
                        f"no answer from the console at {self._console.url}: {error};"
                        " is it running?"
                    ) from None
            except ApiError as error:
                is_transient = error.code in TRANSIENT_CODES and not is_upgrading(error)
                if not is_transient or self._clock.seconds() >= deadline:
                    raise
                self._is_logged_in &= error.code != "unauthenticated"
                asked = error.details.get("retry_after")
                if isinstance(asked, int) and 0 < asked <= RETRY_AFTER_SECONDS_MAX:
                    seconds = asked
                    deadline += asked if error.code == "rate_limited" else 0
            await pause(self._clock, seconds)

    async def _log_in(self) -> None:
        async with self._login_lock:
            if self._is_logged_in:
                return
            try:
                await self._console.log_in(self._password)
            except ApiError as error:
                if error.code != "unauthenticated":
                    raise
                message = one_line(error.message)
                raise ToolError(
                    f"{self._password.noun} was rejected: {message}"
                ) from None
            self._is_logged_in = self._has_answered = True
