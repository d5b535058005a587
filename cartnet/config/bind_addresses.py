"""The ``[cluster] listen`` setting, for replicas in containers or behind NAT."""

from dataclasses import dataclass
from ipaddress import ip_address
from typing import override

from cartnet.config.sections import Section
from cartnet.replication.cluster.address import split


@dataclass(frozen=True)
class Binding:
    """Maps the replicas' advertised addresses to the addresses that they bind.

    :ivar interface: a local IP address, or the wildcard address.
    :ivar ports: ``(advertised, local)`` pairs, for each port that is advertised under
        one number and bound under another.
    """

    interface: str
    ports: tuple[tuple[int, int], ...] = ()

    def bind_address(self, address: str) -> tuple[str, int]:
        """Return the host and port to bind for the advertised ``address``."""
        port = split(address)[1]
        return self.interface, dict(self.ports).get(port, port)

    @override
    def __str__(self) -> str:
        return " ".join([self.interface, *(f"{a}:{b}" for a, b in self.ports)])


def parse_binding(section: Section, key: str) -> Binding:
    """Parse ``[cluster] listen``: an IP address, then optional port mappings.

    Each mapping is ``OUTER:INNER``: an advertised port and the local port to bind.

    :raises cartnet.config.sections.ConfigurationError: if the value is invalid.
    """
    try:
        interface, *words = section.lines(key).split()
        pairs = [word.split(":") for word in words]
        ports = tuple((_port(outer), _port(inner)) for outer, inner in pairs)
        return Binding(str(ip_address(interface.strip("[]"))), ports)
    except ValueError:
        section.reject(
            key,
            "expected an IP address, then OUTER:INNER for each advertised port that is"
            " forwarded to another local port, such as 0.0.0.0 18005:8005",
        )


def _port(text: str) -> int:
    return split(f"localhost:{text}")[1]
