"""Every page renders, and every item that is in stock can be put in the cart."""

from typing import Any

import pytest
from msgspec.structs import replace
from twisted.internet.defer import fail, succeed
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.product_reviews import queries
from cartnet.shop.search import finder, option_cache
from cartnet.shop.search import options as search_options
from cartnet.shop.settings.entries import (
    Manufacturer,
    MenuLink,
    ShippingMethod,
    ShopPage,
    Swatch,
)
from cartnet.web.pages import item_page, menu
from cartnet.web.pages.lists import listings
from cartnet.web.pages.templates import Page
from cartnet.web.pages.theme import Theme
from tests.released.templates.coverage import RELEASES, Coverage
from tests.web.http_harness import ConsoleHarness, asset_folder
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PICTURES, publish_review

THEME = Theme(
    "1",
    {"theme.css": b""},
    {
        "head": '<link rel="icon" href="/a.png">',
        **dict.fromkeys(("header", "footer", "product"), "<p>Slot</p>"),
    },
)

SETTINGS = {
    "language": "de",
    "country": "DE",
    "address": "Lumen\nHauptstraße 1",
    "logo": PICTURES[0],
    "accent": "#1a7f5a",
    "headline": "Wohnzimmerbeleuchtung",
    "home_picture": PICTURES[1],
    "home_text": "**Hello**",
    "home_category": "Light",
    "home_categories": True,
    "home_offers": True,
    "menu": (MenuLink("Lamps", "/categories/Light"),),
    "pages": (ShopPage("Terms", "/pages/terms"),),
    "footer_contact": "a@b.example\nMondays only",
    "social_links": (ShopPage("Blog", "https://blog.example"),),
    "picture_shape": "portrait",
    "iban": "DE02120300000000202051",
    "account_holder": "Lumen GmbH",
    "withdrawal": True,
    "product_reviews": True,
    "closed": True,
    "announcement": "Back on Monday",
    "typeface": "serif",
    "always_light": True,
    "tax": "19",
    "filter_options": ("Size", "Colour"),
    "swatches": (
        Swatch("Red", "#cc0000"),
        *(Swatch(f"Grey {n}", f"#{n}0{n}0{n}0") for n in range(6)),
    ),
}
"""Settings that turn on every part of the pages."""


def shirt(size: str, colour: str, **fields: Any) -> dict[str, Any]:
    options = {"Size": size, "Colour": colour}
    return {"group": "Shirt", "options": options, "net_content": "1 kg", **fields}


ITEMS: dict[str, dict[str, Any]] = {
    "lamp": {
        "category": "Light > Desk",
        "pictures": [PICTURES[0], "https://pictures.example/a.jpg"],
        "compare_at_price": 2_000,
        "brand": "Lumen",
        "gtin": "4006381333931",
        "description": "Bright.\n\nSmall.",
        "stock": 2,
    },
    "bulb": {
        "category": "Light > Desk",
        "description_markdown": "**Warm**",
        "preorder_date": "2099-03-05",
    },
    "cup": {"category": "Kitchen", "text_field": {"label": "Name", "max_length": 9}},
    "tea": {"text_field": {"label": "Cut", "choices": ["Whole", "Fine"]}},
    "tin": {"text_field": {"label": "Letter", "choices": list("ABCDEFG")}},
    "vase": {"category": "Kitchen", "available_from": 4_107_949_200},
    "rug": {"category": "Floor", "stock": 0},
    "S-Cap": shirt("S", "Red", group="Cap", stock=0),
    "M-Cap": shirt("M", "Red", group="Cap", stock=0),
    "S-Red": shirt("S", "Red"),
    "M-Red": shirt("M", "Red", price=1_500),
    "M-Blue": shirt("M", "Blue", price=1_500),
    "L-Red": shirt("L", "Red", stock=0),
    **{f"sock-{n}": shirt("M", f"Grey {n}", group="Sock") for n in range(6)},
}

PAGES = (
    "/",
    "/products?in_stock=1&sort=price",
    "/products?options=Size:M",
    "/products?options=Size:XXL",
    "/items/M-Red?choose&keep=Size",
    "/offers",
    "/categories",
    "/categories/Light",
    "/categories/Floor?in_stock=1",
    "/search?q=lamp",
    "/search?q=kitchan",
    "/search?q=nothing",
    "/items/M-Red?choose",
    "/items/L-Red?choose=0",
    "/items/S-Cap?choose",
    "/pages/terms",
)
MISSING_PAGES = ("/items/none", "/categories/None", "/pages/none")
UNSUBSCRIBE = "/unsubscribe?token=a"


class Shop:
    """A new shop, whose pages come from the templates in ``folder``."""

    def __init__(
        self, folder: Any, request: pytest.FixtureRequest, **options: Any
    ) -> None:
        config = ShopConfig(name="Lumen", currency="EUR")
        self.console = ConsoleHarness(folder, settings=config, **options)
        request.addfinalizer(self.console.stop)
        self._session = self.console.operator()

    def call(self, call: str, **arguments: Any) -> None:
        shop = self.console.shop
        sent = shop.send(shop.inventory.leader, call, arguments, session=self._session)
        SynchronousTestCase().successResultOf(sent)

    def set(self, **settings: Any) -> None:
        cache = self.console.settings
        cache.current = replace(cache.current, **settings)

    def fail(self, name: str | None, code: Any, patch: pytest.MonkeyPatch) -> None:
        """Make one call fail from now on, or all calls if ``name`` is None."""
        original = self.console.calls.call

        def call(request: Any, caller: Any) -> Any:
            if name in (None, request.call):
                return fail(ApiError(code, "the test has failed this call"))
            return original(request, caller)

        patch.setattr(self.console.calls, "call", call)

    def page(self, url: str, status: int = 200, method: str = "GET") -> Document:
        response = self.console.request(method, url)
        assert response.status == status, (url, self.console.events[-1:])
        return Document(response.body)

    def visit_all(self) -> None:
        for url in PAGES:
            self.page(url)
        for url in MISSING_PAGES:
            self.page(url, 404)
        for item, fields in ITEMS.items():
            page = self.page(f"/items/{item}")
            if fields.get("stock") != 0:
                assert page.chosen_item == item


@pytest.mark.standard
@pytest.mark.parametrize("release", RELEASES)
def test_every_page(release, tmp_path, monkeypatch, request):
    coverage, folder = Coverage(release, monkeypatch), asset_folder(tmp_path)
    coverage.install(folder / "templates", mail=False)
    coverage.watch(Page, "cartnet.web.pages")

    demo = Shop(folder, request, is_demo=True, theme=THEME)
    demo.console.outside.decide(is_rehearsal=True)
    demo.page("/")
    demo.page("/offers")
    demo.page("/items/A")
    demo.page(UNSUBSCRIBE)
    for item in "ABC":
        demo.call("remove_item", item=item)
    demo.page("/")

    shop = Shop(folder, request)
    for item, fields in ITEMS.items():
        defaults = {"name": item, "price": 1_250, "stock": 9}
        shop.call("put_item", item=item, **defaults | fields)
    shop.call("put_page", slug="terms", title="Terms", text="# Returns")
    shop.visit_all()
    assert {"lamp", "bulb", "cup", "rug"} < set(shop.page("/").texts("li//a"))

    shop.call("change_item", item="lamp", position=1)
    shop.call("put_sale", sale="half", percent="50")
    shop.call("change_settings", expected_version=0, currency="EUR", prior_prices=True)
    shop.set(**SETTINGS)
    for item in ("lamp", "M-Red", "M-Red"):
        publish_review(shop.console, item, 4, name="Bo", text="Good", reply="Thanks")
    old = {"fingerprint": "a" * 32, "item": "lamp", "created_at": 1, "rating": 2}
    shop.call("add_uploaded_reviews", reviews=[old])
    monkeypatch.setattr(queries, "REVIEWS_PER_PAGE", 1)
    monkeypatch.setattr(listings, "HOME_CATEGORIES_MAX", 2)
    monkeypatch.setattr(listings, "CATEGORIES_PER_PAGE", 2)
    monkeypatch.setattr(option_cache, "_LISTS_MAX", 0)  # A limit changes below.
    shop.visit_all()
    shop.page("/withdraw")
    shop.page(UNSUBSCRIBE, 404, "POST")
    with monkeypatch.context() as patch:
        patch.setattr(shop.console.calls, "call", lambda *_: succeed({}))
        shop.page(UNSUBSCRIBE, 200, "POST")
    shop.page("/items/M-Red?reviews=0-0")
    lamp = shop.page("/items/lamp")
    assert lamp.texts("section[@id='reviews']")
    assert "aggregateRating" in lamp.structured_data["Product"]
    refused = shop.page("/products?options=Size", 400)
    assert not any(refused.texts("p[@id='summary']"))

    post = ShippingMethod(
        "post", "Post", 490, countries=("DE",), min_days=2, max_days=4
    )
    maker = Manufacturer("Lumen GmbH")
    shop.set(closed=False, shipping_methods=(post,), manufacturers=(maker,))
    shop.page("/items/bulb")

    shop.set(hide_sold_out=True)
    assert not shop.page("/categories/Floor").cards
    shop.set(hide_sold_out=False)

    # This menu is too long for the header's row, and leaves a subcategory out.
    shop.call("change_item", item="bulb", category="Light > Bulbs")
    monkeypatch.setattr(menu, "_SUBCATEGORIES_SHOWN", 1)
    shop.set(menu=(MenuLink("Lamps and lighting", "/categories/Light"),) * 8)
    shop.page("/offers")

    monkeypatch.setattr(listings, "PRODUCTS_PER_PAGE", 2)
    monkeypatch.setattr(finder, "RESULTS_COUNTED_MAX", 3)
    monkeypatch.setattr(search_options, "OPTION_VALUES_MAX", 1)
    shop.page(*shop.page("/products").values("a[@id='more']", "href"))
    monkeypatch.setattr(item_page, "VARIANTS_BY_OPTION_MAX", 2)
    monkeypatch.setattr(item_page, "RESULTS_PER_PAGE_MAX", 2)
    shop.page("/items/M-Red")

    shop.fail("find_items", "too_large", monkeypatch)
    shop.page("/search?q=a")
    shop.fail(None, "unavailable", monkeypatch)
    shop.page("/categories/Kitchen", 503)
    shop.page(UNSUBSCRIBE, 503, "POST")
    shop.page("/items/lamp")
    coverage.check()
