"""Behind Caddy, an export that fails does not look complete."""

import sys

from tests.system.clusters import temporary_cluster
from tests.system.hosts.documented_caddy import documented_caddy, needs_caddy
from tests.system.https import certify, curl

pytestmark = needs_caddy

FAILING_EXPORT = """
import runpy, sys
from twisted.internet import reactor
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.web.files import file_response, order_export
from cartnet.web.http import channel

async def generate_orders(*_):
    for _ in range(8):
        yield b'"An order"\\r\\n' * 10_000
        await pause(reactor, 0.01)
    raise ApiError("unavailable", "The shard has no leader.")

order_export.generate_orders = generate_orders
file_response.DOWNLOAD_PREPARATION_SECONDS_MAX = %d
channel.HttpRequest.internal_error = lambda *_: None
sys.argv = sys.argv[2:]
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""Runs ``twistd`` with an export that fails after a megabyte, and logs no traceback."""


def download(tmp_path, preparation_seconds):
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        certify(cluster.folder)
        wrapper = [sys.executable, "-c", FAILING_EXPORT % preparation_seconds]
        cluster.start("all", wrapper=wrapper)
        cluster.wait_for_output("all", "serving after")
        with documented_caddy(cluster.folder, [cluster.console_port] * 3) as origin:
            return curl(cluster.folder, f"{origin}/api/v1/orders.csv")


def test_an_early_failure_is_an_error(tmp_path):
    response = download(tmp_path, 600)

    assert response.status == 503
    assert "An order" not in response.text


def test_a_late_failure_ends_the_file_with_an_error(tmp_path):
    response = download(tmp_path, 0)

    *orders, error, rest = response.text.splitlines()
    assert (response.status, len(orders)) == (200, 80_000)
    assert error.startswith('"ERROR: This file is incomplete.')
    assert rest == '"' or rest.startswith('"curl:')  # Newer Caddys report the failure.
