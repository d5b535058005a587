"""Assets and small pictures are served from memory after their first request."""

import re
from unittest.mock import patch

import pytest

from cartnet.web.http import file_cache
from cartnet.web.http.file_cache import CachedResponse
from cartnet.web.site import app
from tests.shop.pictures.photos import encode, name_of, noise, small
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

PICTURE = f"/pictures/{name_of(small(0))}"


@pytest.fixture
def console(tmp_path, monkeypatch):
    monkeypatch.setattr(file_cache, "FILE_CACHE_BYTES_MAX", 300_000)
    monkeypatch.setattr(file_cache, "_LARGEST_FILE_BYTES", 200_000)
    folder = asset_folder(tmp_path / "assets")
    (folder / "large.txt").write_bytes(bytes(200_000))
    library = PictureGroup(tmp_path / "pictures").library
    console = ConsoleHarness(folder, pictures=library, origins=("https://a.example",))
    upload(console, small(0))
    yield console
    console.stop()
    library.stop()


def upload(console, data):
    bearer = f"Bearer {console.operator()}"
    assert console.api("POST", "/pictures", data, Authorization=bearer).status == 201


def asset(console, name="js/a.js"):
    page = console.request("GET", "/operator").body.decode()
    return re.search(r"/static/\w+/", page)[0] + name


def fetch(console, url, method="GET", **options):
    """Return the response, and whether it was sent without routing the request."""
    with patch.object(
        CachedResponse, "send", autospec=True, side_effect=CachedResponse.send
    ) as send:
        connection = console.connect(secure=options.pop("secure", False))
        response = connection.request(method, url, **options)
    assert connection.transport.value() == b""
    assert connection.is_open == ("Connection" not in options)
    assert response.headers.pop("date")
    assert response.headers.pop("x-request-id")
    return response, send.called


def test_cached_responses_equal_the_handlers(console):
    variants = (
        {"method": "HEAD"},
        {"If_None_Match": "*"},
        {"Accept_Encoding": "gzip"},
        {"secure": True},
        {"Connection": "close"},
        {},
    )
    for url in (asset(console), asset(console, "accents/1a7f5a.css"), PICTURE):
        fetch(console, url, "HEAD")
        for number, options in enumerate(variants):
            expected, is_cached = fetch(console, f"{url}?new={number}", **options)

            assert expected.status == (304 if "If_None_Match" in options else 200)
            assert not is_cached
            assert fetch(console, url, **options) == (expected, True)


def test_cached_responses_count_towards_their_routes(console):
    for url in (asset(console), PICTURE) * 3:
        fetch(console, url)

    metrics = console.request("GET", "/metrics", Host="localhost").body.decode()
    for route in ("/static/{version}/{path:name}", "/pictures/{name}"):
        assert re.search(rf'(?m)_total{{.*"{re.escape(route)}".*}} 3(\.0)?$', metrics)


def test_other_requests_reach_their_handlers(console):
    large = encode(noise(250, 200), "PNG")
    upload(console, large)
    fetch(console, PICTURE)

    for method, url, status in (
        ("DELETE", PICTURE, 405),
        ("GET", f"{PICTURE}?width=161", 400),
        ("GET", f"/pictures/{name_of(small(1))}", 404),
        ("GET", f"/pictures/{name_of(large)}", 200),
        ("GET", asset(console, "large.txt"), 200),
        ("GET", "/static/0123456789abcdef/js/a.js", 404),
        ("GET", "/favicon.ico", 200),
        ("GET", "/operator", 200),
    ) * 2:
        response, is_cached = fetch(console, url, method)
        assert (response.status, is_cached) == (status, False), url


@pytest.mark.parametrize("disconnects", [False, True])
def test_large_asset_waits_for_a_slow_client(console, monkeypatch, disconnects):
    """Otherwise every connection would buffer its own copy of a theme's large file."""
    monkeypatch.setattr(app, "HTTP_REQUESTS_MAX", 1)
    url = asset(console, "large.txt")
    connection = console.connect()
    transport = connection.transport

    def write_and_pause(data):
        transport.io.write(data)
        transport.producer.pauseProducing()

    with patch.object(transport, "write", write_and_pause):
        connection.send("GET", url)

    assert len(transport.value()) < 200_000
    assert console.api("GET", "/inventory").status == 200
    if disconnects:
        transport.loseConnection()
    else:
        transport.producer.resumeProducing()
        assert connection.read_response().body == bytes(200_000)
    assert console.site._api.when_idle().called
    assert fetch(console, url, "HEAD")[0].headers["content-length"] == "200000"


def test_a_flood_of_queries_evicts_only_its_own_entries(console):
    for url in (PICTURE, PICTURE, *(f"{PICTURE}?{n}" for n in range(100))):
        console.request("GET", url)

    cached = [fetch(console, PICTURE + query)[1] for query in ("", "?0", "?99")]
    assert cached == [True, False, True]
