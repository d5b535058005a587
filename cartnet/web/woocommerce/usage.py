"""Records each app's last use, refused requests and ignored fields, for the owner."""

import re
from contextlib import suppress
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.apps.calls import RECORD_APP_USE, RecordAppUseArgs
from cartnet.shop.accounts.apps.machine import (
    APP_REFUSALS_MAX,
    AppRefusal,
    latest_ignored,
)
from cartnet.shop.api.sender import send
from cartnet.web.woocommerce.wire import WooError

_INTERVAL_SECONDS: Final = 60
_REQUEST_BYTES: Final = 100
_MESSAGE_BYTES: Final = 250
_KEY: Final = re.compile(r"(c[ks]_)[0-9a-f]{40}")


class UsageRecorder:
    """Writes at most one log entry a minute for each app, however busy the app is."""

    def __init__(self, inventory: Client, environment: Environment) -> None:
        self._inventory = inventory
        self._environment = environment
        self._unsaved: dict[str, RecordAppUseArgs] = {}
        self._timers: dict[str, IDelayedCall] = {}

    def record(
        self, token: str, request: str, errors: list[WooError], ignored: list[str]
    ) -> None:
        """Record a request. ``token`` is the hash of the app's API token."""
        now, request = int(self._environment.wall()), _cut(request, _REQUEST_BYTES)
        use = self._unsaved.get(token) or RecordAppUseArgs(token, now, ())
        refusals = use.refusals + tuple(
            AppRefusal(now, request, each.status, _cut(each.message, _MESSAGE_BYTES))
            for each in errors
        )
        parts = (use.ignored or ()) + tuple(
            AppRefusal(now, request, 200, _cut(each, _MESSAGE_BYTES))
            for each in list(dict.fromkeys(ignored))[:APP_REFUSALS_MAX]
        )
        self._unsaved[token] = RecordAppUseArgs(
            token, now, refusals[-APP_REFUSALS_MAX:], latest_ignored(parts) or None
        )
        if token not in self._timers:
            self._flush(token)

    def stop(self) -> None:
        while self._timers:
            self._timers.popitem()[1].cancel()

    def _flush(self, token: str) -> None:
        self._timers.pop(token, None)
        if use := self._unsaved.pop(token, None):
            clock = self._environment.clock
            self._timers[token] = clock.callLater(_INTERVAL_SECONDS, self._flush, token)
            Deferred.fromCoroutine(self._save(use))

    async def _save(self, use: RecordAppUseArgs) -> None:
        with suppress(ApiError):  # The record is only informative.
            await send(self._inventory.call, RECORD_APP_USE.bind(use), resend=True)


def _cut(text: str, size: int) -> str:
    """Shorten a text, and remove any key that a client has put in the wrong place."""
    text = text.replace("\0", "")  # No message between processes may contain one.
    return _KEY.sub(r"\1…", text).encode()[:size].decode(errors="ignore")
