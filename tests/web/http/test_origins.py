"""Listed sites may call the API with bearer tokens, and never with cookies."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from cartnet.base.limits import HTTP_BODY_BYTES_MAX
from cartnet.config.configuration import parse
from tests.web.http_harness import HOST, PASSWORD, ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

SITE = "https://www.example.com"
ALLOW = "access-control-allow-origin"


@pytest.fixture
def console(tmp_path: Path) -> Iterator[ConsoleHarness]:
    text = f"[console]\norigins = HTTPS://WWW.example.com:443/ http://{HOST}\n"
    console = ConsoleHarness(asset_folder(tmp_path), origins=parse(text, "x").origins)
    yield console
    console.stop()


def test_preflight(console: ConsoleHarness) -> None:
    response = console.api("OPTIONS", "/cart", Origin=SITE)

    assert (response.status, response.headers[ALLOW]) == (204, SITE)
    assert "Authorization" in response.headers["access-control-allow-headers"]
    assert "access-control-allow-credentials" not in response.headers


def test_only_bearer_tokens_count(console: ConsoleHarness) -> None:
    token = console.token()
    for credentials, status in (
        ({"Authorization": f"Bearer {token}"}, 200),
        ({"Cookie": f"cartnet_session={token}"}, 401),
    ):
        response = console.api("GET", "/cart", Origin=SITE, **credentials)
        assert (response.status, response.headers[ALLOW]) == (status, SITE)


def test_login_leaves_the_cookies_session_alone(console: ConsoleHarness) -> None:
    cookie = f"cartnet_session={console.token()}"
    login = {"username": "ann", "password": PASSWORD}

    response = console.api("POST", "/session", login, Origin=SITE, Cookie=cookie)

    assert response.status == 200
    assert "set-cookie" not in response.headers
    assert console.api("GET", "/cart", Cookie=cookie).status == 200


def test_own_pages_keep_their_cookies_if_listed(console: ConsoleHarness) -> None:
    cookie = f"cartnet_session={console.token()}"
    response = console.api("GET", "/cart", Origin=f"http://{HOST}", Cookie=cookie)
    assert response.status == 200


@pytest.mark.parametrize(
    "origin", ["null", "http://www.example.com", f"{SITE}:8443", f"{SITE}.example"]
)
def test_other_sites_are_refused(console: ConsoleHarness, origin: str) -> None:
    for method, status in ("GET", 403), ("OPTIONS", 405):
        response = console.api(method, "/session", Origin=origin)
        assert (response.status, response.headers["vary"]) == (status, "Origin")
        assert ALLOW not in response.headers


def test_rejections_before_the_body_are_readable(console: ConsoleHarness) -> None:
    cookie = f"cartnet_session={console.operator()}"
    body = b" " * (HTTP_BODY_BYTES_MAX + 1)
    for path, status in ("/session", 413), ("/pictures", 401):
        response = console.api("POST", path, body, Origin=SITE, Cookie=cookie)
        assert (response.status, response.headers[ALLOW]) == (status, SITE)


@pytest.mark.parametrize("path", ["/operator", "/metrics", "/ws", "/wp-json"])
def test_only_the_api_is_opened(console: ConsoleHarness, path: str) -> None:
    assert ALLOW not in console.request("GET", path, Origin=SITE).headers
