"""The actions that give the stored shop the data of format version 8."""

from collections.abc import Callable
from functools import partial
from typing import Any, Final, override

from tests.fake_stripe.server import FakeStripe
from tests.released.stored.features import ADDRESS, ONE_TEA, Features
from tests.released.stored.shop import FULL_MAILBOX, UNKNOWN_ADDRESS
from tests.system.conditions import eventually

SETTINGS: Final = {
    "country": "CH",
    "vat_id": "CHE123456789",
    "invoice_note": "Handelsregister Zürich",
    "untaxed_note": "Steuerfreie Ausfuhr",
    "invoice_years": 11,
    "mail_invoices": True,
    "withdrawal": True,
    "withdrawal_notice": "Innert 14 Tagen.",
    "stripe_methods": "dashboard",
    "public_stock": False,
    "home_category": "Thé",
}
PRODUCT_FIELDS: Final = {
    "title": "Mug",
    "brand": "Töpferei",
    "gtin": "4006381333931",
    "net_content": "330 ml",
    "handle": "old-mug",
    "description_markdown": "Holds **tea**.",
}
LINKED_PICTURE: Final = "https://shop.example/mug.jpg"
BUYER: Final = "bob@example.org"
NAMESAKE: Final = "namesake"
"""A username that is registered again while its shard is lost."""


class Books(Features):
    """Also uses invoices, corrections, withdrawals, disputes and redirects."""

    def lose_shard(self) -> None:
        """Declare s3 lost, register one of its usernames again, and bring it back."""
        command = self._shop.cluster.admin_command
        command("close-shard s1")
        self._register(NAMESAKE)
        self._order(NAMESAKE, "of a closed account", paid=True)
        self._repeatable.pop()
        self._count_events()
        self.record.wait_for_notifications(self._shop)
        command("open-shard s1")
        command("kill s3r0")
        eventually(lambda: "error" not in command("lose-shard s3"), "s3 is lost")
        self._register(NAMESAKE)
        command("start s3r0")
        eventually(lambda: NAMESAKE in command("open-shard s3"), "s3 is back")

    @override
    def use_features(self) -> None:
        super().use_features()
        self._correct_order()
        self._withdraw()
        self._erase_guest()
        order = self._order("zoë", "back in the cart", payment_method="bank_transfer")
        self._call("zoë", "cancel_order", order=order, to_cart=True)
        self._call("clerk", "issue_invoice", order=self.record.orders["bounced"])
        self._call(
            "operator", "change_settings", expected_version=2, invoice_at="shipment"
        )
        self._order("ann", "not invoiced", paid=True, payment_method="outside")

    @override
    def _change_settings(self) -> None:
        super()._change_settings()
        self._call("operator", "change_settings", expected_version=1, **SETTINGS)
        self._call("operator", "start_invoice_series", prefix="R-", first=4712)
        redirects = [
            {"source": "/%C3%BCber-uns", "target": "/pages/returns"},
            {"source": "/index.php?id=7", "target": "/items/tea"},
            {"source": "/removed", "target": "/"},
        ]
        self._call("operator", "put_redirects", redirects=redirects)
        self._call("operator", "remove_redirect", source="/removed")
        mug = {"ids": ["mug"], "name": "Mug", "price": 1200, "stock": 9}
        mug |= {"picture": LINKED_PICTURE, **PRODUCT_FIELDS}
        self._call("clerk", "change_items", items=[mug], add=["mug"])
        (picture,) = self.record.pictures
        copy = {"url": LINKED_PICTURE, "picture": picture, "items": ["mug"]}
        self._call("clerk", "use_picture_copy", **copy)

    def _wait_for(self, state: str, has: Callable[[dict[str, Any]], Any]) -> None:
        order = self.record.orders[state]
        eventually(lambda: has(self._call("provider", "get_order", order=order)), state)

    def _pay(
        self,
        stripe: FakeStripe,
        state: str,
        method: str = "card",
        *,
        livemode: bool = True,
    ) -> str:
        """Place an order, pay it at Stripe, and return the payment's id."""
        contact = {"email": f"{state.replace(' ', '.')}@example.org"}
        order = self._order(BUYER, state, payment_method="stripe", contact=contact)
        page = self._call(BUYER, "start_payment", order=order)["url"]
        stripe.account.session(page)["livemode"] = livemode
        payment = stripe.account.pay(page, method)
        self._call(BUYER, "check_payment", order=order)
        return payment

    @override
    def _take_cards(self, stripe: FakeStripe) -> None:
        """Also leave clearing payments, a test payment, and disputes in each state."""
        super()._take_cards(stripe)
        account, pay = stripe.account, partial(self._pay, stripe)
        pay("clearing", "sepa_debit")
        pay("voucher", "multibanco")
        pay("test payment", livemode=False)
        account.refund(pay("refunded at Stripe"), None)
        self._wait_for("refunded at Stripe", lambda order: order["status"] != "placed")
        for status in ("needs_response", "warning_needs_response", "won", "lost"):
            account.dispute(pay(f"dispute {status}"), status=status)
            self._wait_for(f"dispute {status}", lambda order: "du_" in str(order))
        self._refund("dispute needs_response", "disputed", lines=ONE_TEA)

        # The dashboard pays a part of a due refund, which splits it in two.
        payment = pay("split refund")
        self._refund("split refund", "split", amount=300)
        self._wait_for("split refund", lambda o: o["refunds"][0]["status"] == "done")
        account.fail_refund(account.refunds_of(payment)[0]["id"])
        self._wait_for("split refund", lambda o: o["refunds"][0]["status"] == "due")
        account.refund(payment, 100)
        self._wait_for("split refund", lambda order: len(order["refunds"]) == 2)

    def _correct_order(self) -> None:
        """Correct a company's order, replace its invoice, and ship two parcels."""
        company = {**ADDRESS, "company": "Müller AG"}
        terms = {"billing_address": company, "vat_id": "CHE987654321"}
        order = self._order("ann", "corrected", paid=True, **terms)
        moved = {"address": {**ADDRESS, "line1": "Seeweg 2"}, "contact": {"phone": "1"}}
        self._call("clerk", "correct_order", order=order, **moved)
        self._call("clerk", "note_order", order=order, internal_note="Has moved")
        self._call("clerk", "issue_invoice", order=order, replace=True)
        shipped = {"order": order, "delivery": "shipped"}
        self._call("clerk", "mark_order", **shipped, tracking="T-1")
        self._call(
            "clerk", "mark_order", **shipped, tracking="T-2", another_parcel=True
        )

    def _withdraw(self) -> None:
        """Leave a verified statement, a resolved one and an unacknowledged one."""
        link = {"order": self.record.orders["by card"], "access_key": self._link}
        statements = {
            "buyer@example.org": {**link, "text": "Only the tea"},
            UNKNOWN_ADDRESS: {},
            FULL_MAILBOX: {},
        }
        ids = {}
        for email, more in statements.items():
            args = {"name": "Zoë", "email": email, "contract": "My order", **more}
            ids[email] = self._call("", "withdraw", **args)["id"]
        self._wait_for_acknowledgements()
        junk = {"withdrawal": ids[UNKNOWN_ADDRESS], "internal_note": "No such order"}
        self._call("clerk", "resolve_withdrawal", **junk)

    def _wait_for_acknowledgements(self) -> None:
        def are_tried() -> bool:
            found = self._call("clerk", "list_withdrawals")["withdrawals"]
            return all(s.get("acknowledged_at") or s.get("mail_problem") for s in found)

        eventually(are_tried, "the acknowledgements are tried")

    def _erase_guest(self) -> None:
        email = "erased@example.org"
        self.record.sessions["erased"] = self._call("", "create_guest")["session"]
        order = self._order("erased", "erased", paid=True, contact={"email": email})
        self._repeatable.pop()
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        assert self._call("operator", "erase_guest", email=email)["erased"] == 1

    @override
    def leave_loose_ends(self) -> None:
        """Also wait for the documents' numbers, and for an alert about the webhook."""
        for state in self.record.orders:
            self._wait_for(
                state, lambda o: all(d.get("number") for d in o.get("documents", ()))
            )
        logs = self._shop.cluster.logs
        eventually(lambda: "a problem has begun" in logs(), "an alert")
        super().leave_loose_ends()
        self._documents = self._call("provider", "list_documents")["documents"]

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "get_item", {"item": "mug"}),
            ("", "find_redirect", {"path": "/products/old-mug"}),
            ("", "find_redirect", {"path": "/products/old-lamp"}),
            ("", "find_redirect", {"path": "/index.php?id=7"}),
            ("clerk", "find_picture_copies", {"urls": [LINKED_PICTURE]}),
            ("clerk", "find_orders", {"text": NAMESAKE}),
            ("clerk", "list_withdrawals", {}),
            ("clerk", "list_withdrawals", {"resolved": True}),
            ("provider", "list_documents", {}),
            ("provider", "get_tax_report", {}),
            ("operator", "list_redirects", {}),
            ("operator", "list_invoice_series", {}),
            ("operator", "export_guest", {"email": "zoe@example.org"}),
        ]
        for each in self._documents:
            document = {"order": each["order"], "document": each["id"]}
            calls.append(("clerk", "get_document", document))
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
