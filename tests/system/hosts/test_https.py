"""The ``ssl:`` ports of the console and the admin line, with curl and openssl."""

import contextlib
import re
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from cartnet.base.logs.rate_limit import UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX
from tests.replication.rpc.tls.authorities import openssl, root, trust
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.https import SINGLE, certify, curl, endpoint


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    """A cluster, not yet started, whose console and admin port are ``ssl:``."""
    with temporary_cluster(tmp_path / "cluster", SINGLE, console=True) as cluster:
        certify(cluster.folder)
        file = cluster.folder / "cartnet.ini"
        text = file.read_text()
        for port in (cluster.console_port, cluster.admin_port):
            text = text.replace(f"tcp:{port}:interface=127.0.0.1", endpoint(port))
        file.write_text(text)
        yield cluster


def handshake(cluster: ProcessCluster, port: int, *options: str) -> str:
    """Return the report of ``openssl s_client``, which has to verify the chain."""
    return openssl(
        *("s_client", "-connect", f"127.0.0.1:{port}", "-verify_return_error"),
        *("-CAfile", cluster.folder / "root.pem", *options),
    ).decode()


def wait_for_log(cluster: ProcessCluster, text: str) -> None:
    eventually(lambda: text in cluster.logs(), text)


def test_clients(cluster: ProcessCluster) -> None:
    """Clients that offer ALPN and trust only the root can use both ports."""
    cluster.start_all()
    port = cluster.console_port
    for version in ("--http2", "--http1.1", "--http1.0", "--no-alpn"):
        response = curl(cluster.folder, f"https://localhost:{port}/healthz", version)
        assert response == (200, '{"status":"ok"}')
    for version in ("-tls1_2", "-tls1_3"):
        report = handshake(cluster, port, version, "-alpn", "h2,http/1.1")
        assert "ALPN protocol: http/1.1" in report
    report = handshake(cluster, cluster.admin_port, "-alpn", "h2,http/1.1")
    assert "No ALPN negotiated" in report
    assert "s1r0" in cluster.tool("ctl", "list").stdout

    cluster.operator_password()
    cluster.environment["SSL_CERT_FILE"] = str(cluster.folder / "root.pem")
    listed = cluster.tool("ctl", "--url", f"https://localhost:{port}", "list")
    assert "s1r0" in listed.stdout, listed.stderr
    rejected = cluster.tool("ctl", "--url", f"https://127.0.0.1:{port}", "list")
    assert "its certificate is for another host name" in rejected.stderr


def test_renewed_chain(cluster: ProcessCluster) -> None:
    """A renewal may come from another intermediate."""
    cluster.start_all()
    other = root(cluster.folder / "other")
    trust(cluster.folder / "root.pem", other)
    other.intermediate("next").issue("localhost").install(cluster.folder, "web")

    assert re.search("CN ?= ?next", handshake(cluster, cluster.console_port))


def test_chain_given_twice(cluster: ProcessCluster) -> None:
    """A certificate that is in both certKey and extraCertChain is sent once."""
    cluster.start_all(
        "--console", f"{endpoint(cluster.console_port)}:extraCertChain=web.pem"
    )

    report = handshake(cluster, cluster.console_port, "-showcerts")
    assert report.count("BEGIN CERTIFICATE") == 2


def test_failures_are_logged(cluster: ProcessCluster) -> None:
    """The log explains failed handshakes, and these lines are rate-limited."""
    cluster.start_all()
    trust(cluster.folder / "root.pem", root(cluster.folder / "other", "other"))
    for name, port in (
        ("console", cluster.console_port),
        ("admin", cluster.admin_port),
    ):
        assert curl(cluster.folder, f"https://localhost:{port}/").status == 0
        assert curl(cluster.folder, f"http://localhost:{port}/").status == 0
        failed = f"TLS with 127.0.0.1 failed on the {name} port:"
        wait_for_log(cluster, f"{failed} tlsv1 alert unknown ca (the other side")
        wait_for_log(cluster, f"{failed} http request (the client sent plain HTTP")

    address = ("127.0.0.1", cluster.console_port)
    for _ in range(3 * UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX):
        with (
            socket.create_connection(address, CONDITION_SECONDS_MAX) as connection,
            contextlib.suppress(ConnectionResetError),
        ):
            connection.sendall(b"GET / HTTP/1.1\r\n\r\n")
            while connection.recv(1024):
                pass
    wait_for_log(cluster, "such lines are left out")
    # The rate limit's one-minute window may have rolled over once.
    logged = cluster.logs().count("failed on the console port")
    assert logged <= 2 * UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX


def test_admin_port_of_another_process(cluster: ProcessCluster) -> None:
    """A host's second process starts although the first has the admin port."""
    cluster.start("first", "--replica", "lb0")
    cluster.wait_for_leader("lb")
    cluster.start("second", "--replica", "s1r0")
    cluster.wait_for_leader("s1")

    cluster.wait_for_output("second", "another process of cluster test has ssl:")
