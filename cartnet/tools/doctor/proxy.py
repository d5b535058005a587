"""Checks what gets through the proxy at the public address."""

from http import HTTPStatus
from typing import Final

from cartnet.replication.cluster.address import is_loopback
from cartnet.tools.doctor.findings import Finding, failed, ok
from cartnet.tools.doctor.http import WebServer, describe
from cartnet.web.http.connection_info import ConnectionInfo

_UPGRADE: Final = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",  # The example of RFC 6455.
}


def check_headers(info: ConnectionInfo, host: str, *, is_https: bool) -> Finding:
    """Check that cartnet learns a request's host name, scheme and client IP address."""
    is_host_kept = info.host.lower().removesuffix(":443" if is_https else ":80") == host
    lacks_scheme = is_https and not info.is_secure
    if is_host_kept and not lacks_scheme and not info.is_proxied:
        return ok("headers", "There is no proxy, so no forwarding headers are needed.")
    faults = []
    if not is_host_kept:
        faults.append(
            "The proxy changes the Host header, so nobody can log in or order. Make it"
            " pass that header on, with its port."
        )
    if not info.is_proxy_trusted:
        faults.append(
            "cartnet does not trust the proxy, so it ignores what the proxy says about"
            " each customer's address and HTTPS. Add the proxy's address to [console]"
            " proxies (127.0.0.1 for this machine), and restart cartnet."
        )
    elif lacks_scheme:
        faults.append(
            "cartnet does not learn that customers use HTTPS, so nobody can log in or"
            " order. Make the proxy set X-Forwarded-Proto."
        )
    if not info.has_forwarded_for:
        faults.append(
            "cartnet does not learn customers' addresses, so its rate limits cannot"
            " tell them apart. Make the proxy set X-Forwarded-For."
        )
    if faults:
        return failed("headers", " ".join(faults))
    return ok(
        "headers",
        "The proxy passes on the host, the scheme and the customer's address.",
    )


def check_websocket(server: WebServer, origin: str) -> Finding:
    """Open a WebSocket as the shop's pages do."""
    try:
        status = server.get("/ws", {**_UPGRADE, "Origin": origin}).status
    except OSError as error:
        outcome = describe(error)
    else:
        if status == HTTPStatus.SWITCHING_PROTOCOLS:
            return ok("websockets", "They get through.")
        outcome = f"status {status}"
        if status == HTTPStatus.FORBIDDEN:
            return failed(
                "websockets",
                f"WebSockets are refused ({outcome}). First fix any problem that the"
                " 'headers' check reports. Then check that the proxy does not block"
                " /ws.",
            )
    return failed(
        "websockets",
        f"WebSockets do not get through ({outcome}), so pages are slow to update."
        " Make the proxy use HTTP/1.1, and pass on the headers Upgrade and Connection.",
    )


def check_metrics(
    server: WebServer, ip: str, *, is_local: bool, info: ConnectionInfo
) -> Finding:
    """Check that strangers cannot read ``/metrics``.

    :param ip: the IP address to which ``server`` connects.
    :param is_local: whether the address itself is one that only this machine reaches.
    """
    if is_local and not info.is_proxied and info.host == server.host:
        return ok("metrics", "Only this machine can reach this address.")
    # A TCP forwarder passes on any Host header. But if the shop's name resolves to
    # loopback here, a request for localhost may really be a local one.
    hosts = [server.host] if is_loopback(ip) else [server.host, "localhost"]
    if any(_serves_metrics(server, host) for host in hosts):
        return failed(
            "metrics",
            "Anyone can read /metrics, because cartnet mistakes the proxy's requests"
            " for local ones. Make the proxy pass on Host and set X-Forwarded-For.",
        )
    return ok("metrics", "/metrics is closed to the public.")


def _serves_metrics(server: WebServer, host: str) -> bool:
    try:
        response = server.get("/metrics", {"Host": host})
    except OSError:  # Some proxies block a path by closing the connection.
        return False
    return response.status == HTTPStatus.OK and b"cartnet_" in response.body
