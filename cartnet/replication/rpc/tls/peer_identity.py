"""Who is at the other end of a connection, by its certificate."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from OpenSSL.crypto import X509

TLS_FIRST_BYTE: Final = 0x16
"""What a connection with TLS begins with (RFC 8446, 5.1), and no line of ours."""


def names_in(transport: Any) -> frozenset[str] | None:
    """Return whom the certificate there is for; None where there is no TLS."""
    certificate = getattr(transport, "getPeerCertificate", None)
    if certificate is None:
        return None
    shown = certificate()
    return frozenset() if shown is None else dns_names(shown)


def dns_names(certificate: X509) -> frozenset[str]:
    """Return the DNS names in a certificate's subjectAltName, in lower case."""
    # Imported here because it is slow to import, and most clusters have no TLS.
    from cryptography.x509 import DNSName, SubjectAlternativeName

    return frozenset(
        name.lower()
        for extension in certificate.to_cryptography().extensions
        if isinstance(extension.value, SubjectAlternativeName)
        for name in extension.value.get_values_for_type(DNSName)
    )


def is_replicas(name: str) -> bool:
    """Whether a name is a replica's; consoles and tools show any of their host's."""
    return re.fullmatch(r"(lb|it|s[0-9]+r)[0-9]+", name) is not None
