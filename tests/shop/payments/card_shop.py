"""A shop in memory that talks to the fake Stripe through Stripe's real library."""

import json
from dataclasses import replace
from types import SimpleNamespace
from typing import Any
from unittest import mock

import msgspec
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.stripe.job import StripeJob
from cartnet.shop.payments.stripe.library import StripeLibrary
from tests.fake_stripe.account import Account
from tests.fake_stripe.server import WEBHOOK_SECRET, FakeStripe, sign
from tests.shop import market
from tests.shop.memory import EPOCH, memory_seams, quiet

URL = "https://shop.example"


def inline_library(stripe: FakeStripe, secret_key: str | None = None) -> StripeLibrary:
    """Return a client that makes its requests in the calling thread."""

    def run(on_result: Any, request: Any) -> None:
        try:
            result = request()
        except Exception:
            on_result(False, Failure())
        else:
            on_result(True, result)

    reactor = SimpleNamespace(callFromThread=lambda call, result: call(result))
    secret_key = secret_key or stripe.secret_key
    library = StripeLibrary(secret_key, WEBHOOK_SECRET, stripe.url, reactor, quiet())
    library._threads.callInThreadWithCallback = run  # type: ignore[assignment]
    return library


class CardShop(market.Market):
    """Sells the item A for 10.00, to be paid by card within 30 minutes.

    :ivar job_log: The events that the background job has logged.
    """

    def __init__(
        self, stripe: FakeStripe, version: int = versions.NEWEST, **options: Any
    ) -> None:
        self.stripe = stripe

        def environment(clock: Any, token_bytes: Any) -> Any:
            def wall() -> float:
                return EPOCH + clock.seconds()

            for account in stripe.accounts.values():
                account.now = wall
            plain = memory_seams(clock, token_bytes)
            return replace(plain, wall=wall, stripe=inline_library(stripe))

        with mock.patch.object(market, "memory_seams", environment):
            super().__init__(
                ShopConfig(url=URL), has_stripe=True, version=version, **options
            )
        self.change(currency="EUR", payment_methods=[{"id": "stripe"}])
        self.staff("put_item", item="A", name="A", price=1000, stock=1000)
        self.ada = self.log_in("s1", "ada")
        self.job_log: list[Any] = []
        self.job = self.new_job()

    @property
    def account(self) -> Account:
        return self.stripe.account

    def use_key(self, secret_key: str) -> None:
        """Go on with another key, as after a restart with a changed configuration."""
        self.stripe.secret_key = secret_key
        service = self.router.stripe
        api = inline_library(self.stripe)
        service.api = service.refunds._api = service.disputes._api = api

    def use_url(self, url: str) -> None:
        """Go on at another address, as after a restart with another ``[shop] url``."""
        service = self.router.stripe
        service._url = service.refunds._url = url

    def new_job(self) -> StripeJob:
        shards = {name: self.clients[name] for name in ("s1", "s2")}
        records = PaymentRecords(self.clients["it"], ShardIds(shards), self.clock, 3)
        return StripeJob(self.job_context(self.job_log), self.router.stripe, records)

    def stop(self) -> None:
        self.job.on_step_down()
        super().stop()
        assert not [event for event in self.job_log if "log_failure" in event]

    def skip(self, seconds: float) -> None:
        """Jump ahead in time, then let the background tasks run."""
        self.clock.advance(seconds)
        self.run(3)

    def staff(self, call: str, **args: Any) -> Any:
        return self.ask(call, self.operator, **args)

    def change(self, **settings: Any) -> None:
        version = self.staff("get_settings")["version"]
        self.staff("change_settings", expected_version=version, **settings)

    def get(self, order: str) -> Any:
        return self.staff("get_order", order=order)

    def due(self) -> list[str]:
        """Return the orders for which staff are told to pay a refund."""
        found = self.staff("find_orders", any_refund=True)["orders"]
        return [order["id"] for order in found]

    def unmatched(self) -> list[tuple[str, int, str]]:
        payments = self.staff("list_unmatched_payments")["payments"]
        return [(p["reference"], p["amount"], p["reason"]) for p in payments]

    def start(self, **checkout: Any) -> tuple[str, str]:
        """Order one unit, and return the order's id and the address of its page."""
        order = self.order(self.ada, **checkout)["id"]
        return order, self.ask("start_payment", self.ada, order=order)["url"]

    def paid_order(self) -> tuple[str, str]:
        """Order one unit and pay. Return the ids of the order and of the payment."""
        order, page = self.start()
        payment = self.account.pay(page)
        self.deliver()
        return order, payment

    def refund(self, order: str, amount: int) -> None:
        key = f"refund{len(self.get(order).get('refunds', ()))}-{order}"
        self.staff("refund_order", order=order, amount=amount, key=key)

    def refunds(self, order: str) -> list[tuple[int, str]]:
        return [(r["amount"], r["status"]) for r in self.get(order).get("refunds", ())]

    def mails(self, order: str, *, to_owner: bool = False) -> list[str]:
        """Return the subjects of the mails that an order's events call for."""
        messages = self.messages(order, to_owner=to_owner)
        return [each.subject.removeprefix("cartnet: ") for each in messages]

    def messages(self, order: str, *, to_owner: bool = False) -> list[Any]:
        self.run(2)
        events = self.staff("list_order_events")["events"]
        states = [msgspec.convert(e["order"], Order) for e in events]
        settings = self.settings
        mails = [
            owner_mail(settings, "owner@shop.example", each)
            if to_owner
            else customer_mail(settings, each)
            for each in states
            if each.id == order
        ]
        return [each for each in mails if each]

    def deliver(self, *events: Any) -> None:
        """Deliver some events as webhooks, by default the latest."""
        service = self.router.stripe
        for each in events or self.account.events[-1:]:
            body = json.dumps(each).encode()
            if event := service.api.parse_event(body, sign(body)):
                self.wait(Deferred.fromCoroutine(service.handle_event(event)))
