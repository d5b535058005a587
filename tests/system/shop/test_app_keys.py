"""App keys in real processes, on both engines."""

import json
import ssl
import subprocess
import threading
from contextlib import closing
from http.client import HTTPConnection

import pytest

from tests.system.bookkeeping import OPERATOR, run_tool, running, use_engine
from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.webhooks import PRIVATE, Endpoint
from tests.web.woocommerce.app_fixture import basic

APP = {"name": "erp", "scope": "read"}


@pytest.fixture
def cluster(tmp_path):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster:
        listen = f"listen = tcp:{cluster.console_port}:interface=127.0.0.1\n"
        cluster.configure(extra=PRIVATE + listen + "proxies = 127.0.0.1\n")
        yield cluster


@pytest.fixture
def callback(cluster, tmp_path):
    """An HTTPS server on loopback, whose certificate the cluster trusts."""
    command = (
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem "
        "-subj /CN=app -addext subjectAltName=IP:127.0.0.1"
    )
    subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    cluster.environment = {"SSL_CERT_FILE": str(tmp_path / "cert.pem")}
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "cert.pem", tmp_path / "key.pem")
    with Endpoint() as endpoint:
        endpoint.socket = context.wrap_socket(endpoint.socket, server_side=True)
        threading.Thread(target=endpoint.serve_forever, daemon=True).start()
        yield endpoint
        endpoint.shutdown()


def status_of(cluster, path, authorization, body=None):
    headers = {
        "Authorization": authorization,
        "X-Forwarded-Proto": "https",
        "X-Forwarded-For": "127.0.0.1",
    }
    with closing(
        HTTPConnection("127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX)
    ) as http:
        http.request(
            "POST" if body else "GET", path, body and json.dumps(body), headers
        )
        return http.getresponse().status


def read(cluster, key, resource="orders"):
    return status_of(cluster, f"/wp-json/wc/v3/{resource}", basic(key))


@pytest.mark.parametrize("is_postgresql", [False, True])
def test_approve_use_and_revoke(cluster, callback, request, is_postgresql):
    def approve(path):
        url = f"https://127.0.0.1:{callback.server_port}{path}"
        body = APP | {"user_id": "7", "callback_url": url}
        status = status_of(
            cluster, "/api/v1/apps/approve", f"Bearer {shop.session}", body
        )
        return status, json.loads(callback.received[path][0][1])

    if is_postgresql:
        use_engine(cluster, request.getfixturevalue("server").database("apps"))
    with running(cluster) as shop:
        status, key = approve("/gone")
        assert (status, read(cluster, key)) == (409, 401)
        status, key = approve("/key")
        assert (status, read(cluster, key, "reports")) == (204, 404)
        eventually(
            lambda: shop.staff("list_apps")["apps"][0]["refusals"], "it is saved"
        )
        assert read(cluster, key) == 200
        shop.staff("remove_token", name="erp")
        assert read(cluster, key) == 401
    assert key["consumer_secret"] not in cluster.logs()


def test_copy_and_restore(cluster, server):
    with running(cluster) as shop:
        key = shop.staff("create_app_key", **APP)
        run_tool(cluster, "backup", "--with-credentials", "whole.backup")
        run_tool(cluster, "backup", "--without-credentials", "bare.backup")
    run_tool(cluster, "check")
    copied, whole, bare = (server.database(f"apps_{n}") for n in range(3))
    run_tool(cluster, "copy", "--to", copied)
    for url, backup in ((copied, None), (whole, "whole.backup"), (bare, "bare.backup")):
        use_engine(cluster, url)
        if backup:
            run_tool(cluster, "restore", backup)
        with running(cluster):
            assert read(cluster, key) == (401 if url == bare else 200)
