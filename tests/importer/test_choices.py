"""Choices that share one stock, from WooCommerce's attributes and from a column."""

import pytest

from cartnet.importer.products.edits import make_digest
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.details import CHOICES_MAX, TextField
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import csv_text, parse
from tests.importer.importing_shop import ImportingShop
from tests.importer.roastery import (
    GRIND,
    GRINDS,
    fields,
    product,
    roastery,
    variation,
    woocommerce,
)

pytestmark = pytest.mark.standard


def column(cell):
    return csv_text(
        [["id", "name", "price", "text_field"], ["A", "Beans", "9.00", cell]]
    )


@pytest.fixture
def shop():
    shop = ImportingShop()
    yield shop
    shop.stop()


def warnings(report):
    found = (each.text for each in report.notices if each.warning)
    return "\n".join(text for text in found if "no slugs" not in text)


def export_for_editing(shop):
    page = DescribedItems(tuple(shop.items.values()), None)
    return CsvExport(2, for_editing=True).format(page)


def test_roastery_keeps_its_counted_items_and_their_grinds(shop):
    report = shop.import_text(roastery(40))

    items = shop.items
    assert len(items) == 120
    assert {(i.stock, i.track_stock, i.text_field) for i in items.values()} == {
        (7, True, GRIND)
    }
    assert items["C3-2"].options == {"Weight": "1 kg"}
    assert not warnings(report)

    again = shop.import_text(roastery(40))

    assert (again.added, again.changed, again.unchanged) == (0, 0, 120)
    assert shop.items == items
    assert not warnings(again)


def test_uncounted_grinds_are_no_variants_either(shop):
    shop.import_text(roastery(stock=""))

    assert fields(shop) == dict.fromkeys(("C0-0", "C0-1", "C0-2"), GRIND)


@pytest.mark.parametrize("stock", ["7", ""])
def test_items_of_an_earlier_import_gain_their_grinds(shop, stock):
    shop.import_as_before(roastery(stock=stock))

    first, second = (shop.import_text(roastery(stock=stock)) for _ in range(2))

    assert list(fields(shop).values()) == [GRIND] * 3
    assert (first.changed, second.changed, warnings(first)) == (3, 0, "")


def test_later_export_changes_the_list(shop):
    shop.import_text(roastery())

    shop.import_text(roastery(grinds=GRINDS[:2]))

    assert shop.items["C0-0"].text_field.choices == GRINDS[:2]


def peru(*grinds, stock="9"):
    """Return an export whose variation for any grind has no SKU, and the ID 71."""
    any_grind = ["" if c == "PERU-" else c for c in variation("PERU-", stock, Grind="")]
    return woocommerce(product("PERU", Grind=grinds), any_grind)


@pytest.mark.parametrize("export", [lambda *g: roastery(grinds=g), peru])
def test_list_can_shrink_to_one_value(shop, export):
    shop.import_text(export(*GRINDS))
    names = [each.name for each in shop.items.values()]

    _, again = (shop.import_text(export("Filter")) for _ in range(2))

    assert {each.choices for each in fields(shop).values()} == {("Filter",)}
    assert [each.name for each in shop.items.values()] == names
    assert again.changed == 0


def test_one_of_two_lists_can_shrink_to_one_value(shop):
    for roasts in (("Light", "Dark"), ("Dark",)):
        shop.import_text(
            woocommerce(
                product("P", Grind=GRINDS, Roast=roasts),
                variation("P-ALL", "4", Grind="", Roast=""),
            )
        )

    assert fields(shop) == {"P-ALL": GRIND}


def test_new_variation_without_a_sku_takes_no_other_ones_stock(shop):
    shop.import_text(peru(*GRINDS))
    shop.ask("change_item", shop.operator, item="71", stock=2)

    shop.import_text(peru(*GRINDS).replace("\n71,", "\n90,"))

    assert {id_: item.stock for id_, item in shop.items.items()} == {"71": 2, "90": 9}


def test_variants_of_an_earlier_import_keep_their_number(shop):
    split = "id,name,price,group,options\n71~~filter,Peru,9.00,Peru,Grind: Filter\n"
    shop.import_text(split)

    shop.import_text(peru("Filter", "Moka", stock=""))

    assert list(shop.items) == ["71~~filter", "71~~moka"]


def test_variation_that_gets_one_value_loses_its_list(shop):
    def export(grind):
        return woocommerce(
            product("P", Grind=GRINDS), variation("P-A", "4", Grind=grind)
        )

    shop.import_text(export(""))

    first, second = (shop.import_text(export("Filter")) for _ in range(2))

    assert (shop.items["P-A"].options, fields(shop)) == (
        {"Grind": "Filter"},
        {"P-A": None},
    )
    assert (first.changed, second.changed) == (1, 0)


@pytest.mark.parametrize("stock", ["7", ""])
def test_row_that_was_split_keeps_its_variants(shop, stock):
    # A value with a semicolon does not fit into a list.
    shop.import_text(roastery(stock="", grinds=(*GRINDS, "A;B")))
    before = fields(shop)

    shop.import_text(roastery(stock=stock))

    assert len(before) == 15
    assert fields(shop) == before == dict.fromkeys(before)


def test_too_many_values_are_reported(shop):
    report = shop.import_text(
        roastery(grinds=[f"G{n}" for n in range(CHOICES_MAX + 1)])
    )

    assert list(fields(shop).values()) == [None] * 3
    assert "cannot choose" in warnings(report)


def test_counted_size_leaves_out_the_size_that_has_its_own_row(shop):
    shop.import_text(
        woocommerce(
            product("P", Colour=("Red", "Blue"), Size=("S", "M", "XL")),
            variation("P-RED", "4", Colour="Red", Size=""),
            variation("P-XL", "2", Colour="Red", Size="XL"),
        )
    )

    sizes = TextField("Size", required=True, choices=("S", "M"))
    assert fields(shop) == {"P-RED": sizes, "P-XL": None}


def test_variation_without_options_is_labelled_with_its_values(shop):
    shop.import_text(
        woocommerce(
            product("P", Grind=("Whole", "Fine", "Pods")),
            variation("P-ANY", "4", Grind=""),
            variation("P-PODS", "2", Grind="Pods"),
        )
    )

    assert [each.option for each in shop.items.values()] == ["Whole, Fine", "Pods"]


def test_several_attributes_are_combined(shop):
    shop.import_text(
        woocommerce(
            product("P", Grind=("Whole", "Fine"), Roast=("Light", "Dark"), Bag=["Tin"]),
            variation("P-ALL", "4", Grind="", Roast="", Bag=""),
        )
    )

    (item,) = shop.items.values()
    assert (item.text_field.label, item.options) == ("Grind / Roast", {"Bag": "Tin"})
    assert item.text_field.choices == (
        *("Whole / Light", "Whole / Dark", "Fine / Light", "Fine / Dark"),
    )


def twins(stock):
    return woocommerce(
        product("P", Grind=GRINDS),
        *(variation(sku, stock, Grind="") for sku in ("P-A", "P-B")),
    )


def test_second_uncounted_variation_for_the_same_values_is_left_out(shop):
    reports = [shop.import_text(twins("")) for _ in range(2)]

    assert fields(shop) == {"P-A": GRIND}
    assert (shop.items["P-A"].name, shop.items["P-A"].option) == ("Coffee P", None)
    assert all("same choices" in warnings(each) for each in reports)


@pytest.mark.parametrize("is_in_shop", [False, True])
def test_second_counted_variation_for_the_same_values_keeps_its_stock(shop, is_in_shop):
    if is_in_shop:
        shop.import_as_before(twins("0"))

    first, second = (shop.import_text(twins("4")) for _ in range(2))

    assert fields(shop) == {"P-A": GRIND, "P-B": GRIND}
    assert [each.stock for each in shop.items.values()] == [4, 4]
    assert len({each.option for each in shop.items.values()} - {None}) == 2
    assert "same choices" in warnings(first)
    assert second.unchanged == 2


@pytest.mark.parametrize("is_in_shop", [False, True])
def test_counted_variation_beside_an_invalid_row_keeps_its_stock(shop, is_in_shop):
    def export(stock, price):
        pods = variation("P-PODS", "2", Grind="Pods")
        return woocommerce(
            product("P", Grind=("Whole", "Fine", "Pods")),
            variation("P-ANY", stock, Grind=""),
            [price if cell == "9.00" else cell for cell in pods],
        )

    if is_in_shop:
        shop.import_text(export("1", "12.00"))
    before = fields(shop).get("P-ANY")

    report = shop.import_text(export("4", "x"), skip_bad_rows=True)

    assert (shop.items["P-ANY"].stock, fields(shop)["P-ANY"]) == (4, before)
    assert "another variant of the product has an error" in warnings(report)
    assert "missing variants" not in warnings(report)


@pytest.mark.parametrize("choices", [[], ["Red", "Gold"]])
def test_owners_own_field_is_never_replaced(shop, choices):
    shop.import_text(roastery())
    own = {"label": "Ribbon", "choices": choices}
    shop.ask("change_item", shop.operator, item="C0-0", text_field=own)
    before = shop.items

    report = shop.import_text(roastery())

    assert shop.items == before
    assert "the shop keeps its own" in warnings(report)


def test_column_needs_no_length_beside_choices(shop):
    shop.import_text(column("label: Grind | choices: Whole;Filter ; | required: yes"))

    expected = TextField("Grind", required=True, choices=("Whole", "Filter"))
    assert fields(shop) == {"A": expected}


@pytest.mark.parametrize(
    "cell",
    ["choices: A; B", "label: G | choices: ;", f"label: G | choices: {'x' * 101}"],
)
def test_invalid_choices_are_an_error(cell):
    assert parse(column(cell)).errors.count == 1


def test_only_a_file_that_could_list_choices_removes_them(shop):
    shop.import_text(column("label: Grind | choices: Whole; Filter"))

    kept = shop.import_text("SKU,Personal text\nA,Grind\n")
    removed, again = (
        shop.import_text(column("label: G | max_length: 9")) for _ in "12"
    )

    assert (kept.changed, removed.changed, again.changed) == (0, 1, 0)
    assert fields(shop) == {"A": TextField("G", 9)}


def test_export_round_trips(shop):
    shop.import_text(roastery())
    odd = {"label": "Brew", "choices": ["1:2 | strong", "a\\b", '=“x”,  "y"\u00a0z']}
    shop.ask("change_item", shop.operator, item="C0-0", text_field=odd)
    before, exported = shop.items, shop.export()

    assert shop.import_text(exported).changed == 0
    shop.import_text("id,name,price\nown,Own,1.00\n", replace=True)
    shop.import_text(exported, replace=True, all_cells=True)

    assert shop.items == before


def test_edited_export_changes_only_the_edited_list(shop):
    shop.import_text(roastery())
    exported = export_for_editing(shop)
    newer = {"label": "Grind", "choices": ["Moka"]}
    shop.ask("change_item", shop.operator, item="C0-1", text_field=newer)

    shop.import_text(exported.replace(b"; French press", b"", 1))

    lists = [each.choices for each in fields(shop).values()]
    assert lists == [GRINDS[:3], ("Moka",), GRINDS]


def test_digests_of_earlier_exports_stay_valid():
    item = DescribedItem("RING", "Ring", 900, 3, text_field=TextField("Name", 20, True))

    # Release 0.13.0 has written this digest.
    assert make_digest(item, None) == "gwhdqfdhAwkzqqvcgBphrwkpntCrwwrftgjZwwctfdqz"
