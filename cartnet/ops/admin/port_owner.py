"""Finds out which cluster is using an admin port that could not be bound."""

import re
import socket
import ssl

from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.replication.cluster.endpoint_strings import parse_endpoint

_GREETING = re.compile(rb"cartnet \S+, cluster (.+): \d+ replicas? here")


def find_listening_cluster(endpoint: str) -> str | None:
    """Return the name of the cluster that listens on ``endpoint``, or None.

    This connects and reads the greeting. It blocks, so call it before the
    reactor starts.
    """
    listener = parse_endpoint(endpoint)
    if listener.port is None:
        return None
    address = (listener.host or "localhost", listener.port)
    try:
        with (
            socket.create_connection(address, SLOW_HOST_SECONDS_MAX) as plain,
            _start_tls(plain) if listener.encrypted else plain as connection,
        ):
            greeting = connection.recv(1024)
    except OSError:
        return None
    match = _GREETING.match(greeting)
    return match[1].decode("utf-8", "replace") if match else None


def _start_tls(connection: socket.socket) -> ssl.SSLSocket:
    """Start TLS without checking the certificate.

    That is safe, because nothing is sent and only the greeting is read.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context.wrap_socket(connection)
