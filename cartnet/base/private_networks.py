"""Keeps HTTP requests away from this machine and from private networks.

Outsiders choose the URLs of an app's webhooks, and of a product list's pictures. A URL
on a private network could reach an internal service, or leak an internal file. The
check is made on the IP address of each connection, so neither a redirect nor a name
that resolves differently the second time gets past it.
"""

from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Any, Final

from twisted.internet.interfaces import (
    IReactorPluggableNameResolver,
    IReactorTime,
)
from twisted.python.components import proxyForInterface
from zope.interface import implementer

_NAT64: Final = ip_network("64:ff9b::/96")
_GLOBAL_UNICAST: Final = ip_network("2000::/3")

_ALSO_PRIVATE: Final = (
    # Python treats two addresses of this network as public.
    ip_network("192.0.0.0/24"),
    ip_network("168.63.129.16/32"),  # On Azure, this is the virtual machine's host.
)


class PrivateAddress(Exception):
    """A connection to a non-public IP address was blocked. The argument is that IP."""


def is_public(host: str) -> bool:
    """Return whether a text is the IP address of a host on the public internet."""
    try:
        address = ip_address(host)
    except ValueError:
        return False
    if isinstance(address, IPv6Address):
        embedded = _embedded_ipv4(address)
        if embedded is None:
            return address in _GLOBAL_UNICAST and address.is_global
        address = embedded
    is_listed = any(address in network for network in _ALSO_PRIVATE)
    return address.is_global and not address.is_multicast and not is_listed


def _embedded_ipv4(address: IPv6Address) -> IPv4Address | None:
    """Return the IPv4 address to which an IPv6 address is translated or tunnelled."""
    if address in _NAT64:
        return IPv4Address(address.packed[-4:])
    return address.ipv4_mapped or address.sixtofour


@implementer(IReactorPluggableNameResolver)
class PublicOnlyReactor(proxyForInterface(IReactorTime, "_reactor")):  # type: ignore[misc]
    """A reactor for an HTTP client, which connects only to public hosts."""

    @property
    def nameResolver(self) -> Any:  # noqa: N802 (Twisted's name)
        return self._reactor.nameResolver

    def installNameResolver(self, resolver: Any) -> Any:  # noqa: N802 (Twisted's name)
        return self._reactor.installNameResolver(resolver)

    def connectTCP(self, host: str, *args: Any, **options: Any) -> Any:  # noqa: N802
        """Connect to an IP address, or raise :class:`PrivateAddress`."""
        if not is_public(host):
            raise PrivateAddress(host)
        return self._reactor.connectTCP(host, *args, **options)
