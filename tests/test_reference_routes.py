"""The reference's index of routes is current, and leaves none out."""

import re

import pytest

from cartnet.web.site.app import HttpApp
from tests.reference import compare_or_rewrite, routes
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, asset_folder


@pytest.fixture(scope="module")
def page():
    return routes.generate_page()


def test_page_is_current(page):
    compare_or_rewrite("routes.md", page)


def test_page_lists_exactly_the_web_servers_routes(page, monkeypatch, tmp_path):
    served = {("GET", "/ws")}  # The site serves it without the application.

    def record(_app, method, path, _handler):
        served.add((method, path.replace("{path:", "{").rstrip("/") or "/"))

    monkeypatch.setattr(HttpApp, "_add_route", record)
    pictures = PictureGroup(tmp_path / "pictures").library
    ConsoleHarness(asset_folder(tmp_path / "assets"), pictures=pictures).stop()

    listed = re.findall(r"(?m)^\| `([A-Z]+) (/\S+)`", page) + [
        (method, path)
        for methods, paths, _ in routes.OTHER_ROUTES
        for method in methods.split()
        for path in paths.split()
    ]
    assert sorted(listed) == sorted(served)
