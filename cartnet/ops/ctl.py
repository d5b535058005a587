"""``cartnet ctl COMMAND``: sends one command to the admin port."""

import re
import socket
from collections.abc import Sequence
from typing import Final

from cartnet.base.limits import ADMIN_COMMAND_SECONDS_MAX, SLOW_HOST_SECONDS_MAX
from cartnet.config.configuration import Configuration
from cartnet.ops.certificate_pin import start_pinned_tls
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint

PROBE_SECONDS: Final = 0.3
REPLY_SECONDS_MAX: Final = ADMIN_COMMAND_SECONDS_MAX + 5

PROMPT: Final = b"> "

_LOOPBACK_FOR_WILDCARD: Final = {None: "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104 (not bound to)


class AdminPortClosedError(ToolError):
    """No process listens on the admin port."""


def run(
    configuration: Configuration, words: Sequence[str], endpoint: str | None
) -> tuple[str, bool]:
    """Send one command, and return its reply and whether it succeeded.

    :param endpoint: the admin port's endpoint, or None to use the configured one.
    :raises ToolError: if the admin port does not respond.
    """
    command = " ".join(words)
    if not command.isprintable():
        raise ToolError("a command must be one line of printable text")
    listen = endpoint or configuration.admin_listen
    if listen is None:
        raise ToolError(
            f"{configuration.source} has no admin port ([admin] listen); use "
            "--admin to name an endpoint"
        )
    with _connect(listen) as connection:
        admin = AdminConnection(connection, listen)
        admin.read_reply()
        if configuration.admin_password is not None:
            reply = admin.request(f"password {configuration.admin_password}")
            if _is_error(reply):
                return reply, False
        reply = admin.request(command)
        return reply, not _is_error(reply)


class AdminConnection:
    """A blocking connection to the admin port. A prompt ends each reply."""

    def __init__(self, connection: socket.socket, listen: str) -> None:
        self._connection = connection
        self._listen = listen

    def request(self, line: str) -> str:
        """Send one line and return the reply."""
        try:
            self._connection.sendall(line.encode() + b"\n")
        except OSError as error:
            raise self._connection_error(str(error)) from None
        return self.read_reply()

    def read_reply(self) -> str:
        """Read until the next prompt, or until the server closes the connection.

        The server closes it after the commands ``quit`` and ``exit``.
        """
        reply = b""
        while not (reply == PROMPT or reply.endswith(b"\n" + PROMPT)):
            try:
                chunk = self._connection.recv(65_536)
            except OSError as error:
                raise self._connection_error(str(error)) from None
            if not chunk:
                if not reply:
                    raise self._connection_error("the connection was closed")
                return reply.decode("utf-8", "replace")
            reply += chunk
        return reply[: -len(PROMPT)].decode("utf-8", "replace")

    def _connection_error(self, reason: str) -> ToolError:
        return ToolError(f"no answer from the admin port at {self._listen}: {reason}")


def _connect(listen: str) -> socket.socket:
    try:
        endpoint = parse_endpoint(listen)
    except ValueError as error:
        raise ToolError(
            f"--admin {listen}: {error}; expected the value of [admin] listen,"
            " such as tcp:8023:interface=127.0.0.1"
        ) from None
    try:
        if endpoint.kind == "unix":
            connection = socket.socket(socket.AF_UNIX)
            connection.settimeout(REPLY_SECONDS_MAX)
            try:
                connection.connect(_unix_path(listen))
            except OSError:
                connection.close()
                raise
            return connection
        if endpoint.kind not in ("tcp", "tcp6", "ssl") or not endpoint.port:
            raise ToolError(
                f"ctl supports only ssl:, tcp: and unix: endpoints, not {listen}"
            )
        host = _LOOPBACK_FOR_WILDCARD.get(endpoint.host, endpoint.host or "")
        if endpoint.kind == "tcp6" and endpoint.host is None:
            host = "::1"
        connection = socket.create_connection(
            (host, endpoint.port), SLOW_HOST_SECONDS_MAX
        )
        connection.settimeout(REPLY_SECONDS_MAX)
        return (
            start_pinned_tls(connection, listen) if endpoint.encrypted else connection
        )
    except OSError as error:
        is_closed = isinstance(error, ConnectionRefusedError | FileNotFoundError)
        raise (AdminPortClosedError if is_closed else ToolError)(
            f"nothing answers at the admin port, {listen}: {error.strerror or error};"
            " is the cluster running?"
        ) from None


def check_other_processes(configuration: Configuration) -> None:
    """Raise :class:`ToolError` if a replica runs although the admin port is closed."""
    for member in map(configuration.topology.member, configuration.topology.names):
        try:
            socket.create_connection(split(member.address), PROBE_SECONDS).close()
        except OSError:
            continue
        raise ToolError(
            f"The replica {member.name} is running, but no process here has the admin"
            f" port, {configuration.admin_listen}. Start the process that had it again,"
            " or use --url with the address of a running web server."
        )


def _unix_path(listen: str) -> str:
    """Return the path in ``unix:/path:mode=660`` or ``unix:address=/path``."""
    path = re.split(r"(?<!\\):", listen)[1].removeprefix("address=")
    return re.sub(r"\\(.)", r"\1", path)


def _is_error(reply: str) -> bool:
    return reply.startswith(("error: ", '{"error":'))
