"""An order and its additions follow each other's corrections and successors."""

import pytest

from cartnet.base import versions
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, cancel, link, reread
from tests.shop.staff_orders.linked_orders import (
    MOVED,
    Following,
    add_to,
    correct,
    read_all,
    replace,
    run_job,
    stored_steps,
)

pytestmark = pytest.mark.standard


class TestFollowing(Following):
    pass


def hold_inventory(shop, *calls):
    """Make some calls, whose sagas the inventory then leaves undecided."""
    shop.groups["it"].holds = True
    for call in calls:
        assert code_of(call) == "timeout"


def release_inventory(shop):
    shop.groups["it"].holds = False
    shop.groups["it"].commit()
    shop.run(5)
    run_job(shop)


def test_step_waits_for_a_pending_addition_and_for_a_swap(shop):
    first = shop.buy()
    swapped = add_to(shop, first)
    swap = {"order": swapped["id"], "swaps": [{**MUG, "to": "cup"}], "key": "k"}
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=1)
    hold_inventory(
        shop, lambda: add_to(shop, first), lambda: shop.staff("swap_items", **swap)
    )

    correct(shop, first, address=MOVED)

    assert len(stored_steps(shop)) == 2
    assert len(shop.ask("view_order", **link(shop, first))["additions"]) == 1
    release_inventory(shop)
    additions = reread(shop, first)["additions"]
    assert read_all(shop, additions, "address", "line1") == ["Ringstr. 9"] * 2
    assert reread(shop, swapped)["lines"][0]["item"] == "cup"


def test_step_of_a_rejected_addition_is_dropped(shop):
    first = shop.buy()
    hold_inventory(shop, lambda: add_to(shop, first, expected_total=1))
    correct(shop, first, address=MOVED)
    assert len(stored_steps(shop)) == 1

    release_inventory(shop)

    assert stored_steps(shop) == []


def test_adoption_waits_until_the_successor_is_placed(shop):
    first = shop.buy()
    addition = add_to(shop, first)
    cancel(shop, first)
    hold_inventory(shop, lambda: replace(shop, first))

    run_job(shop)
    assert reread(shop, addition)["added_to"] == first["id"]

    release_inventory(shop)
    assert reread(shop, addition)["added_to"] == reread(shop, first)["copies"][-1]["id"]


def test_nothing_follows_until_the_upgrade_has_ended():
    shop = Bookshop(version=versions.V14)
    first = shop.buy()
    addition = add_to(shop, first)

    correct(shop, first, address=MOVED)
    replace(shop, cancel(shop, first))

    unchanged = reread(shop, addition)
    assert (unchanged["address"], unchanged["changes"]) == (addition["address"], [])
    shop.stop()
