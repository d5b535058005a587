"""A blocking line protocol connection to a balancer, for one-off commands."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Mapping, Sequence
from types import TracebackType
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.replication.cluster.address import is_loopback, split
from cartnet.replication.rpc.tls.pem import for_replica

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration, Tls
    from cartnet.replication.cluster.topology import Topology

CONNECT_SECONDS_MAX: Final = 3.0


def connect(address: str, configuration: Configuration | None) -> socket.socket:
    """Connect to a replica's port, using TLS if the cluster is configured for it.

    If the handshake fails, fall back to plain text in two cases: the replica is on this
    machine, or it does not support TLS and TLS is only ``offered``.

    :raises OSError: if the connection fails or the replica cannot be authenticated.
    """
    connection = socket.create_connection(split(address), CONNECT_SECONDS_MAX)
    if configuration is None or (tls := configuration.tls) is None:
        return connection
    with connection:
        local_host, peer = connection.getsockname()[0], connection.getpeername()[:2]
        try:
            return start_tls(connection, address, tls, configuration.topology)
        except OSError as error:
            is_local = local_host == peer[0] or is_loopback(local_host)
            if not is_local and (
                tls.mode == "required" or isinstance(error, UntrustedPeerError)
            ):
                raise
    return socket.create_connection(peer, CONNECT_SECONDS_MAX)


class UntrustedPeerError(OSError):
    """The server's certificate does not prove that it is the expected replica."""


def start_tls(
    connection: socket.socket, address: str, tls: Tls, topology: Topology
) -> ssl.SSLSocket:
    """Start TLS, and verify that the server is the replica at ``address``.

    If no configured replica has that address, any replica's certificate is accepted.

    :raises OSError: if the handshake fails, or :class:`UntrustedPeerError`.
    """
    authority = for_replica(tls, "console").authority
    try:
        context = ssl.create_default_context(cafile=authority)
    except OSError as error:
        raise UntrustedPeerError(
            f"tls_authority: {authority}: {error.strerror}"
        ) from None
    # Verify as the replicas do: an intermediate may be the authority, and the strict
    # profile of Python 3.13 would reject certificates that they accept.
    context.verify_flags = ssl.VERIFY_X509_PARTIAL_CHAIN
    context.check_hostname = False  # Certificates name replicas, not hosts.
    try:
        secured = context.wrap_socket(connection)
    except ssl.SSLCertVerificationError as error:
        raise UntrustedPeerError(f"TLS: {error.verify_message}") from None
    expected_names = [
        n for n in topology.names if topology.member(n).address == address
    ]
    certificate: Any = secured.getpeercert()
    alt_names = certificate.get("subjectAltName", ())
    if not any(("DNS", name) in alt_names for name in expected_names or topology.names):
        secured.close()
        raise UntrustedPeerError("TLS: its certificate is for another name")
    return secured


class Failed(msgspec.Struct):
    """A reply's error."""

    code: str
    message: str
    details: dict[str, Any] = {}


class Answer(msgspec.Struct):
    """A reply's line; what was asked for stays encoded."""

    id: int | str | None
    ok: msgspec.Raw = msgspec.Raw(b"null")
    error: Failed | None = None


class Balancer:
    """One connection, in a ``with`` statement.

    Everything raises OSError where the connection fails, or is too slow.
    """

    def __init__(
        self,
        address: str,
        reply_seconds_max: float,
        configuration: Configuration | None = None,
    ) -> None:
        """Connect to ``address``; wait for replies up to ``reply_seconds_max``."""
        self._socket = connect(address, configuration)
        self._socket.settimeout(reply_seconds_max)
        self._unread = b""
        self._id = 0

    def __enter__(self) -> Balancer:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self._socket.close()

    def call_all(self, requests: Sequence[Mapping[str, Any]]) -> list[Answer]:
        """Send requests together; give their answers in the same order."""
        ids = range(self._id, self._id + len(requests))
        self._id += len(requests)
        lines = [
            msgspec.json.encode({"id": each, **request}) + b"\n"
            for each, request in zip(ids, requests, strict=True)
        ]
        self._socket.sendall(b"".join(lines))
        answers: dict[int | str | None, Answer] = {}
        while not all(each in answers for each in ids):
            answer = self._answer()
            answers[answer.id] = answer
        return [answers[each] for each in ids]

    def _answer(self) -> Answer:
        while b"\n" not in self._unread:
            chunk = self._socket.recv(65_536)
            if not chunk:
                raise ConnectionResetError("the balancer closed the connection")
            self._unread += chunk
            if len(self._unread) > 2 * LINE_BYTES_MAX:
                raise ConnectionError("the balancer sent a line without an end")
        line, self._unread = self._unread.split(b"\n", 1)
        try:
            answer = msgspec.json.decode(line, type=Answer)
        except msgspec.MsgspecError:
            raise ConnectionError("what answered is no balancer") from None
        if answer.id is None:
            reason = answer.error.message if answer.error else "no id"
            raise ConnectionError(f"the balancer refused a line: {reason}")
        return answer
