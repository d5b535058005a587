"""HTTPS for tests: a site certificate, curl, and nginx in front of a console."""

import contextlib
import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tests.replication.rpc.tls.authorities import Issued, root, trust
from tests.system.clusters import ProcessCluster, free_ports
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually

SINGLE = {"lb": 1, "s1": 1, "it": 1}
NGINX = shutil.which("nginx", path=f"{os.environ['PATH']}{os.pathsep}/usr/sbin")
SHIPPED = Path(__file__).resolve().parents[2] / "deploy" / "nginx.conf"
REQUIRED = """tls = required
tls_certificate = certs/{replica}.pem
tls_key = certs/{replica}-key.pem
tls_authority = certs/authority.pem
"""


def certify(folder: Path) -> Issued:
    """Write ``web.pem`` and ``web-key.pem`` for localhost, and their ``root.pem``.

    As from a public authority, the certificate comes with an intermediate.
    """
    authority = root(folder / "ca")
    trust(folder / "root.pem", authority)
    issued = authority.intermediate("intermediate").issue("localhost")
    issued.install(folder, "web")
    return issued


def endpoint(port: int) -> str:
    """Return an ``ssl:`` endpoint with the files of :func:`certify`."""
    return f"ssl:{port}:interface=127.0.0.1:privateKey=web-key.pem:certKey=web.pem"


class Response(NamedTuple):
    """The result of a request. The status is 0 if there was no response."""

    status: int
    text: str


def curl(folder: Path, url: str, *options: str) -> Response:
    """Make a request with curl, which trusts only ``root.pem`` in ``folder``."""
    done = subprocess.run(
        [
            *("curl", "-q", "-sS", "--ipv4", "--noproxy", "*", "--cacert", "root.pem"),
            *("--write-out", "%{http_code}", *options, url),
        ],
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=CONDITION_SECONDS_MAX,
        check=False,
    )
    return Response(int(done.stdout[-3:]), done.stdout[:-3] + done.stderr)


@contextlib.contextmanager
def shipped_nginx(cluster: ProcessCluster) -> Iterator[tuple[str, str]]:
    """Run ``deploy/nginx.conf`` on free ports; yield its HTTP and HTTPS addresses."""
    clear, secure = free_ports(2)
    text = SHIPPED.read_text()
    live = "/etc/letsencrypt/live/shop.example"
    for old, new in (
        ("listen [::]:80;", ""),
        ("listen [::]:443 ssl;", ""),
        ("listen 80", f"listen 127.0.0.1:{clear}"),
        ("listen 443", f"listen 127.0.0.1:{secure}"),
        ("127.0.0.1:8080", f"127.0.0.1:{cluster.console_port}"),
        (f"{live}/fullchain.pem", f"{cluster.folder}/web.pem"),
        (f"{live}/privkey.pem", f"{cluster.folder}/web-key.pem"),
        ("shop.example", "localhost"),
    ):
        assert old in text, old
        text = text.replace(old, new)
    with nginx(cluster.folder / "nginx", text, secure):
        yield f"http://localhost:{clear}", f"https://localhost:{secure}"


@contextlib.contextmanager
def nginx(folder: Path, servers: str, port: int) -> Iterator[None]:
    """Run nginx with ``servers`` in its http block, once it listens on ``port``."""
    assert NGINX is not None, "the test is skipped without nginx"
    folder.mkdir()
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    temporary = "".join(f"{kind}_temp_path {folder}/{kind};\n" for kind in kinds)
    (folder / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {folder}/pid; events {{}}\n"
        f"http {{\naccess_log {folder}/access.log;\n{temporary}{servers}}}\n"
    )
    process = subprocess.Popen([NGINX, "-e", "stderr", "-c", folder / "nginx.conf"])

    def listens() -> bool:
        assert process.poll() is None, "nginx has ended"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    try:
        eventually(listens, "nginx listens")
        yield
    finally:
        process.kill()
        process.wait()
