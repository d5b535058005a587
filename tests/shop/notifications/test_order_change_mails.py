"""The mails about a swap and an addition, and a confirmation that is sent again."""

import msgspec
import pytest
from msgspec.structs import replace

from cartnet.base.stripe_api import PaymentAction
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Change, Order, ShownLine, StaffEntry, Swap
from cartnet.shop.settings.entries import PaymentMethod
from tests.shop.books.bookshop import Bookshop
from tests.shop.notifications.samples import ORDER, Document, shop

SHOP = shop()
AT = ORDER.placed_at + 60
SWAPPED = Change(
    AT, "bob", "swapped", None, swaps=(Swap("P", "Pear", 2, "A", "Apple"),)
)
RESENT = Change(AT, "bob", "confirmation_resent", None)
BY_CARD = {
    "status": "unpaid",
    "pay_by": AT + 1800,
    "payment_method": PaymentMethod("stripe"),
}


def mail_after(*changes, **fields):
    return customer_mail(SHOP, replace(ORDER, changes=changes, **fields))


def waiting(item, name, date):
    return ShownLine(item, name, 2, 150, preorder_date=date, waiting=True)


def delayed(item, date):
    return Change(
        AT, "bob", "delayed", None, item=item, preorder_date=date, ships_on=date
    )


def test_swap_causes_one_mail_and_leaves_the_earlier_ones_as_they_were():
    market = Bookshop()
    market.staff("put_item", item="cup", name="Cup", price=1990, stock=1)
    order = market.pay(market.buy(units={"mug": 1}))

    swaps = [{"item": "mug", "quantity": 1, "to": "cup"}]
    market.staff("swap_items", key="k", order=order["id"], swaps=swaps)
    market.run(2)

    events = market.staff("list_order_events")["events"]
    _, *orders = [msgspec.convert(each["order"], Order) for each in events]
    confirmation, swap = [customer_mail(SHOP, each).text for each in orders]
    assert "Cup" not in confirmation
    assert "You will get 1 \u00d7 Cup instead of 1 \u00d7 Mug." in swap
    assert "19.90  1 \u00d7 Cup" in swap
    market.stop()


def test_swap_mail_names_both_items_and_has_the_note():
    mail = mail_after(replace(SWAPPED, note="As you asked."))

    assert mail.title == "We have changed your order 12"
    assert mail.blocks[:2] == [
        "You will get 2 \u00d7 Apple instead of 2 \u00d7 Pear.\n"
        "Your total stays the same.",
        "As you asked.",
    ]
    assert "pay" not in mail.text


def test_names_and_note_stay_text():
    swap = Swap("P", "<i>%(new)s", 1, "A", "<script>")
    page = Document(mail_after(replace(SWAPPED, swaps=(swap,), note="<u>")).html())

    assert not {"i", "script", "u"} & set(page.tags)
    assert "<script> instead of 1 \u00d7 <i>%(new)s." in page.text


def test_owner_gets_no_mail_about_a_swap():
    assert owner_mail(SHOP, "o@example.org", replace(ORDER, changes=(SWAPPED,))) is None


@pytest.mark.parametrize("change", [SWAPPED, RESENT], ids=lambda each: each.what)
class TestRequestToPay:
    def test_transfer_has_the_bank_details(self, change):
        method = PaymentMethod("bank_transfer", instructions="IBAN 123")

        assert (
            "IBAN 123"
            in mail_after(change, **BY_CARD | {"payment_method": method}).text
        )

    def test_own_method_is_named(self, change):
        method = PaymentMethod("bank_transfer", name="Venmo", instructions="@hudson")

        text = mail_after(change, **BY_CARD | {"payment_method": method}).text

        assert " via Venmo\n\n    @hudson" in text

    def test_card_payment_has_a_link(self, change):
        text = mail_after(change, access_key="secret", **BY_CARD).text

        assert "Pay now: https://shop.example/#/orders/s1-3?key=secret" in text

    def test_payment_on_its_way_is_not_asked_for(self, change):
        text = mail_after(change, clearing=True, **BY_CARD).text

        assert "can take several days" in text
        assert "Please pay" not in text

    def test_voucher_is_linked_again(self, change):
        action = PaymentAction("voucher", "https://voucher.test")

        mail = mail_after(change, clearing=True, payment_action=action, **BY_CARD)

        assert "https://voucher.test" in mail.text

    def test_payment_on_delivery_has_the_amount(self, change):
        mail = mail_after(change, payment_method=PaymentMethod("on_delivery"))

        assert "18.90 when you receive" in mail.text


def test_late_swap_mail_does_not_ask_for_a_payment_that_has_arrived_since():
    assert "pay" not in mail_after(SWAPPED, **BY_CARD | {"pay_by": None}).text


def test_correction_does_not_ask_for_a_payment_on_its_way():
    corrected = Change(AT, "bob", "corrected", None)

    mail = mail_after(
        corrected, clearing=True, staff_entry=StaffEntry("bob"), **BY_CARD
    )

    assert "Please pay" not in mail.text


def test_swap_drops_the_delay_of_an_item_that_has_left():
    lines = waiting("A", "Apple", "2099-03-05"), waiting("Q", "Quince", "2099-02-01")
    delays = delayed("Q", "2099-02-10"), delayed("P", "2099-09-09")

    text = mail_after(*delays, SWAPPED, lines=lines).text

    assert "Pre-order: expected on March 5, 2099" in text
    assert "Pre-order: expected on February 10, 2099" in text


def test_item_that_comes_back_has_its_new_date():
    lines = (waiting("A", "Apple", "2099-03-05"),)

    text = mail_after(delayed("A", "2099-09-09"), SWAPPED, lines=lines).text

    assert "Pre-order: expected on March 5, 2099" in text


def test_addition_says_that_it_adds_to_an_earlier_order():
    entry = StaffEntry("bob", copied_from="s1-1", ships_with=True)
    sentence = "an addition to your earlier order."

    assert sentence in mail_after(staff_entry=entry, **BY_CARD).text
    assert sentence in mail_after(RESENT, staff_entry=entry).text
    assert sentence not in mail_after(SWAPPED, staff_entry=entry).text
