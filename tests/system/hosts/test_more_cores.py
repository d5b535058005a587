"""The manual's recipe for several web servers behind Caddy works.

``test_systemd.py`` tests its units.
"""

import json
import re

import pytest

from tests.system.clusters import free_ports, temporary_cluster
from tests.system.deployment.servers import TOP
from tests.system.hosts.documented_caddy import documented_caddy, needs_caddy
from tests.system.https import certify, curl

pytestmark = needs_caddy


@pytest.fixture
def shop(tmp_path):
    """Yield the cluster, the extra web servers' ports, and Caddy's address."""
    unit = (TOP / "deploy" / "console.conf").read_text()
    options = re.search(r"(?m)^ExecStart=.* cartnet (.*)", unit)[1]
    groups, ports = {"lb": 1, "s1": 1, "it": 1}, free_ports(2)
    with temporary_cluster(tmp_path / "shop", groups) as cluster:
        listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
        cluster.configure(extra=f"[console]\nlisten = {listen}\nproxies = 127.0.0.1\n")
        certify(cluster.folder)
        cluster.start_all()
        for port in map(str, ports):
            cluster.start(port, *options.replace("%i", port).split())
            cluster.wait_for_output(port, "serving after")
        with documented_caddy(cluster.folder, [cluster.console_port, *ports]) as origin:
            yield cluster, ports, origin


def test_visitors_are_spread_and_outlive_their_web_server(shop):
    cluster, ports, origin = shop

    def fetch(url, *options):
        response = curl(cluster.folder, url, *options)
        assert response.status in (200, 201), response
        return response.text

    def post(path, body):
        browser = ("-b", "cookies", "-c", "cookies", "-H", f"Origin: {origin}")
        url = f"{origin}/api/v1{path}"
        return json.loads(fetch(url, *browser, "--json", json.dumps(body)))

    def servers_of(route):
        return [p for p in ports if route in fetch(f"http://127.0.0.1:{p}/metrics")]

    for number in range(2, 255):
        fetch(f"{origin}/robots.txt", "--interface", f"127.0.0.{number}")
        if servers_of("/robots.txt") == ports:
            break
    assert servers_of("/robots.txt") == ports

    # The doctor compares these ids, to detect a copy of the shop on another server.
    urls = origin, f"http://127.0.0.1:{cluster.console_port}"
    public, local = (json.loads(fetch(f"{url}/connection")) for url in urls)
    assert public["server"] == local["server"]

    script = re.search(r'"(/static/\S+\.js)"', fetch(f"{origin}/items/A"))[1]
    post("/session/guest", {})
    for _ in range(8):
        post("/cart/items", {"item": "A", "quantity": 1})
    (in_use,) = servers_of("/cart/items")

    cluster.kill(str(in_use))

    # Caddy retries a GET until its health check has noticed. It cannot resend a body.
    assert fetch(origin + script)
    assert post("/checkout", {"contact": {"email": "a@example.org"}})["total"] == 800
