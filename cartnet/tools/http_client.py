"""A client of the console's HTTP API that logs in as the operator."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import suppress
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
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import PORT_MAX
from cartnet.tools.line_client import Answer, Failed
from cartnet.web.http.routes import ROUTES

T = TypeVar("T")

API: Final = "/api/v1"
CONNECT_SECONDS_MAX: Final = 3.0

_ROUTES: Final = {route.call.name: route for route in ROUTES}

_CONNECTION_ERRORS: Final = (
    ConnectError,
    ConnectionClosed,
    ResponseFailed,
    TransmissionFailed,
)


class ConsoleSession:
    """One login session at a console.

    :ivar url: the console's base URL, such as ``http://127.0.0.1:8080``.
    """

    def __init__(self, reactor: Any, url: str, seconds_max: float) -> None:
        """Create a client without connecting yet.

        :param seconds_max: the timeout of each request.
        :raises ToolError: if ``url`` is not a valid console URL.
        """
        self.url = _origin(url)
        self._reactor = reactor
        self._seconds_max = seconds_max
        self._pool = HTTPConnectionPool(reactor)
        agent = Agent(reactor, connectTimeout=CONNECT_SECONDS_MAX, pool=self._pool)
        self._http = treq.client.HTTPClient(agent)
        self._session: str | None = None

    async def log_in(self, password: str) -> None:
        """Log in as the operator. Raises the same errors as :meth:`request`."""
        credentials = {"username": "operator", "password": password}
        answer = await self.request("POST", "/session", credentials)
        try:
            self._session = answer["session"]
        except (KeyError, TypeError):
            raise ConnectionError("what answered is no console") from None

    async def close(self) -> None:
        """Log out, if the console is still reachable, and close the connections."""
        if self._session is not None:
            with suppress(ApiError, OSError):
                await self.request("DELETE", "/session")
        await self._pool.closeCachedConnections()

    async def request(
        self,
        method: str,
        path: str,
        body: Mapping[str, Any] | None = None,
        key: str | None = None,
    ) -> Any:
        """Send one request and return the decoded JSON response.

        :param path: the path relative to ``/api/v1``.
        :raises Refused: if the console returns an error.
        :raises OSError: if the connection fails or times out, or the server is not a
            console.
        """
        headers: dict[str | bytes, str | bytes] = {"Accept": "application/json"}
        if self._session is not None:
            headers["Authorization"] = f"Bearer {self._session}"
        if key is not None:
            headers["Idempotency-Key"] = key
        content = None
        if body is not None:
            headers["Content-Type"] = "application/json"
            content = msgspec.json.encode(body)

        async def asked() -> tuple[int, bytes]:
            url = self.url + API + path
            response = await self._http.request(
                method,
                url,
                headers=headers,
                data=content,
                allow_redirects=False,
            )
            return response.code, await response.content()

        asking = Deferred.fromCoroutine(asked())
        try:
            status, answered = await asking.addTimeout(self._seconds_max, self._reactor)
        except DeferredTimeoutError:
            raise ConnectionError("it takes too long") from None
        except _CONNECTION_ERRORS as error:
            raise ConnectionError(_describe_error(error)) from None
        if status == 204:
            return None
        try:
            answer = msgspec.json.decode(answered)
        except msgspec.MsgspecError:
            raise ConnectionError("what answered is no console") from None
        if status < 400:
            return answer
        raise _to_api_error(answer)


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
            "--url: expected no user in the console's address; who asks is the"
            " operator, whose password --password-file tells"
        )
    if (
        address.scheme not in ("http", "https")
        or not address.host
        or not 0 < (address.port or 0) <= PORT_MAX
    ):
        raise ToolError(
            f"--url {url!r}: expected the console's address, by a host's name or its"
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
            return "its certificate is not one that this machine trusts"
        return "it does not speak TLS; perhaps its address is http://..."
    if not isinstance(error, (ConnectError, ConnectionClosed)):
        return "what answered does not speak HTTP"
    return str(error).rstrip(".") or type(error).__name__


def _to_api_error(answer: Any) -> ApiError:
    try:
        error = msgspec.convert(answer["error"], Failed)
    except (msgspec.ValidationError, KeyError, TypeError):
        raise ConnectionError("what answered is no console") from None
    code: Any = error.code if error.code in CODES else "internal"
    return ApiError(code, error.message, error.details)


class WebBalancer:
    """A console in the place of a :class:`~cartnet.tools.line_client.Balancer`, for a
    tool that runs in a thread."""

    def __init__(self, reactor: Any, url: str, seconds_max: float) -> None:
        self._reactor = reactor
        self._web = ConsoleSession(reactor, url, seconds_max)

    def __enter__(self) -> WebBalancer:
        return self

    def __exit__(self, *_: object) -> None:
        self._block(self._web.close)

    def call_all(self, requests: Sequence[Mapping[str, Any]]) -> list[Answer]:
        """Send requests together; give their answers in the same order.

        :raises OSError: the connection failed, or was too slow.
        """

        async def all_of_them() -> list[Answer]:
            asked = [Deferred.fromCoroutine(self._call(each)) for each in requests]
            # Wait for all before raising the first failure, so that no request is still
            # in flight when it is retried on another connection.
            ended = DeferredList(asked, consumeErrors=True)
            results: list[tuple[bool, Any]] = await ended
            for _, result in results:
                if isinstance(result, Failure):
                    result.raiseException()
            return [answer for _, answer in results]

        return self._block(all_of_them)

    def _block(self, call: Callable[[], Coroutine[Any, Any, T]]) -> T:
        def begin() -> Deferred[Any]:
            return Deferred.fromCoroutine(call())

        done: Any = blockingCallFromThread(self._reactor, begin)
        return cast("T", done)

    async def _call(self, request: Mapping[str, Any]) -> Answer:
        args = dict(request["args"])
        try:
            if request["call"] == "login":
                await self._web.log_in(args["password"])
                return Answer(None)
            route = _ROUTES[request["call"]]
            path = route.path.format(
                **{
                    name: quote(args.pop(argument), safe="")
                    for name, argument in route.path_fields.items()
                }
            )
            if not route.is_write:
                path = f"{path}?{urlencode(args)}"
            body = args if route.is_write else None
            ok = await self._web.request(route.method, path, body, request.get("key"))
        except ApiError as refused:
            error = Failed(refused.code, refused.message, dict(refused.details))
            return Answer(None, error=error)
        return Answer(None, ok=msgspec.Raw(msgspec.json.encode(ok)))


def item_path(item: str) -> str:
    """Return an item's path, relative to ``/api/v1``."""
    return f"/inventory/{quote(item, safe='')}"
