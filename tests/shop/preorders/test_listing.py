"""The list of waiting orders takes linear work, says when it is cut, and is audited."""

import pytest
from twisted.internet.task import deferLater

from cartnet.shop.preorders import list_route, queries, totals
from tests.shop.preorders.workshop import DATE


@pytest.fixture
def small_pages(monkeypatch):
    for module in queries, list_route:
        monkeypatch.setattr(module, "PREORDERS_PER_PAGE_MAX", 2)


def cursor_of(shop):
    return shop.groups["s1"].members["s1r0"].cursor


def clone_order(shop, order, count, **columns):
    """Copy the rows of an order on the first shard, with new numbers."""
    cursor, index = cursor_of(shop), int(order.rpartition("-")[2])
    [(last,)] = cursor.execute("SELECT MAX(log_index) FROM orders").fetchall()
    for table in "orders", "order_lines":
        names = [row[1] for row in cursor.execute(f"PRAGMA table_info({table})")]
        new = {
            "log_index": "?1",
            "number": "?1",
            "order_id": "'copy-' || ?1",
            **columns,
        }
        values = ", ".join([new.get(name, f'"{name}"') for name in names])
        cursor.executemany(
            f"INSERT INTO {table} SELECT {values} FROM {table} WHERE log_index = ?2",
            [(last + 1_000 + each, index) for each in range(count)],
        )


def all_pages(shop):
    pages = [shop.staff("list_preorders", item="vase")]
    while "next" in pages[-1]:
        pages.append(shop.staff("list_preorders", item="vase", after=pages[-1]["next"]))
    return pages


def count_work(shop, action, unit=100):
    """Return an action's result, and the number of instructions that SQLite ran.

    :param unit: The instructions that count as one. Each statement is rounded to it.
    """
    connection, ticks = cursor_of(shop).connection, []
    connection.set_progress_handler(lambda: ticks.append(1), unit)
    try:
        return action(), len(ticks)
    finally:
        connection.set_progress_handler(None, 0)


def test_ten_times_the_orders_take_ten_times_the_work(shop):
    order = shop.buy(shop.ann, vase=1)
    clone_order(shop, order, 499)
    _, small = count_work(shop, lambda: all_pages(shop))
    clone_order(shop, order, 4_500)
    pages, large = count_work(shop, lambda: all_pages(shop))

    numbers = [each["number"] for page in pages for each in page["orders"]]
    assert numbers == sorted(set(numbers))
    assert len(numbers) == pages[-1]["items"][0]["units"] == 5_000
    assert pages[-1]["expected"] == pages[0]["expected_on_hand"] == 5_049
    assert large < 11 * small


@pytest.mark.parametrize("item", ["vase", None])
def test_finished_orders_are_not_read(shop, item):
    def count():
        return shop.staff("list_preorders", item=item)

    order = shop.buy(shop.ann, vase=1)
    clone_order(shop, order, 50)
    before, small = count_work(shop, count, unit=1)
    for columns in {"delivery": "'shipped'"}, {"status": "'cancelled'"}:
        clone_order(shop, order, 1_000, held_by="NULL", **columns)
    after, large = count_work(shop, count, unit=1)
    assert after == before
    assert large <= small + 100


def test_late_or_repeated_page_is_counted_afresh(shop, small_pages):
    def second_page():
        return shop.staff("list_preorders", item="vase", after=2)["items"][0]["units"]

    for each in shop.ann, shop.bob, shop.ann:
        shop.buy(each, vase=1)
    assert shop.staff("list_preorders", item="vase")["next"] == 2
    shop.buy(shop.bob, vase=1)
    assert (second_page(), second_page()) == (3, 4)
    shop.staff("list_preorders", item="vase")
    shop.buy(shop.bob, vase=1)
    shop.run(10)
    assert second_page() == 5


def test_a_list_waits_for_only_three_replies_in_a_row(shop, monkeypatch):
    """With more, every attempt would outlast its deadline on overloaded hosts."""
    shop.buy(shop.ann, vase=1)

    def slow_down(client):
        call = client.call

        def delayed(*args, **options):
            return deferLater(shop.clock, 0.5, call, *args, **options)

        monkeypatch.setattr(client, "call", delayed)

    for name in "it", "s1", "s2":
        slow_down(shop.clients[name])
    began = shop.clock.seconds()

    assert shop.staff("list_preorders", item="vase")["expected_on_hand"] == 50
    assert shop.clock.seconds() - began < 2


def test_shard_falls_silent_between_pages(shop, small_pages):
    for each in shop.ann, shop.bob, shop.ann:
        shop.buy(each, vase=1)
    first = shop.staff("list_preorders", item="vase")
    shop.groups["s2"].elect(None)
    second = shop.staff("list_preorders", item="vase", after=first["next"])
    assert (second["missing_shards"], second.get("expected")) == (["s2"], None)


@pytest.mark.parametrize("is_ordered", [True, False])
def test_cut_list_says_so(shop, small_pages, monkeypatch, is_ordered):
    monkeypatch.setattr(totals, "_ITEMS_AT_ONCE", 2)
    for count, item in enumerate("abc", 1):
        shop.put(item, preorder_date=DATE if is_ordered else "2000-01-01")
        if is_ordered:
            shop.buy(shop.ann, **{item: 1})
        listed = shop.staff("list_preorders")
        assert len(listed["items"]) == min(count, 2)
        assert listed.get("truncated", False) == (count == 3)


def test_only_the_list_with_customers_is_audited(shop):
    shop.staff("list_preorders")
    shop.staff("list_preorders", item="vase")
    [act] = [each for each in shop.acts if each.what == "list_preorders"]
    assert "vase" in str(act)
