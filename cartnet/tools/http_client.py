"""Connects the operator's client to the HTTP API of a console (the web server)."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, cast
from urllib.parse import quote, urlencode

import msgspec
import treq
from OpenSSL import SSL
from service_identity import VerificationError
from twisted.internet.defer import Deferred, DeferredList, DeferredLock
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed
from twisted.python.failure import Failure
from twisted.python.url import URL
from twisted.web.client import Agent, HTTPConnectionPool, ResponseFailed
from twisted.web.client import RequestTransmissionFailed as TransmissionFailed

from cartnet.base.errors import CODES, ApiError
from cartnet.base.escapes import one_line
from cartnet.base.http_failures import unwrap_error
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.base.timeouts import pause
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.replication.cluster.address import PORT_MAX
from cartnet.server.command_reactor import run_reactor
from cartnet.shop.accounts.calls import LOGIN, LOGOUT
from cartnet.shop.api.call import BoundCall
from cartnet.tools.operator_client import (
    CallResult,
    Interrupted,
    OperatorClient,
    Retries,
)
from cartnet.web.http.routes import PREFIX, ROUTES

type ConsoleClient = OperatorClient[HttpTransport]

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


def console_client(
    reactor: Any, url: str, password: OperatorPassword, timeout: float, retries: Retries
) -> ConsoleClient:
    """Return a client of the console at ``url``. It connects at its first call."""
    transport = HttpTransport(reactor, url, timeout, password.token)
    return OperatorClient(transport, password, retries, partial(pause, reactor))


async def run_and_close[R](client: ConsoleClient, job: Awaitable[R]) -> R:
    """Wait for a job that uses a client, and then log out.

    :raises ToolError: if the console refuses a call, or does not answer.
    """
    try:
        return await job
    except ApiError as error:
        raise ToolError(one_line(error.message)) from None
    except OSError as error:
        url = client.transport.address
        raise ToolError(
            f"no answer from the console at {url}: {error}; is it running?"
        ) from None
    finally:
        await client.transport.close()


def run_interruptible[R](
    url: str,
    password: OperatorPassword,
    timeout: float,
    job: Callable[[ConsoleClient], Awaitable[R]],
) -> R:
    """Run a job in a reactor. After Ctrl-C, the job can still make calls to clean up.

    The job is not cancelled, because Twisted may report a cancelled request as a failed
    one, which the client would retry.
    """

    async def run(reactor: Any) -> R:
        client = console_client(reactor, url, password, timeout, "always")
        ended: Deferred[None] = Deferred()

        def delay_shutdown() -> Deferred[None]:
            client.interrupt()
            return ended

        reactor.addSystemEventTrigger("before", "shutdown", delay_shutdown)
        try:
            return await job(client)
        finally:
            await client.transport.close()
            ended.callback(None)

    try:
        return run_reactor(run)
    except Interrupted:
        raise KeyboardInterrupt from None


class HttpTransport:
    """Sends calls to a console through their HTTP routes.

    After a ``login``, later calls use its session, as on the line protocol. Implements
    :class:`~cartnet.tools.operator_client.Transport`.

    :ivar address: the console's base URL, such as ``http://127.0.0.1:8080``.
    """

    def __init__(
        self, reactor: Any, url: str, timeout: float, token: str | None = None
    ) -> None:
        """Create a transport without connecting yet.

        :param timeout: how long to wait for each response, in seconds.
        :param token: an API token to use instead of logging in.
        :raises ToolError: if ``url`` is not a valid console URL.
        """
        self.address = _origin(url)
        self.is_logged_in = False
        self.login_lock = DeferredLock()
        self._reactor = reactor
        self._timeout = timeout
        self._pool = HTTPConnectionPool(reactor)
        agent = Agent(reactor, connectTimeout=SLOW_HOST_SECONDS_MAX, pool=self._pool)
        self._http = treq.client.HTTPClient(agent)
        self._session: str | None = None
        self._token = token

    async def send_all(self, calls: Sequence[BoundCall[object]]) -> list[CallResult]:
        requests = [Deferred.fromCoroutine(self._send(call)) for call in calls]
        # Wait for all before raising the first failure, so that no request is still in
        # flight when it is retried.
        outcomes: list[tuple[bool, Any]] = await DeferredList(
            requests, consumeErrors=True
        )
        for _, outcome in outcomes:
            if isinstance(outcome, Failure):
                outcome.raiseException()
        return [outcome for _, outcome in outcomes]

    def fail_over(self) -> None:
        """Keep the session, which other requests may be using."""

    async def close(self) -> None:
        """Log out, if the console is still reachable, and close the connections."""
        if self._session is not None:
            with suppress(OSError):
                await self._send(LOGOUT())
        await self._pool.closeCachedConnections()

    async def _send(self, call: BoundCall[object]) -> CallResult:
        route, other_args = _ROUTES[call.name], dict(call.args)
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
        try:
            result = await self.request(route.method, path, body, route.call is LOGIN)
        except ApiError as error:
            return error
        return msgspec.json.encode(result)

    async def request(
        self, method: str, path: str, body: bytes | None = None, is_login: bool = False
    ) -> Any:
        """Send a request, and return its decoded JSON.

        :raises ApiError: if the console returns an error.
        :raises OSError: if the connection fails or times out, or the server is not a
            console.
        """
        url = self.address + path
        headers: dict[str | bytes, str | bytes] = {"Accept": "application/json"}
        if not is_login and (bearer := self._session or self._token):
            headers["Authorization"] = f"Bearer {bearer}"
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
            raise ConnectionError(_describe_error(unwrap_error(error))) from None
        try:
            result = None if status == 204 else msgspec.json.decode(content)
            if status >= 400:
                raise _to_api_error(result)
            if is_login:
                self._session = cast("Any", result)["session"]
        except msgspec.MsgspecError, KeyError, TypeError:
            raise ConnectionError("the server is not a cartnet console") from None
        return result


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
