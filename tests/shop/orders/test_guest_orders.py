"""Guests can reach their orders by a private link, or move them to a new account."""

import pytest

from cartnet.config.shop import ShopConfig, Terms
from tests.shop.orders.cases import MarketCase

pytestmark = pytest.mark.standard

CONTACT = {"email": "guest@example.org"}
PASSWORD = "correct horse"


class GuestCase(MarketCase):
    shop = ShopConfig(terms=Terms(payment_seconds=600))

    def guest_order(self, **args):
        guest = self.market.ask("create_guest")["session"]
        return guest, self.market.order(guest, contact=CONTACT, **args)

    def register(self, username, guest, **args):
        account = {"username": username, "password": PASSWORD}
        self.market.ask("create_account", guest, **account, **CONTACT | args)
        return self.market.ask("login", **account)["session"]

    def order_ids(self, session):
        return [
            each["id"] for each in self.market.ask("list_orders", session)["orders"]
        ]


class PrivateLinkTests(GuestCase):
    def test_opens_without_a_session(self):
        _, order = self.guest_order()
        link = {"order": order["id"], "access_key": order["access_key"]}
        self.assertEqual(self.market.ask("view_order", **link), order)

    def test_opens_no_other_order(self):
        first, second = self.market.order(self.ann), self.market.order(self.ann)
        for order in (second["id"], "nothing-1"):
            link = {"order": order, "access_key": first["access_key"]}
            self.assertEqual(self.refused("view_order", None, **link), "not_found")

    def test_ends_with_the_account(self):
        session = self.register("eve", None)
        order = self.market.order(session)
        self.market.ask("cancel_order", session, order=order["id"])
        self.market.ask("delete_account", session, password=PASSWORD)
        link = {"order": order["id"], "access_key": order["access_key"]}
        self.assertEqual(self.refused("view_order", None, **link), "not_found")


class AdoptionTests(GuestCase):
    def test_orders_move_to_the_new_account(self):
        """This repeats so that a randomly assigned shard would sometimes be wrong."""
        for number in range(12):
            guest, order = self.guest_order()
            session = self.register(f"eve{number}", guest, keep_orders=True)
            self.assertEqual(self.order_ids(session), [order["id"]])
            cancelled = self.market.ask("cancel_order", session, order=order["id"])
            self.assertEqual(cancelled["status"], "cancelled")

    def test_deleting_the_account_erases_them_too(self):
        guest, order = self.guest_order()
        self.market.ask("cancel_order", guest, order=order["id"], reason="I moved")
        session = self.register("eve", guest, keep_orders=True)

        self.market.ask("delete_account", session, password=PASSWORD)

        left = self.market.ask("get_order", self.operator, order=order["id"])
        self.assertNotIn("contact", left)
        self.assertEqual([(c["by"], c["note"]) for c in left["changes"]], [("~", None)])

    def test_repeated_checkout_finds_the_moved_order(self):
        guest, order = self.guest_order(key="k")
        self.register("eve", guest, keep_orders=True)
        again = self.market.ask("checkout", guest, contact=CONTACT, key="k")
        self.assertEqual(again["id"], order["id"])

    def test_an_account_with_another_address_or_none_gets_nothing(self):
        guest, order = self.guest_order()
        for name, email in ("eve", "eve@example.org"), ("kim", None):
            session = self.register(name, guest, keep_orders=True, email=email)
            self.assertEqual(self.order_ids(session), [])
        self.assertEqual(self.order_ids(guest), [order["id"]])

    def test_orders_stay_unless_asked_for(self):
        guest, order = self.guest_order()
        self.assertEqual(self.order_ids(self.register("eve", guest)), [])
        self.assertEqual(self.order_ids(guest), [order["id"]])

    def test_an_account_does_not_lose_its_orders(self):
        order = self.market.order(self.ann)
        self.assertEqual(
            self.order_ids(self.register("eve", self.ann, keep_orders=True)), []
        )
        self.assertEqual(self.order_ids(self.ann), [order["id"]])

    def test_a_taken_name_gets_nothing(self):
        guest, order = self.guest_order()
        self.register("eve", None)
        account = {"username": "eve", "password": PASSWORD, "keep_orders": True}
        self.assertEqual(
            self.refused("create_account", guest, **account), "username_taken"
        )
        self.assertEqual(self.order_ids(guest), [order["id"]])
