"""The client through which command-line tools call the shop as ``operator``.

It logs in, retries transient errors and fails over to the next address. It runs over
the line protocol (:mod:`cartnet.tools.line_client`) or, with ``--url``, over HTTP
(:mod:`cartnet.tools.http_client`).
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NamedTuple, Protocol, TypeAlias, TypeVar

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword, needs_code
from cartnet.shop.accounts.calls import GET_RIGHTS, LOGIN
from cartnet.shop.api.call import BoundCall

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration

T = TypeVar("T")

STALL_SECONDS_MAX: Final = 30.0
"""The time limit for retries without progress, not counting ``retry_after`` waits."""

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


class ShopCall(NamedTuple):
    """A call's name, its arguments and its idempotency key, if it needs one."""

    name: str
    args: Mapping[str, Any]
    key: str | None = None

    @classmethod
    def of(cls, call: BoundCall[object], key: str | None = None) -> ShopCall:
        return cls(call.name, call.args, key)


CallResult: TypeAlias = msgspec.Raw | ApiError
"""The JSON of a successful response, or the server's error."""


class ShopConnection(Protocol):
    """A blocking connection to a balancer or to the web server."""

    def send_all(self, calls: Sequence[ShopCall], /) -> list[CallResult]:
        """Send calls concurrently, and return their results in the same order.

        :raises OSError: if the connection fails or times out.
        """

    def close(self) -> None:
        """Close the connection."""


class _Interrupted(Exception):
    """Stops a job in a worker thread, which a ``KeyboardInterrupt`` does not reach."""


class OperatorClient:
    """Calls the shop as its operator. Every call must be safe to repeat.

    :param addresses: the servers to try in turn.
    :param connect: opens a connection to one of those addresses.
    :param sleep: blocks for a number of seconds.
    :param monotonic: returns the time of a monotonic clock, in seconds.
    """

    def __init__(
        self,
        addresses: Sequence[str],
        connect: Callable[[str], ShopConnection],
        password: OperatorPassword,
        sleep: Callable[[float], object],
        monotonic: Callable[[], float],
    ) -> None:
        self._addresses = addresses
        self._connect = connect
        self._password = password
        self.sleep = sleep
        self._monotonic = monotonic
        self._connection: ShopConnection | None = None
        self._failure_count = 0
        self._deadline = 0.0
        self._is_interrupted = False

    def interrupt(self) -> None:
        """Stop the job that uses this client. Any thread may call this.

        The job stops at its next retry or call of :meth:`check_interrupt`.
        """
        self._is_interrupted = True

    def check_interrupt(self) -> None:
        """Raise an exception if :meth:`interrupt` has been called.

        It is raised only once, so that the job can still make calls to clean up.
        """
        if self._is_interrupted:
            self._is_interrupted = False
            raise _Interrupted

    def close(self) -> None:
        """Close the connection. The next call opens a new one."""
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def send(self, call: BoundCall[T]) -> T:
        """Make one call and decode its response.

        :raises ApiError: if the call fails with a permanent error.
        :raises OSError: if the shop stays unavailable for too long.
        """
        ((_, result),) = self.call_all([ShopCall.of(call)])
        if isinstance(result, ApiError):
            raise result
        return call.decode_response(result)

    def call_all(
        self, calls: Sequence[ShopCall]
    ) -> Iterator[tuple[ShopCall, CallResult]]:
        """Send calls concurrently, and yield each with its final result.

        Calls that meet a transient error are retried, and so are yielded later.

        :raises OSError: if no call completes for ``STALL_SECONDS_MAX``.
        :raises ToolError: if the operator cannot log in.
        """
        self._extend_deadline()
        while calls:
            try:
                results = self._logged_in().send_all(calls)
            except (OSError, ApiError) as error:
                self._fail_over(error)
                continue
            retries: list[tuple[ShopCall, ApiError]] = []
            for call, result in zip(calls, results, strict=True):
                if isinstance(result, ApiError) and _is_transient(result):
                    retries.append((call, result))
                    continue
                self._extend_deadline()
                yield call, _printable(result)
            calls = [call for call, _ in retries]
            if retries:
                self._fail_over(retries[0][1])

    @property
    def _address(self) -> str:
        return self._addresses[self._failure_count % len(self._addresses)]

    def _extend_deadline(self) -> None:
        self._deadline = self._monotonic() + STALL_SECONDS_MAX

    def _logged_in(self) -> ShopConnection:
        """Return the connection, opening it and logging in if necessary.

        :raises ApiError: if the login meets a transient error.
        """
        if self._connection is None:
            self._connection = self._connect(self._address)
            result = self._log_in(self._connection)
            if isinstance(result, ApiError):
                message = one_line(result.message)
                if result.code == "unauthenticated":
                    raise ToolError(f"{self._password.noun} was rejected: {message}")
                if not _is_transient(result):
                    raise ToolError(f"the operator cannot log in: {message}")
                raise result
        return self._connection

    def _log_in(self, connection: ShopConnection) -> CallResult:
        if self._password.token is not None:  # The connection sends it with each call.
            return connection.send_all([ShopCall.of(GET_RIGHTS())])[0]
        arguments = self._password.arguments
        (result,) = connection.send_all([ShopCall(LOGIN.name, arguments)])
        if isinstance(result, ApiError) and needs_code(result):
            arguments = self._password.fetch_arguments_with_code()
            (result,) = connection.send_all([ShopCall(LOGIN.name, arguments)])
        return result

    def _fail_over(self, error: OSError | ApiError) -> None:
        """Disconnect, pause and select the next address; raise if the deadline has
        passed.
        """
        self.close()
        self.check_interrupt()
        reason = str(error)
        if isinstance(error, ApiError):
            reason = one_line(error.message)
            seconds = error.details.get("retry_after")
            if isinstance(seconds, int) and 0 < seconds <= RETRY_AFTER_SECONDS_MAX:
                self.sleep(float(seconds))
                self._deadline += seconds
        if self._monotonic() >= self._deadline:
            raise OSError(f"{self._address}: {reason}") from None
        self._failure_count += 1
        self.sleep(RETRY_PAUSE_SECONDS)


def is_upgrading(error: ApiError) -> bool:
    """Return whether a call must wait for the end of a rolling upgrade."""
    return "upgrading" in error.details


def _is_transient(error: ApiError) -> bool:
    # Do not retry during an upgrade. It ends only when the administrator acts, which
    # may take a long time.
    return error.code in TRANSIENT_CODES and not is_upgrading(error)


def _printable(result: CallResult) -> CallResult:
    """Make an error's message safe to print on a terminal."""
    if isinstance(result, ApiError):
        return ApiError(result.code, one_line(result.message), result.details)
    return result


def run_as_operator[T](
    configuration: Configuration,
    url: str | None,
    password_file: Path | None,
    job: Callable[[OperatorClient], T],
) -> T:
    """Run ``job`` with a client that is logged in as ``operator``.

    The client connects to the web server at ``url``, or else to the balancers.
    """
    # Imported here to keep Twisted out of the other commands' startup.
    from cartnet.server.system_environment import Uptime
    from cartnet.tools.line_client import LineConnection

    timeout = configuration.timing.request_timeout + 2
    password = operator_password(password_file, configuration, url)

    def client_for(
        addresses: Sequence[str], connect: Callable[[str], ShopConnection]
    ) -> OperatorClient:
        sleep, monotonic = threading.Event().wait, Uptime().seconds
        return OperatorClient(addresses, connect, password, sleep, monotonic)

    def run(client: OperatorClient) -> T:
        with closing(client):
            return job(client)

    if url is None:
        if password.token is not None:
            raise ToolError("An API token works only over HTTP. Add --url.")
        balancers = configuration.topology.balancers.members
        return run(
            client_for(
                [member.address for member in balancers],
                lambda address: LineConnection(address, timeout, configuration),
            )
        )

    from twisted.internet.defer import Deferred
    from twisted.internet.threads import deferToThread

    from cartnet.server import command_reactor
    from cartnet.tools.http_client import HttpConnection

    async def run_in_thread(reactor: Any) -> T:
        client = client_for(
            [url], lambda at: HttpConnection(reactor, at, timeout, password.token)
        )
        ended: Deferred[None] = Deferred()

        def stop() -> Deferred[None]:
            client.interrupt()
            # Delay the shutdown until the thread ends, because it needs the reactor.
            return ended

        reactor.addSystemEventTrigger("before", "shutdown", stop)
        try:
            result: T = await deferToThread(run, client)
        finally:
            ended.callback(None)
        return result

    try:
        return command_reactor.run_reactor(run_in_thread)
    except _Interrupted:
        raise KeyboardInterrupt from None


def operator_password(
    given: Path | None, configuration: Configuration, url: str | None
) -> OperatorPassword:
    """Return the password of the ``operator`` account.

    It is read from the file ``given``, if there is one. Otherwise it comes from the
    configuration or, failing that, from the password file that the shop generated.

    :param url: the value of ``--url``, if the command was given one.
    """
    if given is None and configuration.operator_password is not None:
        return OperatorPassword(configuration.operator_password, configuration, url)
    path = given or configuration.operator_password_file
    try:
        return OperatorPassword(path.read_text("utf-8-sig").strip(), configuration, url)
    except (OSError, UnicodeDecodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "expected UTF-8"
        hint = ""
        if given is None and isinstance(error, FileNotFoundError):
            hint = (
                " has the shop started, and is this its folder? The file is created on "
                "one host at the first start, and no backup has it: cartnet ctl "
                "reset-operator-password creates a new password;"
            )
        raise ToolError(
            f"cannot read the operator's password from {path}: {reason};{hint}"
            " use --password-file to name another file"
        ) from None
