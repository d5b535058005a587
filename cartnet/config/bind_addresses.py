"""``[cluster] listen``: where replicas listen, if not where others find them."""

from __future__ import annotations

from dataclasses import dataclass
from ipaddress import ip_address
from typing import TYPE_CHECKING

from typing_extensions import override

from cartnet.replication.cluster.address import split

if TYPE_CHECKING:
    from cartnet.config.sections import Section


@dataclass(frozen=True)
class Binding:
    """What a container or NAT passes replicas' addresses on to.

    :ivar interface: an IP address of this machine, or that which stands for all.
    :ivar ports: for those of replicas' addresses the ones here, where they differ.
    """

    interface: str
    ports: tuple[tuple[int, int], ...] = ()

    def of(self, address: str) -> tuple[str, int]:
        """Return where the replica listens that others find at ``address``."""
        port = split(address)[1]
        return self.interface, dict(self.ports).get(port, port)

    @override
    def __str__(self) -> str:
        return " ".join([self.interface, *(f"{a}:{b}" for a, b in self.ports)])


def binding_of(cluster: Section) -> Binding | None:
    """Read the key, if it is there.

    :raises cartnet.config.sections.ConfigurationError: its value is of no use.
    """
    if not cluster.has("listen"):
        return None
    try:
        interface, *words = cluster.lines("listen").split()
        pairs = [word.split(":") for word in words]
        ports = tuple((_port(outer), _port(inner)) for outer, inner in pairs)
        return Binding(str(ip_address(interface.strip("[]"))), ports)
    except ValueError:
        cluster.refuse(
            "listen",
            "expected an IP address, then OUTER:INNER for each port that differs, such"
            " as 0.0.0.0 18005:8005",
        )


def _port(text: str) -> int:
    return split(f"localhost:{text}")[1]
