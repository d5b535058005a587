"""Behind a proxy, an export that the server aborts ends with the error row."""

import csv
import http.client
import io
import ssl
import sys
from contextlib import closing, contextmanager, suppress

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.hosts.documented_caddy import documented_caddy, needs_caddy
from tests.system.https import NGINX, certify, shipped_nginx

pytestmark = needs_caddy
needs_nginx = pytest.mark.skipif(NGINX is None, reason="nginx is not installed")

ENDLESS_EXPORT = """
import runpy, sys
from twisted.internet.defer import Deferred
from cartnet.web.files import file_response, order_export, response_stream

async def generate_orders(*_):
    try:
        for _ in range(%d):
            yield b'"An order","12.00"\\r\\n' * 10_000
        await Deferred()
    finally:
        open("export-ended", "w").close()

order_export.generate_orders = generate_orders
file_response.DOWNLOAD_PREPARATION_SECONDS_MAX = 0
response_stream.DOWNLOAD_STALL_SECONDS_MAX = %d
sys.argv = sys.argv[2:]
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""Runs ``twistd`` with an export that sends some pages of 200 kB, and then waits."""

FEW_PAGES = 1
MANY_PAGES = 200
"""More than fit into the buffers between the server and a client that does not read."""


@contextmanager
def behind_caddy(cluster):
    with documented_caddy(cluster.folder, [cluster.console_port] * 3) as origin:
        yield origin


@contextmanager
def behind_nginx(cluster):
    with shipped_nginx(cluster) as (_, origin):
        yield origin


@contextmanager
def download(tmp_path, proxy, pages, stall_seconds=600):
    """Yield the cluster, and a response whose body has not been read."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        certify(cluster.folder)
        script = ENDLESS_EXPORT % (pages, stall_seconds)
        cluster.start("all", wrapper=[sys.executable, "-c", script])
        cluster.wait_for_output("all", "serving after")
        context = ssl.create_default_context(cafile=cluster.folder / "root.pem")
        with proxy(cluster) as origin:
            client = http.client.HTTPSConnection(
                origin.removeprefix("https://"),
                context=context,
                timeout=CONDITION_SECONDS_MAX,
            )
            with closing(client):
                client.request("GET", "/api/v1/orders.csv")
                with client.getresponse() as response:
                    yield cluster, response


def assert_ends_with_error_row(response):
    body = bytearray()
    with suppress(http.client.IncompleteRead):  # Not every proxy hides the abort.
        while piece := response.read1():
            body += piece
    assert body.endswith(b'Download it again."\r\n"'), body[-100:]
    *_, last = csv.reader(io.StringIO(body[:-1].decode()), strict=True)
    assert last[0].startswith("ERROR:")


@pytest.mark.parametrize("pages", [FEW_PAGES, MANY_PAGES])
@pytest.mark.parametrize(
    "proxy", [behind_caddy, pytest.param(behind_nginx, marks=needs_nginx)]
)
def test_stop(tmp_path, proxy, pages):
    with download(tmp_path, proxy, pages) as (cluster, response):
        cluster.stop()
        assert_ends_with_error_row(response)


def test_client_that_pauses_for_too_long(tmp_path):
    with download(tmp_path, behind_caddy, MANY_PAGES, 1) as (cluster, response):
        eventually((cluster.folder / "export-ended").exists, "the export has ended")
        assert_ends_with_error_row(response)
