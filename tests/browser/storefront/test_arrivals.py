"""Only a real browser's arrivals count as visits, and they keep their sources.

The shop is at ``localhost``, so that the blog and the fake Stripe at ``127.0.0.1`` are
other sites. No test intercepts requests, because that would disable Chromium's cache.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from html import escape
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import quote, unquote

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper
from tests.browser.shops import (
    BROOKLYN,
    NEW_YORK,
    fill_address,
    open_guest_checkout,
    set_up,
)
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

CHROME = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36"
BLOG = "127.0.0.1"

Visits = Counter[tuple[str, ...]]


class BlogPost(BaseHTTPRequestHandler):
    """Serves a page with one link, whose target is the query string."""

    def do_GET(self) -> None:
        target = escape(unquote(self.path.partition("?")[2]))
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(f'<a href="{target}">To the shop</a>'.encode())

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture(scope="module")
def blog() -> Iterator[str]:
    with ThreadingHTTPServer((BLOG, 0), BlogPost) as server:
        Thread(target=server.serve_forever).start()
        yield f"http://{BLOG}:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("arrivals") / "cluster"
    with (
        FakeStripe() as stripe,
        temporary_cluster(folder, UNREPLICATED, console=True) as cluster,
    ):
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://localhost:{port}\n{stripe.ini}"
        )
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            settings = {"payment_methods": [{"id": "stripe"}], "statistics": "all"}
            set_up(shop, {**NEW_YORK, "ask": [], **settings})
            shop.put_item("HAT", "Hat", handle="hat")
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    browsers = Browsers(chromium, f"http://localhost:{shop.cluster.console_port}")
    browsers.allow_error("favicon")  # The fake's page has no icon.
    yield browsers
    browsers.close()
    browsers.check()


@pytest.fixture
def page(browsers: Browsers) -> Page:
    return browsers.page(user_agent=CHROME)


@pytest.fixture
def finish(shop: ShopHelper, page: Page) -> Callable[[], Visits]:
    """Provide a function that closes the page, and returns the test's visits."""

    def stored() -> Visits:
        visits: Visits = Counter()
        for each in shop.operator.call("get_sources", {"days": 2})["sources"]:
            source = tuple(each[key] for key in ("name", "medium") if key in each)
            visits[source] += each["visits"]
        return visits

    def finish() -> Visits:
        page.close()
        # A web server sends its counts when it stops, and otherwise after a minute.
        shop.cluster.stop()
        shop.cluster.start_all()
        return stored() - before

    before = stored()
    return finish


def follow_link(page: Page, blog: str, url: str) -> None:
    page.goto(f"{blog}/?{quote(url)}")
    page.get_by_role("link", name="To the shop").click()
    page.wait_for_url("http://localhost:*/**")


def test_reloads_back_and_inner_links_add_nothing(
    browsers: Browsers, page: Page, blog: str, finish: Callable[[], Visits]
) -> None:
    follow_link(page, blog, f"{browsers.url}/products")
    page.reload()
    page.get_by_role("link", name="Desk lamp, brass").first.click()
    page.wait_for_url("**/items/LAMP")
    page.reload()
    page.go_back()
    page.wait_for_url("**/products")
    page.go_back()
    expect(page.get_by_role("link", name="To the shop")).to_be_visible()
    page.go_forward()
    page.wait_for_url("**/products")

    assert finish() == {(BLOG,): 1}


def test_returns_from_stripe_add_nothing(
    page: Page, finish: Callable[[], Visits]
) -> None:
    fill_address(open_guest_checkout(page, {"LAMP": 1}), BROOKLYN)
    page.get_by_role("button", name="Place order for $82.20").click()
    expect(page).to_have_title("Fake Stripe")
    page.go_back()
    page.get_by_role("button", name="Pay by card").click()
    page.get_by_role("link", name="Back", exact=True).click()
    page.get_by_role("button", name="Pay by card").click()
    page.get_by_role("button", name="Pay", exact=True).click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    assert "returned" not in page.url
    page.reload()

    assert finish() == {("direct",): 1}


def test_an_adverts_source_survives_the_redirect_of_an_old_address(
    browsers: Browsers, page: Page, blog: str, finish: Callable[[], Visits]
) -> None:
    follow_link(page, blog, f"{browsers.url}/products/hat?gclid=abc")

    expect(page.get_by_role("heading", name="Hat", exact=True)).to_be_visible()
    assert finish() == {("google", "cpc"): 1}


def test_a_referrer_survives_the_redirect_of_an_old_address(
    browsers: Browsers, page: Page, blog: str, finish: Callable[[], Visits]
) -> None:
    follow_link(page, blog, f"{browsers.url}/products/hat")

    assert page.evaluate("document.referrer") == f"{blog}/"
    assert finish() == {(BLOG,): 1}
