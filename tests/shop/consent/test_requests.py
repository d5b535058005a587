"""An order with consent gets one request for a review, and no other order gets any."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.product_reviews.requests import shipments
from cartnet.tools.backup.reconcile import after_recovery
from cartnet.tools.backup.working_copy import GroupCopy
from tests.shop.books.bookshop import ADDRESS
from tests.shop.consent.asking_shop import AskingShop
from tests.shop.consent.consent_shop import URL
from tests.shop.consent.sent_goods import (
    check_naming_of_hidden_variant,
    check_only_sent_products_are_named,
    check_wait_for_repeated_shipment,
)
from tests.shop.staff_orders.entries import CASH_SALE, MUG, enter

pytestmark = [pytest.mark.standard, pytest.mark.usefixtures("true_wall_clock")]

ADA, BO = "ada@example.com", "bo@example.com"


@pytest.fixture
def open_shop():
    shops = []

    def open_shop(**options):
        shops.append(AskingShop(**options))
        return shops[-1]

    yield open_shop
    for shop in shops:
        shop.stop()


@pytest.fixture
def shop(open_shop):
    return open_shop()


def test_one_mail_some_days_after_the_first_shipment(shop):
    order = shop.pay(shop.place())
    assert shop.asked_after(5) == []
    shop.ship(order, tracking="A1")
    assert shop.asked_after(2) == []
    shop.ship(order, tracking="B2", another_parcel=True)

    assert shop.asked_after(1) == [ADA]
    assert shop.asked_after(3) == [ADA]
    shop.change_settings(review_request_days=7)
    shop.jobs[0].on_step_down()
    shop.start_job()
    assert shop.asked_after(3) == [ADA]
    assert shop.queued() == []


def test_mail_has_a_link_that_can_review_and_says_how_to_object(shop):
    order = shop.sell(billing_address={**ADDRESS, "name": "The buyer"})
    shop.asked_after(3)

    [mail] = shop.mails
    assert mail.title == f"How was your order {order['number']}?"
    assert mail.text.startswith("Hello The buyer,")
    page = f"{URL}/#/orders/{order['id']}?key={order['access_key']}"
    link = f"Write a review: {page}&show=reviews"
    assert f"\n\nMug\n\n{link}\n" in mail.text
    assert "reply to this email" in mail.text


@pytest.mark.parametrize(
    ("language", "words"),
    [("de", "antworten Sie"), ("fr", "en répondant"), ("es", "responda a")],
)
def test_mail_is_in_the_shops_language(shop, language, words):
    shop.change_settings(language=language)
    shop.sell()
    shop.asked_after(3)

    [mail] = shop.mails
    assert words in mail.text
    assert " review" not in mail.text
    assert "order" not in mail.title


def test_only_orders_that_have_consent_and_can_still_review_are_asked(shop):
    shop.sell("unticked@example.com", consent=None)
    shop.remove_consent(shop.sell("objected@example.com"))
    shop.staff("cancel_order", order=shop.pay(shop.place("early@example.com"))["id"])
    returned = {"order": shop.sell("cancelled@example.com")["id"]}
    shop.staff("mark_order", **returned, delivery="returned")
    shop.staff("cancel_order", **returned)
    shop.sell("erased@example.com")
    shop.staff("erase_guest", email="erased@example.com")
    corrected = {"order": shop.sell("typo@example.com")["id"]}
    shop.staff("correct_order", **corrected, contact={"email": "new@example.com"})
    shop.ship(shop.pay_in_test_mode(shop.place("test@example.com", shop.ada)))
    enter(shop, CASH_SALE, contact={"email": "counter@example.com"})
    reviewed = shop.sell("reviewed@example.com")
    link = {"order": reviewed["id"], "access_key": reviewed["access_key"]}
    shop.ask("submit_product_review", **link, item="mug", rating=1)
    shop.refund(shop.sell("unhappy@example.com"), amount=500)
    exchanged = shop.sell(BO)
    exchange = {"order": exchanged["id"], "returned": [MUG], "lines": [MUG]}
    shop.ship(enter(shop, shop.staff("quote_exchange", **exchange)["arguments"]))

    assert shop.asked_after(3) == [BO, "unhappy@example.com"]
    assert shop.queued() == []


@pytest.mark.parametrize(
    "off", [{"review_request_days": None}, {"product_reviews": False}]
)
def test_old_orders_are_not_asked_when_requests_are_turned_on(shop, off):
    shop.change_settings(**off)
    shop.sell(ADA)
    shop.asked_after(2)
    shop.sell(BO)
    assert shop.asked_after(16) == []

    shop.change_settings(product_reviews=True, review_request_days=3)

    assert shop.asked_after(0) == [BO]


def test_shipments_of_one_second_fill_several_pages(shop, monkeypatch):
    monkeypatch.setattr(shipments, "_EVENTS_PER_PAGE", 2)
    emails = [f"{number}@example.com" for number in range(5)]
    orders = [shop.pay(shop.place(email, shop.ada)) for email in emails]
    for order in reversed(orders):
        shop.ship(order, tracking="A1")
        shop.ship(order, tracking="B2", another_parcel=True)

    assert shop.asked_after(3) == emails


def test_objection_stops_a_request_that_waits_for_the_mail_server(shop):
    shop.errors = dict.fromkeys((ADA, BO), Undelivered("the server is down"))
    order = shop.sell(ADA)
    shop.sell(BO)
    assert shop.asked_after(3) == []
    assert len(shop.queued()) == len(shop.warnings("the server is down")) == 2

    shop.remove_consent(order)
    shop.errors.clear()

    assert shop.asked_after(1) == [BO]
    assert shop.queued() == []


def test_requests_wait_while_staff_review_a_restore(shop):
    objected = shop.sell(ADA)
    shop.sell(BO)
    shop.asked_after(2)
    (log,) = shop.groups["it"].members.values()
    after_recovery(GroupCopy(log.group, log.cursor, log._index), log.now())
    log._tables.clear_cache()

    assert shop.asked_after(2) == []

    shop.remove_consent(objected)
    shop.staff("finish_restore_review")
    assert shop.asked_after(0) == [BO]


def test_request_that_has_waited_too_long_is_dropped(shop):
    shop.errors[ADA] = Undelivered("the server is down")
    shop.sell(ADA)
    shop.asked_after(3)
    shop.errors.clear()

    assert shop.asked_after(15) == shop.queued() == []


@pytest.mark.parametrize("is_permanent", [False, True])
def test_rejected_mail_delays_no_other(shop, is_permanent):
    shop.errors[ADA] = MailRejected("no such mailbox", permanent=is_permanent)
    shop.sell(ADA, shop.ada)
    shop.sell(BO, shop.ada)

    assert shop.asked_after(3) == [BO]
    shop.errors.clear()
    assert shop.asked_after(1) == ([BO] if is_permanent else [ADA, BO])


def test_second_leader_does_not_repeat_a_mail_that_is_being_sent(shop):
    shop.stall = Deferred()
    shop.start_job()
    shop.sell()
    assert shop.asked_after(3) == [ADA]

    for job in shop.jobs:
        job.on_step_down()
    shop.start_job()

    assert shop.asked_after(1) == [ADA]


@pytest.mark.parametrize(
    ("contact", "advice"),
    [
        ("Write to help@shop.example", "reply to this email"),
        ("Call 030 1234", "/unsubscribe?token="),
    ],
)
def test_requests_wait_until_customers_can_object(open_shop, contact, advice):
    shop = open_shop(sender="noreply@shop.example")
    shop.sell()
    assert shop.asked_after(3) == []
    assert len(shop.warnings("could not reach you")) == 1

    shop.change_settings(footer_contact=contact)

    assert shop.asked_after(0) == [ADA]
    assert advice in shop.mails[0].text


def test_shop_without_a_public_url_sends_none(open_shop):
    shop = open_shop(url=None)
    shop.sell()

    assert shop.asked_after(3) == []
    assert len(shop.warnings("[shop] url")) == 1


def test_requests_wait_for_the_shops_postal_address(shop):
    order = shop.sell()
    shop.change_settings(address=None)
    assert shop.asked_after(3) == []
    assert len(shop.warnings("postal address")) == 1

    shop.change_settings(address="Markt 1\n04109 Leipzig")

    assert shop.asked_after(0) == [order["contact"]["email"]]
    assert "Markt 1" in shop.mails[0].text


@pytest.mark.parametrize("delivery", ["open", "packed", "returned"])
def test_request_waits_until_a_shipment_that_was_taken_back_is_repeated(shop, delivery):
    check_wait_for_repeated_shipment(shop, delivery)


def test_request_is_dropped_if_its_shipment_stays_taken_back(shop):
    shop.staff("mark_order", order=shop.sell()["id"], delivery="open")

    assert shop.asked_after(3) == []
    assert shop.asked_after(15) == shop.queued() == []


def test_shipping_again_does_not_repeat_a_request(shop):
    order = shop.sell()
    assert shop.asked_after(3) == [ADA]
    shop.staff("mark_order", order=order["id"], delivery="open")
    shop.ship(order)

    assert shop.asked_after(4) == [ADA]


def test_request_names_only_products_that_were_sent_and_are_still_shown(shop):
    check_only_sent_products_are_named(shop)


@pytest.mark.parametrize("is_other_hidden", [False, True])
def test_hidden_variant_is_named_only_while_its_product_is_shown(shop, is_other_hidden):
    check_naming_of_hidden_variant(shop, is_other_hidden)


def test_order_with_only_hidden_products_is_not_asked(shop):
    shop.sell()
    shop.staff("change_item", item="mug", hidden=True)

    assert shop.asked_after(3) == shop.queued() == []
