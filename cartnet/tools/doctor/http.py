"""Makes requests to one address of a web server, with the standard library.

Unlike Twisted's HTTP client, the standard library's says why a certificate is not
valid.
"""

import socket
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass
from email.message import Message
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from typing import Final, NamedTuple

import msgspec

import cartnet

_SILENCE_SECONDS_MAX: Final = 8
_BODY_BYTES_MAX: Final = 4 * 1024**2


class Response(NamedTuple):
    status: int
    headers: Message
    body: bytes

    def decode[T](self, kind: type[T]) -> T | None:
        """Return the JSON body, or None if it is anything other than a ``kind``."""
        with suppress(ValueError, msgspec.DecodeError):
            return msgspec.json.decode(self.body, type=kind)
        return None


@dataclass(frozen=True)
class WebServer:
    """A web server at one address.

    :ivar host: the value of the ``Host`` header.
    :ivar connect: opens a connection, with TLS if the server needs it.
    """

    host: str
    connect: Callable[[], socket.socket]

    def get(self, path: str, headers: Mapping[str, str] | None = None) -> Response:
        """Make a request on a new connection, and follow no redirect.

        :raises OSError: if no HTTP response arrives.
        """
        own = {"Host": self.host, "User-Agent": f"cartnet/{cartnet.__version__}"}
        with closing(HTTPConnection(self.host)) as connection:
            connection.sock = self.connect()
            try:
                connection.request("GET", path, headers={**own, **(headers or {})})
                with connection.getresponse() as response:
                    is_upgrade = response.status == HTTPStatus.SWITCHING_PROTOCOLS
                    body = b"" if is_upgrade else response.read(_BODY_BYTES_MAX)
            except HTTPException:
                raise ConnectionError("the answer is not HTTP") from None
        return Response(response.status, response.headers, body)


def connect_tcp(host: str, port: int) -> socket.socket:
    return socket.create_connection((host, port), _SILENCE_SECONDS_MAX)


def connect_unix(path: str) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(_SILENCE_SECONDS_MAX)
    try:
        connection.connect(path)
    except OSError:
        connection.close()
        raise
    return connection


def describe(error: OSError) -> str:
    """Return the cause of an error, without its errno."""
    text = error.strerror or str(error) or type(error).__name__
    return f"{text[:1].lower()}{text[1:]}"
