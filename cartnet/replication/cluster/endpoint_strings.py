"""Parses Twisted server endpoint strings, in order to validate a configuration.

This module only works out who can reach an endpoint. Twisted creates it.
"""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from cartnet.replication.cluster.address import PORT_MAX, is_loopback, normalise_address

_EVERY_INTERFACE = frozenset({"0.0.0.0", "::"})  # noqa: S104 - compared, not bound
_LOCAL_KINDS = frozenset({"unix"})
_TLS_KINDS = frozenset({"ssl", "tls"})
_PORT_KINDS = frozenset({"tcp", "tcp6"}) | _TLS_KINDS
_BACKLOG_KINDS = frozenset({"tcp", "tcp6", "ssl", "unix"})


@dataclass(frozen=True)
class ListenEndpoint:
    """The address that a server endpoint string listens on.

    :ivar host: the interface, without brackets. None means all interfaces, or a kind of
        endpoint without one, such as ``unix:``.
    :ivar port: None if the endpoint has no port or its kind is unknown.
    """

    kind: str
    host: str | None
    port: int | None

    @property
    def exposed(self) -> bool:
        """Whether other machines can reach the endpoint; True for an unknown type."""
        if self.kind in _LOCAL_KINDS:
            return False
        return self.host is None or not is_loopback(self.host)

    @property
    def exposed_in_clear(self) -> bool:
        """Whether other machines can reach the endpoint without TLS."""
        return self.exposed and not self.encrypted

    @property
    def encrypted(self) -> bool:
        return self.kind in _TLS_KINDS

    def local_url(self, port: int) -> str:
        """Return the URL at which this machine reaches a web server on the endpoint."""
        host = self.host
        if host is None or host in _EVERY_INTERFACE:
            host = "127.0.0.1"
        scheme = "https" if self.encrypted else "http"
        return f"{scheme}://{f'[{host}]' if ':' in host else host}:{port}/"

    def occupies(self, host: str, port: int) -> bool:
        """Return whether this endpoint occupies ``host:port``."""
        if self.port != port:
            return False
        if self.host is None or self.host in _EVERY_INTERFACE:
            return True
        return normalise_address(self.host, port) == normalise_address(host, port)


def parse_endpoint(text: str) -> ListenEndpoint:
    """Parse a server endpoint string, such as ``tcp:8023:interface=127.0.0.1``.

    :raises ValueError: if the string is invalid.
    """
    kind, arguments, named = _parts(text)
    if not re.fullmatch(r"[a-z][a-z0-9]*", kind) or not arguments:
        raise ValueError(f"{text!r} is not a Twisted server endpoint string")
    port = named.get("port")
    if port is None and kind in _PORT_KINDS and "=" not in arguments[0]:
        port = arguments[0]
    if kind not in _PORT_KINDS:
        return ListenEndpoint(kind, None, None)
    if port is None or not re.fullmatch(r"[0-9]{1,5}", port) or int(port) > PORT_MAX:
        raise ValueError(f"{text!r} needs a port from 0 to {PORT_MAX}")
    return ListenEndpoint(kind, named.get("interface") or None, int(port))


def with_backlog(text: str, backlog: int) -> str:
    """Add a listen backlog to an endpoint string that accepts one and has none."""
    kind, arguments, named = _parts(text)
    # The backlog may also be one of the arguments that follow the port or path.
    has_options_by_position = sum("=" not in each for each in arguments) > 1
    if kind not in _BACKLOG_KINDS or "backlog" in named or has_options_by_position:
        return text
    return f"{text}:backlog={backlog}"


class TlsFiles(NamedTuple):
    """The PEM files of an ``ssl:`` endpoint. One file may serve several purposes."""

    certificate: Path
    key: Path
    chain: Path


def tls_files(text: str) -> TlsFiles:
    """Return the files that an ``ssl:`` endpoint string names, or their defaults."""
    _, arguments, named = _parts(text)
    positional = [each for each in arguments if "=" not in each]
    given = dict(zip(("port", "privateKey", "certKey"), positional, strict=False))
    given |= named
    key = given.get("privateKey", "server.pem")
    certificate = given.get("certKey", key)
    chain = given.get("extraCertChain", certificate)
    return TlsFiles(Path(certificate), Path(key), Path(chain))


def _parts(text: str) -> tuple[str, list[str], dict[str, str]]:
    kind, *arguments = [
        re.sub(r"\\(.)", r"\1", part) for part in re.split(r"(?<!\\):", text.strip())
    ]
    named = dict(part.split("=", 1) for part in arguments if "=" in part)
    return kind, arguments, named
