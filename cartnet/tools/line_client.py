"""Blocking connections to balancers over the line protocol, for one-off commands."""

import socket
import ssl
from collections import deque
from collections.abc import Sequence
from contextlib import nullcontext
from typing import Any, Final

import msgspec

from cartnet.base.limits import LINE_BYTES_MAX, SLOW_HOST_SECONDS_MAX
from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.address import is_loopback, split
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.rpc.replies import BadReply, Reply, decode_reply
from cartnet.replication.rpc.tls.pem import for_replica
lazy from cartnet.shop.api.call import BoundCall
lazy from cartnet.tools.operator_client import CallResult

CONNECT_SECONDS_MAX: Final = 3.0


def connect(address: str, configuration: Configuration | None) -> socket.socket:
    """Connect to a replica's port, using TLS if the cluster is configured for it.

    If the handshake fails, fall back to plain text in two cases: the replica is on this
    machine, or the replica does not support TLS and the setting is ``tls = offered``.

    :raises OSError: if the connection fails or the replica cannot be authenticated.
    """
    connection = socket.create_connection(split(address), CONNECT_SECONDS_MAX)
    if configuration is None or (tls := configuration.tls) is None:
        return connection
    with connection:
        local_host, peer = connection.getsockname()[0], connection.getpeername()[:2]
        connection.settimeout(SLOW_HOST_SECONDS_MAX)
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
    connection: socket.socket, address: str, tls: TlsSettings, topology: Topology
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
    # profile of Python would reject certificates that they accept.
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


class LineTransport:
    """Sends calls to one balancer at a time. Its coroutines block, and never suspend.

    Implements :class:`~cartnet.tools.operator_client.Transport`.

    :param addresses: the balancers to try in turn.
    :param timeout: how long to wait for each reply, in seconds.
    """

    def __init__(
        self,
        addresses: Sequence[str],
        timeout: float,
        configuration: Configuration | None = None,
    ) -> None:
        self.is_logged_in = False
        self.login_lock = nullcontext()  # Blocking calls cannot overlap.
        self._addresses = deque(addresses)
        self._timeout = timeout
        self._configuration = configuration
        self._socket: socket.socket | None = None
        self._buffer = b""
        self._next_id = 0

    @property
    def address(self) -> str:
        return self._addresses[0]

    async def send_all(self, calls: Sequence[BoundCall[object]]) -> list[CallResult]:
        if self._socket is None:
            self._socket = connect(self.address, self._configuration)
            self._socket.settimeout(self._timeout)
        ids = range(self._next_id, self._next_id + len(calls))
        self._next_id += len(calls)
        results: dict[int | str | None, CallResult] = {}
        try:
            self._socket.sendall(
                b"".join(map(_encode_request, ids, calls, strict=True))
            )
            while not all(request_id in results for request_id in ids):
                reply = self._read_reply(self._socket)
                results[reply.id] = reply.error or bytes(reply.ok or b"null")
        except BaseException:
            self._disconnect()  # Half a request may have been sent, also after Ctrl-C.
            raise
        return [results[request_id] for request_id in ids]

    def fail_over(self) -> None:
        self._disconnect()
        self._addresses.rotate(-1)

    async def close(self) -> None:
        self._disconnect()

    def _disconnect(self) -> None:
        if self._socket is not None:
            self._socket.close()
        self._socket, self._buffer, self._next_id = None, b"", 0
        self.is_logged_in = False

    def _read_reply(self, connection: socket.socket) -> Reply:
        while b"\n" not in self._buffer:
            chunk = connection.recv(65_536)
            if not chunk:
                raise ConnectionResetError("the balancer closed the connection")
            self._buffer += chunk
            if len(self._buffer) > 2 * LINE_BYTES_MAX:
                raise ConnectionError("the balancer sent a line that is too long")
        line, self._buffer = self._buffer.split(b"\n", 1)
        try:
            reply = decode_reply(line)
        except BadReply:
            raise ConnectionError("the server is not a cartnet balancer") from None
        if reply.id is None:
            reason = reply.error.message if reply.error else "no id"
            raise ConnectionError(f"the balancer rejected a request: {reason}")
        return reply


def _encode_request(request_id: int, call: BoundCall[object]) -> bytes:
    request = {"id": request_id, "call": call.name, "args": call.args}
    return msgspec.json.encode(request) + b"\n"
