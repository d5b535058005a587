"""Cards and items' pages show ratings and reviews, and still come from the cache."""

from typing import Any

import pytest

from cartnet.shop.product_reviews import queries
from cartnet.web.pages.catalogue import EXTRA_WAIT_SECONDS_MAX
from cartnet.web.pages.lease import CACHED_PAGE_SECONDS_MAX
from tests.web.pages.documents import Document
from tests.web.pages.page_cache_fixture import CachingTestCase
from tests.web.pages.shop_fixture import publish_review

pytestmark = pytest.mark.standard

CALLS = {"get_product_ratings", "list_product_reviews"}
REVIEWS = "li[@class='product-review']"
TEXTS = f"{REVIEWS}/p[@class='typed']"
POLICY = "p[@id='reviews-policy']"


class ProductReviewTests(CachingTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.put("lamp", category="Light", compare_at_price=2000)
        self.put("bulb", category="Light")
        self.change_settings(product_reviews=True, home_offers=True)

    def change_settings(self, **changes: Any) -> None:
        body = {"expected_version": self.call("get_settings")["version"], **changes}
        bearer = f"Bearer {self._session}"
        response = self.console.api("PATCH", "/settings", body, Authorization=bearer)
        self.assertEqual(response.status, 200, response.body)

    def review(self, item: str, rating: int, **content: str) -> str:
        return publish_review(self.console, item, rating, **content)

    def test_cards_and_structured_data_have_the_same_rating(self) -> None:
        for rating in (5, 4, 4, 4):
            self.review("lamp", rating)

        cards = "li[@data-item='lamp']/p[@class='item-rating']"
        for url, count in (("/", 2), ("/search?q=lamp", 1), ("/items/bulb", 1)):
            labels = self.page(url).values(cards, "aria-label")
            self.assertEqual(labels, ["4.3 out of 5 stars, 4 reviews"] * count, url)
        page = self.page("/items/lamp")
        self.assertEqual(page.texts("a[@href='#reviews']"), ["4.3 4 reviews"])
        self.assertEqual(
            page.structured_data["Product"]["aggregateRating"],
            {
                "@type": "AggregateRating",
                "ratingValue": 4.3,
                "ratingCount": 4,
                "bestRating": 5,
                "worstRating": 1,
            },
        )

    def test_product_without_reviews_has_no_rating(self) -> None:
        self.assertNotIn("list_product_reviews", self.calls_for("/items/bulb"))
        self.assertNotRegex(self.get("/items/bulb"), rb'(?i)rating|id="reviews"')

    def test_variants_share_their_groups_rating(self) -> None:
        for size, rating in (("S", 1), ("M", 5)):
            self.put_variant(size, "Red")
            self.review(f"{size}-Red", rating)
        self.change_settings(language="de")

        page = self.page("/items/S-Red")

        group = page.structured_data["ProductGroup"]
        self.assertEqual(group["aggregateRating"]["ratingValue"], 3)
        self.assertFalse([v for v in group["hasVariant"] if "aggregateRating" in v])
        self.assertEqual(page.texts("a[@href='#reviews']"), ["3,0 2 Bewertungen"])
        self.assertEqual(len(page.texts(REVIEWS)), 2)

    def test_names_texts_and_replies_stay_text(self) -> None:
        name, text = '"><img src=x> %(shop)s', "</script><b>{{ 7 * 7 }}</b>\n&amp; *a*"
        reply = "<a href='/x'>Sorry</a> https://example.org"
        self.change_settings(name="<i>Lumen</i>")
        order = self.review("lamp", 1, name=name, text=text, reply=reply)

        page = self.page("/items/lamp")

        self.assertEqual(page.texts(f"{REVIEWS}/div/bdi"), [name])
        self.assertEqual(page.texts(TEXTS), [text])
        replied = page.texts("div[@class='shop-reply']/p")
        self.assertEqual(replied, ["Reply from <i>Lumen</i>", reply])
        self.assertNotRegex(str(page.structured_data), "img|script>|Sorry")
        self.assertNotIn(order.partition("-")[2].encode(), self.get("/items/lamp"))

    def test_imported_reviews_are_marked_and_explained(self) -> None:
        self.review("lamp", 5)
        page = self.page("/items/lamp")
        self.assertIn("Verified purchase", page.texts(REVIEWS)[0])
        self.assertRegex(
            page.texts(POLICY)[0], r"^Only customers .* bad reviews alike.$"
        )

        old = {"fingerprint": "a" * 32, "item": "lamp", "created_at": 1, "rating": 2}
        self.call("add_uploaded_reviews", reviews=[old])
        self.console.clock.advance(CACHED_PAGE_SECONDS_MAX)

        page = self.page("/items/lamp")
        self.assertEqual(page.texts("a[@href='#reviews']"), ["3.5 2 reviews"])
        review = page.texts(REVIEWS)[1]
        self.assertIn("From our previous shop, not verified here", review)
        self.assertNotIn("Verified purchase", review)
        self.assertIn("count towards the average", page.texts(POLICY)[0])

    def test_imported_reviews_are_explained_while_they_count(self) -> None:
        self.patch(queries, "REVIEWS_PER_PAGE", 1)
        self.review("lamp", 5)
        old = {"fingerprint": "a" * 32, "item": "lamp", "created_at": 1, "rating": 2}
        self.call("add_uploaded_reviews", reviews=[old])

        page = self.page("/items/lamp")
        self.assertIn("Verified purchase", page.texts(REVIEWS)[0])
        self.assertIn("previous shop", page.texts(POLICY)[0])

        review = self.call("find_product_reviews")["reviews"][-1]["id"]
        hiding = {"review": review, "status": "hidden", "reason": "off_topic"}
        self.call("change_product_review", **hiding)
        self.review("lamp", 4)
        self.console.clock.advance(CACHED_PAGE_SECONDS_MAX)

        self.assertNotIn("previous shop", self.page("/items/lamp").texts(POLICY)[0])

    def test_links_lead_through_all_reviews(self) -> None:
        self.patch(queries, "REVIEWS_PER_PAGE", 2)
        for size in "SM":
            self.put_variant(size, "Red")
        for text in "abc":
            self.review("S-Red", 5, text=text)
            self.console.clock.advance(1)

        first = self.page("/items/S-Red?choose")
        url = first.link("Older reviews").removesuffix("#reviews")
        last = self.page(url)

        self.assertEqual([first.texts(TEXTS), last.texts(TEXTS)], [["c", "b"], ["a"]])
        self.assertNotIn(
            "previous shop", first.texts(POLICY)[0] + last.texts(POLICY)[0]
        )
        self.assertIsNone(last.chosen_item)
        self.assertEqual(last.link("Newest reviews"), "/items/S-Red?choose=#reviews")
        self.assertNotIn(b"Older reviews", self.get(url))
        self.assertEqual(last.canonical, first.canonical)
        rel = first.values("section[@id='reviews']//a", "rel")
        self.assertEqual(rel, ["next nofollow"])
        self.assertIn(b"Disallow: /*?*reviews=\n", self.get("/robots.txt"))
        self.assertEqual(self.page("/items/S-Red?reviews=%00").texts(TEXTS), ["c", "b"])

    def test_pages_are_cached_and_show_a_change_within_a_minute(self) -> None:
        self.review("lamp", 5)
        for url in ("/", "/items/lamp"):
            self.assertIn("get_product_ratings", self.calls_for(url))
            self.assertEqual(self.calls_for(url), [])

        self.review("lamp", 1)
        self.console.clock.advance(CACHED_PAGE_SECONDS_MAX)

        for url in ("/", "/items/lamp"):
            self.assertIn(b"3.0 out of 5 stars", self.get(url))

    def test_no_call_is_made_while_the_setting_is_off(self) -> None:
        self.review("lamp", 5)
        self.get("/items/lamp")
        self.change_settings(product_reviews=False)

        for url in ("/", "/items/lamp"):
            self.assertFalse(CALLS.intersection(self.calls_for(url)))
            self.assertNotRegex(self.get(url), rb"(?i)rating")

    def test_pages_survive_an_outage_of_reviews(self) -> None:
        self.review("lamp", 5)

        self.start_outage("list_product_reviews")
        page = self.page("/items/lamp")
        self.assertIn("cannot be shown", page.texts("section[@id='reviews']")[0])

        self.start_outage("get_product_ratings")
        self.assertEqual(self.page("/items/lamp").chosen_item, "lamp")
        self.assertEqual(self.page("/").cards, ["bulb", "lamp"])
        self.assertNotRegex(self.get("/items/lamp"), rb"(?i)rating|data-stale")

    def test_page_does_not_wait_for_slow_ratings(self) -> None:
        self.review("lamp", 5)
        self.console.calls.holds = "get_product_ratings"
        wire = self.console.connect()
        wire.send("GET", "/items/lamp")

        self.console.clock.advance(EXTRA_WAIT_SECONDS_MAX)

        self.assertEqual(Document(wire.read_response().body).chosen_item, "lamp")
        self.console.calls.release()
        self.assertIn(b"5.0 out of 5 stars", self.get("/items/lamp"))
