"""Filter values and search engines' texts in exports and in repeated imports."""

import pytest
from msgspec.structs import replace

from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import changes, export_csv, items, parse
from tests.importer.importing_shop import ImportingShop, texts

FIELDS = {
    "filter_values": ("=Colour: Red", "Ratio:1:2"),
    "seo_title": "Sofa",
    "seo_description": '-5%  on "all" <b>%%title%%</b> &amp; more',
}
PLAIN = DescribedItem("sofa", "Sofa", 900, 5)
SOFA = replace(PLAIN, **FIELDS)

LIST = """\
id,name,price,filter_values,seo_title,seo_description
sofa,Sofa,9.00,"Colour:Red
Colour:Blue",Buy a sofa,It is soft.
"""
COLOURS = ("Colour:Red", "Colour:Blue")


def test_export_restores_the_fields() -> None:
    assert changes(export_csv([SOFA], 2), [PLAIN]) == [StagedItem("sofa", **FIELDS)]


def test_export_replaces_the_shops_values() -> None:
    old = replace(PLAIN, filter_values=("a:b",), seo_title="c", seo_description="d")

    assert changes(export_csv([SOFA], 2), [old]) == [StagedItem("sofa", **FIELDS)]


def test_export_has_the_columns_only_if_an_item_needs_them() -> None:
    page = DescribedItems((PLAIN,), None, has_shipping_fields=True)

    assert b'"lead_days"\r\n' in CsvExport(2).format(page)


def test_export_has_the_columns_for_an_item_on_a_later_page() -> None:
    export = CsvExport(2)
    first = (replace(PLAIN, id="a", lead_days=1),)
    data = export.format(DescribedItems(first, "a", has_search_fields=True))
    data += export.format(DescribedItems((SOFA,), None))

    assert [item.seo_title for item in items(data)] == ["", "Sofa"]


@pytest.mark.parametrize(
    ("old", "cleared"),
    [
        (PLAIN, {}),
        (SOFA, {"filter_values": (), "seo_title": "", "seo_description": ""}),
    ],
)
def test_empty_cells_of_an_export_clear_only_what_is_set(old, cleared) -> None:
    data = CsvExport(2).format(DescribedItems((PLAIN,), None, has_search_fields=True))

    assert changes(data, [old]) == [StagedItem("sofa", **cleared)]


def test_only_the_edited_cell_of_an_export_is_imported() -> None:
    old = replace(SOFA, seo_description="Soft")
    data = CsvExport(2, for_editing=True).format(DescribedItems((old,), None))

    edited = data.replace(b'"Soft"', b'"Firm"')

    assert changes(edited, [PLAIN]) == [StagedItem("sofa", seo_description="Firm")]


@pytest.mark.parametrize("cell", ["Red", "a:b\n" * 11, f"a:{'é' * 98}\n" * 4])
def test_invalid_filter_values(cell: str) -> None:
    (error,) = parse(f'name,price,filter_values\nSofa,9.00,"{cell}"\n').errors.first

    assert error.column == "filter_values"


@pytest.fixture
def shop():
    shop = ImportingShop()
    shop.import_text(LIST)
    yield shop
    shop.stop()


def test_a_repeated_import_changes_and_reports_nothing(shop) -> None:
    before = shop.items

    assert texts(shop.import_text(LIST)) == ""
    assert shop.items == before
    assert before["sofa"].filter_values == COLOURS


@pytest.mark.parametrize("update_options", [False, True])
def test_a_repeated_import_fills_only_empty_texts(shop, update_options) -> None:
    own = {"seo_title": "Our sofa", "seo_description": ""}
    shop.ask("change_item", shop.operator, item="sofa", **own)

    report = shop.import_text(LIST, update_options=update_options)

    sofa = shop.items["sofa"]
    assert (sofa.seo_title, sofa.seo_description) == ("Our sofa", "It is soft.")
    assert "search engines was left out for 1 item" in texts(report)


def test_filter_values_are_replaced_only_on_request(shop) -> None:
    shop.ask("change_item", shop.operator, item="sofa", filter_values=["Colour:Pink"])

    assert "other filter values" in texts(shop.import_text(LIST))
    assert shop.items["sofa"].filter_values == ("Colour:Pink",)

    shop.import_text(LIST, update_options=True)
    assert shop.items["sofa"].filter_values == COLOURS
