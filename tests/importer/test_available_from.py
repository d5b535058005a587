"""The time from which an item can be ordered, in imports and exports."""

from datetime import datetime

import pytest
from msgspec.structs import replace

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import changes, compare, export_csv, items, parse, read
from tests.importer.importing_shop import ImportingShop, texts

BERLIN = ImportOptions(timezone="Europe/Berlin")
PLAIN = DescribedItem("vase", "Vase", 900, 1)


def at(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp())


PAST = replace(PLAIN, available_from=at("2020-03-06T18:00+01"))
WAITING = replace(PLAIN, available_from=at("2040-03-04T18:00+01"))


def for_editing(item: DescribedItem) -> bytes:
    export = CsvExport(2, for_editing=True, timezone="Europe/Berlin")
    return export.format(DescribedItems((item,), None))


@pytest.mark.parametrize("title", ["available_from", "Available from"])
@pytest.mark.parametrize(
    ("cell", "time"),
    [
        ("2040-03-05 18:00", "2040-03-05T18:00+01"),
        ("05.07.2040 6:30 PM", "2040-07-05T18:30+02"),
        ("2040-03-05T18:00-05:00", "2040-03-05T18:00-05"),
        ("2040-03-05", "2040-03-05T00:00+01"),
    ],
)
def test_a_time_without_an_offset_is_in_the_shops_zone(title, cell, time) -> None:
    (vase,) = items(f"name,price,{title}\nVase,9.00,{cell}\n", BERLIN)

    assert vase.available_from == at(time)


@pytest.mark.parametrize("title", ["available_from", "Available from"])
@pytest.mark.parametrize(
    "cell",
    ["Friday", "2040-03-05 6pm", "2040-03-05 18:00 EST", "03/04/2040", "2040-02-30"],
)
def test_an_unclear_time_fails_its_row(title, cell) -> None:
    """With a guess, or without the time, the item could sell early."""
    (error,) = parse(f"name,price,{title}\nVase,9.00,{cell}\n").errors.first

    assert error.column == title


@pytest.mark.parametrize("time", ["2040-10-28T02:30+02", "2040-10-28T02:30:07+01"])
def test_export_keeps_both_readings_of_the_repeated_hour(time) -> None:
    data = for_editing(replace(PLAIN, available_from=at(time)))

    assert b'"2040-10-28 02:30' in data
    assert changes(data)[0].available_from == at(time)


def test_only_a_shop_with_waiting_items_exports_the_column() -> None:
    assert b"available_from" not in export_csv([PLAIN], 2)
    assert b'"scheduled_sale","available_from"\r\n' in export_csv([WAITING], 2)
    first_page = DescribedItems((PLAIN,), "vase", has_waiting_items=True)
    assert b'"available_from"' in CsvExport(2).format(first_page)


def test_an_unedited_past_time_keeps_a_postponed_one() -> None:
    assert changes(for_editing(PAST), [WAITING]) == [StagedItem("vase")]


def test_an_opening_since_the_export_is_no_change() -> None:
    assert compare(read(for_editing(PAST)), [PLAIN]).report("").notices == ()


@pytest.mark.parametrize("cell", [b"", b"2020-01-01 10:00"])
def test_editing_the_time_away_opens_the_item_with_a_warning(cell) -> None:
    data = for_editing(WAITING).replace(b"2040-03-04 18:00+01:00", cell)

    assert changes(data, [WAITING]) == [StagedItem("vase", available_from=0)]
    (notice,) = compare(read(data), [WAITING]).report("").notices
    assert notice.text.startswith("Customers can order 1 item at once")


@pytest.mark.parametrize("cell", ["", "2020-01-01"])
def test_empty_and_past_cells_of_other_files_keep_the_time(cell) -> None:
    text = f"sku,price,available_from\nvase,9.00,{cell}\n"

    assert changes(text, [WAITING]) == [StagedItem("vase")]


def test_the_shop_announces_the_column_and_stores_the_time() -> None:
    shop = ImportingShop()

    report = shop.import_text(export_csv([WAITING], 2))

    assert "only from the time in the file" in texts(report)
    assert shop.items["vase"].available_from == WAITING.available_from
    assert shop.ask("list_items", shop.operator)["has_waiting_items"]


def test_an_empty_cell_leaves_a_new_item_without_a_time_of_its_own() -> None:
    data = export_csv([WAITING, replace(PLAIN, id="bowl")], 2)

    (bowl,) = [each for each in changes(data, [WAITING]) if each.item == "bowl"]

    assert bowl.available_from is None


def test_a_past_time_fails_only_a_new_item_of_a_list() -> None:
    data = "SKU,Name,Price,Available from\nvase,Vase,9.00,2020-03-05 18:00\n"

    (error,) = compare(read(data), []).report("").errors

    assert (error.column, error.row) == ("Available from", 2)
    assert not compare(read(data), [PLAIN]).report("").errors
    assert not compare(read(for_editing(PAST)), []).report("").errors
