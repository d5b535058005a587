"""Checks the public address: its name, its certificate, and the shop that answers."""

import errno
import socket
import ssl
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Generator, Iterator
from datetime import UTC, datetime
from functools import partial
from ipaddress import ip_address
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from cartnet.config.configuration import Configuration
from cartnet.ops.output import count
from cartnet.replication.cluster.address import is_loopback, split
from cartnet.shop.addresses.mail_addresses import encode_domain
from cartnet.supervisor.certificate_expiry import DAY_SECONDS, WARNING_DAYS
from cartnet.tools.doctor.findings import Finding, failed, ok, warning
from cartnet.tools.doctor.http import Response, WebServer, connect_tcp, describe
from cartnet.tools.doctor.proxy import check_headers, check_metrics, check_websocket
from cartnet.tools.doctor.shop import identify, local_server
from cartnet.web.http.connection_info import CONNECTION, ConnectionInfo

_ADDRESSES_MAX: Final = 4
"""The most IP addresses that are checked for the shop's domain name."""

_GATEWAY_ERRORS: Final = (502, 503, 504)

_RENEW: Final = "Renew it, and check the proxy's log for why it was not renewed."
_CERTIFICATE_ADVICE: Final = {
    9: "Check this machine's clock.",
    10: _RENEW,
    62: "Get a certificate for this name, or correct [shop] url.",
    64: "Get a certificate for this address, or use a name in [shop] url.",
}
"""The advice for each of OpenSSL's verification errors, by its code."""

_UNTRUSTED: Final = (
    "Use a certificate from a public authority, together with its intermediate"
    " certificates (fullchain.pem)."
)


class _Site(NamedTuple):
    """The parts of ``[shop] url``. ``host`` includes the port, if non-default."""

    scheme: str
    name: str
    port: int
    host: str

    @property
    def origin(self) -> str:
        return f"{self.scheme}://{self.host}"

    def connect(self, ip: str) -> socket.socket:
        connection = connect_tcp(ip, self.port)
        if self.scheme == "http":
            return connection
        context = ssl.create_default_context()
        # Relax Python's strict certificate checks, which browsers do not make.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        return context.wrap_socket(connection, server_hostname=self.name)


def _parse_site(url: str) -> _Site:
    parts = urlsplit(url)
    name = parts.hostname or ""
    if ":" not in name:
        name = encode_domain(name)
    default = 443 if parts.scheme == "https" else 80
    port, host = parts.port or default, f"[{name}]" if ":" in name else name
    return _Site(
        parts.scheme, name, port, host if port == default else f"{host}:{port}"
    )


def check_address(configuration: Configuration) -> Iterator[Finding]:
    url = configuration.shop.url
    if url is None:
        yield warning(
            "address",
            "The shop has no public address, so its mails have no links and passwords"
            " cannot be reset by mail. Set [shop] url.",
        )
        return
    try:
        site = _parse_site(url)
        found = socket.getaddrinfo(site.name, site.port, type=socket.SOCK_STREAM)
    except ValueError:
        yield failed("address", "[shop] url has an invalid name or port. Correct it.")
        return
    except OSError as error:
        yield failed(
            "name",
            f"{site.name} does not resolve: {describe(error)}. Add a DNS record for it"
            " with this server's IP address, or correct [shop] url.",
        )
        return
    ips = list(dict.fromkeys(str(each[4][0]) for each in found))
    if ips != [site.name]:
        yield ok("name", f"{site.name} resolves to {', '.join(ips)}.")
    if site.scheme == "http" and not is_loopback(site.name):
        yield warning(
            "certificate",
            "The shop has no certificate, so passwords and addresses travel"
            " unencrypted. Set up HTTPS, and use https:// in [shop] url.",
        )
    # Check each of the name's IP addresses, because browsers may choose any of them,
    # such as a forgotten IPv6 one.
    has_checked_proxy = False
    for ip in ips[:_ADDRESSES_MAX]:
        server = WebServer(site.host, partial(site.connect, ip))
        info = yield from _check_server(configuration, site, server, ip, len(ips))
        if info is not None and not has_checked_proxy:
            has_checked_proxy = True
            yield check_headers(info, site.host, is_https=site.scheme == "https")
            yield check_websocket(server, site.origin)
            yield check_metrics(server, ip, is_local=is_loopback(site.name), info=info)


def _check_server(
    configuration: Configuration, site: _Site, server: WebServer, ip: str, ips: int
) -> Generator[Finding, None, ConnectionInfo | None]:
    """Check the shop at the address ``ip``, and return its view of the connection.

    Return None if cartnet does not answer there. ``ips`` is the number of the domain's
    addresses.
    """
    where = site.origin if ips == 1 else f"{site.origin} at {ip}"
    try:
        with server.connect() as connection:
            if isinstance(connection, ssl.SSLSocket):
                yield check_expiry(connection, where)
        response = server.get(CONNECTION)
    except OSError as error:
        yield _explain_error(error, site, where, has_others=ips > 1, ip=ip)
        return None
    info = response.decode(ConnectionInfo)
    if info is None:
        yield _explain_response(configuration, response, where)
    else:
        yield _check_identity(configuration, server, where)
    return info


def check_expiry(connection: ssl.SSLSocket, where: str) -> Finding:
    certificate = connection.getpeercert() or {}
    start, end = (
        ssl.cert_time_to_seconds(str(certificate[key]))
        for key in ("notBefore", "notAfter")
    )
    left = end - time.time()
    unit, seconds = ("day", DAY_SECONDS) if left >= DAY_SECONDS else ("hour", 3600)
    text = (
        f"The certificate of {where} is valid until"
        f" {datetime.fromtimestamp(end, UTC):%Y-%m-%d}"
        f" ({count(int(left // seconds), f'more {unit}')})."
    )
    # A short-lived certificate is renewed only when a third of its life is left, so do
    # not warn about one until only a quarter is left.
    if left < min(WARNING_DAYS["console"] * DAY_SECONDS, (end - start) / 4):
        return warning("certificate", f"{text} {_RENEW}")
    return ok("certificate", text)


def _explain_error(
    error: OSError, site: _Site, where: str, *, has_others: bool, ip: str
) -> Finding:
    if isinstance(error, ssl.SSLCertVerificationError):
        return failed(
            "certificate",
            f"The certificate of {where} is not valid:"
            f" {error.verify_message.rstrip('.')}."
            f" {_CERTIFICATE_ADVICE.get(error.verify_code, _UNTRUSTED)}",
        )
    if isinstance(error, ssl.SSLError):
        return failed(
            "certificate",
            f"{where} does not complete a TLS handshake ({error.reason}). The proxy may"
            " have no certificate for this name yet: look at its log, and check that"
            " the ports 80 and 443 are open.",
        )
    has_no_route = error.errno in (errno.ENETUNREACH, errno.EADDRNOTAVAIL)
    if has_no_route and has_others and ip_address(ip).version == 6:
        return warning(
            "address",
            f"{where} cannot be tried, because this machine has no IPv6. Remove the"
            " domain's AAAA record, unless another server answers there.",
        )
    return failed(
        "address",
        f"{where} does not answer: {describe(error)}. Start the proxy, open port"
        f" {site.port} in the firewall, and check that {ip} is this shop's address.",
    )


def _explain_response(
    configuration: Configuration, response: Response, where: str
) -> Finding:
    """Explain why a server did not respond with the expected ``ConnectionInfo``."""
    status = response.status
    if status in _GATEWAY_ERRORS:
        local = local_server(configuration)
        advice = (
            f"Make it forward requests to {local.host}."
            if local and identify(local)
            else "Start the shop."
        )
        text = f"The proxy cannot reach the shop (status {status}). {advice}"
    elif location := response.headers.get("Location"):
        text = (
            f"It redirects to {location[:200].removesuffix(CONNECTION)}. Set [shop] url"
            " to the address that customers end up at."
        )
    else:
        text = (
            f"Something else answers (status {status}). Point the domain name to this"
            " server, and make the proxy forward all paths to cartnet."
        )
    return failed("address", f"{where} does not reach cartnet. {text}")


def _check_identity(
    configuration: Configuration, server: WebServer, where: str
) -> Finding:
    local = local_server(configuration)
    ours, theirs = local and identify(local), identify(server)
    members = configuration.topology.inventory.members
    has_one_host = configuration.engine is None and all(
        is_loopback(split(member.address)[0]) for member in members
    )
    fix = "Point the domain name and the proxy to this server."
    if ours and theirs and ours.server == theirs.server:
        return ok("address", f"{where} reaches this shop.")
    if not (ours and ours.shop and theirs and theirs.shop):
        return warning(
            "address",
            f"{where} reaches a cartnet shop, but it may be another one. Run this check"
            " again on a machine where this shop is running and ready.",
        )
    if ours.shop != theirs.shop:
        return failed("address", f"{where} reaches another cartnet shop. {fix}")
    if has_one_host:
        return warning(
            "address",
            f"{where} reaches another process with this shop's id. If that is a copy on"
            f" another server, stop it. {fix}",
        )
    return ok("address", f"{where} reaches this shop, through another of its servers.")
