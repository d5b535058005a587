"""What a search engine finds: links, the sitemap, and the addresses in both."""

from urllib.robotparser import RobotFileParser

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.web.pages.identifiers import to_sku
from tests.web.pages.documents import Document, crawl, sitemap_urls
from tests.web.pages.shop_fixture import ORIGIN, PICTURES, PROXY, PagesTestCase

pytestmark = pytest.mark.standard

AWKWARD = (
    "</script><script>alert(1)</script>",
    "<!--<script>",
    "\"'><img src=x onerror=alert(1)>",
    "{{ 7*7 }} {% raw %} %(name)s %s",
    "a/b?c=d&amp;e#f+g%2F\\",
    "\u202eقنديل\u2028🪔 ]]>",
    "..",
    ".",
)


class CrawlTests(PagesTestCase):
    """A crawler that runs no scripts."""

    @pytest.mark.full
    def test_reaches_every_item(self) -> None:
        """Links and the sitemap each lead to all items and categories for sale."""
        items = {f"n{n}" for n in range(60)}
        for n in range(60):
            self.put(f"n{n}", category=f"Top {n % 15} > Sub {n % 2}", stock=n % 3)
        for size, colour in (("S", "Red"), ("M", "Blue"), ("L", "Blue"), ("L", "Grey")):
            self.put_variant(size, colour)
            items.add(f"{size}-{colour}")
        self.put("secret", hidden=True, category="Secret")

        pages = {url: page for url, page in crawl(self.get) if page}
        listed = sitemap_urls(self.get, ORIGIN)

        self.assertEqual({page.chosen_item for page in pages.values()}, {*items, None})
        self.assertEqual(len(listed), 1 + 15 + 30 + len(items))
        self.assertEqual({pages[url].chosen_item for url in listed}, {*items, None})
        for url in listed:
            self.assertEqual(pages[url].canonical, ORIGIN + url)

    def test_text_stays_text(self) -> None:
        """Awkward names come back unchanged from every place that shows them."""
        for text in AWKWARD:
            options = {text[:20]: text[:20]}
            fields = {"description": text, "category": f"{text} > {text}"}
            self.put(text, text, group=text, options=options, **fields)
            self.put(f"{text}2", group=text, options={text[:20]: "other"}, **fields)

        pages = {url: page for url, page in crawl(self.get) if page}

        by_item = {
            pages[url].chosen_item: pages[url] for url in sitemap_urls(self.get, ORIGIN)
        }
        for text in AWKWARD:
            page = by_item[text]
            group = page.structured_data["ProductGroup"]
            shown = [
                *page.texts("h1"),
                *page.texts("div[@id='description']"),
                *page.texts("ol/li")[1:],
                *(page.meta[name] for name in ("og:title", "og:description")),
                *(group["name"], group["description"]),
            ]
            self.assertEqual(set(shown), {text})
            self.assertEqual(group["hasVariant"][0]["sku"], to_sku(text))
        for page in pages.values():
            self.assertEqual(page.texts("img"), [])
            self.assertEqual(len(page.texts("script")), 3 + len(page.structured_data))
        found = self.page("/search?q=%22%3E%3Cimg")
        self.assertEqual(found.values("input[@id='search']", "value"), ['"><img'])
        self.assertEqual(found.texts("title"), ['Search for “"><img” · Lumen'])

    def test_empty_shop(self) -> None:
        """An empty shop has a home page and a valid sitemap."""
        self.assertEqual(self.page("/").texts("h2"), ["No products yet"])
        self.assertEqual(sitemap_urls(self.get, ORIGIN), ["/"])
        for name in ("items-1", "items-00", "items-x", "other"):
            response = self.console.request("GET", f"/sitemap-{name}.xml")
            self.assertEqual(response.status, 404, name)

    def test_robots(self) -> None:
        """robots.txt names the sitemap, and keeps crawlers out of the API only."""
        robots = RobotFileParser()
        robots.parse(self.get("/robots.txt").decode().splitlines())

        self.assertEqual(robots.site_maps(), [f"{ORIGIN}/sitemap.xml"])
        for path in ("/", "/items/A", "/search?q=a", "/pictures/a.jpg", "/static/1/a"):
            self.assertTrue(robots.can_fetch("bot", path), path)
        for path in ("/api/v1/cart", "/operator"):
            self.assertFalse(robots.can_fetch("bot", path), path)


class AddressTests(PagesTestCase):
    """Absolute addresses in a shop without ``[shop] url``."""

    def addresses(self, address: str, **headers: str) -> tuple[str | None, ...]:
        """Return an item's canonical address, its ``og:url`` and the sitemap's."""
        self.put("a", picture=PICTURES[0])
        item, robots = (
            self.console.request("GET", path, address=address, secure=False, **headers)
            for path in ("/items/a", "/robots.txt")
        )
        page = Document(item.body)
        return page.canonical, page.meta.get("og:url"), robots.body.decode().split()[-1]

    def test_trusted_proxy(self) -> None:
        """A trusted proxy supplies the scheme."""
        item = "https://a.example/items/a"
        self.assertEqual(
            self.addresses(PROXY, Host="a.example", X_Forwarded_Proto="https"),
            (item, item, "https://a.example/sitemap.xml"),
        )

    def test_unknown_proxy(self) -> None:
        """Behind any other proxy, pages do not guess their absolute address."""
        headers = {"X_Forwarded_Proto": "https", "X_Forwarded_Host": "b.example"}
        self.assertEqual(
            self.addresses("10.0.0.2", **headers),
            ("/items/a", None, f"{ORIGIN}/sitemap.xml"),
        )

    def test_invalid_host(self) -> None:
        """A Host header that is not a host name appears nowhere."""
        host = 'a.example/"<'
        home = self.console.request("GET", "/", Host=host)
        self.assertEqual(Document(home.body).canonical, "/")
        for path in ("/robots.txt", "/sitemap.xml"):
            self.assertEqual(self.console.request("GET", path, Host=host).status, 400)


class ConfiguredAddressTests(PagesTestCase):
    """Absolute addresses in a shop with ``[shop] url``."""

    config = ShopConfig(url="https://lumen.example/")

    def test_url_overrides_the_request(self) -> None:
        """The configured address is used, whatever host and proxy a request names."""
        self.put("a")
        response = self.console.request("GET", "/items/a", Via="1.1 proxy")

        self.assertEqual(
            Document(response.body).canonical, "https://lumen.example/items/a"
        )
        self.assertEqual(
            sitemap_urls(self.get, "https://lumen.example"), ["/", "/items/a"]
        )
