"""Shipping classes and lead times in imports and exports."""

import pytest
from msgspec.structs import replace

from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import changes, export_csv, items, parse
from tests.importer.importing_shop import ImportingShop, texts

PLAIN = DescribedItem("sofa", "Sofa", 900, 5)
SOFA = replace(PLAIN, shipping_class="=Big  & <heavy>", lead_days=15)

WOOCOMMERCE = """\
ID,Type,SKU,Name,Published,Stock,Regular price,Shipping class,Parent
1,variable,seat,Seat,1,,,Bulky,
2,variation,sofa,Seat - Sofa,1,5,400.00,,seat
3,variation,stool,Seat - Stool,1,5,40.00,Small,seat
4,simple,mug,Mug,1,5,9.00,,
"""
PARCEL = {"id": "parcel", "name": "Parcel", "price": 590, "countries": ["DE"]}
SURCHARGED = PARCEL | {"surcharges": [{"class": "Bulky", "amount": 3000}]}


def classes(text: str) -> dict[str, str | None]:
    return {item.item: item.shipping_class for item in items(text)}


def test_a_variation_without_a_class_takes_its_parents() -> None:
    assert classes(WOOCOMMERCE) == {"sofa": "Bulky", "stool": "Small", "mug": None}


def test_woocommerces_title_in_german() -> None:
    german = WOOCOMMERCE.replace("Shipping class", "Versandklasse")

    assert classes(german)["sofa"] == "Bulky"


def test_woocommerces_escapes_are_undone() -> None:
    text = WOOCOMMERCE.replace("Bulky", r'" Big\, flat &amp; &lt;5 kg"')

    assert classes(text)["sofa"] == "Big, flat & <5 kg"


def test_an_overlong_class_does_not_fail_the_import() -> None:
    assert classes(WOOCOMMERCE.replace("Bulky", "B" * 300))["sofa"].startswith("BBB")


def test_empty_cells_in_other_files_keep_the_values() -> None:
    text = "sku,price,shipping_class,lead_days\nsofa,9.00,,\n"

    assert changes(text, [SOFA]) == [StagedItem("sofa")]


def test_export_restores_the_fields() -> None:
    (change,) = changes(export_csv([SOFA], 2), [PLAIN])

    assert change == StagedItem("sofa", shipping_class="=Big  & <heavy>", lead_days=15)


def test_export_has_the_columns_only_if_an_item_needs_them() -> None:
    page = DescribedItems((PLAIN,), None, has_selling_fields=True)

    assert b'"variant_position"\r\n' in CsvExport(2).format(page)


def test_export_has_the_columns_for_an_item_on_a_later_page() -> None:
    export = CsvExport(2)
    first = (replace(PLAIN, id="a", brand="Acme", variant_position=1),)
    data = export.format(DescribedItems(first, "a", has_shipping_fields=True))
    data += export.format(DescribedItems((SOFA,), None))

    assert [item.lead_days for item in items(data)] == [0, 15]


def test_empty_cells_of_an_export_clear_only_what_is_set() -> None:
    data = CsvExport(2).format(DescribedItems((PLAIN,), None, has_shipping_fields=True))

    assert changes(data, [PLAIN]) == [StagedItem("sofa")]
    assert changes(data, [SOFA]) == [StagedItem("sofa", shipping_class="", lead_days=0)]


def test_exported_variants_do_not_share_a_class() -> None:
    sofa = replace(SOFA, group="Seat", option="Sofa")
    stool = replace(PLAIN, id="stool", group="Seat", option="Stool")

    assert classes(export_csv([sofa, stool], 2))["stool"] == ""


def test_only_the_edited_cell_of_an_export_is_imported() -> None:
    data = CsvExport(2, for_editing=True).format(DescribedItems((SOFA,), None))

    edited = data.replace(b'"15"', b'"20"')

    assert changes(edited, [PLAIN]) == [StagedItem("sofa", lead_days=20)]


@pytest.mark.parametrize("cell", ["-1", "366", "1.5", "1.000", "2-4", "soon"])
def test_invalid_lead_days(cell: str) -> None:
    (error,) = parse(f"name,price,lead_days\nSofa,9.00,{cell}\n").errors.first

    assert error.column == "lead_days"


def test_an_invalid_cell_under_a_label_is_left_out() -> None:
    text = (
        "name,price,Shipping class,Extra working days\nA,9.00,Flat,3\nB,9.00,Big,2-4\n"
    )

    found = [(item.shipping_class, item.lead_days) for item in items(text)]

    assert found == [("Flat", 3), ("Big", None)]


@pytest.fixture
def shop():
    shop = ImportingShop()
    shop.change_settings(shipping_methods=[PARCEL])
    yield shop
    shop.stop()


def test_the_report_lists_the_classes_without_a_rule(shop) -> None:
    assert 'other: "Bulky", "Small".' in texts(shop.import_text(WOOCOMMERCE))

    shop.change_settings(shipping_methods=[SURCHARGED])

    assert 'other: "Small".' in texts(shop.import_text(WOOCOMMERCE))


def test_repeating_an_import_changes_no_price_until_a_rule_is_saved(shop) -> None:
    def quote():
        return shop.ask("quote", ann, address={"country": "DE"})

    shop.import_text(WOOCOMMERCE, "shipping_class=")
    ann = shop.log_in(next(iter(shop.shards)), "ann")
    shop.ask("add_to_cart", ann, item="sofa", quantity=1)
    before = quote()
    assert shop.items["sofa"].shipping_class is None

    shop.import_text(WOOCOMMERCE)
    assert quote() == before

    shop.change_settings(shipping_methods=[SURCHARGED])
    assert quote()["total"] == before["total"] + 3000
