"""The client through which command-line tools call the shop as ``operator``.

It logs in, and retries after transient errors. Its transport is HTTP
(:mod:`cartnet.tools.http_client`), which needs a reactor, or the line protocol
(:mod:`cartnet.tools.line_client`), which blocks and runs under :func:`run_blocking`.
"""

import time  # noqa: TID251 (commands use the real system)
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence, Sized
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import Any, Final, Literal, Protocol

import msgspec
lazy from twisted.internet.defer import DeferredLock

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword, operator_password
from cartnet.shop.accounts.calls import GET_RIGHTS, LOGIN
from cartnet.shop.api.call import BoundCall
from cartnet.tools.line_client import LineTransport
lazy from cartnet.tools.http_client import HttpTransport, run_interruptible

STALL_SECONDS_MAX: Final = 30.0
"""The time limit for retries without progress, not counting rate limits."""

RETRY_PAUSE_SECONDS: Final = 1.0

RETRY_AFTER_SECONDS_MAX: Final = 120
"""The longest ``retry_after`` delay from the server to honour; longer ones are ignored.
"""

TRANSIENT_CODES: Final = frozenset(
    {
        "unavailable",
        "overloaded",
        "not_leader",
        "rate_limited",
        "timeout",
        "internal",
        "unauthenticated",  # The retry logs in again.
    }
)

type Retries = Literal["never", "after_login", "always"]
"""The situations in which a client retries. Retried calls must be safe to repeat.

With ``after_login``, a failed connection is not retried until a login has succeeded, so
that a command fails at once if no server is running.
"""

type CallResult = bytes | ApiError
"""The JSON of a successful response, or the server's error."""


class Transport(Protocol):
    """Carries calls to a balancer or to the web server.

    :ivar is_logged_in: set by the client. The transport clears it if it loses the
        session.
    """

    is_logged_in: bool

    @property
    def login_lock(self) -> DeferredLock | nullcontext[None]:
        """Makes concurrent calls wait while one of them logs in."""

    @property
    def address(self) -> str:
        """The address of the server that is in use."""

    async def send_all(self, calls: Sequence[BoundCall[object]], /) -> list[CallResult]:
        """Send calls concurrently, and return their results in the same order.

        :raises OSError: if the connection fails or times out.
        """

    def fail_over(self) -> None:
        """Use the next server from now on, if there are several."""

    async def close(self) -> None: ...


class Interrupted(Exception):
    """Stops a job in a reactor, where Ctrl-C raises no ``KeyboardInterrupt``."""


class OperatorClient[T: Transport = Transport]:
    """Calls the shop as its operator. Concurrent tasks may share one client.

    Implements :class:`~cartnet.importer.importer.Shop`. Any call raises ``ToolError``
    if the shop refuses the login.

    :param pause: waits for a number of seconds.
    :param monotonic: returns the time of a monotonic clock, in seconds.
    """

    def __init__(
        self,
        transport: T,
        password: OperatorPassword,
        retries: Retries,
        pause: Callable[[float], Awaitable[None]],
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        self.transport = transport
        self._password = password
        self._retries = retries
        self._pause = pause
        self._monotonic = monotonic
        self._is_interrupted = False
        self._login_count = 0

    async def call(self, name: str, args: Mapping[str, Any]) -> msgspec.Raw:
        """Make one call, and return its JSON response.

        :raises ApiError: if the last attempt gets an error response.
        :raises OSError: if the last attempt gets no response.
        """
        return await self._retry(partial(self._call_once, name, args))

    async def request(
        self: OperatorClient[HttpTransport],
        method: str,
        path: str,
        body: bytes | None = None,
    ) -> Any:
        """Send an HTTP request, and return its decoded JSON. Raises like ``call``."""
        return await self._retry(partial(self.transport.request, method, path, body))

    async def call_all(self, calls: Sequence[BoundCall[object]]) -> list[CallResult]:
        """Make calls concurrently, and return their results in any order.

        The errors among the results are permanent.

        :raises OSError: if the shop stays unavailable, so that the effect is unknown.
        """
        done: list[CallResult] = []

        async def send_pending() -> None:
            nonlocal calls
            results = await self.transport.send_all(calls)
            failed = []
            for call, result in zip(calls, results, strict=True):
                if isinstance(result, ApiError) and _is_transient(result):
                    failed.append((call, result))
                else:
                    done.append(_printable(result))
            calls = [call for call, _ in failed]
            if failed:
                raise failed[0][1]

        try:
            await self._retry(send_pending, done)
        except (ApiError, OSError) as error:
            reason = one_line(error.message) if isinstance(error, ApiError) else error
            raise OSError(f"{self.transport.address}: {reason}") from None
        return done

    async def send[R](self, call: BoundCall[R]) -> R:
        """Make one call as :meth:`call_all` does, and decode its response.

        :raises ApiError: if the shop refuses the call.
        """
        (result,) = await self.call_all([call])
        if isinstance(result, ApiError):
            raise result
        return call.decode_response(result)

    async def pause(self, seconds: float) -> None:
        await self._pause(seconds)

    def interrupt(self) -> None:
        """Stop the job at its next retry or call of :meth:`check_interrupt`."""
        self._is_interrupted = True

    def check_interrupt(self) -> None:
        """Raise :class:`Interrupted` if :meth:`interrupt` has been called.

        It is raised only once, so that the job can still make calls to clean up.
        """
        if self._is_interrupted:
            self._is_interrupted = False
            raise Interrupted

    async def _retry[R](
        self, attempt: Callable[[], Awaitable[R]], done: Sized = ()
    ) -> R:
        """Repeat an attempt until it succeeds, or else raise its last error.

        :param done: grows when an attempt partly succeeds, which restarts the time
            limit.
        """
        deadline = self._monotonic() + STALL_SECONDS_MAX
        while True:
            done_before, login = len(done), self._login_count
            try:
                await self._log_in()
                login = self._login_count
                return await attempt()
            except (ApiError, OSError) as error:
                if not self._may_retry(error):
                    raise
                self.check_interrupt()
                if len(done) > done_before:
                    deadline = self._monotonic() + STALL_SECONDS_MAX
                if self._monotonic() >= deadline:
                    raise
                code = error.code if isinstance(error, ApiError) else None
                # A concurrent call may have replaced the refused session already.
                if code == "unauthenticated" and login == self._login_count:
                    self.transport.is_logged_in = False
                self.transport.fail_over()
                if seconds := _retry_after(error):
                    await self.pause(seconds)
                    # An overloaded shop must not keep a command waiting for ever.
                    deadline += seconds if code == "rate_limited" else 0
            await self.pause(RETRY_PAUSE_SECONDS)

    def _may_retry(self, error: ApiError | OSError) -> bool:
        if isinstance(error, OSError):
            return self._retries == "always"
        return self._retries != "never" and _is_transient(error)

    async def _log_in(self) -> None:
        """Log in if necessary, or check the API token that the transport sends."""
        async with self.transport.login_lock:
            if self.transport.is_logged_in:
                return
            try:
                if self._password.token is None:
                    await self._password.log_in(partial(self._call_once, LOGIN.name))
                else:
                    await self._call_once(GET_RIGHTS.name, {})
            except ApiError as error:
                if error.code == "unauthenticated":
                    problem = f"{self._password.noun} was rejected"
                elif _is_transient(error):
                    raise
                else:
                    problem = "the operator cannot log in"
                raise ToolError(
                    f"{self.transport.address}: {problem}: {one_line(error.message)}"
                ) from None
            self.transport.is_logged_in = True
            self._login_count += 1
            if self._retries == "after_login":
                self._retries = "always"

    async def _call_once(self, name: str, args: Mapping[str, Any]) -> msgspec.Raw:
        (result,) = await self.transport.send_all([BoundCall(name, args, bytes)])
        if isinstance(result, ApiError):
            raise result
        return msgspec.Raw(result)


def _is_transient(error: ApiError) -> bool:
    # A rolling upgrade ends only when the administrator acts, which may take long.
    return error.code in TRANSIENT_CODES and "upgrading" not in error.details


def _retry_after(error: ApiError | OSError) -> int:
    """Return the number of seconds that the server asks the client to wait, or 0."""
    seconds = error.details.get("retry_after") if isinstance(error, ApiError) else None
    if isinstance(seconds, int) and 0 < seconds <= RETRY_AFTER_SECONDS_MAX:
        return seconds
    return 0


def _printable(result: CallResult) -> CallResult:
    """Make an error's message safe to print on a terminal."""
    if isinstance(result, ApiError):
        return ApiError(result.code, one_line(result.message), result.details)
    return result


def run_as_operator[R](
    configuration: Configuration,
    url: str | None,
    password_file: Path | None,
    job: Callable[[OperatorClient[Any]], Coroutine[Any, Any, R]],
) -> R:
    """Run a job with a client of the console at ``url``, or else of the balancers."""
    timeout = configuration.timing.request_timeout + 2
    password = operator_password(password_file, configuration, url)
    if url is not None:
        return run_interruptible(url, password, timeout, job)
    if password.token is not None:
        raise ToolError("An API token works only over HTTP. Add --url.")
    balancers = [each.address for each in configuration.topology.balancers.members]
    transport = LineTransport(balancers, timeout, configuration)
    sleep = partial(call_directly, time.sleep)
    client = OperatorClient(transport, password, "always", sleep)
    try:
        return run_blocking(job(client))
    finally:
        run_blocking(transport.close())


def run_blocking[R](coroutine: Coroutine[Any, Any, R]) -> R:
    """Run a coroutine without a reactor. It may block, but must never suspend."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        result: R = stop.value
        return result
    raise AssertionError("the coroutine has waited")


async def call_directly[R](function: Callable[..., R], *args: object) -> R:
    """Call a blocking function, where code in a reactor would use a thread."""
    return function(*args)
