"""A pre-order waits until the owner releases it, and is never left unseen."""

import pytest

from cartnet.shop.customers.deletion import OPEN_ORDER_SECONDS_MAX, open_orders
from cartnet.shop.orders import fulfilment
from cartnet.shop.preorders import list_route, queries, routes
from tests.shop.market import TIMEOUT
from tests.shop.preorders.workshop import DATE, refusal

HOLDER = "preorder:vase"


def arrive(shop, item="vase"):
    shop.change(item, preorder_date="")
    return shop.staff("release_preorders", item=item)["released"]


def test_customer_sees_the_date_but_no_holder(shop):
    assert shop.add("", item="vase")["items"][0]["preorder_date"] == DATE
    assert shop.ask("quote", shop.ann)["lines"][0]["preorder_date"] == DATE
    order = shop.ask("checkout", shop.ann)
    assert order["lines"][0]["waiting"]
    assert "preorder:" not in str(order)

    arrive(shop)

    order = shop.ask("get_order", shop.ann, order=order["id"])
    assert order["lines"][0]["preorder_date"] == DATE
    assert "waiting" not in order["lines"][0]
    assert "preorder:" not in str(order)
    shop.run(2)
    events = shop.staff("list_order_events")["events"]
    assert [each["order"].get("held_by") for each in events] == [[HOLDER], None]


def test_orders_wait_until_released(shop):
    order, _ = shop.buy(shop.ann, vase=2), shop.buy(shop.bob, vase=1)
    shop.staff("hold_order", order=order)
    assert shop.staff("release_order", order=order)["held_by"] == [HOLDER]
    assert shop.staff("get_overview")["to_pack"] == 0
    assert refusal(shop.staff, "ship_order", order=order) == ("conflict", "held")
    assert refusal(shop.staff, "release_preorders", item="vase")[1] == "still_preorder"

    assert (arrive(shop), arrive(shop)) == (2, 0)

    assert shop.staff("get_overview")["to_pack"] == 2
    assert "expected" not in shop.staff("list_preorders", item="vase")
    assert shop.staff("list_preorders")["items"] == []


def test_each_item_has_its_own_hold(shop, monkeypatch):
    monkeypatch.setattr(fulfilment, "ORDER_CHANGES_MAX", 2)
    other = "vase\u2028%"
    shop.put(other, preorder_date=DATE)
    order = shop.buy(shop.ann, vase=1, **{other: 1})
    assert (arrive(shop), arrive(shop)) == (1, 0)
    assert shop.holders(order) == [f"preorder:{other}"]
    arrive(shop, other)
    assert shop.staff("ship_order", order=order)["delivery"] == "shipped"


def test_list_is_paged(shop, monkeypatch):
    for module in queries, list_route:
        monkeypatch.setattr(module, "PREORDERS_PER_PAGE_MAX", 2)
    ids = [shop.buy(each, vase=2) for each in (shop.ann, shop.bob, shop.ann, shop.ann)]
    first = shop.staff("list_preorders", item="vase")
    second = shop.staff("list_preorders", item="vase", after=first["next"])
    assert [each["id"] for each in first["orders"] + second["orders"]] == ids
    assert (first["expected"], first["items"][0]["units"]) == (50, 8)
    assert "next" not in second
    assert arrive(shop) == 4


def test_overdue_item_is_listed_without_orders(shop):
    assert shop.staff("list_preorders")["items"] == []
    shop.change("vase", preorder_date="2000-01-01")
    assert shop.staff("list_preorders")["items"][0]["orders"] == 0


def test_full_list_starts_with_the_orders_that_need_the_owner(shop, monkeypatch):
    monkeypatch.setattr(list_route, "PREORDERS_PER_PAGE_MAX", 2)
    for item in "unsold1", "unsold2", "withdrawn":
        shop.put(item, preorder_date="2000-01-01")
    shop.put("wreath", preorder_date="2000-01-02")
    shop.buy(shop.ann, vase=1, withdrawn=1, wreath=1)
    shop.change("withdrawn", preorder_date="")

    def listed():
        return [each["item"] for each in shop.staff("list_preorders")["items"]]

    assert listed() == ["withdrawn", "unsold1", "unsold2", "wreath"]
    arrive(shop, "withdrawn")
    assert listed() == ["unsold1", "unsold2", "wreath", "vase"]


def test_renamed_and_removed_item(shop):
    shop.buy(shop.ann, vase=1)
    shop.change("vase", name="Urn", hidden=True)
    [item] = shop.staff("list_preorders")["items"]
    assert (item["name"], item["preorder_date"]) == ("Urn", DATE)
    shop.staff("remove_item", item="vase")
    [item] = shop.staff("list_preorders")["items"]
    assert (item["name"], item["preorder_date"]) == ("Thing", None)
    assert shop.staff("release_preorders", item="vase") == {"released": 1}


def test_refund_of_the_last_unit_ends_the_hold(shop):
    order, lines = shop.buy(shop.ann, vase=2), [{"item": "vase", "quantity": 1}]
    shop.staff("refund_order", order=order, lines=lines, restock=True)
    listed = shop.staff("list_preorders", item="vase")
    assert (listed["orders"][0]["units"], listed["expected"]) == (1, 50)
    assert "held_by" not in shop.staff("refund_order", order=order, lines=lines)


def test_only_the_successor_of_a_late_paid_order_waits(shop):
    shop.take_transfers()
    order = shop.buy(shop.ann, vase=1)
    shop.staff("cancel_order", order=order)
    shop.staff("confirm_payment", order=order, amount=1000, reference="late")
    draft = shop.staff("get_order_copy", order=order)["arguments"]
    successor = shop.staff("create_order", **draft)
    assert (shop.holders(order), successor["held_by"]) == ([], [HOLDER])
    assert shop.ask("get_order", shop.ann, order=order)["replaced_by"] == 2
    shop.staff("cancel_order", order=successor["id"])
    assert "replaced_by" not in shop.ask("get_order", shop.ann, order=order)


def test_order_that_is_handed_over_does_not_wait(shop):
    sale = {"paid": {"by": "cash"}, "expected_total": 1000, "handed_over": True}
    order = shop.staff("create_order", lines=[{"item": "vase", "quantity": 1}], **sale)
    assert "preorder" not in str(order)


@pytest.mark.parametrize("is_finished_in_time", [True, False])
def test_release_waits_for_a_decided_checkout(shop, is_finished_in_time):
    earlier = shop.buy(shop.ann, vase=1)
    shop.add("", item="vase")
    shard = shop.groups["s1"]
    shard.holds = True
    shop.begin("checkout", shop.ann).addErrback(lambda _: None)
    shard.commit(1)
    shop.run(0.2)
    listed = shop.staff("list_preorders", item="vase")
    assert (listed["unsettled"], listed.get("expected")) == (True, None)
    shop.change("vase", preorder_date="")
    if not is_finished_in_time:
        assert refusal(shop.staff, "release_preorders", item="vase")[0] == "timeout"

    shard.holds = False  # Only the end of the checkout stays uncommitted.
    releasing = shop.begin("release_preorders", shop.operator, item="vase")
    assert shop.holders(earlier) == []
    shard.commit()

    shop.wait(releasing)
    assert len(shop.ask("list_orders", shop.ann)["orders"]) == 2
    assert shop.staff("get_overview")["to_pack"] == 2


def test_slow_release_spares_the_next_batch(shop):
    shop.change("vase", preorder_date="")
    shop.add("", item="vase")
    shard = shop.groups["s1"]
    shard.holds = True
    shop.begin("checkout", shop.ann)
    shard.commit(1)
    shard.holds, shop.groups["it"].holds = False, True
    changes = [{"ids": ["vase"], "preorder_date": DATE}]
    shop.begin("change_items", shop.operator, items=changes)
    releasing = shop.begin("release_preorders", shop.operator, item="vase")
    shop.groups["it"].holds = False
    shop.groups["it"].commit()

    assert refusal(shop.wait, releasing)[0] == "timeout"
    assert shop.staff("list_preorders")["items"][0]["orders"] == 1


def test_release_stops_at_its_deadline(shop, monkeypatch):
    monkeypatch.setattr(routes, "_CALLS_AT_ONCE", 1)
    for _ in range(3):
        shop.buy(shop.ann, vase=1)
    shop.change("vase", preorder_date="")
    shard = shop.groups["s1"]
    shard.holds = True
    releasing = shop.begin("release_preorders", shop.operator, item="vase")
    for _ in range(2):
        shop.run(TIMEOUT / 2)
        shard.commit(1)
    assert not shard.waiting
    assert refusal(shop.wait, releasing)[0] == "timeout"
    shard.holds = False
    assert arrive(shop) == 1


def test_silent_shard(shop):
    order, _ = shop.buy(shop.ann, vase=1), shop.buy(shop.bob, vase=1)
    shop.groups["s2"].elect(None)
    listed = shop.staff("list_preorders", item="vase")
    assert (listed["missing_shards"], listed.get("expected")) == (["s2"], None)
    assert refusal(arrive, shop)[0] == "timeout"
    shop.groups["s2"].elect("s2r0")
    assert shop.holders(order) == []
    assert arrive(shop) == 1


def test_erasure_waits_90_days_from_the_release(shop):
    def is_open(since):
        now = since + OPEN_ORDER_SECONDS_MAX
        return shop.groups["s1"].query(lambda t: open_orders(t, now, "username", "ann"))

    order = shop.buy(shop.ann, vase=1)
    assert is_open(2**40)
    shop.run(5)
    at = shop.staff("release_order", order=order, holder=HOLDER)["changes"][-1]["at"]
    assert is_open(at - 1)
    assert not is_open(at)
    shop.staff("ship_order", order=order)
    assert not is_open(at - 1)
