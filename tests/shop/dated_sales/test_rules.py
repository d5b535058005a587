"""Sales start, change and end, and reduce the prices that reads return."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import PRICE_MAX
from cartnet.replication.objects.commands import RecordClockSkew
from cartnet.shop.catalogue import commands, rules, size, view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.rules import list_page
from cartnet.shop.sales import rules as sales
from tests.shop.dated_sales.shop import DAY


def test_sale_runs_until_just_before_its_end_and_writes_no_item(shop):
    rows = shop.replica.rows("items")
    shop.sale(start=10, end=20)
    for seconds, state, prices in [
        (9, "scheduled", (1000, None, None)),
        (1, "running", (800, 1000, 1000)),
        (9, "running", (800, 1000, 1000)),
        (1, "ended", (1000, None, None)),
    ]:
        shop.wait(seconds)
        assert (shop.states(), shop.prices()) == ({"sale": state}, prices)
        assert shop.replica.rows("items") == rows


def test_highest_percentage_wins_and_the_reduction_is_rounded(shop):
    shop.edit(price=1005, compare_at_price=1500)
    shop.sale("nine", "9")
    shop.sale("ten", "10")
    assert shop.prices() == (904, 1005, 1500)


def test_edited_items_join_and_leave_at_once(shop):
    shop.sale(categories=("Women",), exclude_reduced=True)
    shop.sale("small", "1")
    assert shop.item().price == 990
    shop.edit(extra_categories=("Women > Hats",))
    assert shop.item().price == 800
    shop.edit(compare_at_price=1001)
    assert shop.item().price == 990


def test_blank_extra_categories_are_dropped(shop):
    shop.edit(extra_categories=("", "Women"))
    assert shop.item().extra_categories == ("Women",)
    shop.edit(extra_categories=(" > ",))
    assert shop.item().extra_categories is None


def test_only_a_change_of_prices_makes_subscribers_reload(shop):
    shop.sale()
    started = shop.index
    shop.sale(end=100)
    shop.sale("missed", start=5, end=6)
    shop.wait(10)
    assert shop.states() == {"sale": "running", "missed": "ended"}
    assert shop.read(view.revision) == started
    shop.wait(90)
    changes = shop.read(lambda tables: rules.changes(tables, started))
    assert (changes.full, changes.revision) == (True, shop.index)


def test_the_past_of_a_sale_cannot_change(shop):
    began = shop.time
    assert shop.sale(start=-9, end=0).code == "conflict"
    assert shop.sale(start=-9, items=("hat",)).starts_at == began
    shop.wait(10)
    for change in ({"percent": "30"}, {"start": 5}, {"start": -5}, {"items": ()}):
        assert shop.sale(**change).code == "conflict"
    assert shop.sale(percent="20,0", start=-19, end=5).ends_at == began + 15
    ended = shop.sale(end=-5)
    assert (ended.state, ended.ends_at) == ("ended", began + 10)
    assert shop.sale(end=5).code == shop.end().code == "conflict"


def test_removal_deletes_a_scheduled_sale_and_ends_a_running_one(shop):
    shop.sale("later", start=100)
    shop.sale(start=5)
    shop.time += 5
    shop.end("later")
    assert shop.item().price == 800
    shop.end()
    assert (shop.states(), shop.item().price) == ({"sale": "ended"}, 1000)
    assert shop.end("later").code == "not_found"


def test_ended_sales_are_kept_while_a_prior_price_needs_them(shop, monkeypatch):
    monkeypatch.setattr(sales, "SALES_MAX", 3)
    shop.sale("first", end=1)
    shop.sale("second", start=1, end=2)
    shop.sale("long", start=29 * DAY)
    shop.wait(90 * DAY)
    assert shop.sale().code == "too_large"
    shop.end("long")
    shop.sale()
    assert list(shop.states()) == ["second", "long", "sale"]


def test_selections_are_limited(shop):
    paths = tuple(f"{number:0255}" for number in range(200))
    assert shop.sale(categories=paths, items=("A",)).code == "too_large"
    for number in range(5):
        assert shop.sale(str(number), categories=paths).state == "running"
    assert shop.sale(categories=paths).code == "too_large"


def test_corrected_clock_postpones_a_sale_that_began_too_early(shop):
    shop.sale(start=DAY)
    shop.wait(2 * DAY)
    shop.time -= 2 * DAY
    shop.do(RecordClockSkew(2 * DAY))
    shop.wait(1)
    assert (shop.states(), shop.item().price) == ({"sale": "scheduled"}, 1000)


def test_reset_compares_stored_prices(shop):
    shop.sale()
    before = shop.row("A")
    shop.do(commands.ResetInventory(None, None))
    assert shop.row("A") == before
    assert rules.is_demo_item(shop.item("A"))


def test_reset_of_a_large_catalogue_is_no_write_back(shop, monkeypatch):
    shop.edit("A", 125)
    shop.sale()
    monkeypatch.setattr(size, "SMALL_CATALOGUE_BYTES_MAX", 1)
    shop.do(commands.ResetInventory(None, None))
    assert shop.row("A").price == 100


def test_size_warning_does_not_wait_for_prior_prices(shop, monkeypatch):
    shop.sale()
    limit = shop.read(size.current).with_extra(shop.read(size.computed_bytes)).length
    monkeypatch.setattr(size, "SMALL_CATALOGUE_BYTES_MAX", limit)
    assert shop.read(size.is_listable)
    assert shop.read(sales.list_all).large_during_sales
    shop.show_prior_prices()
    assert not shop.read(size.is_listable)


def test_sale_measures_an_old_catalogue_that_has_no_stored_size(shop, monkeypatch):
    stored = shop.read(size.stored)
    shop.replica._tables.remove(stored)
    monkeypatch.setattr(size, "SMALL_CATALOGUE_BYTES_MAX", stored.length)
    shop.sale()
    assert not shop.read(size.is_listable)


def test_sale_prices_count_towards_the_size_of_an_event(shop, monkeypatch):
    monkeypatch.setattr(size, "SMALL_CATALOGUE_BYTES_MAX", size.length_of(shop.row()))
    shop.sale()
    started = shop.index
    shop.edit(price=2000)
    assert shop.read(lambda tables: rules.changes(tables, started)).reload


def test_extra_categories_count_towards_the_size(shop):
    def spare_bytes():
        return size.length_of(shop.row()) - len(msgspec.json.encode(shop.item()))

    before = spare_bytes()
    shop.edit(extra_categories=('Größe 7"', "Women"))
    assert spare_bytes() >= before


def test_computed_prices_fit_in_their_reserve(shop):
    shop.edit(price=PRICE_MAX)
    shop.wait(31 * DAY)
    before = len(msgspec.json.encode(shop.item()))
    shop.show_prior_prices()
    shop.sale(percent="0.0001")
    growth = len(msgspec.json.encode(shop.item())) - before
    assert growth == shop.read(size.computed_bytes) - 1  # The price lost a digit.


def test_nearly_full_catalogue_is_large_during_a_sale(shop, monkeypatch):
    assert not shop.read(sales.list_all).large_during_sales
    limit = shop.read(size.current).length + 50
    monkeypatch.setattr(size, "SMALL_CATALOGUE_BYTES_MAX", limit)
    assert shop.read(sales.list_all).large_during_sales
    shop.sale()
    started = shop.index
    assert shop.read(lambda tables: rules.changes(tables, started - 1)).reload
    with pytest.raises(ApiError, match="too large"):
        shop.read(rules.items)
    shop.do(commands.ResetInventory(None, None))
    assert shop.read(lambda tables: rules.changes(tables, started)).full


def test_many_sales_shorten_the_pages_of_the_feed(shop):
    shop.commit_job(*(StagedItem(f"i{n}", "Cap", 900, 1) for n in range(150)))
    for number in range(99):
        shop.sale(str(number))

    first = shop.read(lambda tables: list_page(tables, None, 10**6, as_shown=True))
    rest = shop.read(lambda tables: list_page(tables, first.next, 10**6, as_shown=True))

    assert (len(first.items), len(rest.items), rest.next) == (100, 54, None)
