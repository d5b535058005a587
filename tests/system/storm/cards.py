"""Card payments, refunds and a discount code during a storm, with a fake Stripe."""

import threading
import time
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from random import Random
from typing import Any, Final, override

from tests.fake_stripe.errors import RequestError
from tests.fake_stripe.server import FakeStripe
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import ErrorResponse
from tests.system.shoppers import TIMEOUT_SECONDS, ClientThread
from tests.system.storm.returns import WorkloadWithReturns, ignore_conflict

ITEM: Final = "by-card"
STOCK: Final = 100_000
CODE: Final = {"code": "FEW", "percent": "12.5", "uses": 5}
PAUSE_SECONDS: Final = 0.2

SETTINGS: Final = {
    "currency": "EUR",
    "tax": "19",
    "payment_minutes": 1,
    "payment_methods": [{"id": "on_delivery"}, {"id": "stripe"}],
}
"""The other clients choose no method, so they pay on delivery at their usual totals."""


class StripeFaults(threading.Thread):
    """Causes outages of Stripe, and loses, repeats and reorders its webhooks.

    :ivar counts: the number of faults of each kind.
    """

    def __init__(self, stripe: FakeStripe, shop_url: str, random: Random) -> None:
        super().__init__(name="Stripe's faults")
        self.counts: Counter[str] = Counter()
        self.stop_requested = threading.Event()
        self._stripe = stripe
        self._shop_url = shop_url
        self._random = random

    @override
    def run(self) -> None:
        stripe, random, seen = self._stripe, self._random, 0
        while not self.stop_requested.wait(0.5):
            stripe.is_down = random.random() < 0.1
            stripe.lost_responses = 2 * (random.random() < 0.2)  # The retry too.
            self.counts["outages of Stripe"] += stripe.is_down
            outbox = []
            for event in stripe.account.events[seen:]:
                seen += 1
                copies = random.choice((0, 1, 1, 2))
                self.counts["lost webhooks"] += copies == 0
                self.counts["repeated webhooks"] += copies == 2
                outbox += [event] * copies
            random.shuffle(outbox)
            for event in outbox:
                stripe.post_event(self._shop_url, event)
        stripe.is_down, stripe.lost_responses = False, 0


class CardClient(ClientThread):
    """Orders at a quoted total and pays by card, while staff refund and cancel.

    :ivar quoted: the total that the customer saw, by order id.
    :param staff: a staff client that is not logged in yet.
    """

    def __init__(
        self,
        customer: RetryingClient,
        staff: RetryingClient,
        stripe: FakeStripe,
        random: Random,
    ) -> None:
        super().__init__(customer)
        self.quoted: dict[str, int] = {}
        self._staff = staff
        self._account = stripe.account
        self._random = random

    @override
    def run(self) -> None:
        with self._staff:
            super().run()

    @override
    def begin(self) -> None:
        self.customer.sign_up()
        self._staff.log_in()

    @override
    def step(self, number: int) -> None:
        random, order = self._random, self._check_out()
        # Each page is paid, so a second session would charge the order twice.
        pages = [self._open_page(order) for _ in range(random.randrange(3))]
        for page in filter(None, pages):
            with suppress(RequestError):  # The session is paid or expired.
                self._account.pay(page)
        earlier = {"order": random.choice([*self.quoted][-5:])}
        if random.random() < 0.25:
            self._staff.call("cancel_order", earlier)
        else:
            lines = [{"item": ITEM, "quantity": 1}]
            ignore_conflict(
                self._staff.call, "refund_order", {**earlier, "lines": lines}
            )
        self.stop_requested.wait(PAUSE_SECONDS)

    def _check_out(self) -> str:
        call, args = self.customer.call, {"discount_code": CODE["code"]}
        call("add_to_cart", {"item": ITEM, "quantity": 3})
        try:
            quote = call("quote", args)
        except ErrorResponse as error:
            if error.details.get("reason") != "code_used_up":
                raise
            args, quote = {}, call("quote")
        chosen = {**args, "expected_total": quote["total"], "payment_method": "stripe"}
        order: str = call("checkout", chosen)["id"]
        self.quoted[order] = quote["total"]
        return order

    def _open_page(self, order: str) -> str | None:
        """Return the URL of Stripe's page, or None if the order has lapsed."""
        page = ignore_conflict(self.customer.call, "start_payment", {"order": order})
        return None if page is None else page["url"]

    @override
    def progress(self) -> tuple[int, ...]:
        return (len(self.quoted),)

    def verify(self) -> None:
        """Wait until all orders are settled, and compare them with Stripe's books."""
        self.check()
        with self.customer, self._staff:
            eventually(self._is_past_deadlines, "all deadlines pass", pause=1.0)
            eventually(self._is_settled, "orders and refunds are settled", pause=1.0)
            orders = {order["id"]: order for order in self.customer.orders()}
            assert {name: each["total"] for name, each in orders.items()} == self.quoted
            self._verify_money(orders)
            self._verify_stock_and_code([*orders.values()])

    def _is_past_deadlines(self) -> bool:
        orders = self.customer.orders()
        return all(order.get("pay_by", 0) < time.time() for order in orders)

    def _is_settled(self) -> bool:
        return not any(
            order["status"] == "unpaid"
            or any(each["status"] == "pending" for each in order.get("refunds", ()))
            for order in self.customer.orders()
        )

    def _verify_money(self, orders: dict[str, dict[str, Any]]) -> None:
        charged = {
            session["payment_intent"]: session["amount_total"]
            for session in self._account.sessions.values()
            if session["payment_status"] == "paid"
        }
        paid = [order for order in orders.values() if "payment" in order]
        # An order has one payment, so a second charge would be left over too.
        recorded = {order["payment"]["reference"]: order["total"] for order in paid}
        assert charged == recorded, ("charged", charged, "recorded", recorded)
        assert charged, "no order was paid"
        for order in paid:
            refunded = sum(each["amount"] for each in order.get("refunds", ()))
            sent = self._account.refunded(order["payment"]["reference"])
            steps = [change["what"] for change in order["changes"]]
            if steps[:2] == ["cancelled", "paid"]:
                # Stripe was down during the cancellation, so staff must refund this.
                assert (order["payment"]["refund"], sent) == ("due", 0), order
            else:
                assert refunded == sent, order
            assert order["status"] == "placed" or refunded == order["total"], order

    def _verify_stock_and_code(self, orders: Sequence[dict[str, Any]]) -> None:
        kept = [(order, _units_kept(order)) for order in orders]
        uses = sum("discount_code" in order and units > 0 for order, units in kept)
        expected = STOCK - sum(units for _, units in kept), uses

        def counts() -> tuple[int, int]:
            stock = self._staff.item(ITEM)["stock"]
            (code,) = self._staff.call("list_discounts")["discounts"]
            return stock, code["used"]

        assert uses <= CODE["uses"], uses
        # The restock of the last lapsed order may still be under way.
        eventually(lambda: counts() == expected, f"stock and uses are {expected}")


def _units_kept(order: dict[str, Any]) -> int:
    if order["status"] == "cancelled":
        return 0
    refunded = [line for each in order.get("refunds", ()) for line in each["lines"]]
    return int(order["lines"][0]["quantity"] - sum(ln["quantity"] for ln in refunded))


class WorkloadWithCards(WorkloadWithReturns):
    """A workload in which one more customer pays by card.

    That customer's calls are not checked against the cluster's outages, because they
    also depend on Stripe.
    """

    def __init__(self, stripe: FakeStripe, shop_url: str, *args: Any) -> None:
        super().__init__(*args)
        customer, staff = [
            RetryingClient(user, self._balancers, password, TIMEOUT_SECONDS)
            for user, password in (
                ("payer", PASSWORD),
                ("operator", self._operator_password),
            )
        ]
        self._cards = CardClient(customer, staff, stripe, Random(self._random.random()))
        self._faults = StripeFaults(stripe, shop_url, Random(self._random.random()))
        self._account = stripe.account

    @property
    @override
    def clients(self) -> Sequence[ClientThread]:
        return [*super().clients, self._cards]

    @override
    def open(self, count: int) -> None:
        with self.operator() as operator:
            item = {"item": ITEM, "name": "By card", "price": 999, "stock": STOCK}
            operator.call("put_item", item)
            operator.call("put_discount", CODE)
            operator.call("change_settings", {"expected_version": 0, **SETTINGS})
        self._faults.start()
        super().open(count)

    @override
    def close(self) -> None:
        self._faults.stop_requested.set()
        super().close()
        self._faults.join()

    @override
    def verify(self) -> None:
        super().verify()
        self._cards.verify()

    @override
    def summary(self) -> str:
        sessions = self._account.sessions.values()
        counts = {
            "card payments": sum(s["payment_status"] == "paid" for s in sessions),
            "refunds": len(self._account.refunds),
            **self._faults.counts,
        }
        cards = ", ".join(f"{count} {noun}" for noun, count in counts.items())
        return f"{super().summary()}\n{cards}"
