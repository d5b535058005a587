"""A swap can make an order wait for goods, or end its wait."""

import pytest

from tests.shop.refusals import code_of
from tests.shop.swaps.shop import kinds, units

pytestmark = pytest.mark.standard

MARCH, MAY, JUNE, JULY = (f"2099-0{month}-01" for month in "3567")


@pytest.fixture(autouse=True)
def _preordered(shop):
    shop.put("L", preorder_date=MARCH)
    shop.put("XL", preorder_date=MAY)


def set_date(shop, item, date):
    shop.staff("change_items", items=[{"ids": [item], "preorder_date": date}])


def delay(shop, item, date):
    set_date(shop, item, date)
    shop.staff("announce_preorder_delay", item=item)


def waiting(shop, item):
    (found,) = shop.staff("list_preorders", item=item)["orders"]
    return found["preorder_date"], found.get("announced_date")


def test_the_order_waits_until_the_new_item_is_released(shop):
    order = shop.swap(shop.paid())

    assert order["held_by"] == ["preorder:L"]
    assert waiting(shop, "L") == (MARCH, None)
    set_date(shop, "L", "")
    shop.staff("release_preorders", item="L")
    assert shop.get(order)["shipping_holds"] == []


def test_the_old_holder_ends_with_its_last_unit(shop):
    order = shop.paid({"L": 2})

    assert shop.swap(order, units("L", to="M"))["held_by"] == ["preorder:L"]
    assert "held_by" not in shop.swap(order, units("L", to="M"))


def test_a_new_holder_precedes_the_callers_own(shop):
    order = shop.staff("hold_order", order=shop.paid()["id"])

    assert shop.swap(order)["held_by"] == ["preorder:L", "operator"]


def test_a_paid_order_that_becomes_a_preorder_is_invoiced_in_advance(shop):
    shop.change_settings(invoice_at="shipment")
    order = shop.paid()
    assert order["documents"] == []

    (invoice,) = shop.documents(shop.swap(order))

    assert (invoice["lines"][0]["item"], invoice["expected_on"]) == ("L", MARCH)


def test_a_release_waits_for_a_swap_that_got_the_old_date(shop):
    order = shop.paid()
    shop.begin_swap(order)
    shop.groups["s1"].holds = True
    shop.resume(seconds=0.1)
    set_date(shop, "L", "")

    released = shop.start("release_preorders", item="L")
    shop.run(0.5)
    assert not released
    shop.resume("s1")

    assert kinds(shop.get(order))[-2:] == ["swapped", "released"]


def test_the_delay_of_an_item_that_has_left_is_forgotten(shop):
    order = shop.paid({"L": 1})
    delay(shop, "L", JUNE)
    shop.swap(order, units("L", to="XL"))
    assert waiting(shop, "XL") == (MAY, None)

    delay(shop, "XL", JUNE)

    change = shop.get(order)["changes"][-1]
    assert (change["ships_on"], change.get("unmailed")) == (JUNE, None)


def test_the_delay_of_an_item_that_stays_is_kept(shop):
    order = shop.paid({"L": 1, "XL": 1})
    delay(shop, "L", JUNE)
    delay(shop, "XL", JULY)

    shop.swap(order, units("XL", to="M"))
    shop.staff("announce_preorder_delay", item="L")

    assert waiting(shop, "L") == (MARCH, JUNE)
    assert kinds(shop.get(order))[-1] == "swapped"


def test_an_item_that_comes_back_is_invoiced_with_its_present_date(shop):
    order = shop.paid({"L": 1})
    delay(shop, "L", JULY)
    shop.swap(order, units("L", to="M"))
    set_date(shop, "L", JUNE)

    assert shop.documents(shop.swap(order))[-1]["expected_on"] == JUNE


def test_an_old_order_is_not_erased_while_it_waits_or_has_just_been_released(shop):
    shop.swap(shop.paid())
    shop.skip(91 * 86_400)
    assert code_of(shop.delete_ada) == "conflict"

    set_date(shop, "L", "")
    shop.staff("release_preorders", item="L")
    assert code_of(shop.delete_ada) == "conflict"

    shop.skip(91 * 86_400)
    shop.delete_ada()
