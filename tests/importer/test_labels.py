"""Columns that are titled like the product form, and other optional columns."""

import re
from pathlib import Path

import pytest

from cartnet.importer.fields.context import ImportOptions
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.catalogue.results import DescribedItem
from tests.importer.files import changes, compare, csv_text, items, parse, read

pytestmark = pytest.mark.standard

SCRIPTS = Path(__file__).parents[2] / "web_console/js/operator"
FORM = (
    *("items/item_fields", "personal_text/text_field_settings", "products/variant"),
    *("products/shared_fields", "products/product_form", "products/sku_field"),
    *("products/categories_field", "products/description_field"),
    *("products/net_content_field", "items/seo_fields"),
)
LABEL = re.compile(
    r'(?:super|text|Field|Switch)\(\s*(?:"\w+"|prefix),\s*"([^"]+)"'
    r'|titledCard\("([^"]+)", (?:this.gallery, )?place\(shared.\w+\)\)'
    r'|preorderLabel = .*"(.+)" : "(.+)"'
)
URL = "https://pictures.example/"

EFFECTS = {
    "SKU": ("B", "item", "B"),
    "Title": ("Cap", "name", "Cap"),
    "Name in carts and orders": ("Cap, red", "name", "Cap, red"),
    "Price": ("7.50", "price", 750),
    "Compare-at price": ("9.00", "compare_at_price", 900),
    "Description": ("Soft", "description", "Soft"),
    "Format with Markdown": ("yes", "description_markdown", "*Warm*"),
    "Brand": ("Lux", "brand", "Lux"),
    "Categories": ("Hats", "category", "Hats"),
    "Pictures": (f"{URL}a, {URL}b", "pictures", (f"{URL}a", f"{URL}b")),
    "In stock": ("4", "stock", 4),
    "Left to order": ("4", "stock", 4),
    "Expected units": ("4", "stock", 4),
    "Track stock": ("no", "track_stock", False),
    "Pre-order date": ("2040-10-15", "preorder_date", "2040-10-15"),
    "Visible": ("no", "hidden", True),
    "Barcode (GTIN, EAN or UPC)": ("4006381333931", "gtin", "4006381333931"),
    "Net content": ("2 kg", "net_content", "2 kg"),
    "Weight (grams)": ("250", "weight_grams", 250),
    "Group": ("Hats", "group", "Hats"),
    "Needs shipping": ("no", "requires_shipping", False),
    "Tax class": ("Reduced", "tax_class", "reduced"),
    "Tax rate (%)": ("7", "tax", "7"),
    "Personal text or choice": (
        "label: A | max_length: 9",
        "text_field",
        TextField("A", 9),
    ),
    "Label of the field": ("Motto", "text_field", TextField("Motto")),
    "Choices": ("A; B\nC", "text_field", TextField("Name", choices=("A", "B", "C"))),
    "Maximum length": ("12", "text_field", TextField("Name", 12)),
    "Customers must fill it in": ("yes", "text_field", TextField("Name", 500, True)),
    "Filter values": ("Colour:Red", "filter_values", ("Colour:Red",)),
    "SEO title": ("Wool hats", "seo_title", "Wool hats"),
    "SEO description": ("Knitted.", "seo_description", "Knitted."),
}
"""For each label, a cell, the field that it sets, and the field's value."""


def table(columns: dict[str, str]) -> str:
    row = {"SKU": "A", "Title": "Hat", "Price": "5.00", "Description": "*Warm*"}
    return csv_text([list(row | columns), list((row | columns).values())])


def warnings(data: str) -> str:
    report = compare(read(data)).report("")
    assert not report.errors
    return "\n".join(each.text for each in report.notices if each.warning)


def test_the_table_has_every_label_of_the_form() -> None:
    source = "".join((SCRIPTS / f"{name}.js").read_text() for name in FORM)
    labels = {label for found in LABEL.findall(source) for label in found if label}

    assert labels == EFFECTS.keys()


@pytest.mark.parametrize("label", EFFECTS)
def test_label_works_as_a_title(label: str) -> None:
    cell, field, value = EFFECTS[label]
    is_rule = label in ("Choices", "Maximum length", "Customers must fill it in")

    (item,) = items(table({label: cell} | ({"Text field": "Name"} if is_rule else {})))

    assert getattr(item, field) == value


@pytest.mark.parametrize(
    "label",
    [
        *("Compare-at price", "Format with Markdown", "In stock", "Track stock"),
        *("Pre-order date", "Weight (grams)", "Needs shipping", "Tax class"),
        *("Tax rate (%)", "Variant position", "Named options", "Pictures"),
    ],
)
def test_bad_value_is_a_warning(label: str) -> None:
    data = table({label: "ask us!"})

    assert items(data) == items(table({}))
    assert "left out" in warnings(data)


@pytest.mark.parametrize("cell", ["1 May 2040", "May 1, 2040", "1. Mai 2040"])
def test_date_may_name_its_month(cell: str) -> None:
    assert items(table({"Pre-order date": cell}))[0].preorder_date == "2040-05-01"


def test_bad_date_warns_of_the_consequence() -> None:
    assert "sold as in stock" in warnings(table({"Pre-order date": "soon"}))
    assert parse(table({"preorder_date": "soon"})).errors.count == 1


def test_label_works_in_a_platforms_export() -> None:
    (item,) = items("Handle,Title,Variant Price,Pre-order date\na,A,5,2040-10-15\n")

    assert item.preorder_date == "2040-10-15"


def test_label_displaces_no_other_column() -> None:
    assert items(table({"In stock": "yes", "Qty": "3"}))[0].stock == 3
    assert items(table({"In stock?": "1"}))[0].stock is None
    ignored = ImportOptions(columns={"stock": ""})
    assert items(table({"In stock": "3"}), ignored)[0].stock is None
    assert parse(table({"Maximum length": "3"})).columns_left_out == ("Maximum length",)


@pytest.mark.parametrize(
    ("cells", "stocks"),
    [
        (("yes", "no"), [None, None]),
        (("TRUE", "in stock"), [None, None]),
        (("1", "0"), [None, None]),
        (("yes", "7", "1", "0"), [None, 7, 1, 0]),
    ],
)
def test_in_stock_is_only_read_as_a_quantity(
    cells: tuple[str, ...], stocks: list[int | None]
) -> None:
    rows = [[f"A{n}", f"Hat {n}", "5.00", cell] for n, cell in enumerate(cells)]
    data = csv_text([["SKU", "Name", "Price", "In stock"], *rows])

    assert [(item.stock, item.track_stock) for item in items(data)] == [
        (stock, None) for stock in stocks
    ]
    assert "choose the column as the stock" in warnings(data)


def test_chosen_column_of_ones_is_the_stock() -> None:
    chosen = ImportOptions(columns={"stock": "In stock"})

    assert items(table({"In stock": "1"}), chosen)[0].stock == 1


@pytest.mark.parametrize("cell", ["-", "–", "none", "N/A"])
def test_placeholder_is_no_personal_text(cell: str) -> None:
    data = table({"Personal text": cell})

    assert items(data) == items(table({}))
    assert not warnings(data)


def test_yes_or_no_is_no_description() -> None:
    data = table({"Description in Markdown": "yes"})

    assert items(data) == items(table({}))
    assert "left out" in warnings(data)


def test_optional_cells_make_no_row_an_error() -> None:
    data = "SKU,Name,Price,In stock\n,Hats,,ask\nA,Hat,5.00,2\nA,Hat,5.00,yes\n"

    assert [(item.item, item.stock) for item in items(data)] == [("A", 2)]
    assert "listed more than once" in warnings(data)


def test_another_programs_tax_class_keeps_the_shops() -> None:
    known = DescribedItem("A", "Hat", 500, 1, tax_class="reduced")
    data = "SKU,Tax class\nA,B2\n"

    assert changes(data, [known])[0].tax_class is None


@pytest.mark.parametrize(
    ("cell", "warning"),
    [
        ("2001-10-30", "in the past"),
        ("2030-07-15T23:00-05:00", "on another day"),
        ("2030-06-15", "^$"),
    ],
)
def test_doubtful_date(cell: str, warning: str) -> None:
    assert re.search(warning, warnings(table({"preorder_date": cell})))


WIX = "handleId,fieldType,name,sku,price,productOptionName1,productOptionDescription1,"
CUSTOM = "customTextField1,customTextCharLimit1,customTextMandatory1,customTextField2"


def test_wix_variants_get_the_personal_text() -> None:
    data = (
        f"{WIX}{CUSTOM}\np,Product,Tag,,9.0,Size,S;L,Name,12.0,true,\n"
        "p,Variant,,S,,,S,,,,\np,Variant,,L,,,L,,,,\n"
    )

    assert [item.text_field for item in items(data)] == [
        TextField("Name", 12, True)
    ] * 2
    assert not warnings(data)


@pytest.mark.parametrize(
    ("titles", "cells", "warning"),
    [
        (CUSTOM, "Name,500,false,Phone", "one personal text"),
        (CUSTOM, "Name,9000,perhaps,", "were not valid"),
        (
            "modifierName1,modifierType1,modifierName2,modifierType2",
            "Wrapping,TEXT_CHOICES,Name,FREE_TEXT",
            "one personal text",
        ),
    ],
)
def test_wix_text_that_does_not_fit(titles: str, cells: str, warning: str) -> None:
    data = f"{WIX}{titles}\np,Product,Tag,T,9.0,,,{cells}\n"

    assert items(data)[0].text_field == TextField("Name")
    assert warning in warnings(data)


BIGCOMMERCE = ["Item", "Name", "Is Visible", "Price"], ["Product", "Bar", "TRUE", "2"]
ECWID = ["type", "product_name", "product_price"], ["product", "Bar", "2"]
PRESTASHOP = ["Name", "Tax rules ID", "Price"], ["Bar", "1", "2"]


@pytest.mark.parametrize(
    ("rows", "title", "cell"),
    [
        (ECWID, "product_attribute_Allergens", "Nuts; soy"),
        (PRESTASHOP, "Feature:Allergens", "Nuts; soy"),
        (BIGCOMMERCE, "Product Custom Fields", '__badge=new;"Allergens=Nuts; soy"'),
        (
            BIGCOMMERCE,
            "Custom Fields",
            '[{"id":7,"name":"Allergens","value":"Nuts; soy"}]',
        ),
    ],
)
def test_attributes(rows: tuple[list[str], list[str]], title: str, cell: str) -> None:
    (item,) = items(csv_text([[*rows[0], title], [*rows[1], cell]]))

    assert item.description == "Allergens: Nuts; soy"


def test_unreadable_custom_fields() -> None:
    titles, cells = BIGCOMMERCE

    assert "Custom" in warnings(csv_text([[*titles, "Custom Fields"], [*cells, "[{"]]))
