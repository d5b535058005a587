"""Every mail says in its HTML all that it says in its text."""

import email
import email.policy
from dataclasses import replace as replace_mail
from typing import get_args

import pytest
from msgspec.structs import replace
from twisted.internet.task import Clock

from cartnet.base.stripe_api import PaymentAction
from cartnet.config.notifications import Mail
from cartnet.shop.carts.texts import LineText
from cartnet.shop.documents.results import Document as Invoice
from cartnet.shop.machines.daily_notices import LOW_STOCK, UNSUBSCRIBED, DailyNoticeRow
from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.notifications.mails import mail_template
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.document_mail import document_mail
from cartnet.shop.notifications.mails.low_stock_mail import low_stock_mail
from cartnet.shop.notifications.mails.mail_layout import Block, MailMessage, QuietLink
from cartnet.shop.notifications.mails.mail_logo import Logo
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from cartnet.shop.notifications.mails.order_parts import Announcement
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.mails.reset_mail import password_reset_mail
from cartnet.shop.notifications.mails.unsubscribes_mail import unsubscribes_mail
from cartnet.shop.notifications.results import Recipient
from cartnet.shop.notifications.sending.mail import Mailer, _encode
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.notifications.tables import AlertRow
from cartnet.shop.orders.results import Change, Paid, ShownLine, StaffEntry, Swap
from cartnet.shop.product_reviews.requests.mail import request_mail
from cartnet.shop.refunds.results import Refund
from cartnet.shop.settings.entries import (
    MailTexts,
    PaymentMethod,
    ShippingMethod,
    ShopPage,
)
from cartnet.shop.withdrawals import mails as withdrawal_mails
from cartnet.shop.withdrawals.results import Withdrawal
from cartnet.supervisor.alerts.mail import alert_mail
from tests.released.templates.coverage import RELEASES, Coverage
from tests.shop.market import Market
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.notifications.samples import ORDER, Document, shop
from tests.shop.pictures.photos import result_of

TO = "ann@example.org"
IBAN = "DE02120300000000202051"
SHOP = shop(
    address="Hauptstraße 1\nBerlin",
    footer="Open on Sundays",
    pages=(ShopPage("Terms", "/pages/terms"),),
    iban=IBAN,
    account_holder="Lumen GmbH",
    withdrawal=True,
    mail_texts=MailTexts(shipped="Wash it cold.\nSee www.shop.example/care."),
)
ENGRAVED = ShownLine(
    "A",
    "Apple",
    2,
    150,
    texts=(LineText("For Zoë", 2),),
    preorder_date="2099-03-05",
    waiting=True,
)
PLACED = replace(ORDER, lines=(ENGRAVED, ORDER.lines[1]), currency="EUR", decimals=2)
TRANSFER = PaymentMethod("bank_transfer", instructions=f"Lumen GmbH\n{IBAN}")
UNPAID = replace(PLACED, status="unpaid", pay_by=2**31, payment_method=TRANSFER)
PAID = replace(PLACED, payment=Paid("bank", 1_890))
INVOICED = replace(PLACED, payment_method=TRANSFER, invoice_days=14, due_at=2**31)


def changed(order, what, refund=None, **fields):
    change = Change(1_700_000_001, "operator", what, None, refund=refund)
    return replace(order, changes=(change,), **fields)


ORDERS = [
    PLACED,
    UNPAID,
    replace(UNPAID, currency="CHF"),  # It has no QR code.
    replace(UNPAID, staff_entry=StaffEntry("operator"), payment_method=None),
    changed(UNPAID, "extended"),
    changed(UNPAID, "corrected"),
    changed(UNPAID, "clearing"),
    changed(
        UNPAID, "clearing", payment_action=PaymentAction("voucher", "https://v.test")
    ),
    changed(UNPAID, "payment_failed"),
    changed(PAID, "payment_failed"),
    changed(PAID, "paid"),
    changed(PLACED, "confirmation_resent"),
    changed(INVOICED, "confirmation_resent"),
    changed(
        INVOICED,
        "shipped",
        shipping_method=ShippingMethod("p", "Shop", price=0, pickup=True),
    ),
    replace(
        UNPAID,
        changes=(
            Change(
                1,
                "operator",
                "swapped",
                "Gladly",
                swaps=(Swap("P", "Pear", 2, "A", "Apple"),),
            ),
        ),
    ),
    replace(
        PAID,
        changes=(
            Change(
                1,
                "operator",
                "delayed",
                "Sorry",
                item="A",
                preorder_date="2099-04-06",
                ships_on="2099-04-06",
            ),
        ),
    ),
    changed(PAID, "paid", status="cancelled"),
    changed(
        PAID,
        "paid",
        status="cancelled",
        payment=Paid("bank", 1_890, "due", matched_order=13, matched_by="amount"),
    ),
    changed(
        PAID,
        "packed",
        shipping_method=ShippingMethod("p", "Shop", price=0, pickup=True),
    ),
    changed(PAID, "shipped", tracking="https://parcel.test/1"),
    changed(PAID, "cancelled", status="cancelled"),
    changed(PAID, "refunded", status="cancelled"),
    changed(
        PAID,
        "refund_done",
        "r",
        refunds=(
            Refund(
                id="r",
                amount=5,
                status="done",
                at=1,
                lines=(),
                shipping=5,
                tax=0,
                taxes=(),
            ),
        ),
    ),
]


def sample_low_stock_mail():
    market = Market()
    market.change_settings(low_stock_mail=True)
    market.ask("put_item", market.operator, item="A", name="Apple", price=1, stock=2)
    notices = [DailyNoticeRow(LOW_STOCK, "A", 1)]
    mail = market.groups["it"].query(lambda t: low_stock_mail(t, SHOP, TO, notices, 1))
    market.stop()
    return mail


def sample_mails(patch):
    """Return at least one mail of each kind."""
    mails = []
    for order in ORDERS:
        both = (
            customer_mail(SHOP, order),
            owner_mail(SHOP, TO, order),
        )
        assert any(both), order
        mails += filter(None, both)
    withdrawal = Withdrawal("w", 1, "Ann", TO, "12", "waiting", verified=True)
    invoice = Invoice(
        id="d",
        kind="invoice",
        order="s1-3",
        ordered_at=1,
        written_at=1,
        currency="EUR",
        decimals=2,
        total=5,
        taxes=(),
        lines=(),
        number="R-1",
    )
    mails += [
        replace_mail(mails[0], pictures={"A": "https://shop.example/a.jpg"}),
        password_reset_mail(SHOP, TO, "ann", "https://shop.example/r", 1),
        withdrawal_mails.acknowledgement(SHOP, withdrawal),
        withdrawal_mails.owner_mail(SHOP, TO, withdrawal),
        request_mail(SHOP, PAID, ["Apple", "Pear"], 1, can_reply=True),
        request_mail(SHOP, PAID, ["Apple"], 1, can_reply=True, unsubscribe_token="t"),
        unsubscribes_mail(None, SHOP, TO, [DailyNoticeRow(UNSUBSCRIBED, TO, 1)], 1),
        sample_low_stock_mail(),
        document_mail(SHOP, Recipient(TO), invoice, b"%PDF", 1),
        notice_mail(SHOP, TO, [OwnerNoticeRow("staff", "", 1, "{}")], is_brief=True),
        alert_mail(SHOP, TO, [AlertRow("disk", "", "It is full.", None, 1)], 1),
    ]

    async def send(_mailer, message, _id):
        mails.append(message)

    patch.setattr(Mailer, "send", send)
    server = Mail("127.0.0.1", 1, "none", None, None, TO, None)
    environment = memory_seams(Clock(), counting_bytes())
    result_of(MailChecker(server, SHOP, None, environment).check(TO, "operator"))
    return mails


@pytest.mark.standard
@pytest.mark.parametrize("release", RELEASES)
def test_every_mail(release, tmp_path, monkeypatch):
    coverage = Coverage(release, monkeypatch)
    coverage.install(tmp_path, mail=True)
    template = mail_template.MailTemplate(tmp_path / "mail")
    monkeypatch.setattr(mail_template, "load_template", lambda: template)
    coverage.watch(MailMessage)
    coverage.watch(Announcement)

    mails = sample_mails(monkeypatch)

    for number, mail in enumerate(mails):
        logo = [None, Logo(b"square", 50, 50), Logo(b"wide", 200, 50)][number % 3]
        content = _encode(mail, logo, TO, TO, "id")
        parsed = email.message_from_bytes(content, policy=email.policy.default)
        html = Document(parsed.get_body(("html",)).get_content())
        shown = html.text + " ".join(html.urls)
        lost = [word for word in mail.text.split() if word.rstrip(":") not in shown]
        assert lost == [], mail.title
        embedded = {part["Content-ID"] for part in parsed.walk()} - {None}
        assert embedded == {f"<{u[4:]}>" for u in html.urls if u.startswith("cid:")}
    kinds = {type(block) for mail in mails for block in mail.blocks}
    assert kinds == {*get_args(Block), QuietLink}
    coverage.check()
