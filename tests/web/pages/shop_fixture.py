"""An in-memory shop with the real templates."""

from itertools import count
from pathlib import Path
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import ShopConfig
from cartnet.web.http.proxies import TrustedProxies
from tests.web.http_harness import HOST, ConsoleHarness, asset_folder
from tests.web.pages.documents import Document

ORIGIN = f"http://{HOST}"
PROXY = "10.0.0.1"
PICTURES = [f"{digit * 64}.jpg" for digit in "abc"]

_ORDER_NUMBERS = count(700_001)


def publish_review(
    console: ConsoleHarness,
    item: str,
    rating: int,
    reply: str | None = None,
    **content: str,
) -> str:
    """Publish a review by a new order, and return that order's id."""
    shop, result_of = console.shop, SynchronousTestCase().successResultOf
    order = f"1e9c-{next(_ORDER_NUMBERS)}"
    review = {"order": order, "items": [item], "item": item, "rating": rating}
    stored = result_of(
        shop.call("store_product_review", review | content, resend=False)
    )
    change = {
        "review": msgspec.json.decode(stored)["id"],
        "status": "published",
        "reply": reply,
    }
    leader, session = shop.inventory.leader, console.operator()
    assert leader is not None
    result_of(shop.send(leader, "change_product_review", change, session=session))
    return order


class PagesTestCase(SynchronousTestCase):
    """A shop in euros that starts without items, and trusts the proxy at ``PROXY``."""

    config = ShopConfig(name="Lumen", currency="EUR")
    caches_pages = False
    is_demo = False

    def setUp(self) -> None:
        self.console = ConsoleHarness(
            asset_folder(Path(self.mktemp())),
            proxies=TrustedProxies([PROXY]),
            settings=self.config,
            caches_pages=self.caches_pages,
            is_demo=self.is_demo,
        )
        self.addCleanup(self.console.stop)
        self._session = self.console.operator()
        for item in "ABC":
            self.call("remove_item", item=item)

    def call(self, call: str, **arguments: Any) -> Any:
        """Make a call at the inventory's leader, as the operator."""
        shop = self.console.shop
        assert shop.inventory.leader is not None
        sent = shop.send(shop.inventory.leader, call, arguments, session=self._session)
        return self.successResultOf(sent)

    def put(self, item: str, name: str = "", **fields: Any) -> None:
        defaults = {"name": name or item, "price": 1250, "stock": 9}
        self.call("put_item", item=item, **defaults | fields)

    def put_variant(self, size: str, colour: str, **fields: Any) -> None:
        options = {"Size": size, "Colour": colour}
        self.put(f"{size}-{colour}", group="Shirt", options=options, **fields)

    def get(self, url: str) -> bytes:
        """Return the body of a page that must exist, following a redirect."""
        response = self.console.request("GET", url)
        if response.status == 302:
            response = self.console.request("GET", response.headers["location"])
        self.assertEqual(response.status, 200, url)
        return response.body

    def page(self, url: str) -> Document:
        return Document(self.get(url))
