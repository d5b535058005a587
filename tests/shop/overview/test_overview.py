"""The owner's overview: its figures, its days, and the cost of its queries."""

from collections.abc import Iterator
from datetime import datetime
from typing import Any

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.overview import queries, routes
from tests.shop.overview.berlin_shop import BERLIN, BerlinShop
from tests.shop.refusals import code_of

pytestmark = pytest.mark.standard

METHODS = [{"id": "bank_transfer", "days": 14}, {"id": "on_delivery"}]


@pytest.fixture
def shop(true_wall_clock: None) -> Iterator[BerlinShop]:
    started = BerlinShop()
    yield started
    started.stop()


def test_only_paid_orders_are_sales(shop: BerlinShop) -> None:
    """Unpaid and cancelled orders do not count, and refunds are subtracted."""
    shop.configure(payment_methods=METHODS)
    unpaid, paid, refunded, cancelled = [
        shop.order(customer, payment_method="bank_transfer")
        for customer in (shop.ann, shop.bob, shop.ann, shop.bob)
    ]
    on_delivery = shop.order(shop.ann, payment_method="on_delivery")
    assert (shop.sales(), shop.counts()) == ([], (1, 4, 0))

    for order in (paid, refunded, cancelled):
        shop.pay(order)
    shop.staff("refund_order", order=refunded["id"], amount=150)
    shop.staff("refund_order", order=refunded["id"], amount=100)
    shop.staff("cancel_order", order=cancelled["id"])
    shop.staff("mark_order", order=paid["id"], delivery="packed")
    assert shop.sales() == [("EUR", "2023-11-14", 2, 1750, 250)]
    assert shop.counts() == (2, 1, 2)

    shop.pay(on_delivery)
    shop.staff("cancel_order", order=unpaid["id"])
    shop.staff("confirm_refund", order=cancelled["id"])
    assert shop.sales() == [("EUR", "2023-11-14", 3, 2750, 250)]
    assert shop.counts() == (2, 0, 1)


def test_days_follow_the_time_zone(shop: BerlinShop) -> None:
    """A day ends at local midnight, also when it has only 23 hours."""
    for day, hour, minute in ((30, 23, 58), (31, 0, 1), (31, 23, 58)):
        shop.move_to(datetime(2024, 3, day, hour, minute, tzinfo=BERLIN))
        shop.order(shop.ann)
    shop.move_to(datetime(2024, 4, 1, 0, 1, tzinfo=BERLIN))
    shop.order(shop.bob)

    assert shop.sales() == [
        ("EUR", "2024-03-30", 1, 1000, 0),
        ("EUR", "2024-03-31", 2, 2000, 0),
        ("EUR", "2024-04-01", 1, 1000, 0),
    ]
    short_day, today = shop.staff("get_overview", days=2)["sales"][0]["days"]
    assert (short_day["until"] - short_day["since"], today["orders"]) == (23 * 3600, 1)
    period = {"since": short_day["since"], "until": short_day["until"]}
    assert len(shop.staff("find_orders", **period)["orders"]) == 2


def test_saved_settings(shop: BerlinShop) -> None:
    """Currencies stay apart, and the saved time zone replaces the file's."""
    shop.order(shop.ann)
    shop.change_currency("JPY", timezone="Asia/Tokyo")
    shop.order(shop.ann)
    shop.order(shop.bob)

    assert shop.sales() == [
        ("EUR", "2023-11-15", 1, 1000, 0),
        ("JPY", "2023-11-15", 2, 2000, 0),
    ]
    assert [each["decimals"] for each in shop.staff("get_overview")["sales"]] == [2, 0]


@pytest.mark.parametrize("part_size", [1, 2, 3, 4])
def test_sales_in_parts(
    shop: BerlinShop, monkeypatch: pytest.MonkeyPatch, part_size: int
) -> None:
    """Each order counts once, even if a part ends among the orders of one second."""
    monkeypatch.setattr(queries, "ORDERS_PER_PART", part_size)
    orders = [shop.order(shop.ann) for _ in range(3)]
    shop.run(2)
    orders += [shop.order(shop.ann) for _ in range(3)]
    assert len({order["placed_at"] for order in orders}) < len(orders)

    assert shop.sales() == [("EUR", "2023-11-14", 6, 6000, 0)]


def test_counts_stop_at_the_limit(
    shop: BerlinShop, monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in (queries, routes):
        monkeypatch.setattr(module, "ORDERS_COUNTED_MAX", 3)
    for customer in (shop.ann, shop.ann, shop.bob, shop.bob):
        shop.order(customer)

    assert shop.counts() == (3, 0, 0)


def test_order_counts(shop: BerlinShop) -> None:
    for customer in (shop.ann, shop.bob):
        for delivery in ("packed", "shipped"):
            shop.staff(
                "mark_order", order=shop.order(customer)["id"], delivery=delivery
            )
    shop.order(shop.ann)
    counts = {"to_pack": 1, "packed": 2, "on_hold": 0, "unpaid": 0, "refunds_due": 0}
    counts |= {"owed_on_delivery": 0, "owed_after_shipping": 0}
    counts |= {"owed_on_invoice": 0, "overdue": 0}

    assert shop.staff("get_order_counts") == counts
    assert code_of(shop.ask, "get_order_counts", shop.ann) == "forbidden"


def test_low_stock(shop: BerlinShop, monkeypatch: pytest.MonkeyPatch) -> None:
    """The threshold is inclusive, the emptiest come first, and hidden items are out."""
    monkeypatch.setattr(routes, "LOW_ITEMS_LISTED_MAX", 2)
    for item, stock in {"B": 3, "C": 4, "D": 0, "E": 2}.items():
        shop.staff("put_item", item=item, name=item.lower(), price=1, stock=stock)
    shop.staff("put_item", item="F", name="f", price=1, stock=0, hidden=True)
    shop.configure(low_stock=3)

    assert shop.staff("get_overview")["low_stock"] == {
        "threshold": 3,
        "count": 3,
        "items": [
            {"id": "D", "name": "d", "stock": 0},
            {"id": "E", "name": "e", "stock": 2},
        ],
    }


def test_cost_does_not_grow_with_old_orders(shop: BerlinShop) -> None:
    """SQLite runs as many instructions with 20,000 old orders as with 2,000."""
    shop.order(shop.ann)
    cursor = shop.groups["s1"].members["s1r0"].cursor

    def instructions_after_adding(indexes: range) -> int:
        for index in indexes:
            # Every other order was never packed, which is usual in a shop run by API.
            cursor.execute(
                "INSERT INTO orders (log_index, order_id, username, total, placed_at,"
                " delivery) VALUES (?, ?, 'old', 1, ?, ?)",
                (index, f"old-{index}", index, "shipped" if index % 2 else None),
            )
            cursor.execute(
                "INSERT INTO payments (log_index, reference, amount, event, due)"
                " VALUES (?, 'r', 1, 1, 0)",
                (index,),
            )
        steps: list[None] = []
        cursor.connection.set_progress_handler(lambda: steps.append(None), 1)
        assert shop.sales() == [("EUR", "2023-11-14", 1, 1000, 0)]
        cursor.connection.set_progress_handler(None, 1)
        return len(steps)

    few = instructions_after_adding(range(100_000, 102_000))
    assert instructions_after_adding(range(102_000, 120_000)) < 1.1 * few


def test_refusals(shop: BerlinShop) -> None:
    def code(session: str | None, **args: Any) -> str:
        with pytest.raises(ApiError) as refused:
            shop.ask("get_overview", session, **args)
        return refused.value.code

    assert code(None) == "unauthenticated"
    assert code(shop.ann) == "forbidden"
    assert code(shop.operator, days=0) == code(shop.operator, days=185) == "bad_request"
