"""Orders as balancers serve them: to their users, to staff, and to programs."""

from __future__ import annotations

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.config.shop import Shop, Terms
from tests.shop.market import Market, Sink


class MarketCase(SynchronousTestCase):
    """A balancer with customers on two shards."""

    shop: Shop | None = None

    def setUp(self) -> None:
        self.market = Market(self.shop)
        self.addCleanup(self.market.stop)
        self.operator = self.market.operator
        self.ann = self.market.log_in("s1", "ann")
        self.bob = self.market.log_in("s2", "bob")

    def refused(self, call: str, session: str | None, **args: Any) -> str:
        with self.assertRaises(Refused) as caught:
            self.market.ask(call, session, **args)
        return caught.exception.code


class StaffTests(MarketCase):
    """Who runs the shop sees all orders, wherever they are."""

    def test_find(self) -> None:
        """All shards' orders are one list, newest first, each once on its pages."""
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

    def test_find_before_an_upgrade_has_ended(self) -> None:
        """A shard whose tables do not have yet what is searched for says so."""
        self.market.groups["s2"].version = versions.FIRST

        self.assertEqual(self.refused("find_orders", self.operator), "unavailable")

    def test_cancel(self) -> None:
        """Once the answer is there, the stock is back, and only once."""
        order = self.market.order(self.ann)["id"]
        self.assertEqual(self.market.stock(), 99)

        for key in ("a", "b"):
            answer = self.market.ask(
                "cancel_order", self.operator, order=order, key=key
            )
            self.assertEqual(answer["status"], "cancelled")
            self.assertEqual(self.market.stock(), 100)

        mine = self.market.ask("get_order", self.ann, order=order)
        del mine["access_key"]
        self.assertEqual(mine, answer)

    def test_shoppers(self) -> None:
        """A shopper does nothing of staff's, and sees no other's order."""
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

    def test_tokens(self) -> None:
        """A program's token does what it has the right for, and its name is noted."""
        order = self.market.order(self.ann)["id"]
        made = self.market.ask(
            "create_token", self.operator, name="parcels", rights=["orders"]
        )
        token = made["token"]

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

    def test_no_such_order(self) -> None:
        """An order that no shard has is not found, whoever asks."""
        for order in ("x", "shard-1", "0-0-0"):
            for call in ("get_order", "cancel_order"):
                self.assertEqual(
                    self.refused(call, self.operator, order=order), "not_found"
                )


class FeedTests(MarketCase):
    """What has become of all orders, for programs."""

    def watch(self, sink: Sink, after: str | None = None) -> Any:
        args = {} if after is None else {"after": after}
        watching = self.market.ask("watch_orders", self.operator, **args)
        return watching.subscribe(sink)

    def test_all_in_order(self) -> None:
        """A watcher gets each event once, those from before it came included."""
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

    def test_resume(self) -> None:
        """Whoever goes on after any cursor misses nothing, and gets nothing twice."""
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

    def test_slow_watcher(self) -> None:
        """Who reads slowly gets every event all the same: none is merged."""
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
        """A cursor of another feed, or beyond this one's end, is an error."""
        self.market.order(self.ann)
        self.market.run(1)
        events = self.market.ask("list_order_events", self.operator)["events"]
        feed = events[0]["cursor"].rpartition("-")[0]

        for after in ("other-1", f"{feed}-2", f"{feed}-x", "1", f"{feed}-{9**30}"):
            for call in ("watch_orders", "list_order_events"):
                self.assertEqual(
                    self.refused(call, self.operator, after=after), "not_found"
                )

    def test_shard_away(self) -> None:
        """Events wait for a shard that does not answer, and none is left out."""
        first = self.market.order(self.ann)["id"]
        self.market.run(1)
        member = self.market.groups["s1"].members["s1r0"]
        sink = Sink()
        subscription = self.watch(sink, None)
        self.market.run(0.1)
        member.reads_refused = Refused("unavailable", "no leader")
        self.market.order(self.bob)
        self.market.run(3)
        member.reads_refused = None
        self.market.run(3)
        subscription.cancel()

        self.assertEqual(len(sink.events), 2)
        self.assertEqual(sink.events[0]["order"]["id"], first)


class PaymentTests(MarketCase):
    """A shop whose orders are paid outside."""

    shop = Shop(
        payment_url="https://pay.example/", terms=Terms(payment_seconds=60, shipping=5)
    )

    def test_paid(self) -> None:
        """An order holds its stock until it is paid, and is placed then."""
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

    def test_not_paid(self) -> None:
        """Its stock is back two seconds after the time for it has ended, at most."""
        order = self.market.order(self.ann)
        self.market.run(59)
        self.assertEqual(self.market.stock(), 99)

        self.market.run(3)

        self.assertEqual(self.market.stock(), 100)
        found = self.market.ask("get_order", self.ann, order=order["id"])
        self.assertEqual(found["status"], "cancelled")

    def test_cancelled_by_its_user(self) -> None:
        """Until it is paid its user may cancel it."""
        order = self.market.order(self.ann)["id"]

        self.market.ask("cancel_order", self.ann, order=order)

        self.assertEqual(self.market.stock(), 100)


class UnpaidTests(MarketCase):
    """A shop that holds little for those who do not pay."""

    shop = Shop(terms=Terms(payment_seconds=60), unpaid_pieces=2)

    def test_bound(self) -> None:
        """Who has so many of an item unpaid gets no more, but of other items; whoever
        has paid does, and so do others."""
        first = self.market.order(self.ann, key="k")
        second = self.market.order(self.ann)
        self.assertEqual(self.market.order(self.ann, "B")["status"], "unpaid")

        with self.assertRaises(Refused) as caught:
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
    """A shop that wants to know who buys."""

    shop = Shop(ask=("email",))

    def test_asked(self) -> None:
        """Without what the shop asks for there is no order; with it, it is kept."""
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
