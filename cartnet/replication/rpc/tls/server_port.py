"""An ``ssl:`` port: sends the whole chain, reloads renewed files, logs failures."""

from collections.abc import Callable
from functools import partial
from typing import Any, override

from twisted.internet.defer import Deferred
from twisted.internet.endpoints import serverFromString
from twisted.internet.interfaces import IProtocol, IProtocolFactory
from twisted.internet.protocol import connectionDone
from twisted.logger import Logger
from twisted.protocols.policies import WrappingFactory
from twisted.protocols.tls import BufferingTLSTransport, TLSMemoryBIOFactory
from twisted.python.failure import Failure

from cartnet.base.logs.rate_limit import LogRateLimit
from cartnet.replication.cluster.endpoint_strings import tls_files
from cartnet.replication.rpc.tls.negotiation import (
    describe_failure,
    negotiate_leniently,
)
from cartnet.replication.rpc.tls.pem import contents, read_certificates


class ReloadingTlsFactory(WrappingFactory):
    """Listens with TLS, and reloads the certificate when its files change.

    It poses as the reactor of an ``ssl:`` endpoint, to capture the TLS options that
    Twisted builds from the files.

    :param name: the port's name in the log.
    """

    noisy = False
    _logger = Logger(namespace="cartnet.process")

    def __init__(
        self, reactor: Any, text: str, factory: IProtocolFactory, name: str
    ) -> None:
        super().__init__(factory)
        self._reactor = reactor
        self._text = text
        self._name = name
        self._files = tls_files(text)
        self._contents = contents(self._files)
        self._port: Any = None
        self._rate_limit = LogRateLimit(self._logger, reactor)

    def listenSSL(  # noqa: N802 # Twisted's name
        self,
        port: int,
        factory: IProtocolFactory,
        contextFactory: Any,  # noqa: N803 # Twisted's name
        **options: Any,
    ) -> Any:
        """Use these TLS options from now on. Only the first call binds the port."""
        # Twisted reads only the first certificate of certKey.
        certificates = read_certificates(self._files.certificate)
        certificates += read_certificates(self._files.chain)
        contextFactory.extraCertChain = list(dict.fromkeys(certificates))[1:]
        # This raises if the key does not belong to the certificate.
        negotiate_leniently(contextFactory.getContext())
        self._secure = TLSMemoryBIOFactory(contextFactory, False, factory)
        self._port = self._port or self._reactor.listenTCP(port, self, **options)
        return self._port

    @override
    def buildProtocol(self, addr: Any) -> Any:
        if (current := contents(self._files)) != self._contents:
            self._contents = current
            Deferred.fromCoroutine(self._renew())
        protocol = self.wrappedFactory.buildProtocol(addr)
        if protocol is None:
            return None
        return _ReportingTlsTransport(
            self._secure, protocol, partial(self._log_failure, addr.host)
        )

    async def _renew(self) -> None:
        try:
            await serverFromString(self, self._text).listen(self.wrappedFactory)
        except Exception as error:
            self._logger.warn(
                "could not reload the certificate of {text}, so the old one "
                "stays in use: {error}",
                text=self._text,
                error=error,
            )

    def _log_failure(self, host: str, reason: str) -> None:
        if self._rate_limit.allow():
            self._logger.warn(
                "TLS with {host} failed on the {name} port: {reason}",
                host=host,
                name=self._name,
                reason=reason,
            )


class _ReportingTlsTransport(BufferingTLSTransport):
    """A server's TLS connection that reports why it failed.

    A client that just disconnects, like a load balancer's probe, is not reported.
    """

    def __init__(
        self,
        factory: TLSMemoryBIOFactory,
        protocol: IProtocol,
        on_failure: Callable[[str], None],
    ) -> None:
        super().__init__(factory, protocol)
        self._on_failure = on_failure

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        # Twisted keeps the TLS error here; ``reason`` only says that TCP has closed.
        error = None if self._reason is None else self._reason.value
        if (description := describe_failure(error)) is not None:
            self._on_failure(description)
        super().connectionLost(reason)
