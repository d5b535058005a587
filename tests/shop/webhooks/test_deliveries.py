"""The events that a webhook in WooCommerce's format receives."""

from __future__ import annotations

from dataclasses import replace

import pytest

from cartnet.base import versions
from cartnet.shop.webhooks.job import WebhooksJob
from cartnet.shop.webhooks.succession import BOOKMARK_SECONDS
from tests.shop.books.bookshop import Bookshop

pytestmark = pytest.mark.standard

URL = "http://localhost:1/"


class HookShop(Bookshop):
    """Records the topic and the order's number of each delivery."""

    def __init__(self, monkeypatch, **options):
        super().__init__(**options)
        self.received = []

        async def encode(context, order):
            return str(order.number).encode()

        async def deliver(network, url, body, headers, wall):
            self.received.append((headers["X-WC-Webhook-Event"], int(body)))

        monkeypatch.setattr("cartnet.shop.webhooks.subscriber.deliver", deliver)
        context = self.job_context(self.logged)
        self.webhooks = WebhooksJob(replace(context, encode_for_app=encode))
        self.webhooks.on_elected()

    def connect(self, name, url=URL, topic="order.created", **args):
        token = self.staff("create_token", name=name, rights=["orders"])["token"]
        webhook = self.ask("put_webhook", token, url=url, topic=topic, **args)
        self.run(3)
        return webhook["id"]

    def sell(self, **args):
        self.buy(**args)
        self.run(3)

    def revoke(self, name):
        self.staff("remove_token", name=name)
        self.run(3)


@pytest.fixture
def shop(monkeypatch, request):
    shop = HookShop(monkeypatch, **getattr(request, "param", {}))
    yield shop
    shop.webhooks.on_step_down()
    shop.stop()


def test_order_that_starts_as_processing_is_also_updated(shop):
    shop.change_settings(payment_methods=[{"id": "on_delivery"}, {"id": "outside"}])
    for event in "created", "updated":
        shop.connect(event, topic=f"order.{event}")
    for method in "on_delivery", "outside":
        shop.sell(payment_method=method)
    assert sorted(shop.received) == [("created", 1), ("created", 2), ("updated", 1)]


@pytest.mark.parametrize("is_revoked_first", [True, False])
def test_new_key_gets_the_waiting_events_once(shop, is_revoked_first):
    shop.sell()
    shop.connect("old", paused=True)
    shop.sell()
    if is_revoked_first:
        shop.revoke("old")
    shop.sell()
    shop.connect("elsewhere", f"{URL}other")
    assert shop.received == []

    shop.staff("remove_webhook", webhook=shop.connect("new"))
    if not is_revoked_first:
        shop.revoke("old")
    shop.connect("third")
    assert shop.received == [("created", 2), ("created", 3)]


def test_nothing_waits_after_a_deletion_or_a_week(shop):
    shop.staff("remove_webhook", webhook=shop.connect("deleted", paused=True))
    shop.sell()
    shop.connect("old")
    shop.revoke("old")
    shop.sell()
    shop.webhooks.on_step_down()
    shop.skip(BOOKMARK_SECONDS)
    shop.webhooks.on_elected()
    shop.connect("new")
    assert shop.received == []


@pytest.mark.parametrize("shop", [{"version": versions.V9}], indirect=True)
def test_earlier_format_starts_at_the_end_of_the_feed(shop):
    shop.connect("old", paused=True)
    shop.sell()
    shop.revoke("old")
    shop.connect("new")
    assert shop.received == []
