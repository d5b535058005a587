"""Different products stay apart, although they share a name or a demo item's id."""

import pytest

from cartnet.importer.fields.context import ImportOptions
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from tests.importer.files import (
    compare,
    items,
    parse,
    read,
    workbook,
)

TITLES = "Name,Brand,Size,Price\n"
BY_COLUMNS = ImportOptions({"option": "Size"})


@pytest.mark.parametrize(
    ("rows", "groups"),
    [
        ("Rioja,,S,1.00\nRioja,,L,2.00\nRioja,,S,3.00\n", ["", "", ""]),
        (
            "Rioja,Sol,S,1.00\nRioja,Sol,L,2.00\nRioja,Mar,S,3.00\n",
            ["Rioja (Sol)", "Rioja (Sol)", "Rioja (Mar)"],
        ),
        ("Rioja,Sol,S,1.00\nRioja,Mar,L,2.00\n", ["Rioja (Sol)", "Rioja (Mar)"]),
    ],
)
def test_products_of_one_name_do_not_share_a_page(rows, groups):
    text = f"{TITLES}{rows}Cava,Sol,S,5.00\nCava,,L,6.00\n"

    *wines, small, large = items(text, BY_COLUMNS)

    assert [each.group for each in wines] == groups
    assert [each.title for each in wines] == [group and "Rioja" for group in groups]
    assert small.group == large.group == "Cava"
    notices = parse(text, BY_COLUMNS).notices
    assert any(each.warning and "separate products" in each.text for each in notices)


def test_option_is_not_repeated_across_sheets():
    titles = ["SKU", "Name", "Size", "Price"]
    data = workbook(
        {
            "Red": [titles, ["r", "Rioja", "S", 1.5]],
            "White": [titles, ["w", "Rioja", "S", 2.5]],
        }
    )

    assert [each.group for each in items(data, BY_COLUMNS)] == ["", ""]


def test_product_with_a_demo_items_id_gets_a_warning():
    demo = [DescribedItem(i.id, i.name, i.price, i.stock) for i in INITIAL_ITEMS]

    def warnings(name):
        plan = compare(read(f"sku,name,price\nA,{name},9.50\n"), demo)
        return [each.text for each in plan.report("").notices if each.warning]

    assert "SKU of a demo product" in warnings("Rioja")[0]
    assert warnings("Item A") == []
