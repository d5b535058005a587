"""Downloads from scripted servers on a simulated network. No socket is opened."""

from ipaddress import ip_address

import pytest
from twisted.internet.address import IPv4Address, IPv6Address
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectError, ConnectionDone
from twisted.internet.interfaces import IReactorPluggableNameResolver
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.limits import UPLOADED_PICTURE_BYTES_MAX
from cartnet.base.private_networks import is_public
from cartnet.tools.copy_pictures.downloader import SERVER_FAILURES_MAX, Downloader
from cartnet.tools.copy_pictures.http_get import NotCopied

PUBLIC = "93.184.215.14"
PNG = b"\x89PNG\r\n\x1a\n" + bytes(100)
STALL = b"<the server falls silent>"


def response(status=200, body=PNG, **headers):
    headers = {"Content-Length": len(body)} | headers
    lines = [f"{k.replace('_', '-')}: {v}\r\n" for k, v in headers.items() if v != ""]
    return (
        f"HTTP/1.1 {status} X\r\n{''.join(lines)}Connection: close\r\n\r\n".encode()
        + body
    )


@implementer(IReactorPluggableNameResolver)
class Network(MemoryReactorClock):
    """Answers each path with its responses in turn, and repeats the last one."""

    def __init__(self, **responses):
        super().__init__()
        self.nameResolver = self
        self.responses = responses
        self.names = {"cdn.example": [PUBLIC]}
        self.dialled, self.requests, self.transports = [], [], []
        self.downloader = Downloader(self, allow_private=False)

    def resolveHostName(self, receiver, name, portNumber=0):  # noqa: N802, N803
        for host in self.names.get(name, [] if name.endswith("example") else [name]):
            kind = IPv4Address if ip_address(host).version == 4 else IPv6Address
            receiver.addressResolved(kind("TCP", host, portNumber))
        receiver.resolutionComplete()

    def download(self, *urls):
        """Download at once, and return each picture or the cause of its failure."""
        results = {}
        for url in urls:
            running = Deferred.fromCoroutine(self.downloader.download(url))
            running.addErrback(lambda each: each.trap(NotCopied) and str(each.value))
            running.addBoth(lambda result, url=url: results.update({url: result}))
        while len(results) < len(urls):
            if self.tcpClients:
                self._serve(*self.tcpClients.pop(0)[:3])
            else:
                first = min(call.getTime() for call in self.getDelayedCalls())
                self.advance(first - self.seconds())
        return [results[url] for url in urls]

    def _serve(self, host, port, factory):
        self.dialled.append(host)
        if port == 81:
            factory.clientConnectionFailed(None, Failure(ConnectError()))
            return
        protocol, transport = factory.buildProtocol(None), StringTransport()
        self.transports.append(transport)
        protocol.makeConnection(transport)
        path = transport.value().split()[1].decode()[1:]
        self.requests.append((path, self.seconds()))
        script = self.responses[path]
        data = script.pop(0) if script[1:] else script[0]
        protocol.dataReceived(data.removesuffix(STALL))
        if not data.endswith(STALL):
            protocol.connectionLost(Failure(ConnectionDone()))


@pytest.mark.parametrize(
    "host",
    """127.0.0.1 127.9.9.9 0.0.0.0 10.1.2.3 172.31.0.1 192.168.0.1 169.254.1.1
    100.64.0.1 192.0.0.192 198.18.0.1 224.0.0.1 240.0.0.1 255.255.255.255
    fe80::1%eth0 fd00::1 fec0::1 ff0e::1 ::ffff:127.0.0.1 ::ffff:100.64.0.1 ::10.0.0.1
    ::ffff:0:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::1 2002:7f00:1:: 2001::1
    168.63.129.16 :: ::1 localhost 0x7f.1 2130706433""".split(),  # noqa: SIM905
)
def test_private_address(host):
    assert not is_public(host)


def test_public_addresses():
    for host in (PUBLIC, f"::ffff:{PUBLIC}", f"64:ff9b::{PUBLIC}", "2a00:1450::1"):
        assert is_public(host)


@pytest.mark.parametrize("host", ["10.0.0.1", "[::ffff:127.0.0.1]", "inner.example"])
def test_private_address_is_never_dialled(host):
    url = f"http://{host}/a"
    network = Network(a=[response()], moved=[response(302, Location=url)])
    network.names["inner.example"] = ["192.168.0.1", "::1"]

    for cause in network.download(url, "http://cdn.example/moved"):
        assert cause.endswith("private address; if you trust it, use --allow-private")
    assert network.dialled == [PUBLIC]


def test_name_that_changes_its_address():
    network = Network(a=[response()])
    network.names["cdn.example"] = ["10.0.0.1", PUBLIC]
    assert network.download("http://cdn.example/a") == [PNG]
    network.names["cdn.example"] = ["10.0.0.1"]
    assert "private" in network.download("http://cdn.example/a")[0]
    assert network.dialled == [PUBLIC]


@pytest.mark.parametrize(
    ("script", "result", "attempts"),
    [
        ([response(**{"Content-Length": ""})], PNG, 1),
        ([response(500), response()[:-1], response()], PNG, 3),
        ([response(404)], "the server answers with status 404", 1),
        ([response(502)], "the server answers with status 502", 4),
        ([response(429)], "the server answers with status 429", 4),
        ([response(429, Retry_After=3600)], "asks for a pause of 3600 seconds", 1),
        ([response(body=b"")], "it is not a PNG, JPEG, WebP, GIF or AVIF picture", 1),
        ([response()[:-1]], "the connection was lost during the download", 4),
        ([response()[:-1] + STALL], "did not send it within 120 seconds", 4),
        ([STALL], "did not send it within 30 seconds", 4),
        ([b"SSH-2.0\r\n\r\n"], "the connection failed", 4),
        ([response(301, Location="/a#b")], "it redirects more than 5 times", 6),
        ([response(302, Location="file:///etc/passwd")], "not a valid http", 1),
        ([response(302, Location="http://a:b@cdn.example/")], "without a password", 1),
        ([response(302, Location="http://gone.example/")], "name was not found", 1),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_outcome(script, result, attempts):
    network = Network(a=script)
    (found,) = network.download("http://cdn.example/a")
    assert result in found
    assert len(network.requests) == attempts


@pytest.mark.parametrize("kind", ["announced", "endless", "page"])
def test_unacceptable_body_is_not_read_to_its_end(kind):
    size = UPLOADED_PICTURE_BYTES_MAX
    body = PNG + bytes(size) if kind == "endless" else 20 * b"<html>"
    length = size + 1 if kind == "announced" else ""
    network = Network(a=[response(body=body, **{"Content-Length": length}) + STALL])

    (cause,) = network.download("http://cdn.example/a")

    assert ("not a PNG" if kind == "page" else "larger than 25 MiB") in cause
    assert [each.disconnecting for each in network.transports] == [True]
    assert network.seconds() == 0


def test_busy_server_pauses_all_its_downloads():
    network = Network(
        a=[response(429, Retry_After=40), response()],
        b=[response(500), response()],
    )
    assert network.download("http://cdn.example/a", "http://cdn.example/b") == [PNG] * 2
    assert sorted(time for _, time in network.requests) == [0, 0, 40, 40]


def test_dead_server_is_given_up():
    network = Network(a=[response()], missing=[response(404)])
    for _ in range(SERVER_FAILURES_MAX):
        network.download("http://cdn.example:81/a", "http://cdn.example/missing")
    network.dialled.clear()

    dead, alive = network.download("http://cdn.example:81/a", "http://cdn.example/a")

    assert dead.startswith("skipped, because its server keeps failing: the connection")
    assert (alive, network.dialled) == (PNG, [PUBLIC])
