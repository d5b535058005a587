"""The actions that give the stored shop the data of format version 7."""

from typing import Any, Final, override

from tests.fake_stripe.server import FakeStripe
from tests.released.stored.history import History
from tests.released.stored.shop import ADDED_SHARD_PORT, FULL_MAILBOX, UNKNOWN_ADDRESS
from tests.system.conditions import eventually

SETTINGS: Final = {
    "tax_number": "CHE-123.456.789",
    "address": "Bahnhofstrasse 1\n8001 Zürich",
    "timezone": "Europe/Zurich",
    "language": "de-CH",
    "accent": "#aa3300",
    "footer": "Seit 1901",
    "tax_rates": [
        {"country": "CH", "rate": "8.1"},
        {"country": "CH", "class": "reduced", "rate": "2.6"},
    ],
    "shipping_methods": [
        {"id": "post", "name": "Post", "price": 790, "countries": ["CH"]},
        {"id": "pickup", "name": "Abholung", "price": 0, "pickup": True},
    ],
    "payment_methods": [
        {"id": "outside"},
        {"id": "stripe"},
        {"id": "bank_transfer", "instructions": "IBAN CH93", "days": 10},
        {"id": "on_delivery"},
    ],
    "payment_minutes": 600,
}
ADDRESS: Final = {
    "name": "Zoë Müller",
    "line1": "Bahnhofstrasse 1",
    "city": "Zürich",
    "postcode": "8001",
    "country": "CH",
}
ONE_TEA: Final = [{"item": "tea", "quantity": 1}]
SETTLER: Final = "settler"
"""The only user of the added shard."""


class Features(History):
    """Also uses saved settings, discounts, pages, cards, refunds and import jobs."""

    def add_shard(self) -> None:
        """Add s3 without configuring it, and give it a user who has an order."""
        command = self._shop.cluster.admin_command
        command(f"add-shard s3 127.0.0.1:{ADDED_SHARD_PORT}")
        eventually(lambda: "s3  open" in command("shards"), "s3 is open")
        command("close-shard s1")
        command("close-shard s2")
        self._register(SETTLER)
        assert self._shards[SETTLER] == "s3"
        command("open-shard s1")
        self._order(SETTLER, "on the added shard", paid=True)

    def use_features(self) -> None:
        self._change_settings()
        self._refund_in_parts()
        with FakeStripe(self._shop.stripe_port) as stripe:
            self._take_cards(stripe)
        # Stripe is gone, so this refund stays pending.
        self._refund("by card", "unsent", amount=30)
        for state, email in (("bounced", UNKNOWN_ADDRESS), ("deferred", FULL_MAILBOX)):
            terms = {"payment_method": "on_delivery", "contact": {"email": email}}
            self._order("zoë", state, **terms)
        self._import()

    def _change_settings(self) -> None:
        (picture,) = self.record.pictures
        settings = {**SETTINGS, "logo": picture}
        self._call("operator", "change_settings", expected_version=0, **settings)
        self.record.terms = {
            "address": ADDRESS,
            "contact": {"email": "zoe@example.org"},
        }
        for code, terms in (
            ("TEN", {"percent": "10", "minimum": 100, "uses": 50}),
            ("GRÜN", {"amount": 300, "ends_at": 4_000_000_000}),
            ("ONCE", {"free_shipping": True}),
        ):
            self._call("operator", "put_discount", code=code, **terms)
        page = {"slug": "returns", "title": "Rückgabe", "text": "Innert **14** Tagen."}
        self._call("operator", "put_page", **page)
        details = {"tax_class": "reduced", "weight_grams": 120, "compare_at_price": 500}
        self._call("operator", "change_item", item="tea", pictures=[picture], **details)

    def _refund(self, state: str, key: str, **parts: Any) -> dict[str, Any]:
        args = {"order": self.record.orders[state], **parts}
        question = {"as": "provider", "call": "refund_order", "args": args, "key": key}
        self._repeatable.append(question)
        return dict(self.record.send(self._shop, question)["ok"]["refunds"][-1])

    def _refund_in_parts(self) -> None:
        """Leave a paid refund, a due one, an unmatched payment and a later deadline."""
        order = self._order("ann", "partly refunded", paid=True, discount_code="TEN")
        notes = {"note": "Sorry", "internal_note": "Dented"}
        first = self._refund("partly refunded", "tea", lines=ONE_TEA, **notes)
        self._call("provider", "confirm_refund", order=order, refund=first["id"])
        self._refund("partly refunded", "postage", shipping=True, amount=20)
        total = self._call("provider", "get_order", order=order)["total"]
        again = {"order": order, "amount": total, "reference": "paid twice"}
        question = {"as": "provider", "call": "confirm_payment", "args": again}
        assert "error" in self.record.send(self._shop, question)

        terms = {"payment_method": "bank_transfer", "discount_code": "ONCE"}
        order = self._order("ann", "extended", **terms)
        pay_by = self._shop.now() + 30 * 86_400
        self._call("provider", "extend_payment", order=order, pay_by=pay_by)
        self._call("operator", "remove_discount", code="ONCE")

    def _take_cards(self, stripe: FakeStripe) -> None:
        """Leave a card payment with a paid and a failed refund, and an open session."""
        user, terms = "bob@example.org", {"payment_method": "stripe"}
        order = self._order(user, "by card", discount_code="GRÜN", **terms)
        page = self._call(user, "start_payment", order=order)["url"]
        stripe.account.pay(page.rpartition("/")[2])
        paid = self._call(user, "check_payment", order=order)
        assert paid["status"] == "placed"
        self._link = paid["access_key"]

        def wait_for_refund(status: str) -> dict[str, Any]:
            def last() -> dict[str, Any] | None:
                refund = self._call("provider", "get_order", order=order)["refunds"][-1]
                return refund if refund["status"] == status else None

            return eventually(last, f"the refund is {status}")

        self._refund("by card", "card tea", lines=ONE_TEA)
        wait_for_refund("done")
        self._refund("by card", "card postage", shipping=True)
        stripe.account.fail_refund(wait_for_refund("done")["reference"])
        wait_for_refund("due")
        self._call(user, "start_payment", order=self._order(user, "at Stripe", **terms))

    def _list_imported_items(self) -> list[dict[str, Any]]:
        lamp = {"item": "lamp", "name": "Lamp", "price": 9900, "stock": 4}
        lamp["handle"] = "old-lamp"
        return [
            {**lamp, "options": {"Colour": "Red"}, "category": "Home > Light"},
            {"item": "shirt-m", "price": 1400, "track_stock": False},
            {"item": "B", "requires_shipping": False, "stock": 7},
        ]

    def _import(self) -> None:
        """Commit an import job, in a shop that does not merge it."""
        self.record.import_job = batch = "spring"
        items = self._list_imported_items()
        self._call("clerk", "begin_import", batch=batch, total=len(items))
        self._call("clerk", "add_import_items", batch=batch, part=0, items=items)
        status = self._call("clerk", "commit_import", batch=batch, count=len(items))
        assert status["state"] == "merging"

    @override
    def questions(self) -> list[dict[str, Any]]:
        order = self.record.orders["by card"]
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "get_shop", {}),
            ("", "list_pages", {}),
            ("", "get_page", {"slug": "returns"}),
            ("", "find_items", {"ungrouped": True}),
            ("", "list_categories", {}),
            ("", "view_order", {"order": order, "access_key": self._link}),
            ("ann", "quote", {"address": ADDRESS, "discount_code": "grün"}),
            ("clerk", "get_import", {}),
            ("clerk", "get_stock_summary", {}),
            ("clerk", "find_orders", {"any_refund": True}),
            ("clerk", "list_undelivered_mail", {}),
            ("clerk", "get_overview", {}),
            ("provider", "list_unmatched_payments", {}),
            ("operator", "get_settings", {}),
            ("operator", "list_discounts", {}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
