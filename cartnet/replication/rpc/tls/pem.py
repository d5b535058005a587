"""Reads certificates from PEM files, which may hold a chain or several authorities."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

lazy from cryptography.x509 import Certificate, load_pem_x509_certificates

from cartnet.replication.cluster.tls_settings import TlsSettings


def for_replica(tls: TlsSettings, name: str) -> TlsSettings:
    """Return the cluster's TLS settings with ``{replica}`` filled in."""
    certificate, key, authority = (
        Path(str(path).replace("{replica}", name))
        for path in (tls.certificate, tls.key, tls.authority)
    )
    return replace(tls, certificate=certificate, key=key, authority=authority)


def contents(paths: Iterable[Path]) -> list[bytes | None]:
    """Return the files' bytes, to detect a renewal. An unreadable file gives None.

    Modification times would miss a change of permissions, and a quick second write.
    """
    found: list[bytes | None] = []
    for path in paths:
        try:
            found.append(path.read_bytes())
        except OSError:
            found.append(None)
    return found


def read_certificates(path: Path) -> list[Certificate]:
    """Return every certificate in a file, in order. Keys and comments are skipped.

    :raises OSError: the file cannot be read.
    :raises ValueError: the file has no certificate, or a malformed one.
    """
    try:
        return load_pem_x509_certificates(path.read_bytes())
    except ValueError:
        raise ValueError(f"{path} does not contain valid PEM certificates") from None
