"""A checkout's arrival gives its order a source, which is treated as personal data."""

import pytest

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders import corrections
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.notifications.samples import latest
from tests.shop.staff_orders.entries import (
    MUG,
    PHONE_ORDER,
    cancel,
    draft,
    enter,
    reread,
    token,
)

pytestmark = pytest.mark.standard

NEWSLETTER = {"query": "utm_source=News&utm_medium=email&utm_campaign=spring"}
SOURCE = {"name": "news", "medium": "email", "campaign": "spring"}
EMAIL = "ada@example.com"


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.change_settings(statistics="all")
    yield shop
    shop.stop()


def buy(shop, session=None, arrival=NEWSLETTER, **args):
    return shop.buy(session, {"mug": 1}, arrival=arrival, **args)


def buy_as_guest(shop):
    return buy(shop, shop.ask("create_guest")["session"])


def ship(shop, order):
    shop.pay(order)
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def source(shop, order):
    return reread(shop, order).get("source")


@pytest.mark.parametrize(
    ("arrival", "expected"),
    [
        (NEWSLETTER, SOURCE),
        ({"referrer": "https://l.facebook.com"}, {"name": "facebook"}),
        ({"query": "gclid=secret"}, {"name": "google", "medium": "cpc"}),
        ({}, {"name": "direct"}),
        (None, None),
    ],
)
def test_arrival_gives_the_source(shop, arrival, expected):
    assert source(shop, buy(shop, arrival=arrival)) == expected


@pytest.mark.parametrize("statistics", ["off", "visits"])
def test_arrival_is_ignored_without_all(shop, statistics):
    shop.change_settings(statistics=statistics)

    order = buy(shop)

    assert "source" not in reread(shop, order)
    assert "source" not in shop.ask("list_orders", shop.ada)["orders"][0]


@pytest.mark.parametrize(
    ("arrival", "name"),
    [
        ({"referrer": "", "query": ""}, "direct"),
        ({"referrer": "https://[", "query": "%&&=%zz"}, "direct"),
        ({"referrer": "\x07\n\u202e", "query": "utm_source=%00%0A"}, "direct"),
        ({"query": "utm_source=ada%40example.com"}, "direct"),
        ({"query": "utm_source=%ED%A0"}, "\ufffd\ufffd"),
        ({"query": "utm_source=" + "x" * 50_000}, "x" * 64),
        ({"query": "utm_source=<b>\"'\\"}, "<b>\"'\\"),
    ],
)
def test_odd_text_never_fails_a_checkout(shop, arrival, name):
    assert source(shop, buy(shop, arrival=arrival)) == {"name": name}


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (NEWSLETTER, {"query": "gclid="}, SOURCE),
        (NEWSLETTER, None, SOURCE),
        (None, NEWSLETTER, None),
    ],
)
def test_retry_returns_the_first_order(shop, first, second, expected):
    order = buy(shop, arrival=first, key="k")

    assert buy(shop, arrival=second, key="k")["id"] == order["id"]
    assert source(shop, order) == expected


def test_searches_and_events_have_it(shop):
    buy(shop)
    shop.run(2)

    [found] = shop.staff("find_orders")["orders"]
    [event] = shop.staff("list_order_events")["events"]

    assert found["source"] == event["order"]["source"] == SOURCE


def test_customers_answers_lack_it(shop):
    order = buy(shop)
    link = {"order": order["id"], "access_key": order["access_key"]}

    assert "source" not in order
    assert "source" not in shop.ask("view_order", **link)
    assert "source" not in shop.ask("get_order", shop.ada, order=order["id"])
    assert "source" not in shop.ask("cancel_order", shop.ada, order=order["id"])


def test_payment_provider_does_not_get_it(shop):
    order, bank = buy(shop), token(shop, "bank", "payments")
    payment = {"order": order["id"], "amount": order["total"], "reference": "r"}

    assert "source" not in shop.ask("confirm_payment", bank, **payment)


def test_data_downloads_have_it(shop):
    buy(shop)
    guests = buy_as_guest(shop)

    pages = [
        shop.ask("list_orders", shop.ada),
        shop.staff("export_guest", email=EMAIL),
        shop.staff("export_order", order=guests["id"]),
    ]

    assert [[o["source"] for o in page["orders"]] for page in pages] == [[SOURCE]] * 3


def test_erasure_clears_it(shop):
    guests, members = ship(shop, buy_as_guest(shop)), ship(shop, buy(shop))
    assert guests["source"] == members["source"] == SOURCE

    shop.staff("erase_guest", email=EMAIL)
    shop.ask("delete_account", shop.ada, password="correct horse")

    assert source(shop, guests) is source(shop, members) is None
    events = shop.staff("list_order_events")["events"]
    assert events
    assert not any("source" in event["order"] for event in events)


def test_removal_needs_no_room_for_changes_and_sends_no_mail(shop, monkeypatch):
    order = buy(shop)
    monkeypatch.setattr(corrections, "ORDER_CHANGES_MAX", 0)
    removal = {"order": order["id"], "remove": ["source"]}

    removed = shop.staff("correct_order", **removal)

    assert "source" not in removed
    [change] = removed["changes"]
    assert (change["what"], change["source_removed"]) == ("corrected", True)
    assert customer_mail(shop.settings, latest(shop, order)) is None
    assert shop.staff("correct_order", **removal) == removed


def test_removal_with_another_correction_is_mailed(shop):
    order = buy(shop)
    details = ["email", "phone", "note", "billing_address", "vat_id"]
    remove = [*details, "marketing_consent", "source"]

    assert "source" not in shop.staff("correct_order", order=order["id"], remove=remove)
    [change] = latest(shop, order).changes
    assert not change.unmailed
    assert not change.source_removed


def test_other_corrections_keep_it(shop):
    order = buy(shop)
    changes = {"contact": {"email": "eve@example.com"}, "remove": ["phone"]}
    address = {**ADDRESS, "line1": "Nebenweg 2"}

    shop.staff("correct_order", order=order["id"], address=address, **changes)

    assert source(shop, order) == SOURCE


def test_successor_inherits_it(shop):
    original = cancel(shop, shop.pay(buy(shop)))

    successor = enter(shop, draft(shop, original)["arguments"])

    assert successor["staff_entry"]["replaces"]
    assert source(shop, successor) == SOURCE


def test_copies_additions_and_exchanges_inherit_nothing(shop):
    unshipped, shipped = shop.pay(buy(shop)), ship(shop, buy(shop))
    link = {"copied_from": unshipped["id"], "ships_with": unshipped["id"]}
    exchange = shop.staff(
        "quote_exchange", order=shipped["id"], returned=[MUG], lines=[MUG]
    )
    copy = draft(shop, shipped)

    for arguments in (copy["arguments"], PHONE_ORDER | link, exchange["arguments"]):
        assert source(shop, enter(shop, arguments)) is None
