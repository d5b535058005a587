"""A restore meets a drop, orders on invoice, and the erasure of their customer."""

import msgspec
import pytest

from tests.shop.crossings.backups import back_up, restore
from tests.shop.crossings.shop import BUYER, EMAIL, HOUR, PASSWORD, bags
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import cancel, enter

pytestmark = pytest.mark.full


def buy_bag(shop):
    session = shop.session_of("cafe")
    shop.ask("add_to_cart", session, item="kenya", quantity=1, text="Fine")
    return shop.ask("checkout", session, **BUYER)


def own_order_on(shop, shard):
    """Give the café an order on invoice on a shard, as a copy of a guest's order."""
    guest = shop.wait(shop.clients[shard].call("create_guest", {}, resend=True))
    session = msgspec.json.decode(guest)["session"]
    shop.ask("add_to_cart", session, item="kenya", quantity=1, text="Fine")
    joined = cancel(shop, shop.ask("checkout", session, **BUYER))
    shop.ask("login", session, username="cafe", **PASSWORD)
    return shop.on_invoice(copied_from=joined["id"])


def test_drop_opens_again_with_its_sale_and_its_whole_stock(shop, tmp_path):
    shop.announce_launch()
    backup = back_up(shop, tmp_path)
    shop.skip(HOUR)
    lost = buy_bag(shop)

    restore(shop, backup)
    order = buy_bag(shop)

    assert order["total"] == 1500 + 490
    assert shop.get(order)["held_by"] == ["preorder:kenya"]
    assert order["number"] > lost["number"]
    assert shop.stocks() == (9, 10)


def test_review_lists_the_debts_whose_payments_may_be_lost(shop, tmp_path):
    methods = [{"id": "bank_transfer", "days": 14}, {"id": "on_delivery"}]
    shop.change_settings(payment_methods=methods)
    line = bags("peru", Filter=1)
    cash = enter(shop, {"lines": [line], "payment_method": "on_delivery", **BUYER})
    billed, paid = shop.on_invoice(), shop.on_invoice()
    shop.ship(cash), shop.ship(billed), shop.pay(paid)
    backup = back_up(shop, tmp_path)
    shop.pay(cash), shop.pay(billed)

    restore(shop, backup)
    shop.on_invoice()

    unpaid = shop.staff("get_restore_review")["review"]["unpaid"]["orders"]
    assert {each["id"] for each in unpaid} == {cash["id"], billed["id"]}


def test_addition_and_exchange_during_the_backup_leave_no_trace(shop, tmp_path):
    first = shop.on_invoice(user="cafe")

    restore(shop, back_up(shop, tmp_path, meanwhile=lambda: shop.supply(first)))

    assert (shop.stocks(), shop.books(first)) == ((7, 10), [])
    shop.supply(first)
    assert (shop.stocks(), shop.books(first)) == ((8, 8), [("invoice", 6490)])


@pytest.mark.parametrize("shard", ["s1", "s2"])
def test_deleted_account_stays_while_its_restored_debts_are_open(shop, tmp_path, shard):
    first = own_order_on(shop, shard)
    _, added, free = shop.supply(first)
    backup = back_up(shop, tmp_path)
    shop.pay(first), shop.pay(added)
    assert shop.delete_cafe() == []

    report = restore(shop, backup)

    assert "The account cafe was deleted later" in report
    assert code_of(shop.session_of, "cafe") == "unauthenticated"
    assert shop.get(free)["user"] == "~"
    assert shop.delete_cafe() == [first["id"], added["id"]]
    shop.pay(first), shop.pay(added)
    assert shop.delete_cafe() == []
    assert shop.tables_with("Quill", EMAIL) == {"documents"}


@pytest.mark.parametrize("shard", ["s1", "s2"])
def test_deleted_account_goes_again_with_its_finished_orders(shop, tmp_path, shard):
    first = own_order_on(shop, shard)
    _, added, _ = shop.supply(first)
    shop.pay(first), shop.pay(added)
    backup = back_up(shop, tmp_path)
    assert shop.delete_cafe() == []

    assert "deleted the account cafe" in restore(shop, backup)

    assert shop.tables_with("Quill", EMAIL) == {"documents"}
