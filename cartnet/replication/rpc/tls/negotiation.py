"""The TLS handshake: protocol negotiation, verification and error messages."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any, Final

from OpenSSL import SSL
from OpenSSL.crypto import X509, X509StoreFlags
from twisted.internet.interfaces import IProtocolNegotiationFactory

from cartnet.base.escapes import one_line
from cartnet.replication.rpc.tls.peer_identity import dns_names

_CODES: Final = SSL.X509VerificationCodes
_UNKNOWN_ISSUER: Final = (
    "is not from an authority in tls_authority, or lacks an intermediate certificate"
)
_FAULTS: Final = {
    _CODES.ERR_CERT_HAS_EXPIRED: "has expired",
    _CODES.ERR_CERT_NOT_YET_VALID: "is not valid yet; check the clocks",
    _CODES.ERR_CERT_SIGNATURE_FAILURE: _UNKNOWN_ISSUER,
    _CODES.ERR_DEPTH_ZERO_SELF_SIGNED_CERT: _UNKNOWN_ISSUER,
    _CODES.ERR_SELF_SIGNED_CERT_IN_CHAIN: _UNKNOWN_ISSUER,
    _CODES.ERR_UNABLE_TO_GET_ISSUER_CERT: _UNKNOWN_ISSUER,
    _CODES.ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY: _UNKNOWN_ISSUER,
    _CODES.ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE: _UNKNOWN_ISSUER,
    _CODES.ERR_INVALID_PURPOSE: "must allow both serverAuth and clientAuth",
}
"""Explanations of the verification errors that operators are likely to meet."""

_HINTS: Final = {
    "http request": "the client sent plain HTTP, but this port needs TLS",
    "wrong version number": "the other side does not speak TLS",
    "unsupported protocol": "the other side does not support TLS 1.2 or later",
    "alert unknown ca": "the other side does not trust the issuer of our certificate",
    "alert certificate expired": "our certificate or its issuer has expired",
    "alert certificate unknown": "the other side rejects our certificate",
    "alert bad certificate": "the other side rejects our certificate",
    "alert unsupported certificate": "the other side rejects our certificate",
}
"""Explanations of OpenSSL's error messages, keyed by each message's last words."""


class CertificateRejected(SSL.Error):
    """The other side's certificate failed verification."""

    def __init__(self, reason: str) -> None:
        # Twisted expects the shape of OpenSSL's error queue.
        super().__init__([("", "", reason)])


def negotiate_leniently(context: SSL.Context) -> None:
    """Let a server finish the handshake whatever the client offers by ALPN.

    The server picks a protocol that its factory names, or else ignores the extension.
    Twisted's own callback fails the handshake when there is no match.
    """
    context.set_alpn_select_callback(_select_protocol)


def _select_protocol(connection: SSL.Connection, offered: Sequence[bytes]) -> Any:
    factory = connection.get_app_data().factory.wrappedFactory
    if IProtocolNegotiationFactory.providedBy(factory):
        for protocol in factory.acceptableProtocols():
            if protocol in offered:
                return protocol
    return SSL.NO_OVERLAPPING_PROTOCOLS


def verify_peers(
    context: SSL.Context, authorities: Iterable[X509], name: str | None
) -> None:
    """Accept only certificates that one of ``authorities`` vouches for.

    An authority may be an intermediate: its root need not be trusted. A client may
    show no certificate at all, as shoppers do.

    :param name: the DNS name that the certificate must have, or None for any.
    """
    store = context.get_cert_store()
    assert store is not None, "every context has a store"
    for authority in authorities:
        store.add_cert(authority)
    store.set_flags(X509StoreFlags.PARTIAL_CHAIN)
    context.set_verify(SSL.VERIFY_PEER, partial(_verify, name))


def _verify(
    name: str | None,
    connection: SSL.Connection,
    certificate: X509,
    code: int,
    depth: int,
    valid: int,
) -> bool:
    """Check one certificate of a chain. pyOpenSSL passes on what this raises."""
    if not valid:
        subject = certificate.to_cryptography().subject.rfc4514_string()
        fault = _FAULTS.get(code, f"fails with OpenSSL's verification error {code}")
        raise CertificateRejected(f"certificate verify failed: {subject} {fault}")
    if depth == 0 and name is not None and name not in dns_names(certificate):
        raise CertificateRejected(
            f"its certificate is for another name: {name} is not in its subjectAltName"
        )
    return True


def describe_failure(error: BaseException | None) -> str | None:
    """Say why TLS ended a connection, or return None if ``error`` is not from TLS."""
    if not isinstance(error, SSL.Error):
        return None
    queue = error.args[0] if error.args else None
    if not isinstance(queue, list) or not queue:
        return None
    reason = one_line(str(queue[0][-1]))
    for ending, hint in _HINTS.items():
        if reason.endswith(ending):
            return f"{reason} ({hint})"
    return reason
