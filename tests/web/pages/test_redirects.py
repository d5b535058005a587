"""Old addresses, as browsers and crawlers request them."""

import pytest
from twisted.internet.defer import fail

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue.merger import IDLE_SECONDS
from cartnet.shop.redirects.routes import REDIRECT_DELAY_SECONDS_MAX
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard


class RedirectTests(PagesTestCase):
    def redirect(self, targets: dict[str, str]) -> int:
        body = {"redirects": [{"source": s, "target": t} for s, t in targets.items()]}
        bearer = f"Bearer {self._session}"
        return self.console.api("POST", "/redirects", body, Authorization=bearer).status

    def outcome(self, path: str) -> int | str:
        """Return the target or else the status, which no Accept header may change."""
        outcomes = set()
        for accept in ("text/html", "*/*"):
            found = self.console.request("GET", path, Accept=accept)
            is_moved = found.status == 301
            outcomes.add(found.headers["location"] if is_moved else found.status)
        (outcome,) = outcomes
        return outcome

    def check(self, expected: dict[str, int | str]) -> None:
        self.assertEqual({path: self.outcome(path) for path in expected}, expected)

    def test_products(self) -> None:
        self.put("hat/0", handle="hat", hidden=True)
        self.put("hat/1", handle="hat")
        self.put("hat/2", handle="hat")
        self.put("cap", handle="mütze")
        self.put("draft", handle="draft", hidden=True)
        self.put("gone", handle="gone")
        self.call("remove_item", item="gone")
        hat = "/items/hat%2F1"
        self.check(
            {
                "/products/hat": hat,
                "/products/Hat/?variant=42": hat,
                "/en-ca/collections/sale/products/hat": hat,
                "/product/hat": hat,
                "/produkt/m%c3%bctze/": "/items/cap",
                f"/product/hat/?{'x' * 5000}": hat,
                "/products/draft": 404,
                "/products/gone": 404,
                "/products/hat/more": 404,
                "/products/%00%ff": 404,
            }
        )
        self.assertEqual(self.console.request("HEAD", "/products/hat").status, 301)
        self.assertEqual(self.console.request("POST", "/products/hat").status, 404)

    def test_hidden_or_removed_variant_leads_to_its_product(self) -> None:
        for size in ("L", "M", "S", "XS"):
            self.put(f"coat/{size}", group="Coat", option=size)
        self.call("change_item", item="coat/XS", handle="coat")
        self.call("change_item", item="coat/S", handle="parka")
        self.put("tee", hidden=True)
        self.put("tee~~Red", group="Tee", option="Red")
        self.put("draft", group="Draft", handle="draft", hidden=True)
        self.check({"/items/coat%2FXS": 200})
        self.call("change_item", item="coat/S", hidden=True)
        self.call("change_item", item="coat/L", handle="other")
        self.call("remove_item", item="coat/XS")

        gone = ["/items/coat%2FXS", "/items/coat%2FS?choose"]
        gone += ["/products/coat", "/products/parka", "/shop/coats/coat/"]
        self.check(dict.fromkeys(gone, "/items/coat%2FL?choose"))
        self.check({"/items/tee": "/items/tee~~Red?choose"})
        missing = ["/items/draft", "/products/draft", "/items/x", "/items/%00"]
        self.check(dict.fromkeys(missing, 404))
        targets = self.call("check_redirect_targets", targets=gone + missing)
        self.assertEqual(targets["missing"], missing)
        self.redirect(dict.fromkeys(gone, "/search"))
        self.check(dict.fromkeys(gone, "/search"))

    def rename(self, category: str, to: str) -> None:
        body, bearer = {"category": category, "to": to}, f"Bearer {self._session}"
        found = self.console.api(
            "POST", "/categories/rename", body, Authorization=bearer
        )
        self.assertEqual(found.status, 200, found.json)
        self.console.shop.clock.pump([IDLE_SECONDS] * 3)  # Let the job finish.

    def test_old_addresses_of_former_categories(self) -> None:
        names = "Men > Hats", "Women > Hats", "Bags", "Sale > Bags", "Sale > Mugs"
        for number, name in enumerate((*names, "Home > Mugs > Big")):
            self.put(str(number), category=name)
        self.put("draft", category="Secret", hidden=True)
        self.rename("Men", "Gents")
        self.rename("Gents", "Him")
        self.rename("Bags", "Totes")
        self.rename("Home > Mugs", "Home > Cups")
        self.rename("Secret", "Soon")
        self.redirect({"/categories/Old%20Pots": "/categories/Home"})

        self.check(
            {
                "/collections/gents": "/categories/Him",
                "/product-category/men/hats/": "/categories/Gents/Hats",
                "/categories/Gents/Hats": "/categories/Him/Hats",
                "/collections/old-pots": "/categories/Home",
                # A whole path precedes a name, and a present name a former one.
                "/collections/bags": "/categories/Totes",
                "/collections/mugs": "/categories/Sale/Mugs",
                "/collections/hats": 404,
                "/collections/secret": 404,
            }
        )
        former = self.console.api("GET", "/categories/former").json["categories"]
        self.assertIn("Home > Mugs > Big", former)
        self.assertNotIn("Secret", former)
        self.put("tie", category="Men")
        self.check({"/collections/men": "/categories/Men"})

    def test_renamed_category(self) -> None:
        self.put("hat", category="Men > Hats")
        self.rename("Men", "Für ihn")
        new = "/categories/F%C3%BCr%20ihn"
        self.check(
            {
                "/categories/Men": new,
                "/categories/Men/Hats?sort=price": f"{new}/Hats?sort=price",
                f"{new}/Hats": 200,
                "/categories/Mend": 404,
                "/categories/%00%ff": 404,
            }
        )
        self.put("tie", category="Men")
        self.check({"/categories/Men": 200, "/categories/Men/Hats": f"{new}/Hats"})

    def test_redirect_never_shadows_a_page(self) -> None:
        self.put("hat", handle="hat", category="Hats")
        self.call("put_page", slug="terms", title="Terms", text="")
        pages = ["/", "/search", "/items/hat", "/categories/Hats", "/pages/terms"]
        missing = ["/items/x", "/categories/X", "/pages/About_Us", "/products/x", "/x"]
        others = ["/products/hat", "/api/v1/x"]
        self.check(dict.fromkeys(missing, 404))
        self.redirect(dict.fromkeys(pages + missing + others, "/pages/new?a=1#b"))
        self.redirect({"/old-hat": "/products/hat"})

        self.check(dict.fromkeys(pages, 200))
        self.check(dict.fromkeys(missing, "/pages/new?a=1#b"))
        self.check({"/products/hat": "/items/hat", "/old-hat": "/items/hat"})
        self.check({"/api/v1/x": 404})

    def test_old_categories(self) -> None:
        names = "Coffee Mugs", "Men > Hats", "Women > Hats", "Öl & Tee", "Men > Чай"
        for number, name in enumerate(names):
            self.put(str(number), category=name, handle=f"h{number}")
        self.put("draft", category="Secret", hidden=True)
        self.put("bib", category="1-2 years")
        mugs, hats = "/categories/Coffee%20Mugs", "/categories/Women/Hats"
        self.check(
            {
                "/collections/all": "/products",
                "/shop/": "/products",
                "/shop/page/2/": "/products",
                "/collections/coffee-mugs": mugs,
                "/en-ca/collections/coffee-mugs/blue?page=2": mugs,
                "/shop/coffee-mugs/": mugs,
                "/product-category/women/hats/page/3/": hats,
                "/product-category/women/hats-women/": hats,
                "/produkt-kategorie/oel-tee/": "/categories/%C3%96l%20%26%20Tee",
                "/collections/%d1%87%d0%b0%d0%b9": "/categories/Men/%D0%A7%D0%B0%D0%B9",
                "/shop/men/hats/h1/": "/items/1",
                "/collections/hats": 404,
                "/collections/12-years": 404,
                "/collections/secret": 404,
                "/collections/%00%ff": 404,
                "/collections/men/products/gone": 404,
                "/shop/men/gone/": 404,
            }
        )
        stored = ["/shop", "/collections/coffee-mugs", "/shop/men/hats/h1"]
        self.redirect(dict.fromkeys(stored, "/search"))
        self.check(dict.fromkeys(stored, "/search"))

    def test_other_site_gets_nothing_from_the_request(self) -> None:
        url = "https://blog.example/blog"
        self.redirect({"/blog": url, "/search": url})
        loop = self.console.request("GET", "/blog/", Host="blog.example")
        self.assertEqual(loop.status, 404)
        self.check({"/blog/?to=//a.example%0d%0a": url, "/blog/x": 404, "/search": 200})

    @pytest.mark.full
    def test_target_is_a_plain_path_or_url(self) -> None:
        for target in (
            *("//evil.example", "/\\evil.example", "/\t/evil.example", "/a\r\nb: c"),
            *("https://a@evil.example", "javascript:1", "", " /a", "https:///a"),
            *("https://a.example/\r\nb: c", "https://a.example\n", "https://a\\b"),
        ):
            self.assertEqual(self.redirect({"/a": target}), 400, target)

    def test_unknown_paths_stay_away_from_the_inventory(self) -> None:
        self.redirect({"/old": "/"})
        calls, send = [], self.console.shop.send

        def record(member, call, *args, **options):
            calls.append(call)
            return send(member, call, *args, **options)

        self.patch(self.console.shop, "send", record)
        self.check({f"/wp-admin/{number}.php": 404 for number in range(10)})
        self.assertEqual(
            [call for call in calls if "redirect" in call],
            ["get_redirect_fingerprints"],
        )

        # Another web server stores a redirect.
        self.call("put_redirects", redirects=[{"source": "/new", "target": "/"}])
        self.console.shop.clock.advance(REDIRECT_DELAY_SECONDS_MAX)
        self.check({"/old": "/", "/new": "/"})

    def test_outage_is_not_a_404(self) -> None:
        self.put("hat", handle="hat")
        self.redirect({"/old": "/"})
        error = ApiError("unavailable", "the inventory is down")
        self.patch(self.console.shop, "send", lambda *_, **__: fail(error))
        self.check(dict.fromkeys(("/products/hat", "/old", "/unknown"), 503))
