"""The settings for TLS between the processes of a cluster."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal


@dataclass(frozen=True)
class TlsSettings:
    """The PEM files for TLS between the cluster's processes.

    ``{replica}`` in a path is replaced with the replica's name.

    :ivar mode: ``offered`` makes TLS optional; ``required`` enforces it for connections
        from other machines.
    """

    mode: Literal["offered", "required"]
    certificate: Path
    key: Path
    authority: Path
