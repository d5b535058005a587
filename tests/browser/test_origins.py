"""Chromium lets a listed site call the API, and never with the shop's cookie."""

import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from playwright.sync_api import Browser

from tests.system.clusters import temporary_cluster
from tests.system.https import SINGLE

FETCH = """([url, options]) =>
    fetch(url, options).then((response) => response.json(), () => "blocked")"""
SHOW = """(src) => Object.assign(new Image(), { src }).decode().then(() => true)"""


def test_listed_site(chromium: Browser, tmp_path: Path) -> None:
    (tmp_path / "index.html").write_text("<!doctype html><title>Blog</title>")
    handler = partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with (
        ThreadingHTTPServer(("127.0.0.1", 0), handler) as blog,
        temporary_cluster(tmp_path / "cluster", SINGLE, console=True) as cluster,
        chromium.new_context() as context,
    ):
        # Another port is the same site to a cookie, so SameSite does not withhold it.
        site = f"http://127.0.0.1:{blog.server_port}"
        shop = f"http://127.0.0.1:{cluster.console_port}"
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write(f"origins = {site}\n")
        cluster.start_all()
        page, url = context.new_page(), f"{shop}/api/v1/session"
        login = {"username": "operator", "password": cluster.operator_password()}
        token = context.request.post(url, data=login).json()["session"]
        bearer = {"headers": {"Authorization": f"Bearer {token}"}}
        picture = context.request.post(
            f"{shop}/api/v1/pictures",
            data=page.screenshot(),
            headers={"Content-Type": "image/png"},
        ).json()["picture"]
        threading.Thread(target=blog.serve_forever, daemon=True).start()
        try:
            page.goto(site)
            logout = {"method": "DELETE", "credentials": "include"}
            assert page.evaluate(FETCH, [url, logout]) == "blocked"
            assert page.evaluate(FETCH, [url, bearer])["user"] == "operator"
            assert page.evaluate(SHOW, f"{shop}/pictures/{picture}")

            page.goto(f"http://localhost:{blog.server_port}")
            assert page.evaluate(FETCH, [url, bearer]) == "blocked"
        finally:
            blog.shutdown()
