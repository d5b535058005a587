"""``/wc-auth``: an app asks for a key, and receives it once the owner has approved."""

from collections.abc import Mapping
from typing import Annotated, Any, Final
from urllib.parse import parse_qsl, urlencode

import msgspec
from twisted.internet import defer

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.shop.accounts.apps.calls import CREATE_APP_KEY
from cartnet.shop.accounts.apps.machine import Scope
from cartnet.shop.accounts.calls import REMOVE_TOKEN
from cartnet.shop.notifications.errors import Undelivered
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.shop.notifications.webhook import post

AUTHORIZE: Final = "/wc-auth/v1/authorize"
APPROVE: Final = "/api/v1/apps/approve"

_CALLBACK_SECONDS: Final = 20


class _Approved(msgspec.Struct, frozen=True):
    name: str
    scope: Scope
    user_id: str
    # Browsers and Python disagree about the host of a URL with a backslash or a user.
    callback_url: Annotated[str, msgspec.Meta(pattern=r"\Ahttps://[^/\\@\s]+(/|\Z)")]
    payments: bool = False
    holds: bool = False
    title: str | None = None


async def redirect_to_page(request: HttpRequest, _: Mapping[str, str]) -> bytes:
    """Open the operator's page, whose own requests carry the session cookie."""
    query = urlencode(parse_qsl(request.uri.decode("latin-1").partition("?")[2]))
    return respond(request, b"", 302, {"Location": f"/operator#approve-app?{query}"})


class AppApproval:
    """Creates the key of an approved app, and posts it to the app's callback URL."""

    def __init__(
        self,
        calls: CallDispatcher,
        environment: Environment,
        reactor: Any,
        *,
        allow_private: bool,
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._reactor = reactor
        self._allow_private = allow_private

    async def approve(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        reject_cross_origin(request)
        assert request.content is not None, "the body has been received"
        try:
            app = msgspec.json.decode(request.content.read(), type=_Approved)
        except ValueError, msgspec.DecodeError, RecursionError:
            message = "Send name, scope, user_id and an HTTPS callback_url as JSON."
            raise ApiError("bad_request", message) from None
        if not self._environment.outside.is_open:
            raise ApiError("conflict", "A rehearsal cannot send a key to an app.")
        shop = ShopClient(self._calls, self._environment.clock, request)
        create = CREATE_APP_KEY(
            name=app.name,
            scope=app.scope,
            payments=app.payments,
            holds=app.holds or None,
            title=app.title,
        )
        key = await shop.send_once(create, first=True)
        payload = {
            "key_id": int(self._environment.wall()),
            "user_id": app.user_id,
            "consumer_key": key.consumer_key,
            "consumer_secret": key.consumer_secret,
            "key_permissions": app.scope,
        }
        problem = await self._deliver(app.callback_url, msgspec.json.encode(payload))
        if problem is None:
            return respond(request, b"", 204)
        advice = "Start again from the app."
        try:
            await shop.send(REMOVE_TOKEN(name=app.name))
        except ApiError:
            advice = f"The key may still work: disconnect {app.name} under Apps."
        raise ApiError("conflict", f"The app did not take its key: {problem}. {advice}")

    async def _deliver(self, url: str, body: bytes) -> str | None:
        """Post a key to its app. If that fails, return the reason."""
        await load_lazy_imports(__name__, self._environment)
        sent = defer.Deferred.fromCoroutine(
            post(self._reactor, url, body, {}, allow_private=self._allow_private)
        )
        try:
            status = await sent.addTimeout(_CALLBACK_SECONDS, self._environment.clock)
        except defer.TimeoutError:
            return "it did not answer in time"
        except Undelivered as error:
            return str(error)
        return None if status == 200 else f"it answered with the status {status}"
