"""The mails about an order that is shipped first, and paid on invoice."""

import pytest
from msgspec.structs import replace

from cartnet.shop.documents.results import DocumentSummary
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Change, Paid, StaffEntry
from cartnet.shop.payments.transfer_qr import transfer_code
from cartnet.shop.settings.entries import PaymentMethod, ShippingMethod
from tests.shop.notifications.samples import ORDER, shop

DAY = 86_400
IBAN = "DE02120300000000202051"
SETTINGS = {"iban": IBAN, "account_holder": "Kim", "timezone": "Europe/Berlin"}
SHIPPED_AT = 1_700_004_600  # 00:30 on 15 November in Berlin, but still the 14th in UTC.
DUE_AT = SHIPPED_AT + 14 * DAY
PLACED = replace(
    ORDER,
    currency="EUR",
    decimals=2,
    payment_method=PaymentMethod("bank_transfer", instructions=f"Kim\n{IBAN}"),
    staff_entry=StaffEntry("kim"),
    invoice_days=14,
)
SHIPPED = replace(
    PLACED,
    delivery="shipped",
    due_at=DUE_AT,
    changes=(Change(SHIPPED_AT, "kim", "shipped", None),),
)
PICKUP = ShippingMethod("store", "Our store", 0, pickup=True)
DUE = "Payment is due by November 29, 2023."
TERM = "Payment is due within 14 days of the invoice date."
PAID_ALREADY = "If you have already paid"


def after(order, what, at=SHIPPED_AT + DAY):
    return replace(order, changes=(*order.changes, Change(at, "kim", what, None)))


def text_of(order, **settings):
    mail = customer_mail(shop(**SETTINGS, **settings), order)
    return " ".join(f"{mail.title}. {mail.text}".split())


def test_confirmation_gives_the_term_and_reserves_nothing():
    text = text_of(PLACED)

    for part in (TERM, "Transfer €18.90 to this account", IBAN, "“order 12”"):
        assert part in text
    assert (
        f"The invoice follows with the goods, so you need not pay yet. {TERM}" in text
    )
    for part in ("reserved", "when you receive", PAID_ALREADY):
        assert part not in text


@pytest.mark.parametrize(
    "order",
    [
        SHIPPED,
        replace(SHIPPED, shipping_method=PICKUP),
        after(SHIPPED, "corrected"),
        replace(SHIPPED, changes=(), staff_entry=StaffEntry("kim", handed_over=True)),
    ],
    ids=["shipped", "collected", "corrected", "handed over"],
)
def test_mail_gives_the_due_date_in_the_shops_zone_until_the_order_is_paid(order):
    text = text_of(order)
    assert DUE in text
    assert IBAN in text
    assert "when you receive" not in text
    assert "need not pay yet" not in text

    paid = replace(order, payment=Paid("r", 1_890))
    mail = customer_mail(shop(**SETTINGS), paid)
    assert mail is None or IBAN not in mail.text


def test_qr_code_exists_only_while_the_order_is_owed():
    settings = shop(**SETTINGS).current

    assert transfer_code(settings, SHIPPED) is not None
    assert transfer_code(settings, replace(SHIPPED, payment=Paid("r", 1_890))) is None
    assert transfer_code(settings, replace(SHIPPED, status="cancelled")) is None


def test_resent_confirmation_is_a_reminder_only_while_a_payment_is_due():
    def resend(order, at=DUE_AT):
        return text_of(after(order, "confirmation_resent", at))

    assert resend(PLACED).startswith("Your order 12. ")
    assert "reminder" not in resend(replace(SHIPPED, payment=Paid("r", 1_890)))
    assert resend(SHIPPED).startswith("Payment reminder for your order 12. ")
    assert DUE in resend(SHIPPED, DUE_AT + 23 * 3600)
    late = resend(SHIPPED, DUE_AT + DAY)
    assert "Payment was due on November 29, 2023." in late
    assert PAID_ALREADY in late


def test_reminder_names_the_invoice_that_is_in_force():
    kinds = ("invoice", "credit_note", "invoice")
    documents = tuple(
        DocumentSummary(f"3-{n}", kind, 1_890, f"INV-{n}")
        for n, kind in enumerate(kinds, 1)
    )
    order = after(replace(SHIPPED, documents=documents), "confirmation_resent")

    assert "your payment for invoice INV-3." in text_of(order)


@pytest.mark.parametrize(
    ("language", "term", "title"),
    [
        ("de", "innerhalb von 14 Tagen", "Zahlungserinnerung"),
        ("es", "14 días después", "Recordatorio de pago"),
        ("fr", "sous 14 jours", "Rappel de paiement"),
    ],
)
def test_mails_are_translated(language, term, title):
    assert term in text_of(PLACED, language=language)
    assert title in text_of(after(SHIPPED, "confirmation_resent"), language=language)


def test_the_owner_is_told_the_term():
    mail = owner_mail(shop(), "owner@example.org", PLACED)

    assert "On invoice, due in 14 days" in mail.text


def test_a_method_of_the_shops_own_replaces_the_account():
    method = PaymentMethod("bank_transfer", name="Twint", instructions="079 000 00 00")

    assert "Pay €18.90 via Twint" in text_of(replace(SHIPPED, payment_method=method))
