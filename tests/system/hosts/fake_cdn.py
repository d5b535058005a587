"""An imitation of Cloudflare on loopback, in front of an HTTPS site."""

import contextlib
import ssl
import threading
from collections.abc import Iterator
from http.client import HTTPSConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

CDN_ADDRESS = "127.0.0.2"
"""The address from which the CDN connects to the site."""


def public_address(loopback: str) -> str:
    """Return the address that the CDN reports, as loopback has no rate limits."""
    return f"203.0.113.{loopback.rpartition('.')[2]}"


@contextlib.contextmanager
def fake_cdn(authority: Path, site_port: int) -> Iterator[str]:
    """Forward POST requests to localhost, and yield the CDN's URL.

    As Cloudflare documents, the visitor's address replaces ``CF-Connecting-IP``, and is
    appended to ``X-Forwarded-For``. All other headers are passed on.
    """
    context = ssl.create_default_context(cafile=authority)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            visitor = public_address(self.client_address[0])
            headers = {name.lower(): value for name, value in self.headers.items()}
            chain = [*self.headers.get_all("X-Forwarded-For", []), visitor]
            headers["x-forwarded-for"] = ",".join(chain)
            headers["cf-connecting-ip"] = visitor
            headers["host"] = f"localhost:{site_port}"
            body = self.rfile.read(int(headers.get("content-length", 0)))
            site = HTTPSConnection(
                "localhost", site_port, source_address=(CDN_ADDRESS, 0), context=context
            )
            with contextlib.closing(site):
                site.request("POST", self.path, body, headers)
                response = site.getresponse()
                self.send_response_only(response.status)
                self.end_headers()
                self.wfile.write(response.read())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()
