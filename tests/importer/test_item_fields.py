"""Compare-at prices, untracked stock, named options and pictures in spreadsheets."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import asdict, replace

from cartnet.base.limits import PRICE_MAX, STOCK_MAX
from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue import fields
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from cartnet.shop.catalogue.rules import to_response
from cartnet.shop.catalogue.tables import ItemRow
from tests.importer.files import (
    changes,
    compare,
    export_csv,
    items,
    parse,
    read,
)

TEXT = st.text(" \\|:;,\"'=>aé1\u3000", min_size=1, max_size=6)
PICTURE = st.sampled_from(["a.jpg", "-b.png", "https://x.example/a,b|c", "http://y/'"])
PRICE = st.integers(0, 999) | st.integers(PRICE_MAX - 9, PRICE_MAX)
ITEM = st.builds(
    StagedItem,
    item=st.just("x"),
    name=TEXT | st.just("ü" * 255),
    price=PRICE,
    stock=st.sampled_from([0, 7, STOCK_MAX]),
    category=st.none() | TEXT | st.just("Garden > Chairs > " + "x" * 200),
    compare_at_price=st.none() | PRICE,
    track_stock=st.booleans(),
    options=st.dictionaries(TEXT, TEXT, max_size=5),
    pictures=st.lists(PICTURE, max_size=12).map(tuple),
)


def listed(row: ItemRow) -> DescribedItem:
    return DescribedItem(**asdict(to_response(row, None)))


@settings(deadline=None)
@given(
    ITEM, st.none() | ITEM, st.sampled_from([(",", "."), (";", ",")]), st.integers(0, 3)
)
def test_round_trip(
    item: StagedItem, other: StagedItem | None, signs: tuple[str, str], decimals: int
) -> None:
    """An export turns any item of the same id into the exported one, in one import."""
    wanted = listed(fields.updated(None, item, 0))
    row = other and fields.updated(None, other, 0)
    # The second item makes the export have all columns.
    data = export_csv(
        [wanted, DescribedItem("y", "Y", 1, 1, weight_grams=1)], decimals, *signs
    )

    change, _ = changes(data, [listed(row)] if row else [], decimals)

    if change.regular_price is not None:
        change = replace(change, price=change.regular_price)
    result = listed(fields.updated(row, change, 0))
    assert export_csv([result], 2) == export_csv([wanted], 2)
    assert changes(data, [result], decimals)[0] == StagedItem("x")


def test_price_list() -> None:
    header = (
        "id,name,price,compare_at_price,track_stock,options,picture,more_pictures\n"
    )
    row = (
        "a,A,5.00,7.50,no,Size:M| Colour: Blue ,https://x/1,https://x/2  https://x/3\n"
    )

    assert items(f"{header}{row}b,B,5,,,,,") == [
        StagedItem(
            "a",
            "A",
            500,
            picture="https://x/1",
            compare_at_price=750,
            track_stock=False,
            options={"Size": "M", "Colour": "Blue"},
            pictures=("https://x/1", "https://x/2", "https://x/3"),
        ),
        StagedItem("b", "B", 500),
    ]
    wrong = "a,A,5,dear,,,,\nb,B,5,,maybe,,,\nc,C,5,,,M,,\nd,D,5,,,a:1|a:2,,\n"
    columns = [error.column for error in parse(header + wrong).errors.first]
    assert columns == ["compare_at_price", "track_stock", "options", "options"]


WOOCOMMERCE = """\
ID,Type,SKU,Name,Published,In stock?,Stock,Sale price,Regular price,\
Date sale price ends,Parent,Attribute 1 name,Attribute 1 value(s)
1,variable,cap,Cap,1,1,,,,,,Colour,"Red, Blue"
2,variation,red,Cap - Red,1,1,,16,18,,cap,Colour,Red
3,variation,any,Cap - Any,1,1,4,,18,,cap,Colour,
4,simple,mug,Mug,1,0,,5,9,2020-01-31,,Material,Clay
"""


def test_woocommerce() -> None:
    def read(options: ImportOptions) -> list[tuple[object, ...]]:
        return [
            (item.price, item.compare_at_price, item.track_stock, item.options)
            for item in items(WOOCOMMERCE, options)
        ]

    assert read(ImportOptions()) == [
        (1600, 1800, False, {"Colour": "Red"}),
        (1800, 0, True, None),
        (900, 0, True, None),
    ]
    for options in (
        ImportOptions(parse_column_map("compare_at_price=,stock=,options=")),
        ImportOptions(parse_column_map("compare_at_price=,options="), stock=5),
    ):
        assert read(options)[0] == (1800, None, None, None)


def test_cut_off_export_cannot_be_imported() -> None:
    export = CsvExport(2)
    parts = [
        export.format(
            DescribedItems(
                (DescribedItem(item, "N", 1, 1, extra_categories=("B",)),), more
            )
        )
        for item, more in (("a", "a"), ("b", "b"), ("c", None))
    ]

    assert [item.item for item in items(b"".join(parts))] == ["a", "b", "c"]
    for count in (1, 2):
        with pytest.raises(UnreadableFile, match="never closed"):
            parse(b"".join(parts[:count]))


@pytest.mark.parametrize(
    "data",
    [
        WOOCOMMERCE,
        "Handle,Title,Variant SKU,Variant Price,Variant Inventory Tracker\n"
        "cap,Cap,red,16.00,\n",
    ],
)
def test_only_new_items_are_inferred_to_be_unlimited(data: str) -> None:
    new = changes(data)[-1]
    existing = changes(data, [DescribedItem("red", "Cap", 1600, 7)])[-1]

    assert (new.item, new.track_stock) == ("red", False)
    assert (existing.item, existing.track_stock, existing.stock) == ("red", None, None)


def test_stock_of_untracked_item_gets_a_notice() -> None:
    known = [DescribedItem("a", "A", 1, STOCK_MAX, track_stock=False)]

    def notices(data: bytes | str) -> list[str]:
        return [each.text for each in compare(read(data), known).report("").notices]

    for data in ("id,stock\na,0\n", "id,stock,track_stock\na,5,no\n"):
        (notice,) = notices(data)
        assert "stock was left out" in notice
    assert notices("id,stock,track_stock\na,5,yes\n") == []
    assert notices(export_csv(known, 2)) == []


@pytest.mark.parametrize("former", ["7.00", "700"])
def test_compare_at_price_leaves_the_unit_of_prices(former: str) -> None:
    data = f"id,name,price,compare_at_price\na,A,500,{former}\n"

    assert items(data) == [StagedItem("a", "A", 500, compare_at_price=700)]
    assert parse(data).unit_questions == {0: ("a", "500.00", "5.00")}
