"""Identifies the remote side of a connection by its TLS certificate."""

import re
from typing import Any, Final

lazy from cryptography.x509 import DNSName, SubjectAlternativeName
lazy from OpenSSL.crypto import X509

TLS_FIRST_BYTE: Final = 0x16
"""The first byte of a TLS connection (RFC 8446, 5.1). No JSON line starts with it."""


def peer_dns_names(transport: Any) -> frozenset[str] | None:
    """Return the DNS names in the peer's certificate, or None without TLS."""
    certificate = getattr(transport, "getPeerCertificate", None)
    if certificate is None:
        return None
    presented = certificate()
    return frozenset() if presented is None else dns_names(presented)


def dns_names(certificate: X509) -> frozenset[str]:
    """Return the DNS names in a certificate's subjectAltName, in lower case."""
    return frozenset(
        name.lower()
        for extension in certificate.to_cryptography().extensions
        if isinstance(extension.value, SubjectAlternativeName)
        for name in extension.value.get_values_for_type(DNSName)
    )


def is_replica_name(name: str) -> bool:
    """Return whether a name has the form of a replica's name.

    A replica must present its own certificate. Consoles and tools may present any
    certificate that their host has.
    """
    return re.fullmatch(r"(lb|it|s[0-9]+r)[0-9]+", name) is not None
