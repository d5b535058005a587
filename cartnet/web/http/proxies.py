"""``[console] proxies``: who may say for whom they ask."""

from __future__ import annotations

from ipaddress import ip_address, ip_network
from typing import TYPE_CHECKING, Any

from twisted.internet.address import IPv4Address, IPv6Address

if TYPE_CHECKING:
    from collections.abc import Iterable

    from twisted.internet.interfaces import IAddress
    from twisted.web.http_headers import Headers


class Proxies:
    """Reads ``X-Forwarded-*`` of those who are trusted; whatever others say is air.

    :param networks: addresses, or networks such as ``10.0.0.0/8``.
    """

    def __init__(self, networks: Iterable[str] = ()) -> None:
        self._networks = tuple(ip_network(each) for each in networks)

    def asker(self, peer: IAddress, headers: Headers) -> IAddress:
        """Return the address that a request comes from, behind all trusted proxies."""
        nearest = getattr(peer, "host", "")
        if not self.trust(nearest):
            return peer
        said = headers.getRawHeaders("X-Forwarded-For") or []
        for each in reversed(",".join(said).split(",")):
            try:
                nearest = str(ip_address(each.strip()))
            except ValueError:
                break  # Nobody knows who that is: the last one who is known answers.
            if not self.trust(nearest):
                break
        kind: Any = IPv6Address if ":" in nearest else IPv4Address
        address: IAddress = kind("TCP", nearest, 0)
        return address

    def is_secure(self, peer: IAddress, headers: Headers) -> bool:
        """Whether a trusted proxy was asked by HTTPS."""
        if not self.trust(getattr(peer, "host", "")):
            return False
        said = headers.getRawHeaders("X-Forwarded-Proto") or [""]
        return said[-1].rpartition(",")[2].strip().lower() == "https"

    def trust(self, host: str) -> bool:
        """Whether this one is one of them."""
        if not self._networks:
            return False
        try:
            address = ip_address(host)
        except ValueError:
            return False
        # So IPv4 looks where a port listens for both.
        address = getattr(address, "ipv4_mapped", None) or address
        return any(address in network for network in self._networks)
