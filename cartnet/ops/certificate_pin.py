"""Certificate pinning for connections to an ``ssl:`` endpoint."""

import socket
import ssl

from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.endpoint_strings import tls_files


def start_pinned_tls(connection: socket.socket, endpoint: str) -> ssl.SSLSocket:
    """Start TLS, and require the certificate that ``endpoint`` names.

    The certificate is compared byte for byte. Its host name and issuer are not checked.

    :raises ToolError: if the server presents another certificate, or the certificate
        file cannot be read.
    :raises OSError: if the TLS handshake fails.
    """
    file = tls_files(endpoint).certificate
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with connection:
        try:
            text = file.read_text("latin-1")
            first = text[text.index(ssl.PEM_HEADER) : text.index(ssl.PEM_FOOTER)]
            expected = ssl.PEM_cert_to_DER_cert(first + ssl.PEM_FOOTER)
        except OSError, ValueError:
            raise ToolError(
                f"{file} cannot be read, or is not a PEM certificate"
            ) from None
        secured = context.wrap_socket(connection)
    if secured.getpeercert(binary_form=True) != expected:
        secured.close()
        raise ToolError(f"the server's certificate is not the one in {file}")
    return secured
