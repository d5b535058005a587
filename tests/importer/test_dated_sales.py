"""An imported sale keeps its exact price, and starts and ends on its dates."""

from datetime import date, datetime

import pytest
from msgspec.structs import replace

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import ScheduledSale
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import changes, compare, export_csv, items, parse, read
from tests.importer.importing_shop import ImportingShop

BERLIN = ImportOptions(timezone="Europe/Berlin")


def at(text):
    return text and int(datetime.fromisoformat(text).timestamp())


def woocommerce(start="", end="2030-06-30", sale="100.00", regular="200.00"):
    return (
        "Type,SKU,Name,Regular price,Sale price,"
        "Date sale price starts,Date sale price ends\n"
        f'simple,tent,Tent,{regular},{sale},"{start}","{end}"\n'
    )


SALE = ScheduledSale(10_000, None, at("2030-07-01T00:00Z"))
TENT = DescribedItem("tent", "Tent", 20_000, 0, scheduled_sale=SALE)


@pytest.mark.parametrize(
    ("start", "end", "starts_at", "ends_at"),
    [
        ("", "2030-06-30", None, "2030-07-01T00:00+02"),
        ("", "2030-06-15 23:59:59", None, "2030-06-16T00:00+02"),
        ("", "6/30/30, 12:00 AM", None, "2030-07-01T00:00+02"),
        ("", "6/30/30, 9:30 PM", None, "2030-06-30T21:30+02"),
        ("", "2030-06-30T12:00-0330", None, "2030-06-30T12:00-03:30"),
        ("", "2030-10-27", None, "2030-10-28T00:00+01"),
        ("16.06.2030", "", "2030-06-16T00:00+02", None),
        ("2030-07-01 8:00", "9999-12-31", "2030-07-01T08:00+02", None),
    ],
)
def test_dates_are_read_in_the_shops_time_zone(start, end, starts_at, ends_at):
    (tent,) = items(woocommerce(start, end), BERLIN)
    assert (tent.price, tent.compare_at_price) == (20_000, 0)
    assert tent.scheduled_sale == ScheduledSale(10_000, at(starts_at), at(ends_at))


def test_sale_that_has_ended_is_not_sent():
    (tent,) = changes(woocommerce(end="2030-06-14"))
    assert (tent.price, tent.scheduled_sale) == (20_000, None)


def test_running_sale_is_unchanged_although_the_shop_forgets_its_start():
    assert changes(woocommerce("2030-06-01"), [TENT]) == [StagedItem("tent")]


def test_new_regular_price_keeps_the_files_sale():
    (tent,) = changes(woocommerce(regular="210.00"), [TENT])
    assert (tent.regular_price, tent.scheduled_sale) == (21_000, SALE)


def test_empty_cell_cancels_the_sale():
    (tent,) = changes(woocommerce(end="", sale=""), [TENT])
    assert tent == StagedItem("tent", scheduled_sale=ScheduledSale())


def test_sale_that_loses_its_end_becomes_the_price():
    shop = ImportingShop()
    shop.import_text(woocommerce())
    assert shop.items["tent"].scheduled_sale == SALE
    assert shop.ask("get_item", item="tent")["price"] == 10_000

    shop.import_text(woocommerce(end=""))

    tent = shop.items["tent"]
    assert (tent.price, tent.compare_at_price) == (10_000, 20_000)
    assert tent.scheduled_sale is None


def test_old_file_does_not_restore_a_cancelled_sale():
    shop = ImportingShop()
    shop.import_text(woocommerce())
    shop.ask("change_item", shop.operator, item="tent", price=18_000)

    shop.import_text(woocommerce())

    assert shop.ask("get_item", item="tent")["price"] == 18_000


@pytest.mark.parametrize("dates", [("2030-07-01", ""), ("", "2030-06-30")])
def test_old_file_keeps_new_prices_after_its_sale_has_started_or_ended(dates):
    shop = ImportingShop()
    shop.import_text(woocommerce(*dates))
    prices = {"price": 18_000, "compare_at_price": 19_000}
    shop.ask("change_item", shop.operator, item="tent", **prices)
    shop.today = date(2030, 7, 5)

    for _ in range(2):
        shop.import_text(woocommerce(*dates))
        tent = shop.items["tent"]
        assert (tent.price, tent.compare_at_price) == (18_000, 19_000)

    shop.import_text(woocommerce(*dates, regular="210.00"))
    tent = shop.items["tent"]
    assert max(tent.price, tent.compare_at_price or 0) == 21_000


def test_sale_price_of_zero_ends_the_sale_without_a_regular_price():
    shop = ImportingShop()
    shop.import_text(woocommerce())

    shop.import_text("SKU,sale_price\ntent,0\n")

    assert shop.ask("get_item", item="tent")["price"] == 20_000


@pytest.mark.parametrize("separators", [(), (";", ",")])
def test_export_carries_the_sale_to_another_shop(separators):
    sale = ScheduledSale(999, at("2030-07-01T00:00Z"), at("2030-07-02T10:59:30Z"))
    data = export_csv([replace(TENT, scheduled_sale=sale)], 2, *separators)
    assert changes(data, options=BERLIN)[0].scheduled_sale == sale


def test_edited_export():
    export = CsvExport(2, for_editing=True)
    data = export.format(DescribedItems((TENT,), None))
    cell = b"100.00 until 2030-07-01T00:00:00Z"

    assert changes(data, [replace(TENT, scheduled_sale=None)]) == [StagedItem("tent")]
    (tent,) = changes(data.replace(cell, b"90 until 2030-07-31"), [TENT])
    assert tent.scheduled_sale == ScheduledSale(9_000, None, at("2030-08-01T00:00Z"))
    (tent,) = changes(data.replace(cell, b""), [TENT])
    assert tent.scheduled_sale == ScheduledSale()
    (error,) = parse(data.replace(cell, b"90 until summer")).errors.first
    assert error.column == "scheduled_sale"


def test_part_can_be_sent_again_after_its_sale_has_started():
    shop = ImportingShop()
    sale = {"price": 50, "starts_at": int(shop.environment.wall()) + 2}
    part = {"batch": "b", "part": 0, "items": [{"item": "own", "scheduled_sale": sale}]}
    shop.ask("begin_import", shop.operator, batch="b")
    shop.ask("add_import_items", shop.operator, **part)
    shop.run(4)

    assert shop.ask("add_import_items", shop.operator, **part)["staged"] == 1


@pytest.mark.parametrize(
    ("end", "details"), [("2020-07-01", []), ("2040-07-01", ["tent (sale with dates)"])]
)
def test_sale_that_has_ended_since_the_export_is_no_change(end, details):
    sale = ScheduledSale(10_000, None, at(f"{end}T00:00Z"))
    page = DescribedItems((replace(TENT, scheduled_sale=sale),), None)
    data = CsvExport(2, for_editing=True).format(page)

    report = compare(read(data), [replace(TENT, scheduled_sale=None)]).report("")

    assert [each.text.rpartition(": ")[2] for each in report.notices] == details
