"""``host:port`` addresses, and the sort order that picks the preferred leader.

See guarantee L2.

Addresses are compared as strings, not as numbers. These results are intended:

- ``"h:10000" < "h:9000"``: ports compare as text.
- ``"10.0.0.10:1" < "10.0.0.9:1"``: so do IP addresses.
- ``"127.0.0.1:1" < "[::1]:1" < "localhost:1"``: digits, then brackets, then letters.

To give each address one spelling, hosts must be lower case and ports must have no
leading zeros.
"""

import ipaddress
import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Final

PORT_MAX: Final = 65_535

_HOSTS_CACHED_MAX: Final = 1024
"""The rate limits classify a client's address at every request, and parsing is slow."""

parse_ip: Final = lru_cache(_HOSTS_CACHED_MAX)(ipaddress.ip_address)
"""Parses an IP address once for all the checks that a new client passes."""

_HOST_NAME: Final = re.compile(
    r"(?=.{1,253}$)[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?"
    r"(\.[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?)*"
)
_PORT: Final = re.compile(r"[1-9][0-9]{0,4}")
_LOOKS_LIKE_IPV4: Final = re.compile(r"[0-9.]+")


def split(address: str) -> tuple[str, int]:
    """Split ``host:port`` into a host without brackets and a port.

    :raises ValueError: if the address is invalid.
    """
    host, colon, port = address.rpartition(":")
    if not colon:
        raise ValueError(f"{address!r} has no port: an address is host:port")
    if not _PORT.fullmatch(port) or int(port) > PORT_MAX:
        raise ValueError(
            f"the port of {address!r} is not a number from 1 to {PORT_MAX}"
            " without leading zeros"
        )
    return _bare_host(address, host), int(port)


def _bare_host(address: str, host: str) -> str:
    """Validate the host of ``address``, and strip the brackets of an IPv6 host."""
    if host.startswith("[") and host.endswith("]"):
        bare = host[1:-1]
        try:
            number = ipaddress.IPv6Address(bare)
        except ValueError:
            raise ValueError(
                f"{bare!r} in {address!r} is not an IPv6 address"
            ) from None
        if number.is_unspecified:
            raise ValueError(f"{address!r} is a wildcard, not a specific address")
        return bare
    if ":" in host:
        raise ValueError(
            f"{address!r} has too many colons: put an IPv6 host in brackets"
        )
    if not _HOST_NAME.fullmatch(host):
        raise ValueError(
            f"{host!r} in {address!r} is not a lower-case host name or an IP address"
        )
    if _LOOKS_LIKE_IPV4.fullmatch(host):
        try:
            number4 = ipaddress.IPv4Address(host)
        except ValueError:
            raise ValueError(
                f"{host!r} in {address!r} is not an IPv4 address"
            ) from None
        if number4.is_unspecified:
            raise ValueError(f"{address!r} is a wildcard, not a specific address")
    return host


def join(host: str, port: int) -> str:
    """Format a host and a port as an address, bracketing an IPv6 host."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def lexical(addresses: Iterable[str]) -> list[str]:
    """Sort addresses as strings. The first is the preferred leader."""
    return sorted(addresses)


def normalise_address(host: str, port: int) -> tuple[str, int]:
    """Normalise a host and port, so that two spellings of one address are equal.

    ``localhost`` becomes ``127.0.0.1``. Other names are not resolved.
    """
    if host == "localhost":
        return "127.0.0.1", port
    try:
        return str(ipaddress.ip_address(host)), port
    except ValueError:
        return host.lower(), port


@lru_cache(_HOSTS_CACHED_MAX)
def client_network(host: str) -> str:
    """Return the address by which a client is rate-limited: IPv4, or an IPv6 /64."""
    try:
        address = parse_ip(host)
    except ValueError:
        return host
    if isinstance(address, ipaddress.IPv4Address) or address.is_loopback:
        return host
    if address.ipv4_mapped is not None:
        return str(address.ipv4_mapped)
    return str(ipaddress.IPv6Network((int(address), 64), strict=False))


@lru_cache(_HOSTS_CACHED_MAX)
def is_loopback(host: str) -> bool:
    """Return whether only this machine can reach ``host`` (without brackets).

    Any name other than ``localhost`` counts as reachable from other machines.
    """
    if host == "localhost":
        return True
    try:
        return parse_ip(host).is_loopback
    except ValueError:
        return False
