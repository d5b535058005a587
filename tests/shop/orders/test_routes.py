"""Order calls through a balancer, by customers, staff and API clients."""

from typing import Any

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig, Terms
from tests.shop.market import Sink
from tests.shop.orders.cases import MarketCase


class StaffTests(MarketCase):
    """Staff see and manage the orders of all shards."""

    def test_search_merges_all_shards(self) -> None:
        """Paging lists every shard's orders exactly once, newest first."""
        ids = []
        for number in range(12):
            ids.append(self.market.order((self.ann, self.bob)[number % 2])["id"])
            if number % 4 == 0:
                self.market.run(1)

        found, before = [], {}
        while True:
            page = self.market.ask("find_orders", self.operator, limit=3, **before)
            found += page["orders"]
            if page["next"] is None:
                break
            before = {"before": page["next"]}

        self.assertCountEqual([order["id"] for order in found], ids)
        times = [order["placed_at"] for order in found]
        self.assertEqual(times, sorted(times, reverse=True))
        self.assertEqual(
            sorted(order["number"] for order in found), [*range(1, len(ids) + 1)]
        )

    def test_cancellation_restocks_once(self) -> None:
        """The stock is back, exactly once, by the time that a cancellation returns."""
        order = self.market.order(self.ann)["id"]
        self.assertEqual(self.market.stock(), 99)

        for key in ("a", "b"):
            answer = self.market.ask(
                "cancel_order", self.operator, order=order, key=key
            )
            self.assertEqual(answer["status"], "cancelled")
            self.assertEqual(self.market.stock(), 100)

        customer_view = self.market.ask("get_order", self.ann, order=order)
        del customer_view["access_key"]
        changes = [{**change, "by": "staff"} for change in answer["changes"]]
        state = {"stage": "cancelled", "payment": "none"}
        self.assertEqual(customer_view, {**answer, "changes": changes, "state": state})

    def test_customers_have_no_staff_rights(self) -> None:
        """A customer cannot make staff calls, or see another customer's order."""
        order = self.market.order(self.ann)["id"]

        for call, args in {
            "find_orders": {},
            "mark_order": {"order": order, "delivery": "packed"},
            "confirm_payment": {"order": order, "amount": 100, "reference": "r"},
            "confirm_refund": {"order": order},
            "watch_orders": {},
            "list_order_events": {},
            "create_token": {"name": "x", "rights": ["orders"]},
            "list_tokens": {},
            "list_receivers": {},
        }.items():
            self.assertEqual(self.refused(call, self.ann, **args), "forbidden", call)
            self.assertEqual(self.refused(call, None, **args), "unauthenticated", call)
        self.assertEqual(self.refused("get_order", self.bob, order=order), "not_found")
        self.assertEqual(
            self.refused("cancel_order", self.bob, order=order), "not_found"
        )

    def test_api_token_is_limited_to_its_rights(self) -> None:
        """An API token can do only what its rights allow, and its name is recorded."""
        order = self.market.order(self.ann)["id"]
        created = self.market.ask(
            "create_token", self.operator, name="parcels", rights=["orders"]
        )
        token = created["token"]

        marked = self.market.ask("mark_order", token, order=order, delivery="packed")

        self.assertEqual(marked["changes"][0]["by"], "parcels")
        payment = {"order": order, "amount": 100, "reference": "r"}
        self.assertEqual(self.refused("confirm_payment", token, **payment), "forbidden")
        self.assertEqual(self.refused("reset_inventory", token), "forbidden")
        self.assertEqual(self.refused("get_cart", token), "forbidden")
        self.assertEqual(self.refused("list_tokens", token), "forbidden")
        self.assertEqual(self.refused("remove_token", token, name="x"), "forbidden")
        self.market.ask("remove_token", self.operator, name="parcels")
        self.assertEqual(self.refused("find_orders", token), "unauthenticated")

    def test_unknown_order_is_not_found(self) -> None:
        for order in ("x", "shard-1", "0-0-0"):
            for call in ("get_order", "cancel_order"):
                self.assertEqual(
                    self.refused(call, self.operator, order=order), "not_found"
                )


class FeedTests(MarketCase):
    """The order feed, as API clients read it."""

    def watch(self, sink: Sink, after: str | None = None) -> Any:
        args = {} if after is None else {"after": after}
        watching = self.market.ask("watch_orders", self.operator, **args)
        return watching.subscribe(sink)

    def test_all_in_order(self) -> None:
        """A subscriber gets each event once, including earlier ones."""
        first = self.market.order(self.ann)["id"]
        sink = Sink()
        self.watch(sink)
        second = self.market.order(self.bob)["id"]
        self.market.run(1)
        self.market.ask("cancel_order", self.operator, order=first)
        self.market.run(1)

        self.assertEqual(
            [(event["order"]["id"], event["order"]["status"]) for event in sink.events],
            [(first, "placed"), (second, "placed"), (first, "cancelled")],
        )

    def test_resume_after_any_cursor(self) -> None:
        """Resuming after any cursor neither misses nor repeats an event."""
        for _ in range(4):
            self.market.order(self.ann)
            self.market.order(self.bob)
        self.market.run(1)
        events = self.market.ask("list_order_events", self.operator)["events"]
        self.assertEqual(len(events), 8)

        for at, event in enumerate(events, 1):
            sink = Sink()
            self.watch(sink, event["cursor"])
            self.market.run(0.1)
            self.assertEqual(sink.events, events[at:])

    def test_slow_subscriber(self) -> None:
        """A slow subscriber still gets every event, without merging."""
        sink = Sink(room=1)
        subscription = self.watch(sink)
        ids = [self.market.order(self.ann)["id"] for _ in range(5)]
        self.market.run(1)
        self.assertEqual(len(sink.events), 1)

        for _ in ids:
            sink.room = 1
            subscription.wake()

        self.assertEqual([event["order"]["id"] for event in sink.events], ids)

    def test_unknown_cursors(self) -> None:
        """A cursor of another feed, or beyond the end of this one, is an error."""
        self.market.order(self.ann)
        self.market.run(1)
        events = self.market.ask("list_order_events", self.operator)["events"]
        feed = events[0]["cursor"].rpartition("-")[0]

        for after in ("other-1", f"{feed}-2", f"{feed}-x", "1", f"{feed}-{9**30}"):
            for call in ("watch_orders", "list_order_events"):
                self.assertEqual(
                    self.refused(call, self.operator, after=after), "not_found"
                )

    def test_shard_outage(self) -> None:
        """No event is skipped while a shard is unavailable."""
        first = self.market.order(self.ann)["id"]
        self.market.run(1)
        member = self.market.groups["s1"].members["s1r0"]
        sink = Sink()
        subscription = self.watch(sink, None)
        self.market.run(0.1)
        member.read_error = ApiError("unavailable", "no leader")
        self.market.order(self.bob)
        self.market.run(3)
        member.read_error = None
        self.market.run(3)
        subscription.cancel()

        self.assertEqual(len(sink.events), 2)
        self.assertEqual(sink.events[0]["order"]["id"], first)


class PaymentTests(MarketCase):
    """A shop with an external payment provider."""

    shop = ShopConfig(
        payment_url="https://pay.example/", terms=Terms(payment_seconds=60, shipping=5)
    )

    def test_payment_places_the_order(self) -> None:
        """An order holds its stock until it is paid, and is then placed."""
        order = self.market.order(self.ann)
        self.assertEqual((order["status"], order["total"]), ("unpaid", 105))
        self.assertEqual(self.market.stock(), 99)

        paid = {"order": order["id"], "amount": 105, "reference": "r1"}
        answer = self.market.ask("confirm_payment", self.operator, **paid)

        self.assertEqual(answer["status"], "placed")
        self.market.run(120)
        self.assertEqual(self.market.stock(), 99)
        self.assertEqual(
            self.market.ask("confirm_payment", self.operator, **paid), answer
        )

    def test_unpaid_order_is_restocked(self) -> None:
        """An unpaid order is restocked within two seconds of its deadline."""
        order = self.market.order(self.ann)
        self.market.run(59)
        self.assertEqual(self.market.stock(), 99)

        self.market.run(3)

        self.assertEqual(self.market.stock(), 100)
        found = self.market.ask("get_order", self.ann, order=order["id"])
        self.assertEqual(found["status"], "cancelled")

    def test_customer_can_cancel_an_unpaid_order(self) -> None:
        order = self.market.order(self.ann)["id"]

        self.market.ask("cancel_order", self.ann, order=order)

        self.assertEqual(self.market.stock(), 100)


class UnpaidTests(MarketCase):
    """A shop that limits how many units a customer can hold unpaid."""

    shop = ShopConfig(terms=Terms(payment_seconds=60), unpaid_pieces=2)

    def test_unpaid_units_are_limited(self) -> None:
        """The limit applies per customer and item, and paying frees it again."""
        first = self.market.order(self.ann, key="k")
        second = self.market.order(self.ann)
        self.assertEqual(self.market.order(self.ann, "B")["status"], "unpaid")

        with self.assertRaises(ApiError) as caught:
            self.market.order(self.ann)
        self.assertEqual(caught.exception.code, "too_large")
        self.assertEqual(caught.exception.details, {"item": "A", "most": 2})
        self.assertEqual(self.market.stock(), 98)
        self.assertEqual(self.market.ask("checkout", self.ann, key="k"), first)
        self.market.order(self.bob)

        paid = {"order": second["id"], "amount": 100, "reference": "r"}
        self.market.ask("confirm_payment", self.operator, **paid)
        self.assertEqual(self.market.ask("checkout", self.ann)["status"], "unpaid")


class ContactTests(MarketCase):
    """A shop that requires contact details."""

    shop = ShopConfig(ask=("email",))

    def test_required_contact_details(self) -> None:
        """A checkout needs the required details, which are stored with the order."""
        self.market.ask("add_to_cart", self.ann, item="A", quantity=1)
        self.assertEqual(self.refused("checkout", self.ann), "bad_request")
        wrong = {"name": "Ann"}
        self.assertEqual(
            self.refused("checkout", self.ann, contact=wrong), "bad_request"
        )
        contact = {"email": "ann@example.org", "note": "=1+1"}

        order = self.market.ask("checkout", self.ann, contact=contact, key="k")

        self.assertEqual(order["contact"], contact)
        again = self.market.ask("checkout", self.ann, contact=contact, key="k")
        self.assertEqual(again, order)
        other = {"email": "bob@example.org"}
        self.assertEqual(
            self.refused("checkout", self.ann, contact=other, key="k"), "conflict"
        )
