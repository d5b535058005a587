"""The events that a webhook in WooCommerce's format receives."""

from base64 import b32decode
from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from twisted.internet.defer import fail

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.notifications.delivery import DELIVERY_SUSPEND_SECONDS
from cartnet.shop.orders.statuses import status_of
from cartnet.shop.webhooks.job import WebhooksJob
from cartnet.shop.webhooks.succession import BOOKMARK_SECONDS
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import PASSWORD
from tests.shop.staff_orders.entries import CASH_SALE, MUG, cancel, enter

pytestmark = pytest.mark.standard

URL = "http://localhost:1/"


class HookShop(Bookshop):
    """Records the topic and the order's number of each delivery."""

    def __init__(self, monkeypatch, **options):
        super().__init__(**options)
        self.received = []
        self.statuses = []

        async def encode(context, order):
            self.statuses.append(status_of(order))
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

    def connect_staff(self):
        self.ask("create_account", username="cyd", password=PASSWORD)
        self.staff("put_staff", user="cyd", rights=["orders"])
        self.ask("put_webhook", self.log_in_staff(), url=URL, topic="order.created")

    def log_in_staff(self):
        return self.ask("login", username="cyd", password=PASSWORD)["session"]

    def enrol(self):
        session = self.log_in_staff()
        secret = b32decode(self.ask("begin_totp", session, password=PASSWORD)["secret"])
        code = TOTP(secret, 6, SHA1(), 30).generate(self.environment.wall()).decode()
        self.ask("confirm_totp", session, code=code)

    def receiver(self):
        return self.staff("list_receivers")["receivers"][0]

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


@pytest.mark.parametrize("is_enrolled", [True, False])
def test_events_wait_while_the_owners_rights_are_withheld(shop, is_enrolled):
    shop.connect_staff()
    shop.sell()
    shop.staff("require_totp", required=True)
    shop.sell()
    shop.sell()
    shop.skip(DELIVERY_SUSPEND_SECONDS + 60)
    assert shop.received == [("created", 1)]
    assert "second factor" in shop.receiver()["why"]

    if is_enrolled:
        shop.enrol()
    else:
        shop.staff("require_totp", required=False)
    shop.run(7)
    assert shop.received == [("created", number) for number in (1, 2, 3)]
    assert shop.receiver()["why"] is None


def test_the_requirement_holds_no_webhook_of_a_token_or_the_operator(shop):
    shop.connect_staff()
    shop.connect("cyd", f"{URL}token")
    shop.staff("put_webhook", url=f"{URL}operator", topic="order.created")
    shop.staff("require_totp", required=True)
    shop.sell()
    assert shop.received == 2 * [("created", 1)]


def test_events_wait_while_the_second_factor_cannot_be_checked(shop, monkeypatch):
    shop.connect_staff()
    shop.enrol()
    shop.staff("require_totp", required=True)

    def without_accounts(call):
        down = ApiError("unavailable", "no leader")
        return lambda name, *args, **named: (
            fail(down) if name == "get_account" else call(name, *args, **named)
        )

    with monkeypatch.context() as patch:
        for shard in shop.shards.values():
            patch.setattr(shard, "call", without_accounts(shard.call))
        shop.sell()
        assert shop.received == []
    shop.run(7)
    assert shop.received == [("created", 1)]


def test_an_order_that_is_handed_over_sends_both_topics(shop):
    shop.connect("created")
    shop.connect("updated", topic="order.updated")

    enter(shop, CASH_SALE)
    shop.run(7)

    assert sorted(shop.received) == [("created", 1), ("updated", 1)]


def test_swap_is_one_update(shop):
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=1)
    order = shop.buy()
    shop.run(3)
    shop.connect("erp", topic="order.updated")

    shop.staff("swap_items", key="k", order=order["id"], swaps=[MUG | {"to": "cup"}])
    shop.run(3)

    assert shop.received == [("updated", 1)]


@pytest.mark.parametrize("shop", [{"receivers": (CUSTOMERS,)}], indirect=True)
def test_resent_confirmation_is_no_update(shop):
    order = shop.buy()
    shop.run(3)
    shop.connect("erp", topic="order.updated")

    shop.staff("resend_confirmation", key="k", order=order["id"])
    shop.pay(order)
    shop.run(3)

    assert (shop.received, shop.statuses) == ([("updated", 1)], ["processing"])


def test_unsettled_exchange_is_delivered_as_on_hold(shop):
    original = shop.staff("ship_order", order=shop.pay(shop.buy())["id"])
    units = {"returned": [MUG], "lines": [MUG]}
    quote = shop.staff("quote_exchange", order=original["id"], **units)
    shop.run(3)
    shop.connect("erp", topic="order.updated")
    free = enter(shop, quote["arguments"])
    shop.run(3)

    cancel(shop, original)
    shop.staff("correct_order", order=free["id"], contact={"email": "new@x.org"})
    shop.run(3)

    assert (shop.statuses[0], shop.statuses[-1]) == ("processing", "on-hold")
