"""Trusted reverse proxies, as configured by ``[console] proxies``."""

from collections.abc import Iterable
from functools import lru_cache
from ipaddress import ip_network
from typing import Any, Final

from twisted.internet.address import IPv4Address, IPv6Address
from twisted.internet.interfaces import IAddress
from twisted.web.http_headers import Headers

from cartnet.replication.cluster.address import parse_ip

_ADDRESSES_CACHED_MAX: Final = 4_096
"""The most parsed IP addresses to cache. Parsing is slow, and each visitor sends many
requests.
"""


class TrustedProxies:
    """Reads ``X-Forwarded-*`` headers from trusted proxies and ignores all others.

    :param networks: the proxies' addresses, or networks such as ``10.0.0.0/8``.
    """

    def __init__(self, networks: Iterable[str] = ()) -> None:
        self._networks = tuple(ip_network(each) for each in networks)
        self._is_in_networks = lru_cache(_ADDRESSES_CACHED_MAX)(self._search_networks)

    def client_address(self, peer: IAddress, headers: Headers) -> IAddress:
        """Return the last forwarding address that is not a trusted proxy."""
        nearest = getattr(peer, "host", "")
        if not self.is_trusted(nearest):
            return peer
        values = headers.getRawHeaders("X-Forwarded-For") or []
        for each in reversed(",".join(values).split(",")):
            try:
                nearest = _normalise(each)
            except ValueError:
                break  # Invalid entry: use the last valid address.
            if not self.is_trusted(nearest):
                break
        kind: Any = IPv6Address if ":" in nearest else IPv4Address
        address: IAddress = kind("TCP", nearest, 0)
        return address

    def is_secure(self, peer: IAddress, headers: Headers) -> bool:
        """Return whether a trusted proxy reports that the client used HTTPS."""
        if not self.is_trusted(getattr(peer, "host", "")):
            return False
        values = headers.getRawHeaders("X-Forwarded-Proto") or [""]
        return values[-1].rpartition(",")[2].strip().lower() == "https"

    def is_trusted(self, host: str) -> bool:
        return bool(self._networks) and self._is_in_networks(host)

    def _search_networks(self, host: str) -> bool:
        try:
            address = parse_ip(host)
        except ValueError:
            return False
        # A dual-stack socket reports IPv4 peers as IPv4-mapped IPv6 addresses.
        address = getattr(address, "ipv4_mapped", None) or address
        return any(address in network for network in self._networks)


@lru_cache(_ADDRESSES_CACHED_MAX)
def _normalise(text: str) -> str:
    """Return an IP address in its standard form, or raise ``ValueError``."""
    return str(parse_ip(text.strip()))
