"""Tests of the mails that a customer gets over the life of a real order."""

import msgspec
import pytest
from msgspec.structs import replace

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from tests.shop.market import Market, Sink
from tests.shop.notifications.samples import Document, latest

ADDRESS = {
    "name": "Ada",
    "line1": "12 Water Street",
    "city": "New York",
    "region": "NY",
    "postcode": "10004",
    "country": "US",
}
ENGRAVING = "<b>Zoë</b> %(x)s 愛"
DAY = 24 * 3600


class Customer:
    """A customer of a shop in New York, with two units of an item in the cart."""

    def __init__(self, market):
        self.market = market
        market.change_settings(
            name="Hudson",
            currency="USD",
            timezone="America/New_York",
            prices_include_tax=False,
            tax_rates=[{"country": "US", "region": "NY", "rate": "8.875"}],
            shipping_methods=[
                {"id": "ground", "name": "Ground", "countries": ["US"], "price": 800},
                {
                    "id": "store",
                    "name": "In store",
                    "pickup": True,
                    "price": 0,
                    "instructions": "Ring twice",
                },
            ],
            payment_methods=[
                {"id": "bank_transfer", "instructions": "Hudson Bank\n100% %(total)s"},
                {"id": "on_delivery", "instructions": "Cash only"},
                {"id": "outside"},
            ],
        )
        market.ask("put_discount", market.operator, code="TEN", percent="10")
        self._session = market.log_in("s1", "ada")
        market.ask("add_to_cart", self._session, item="B", quantity=2)
        self._feed = Sink()
        market.ask("watch_orders", market.operator).subscribe(self._feed)

    def add_engraved_preorder(self, second="Bob", date="2027-03-31"):
        field = {"label": "Name", "max_length": 30}
        self.add_texts(ENGRAVING, second, preorder_date=date, text_field=field)

    def add_texts(self, *texts, **details):
        market = self.market
        market.ask("change_item", market.operator, item="A", **details)
        market.run(1)
        for text in texts:
            market.ask("add_to_cart", self._session, item="A", quantity=1, text=text)

    def check_out(self, **choices):
        contact = {"email": "ada@example.org"}
        self.order = self.market.ask(
            "checkout", self._session, address=ADDRESS, contact=contact, **choices
        )

    def staff(self, call, **args):
        """Have staff change the order."""
        market = self.market
        return market.ask(call, market.operator, order=self.order["id"], **args)

    def pay(self):
        self.staff("confirm_payment", reference="r1", amount=self.order["total"])

    def new_mails(self):
        self.market.run(2)
        events, self._feed.events = self._feed.events, []
        orders = [msgspec.convert(event["order"], Order) for event in events]
        mails = [customer_mail(self.market.settings, order) for order in orders]
        return [mail for mail in mails if mail is not None]


@pytest.fixture
def customer():
    market = Market()
    yield Customer(market)
    market.stop()


def test_transfer_request_has_the_instructions_and_every_part_of_the_total(customer):
    customer.check_out(payment_method="bank_transfer", discount_code="ten")

    (mail,) = customer.new_mails()

    assert mail.subject == "Hudson: Please pay for your order 1"
    hello, *paragraphs = mail.text.split("\n\n")
    deadline, request, instructions, reference, _, table, address, _ = paragraphs
    assert hello == "Hello Ada,"
    assert deadline.endswith("reserved until November 28, 2023, 5:13\u202fPM EST.")
    assert request == "Transfer $13.61 to this account"
    assert reference == "    Use “order 1” as the payment reference."
    assert instructions == "    Hudson Bank\n    100% %(total)s"
    assert address.startswith("Shipping address:\nAda\n12 Water Street\n")
    assert table.splitlines() == [
        " $5.00  2 \xd7 Item B",
        "\u2212$0.50  Discount (TEN)",
        " $8.00  Shipping (Ground)",
        " $1.11  Tax 8.875\xa0%",
        "$13.61  Total",
    ]


def test_included_tax_follows_the_total(customer):
    customer.market.change_settings(prices_include_tax=True)
    customer.check_out(payment_method="on_delivery")

    (mail,) = customer.new_mails()

    assert "$13.00  Total\n $1.06  Includes 8.875\xa0% tax" in mail.text
    assert "Please pay $13.00 when you receive it.\n\nCash only" in mail.text


def test_order_that_is_paid_before_its_mail_goes_out_is_only_confirmed(customer):
    customer.check_out(payment_method="bank_transfer")
    customer.pay()

    (mail,) = customer.new_mails()

    assert mail.subject == "Hudson: Your order 1 is paid and confirmed"
    assert "We have received your payment." in mail.text
    assert "12 Water Street" in mail.text


def test_shipping_address_names_the_country_in_the_language_of_the_shop(customer):
    customer.market.change_settings(language="de")
    customer.check_out(payment_method="on_delivery")

    (mail,) = customer.new_mails()

    address = "Ada\n12 Water Street\nNew York, NY 10004\nVereinigte Staaten"
    assert f"Lieferadresse:\n{address}\n\n" in mail.text


def test_extended_deadline_is_announced(customer):
    customer.check_out(payment_method="outside")
    assert customer.new_mails() == []

    customer.staff("extend_payment", pay_by=customer.order["pay_by"] + DAY)

    (mail,) = customer.new_mails()
    assert "until November 15, 2023, 5:43\u202fPM EST" in mail.text


def test_pickup_is_announced_when_it_is_packed(customer):
    customer.check_out(payment_method="on_delivery", shipping_method="store")
    customer.staff("mark_order", delivery="packed")
    customer.staff("mark_order", delivery="shipped")

    confirmation, ready = customer.new_mails()

    assert "Ring twice" in confirmation.text
    assert "Water Street" not in confirmation.text
    assert ready.text.startswith(
        "Hello Ada,\n\nYour order is ready for you to collect.\n\nRing twice"
    )


def test_each_refund_is_promised_once(customer):
    customer.check_out(payment_method="bank_transfer")
    customer.pay()
    customer.new_mails()

    refunded = customer.staff(
        "refund_order",
        key="k",
        lines=[{"item": "B", "quantity": 1}],
        amount=100,
        note="Sorry",
        internal_note="Rude",
    )
    customer.staff("confirm_refund", refund=refunded["refunds"][0]["id"])
    customer.staff("cancel_order")

    partial, cancellation = customer.new_mails()
    assert partial.text.startswith(
        "Hello Ada,\n\nWe will refund $3.72 to you.\n\n"
        "$2.72  1 \xd7 Item B\n$1.00  Additional refund\n\nSorry\n\n"
    )
    assert "Rude" not in partial.text
    assert customer.order["total"] == 1415
    assert cancellation.text.startswith(
        "Hello Ada,\n\nYour order has been cancelled.\n\nWe will refund $10.43 to you."
    )


def test_cancellation_promises_nothing_after_a_full_refund(customer):
    customer.check_out(payment_method="bank_transfer")
    customer.pay()
    customer.staff("refund_order", key="k", amount=customer.order["total"])
    customer.new_mails()

    customer.staff("cancel_order")

    (mail,) = customer.new_mails()
    assert "refund" not in mail.text


def test_preorder_has_its_date_at_once_and_its_texts_when_paid(customer):
    customer.add_engraved_preorder()
    customer.check_out(payment_method="bank_transfer")
    (request,) = customer.new_mails()
    customer.pay()
    (confirmation,) = customer.new_mails()

    assert "Zoë" not in request.text + request.html()
    assert "Your personal text is saved" in request.text
    for mail in (request, confirmation):
        assert "Pre-order: expected on March 31, 2027" in mail.text
        assert "ships together" in mail.text
    for text in (confirmation.text, Document(confirmation.html()).text):
        assert f"1 \xd7 Personal text: {ENGRAVING}" in text


def test_a_choice_is_quoted_although_the_order_is_unpaid(customer):
    field = {"label": "<b>Grind", "choices": ["Fine", "Whole"]}
    customer.add_texts("Fine", "Whole", text_field=field)
    customer.check_out(payment_method="bank_transfer")

    (request,) = customer.new_mails()

    for text in (request.text, Document(request.html()).text):
        assert "1 \xd7 <b>Grind: Fine" in text
        assert "ersonal text" not in text


@pytest.mark.parametrize(
    ("date", "note"),
    [
        ("2023-11-14", "expected on November 14"),
        ("2023-11-13", "delayed, was expected on November 13"),
    ],
)
def test_preorder_is_not_promised_for_a_past_day(customer, date, note):
    customer.add_engraved_preorder(date=date)
    customer.check_out(payment_method="bank_transfer")
    (mail,) = customer.new_mails()
    assert f"Pre-order: {note}, 2023" in mail.text


def test_only_the_owner_sees_unpaid_texts_before_the_shipment(customer):
    customer.add_engraved_preorder()
    customer.check_out(payment_method="on_delivery")
    market = customer.market
    alert = owner_mail(market.settings, "o@example.org", latest(market, customer.order))
    customer.staff("release_order", holder="preorder:A")
    customer.staff("ship_order")

    confirmation, shipment = customer.new_mails()

    for text in (ENGRAVING, "March 31, 2027", "Goods have arrived"):
        assert text in alert.text
    assert "Zoë" not in confirmation.text
    assert ENGRAVING in shipment.text
    assert "Pre-order" not in shipment.text


def test_cancelled_preorder_promises_no_date(customer):
    customer.add_engraved_preorder()
    customer.check_out(payment_method="bank_transfer")
    customer.staff("cancel_order")

    text = customer.new_mails()[-1].text

    assert "Pre-order" not in text
    assert "Zoë" not in text


def test_a_test_payment_does_not_reveal_texts(customer):
    customer.add_engraved_preorder()
    customer.check_out(payment_method="bank_transfer")
    customer.pay()
    order = latest(customer.market, customer.order)
    order = replace(order, payment=replace(order.payment, test=True))

    assert "Zoë" not in customer_mail(customer.market.settings, order).text


@pytest.mark.parametrize("second", [ENGRAVING, "Bob"])
def test_partly_refunded_line_keeps_a_text_that_all_units_have(customer, second):
    customer.add_engraved_preorder(second)
    customer.check_out(payment_method="bank_transfer")
    customer.pay()
    customer.staff("refund_order", key="k", lines=[{"item": "A", "quantity": 1}])
    customer.staff("release_order", holder="preorder:A")
    customer.staff("ship_order")

    assert (ENGRAVING in customer.new_mails()[-1].text) == (second == ENGRAVING)
