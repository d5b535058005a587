"""Who is at the other end of a connection, by its certificate."""

from __future__ import annotations

import re
from typing import Any, Final

TLS_FIRST_BYTE: Final = 0x16
"""What a connection with TLS begins with (RFC 8446, 5.1), and no line of ours."""


def names_in(transport: Any) -> frozenset[str] | None:
    """Return whom the certificate there is for; None where there is no TLS."""
    certificate = getattr(transport, "getPeerCertificate", None)
    if certificate is None:
        return None
    # Here, since it takes a moment to import, and most clusters have no TLS.
    from service_identity.hazmat import DNSPattern
    from service_identity.pyopenssl import extract_patterns

    shown = certificate()
    patterns = () if shown is None else extract_patterns(shown)
    return frozenset(
        each.pattern.decode() for each in patterns if isinstance(each, DNSPattern)
    )


def is_replicas(name: str) -> bool:
    """Whether a name is a replica's; consoles and tools show any of their host's."""
    return re.fullmatch(r"(lb|it|s[0-9]+r)[0-9]+", name) is not None
