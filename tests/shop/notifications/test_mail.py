"""Tests for the contents of order mails."""

from dataclasses import replace

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.currencies import format_amount
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_layout import isolate_bidi
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Change, Order, Paid
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.notifications.samples import ORDER

SHOP = SettingsCache(
    ShopConfig("Ännies Laden", "https://shop.example", timezone="Europe/Zurich")
)
UNPAID = msgspec.structs.replace(ORDER, status="unpaid", pay_by=1_700_003_600)


def changed(event: str, status: str = "placed", note: str | None = None) -> Order:
    """Return the sample order with one change."""
    change = Change(1_700_000_100, "operator", event, note)
    return msgspec.structs.replace(ORDER, status=status, changes=(change,))


class MessageTests(SynchronousTestCase):
    def text(self, order: Order) -> str | None:
        message = customer_mail(SHOP, order)
        return None if message is None else message.text

    def test_order_confirmation(self) -> None:
        """The confirmation lists the items and the total, and links to the order."""
        self.assertEqual(
            self.text(ORDER),
            "Hello \u2068Ann\u202eevil\u2069,\n\n"
            "Thank you for your order.\n\n"
            "Order 12, placed on November 14, 2023, 11:13\u202fPM CET\n\n"
            " 3.00  2 \xd7 Apple\n"
            "10.00  1 \xd7 <b>=1+1\n"
            " 5.90  Shipping\n"
            "18.90  Total\n"
            " 1.42  Tax included\n\n"
            "Shipping address:\n\u2068Ann\u202eevil\u2069\nWeg 5\n8000 Zürich\n\n"
            "View your order: https://shop.example/#/orders/s1-3\n\n"
            "Ännies Laden",
        )

    def test_only_some_events_are_mailed(self) -> None:
        """Customers are mailed about major changes, and the owner about new orders."""
        events = {
            "placed": ORDER,
            "paid": changed("paid"),
            "shipped": changed("shipped"),
            "cancelled": changed("cancelled", "cancelled", "out of season"),
            "unpaid": UNPAID,
            "packed": changed("packed"),
            "paid too late": changed("paid", "cancelled"),
            "settled": changed("settled"),
            "refunded": changed("refunded", "cancelled"),
        }

        mailed = [
            event for event, order in events.items() if customer_mail(SHOP, order)
        ]
        self.assertEqual(
            mailed,
            ["placed", "paid", "shipped", "cancelled", "paid too late", "refunded"],
        )
        mailed = [
            event
            for event, order in events.items()
            if owner_mail(SHOP, "owner@example.org", order)
        ]
        self.assertEqual(mailed, ["placed", "paid"])
        self.assertIn("out of season", self.text(events["cancelled"]) or "")

    def test_payment_instructions(self) -> None:
        """A shop with payment instructions mails them, with the deadline."""
        shop = SettingsCache(replace(SHOP.config, payment_text="IBAN CH93 0076"))
        message = customer_mail(shop, UNPAID)

        assert message is not None
        self.assertIn("until November 15, 2023, 12:13\u202fAM CET.\n", message.text)
        self.assertIn(
            'pay 18.90 with the reference "order 12".\n\nIBAN CH93', message.text
        )

    def test_cancellation_mail(self) -> None:
        """A cancellation mail gives the reason and the refund."""
        paid = Paid("r1", 1_890, "due")
        late = msgspec.structs.replace(changed("paid", "cancelled"), payment=paid)
        returned = msgspec.structs.replace(
            changed("cancelled", "cancelled"), payment=paid, delivery="returned"
        )
        change = Change(1_700_000_100, None, "cancelled", None)
        expired = msgspec.structs.replace(late, changes=(change,), payment=None)

        for order in (late, returned):
            self.assertIn("We will refund 18.90 to you.", self.text(order) or "")
        self.assertIn(",\n\nWe did not receive your", self.text(expired) or "")
        message = customer_mail(SHOP, returned)
        assert message is not None
        self.assertIn("received the return", message.subject)
        self.assertIn(",\n\nWe have received the items", message.text)

    def test_cancelling_a_billed_order_ends_the_debt(self) -> None:
        unbilled = msgspec.structs.replace(
            changed("cancelled", "cancelled"), payment=None, invoice_days=14
        )
        billed = msgspec.structs.replace(unbilled, due_at=1_700_000_000)
        self.assertIn("You no longer have to pay", self.text(billed) or "")
        self.assertNotIn("have to pay", self.text(unbilled) or "")

    def test_no_mail_without_an_address(self) -> None:
        self.assertIsNone(self.text(msgspec.structs.replace(ORDER, contact=None)))

    def test_owner_does_not_see_the_internal_name_of_a_guest(self) -> None:
        for user, shown in (("~zhkvhphox", "Guest"), ("ann", "ann")):
            order = msgspec.structs.replace(ORDER, user=user)
            mail = owner_mail(SHOP, "owner@example.org", order)
            assert mail is not None
            self.assertTrue(mail.text.startswith(f"Customer:\n{shown}\n"))

    def test_right_to_left_input_is_isolated(self) -> None:
        """User input cannot reorder the text around it."""
        owner = owner_mail(SHOP, "owner@example.org", ORDER)
        assert owner is not None
        self.assertIn("\u2068Ann\u202eevil\u2069\n", owner.text)
        self.assertEqual(isolate_bidi("Zoë"), "Zoë")
        self.assertEqual(isolate_bidi("\u05e9\nx"), "\u2068\u05e9\u2069\n\u2068x\u2069")

    def test_amounts_have_two_decimals(self) -> None:
        self.assertEqual(
            [format_amount(each, 2) for each in (5, 100, 12_345)],
            ["0.05", "1.00", "123.45"],
        )
