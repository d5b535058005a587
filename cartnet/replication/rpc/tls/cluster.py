"""TLS between the cluster's processes: a certificate says which replica each is.

A replica's port takes connections with and without it, told apart by their first byte,
so that a cluster goes over from one to the other process by process.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from cryptography.hazmat.primitives.serialization import load_pem_private_key
from OpenSSL import SSL
from OpenSSL.crypto import X509
from twisted.internet.interfaces import (
    IHandshakeListener,
    IOpenSSLClientConnectionCreator,
    IOpenSSLServerConnectionCreator,
    IStreamClientEndpoint,
)
from twisted.internet.ssl import CertificateOptions, TLSVersion
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.protocols.tls import BufferingTLSTransport, TLSMemoryBIOFactory
from twisted.python.failure import Failure
from typing_extensions import override
from zope.interface import implementer

from cartnet.base.limits import TLS_TRIED_AGAIN_SECONDS
from cartnet.replication.rpc.handshake import HelloRefused
from cartnet.replication.rpc.tls.negotiation import (
    CertificateRejected,
    describe_failure,
    negotiate_leniently,
    verify_peers,
)
from cartnet.replication.rpc.tls.pem import contents, for_replica, read_certificates

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from twisted.internet.defer import Deferred
    from twisted.internet.interfaces import (
        IProtocolFactory,
        IReactorTime,
        IStreamServerEndpoint,
    )

    from cartnet.base.environment import Edge, Network
    from cartnet.config.configuration import Tls
    from cartnet.replication.cluster.membership_view import Book


class Credentials:
    """What one name proves itself by; files that were renewed are read anew.

    :ivar required: whether other machines are spoken to by TLS alone.

    :param name: of a replica, or of a process that has none.
    :raises OSError: a file cannot be read.
    :raises ValueError: one is of no use, or others may read the key.
    """

    def __init__(self, tls: Tls, name: str) -> None:
        self.required = tls.mode == "required"
        files = for_replica(tls, name)
        self._paths = (files.certificate, files.key, files.authority)
        self._contents = contents(self._paths)
        _refuse_open(files.key)
        self._load()

    def _load(self) -> None:
        """Read the files, and use them only if all of them are good.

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

    def _renew(self) -> None:
        """Read files that are new, or go on with the old ones: the new may come yet.

        Each day's look says what is wrong with them
        (:mod:`cartnet.replication.rpc.tls.expiry`).
        """
        if (current := contents(self._paths)) != self._contents:
            self._contents = current
            with suppress(OSError, ValueError, TypeError):
                self._load()

    def of_dialler(self, name: str) -> Any:
        """What it takes to dial ``name``, which has to be in the certificate there."""
        return self._connection_creator(name)

    def of_port(self) -> Any:
        """What it takes to be dialled: shoppers have no certificate to show."""
        return self._connection_creator(None)

    def _connection_creator(self, dialled: str | None) -> _ConnectionCreator:
        self._renew()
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
        assert self._dialled is not None, "a client knows whom it dials"
        connection = SSL.Connection(self._context)
        connection.set_tlsext_host_name(self._dialled.encode())
        return connection

    def serverConnectionForTLS(self, tlsProtocol: Any) -> SSL.Connection:  # noqa: N802, N803 # Twisted's names
        return SSL.Connection(self._context)


def _refuse_open(key: Path) -> None:
    """Refuse a key that others may read, but for a group that root has let."""
    found = key.stat()
    if found.st_mode & (0o037 if found.st_uid == 0 else 0o077):
        raise ValueError(f"others may read {key}: chmod 600 {key}")


class SecureNetwork:
    """Dials the cluster's replicas by TLS.

    Where that is only offered, whoever does not take it is dialled without for a while.
    """

    def __init__(
        self,
        network: Network,
        credentials: Credentials,
        book: Book,
        clock: IReactorTime,
    ) -> None:
        self._network = network
        self._credentials = credentials
        self._book = book
        self._clock = clock
        self._clear_until: dict[str, float] = {}

    def client(self, address: str) -> IStreamClientEndpoint:
        endpoint, name = self._network.client(address), self._book.name_at(address)
        clear = self._clock.seconds() < self._clear_until.get(address, 0.0)
        if name is None or clear:
            return endpoint
        refused = None
        if not self._credentials.required:
            refused = partial(self._speaks_no_tls, address)
        return _Endpoint(endpoint, self._credentials.of_dialler(name), refused)

    def server(self, address: str) -> IStreamServerEndpoint:
        return self._network.server(address)

    def _speaks_no_tls(self, address: str) -> None:
        self._clear_until[address] = self._clock.seconds() + TLS_TRIED_AGAIN_SECONDS


@implementer(IStreamClientEndpoint)
class _Endpoint:
    """:param refused: told where the other side takes no TLS; None: it has to."""

    def __init__(
        self,
        endpoint: IStreamClientEndpoint,
        options: Any,
        refused: Callable[[], None] | None,
    ) -> None:
        self._endpoint = endpoint
        self._options = options
        self._refused = refused

    def connect(
        self,
        protocolFactory: IProtocolFactory,  # noqa: N803 # Twisted's name
    ) -> Deferred[Any]:
        factory = _Trial(protocolFactory, self._refused)
        secure = TLSMemoryBIOFactory(self._options, True, factory)
        secure.protocol = _Encrypting
        secure.noisy = False
        connecting: Deferred[Any] = self._endpoint.connect(secure)
        return connecting.addCallback(lambda tls: tls.wrappedProtocol.wrappedProtocol)


class _Encrypting(BufferingTLSTransport):
    """Closes the socket when the other side ends TLS, even while writes are paused.

    Twisted would resume the producer instead, drop all that it writes, and never tell
    it of the end.
    """

    @override
    def dataReceived(self, data: bytes) -> None:
        super().dataReceived(data)
        stream: Any = self.transport
        if stream.disconnecting:
            stream.unregisterProducer()


class _Trial(WrappingFactory):
    noisy = False

    def __init__(
        self, factory: IProtocolFactory, refused: Callable[[], None] | None
    ) -> None:
        super().__init__(factory)
        self.refused = refused

    @override
    def buildProtocol(self, addr: Any) -> Any:
        protocol = self.wrappedFactory.buildProtocol(addr)
        assert protocol is not None, "who dials wants the connection"
        return _Connection(cast(Any, self), protocol)


@implementer(IHandshakeListener)
class _Connection(ProtocolWrapper):
    """Knows whether the other side has taken TLS."""

    factory: Any
    _taken = False

    def handshakeCompleted(self) -> None:  # noqa: N802 # Twisted's name
        self._taken = True

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        error = None if reason is None else reason.value
        falls_back = not self._taken and self.factory.refused is not None
        if falls_back:
            self.factory.refused()
        why = describe_failure(error)
        # While TLS is only offered, a peer without it is normal. A bad certificate is
        # not: it will keep the peer out once TLS is required.
        if why and (not falls_back or isinstance(error, CertificateRejected)):
            reason = Failure(HelloRefused(f"TLS: {why}"))
        super().connectionLost(reason)


if TYPE_CHECKING:
    _edge: type[Edge] = Credentials
    _network: type[Network] = SecureNetwork
