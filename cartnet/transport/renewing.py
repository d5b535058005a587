"""An ``ssl:`` port that takes renewed files from its next connection on."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred
from twisted.internet.endpoints import serverFromString
from twisted.logger import Logger
from twisted.protocols.policies import WrappingFactory
from twisted.protocols.tls import TLSMemoryBIOFactory
from typing_extensions import override

from cartnet.topology.listening import tls_files

if TYPE_CHECKING:
    from twisted.internet.interfaces import IProtocolFactory


class Renewing(WrappingFactory):
    """Stands in for the reactor of an endpoint, which is made anew of new files."""

    noisy = False
    _logger = Logger(namespace="cartnet.process")

    def __init__(self, reactor: Any, text: str, factory: IProtocolFactory) -> None:
        super().__init__(factory)
        self._reactor = reactor
        self._text = text
        self._files = tls_files(text)
        self._read_at = self._changed_at()
        self._port: Any = None

    def listenSSL(  # noqa: N802 # Twisted's name
        self,
        port: int,
        factory: IProtocolFactory,
        contextFactory: Any,  # noqa: N803 # Twisted's name
        **where: Any,
    ) -> Any:
        """Go on with these options; the port is taken once."""
        contextFactory.getContext()  # It raises where the key is another's.
        self._secure = TLSMemoryBIOFactory(contextFactory, False, factory)
        self._port = self._port or self._reactor.listenTCP(port, self, **where)
        return self._port

    @override
    def buildProtocol(self, addr: Any) -> Any:
        if (changed_at := self._changed_at()) != self._read_at:
            self._read_at = changed_at
            Deferred.fromCoroutine(self._renew())
        protocol = self.wrappedFactory.buildProtocol(addr)
        return protocol and self._secure.protocol(self._secure, protocol)

    async def _renew(self) -> None:
        try:
            await serverFromString(self, self._text).listen(self.wrappedFactory)
        except Exception as error:
            self._logger.warn(
                "{text} goes on with its former certificate: {error}",
                text=self._text,
                error=error,
            )

    def _changed_at(self) -> list[int]:
        times = []
        for file in self._files:
            with suppress(OSError):
                times.append(os.stat(file).st_mtime_ns)
        return times
