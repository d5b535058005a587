"""A client of the web server's HTTP API, for commands that are given ``--url``."""

from __future__ import annotations

from collections.abc import Coroutine, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, TypeVar, cast
from urllib.parse import quote, urlencode

import msgspec
import treq
from OpenSSL import SSL
from service_identity import VerificationError
from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed
from twisted.internet.threads import blockingCallFromThread
from twisted.python.failure import Failure
from twisted.python.url import URL
from twisted.web.client import Agent, HTTPConnectionPool, ResponseFailed
from twisted.web.client import RequestTransmissionFailed as TransmissionFailed

from cartnet.base.errors import CODES, ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.replication.cluster.address import PORT_MAX
from cartnet.shop.accounts.calls import GET_RIGHTS, LOGIN, LOGOUT
from cartnet.shop.api.sender import send_raw
from cartnet.tools.operator_client import CallResult, ShopCall
from cartnet.web.http.routes import PREFIX, ROUTES

T = TypeVar("T")

_ROUTES: Final = {route.call.name: route for route in ROUTES}

_CONNECTION_ERRORS: Final = (
    ConnectError,
    ConnectionClosed,
    ResponseFailed,
    TransmissionFailed,
)


class _ErrorBody(msgspec.Struct):
    code: str
    message: str
    details: dict[str, Any] = {}


class ConsoleSession:
    """One login session with a console (cartnet's web server).

    :ivar url: the console's base URL, such as ``http://127.0.0.1:8080``.
    """

    def __init__(
        self, reactor: Any, url: str, timeout: float, token: str | None = None
    ) -> None:
        """Create a client without connecting yet.

        :param timeout: how long to wait for each response, in seconds.
        :param token: an API token to use instead of logging in.
        :raises ToolError: if ``url`` is not a valid console URL.
        """
        self.url = _origin(url)
        self._reactor = reactor
        self._timeout = timeout
        self._pool = HTTPConnectionPool(reactor)
        agent = Agent(reactor, connectTimeout=SLOW_HOST_SECONDS_MAX, pool=self._pool)
        self._http = treq.client.HTTPClient(agent)
        self._session: str | None = None
        self._token = token

    async def log_in(self, password: OperatorPassword) -> None:
        """Log in as the operator, or check the API token. Raises like :meth:`call`."""
        self._token = password.token
        if self._token is None:
            await password.log_in(partial(self.call, LOGIN.name))
        else:
            await send_raw(self.call, GET_RIGHTS())

    async def close(self) -> None:
        """Log out, if the console is still reachable, and close the connections."""
        if self._session is not None:
            with suppress(ApiError, OSError):
                await send_raw(self.call, LOGOUT())
        await self._pool.closeCachedConnections()

    async def call(
        self, name: str, args: Mapping[str, Any], key: str | None = None
    ) -> msgspec.Raw:
        """Make a call through its HTTP route, and return the JSON response.

        After a ``login``, later calls use its session, as on the line protocol.

        :raises ApiError: if the console returns an error.
        :raises OSError: if the connection fails or times out, or the server is not a
            console.
        """
        route, other_args = _ROUTES[name], dict(args)
        segments = {
            placeholder: quote(other_args.pop(argument), safe="")
            for placeholder, argument in route.path_fields.items()
        }
        path = PREFIX + route.path.format(**segments)
        body = None
        if other_args and route.is_write:
            body = msgspec.json.encode(other_args)
        elif other_args:
            flags = {
                n: str(v).lower() for n, v in other_args.items() if isinstance(v, bool)
            }
            path += f"?{urlencode(other_args | flags, doseq=True)}"
        result = await self.request(route.method, path, body, key, route.call is LOGIN)
        return msgspec.Raw(msgspec.json.encode(result))

    async def request(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        key: str | None = None,
        is_login: bool = False,
    ) -> Any:
        """Send a request and return its decoded JSON. See :meth:`call` for errors."""
        url = self.url + path
        headers: dict[str | bytes, str | bytes] = {"Accept": "application/json"}
        if bearer := self._session or self._token:
            headers["Authorization"] = f"Bearer {bearer}"
        if key is not None:
            headers["Idempotency-Key"] = key
        if body is not None:
            headers["Content-Type"] = "application/json"

        async def exchange() -> tuple[int, bytes]:
            response = await self._http.request(
                method, url, headers=headers, data=body, allow_redirects=False
            )
            return response.code, await response.content()

        request = Deferred.fromCoroutine(exchange())
        try:
            status, content = await request.addTimeout(self._timeout, self._reactor)
        except DeferredTimeoutError:
            raise ConnectionError("the request timed out") from None
        except _CONNECTION_ERRORS as error:
            raise ConnectionError(_describe_error(error)) from None
        try:
            result = None if status == 204 else msgspec.json.decode(content)
            if status >= 400:
                raise _to_api_error(result)
            if is_login:
                self._session = cast("Any", result)["session"]
        except msgspec.MsgspecError, KeyError, TypeError:
            raise ConnectionError("the server is not a cartnet console") from None
        return result


class HttpConnection:
    """A blocking wrapper of :class:`ConsoleSession`, for use in a worker thread.

    Implements :class:`~cartnet.tools.operator_client.ShopConnection`.
    """

    def __init__(
        self, reactor: Any, url: str, timeout: float, token: str | None = None
    ) -> None:
        self._reactor = reactor
        self._session = ConsoleSession(reactor, url, timeout, token)

    def close(self) -> None:
        self._run_in_reactor(self._session.close())

    def send_all(self, calls: Sequence[ShopCall]) -> list[CallResult]:
        return self._run_in_reactor(self._send_all(calls))

    def _run_in_reactor(self, coroutine: Coroutine[Any, Any, T]) -> T:
        def start() -> Deferred[Any]:
            return Deferred.fromCoroutine(coroutine)

        result: Any = blockingCallFromThread(self._reactor, start)
        return cast("T", result)

    async def _send_all(self, calls: Sequence[ShopCall]) -> list[CallResult]:
        requests = [Deferred.fromCoroutine(self._send(call)) for call in calls]
        # Wait for all before raising the first failure, so that no request is still in
        # flight when it is retried on another connection.
        outcomes: list[tuple[bool, Any]] = await DeferredList(
            requests, consumeErrors=True
        )
        for _, outcome in outcomes:
            if isinstance(outcome, Failure):
                outcome.raiseException()
        return [outcome for _, outcome in outcomes]

    async def _send(self, call: ShopCall) -> CallResult:
        try:
            return await self._session.call(call.name, call.args, call.key)
        except ApiError as error:
            return error


def _origin(url: str) -> str:
    """Return the scheme, host and port of ``url`` in a form that treq accepts.

    treq does not accept IPv6 addresses, for example.

    :raises ToolError: if ``url`` is not a usable console URL.
    """
    try:
        address = URL.fromText(url).replace(path=(), query=(), fragment="").to_uri()
    except ValueError:
        address = URL()
    if address.userinfo:
        raise ToolError(
            "--url: expected an address without a username or password; the command"
            " logs in as the operator, with the password from --password-file"
        )
    if (
        address.scheme not in ("http", "https")
        or not address.host
        or not 0 < (address.port or 0) <= PORT_MAX
    ):
        raise ToolError(
            f"--url {url!r}: expected the console's address with a host name or an"
            " IPv4 address, such as http://127.0.0.1:8080"
        )
    return str(address.to_text())


def _describe_error(error: Exception) -> str:
    """Describe a connection error in plain words."""
    if isinstance(error, (ResponseFailed, TransmissionFailed)) and error.reasons:
        error = error.reasons[0].value
    if isinstance(error, VerificationError):
        return "its certificate is for another host name"
    if isinstance(error, SSL.Error):
        if "certificate" in str(error):
            return "its certificate is not trusted by this machine"
        return "it does not use TLS; try http:// instead of https://"
    if not isinstance(error, (ConnectError, ConnectionClosed)):
        return "the server is not an HTTP server"
    return str(error).rstrip(".") or type(error).__name__


def _to_api_error(response: Any) -> ApiError:
    error = msgspec.convert(response["error"], _ErrorBody)
    code: Any = error.code if error.code in CODES else "internal"
    return ApiError(code, error.message, error.details)
