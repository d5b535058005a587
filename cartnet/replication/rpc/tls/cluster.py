"""TLS between the cluster's processes, with one certificate per replica.

A replica's port accepts both TLS and plain connections, and tells them apart by the
first byte. A cluster can therefore switch to TLS one process at a time.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, cast, override

from cryptography.hazmat.primitives.serialization import load_pem_private_key
from OpenSSL import SSL
from OpenSSL.crypto import X509
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import (
    IHandshakeListener,
    IOpenSSLClientConnectionCreator,
    IOpenSSLServerConnectionCreator,
    IProtocolFactory,
    IReactorTime,
    IStreamClientEndpoint,
    IStreamServerEndpoint,
)
from twisted.internet.ssl import CertificateOptions, TLSVersion
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.protocols.tls import BufferingTLSTransport, TLSMemoryBIOFactory
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.environment import Network, ServerTls
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.rpc.handshake import HandshakeError
from cartnet.replication.rpc.tls.negotiation import (
    CertificateRejected,
    describe_failure,
    negotiate_leniently,
    verify_peers,
)
from cartnet.replication.rpc.tls.pem import contents, for_replica, read_certificates

TLS_RETRY_SECONDS: Final = 30.0
"""With ``tls = offered``, a peer that does not support TLS is dialled in plain text for
this long before TLS is tried again.
"""


class Credentials:
    """A replica's or process's certificate, key and CAs, reloaded when renewed.

    :ivar required: whether connections with other machines must use TLS.
    :param name: the name of a replica, or of a process that has no replicas.
    :raises OSError: a file cannot be read.
    :raises ValueError: a file is invalid, or other users can read the key.
    """

    def __init__(self, tls: TlsSettings, name: str) -> None:
        self.required = tls.mode == "required"
        files = for_replica(tls, name)
        self._paths = (files.certificate, files.key, files.authority)
        self._contents = contents(self._paths)
        _check_key_permissions(files.key)
        self._load()

    def _load(self) -> None:
        """Read the certificate, key and CA files, and use them if all are valid.

        :raises OSError: a file cannot be read.
        :raises TypeError: the key has a password.
        :raises ValueError: a file is malformed, or the key is not the certificate's.
        """
        certificate, key, authority = self._paths
        own, *intermediates = read_certificates(certificate)
        private = load_pem_private_key(key.read_bytes(), None)
        if private.public_key() != own.public_key():
            raise ValueError(f"{key} is not the key of {certificate}")
        self._authorities = [*map(X509.from_cryptography, read_certificates(authority))]
        self._own: dict[str, Any] = {
            "certificate": own,
            "privateKey": private,
            "extraCertChain": intermediates,
        }
        self._creators: dict[str | None, _ConnectionCreator] = {}

    def _renew(self) -> None:
        """Reload the certificate, key and CA files if they have changed.

        On an error, the old credentials stay in use, because a renewal may have
        replaced only some of the files so far. A lasting error is reported by the daily
        check in :mod:`cartnet.supervisor.certificate_expiry`.
        """
        if (current := contents(self._paths)) != self._contents:
            self._contents = current
            with suppress(OSError, ValueError, TypeError):
                self._load()

    def client_options(self, name: str) -> Any:
        """Return the TLS options for a server whose certificate names ``name``."""
        return self._connection_creator(name)

    def server_options(self) -> Any:
        """Return the TLS options for the port. Client certificates are optional."""
        return self._connection_creator(None)

    def _connection_creator(self, dialled: str | None) -> _ConnectionCreator:
        # Building a context is slow, and a replica that is down is dialled many times
        # a second.
        self._renew()
        if dialled not in self._creators:
            self._creators[dialled] = self._new_creator(dialled)
        return self._creators[dialled]

    def _new_creator(self, dialled: str | None) -> _ConnectionCreator:
        options = CertificateOptions(**self._own, raiseMinimumTo=TLSVersion.TLSv1_2)
        context = options.getContext()
        verify_peers(context, self._authorities, dialled)
        negotiate_leniently(context)
        return _ConnectionCreator(context, dialled)


@implementer(IOpenSSLClientConnectionCreator, IOpenSSLServerConnectionCreator)
class _ConnectionCreator:
    """Makes connections that keep the context's verification callback.

    ``optionsForClientTLS`` would install its own, which gives no reason for a failure,
    and accepts a certificate that has no subjectAltName.
    """

    def __init__(self, context: SSL.Context, dialled: str | None) -> None:
        self._context = context
        self._dialled = dialled

    def clientConnectionForTLS(self, tlsProtocol: Any) -> SSL.Connection:  # noqa: N802, N803 # Twisted's names
        assert self._dialled is not None, "a client needs the server's name"
        connection = SSL.Connection(self._context)
        connection.set_tlsext_host_name(self._dialled.encode())
        return connection

    def serverConnectionForTLS(self, tlsProtocol: Any) -> SSL.Connection:  # noqa: N802, N803 # Twisted's names
        return SSL.Connection(self._context)


def _check_key_permissions(key: Path) -> None:
    """Reject a key that other users can read.

    A key file that root owns may also be readable by the file's group.
    """
    found = key.stat()
    if found.st_mode & (0o037 if found.st_uid == 0 else 0o077):
        raise ValueError(f"other users can read {key}: run chmod 600 {key}")


class SecureNetwork:
    """A network that connects to the cluster's replicas over TLS.

    If TLS is optional, a replica that does not support it gets plain connections for a
    while.
    """

    def __init__(
        self,
        network: Network,
        credentials: Credentials,
        membership: MembershipView,
        clock: IReactorTime,
    ) -> None:
        self._network = network
        self._credentials = credentials
        self._membership = membership
        self._clock = clock
        self._plain_until: dict[str, float] = {}

    def client(self, address: str) -> IStreamClientEndpoint:
        endpoint, name = (
            self._network.client(address),
            self._membership.name_at(address),
        )
        use_plain = self._clock.seconds() < self._plain_until.get(address, 0.0)
        if name is None or use_plain:
            return endpoint
        on_no_tls = None
        if not self._credentials.required:
            on_no_tls = partial(self._fall_back_to_plain, address)
        options = self._credentials.client_options(name)
        return _TlsEndpoint(endpoint, options, on_no_tls, self._clock)

    def server(self, address: str) -> IStreamServerEndpoint:
        return self._network.server(address)

    def _fall_back_to_plain(self, address: str) -> None:
        self._plain_until[address] = self._clock.seconds() + TLS_RETRY_SECONDS


@implementer(IStreamClientEndpoint)
class _TlsEndpoint:
    """A client endpoint that wraps its connections in TLS.

    :param on_no_tls: called if the remote side does not complete the TLS handshake.
        None means that TLS is required.
    """

    def __init__(
        self,
        endpoint: IStreamClientEndpoint,
        options: Any,
        on_no_tls: Callable[[], None] | None,
        clock: IReactorTime,
    ) -> None:
        self._clock = clock
        self._endpoint = endpoint
        self._options = options
        self._on_no_tls = on_no_tls

    def connect(
        self,
        protocolFactory: IProtocolFactory,  # noqa: N803 # Twisted's name
    ) -> Deferred[Any]:
        factory = _FallbackFactory(protocolFactory, self._on_no_tls)
        secure = TLSMemoryBIOFactory(self._options, True, factory, self._clock)
        secure.protocol = _ClosingTlsTransport
        secure.noisy = False
        connecting: Deferred[Any] = self._endpoint.connect(secure)
        return connecting.addCallback(lambda tls: tls.wrappedProtocol.wrappedProtocol)


class _ClosingTlsTransport(BufferingTLSTransport):
    """Closes the socket when the other side ends TLS, even while writes are paused.

    Twisted would resume the producer instead, drop all that the producer writes, and
    never tell it that the connection has ended.
    """

    @override
    def dataReceived(self, data: bytes) -> None:
        super().dataReceived(data)
        stream: Any = self.transport
        if stream.disconnecting:
            stream.unregisterProducer()


class _FallbackFactory(WrappingFactory):
    noisy = False

    def __init__(
        self, factory: IProtocolFactory, on_no_tls: Callable[[], None] | None
    ) -> None:
        super().__init__(factory)
        self.on_no_tls = on_no_tls

    @override
    def buildProtocol(self, addr: Any) -> Any:
        protocol = self.wrappedFactory.buildProtocol(addr)
        assert protocol is not None, "a client factory must build a protocol"
        return _FallbackConnection(cast(Any, self), protocol)


@implementer(IHandshakeListener)
class _FallbackConnection(ProtocolWrapper):
    """Reports a failed TLS handshake, and triggers the fallback to plain TCP."""

    factory: Any
    _handshake_done = False

    def handshakeCompleted(self) -> None:  # noqa: N802 # Twisted's name
        self._handshake_done = True

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        error = None if reason is None else reason.value
        falls_back = not self._handshake_done and self.factory.on_no_tls is not None
        if falls_back:
            self.factory.on_no_tls()
        description = describe_failure(error)
        # While TLS is optional, a peer without TLS is normal. A bad certificate is
        # still reported, because it will keep the peer out once TLS is required.
        if description and (not falls_back or isinstance(error, CertificateRejected)):
            reason = Failure(HandshakeError(f"TLS: {description}"))
        super().connectionLost(reason)


if TYPE_CHECKING:
    _edge: type[ServerTls] = Credentials
    _network: type[Network] = SecureNetwork
