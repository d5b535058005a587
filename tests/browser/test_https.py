"""Chromium shops over HTTPS: at an ``ssl:`` port, and through nginx."""

from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.browsers import PASSWORD, WAIT_MS
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.https import NGINX, SINGLE, certify, endpoint, shipped_nginx


def shop_at(chromium: Browser, cluster: ProcessCluster, url: str) -> None:
    """Register, wait for a live update over the WebSocket, and add to the cart."""
    # Chromium has no option to trust a root. The tests with curl verify the chain.
    with chromium.new_context(base_url=url, ignore_https_errors=True) as context:
        context.set_default_timeout(WAIT_MS)
        page = context.new_page()
        sockets: list[str] = []
        page.on("websocket", lambda socket: sockets.append(socket.url))
        page.goto("/#/register")
        page.get_by_label("Username").fill("ann")
        page.get_by_label("Password", exact=True).fill(PASSWORD)
        page.get_by_role("button", name="Create account").click()
        expect(page.get_by_role("link", name="Account of ann")).to_be_visible()
        expect(page.locator("#connection")).to_have_text("Live")

        with cluster.operator() as operator:
            lamp = {"item": "A", "name": "Desk lamp", "price": 1250, "stock": 9}
            operator.call("put_item", lamp)
        page.get_by_role("button", name="Add Desk lamp to cart").click()
        expect(page.locator("#cart-total")).to_have_text("12.50")

        assert set(sockets) == {f"{url.replace('https', 'wss')}/ws"}
        assert "__Host-cartnet_session" in [each["name"] for each in context.cookies()]


def test_ssl_port(chromium: Browser, tmp_path: Path) -> None:
    """The console serves pages and the WebSocket on its own TLS port."""
    with temporary_cluster(tmp_path / "cluster", SINGLE) as cluster:
        certify(cluster.folder)
        cluster.start_all("--console", endpoint(cluster.console_port))
        shop_at(chromium, cluster, f"https://localhost:{cluster.console_port}")


@pytest.mark.skipif(NGINX is None, reason="nginx is not installed")
def test_nginx(chromium: Browser, tmp_path: Path) -> None:
    """The shipped nginx configuration proxies both the pages and the WebSocket."""
    with temporary_cluster(tmp_path / "cluster", SINGLE, console=True) as cluster:
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
        certify(cluster.folder)
        cluster.start_all()
        with shipped_nginx(cluster) as (_, url):
            shop_at(chromium, cluster, url)
