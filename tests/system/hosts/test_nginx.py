"""The console behind a real nginx."""

import json
from collections.abc import Iterator

import pytest

from cartnet.base.limits import IMPORT_FILE_BYTES_MAX, UPLOADED_PICTURE_BYTES_MAX
from tests.shop.pictures.photos import small
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.https import NGINX, SINGLE, certify, curl, nginx, shipped_nginx

pytestmark = pytest.mark.skipif(NGINX is None, reason="nginx is not installed")

TOKEN = "for-prometheus"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ProcessCluster]:
    folder = tmp_path_factory.mktemp("nginx") / "cluster"
    with temporary_cluster(folder, SINGLE, console=True) as cluster:
        with (folder / "cartnet.ini").open("a") as file:
            file.write(f"proxies = 127.0.0.1\nmetrics_token = {TOKEN}\n")
        certify(folder)
        cluster.start_all()
        yield cluster


@pytest.fixture(scope="module")
def urls(cluster: ProcessCluster) -> Iterator[tuple[str, str]]:
    with shipped_nginx(cluster) as found:
        yield found


def log_in(cluster: ProcessCluster, url: str) -> str:
    """Log in as the operator, as a page does. Return the response with its headers."""
    body = {"username": "operator", "password": cluster.operator_password()}
    response = curl(
        cluster.folder,
        f"{url}/api/v1/session",
        *("-H", "Content-Type: application/json", "-H", f"Origin: {url}"),
        *("--data", json.dumps(body), "--cookie-jar", "cookies", "--include"),
    )
    assert 200 <= response.status < 300, response
    return response.text


def test_bare_proxy_pass(cluster: ProcessCluster) -> None:
    """/metrics is closed through a bare HTTP/1.0 proxy, and open locally.

    That is nginx's default before 1.29.7. Later ones need the shipped configuration.
    """
    (port,) = free_ports(1)
    console = f"http://127.0.0.1:{cluster.console_port}"
    bare = (
        f"server {{ listen 127.0.0.1:{port};"
        f" location / {{ proxy_http_version 1.0; proxy_pass {console}; }}}}"
    )
    with nginx(cluster.folder / "bare", bare, port):
        url = f"http://localhost:{port}/metrics"
        assert curl(cluster.folder, url).status == 401
        assert curl(cluster.folder, url, "--oauth2-bearer", TOKEN).status == 200
    for version in ("--http1.1", "--http1.0"):
        assert curl(cluster.folder, f"{console}/metrics", version).status == 200


def test_metrics(cluster: ProcessCluster, urls: tuple[str, str]) -> None:
    """Even a request from this machine to localhost needs the token."""
    url = f"{urls[1]}/metrics"
    assert curl(cluster.folder, url).status == 401
    assert curl(cluster.folder, url, "--oauth2-bearer", TOKEN).status == 200


def test_https(cluster: ProcessCluster, urls: tuple[str, str]) -> None:
    """HTTP leads to HTTPS, where the console sets a secure cookie."""
    moved = curl(cluster.folder, f"{urls[0]}/operator", "--include")
    assert "Location: https://localhost/operator" in moved.text

    headers = log_in(cluster, urls[1])
    assert "Set-Cookie: __Host-cartnet_session=" in headers
    assert "Strict-Transport-Security" in headers


def test_client_address(cluster: ProcessCluster, urls: tuple[str, str]) -> None:
    """The audit log has the client's address, not the proxy's or a forged one."""
    log_in(cluster, urls[1])
    response = curl(
        cluster.folder,
        f"{urls[1]}/api/v1/inventory/reset",
        *("-X", "POST", "--cookie", "cookies", "--interface", "127.0.0.9"),
        *("-H", "X-Forwarded-For: 192.0.2.1"),
    )
    assert response.status == 200, response

    audit = cluster.folder / "logs" / "audit.log"
    eventually(lambda: '"127.0.0.9"' in audit.read_text(), "the client's address")
    assert "192.0.2.1" not in audit.read_text()


def test_uploads(cluster: ProcessCluster, urls: tuple[str, str]) -> None:
    """nginx lets through the largest uploads that cartnet accepts."""
    log_in(cluster, urls[1])
    picture = small(0).ljust(UPLOADED_PICTURE_BYTES_MAX, b"x")
    rows = UPLOADED_PICTURE_BYTES_MAX // 8_192 + 1
    catalogue = b"id,name,price,stock,unused\n" + b"".join(
        (b"i%d,Item,1.00,1," % row).ljust(8_191, b"x") + b"\n" for row in range(rows)
    )
    for path, content_type, data in (
        ("pictures", "image/png", picture),
        ("catalogue?check=true", "text/csv", catalogue),
    ):
        (cluster.folder / "upload").write_bytes(data)
        response = curl(
            cluster.folder,
            f"{urls[1]}/api/v1/{path}",
            *("--cookie", "cookies", "-H", f"Content-Type: {content_type}"),
            *("--data-binary", "@upload"),
        )
        assert 200 <= response.status < 300, response
    # Without a session, cartnet refuses the largest catalogue before it is sent.
    response = curl(
        cluster.folder,
        f"{urls[1]}/api/v1/catalogue",
        *("-H", f"Content-Length: {IMPORT_FILE_BYTES_MAX}", "--data-binary", "id"),
    )
    assert response.status == 401, response
