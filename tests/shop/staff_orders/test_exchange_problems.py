"""An exchange is marked for as long as its two orders disagree."""

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.orders.search import finder
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, cancel, enter, link, reread

pytestmark = pytest.mark.standard

CUP = {"item": "cup", "quantity": 1}


@pytest.fixture(autouse=True)
def cup(shop):
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=99)


def ship(shop, order):
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def sell(shop, mugs=1):
    return ship(shop, shop.pay(shop.buy(units={"mug": mugs})))


def exchange(shop, order, old=MUG, new=CUP):
    quote = shop.staff("quote_exchange", order=order["id"], returned=[old], lines=[new])
    return enter(shop, quote["arguments"])


def problems(shop):
    """Return the reasons by order number, once all calls agree about them."""
    everything = shop.staff("find_orders")["orders"]
    found = shop.staff("find_orders", exchange_problem=True)["orders"]
    assert found == [each for each in everything if "exchange_problem" in each]
    for order in found:
        original = reread(shop, {"id": order["staff_entry"]["copied_from"]})
        [copy] = [each for each in original["copies"] if each["id"] == order["id"]]
        for shown in copy, reread(shop, order):
            assert shown["exchange_problem"] == order["exchange_problem"]
    return {each["number"]: each["exchange_problem"]["reason"] for each in found}


@pytest.mark.parametrize("way", ["cancellation", "units", "money"])
def test_free_order_outlives_its_original(shop, way):
    original = sell(shop)
    free = exchange(shop, original)
    shop.refund(original, amount=100)
    assert problems(shop) == {}

    if way == "cancellation":
        cancel(shop, original)
    elif way == "units":
        shop.refund(original, lines=[MUG])
    else:
        shop.refund(original, amount=original["total"] - 100)

    assert problems(shop) == {free["number"]: "original_refunded"}
    assert "exchange_problem" not in shop.ask("view_order", **link(shop, free))
    ship(shop, free)
    assert problems(shop) == {free["number"]: "original_refunded"}
    cancel(shop, free)
    assert problems(shop) == {}


@pytest.mark.parametrize("remedy", ["refund", "cancellation", "exchange"])
@pytest.mark.parametrize("way", ["cancellation", "units", "return"])
def test_customer_has_neither_goods_nor_a_refund(shop, way, remedy):
    original = sell(shop, 3)
    shop.refund(original, lines=[MUG])
    free = exchange(shop, original)

    if way == "cancellation":
        cancel(shop, free)
    elif way == "units":
        shop.refund(free, lines=[CUP])
    else:
        shop.staff("mark_order", order=free["id"], delivery="returned")

    assert problems(shop) == {free["number"]: "refund_missing"}
    assert reread(shop, free)["exchange_problem"]["units"] == [MUG]
    if remedy == "refund":
        shop.refund(original, lines=[MUG])
    elif remedy == "cancellation":
        cancel(shop, original)
    else:
        exchange(shop, original)
    assert problems(shop) == {}


def test_each_refund_settles_one_of_two_exchanges(shop):
    original = sell(shop, 3)
    first, second = exchange(shop, original), exchange(shop, original)
    cancel(shop, first)
    assert problems(shop) == {first["number"]: "refund_missing"}
    cancel(shop, second)

    shop.refund(original, lines=[MUG])
    assert problems(shop) == {second["number"]: "refund_missing"}
    shop.refund(original, lines=[MUG])
    assert problems(shop) == {}


def test_refund_of_a_kept_unit_is_no_problem(shop):
    original = sell(shop, 2)
    exchange(shop, original)
    shop.refund(original, lines=[MUG])

    assert problems(shop) == {}


def test_refund_reaches_the_exchange_of_an_exchange(shop):
    original = sell(shop)
    first = ship(shop, exchange(shop, original))
    second = exchange(shop, first, CUP, MUG)
    assert problems(shop) == {}

    shop.refund(original, lines=[MUG])

    assert problems(shop).keys() == {first["number"], second["number"]}


def test_accepting_one_problem_does_not_hide_the_other(shop):
    def accept(reason):
        meta = [["exchange_settled", f'"{reason}"']]
        shop.staff("annotate_order", order=free["id"], meta=meta)

    free = cancel(shop, exchange(shop, sell(shop)))
    accept("original_refunded")
    assert problems(shop) == {free["number"]: "refund_missing"}
    accept("refund_missing")
    assert problems(shop) == {}


def test_search_continues_past_settled_exchanges(shop, monkeypatch):
    monkeypatch.setattr(finder, "_EXCHANGES_PER_SLICE", 2)
    expected = []
    for is_settled in False, False, True, True, True, False:
        original = sell(shop)
        free = cancel(shop, exchange(shop, original))
        if is_settled:
            shop.refund(original, lines=[MUG])
        else:
            expected.insert(0, free["id"])

    first = shop.staff("find_orders", exchange_problem=True, limit=2)
    rest = shop.staff("find_orders", exchange_problem=True, before=first["next"])

    assert [each["id"] for each in first["orders"] + rest["orders"]] == expected
    assert rest["next"] is None


def test_exchange_that_charges_shipping_is_listed(shop):
    original = sell(shop)
    args = {"order": original["id"], "returned": [MUG], "lines": [CUP]}
    arguments = shop.staff("quote_exchange", **args)["arguments"]
    free = shop.pay(enter(shop, arguments, shipping_price=490, expected_total=490))

    cancel(shop, original)

    assert problems(shop) == {free["number"]: "original_refunded"}


def test_erasure_waits_until_the_exchange_is_settled(shop):
    shop.ada = shop.ask("create_guest")["session"]  # The exchange is then a guest's.
    original = sell(shop)
    free = cancel(shop, exchange(shop, original))

    assert code_of(shop.staff, "erase_order", order=free["id"]) == "conflict"
    assert problems(shop) == {free["number"]: "refund_missing"}

    shop.refund(original, lines=[MUG])
    assert shop.staff("erase_order", order=free["id"])["erased"] == 1


def work_lists(shop):
    """Return the ids of the orders to pack and on hold, once the counts agree."""
    to_pack = shop.staff("find_orders", status="placed", delivery="open")["orders"]
    on_hold = shop.staff("find_orders", on_hold=True)["orders"]
    counts = shop.staff("get_order_counts")
    assert (counts["to_pack"], counts["on_hold"]) == (len(to_pack), len(on_hold))
    return [each["id"] for each in to_pack], [each["id"] for each in on_hold]


def test_unsettled_exchange_is_on_hold_until_staff_accept_it(shop):
    original = sell(shop)
    free = exchange(shop, original)["id"]
    shop.refund(original, amount=100)
    assert work_lists(shop) == ([free], [])

    shop.refund(original, amount=original["total"] - 100)
    assert code_of(shop.staff, "ship_order", order=free) == "conflict"
    assert work_lists(shop) == ([], [free])

    meta = [["exchange_settled", '"original_refunded"']]
    shop.staff("annotate_order", order=free, meta=meta)
    assert work_lists(shop) == ([free], [])
    assert shop.staff("ship_order", order=free)["delivery"] == "shipped"


def test_refunded_free_order_stays_on_hold_once_it_is_settled(shop):
    original = sell(shop)
    free = exchange(shop, original)

    shop.refund(free, lines=[CUP])
    shop.refund(original, lines=[MUG])

    assert (problems(shop), work_lists(shop)) == ({}, ([], [free["id"]]))
    assert code_of(shop.staff, "ship_order", order=free["id"]) == "conflict"


def test_shard_of_an_older_version_still_ships_a_refunded_free_order():
    shop = Bookshop(version=versions.V11)
    free = exchange(shop, sell(shop), new=MUG)
    shop.refund(free, lines=[MUG])

    assert shop.staff("ship_order", order=free["id"])["delivery"] == "shipped"
    shop.stop()


def test_cached_status_list_follows_the_hold(shop):
    def count_on_hold():
        args = {"statuses": ["on-hold"], "stride": 2}  # The stride has it cached.
        call = shop.clients["s1"].call("list_order_keys", args, resend=True)
        return msgspec.json.decode(shop.wait(call))["total"]

    original = sell(shop)
    free = exchange(shop, original)["id"]
    assert count_on_hold() == 0

    shop.refund(original, lines=[MUG])
    assert count_on_hold() == 1

    meta = [["exchange_settled", '"original_refunded"']]
    shop.staff("annotate_order", order=free, meta=meta)
    assert count_on_hold() == 0
