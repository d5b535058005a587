"""A base class for tests of pages that come from the cache."""

from typing import Any

import msgspec
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError, Code
from cartnet.shop.catalogue.cache import InventoryEvent
from cartnet.shop.catalogue.results import Item
from tests.web.pages.shop_fixture import PagesTestCase


class CachingTestCase(PagesTestCase):
    """Changes made with ``call`` bypass the web server, like those through another."""

    caches_pages = True
    poll_error: Code | None = None
    poll_seconds = 0.0

    def setUp(self) -> None:
        super().setUp()
        send = self.console.inventory.call

        def call(name: str, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
            if name != "get_page_revision":
                return send(name, *args, **options)
            if self.poll_error:
                return fail(ApiError(self.poll_error, "no lease"))
            reply = self.successResultOf(send(name, *args, **options))
            if not self.poll_seconds:
                return succeed(reply)
            return deferLater(self.console.clock, self.poll_seconds, lambda: reply)

        self.patch(self.console.inventory, "call", call)

    def set_stock(self, item: str, stock: int) -> None:
        """Change only an item's stock, as a sale does."""
        args = {"item": item, "stock": stock}
        self.successResultOf(self.console.shop.call("set_stock", args, resend=False))

    def hide_in_feed(self, item: str) -> None:
        """Tell only the web server, as if the replica that it reads were behind."""
        self.console.refresh_catalogue()
        catalogue, hidden = self.console.catalogue, Item(item, "", 1, 1, hidden=True)
        catalogue.apply(InventoryEvent(catalogue.revision + 1, False, (hidden,), ()))

    def start_outage(self, *calls: str) -> None:
        send, self.poll_error = self.console.calls.call, "unavailable"

        def call(request: Any, caller: Any) -> Deferred[object]:
            if request.call in calls:
                return fail(ApiError("unavailable", "down"))
            return send(request, caller)

        self.patch(self.console.calls, "call", call)
        self.console.clock.advance(1)

    def calls_for(self, url: str) -> list[str]:
        self.console.calls.requests.clear()
        self.get(url)
        return [each.call for each in self.console.calls.requests]
