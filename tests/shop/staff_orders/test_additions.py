"""An addition is an order of its own that is shipped with its original."""

import pytest

from cartnet.base.limits import ADDITIONS_MAX
from tests.shop.refusals import code_of, reason_of, refusal
from tests.shop.staff_orders.entries import (
    MUG,
    PHONE_ORDER,
    cancel,
    enter,
    link,
    reread,
)

pytestmark = pytest.mark.standard


@pytest.fixture
def original(shop):
    return shop.pay(shop.buy())


def add_to(shop, order, **changes):
    ids = {"copied_from": order["id"], "ships_with": order["id"]}
    return enter(shop, PHONE_ORDER | ids, **changes)


def partners(shop, order):
    holds = reread(shop, order)["shipping_holds"]
    return [hold["number"] for hold in holds if hold["kind"] == "ships_with"]


def mark(shop, order, delivery):
    return shop.staff("mark_order", order=order["id"], delivery=delivery)


def test_each_order_names_the_other(shop, original):
    addition = shop.pay(add_to(shop, original, shipping_price=0))

    for order, other in (original, addition), (addition, original):
        named = {"order": other["id"], "number": other["number"]}
        assert reread(shop, order)["shipping_holds"] == [
            {"kind": "ships_with", "level": "warning", **named}
        ]
    assert addition["staff_entry"]["ships_with"]
    assert [each["ships_with"] for each in reread(shop, original)["copies"]] == [True]


def test_customer_sees_the_number_of_the_original(shop, original):
    addition = add_to(shop, original)

    seen = shop.ask("view_order", **link(shop, addition))

    assert seen["addition_to"] == original["number"]


def test_original_keeps_its_money_and_history(shop, original):
    invoices, before = shop.documents(original), reread(shop, original)

    addition = shop.pay(add_to(shop, original, shipping_price=0))

    assert [each["total"] for each in shop.documents(addition)] == [1990]
    assert shop.documents(original) == invoices
    links = dict.fromkeys(("copies", "additions", "shipping_holds"))
    assert reread(shop, original) | links == before | links


def test_addition_is_on_the_shard_of_its_original(shop):
    for session in shop.ada, shop.bob:
        original = shop.buy(session)
        numbers = [add_to(shop, original)["number"] for _ in range(3)]

        assert partners(shop, original) == numbers


def test_longer_time_to_pay_is_kept(shop, original):
    addition = add_to(shop, original)

    assert addition["pay_by"] - addition["placed_at"] == 14 * 24 * 3600


def test_additions_name_only_the_original(shop, original):
    additions = [add_to(shop, original) for _ in range(2)]

    assert [partners(shop, each) for each in additions] == [[original["number"]]] * 2


@pytest.mark.parametrize("ends_original", [False, True])
@pytest.mark.parametrize("end", [cancel, lambda *args: mark(*args, "shipped")])
def test_hold_lasts_until_either_order_is_shipped_or_cancelled(
    shop, original, end, ends_original
):
    pair = original, shop.pay(add_to(shop, original))
    for order in pair:
        mark(shop, order, "packed")
    assert all(partners(shop, order) for order in pair)

    end(shop, pair[0] if ends_original else pair[1])

    assert not any(partners(shop, order) for order in pair)


def test_order_whose_units_are_all_refunded_is_packed_with_none(shop, original):
    addition = shop.pay(add_to(shop, original))
    lines = [{k: line[k] for k in ("item", "quantity")} for line in addition["lines"]]

    shop.ask("refund_order", shop.operator, key="k", order=addition["id"], lines=lines)

    assert not any(partners(shop, order) for order in (original, addition))


@pytest.mark.parametrize("deliveries", [["shipped"], ["shipped", "returned"]])
def test_shipped_original_takes_no_addition(shop, original, deliveries):
    for delivery in deliveries:
        mark(shop, original, delivery)
    stock = shop.stock("mug")

    assert reason_of(add_to, shop, original) == "shipped"
    assert shop.stock("mug") == stock


def test_cancelled_original_takes_no_addition(shop, original):
    assert reason_of(add_to, shop, cancel(shop, original)) == "cancelled"


def test_original_must_exist(shop, original):
    assert code_of(add_to, shop, {"id": original["id"] + "000"}) == "not_found"


def test_addition_takes_no_addition(shop, original):
    assert reason_of(add_to, shop, add_to(shop, original)) == "is_addition"


def test_only_uncancelled_additions_count_towards_the_limit(shop, original):
    additions = [add_to(shop, original) for _ in range(ADDITIONS_MAX)]
    assert code_of(add_to, shop, original) == "too_large"

    cancel(shop, additions.pop(0))
    additions.append(add_to(shop, original))

    assert partners(shop, original) == [each["number"] for each in additions]


def test_rejected_additions_leave_nothing(shop, original):
    too_many = [{**MUG, "quantity": 10_000}]
    for _ in range(ADDITIONS_MAX):
        assert code_of(add_to, shop, original, lines=too_many) == "out_of_stock"
    assert reread(shop, original)["shipping_holds"] == []

    addition = add_to(shop, original)

    assert partners(shop, original) == [addition["number"]]


def test_retry_returns_the_addition_after_the_original_has_left(shop, original):
    first = add_to(shop, original, key="k")
    mark(shop, original, "shipped")

    assert add_to(shop, original, key="k") == first


def test_original_that_leaves_while_the_addition_is_pending(shop, original):
    shop.groups["it"].answers_lost = 1
    assert code_of(add_to, shop, original, key="k") == "timeout"
    mark(shop, original, "shipped")
    shop.run(6)

    addition = shop.pay(add_to(shop, original, key="k"))

    assert reread(shop, addition)["shipping_holds"] == []


def test_pending_addition_is_not_named_yet(shop, original):
    shop.groups["it"].answers_lost = 100
    assert code_of(add_to, shop, original) == "timeout"

    read = reread(shop, original)

    assert [each["status"] for each in read["copies"]] == ["pending"]
    assert read["shipping_holds"] == []


@pytest.mark.usefixtures("true_wall_clock")
def test_revenue_counts_as_entered_by_staff_and_not_for_the_originals_source(shop):
    shop.change_settings(statistics="all")
    original = shop.pay(shop.buy(arrival={"query": "utm_source=news"}))

    shop.pay(add_to(shop, original))

    figures = shop.staff("get_sources", days=1)
    assert [(each["name"], each["orders"]) for each in figures["sources"]] == [
        ("news", 1)
    ]
    assert figures["staff"]["orders"] == 1


def test_addition_without_a_shipping_price_pays_for_its_own_class(shop, original):
    surcharges = [{"class": "Bulky", "amount": 1000}]
    parcel = {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]}
    shop.change_settings(shipping_methods=[parcel | {"surcharges": surcharges}])
    shop.staff("change_item", item="mug", shipping_class="Bulky")

    assert add_to(shop, original)["shipping"] == 1490


@pytest.mark.parametrize("swaps_original", [False, True])
def test_swap_keeps_the_orders_together(shop, original, swaps_original):
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
    addition = shop.pay(add_to(shop, original))
    swapped = original if swaps_original else addition

    swaps = [{**MUG, "to": "cup"}]
    shop.ask("swap_items", shop.operator, key="k", order=swapped["id"], swaps=swaps)

    assert partners(shop, original) == [addition["number"]]
    assert partners(shop, addition) == [original["number"]]


def test_addition_is_erased_with_the_account(shop, original):
    addition = shop.pay(add_to(shop, original, contact={"email": "ada@example.com"}))
    for order in original, addition:
        mark(shop, order, "shipped")

    shop.ask("delete_account", shop.ada, password="correct horse")
    assert not any("address" in reread(shop, each) for each in (original, addition))


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"copied_from": None}, "copied_from"),
        ({"copied_from": "0123456789abcdef-1"}, "ships_with"),
        ({"replaces": True}, "replaces"),
        ({"returned": [MUG]}, "returned"),
        ({"handed_over": True}, "handed_over"),
    ],
)
def test_contradictions(shop, original, changes, field):
    assert refusal(add_to, shop, original, **changes) == ("bad_request", field)
