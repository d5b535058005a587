"""TLS between the cluster's processes: a certificate says which replica each is.

A replica's port takes connections with and without it, told apart by their first byte,
so that a cluster goes over from one to the other process by process.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from cryptography.hazmat.primitives.serialization import load_pem_private_key
from cryptography.x509 import load_pem_x509_certificate
from OpenSSL.crypto import Error as CryptoError
from OpenSSL.SSL import Error as TlsError
from service_identity import VerificationError
from twisted.internet.interfaces import IHandshakeListener, IStreamClientEndpoint
from twisted.internet.ssl import (
    Certificate,
    CertificateOptions,
    TLSVersion,
    optionsForClientTLS,
    trustRootFromCertificates,
)
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.protocols.tls import BufferingTLSTransport, TLSMemoryBIOFactory
from twisted.python.failure import Failure
from typing_extensions import override
from zope.interface import implementer

from cartnet.limits import TLS_TRIED_AGAIN_SECONDS
from cartnet.wire.hello import HelloRefused

if TYPE_CHECKING:
    from collections.abc import Callable
    from datetime import datetime
    from pathlib import Path

    from twisted.internet.defer import Deferred
    from twisted.internet.interfaces import (
        IProtocolFactory,
        IReactorTime,
        IStreamServerEndpoint,
    )

    from cartnet.seams import Edge, Network
    from cartnet.topology.book import Book
    from cartnet.topology.configuration import Tls


class Credentials:
    """What one name proves itself by; files that were renewed are read anew.

    :ivar required: whether other machines are spoken to by TLS alone.

    :param name: of a replica, or of a process that has none.
    :raises OSError: a file cannot be read.
    :raises ValueError: one is of no use, or others may read the key.
    """

    def __init__(self, tls: Tls, name: str) -> None:
        self.required = tls.mode == "required"
        paths = (tls.certificate, tls.key, tls.authority)
        self._paths = [type(path)(str(path).format(replica=name)) for path in paths]
        self._read_at: list[int] = []
        self._own: dict[str, Any] = {}
        _refuse_open(self._paths[1])
        self.load()

    def load(self) -> None:
        """Read the files, unless they are as they were.

        :raises OSError: one cannot be read.
        :raises ValueError: one is no certificate, or no key without a password, or
            these two do not belong together.
        """
        times = [path.stat().st_mtime_ns for path in self._paths]
        if times == self._read_at:
            return
        certificate, key, authority = (path.read_bytes() for path in self._paths)
        own = load_pem_x509_certificate(certificate)
        private = load_pem_private_key(key, None)
        if private.public_key() != own.public_key():
            raise ValueError(f"{self._paths[1]} is not the key of {self._paths[0]}")
        self._authority = Certificate.loadPEM(authority)
        self._own = {"certificate": own, "privateKey": private}
        self._read_at = times

    def _renew(self) -> None:
        """Read files that are new, or go on with the old ones: the new may come yet.

        Each day's look says what is wrong with them (:mod:`cartnet.transport.expiry`).
        """
        with suppress(OSError, ValueError, TypeError, CryptoError):
            self.load()

    @property
    def ends_at(self) -> datetime:
        """When nobody believes the certificate any more."""
        ends_at: datetime = self._own["certificate"].not_valid_after_utc
        return ends_at

    def of_dialler(self, name: str) -> Any:
        """What it takes to dial ``name``, which has to be in the certificate there."""
        self._renew()
        trusted = trustRootFromCertificates([self._authority])
        return optionsForClientTLS(name, trusted, extraCertificateOptions=self._own)

    def of_port(self) -> Any:
        """What it takes to be dialled: shoppers have no certificate to show."""
        self._renew()
        return CertificateOptions(
            **self._own,
            verify=True,
            requireCertificate=False,
            caCerts=[self._authority.original],
            raiseMinimumTo=TLSVersion.TLSv1_2,
        )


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
        if not self._taken and self.factory.refused is not None:
            self.factory.refused()
        elif reason is not None and reason.check(TlsError, VerificationError):
            reason = Failure(HelloRefused(f"TLS: {_why(reason.value)}"))
        super().connectionLost(reason)


def _why(error: BaseException | None) -> str:
    """Say in OpenSSL's words what is wrong with a certificate, ours or the other's."""
    if isinstance(error, VerificationError):
        return "its certificate is for another name"
    reasons = error.args[0] if error is not None and error.args else ()
    return str(reasons[0][-1]) if reasons else "it has ended"


if TYPE_CHECKING:
    _edge: type[Edge] = Credentials
    _network: type[Network] = SecureNetwork
