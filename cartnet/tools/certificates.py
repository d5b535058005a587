"""``cartnet certs``: creates a certificate authority and TLS certificates."""

import os
import re
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import BALANCERS, INVENTORY, SHARD_NAME
from cartnet.replication.rpc.tls.pem import read_certificates

AUTHORITY: Final = "authority"
AUTHORITY_DAYS: Final = 10 * 365

NAMES_FILE: Final = "names.txt"
"""The file that lists the replicas for which a folder has held certificates.

On a machine that has the configuration file but no databases, it is the only record of
shards that were added later.
"""

_REPLICA_NAME: Final = re.compile(
    rf"({BALANCERS}|{INVENTORY}|{SHARD_NAME.pattern}r)[0-9]+"
)


def create_missing(
    folder: Path, cluster: str, names: Iterable[str], days: int, *, renew: bool = False
) -> list[str]:
    """Create the authority and a certificate for each name, unless they exist.

    Replicas that have or had a certificate in the folder are added to ``names``.

    :param days: the validity of new certificates. The authority is valid for ten years.
    :param renew: whether to replace the existing certificates, except the authority.
    :returns: the names of the certificates that were created.
    :raises ToolError: if a file cannot be read or written, or a key is invalid.
    """
    try:
        folder.mkdir(parents=True, exist_ok=True)
        return _make(folder, cluster, _remember(folder, names), days, renew=renew)
    except (OSError, ValueError) as error:
        raise ToolError(f"{folder}: {error}") from None


def _remember(folder: Path, names: Iterable[str]) -> list[str]:
    """Return ``names`` plus the replicas that have had a certificate in the folder.

    Also record all these replicas in the folder's ``NAMES_FILE``.
    """
    file = folder / NAMES_FILE
    listed = file.read_text("utf-8").split() if file.exists() else []
    found = {*listed, *(path.stem for path in folder.glob("*.pem"))}
    known = dict.fromkeys((*names, *sorted(filter(_REPLICA_NAME.fullmatch, found))))
    replicas = sorted(filter(_REPLICA_NAME.fullmatch, known))
    if replicas != listed:
        _write(file, "".join(f"{name}\n" for name in replicas).encode())
    return list(known)


def _make(
    folder: Path, cluster: str, names: Iterable[str], days: int, *, renew: bool
) -> list[str]:
    created = []
    if not (folder / f"{AUTHORITY}.pem").exists():
        key = _new_key(folder, AUTHORITY)
        name = x509.Name(
            [x509.NameAttribute(NameOID.COMMON_NAME, f"cartnet {cluster}")]
        )
        public_key = key.public_key()
        builder = _certificate(name, public_key, name, public_key, AUTHORITY_DAYS)
        builder = builder.add_extension(
            x509.BasicConstraints(True, 0), critical=True
        ).add_extension(_SIGNS_CERTIFICATES, critical=True)
        _write(folder / f"{AUTHORITY}.pem", _pem(builder.sign(key, hashes.SHA256())))
        created.append(AUTHORITY)
    for common_name in names:
        if not renew and (folder / f"{common_name}.pem").exists():
            continue
        authority, signing_key = _load_authority(folder)
        key = _new_key(folder, common_name)
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])
        builder = _certificate(
            name, key.public_key(), authority.subject, signing_key.public_key(), days
        )
        builder = builder.add_extension(
            x509.SubjectAlternativeName([x509.DNSName(common_name)]), critical=False
        ).add_extension(
            x509.ExtendedKeyUsage(
                [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
            ),
            critical=False,
        )
        _write(
            folder / f"{common_name}.pem",
            _pem(builder.sign(signing_key, hashes.SHA256())),
        )
        created.append(common_name)
    return created


def _load_authority(
    folder: Path,
) -> tuple[x509.Certificate, ec.EllipticCurvePrivateKey]:
    """Return the authority's certificate and private key from the folder.

    :raises ValueError: if the key does not match, or the authority has expired.
    """
    key = serialization.load_pem_private_key(
        (folder / f"{AUTHORITY}-key.pem").read_bytes(), None
    )
    if not isinstance(key, ec.EllipticCurvePrivateKey):
        raise ValueError(
            f"{AUTHORITY}-key.pem is not an elliptic curve key, as made by cartnet "
            "certs"
        )
    # The file holds two certificates while the authority is being rotated.
    for authority in read_certificates(folder / f"{AUTHORITY}.pem"):
        if authority.public_key() == key.public_key():
            break
    else:
        raise ValueError(f"{AUTHORITY}-key.pem is not the key of {AUTHORITY}.pem")
    if authority.not_valid_after_utc < datetime.now(UTC):
        raise ValueError(
            f"the authority expired on {authority.not_valid_after_utc.date()}; make a"
            " new one by running this command with a new folder"
        )
    return authority, key


_SIGNS_CERTIFICATES: Final = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


def _certificate(
    name: x509.Name,
    key: ec.EllipticCurvePublicKey,
    issuer: x509.Name,
    issuer_key: ec.EllipticCurvePublicKey,
    days: int,
) -> x509.CertificateBuilder:
    """Return a certificate builder with the extensions that strict TLS clients need.

    Python's own client is strict.
    """
    now = datetime.now(UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(issuer)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        # Allow for clock skew.
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(days=days))
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key),
            critical=False,
        )
    )


def _new_key(folder: Path, name: str) -> ec.EllipticCurvePrivateKey:
    key = ec.generate_private_key(ec.SECP256R1())
    text = key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    )
    _write(folder / f"{name}-key.pem", text, mode=0o600)
    return key


def _pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _write(path: Path, text: bytes, mode: int = 0o644) -> None:
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    with os.fdopen(descriptor, "wb") as file:
        file.write(text)
