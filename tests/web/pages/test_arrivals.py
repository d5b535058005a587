"""The requests that count as visits, and the redirects that keep their sources."""

from typing import Any

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.shop.visits.sources import DIRECT, Source
from cartnet.web.pages.arrivals.robots import is_robot
from tests.web.http_harness import HttpResponse
from tests.web.pages.page_cache_fixture import CachingTestCase
from tests.web.pages.shop_fixture import PROXY

pytestmark = pytest.mark.standard

WEBKIT = "AppleWebKit/537.36 (KHTML, like Gecko)"
CHROME = f"Mozilla/5.0 (X11; Linux x86_64) {WEBKIT} Chrome/140.0.0.0 Safari/537.36"
GOOGLE = "https://www.google.de/"


@pytest.mark.parametrize(
    "name",
    [
        CHROME,
        "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0",
        f"Mozilla/5.0 (Linux; Android 13; CUBOT P80) {WEBKIT} Chrome/140.0.0.0",
        f"Mozilla/5.0 (Linux; Android 15; wv) {WEBKIT} Instagram 350.0 (Google/google)",
    ],
)
def test_a_browser_is_no_robot(name: str) -> None:
    assert not is_robot(name)


@pytest.mark.parametrize(
    "name",
    [
        "",
        "curl/8.14.1",
        f"{CHROME} (compatible; Googlebot/2.1)",
        f"{CHROME} Chrome-Lighthouse",
        CHROME.replace("Chrome", "HeadlessChrome"),
    ],
)
def test_a_declared_robot_is_recognised(name: str) -> None:
    assert is_robot(name)


class ArrivalTestCase(CachingTestCase):
    """A shop with all statistics, which records the calls to its tally."""

    config = ShopConfig(name="Lumen", currency="EUR", url="https://www.lumen.example")

    def setUp(self) -> None:
        super().setUp()
        self.put("hat", handle="hat")
        self.change_settings(statistics="all")
        self.counted: list[tuple[str, Source, str]] = []
        self.patch(
            self.console.visits,
            "count",
            lambda day, source, client: self.counted.append((day, source, client())),
        )

    def change_settings(self, **changes: Any) -> None:
        body = {"expected_version": self.call("get_settings")["version"], **changes}
        bearer = f"Bearer {self._session}"
        response = self.console.api("PATCH", "/settings", body, Authorization=bearer)
        self.assertEqual(response.status, 200, response.body)

    def arrive(self, url: str = "/", method: str = "GET", **more: Any) -> HttpResponse:
        headers: dict[str, Any] = {
            "Accept": "text/html",
            "Sec_Fetch_Dest": "document",
            "Sec_Fetch_Site": "cross-site",
            "User_Agent": CHROME,
        }
        return self.console.request(method, url, **headers | more)

    def sources(self, url: str = "/", **more: Any) -> list[Source]:
        """Send a request, and return the sources that it adds."""
        self.counted.clear()
        self.arrive(url, **more)
        return [source for _, source, _ in self.counted]


class CountingTests(ArrivalTestCase):
    def test_new_cached_and_revalidated_pages_count_once_each(self) -> None:
        tag = self.arrive().headers["etag"]
        self.arrive()
        self.assertEqual(self.arrive(If_None_Match=tag).status, 304)
        self.console.clock.advance(30)  # The cache's lease ends in a quiet shop.
        self.arrive()
        self.assertEqual(len(self.counted), 4)

    def test_other_requests_do_not_count(self) -> None:
        cases: list[dict[str, Any]] = [
            {"method": "HEAD"},
            {"Sec_Fetch_Dest": None},
            {"Sec_Fetch_Dest": "iframe"},
            {"Sec_Fetch_Site": "same-origin"},
            {"Sec_Purpose": "prefetch;prerender"},
            {"Cache_Control": "max-age=0"},
            {"Cache_Control": "no-cache"},
            {"User_Agent": f"{CHROME} AdsBot"},
            {"Referer": "http://www.shop.example/"},
            {"Referer": "https://lumen.example/"},
            {"url": "/?returned"},
            {"url": "/?token=1&returned=&gclid=1"},
            {"url": "/items/missing"},
            {"url": "/products/hat"},  # A redirect.
            {"url": "/operator"},
        ]
        self.assertEqual([case for case in cases if self.sources(**case)], [])

    def test_an_outages_page_does_not_count(self) -> None:
        self.start_outage("get_product", "get_item", "get_items")
        self.assertEqual(self.arrive("/items/hat").status, 503)
        self.assertEqual(self.counted, [])

    def test_a_customer_who_has_logged_in_counts(self) -> None:
        cookie = f"cartnet_device=1; cartnet_session={self.console.token()}"
        self.assertEqual(self.sources(Cookie=cookie), [DIRECT])

    def test_all_counts_by_campaign(self) -> None:
        expected = {
            "/?x=1&utm_source=News&utm_campaign=%C3%A4": Source("news", None, "ä"),
            "/?gad_source=1&gclid=abc": Source("google", "cpc"),
            "/?gad_source=1&utm_campaign=tea": Source("google", "cpc", "tea"),
            "/?gclids=1&xgclid=1&q=returned&returned_by=1": Source("google"),
        }
        for url, source in expected.items():
            self.assertEqual(self.sources(url, Referer=GOOGLE), [source])

    def test_visits_counts_only_by_referrer(self) -> None:
        self.change_settings(statistics="visits")
        found = self.sources("/?utm_source=news&gclid=1", Referer=GOOGLE)
        self.assertEqual(found, [Source("google")])

    def test_off_counts_nothing(self) -> None:
        self.change_settings(statistics="off")
        self.assertEqual(self.sources() + self.sources(), [])

    def test_the_day_is_that_of_the_shops_time_zone(self) -> None:
        for zone in ("Pacific/Pago_Pago", "Pacific/Kiritimati"):  # 25 hours apart.
            self.change_settings(timezone=zone)
            self.arrive()
            self.arrive()
        west, cached_west, east, cached_east = (day for day, _, _ in self.counted)
        self.assertLess(west, east)
        self.assertEqual((cached_west, cached_east), (west, east))

    def test_the_client_is_the_visitors_network_unless_a_proxy_hides_it(self) -> None:
        self.arrive(address="192.0.2.7")
        self.arrive(address=PROXY, X_Forwarded_For="2001:db8::1")
        self.arrive(address="127.0.0.1", X_Forwarded_For="192.0.2.7")
        clients = [client for _, _, client in self.counted]
        self.assertEqual(clients, ["192.0.2.7", "2001:db8::/64", ""])


class RedirectTests(ArrivalTestCase):
    def follow(self, url: str, **more: Any) -> tuple[str, str]:
        """Return a redirect's target and its referrer policy."""
        headers = self.arrive(url, **more).headers
        return headers["location"], headers["referrer-policy"]

    def store(self, source: str, target: str) -> None:
        body = {"redirects": [{"source": source, "target": target}]}
        bearer = f"Bearer {self._session}"
        response = self.console.api("POST", "/redirects", body, Authorization=bearer)
        self.assertLess(response.status, 300, response.body)

    def test_every_kind_of_inner_redirect_keeps_the_source(self) -> None:
        self.store("/offers", "/items/hat")
        tags = "utm_source=a+%C3%A4%0D%0A&gbraid=1"
        expected = f"/items/hat?{tags}", "strict-origin-when-cross-origin"
        self.assertEqual(self.follow(f"/products/hat?x=1&{tags}"), expected)
        self.assertEqual(self.follow(f"/products/hat?{tags}", Accept="*/*"), expected)
        self.assertEqual(self.follow(f"/offers?{tags}"), expected)
        self.assertEqual(
            self.follow(f"/products?after=broken&{tags}"),
            (f"/products?{tags}", expected[1]),
        )

    def test_tags_go_between_a_targets_query_and_its_fragment(self) -> None:
        self.store("/old", "/search?q=hat#top")
        self.assertEqual(self.follow("/old?gclid=1")[0], "/search?q=hat&gclid=1#top")

    def test_a_targets_own_tags_win(self) -> None:
        self.store("/flyer", "/?utm_source=flyer")
        target, _ = self.follow("/flyer?utm_source=a&utm_medium=b")
        self.assertEqual(target, "/?utm_source=flyer")

    def test_a_full_address_of_the_shop_itself_keeps_the_source(self) -> None:
        for host in ("shop.example", "lumen.example"):  # `Host`, and `[shop] url`.
            self.store(f"/{host}", f"https://{host}/items/hat")
            self.assertEqual(
                self.follow(f"/{host}?gclid=1"),
                (
                    f"https://{host}/items/hat?gclid=1",
                    "strict-origin-when-cross-origin",
                ),
            )

    def test_tags_do_not_make_an_address_redirect_to_itself(self) -> None:
        self.store("/blog", "https://shop.example/blog")
        self.assertEqual(self.follow("/blog?gbraid=1")[0], "https://shop.example/blog")

    def test_another_site_learns_neither_tags_nor_referrer(self) -> None:
        self.store("/blog", "https://blog.example/")
        found = self.follow("/blog?gclid=1")
        self.assertEqual(found, ("https://blog.example/", "same-origin"))

    def test_off_leaves_redirects_as_they_are(self) -> None:
        self.change_settings(statistics="off")
        found = self.follow("/products/hat?gclid=1")
        self.assertEqual(found, ("/items/hat", "same-origin"))
