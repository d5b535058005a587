"""Nobody sees more of orders, items and accounts than their rights allow."""

import json

import msgspec
import pytest

from cartnet.config.shop import ShopConfig, Terms
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.session_watch import OPERATOR_WATCH_SECONDS
from tests.shop.api.groups_fixture import STRANGER
from tests.shop.market import Sink
from tests.shop.orders.cases import MarketCase

pytestmark = pytest.mark.standard

CONTACT = {"name": "Ann Secret", "email": "secret@example.org", "address": "Secret St"}


class PaymentsRightTests(MarketCase):
    shop = ShopConfig(terms=Terms(payment_seconds=600))

    def token(self, *rights):
        name = "-".join(rights)
        created = self.market.ask(
            "create_token", self.operator, name=name, rights=rights
        )
        return created["token"]

    def test_responses_do_not_identify_the_customer(self):
        ask, token = self.market.ask, self.token("payments")
        order = self.market.order(self.ann, contact=CONTACT)
        payment = {"order": order["id"], "amount": order["total"], "reference": "r1"}
        ask("cancel_order", self.ann, order=order["id"], reason="Secret reason")

        paid = ask("confirm_payment", token, **payment)
        refunded = ask(
            "confirm_refund", token, order=order["id"], internal_note="Secret"
        )

        for answer in (paid, refunded):
            text = json.dumps(answer).lower()
            for private in ("secret", '"ann"', order["access_key"].lower()):
                self.assertNotIn(private, text)
        self.assertEqual(paid["payment"]["refund"], "due")
        self.assertEqual(refunded["payment"]["refund"], "done")
        self.assertEqual(paid["total"], order["total"])

    def test_orders_right_sees_everything(self):
        order = self.market.order(self.ann, contact=CONTACT)
        paid = self.market.ask(
            "confirm_payment",
            self.token("payments", "orders"),
            order=order["id"],
            amount=order["total"],
            reference="r1",
        )
        self.assertEqual((paid["user"], paid["contact"]), ("ann", CONTACT))


class HiddenItemTests(MarketCase):
    def setUp(self):
        super().setUp()
        self.token = self.market.ask(
            "create_token", self.operator, name="erp", rights=["catalogue"]
        )["token"]

    def assert_ends_with_the_token(self, watching):
        sink = Sink()
        subscription = watching.subscribe(sink)
        self.addCleanup(subscription.cancel)
        self.market.run(2 * OPERATOR_WATCH_SECONDS)
        self.assertIsNone(sink.ended)

        self.market.ask("remove_token", self.operator, name="erp")
        self.market.run(OPERATOR_WATCH_SECONDS + 1)

        self.assertEqual(sink.ended.code, "unauthenticated")

    def test_watch_at_a_balancer(self):
        watching = self.market.ask("watch_inventory", self.token, all=True)
        self.assert_ends_with_the_token(watching)

    def test_watch_at_an_inventory_replica(self):
        request = Request(
            1, "watch_inventory", msgspec.Raw(b'{"all":true}'), self.token
        )
        asking = self.market.calls["it"].call(request, STRANGER)
        self.assert_ends_with_the_token(self.market.wait(asking))


class ResetLinkTests(MarketCase):
    def setUp(self):
        super().setUp()
        self.market.ask("create_account", username="eve", password="correct horse")
        link = self.market.ask("create_reset", self.operator, user="eve")
        self.reset = {
            "username": "eve",
            "reset_token": link["token"],
            "password": "taken over at last",
        }

    def assert_revoked(self):
        self.assertEqual(
            self.refused("reset_password", None, **self.reset), "not_found"
        )

    def test_link_works(self):
        self.assertEqual(self.market.ask("reset_password", **self.reset), {})

    def test_change_of_address(self):
        self.market.ask("change_account", self.operator, user="eve", email="e@x.org")
        self.assert_revoked()

    def test_end_sessions(self):
        self.market.ask("end_sessions", self.operator, user="eve")
        self.assert_revoked()

    def test_grant_of_rights(self):
        self.market.ask("put_staff", self.operator, user="eve", rights=["orders"])
        self.assert_revoked()

    def test_forged_grant_revokes_nothing(self):
        code = self.refused("put_staff", "it.forged", user="eve", rights=["orders"])
        self.assertEqual(code, "unauthenticated")
        self.test_link_works()


class InternalNoteTests(MarketCase):
    def test_only_staff_see_it(self):
        ask = self.market.ask
        placed = self.market.order(self.ann, key="k")
        order = placed["id"]
        marked = ask(
            "mark_order",
            self.operator,
            order=order,
            delivery="shipped",
            note="Enjoy!",
            internal_note="Difficult customer",
        )
        ask("cancel_order", self.operator, order=order, returned=True)
        self.market.run(1)

        for seen in (
            ask("get_order", self.ann, order=order),
            ask("list_orders", self.ann),
            ask("checkout", self.ann, key="k"),
            ask("cancel_order", self.ann, order=order),
            ask("view_order", order=order, access_key=placed["access_key"]),
        ):
            self.assertIn("Enjoy!", json.dumps(seen))
            self.assertNotIn("Difficult", json.dumps(seen))
        for seen in (
            marked,
            ask("get_order", self.operator, order=order),
            ask("find_orders", self.operator),
            ask("list_order_events", self.operator),
        ):
            self.assertIn("Difficult", json.dumps(seen))
            # The private link would still work after their rights are removed.
            self.assertNotIn(placed["access_key"], json.dumps(seen))

    def test_key_covers_it(self):
        order = self.market.order(self.ann)["id"]
        mark = {"order": order, "delivery": "packed", "key": "k"}
        self.market.ask("mark_order", self.operator, **mark, internal_note="a")
        code = self.refused("mark_order", self.operator, **mark, internal_note="b")
        self.assertEqual(code, "conflict")
