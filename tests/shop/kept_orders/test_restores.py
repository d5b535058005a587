"""A restore undoes neither a new private link nor an order's new owner."""

import pytest

from cartnet.tools.backup.dropped import find_losses
from tests.shop.crossings.backups import back_up, restore
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import PHONE_ORDER, enter, link, reread

pytestmark = pytest.mark.full

NEW = "new@example.com"


def by_staff(shop, order):
    shop.correct(order, NEW)


def by_customer(shop, order):
    shop.ask("change_account", shop.ada, email=NEW, **PASSWORD)


def restore_and_log_in(shop, backup):
    report = restore(shop, backup)
    shop.ada = shop.log_in_after(None)
    return report


@pytest.mark.parametrize("change", [by_staff, by_customer])
def test_the_old_link_and_address_stay_revoked(shop, shard, change, tmp_path):
    order = shop.joined(shard)
    addition = shop.add_to(order)
    old = [link(shop, each) for each in (order, addition)]
    backup = back_up(shop, tmp_path)
    change(shop, order)
    new = [link(shop, each) for each in (order, addition)]

    report = restore_and_log_in(shop, backup)

    assert f"the link of order {order['number']} " in report
    for revoked, current in zip(old, new, strict=True):
        assert code_of(shop.ask, "view_order", **revoked) == "not_found"
        assert shop.ask("view_order", **current)["contact"]["email"] == NEW
    assert shop.staff("export_guest", email=EMAIL)["orders"] == []
    assert len(shop.staff("find_orders", text=NEW)["orders"]) == 2


def test_only_a_correction_that_is_carried_over_whole_is_no_loss(shop, tmp_path):
    carried, lost = shop.joined("s1"), shop.joined("s2")
    backup = back_up(shop, tmp_path)
    shop.ask("change_account", shop.ada, email=NEW, **PASSWORD)
    shop.staff("correct_order", order=lost["id"], contact={"phone": "030 1234567"})

    losses = find_losses(backup, back_up(shop, tmp_path, "later"))

    assert reread(shop, carried)["contact"]["email"] == NEW
    assert {loss.number for loss in losses} == {lost["number"]}


def test_orders_stay_in_the_account_with_the_same_rights(shop, shard, tmp_path):
    joined, kept = shop.buy(guest := shop.new_guest(shard)), shop.buy_as_guest(shard)
    backup = back_up(shop, tmp_path)
    shop.log_in_after(guest)
    shop.keep(kept)

    restore_and_log_in(shop, backup)

    listed = shop.ask("list_orders", shop.ada)["orders"]
    rights = {each["id"]: each.get("by_link") for each in listed}
    assert rights == {joined["id"]: None, kept["id"]: True}


def test_an_order_does_not_pass_to_a_name_that_has_no_account(shop, tmp_path):
    order = shop.buy(guest := shop.new_guest("s1"))
    backup = back_up(shop, tmp_path)
    kim = {"username": "kim", "email": EMAIL, **PASSWORD}
    shop.ask("create_account", guest, keep_orders=True, **kim)

    restore(shop, backup)

    assert reread(shop, order)["user"] == order["user"]


def test_an_order_stays_out_of_the_account_that_got_it_by_mistake(shop, tmp_path):
    order = enter(shop, PHONE_ORDER, user="ada", contact={"email": EMAIL})
    backup = back_up(shop, tmp_path)
    shop.correct(order, NEW)

    restore_and_log_in(shop, backup)

    assert shop.ids() == set()


def test_a_link_stays_revoked_although_the_order_was_erased_later(shop, tmp_path):
    order = shop.buy_as_guest("s1")
    old = link(shop, order)
    backup = back_up(shop, tmp_path)
    shop.correct(order, NEW)
    shop.finish(order)
    shop.staff("erase_order", order=order["id"])

    assert "is open in the restored data" in restore(shop, backup)

    assert code_of(shop.ask, "view_order", **old) == "not_found"
    assert reread(shop, order)["contact"].get("email") is None


def test_no_key_comes_from_a_backup_without_credentials(shop, tmp_path):
    joined, corrected = shop.buy(guest := shop.new_guest("s1")), shop.buy_as_guest("s1")
    old = link(shop, joined)
    backup = back_up(shop, tmp_path)
    shop.log_in_after(guest)
    shop.correct(corrected, NEW)

    restore(shop, backup, credentials=False)

    assert shop.ask("view_order", **old)["user"] == "ada"
    assert link(shop, corrected)["access_key"] is None
    assert reread(shop, corrected)["contact"]["email"] == NEW
