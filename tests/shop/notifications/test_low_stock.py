"""The owner is told when a sale takes an item down to ``low_stock``, or to 0."""

import pytest

from cartnet.shop.notifications.daily_job import DAY_SECONDS
from cartnet.shop.notifications.mails import low_stock_mail
from tests.shop.notifications.daily_mails import LowStockShop
from tests.shop.staff_orders.entries import PHONE_ORDER, enter
from tests.shop.swaps.shop import units

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = LowStockShop()
    yield shop
    shop.stop()


def next_mail(shop):
    shop.run(16)
    [mail] = shop.sent
    return mail


@pytest.mark.parametrize(
    ("stock", "quantity", "is_told"),
    [(7, 1, False), (6, 1, True), (9, 7, True), (5, 1, False), (2, 2, True)],
)
def test_only_reaching_the_threshold_or_zero_counts(shop, stock, quantity, is_told):
    shop.put("M", stock=stock)
    shop.buy(units={"M": quantity})
    assert bool(shop.mails()) == is_told


def test_nothing_is_stored_while_the_setting_is_off(shop):
    shop.change_settings(low_stock_mail=False)
    shop.buy(units={"M": 20})
    assert shop.queued() == []


def test_turning_the_setting_off_discards_waiting_notices(shop):
    shop.buy(units={"M": 20})
    shop.change_settings(low_stock_mail=False)
    assert (shop.mails(), shop.queued()) == ([], [])


def test_an_order_that_staff_enter_counts(shop):
    enter(shop, PHONE_ORDER, lines=[{"item": "M", "quantity": 16}])
    assert shop.mails() == [{"Shirt M": "4 left"}]


def test_a_swap_counts_for_its_new_item(shop):
    order = shop.paid()
    shop.put("L", stock=6)
    shop.put("M", stock=1)
    shop.swap(order, units("M", 1, "L"))
    assert shop.mails() == [{"Shirt L": "5 left"}]


@pytest.mark.parametrize(
    ("item", "mails"), [("L", [{"Shirt L": "Sold out"}]), ("M", [])]
)
def test_an_exchange_counts_unless_it_puts_the_same_item_back(shop, item, mails):
    order = shop.paid()["id"]
    shop.staff("mark_order", order=order, delivery="shipped")
    shop.put(item, stock=1 if item == "L" else 5)
    quote = shop.staff(
        "quote_exchange",
        order=order,
        returned=[{"item": "M", "quantity": 1}],
        lines=[{"item": item, "quantity": 1}],
    )
    enter(shop, quote["arguments"], restock_returned=True)
    assert shop.mails() == mails


def test_edits_and_imports_do_not_count(shop):
    shop.put("M", stock=0)
    item = {"item": "L", "name": "Shirt L", "price": 1999, "stock": 1}
    shop.staff("stage_items", batch="b", part=0, items=[item])
    shop.staff("import_items", batch="b", parts=1)
    assert (shop.stock("L"), shop.queued()) == (1, [])


@pytest.mark.parametrize(
    "fields", [{"preorder_date": "2099-01-01"}, {"track_stock": False}]
)
def test_preorders_and_untracked_items_do_not_count(shop, fields):
    shop.change_settings(low_stock=19)
    shop.staff("change_item", item="M", **fields)
    shop.buy(units={"M": 20})
    assert shop.queued() == []


def test_the_mail_lists_only_items_that_are_still_low(shop):
    shop.buy(units={"S": 15, "M": 15, "L": 15})
    shop.put("S", stock=6)
    shop.staff("remove_item", item="L")
    shop.buy(units={"M": 2})
    assert shop.mails() == [{"Shirt M": "3 left"}]


def test_a_restocked_item_does_not_use_up_the_day(shop):
    shop.buy(units={"M": 15})
    shop.put("M")
    assert shop.mails() == []
    shop.buy(units={"L": 15})
    assert shop.mails() == [{"Shirt L": "5 left"}]


def test_an_item_is_reported_again_after_a_delivery(shop):
    shop.buy(units={"M": 15})
    shop.mails()
    shop.put("M")
    shop.buy(units={"M": 15})
    shop.skew = DAY_SECONDS
    assert shop.mails() == [{"Shirt M": "5 left"}]


def test_the_mail_names_each_item_and_its_sku(shop):
    shop.buy(units={"L": 16, "M": 20})
    mail = next_mail(shop)
    assert (mail.to, mail.title) == ("ann@shop.test", "2 items are low on stock")
    words = " ".join(mail.text.split())
    assert "Sold out Shirt M SKU: M 4 left Shirt L SKU: L" in words


def test_a_long_list_is_cut(shop, monkeypatch):
    monkeypatch.setattr(low_stock_mail, "_LISTED_ITEMS", 1)
    shop.buy(units={"S": 20, "M": 20, "L": 20})
    mail = next_mail(shop)
    assert (mail.title, mail.blocks[1]) == ("3 items are sold out", "… and 2 more.")
