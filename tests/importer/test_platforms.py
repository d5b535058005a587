"""Visibility, whole-number prices and currencies in the exports of shop platforms.

The column names are those of real exports; the products are invented.
"""

import csv
import io

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.report import format_report
from cartnet.importer.products.parsed_file import ParsedFile
from tests.importer.files import (
    by_row,
    compare,
    csv_text,
    excel,
    parse,
    read,
)

pytestmark = pytest.mark.standard

MAGENTO = """\
sku,store_view_code,product_type,name,product_online,visibility,price,\
configurable_variations,associated_skus
ink,,simple,Ink,1,"Catalog, Search",48,,
wax,,simple,Wax,2,"Catalog, Search",7,,
nib,,simple,Nib,0,Search,3,,
pen-f,,simple,Pen F,1,Not Visible Individually,30,,
pen-b,,simple,Pen B,2,Not Visible Individually,30,,
pen,,configurable,Pen,1,Catalog,30,"sku=pen-f,tip=F|sku=pen-b,tip=B",
pad,,configurable,Pad,2,Catalog,5,"sku=pad-4,size=A4|sku=pad-5,size=A5",
pad-4,,simple,Pad A4,1,Not Visible Individually,5,,
pad-5,,simple,Pad A5,1,Catalog,4,,
clip,,simple,Clip,1,Not Visible Individually,1,,
cap,,simple,Cap,1,Not Visible Individually,2,,
set,,grouped,Set,1,Catalog,,,"clip=2.0000,ink=1.0000"
"""

WOOCOMMERCE = """\
ID,Type,SKU,Name,Published,Visibility in catalog,Regular price,Parent
1,variable,pen,Pen,0,visible,,
2,variation,pen-f,Pen - F,1,visible,30,pen
3,"variation, virtual",pad-4,Pad - A4,1,visible,5,id:4
4,variable,,Pad,-1,visible,,
5,variable,ink,Ink,1,visible,,
6,variation,ink-r,Ink - Red,1,visible,8,ink
7,variation,ink-b,Ink - Blue,0,visible,8,ink
"""

# For each file: the platform, the text, the items for sale and the hidden items.
EXPORTS = {
    "WooCommerce without ids": (
        "WooCommerce",
        "Type,SKU,Name,Published,Regular price,Parent\n"
        "variable,pen,Pen,0,,\n"
        "variation,pen-f,Pen - F,1,30,pen\n"
        "simple,ink,Ink,1,8,\n",
        {"ink": 800},
        {"pen-f": 3000},
    ),
    "Magento 2": (
        "Magento",
        MAGENTO,
        {"ink": 4800, "pen-f": 3000, "pad-5": 400, "clip": 100},
        {"wax": 700, "nib": 300, "pen-b": 3000, "pad-4": 500, "cap": 200},
    ),
    "Magento 1": (
        "Magento",
        "sku,_store,_attribute_set,_type,name,price,status,visibility\n"
        "ink,,Default,simple,Ink,48,1,4\n"
        "wax,,Default,simple,Wax,7,2.0000,4\n",
        {"ink": 4800},
        {"wax": 700},
    ),
    "WooCommerce": (
        "WooCommerce",
        WOOCOMMERCE,
        {"ink-r": 800},
        {"pen-f": 3000, "pad-4": 500, "ink-b": 800},
    ),
    "Medusa": (
        "Medusa",
        "Product Handle,Product Title,Product Status,Variant Sku,"
        "Variant Price DKK,Variant Price EUR,Variant Price USD\n"
        "ink,Ink,published,ink,60,8,9\n"
        "wax,Wax,draft,wax,52,7,8\n"
        "nib,Nib,proposed,nib,22,3,4\n"
        "pad,Pad,rejected,pad,37,5,6\n",
        {"ink": 800},
        {"wax": 700, "nib": 300, "pad": 500},
    ),
    "BigCommerce": (
        "BigCommerce",
        "Item,ID,Name,Type,SKU,Inventory Tracking,Current Stock,Price,Is Visible\n"
        "Product,31,Ink,physical,INK,variant,0,8,TRUE\n"
        "Variant,32,,,INK-R,,6,,\n"
        "Product,32,Wax,physical,WAX,product,2,7,FALSE\n",
        {"INK-R": 800},
        {"WAX": 700},
    ),
    "BigCommerce, older format": (
        "BigCommerce",
        "Item Type,Product ID,Product Name,Product Code/SKU,Price,Allow Purchases?,"
        "Product Visible?\n"
        "Product,1,Ink,INK,8,Y,Y\n"
        "Product,2,Wax,WAX,7,Y,N\n"
        "  SKU,9,[RB]Colour=Red,WAX-R,6,,\n"
        "Product,3,Nib,NIB,3,N,Y\n",
        {"INK": 800},
        {"WAX-R": 600, "NIB": 300},
    ),
    "Wix": (
        "Wix",
        "handleId,fieldType,name,sku,price,visible,inventory\n"
        "product_1,Product,Ink,ink,8,true,4\n"
        "product_2,Product,Wax,wax,7,false,4\n",
        {"ink": 800},
        {"wax": 700},
    ),
    "Wix, newer format": (
        "Wix",
        "handle,fieldType,name,visible,price,sku\n"
        "p1,PRODUCT,Ink,TRUE,,\n"
        "p1,VARIANT,,TRUE,8,ink-r\n"
        "p1,VARIANT,,FALSE,8,ink-b\n"
        "p2,PRODUCT,Wax,FALSE,,\n"
        "p2,VARIANT,,TRUE,7,wax-r\n",
        {"ink-r": 800},
        {"ink-b": 800, "wax-r": 700},
    ),
    "Square": (
        "Square",
        "Token,Item Name,Variation Name,SKU,Square Online Item Visibility,Price,"
        "Archived,Sellable\n"
        "T1,Ink,Regular,ink,visible,8,N,Y\n"
        "T2,Wax,Regular,wax,hidden,7,N,\n"
        "T3,Nib,Regular,nib,unavailable,3,N,\n"
        "T4,Pad,Regular,pad,visible,5,Y,\n"
        "T5,Cap,Regular,cap,visible,2,N,N\n",
        {"ink": 800},
        {"wax": 700, "nib": 300, "pad": 500, "cap": 200},
    ),
    "Squarespace": (
        "Squarespace",
        "Product ID [Non Editable],Title,SKU,Option Value 1,Price,Stock,Visible\n"
        "a1,Pad,pad-4,A4,5,1,No\n"
        ",,pad-5,A5,4,1,\n"
        "a2,Ink,ink-r,Red,8,1,Yes\n"
        ",,ink-b,Blue,8,1,\n",
        {"ink-r": 800, "ink-b": 800},
        {"pad-4": 500, "pad-5": 400},
    ),
    "Shopify with the title repeated": (
        "Shopify",
        "Handle,Title,Option1 Value,Variant SKU,Variant Price,Status\n"
        "pad,Pad,A4,pad-4,5,draft\n"
        "pad,Pad,A5,pad-5,4,\n",
        {},
        {"pad-4": 500, "pad-5": 400},
    ),
    "PrestaShop": (
        "PrestaShop",
        "Reference #,Name,Price tax excl.,Active (0/1),Available for order\n"
        "ink,Ink,8,1,1\n"
        "wax,Wax,7,1,0\n",
        {"ink": 800},
        {"wax": 700},
    ),
    "Odoo": (
        "Odoo",
        "Internal Reference,Name,Sales Price,Can be Sold,Is Published\n"
        "ink,Ink,8,True,True\n"
        "wax,Wax,7,False,True\n"
        "nib,Nib,3,True,False\n",
        {"ink": 800},
        {"wax": 700, "nib": 300},
    ),
    "Vendure": (
        "Vendure",
        "name,slug,optionGroups,optionValues,sku,price\nInk,ink,,,ink,8\n",
        {"ink": 800},
        {},
    ),
    "a price list": (
        None,
        "sku,name,Price,visible\nink,Ink,48,yes\nwax,Wax,7,no\n",
        {"ink": 4800},
        {"wax": 700},
    ),
}


def read_text(text: str, currency: str | None = "EUR", columns: str = "") -> ParsedFile:
    options = ImportOptions(parse_column_map(columns)) if columns else ImportOptions()
    return parse(text.encode(), options, 2, currency)


def prices(parsed: ParsedFile, *, hidden: bool = False) -> dict[str, int | None]:
    assert parsed.errors.first == []
    items = by_row(parsed).values()
    return {item.item: item.price for item in items if bool(item.hidden) == hidden}


def notices(parsed: ParsedFile) -> str:
    return "\n".join(notice.text for notice in parsed.notices)


@pytest.mark.parametrize("case", EXPORTS)
@pytest.mark.parametrize("form", ["original", "upper-case titles", "workbook"])
def test_visibility_and_whole_prices(case: str, form: str) -> None:
    source, text, for_sale, hidden = EXPORTS[case]
    titles, *rows = csv.reader(io.StringIO(text))
    data = {
        "original": text.encode(),
        "upper-case titles": csv_text(
            [[t.upper() for t in titles], *rows], ";"
        ).encode(),
        "workbook": excel([titles, *rows], above=2),
    }[form]

    parsed = parse(data, ImportOptions(), 2, "EUR")

    assert parsed.header.source == source
    assert prices(parsed) == for_sale
    assert prices(parsed, hidden=True) == hidden
    assert compare(read(data, currency="EUR")).report("").errors == ()


def test_report_names_hidden_items() -> None:
    lines = list(format_report(compare(read(WOOCOMMERCE)).report("products.csv")))

    assert "+ pen-f  Pen - F  30.00  stock 0  hidden" in lines
    assert "+ ink-r  Ink - Red  8.00  stock 0" in lines
    assert "Hidden from customers: pen-f, pad-4, ink-b" in lines


def test_unknown_visibility_is_an_error_that_names_its_column() -> None:
    text = EXPORTS["Square"][1].replace("unavailable", "perhaps")

    (error,) = read_text(text).errors.first

    assert (error.row, error.column) == (4, "Square Online Item Visibility")
    assert '"perhaps"; correct the cell, or ignore the column' in error.reason
    assert len(prices(read_text(text, columns="hidden="))) == 5


def test_owner_chooses_the_visibility_column() -> None:
    named = read_text(WOOCOMMERCE, columns="hidden=Published")
    ignored = read_text(WOOCOMMERCE, columns="hidden=")

    assert list(prices(named)) == ["ink-r"]
    assert list(prices(ignored)) == ["pen-f", "pad-4", "ink-r", "ink-b"]


def test_doubtful_visibility_is_reported() -> None:
    woocommerce = read_text(
        WOOCOMMERCE + "8,simple,wax,Wax,1,hidden,7,\n9,variation,nib,Nib,1,,3,gone\n"
    )
    magento = read_text(MAGENTO.replace('1,"Catalog, Search"', '1,"Katalog, Suche"'))

    assert list(prices(woocommerce)) == ["ink-r", "wax", "nib"]
    assert "sells them only by link: wax" in notices(woocommerce)
    assert "main product) was found: nib" in notices(woocommerce)
    assert "ink" in prices(magento)
    assert '"Katalog, Suche" in visibility was not understood' in notices(magento)
    assert "without a parent in the file: cap" in notices(magento)


def test_magento_update_without_prices() -> None:
    parsed = read_text("sku,product_online,price,qty\nink,2,,4\n")

    (ink,) = by_row(parsed).values()
    assert (ink.item, ink.price, ink.stock, ink.hidden) == ("ink", None, 4, True)


def test_medusa_1_asks_about_whole_numbers() -> None:
    parsed = read_text(
        "Product Handle;Product Title;Price EUR;Option 1 Name\nink;Ink;800;Size\n"
    )

    assert [notice.options for notice in parsed.notices] == [{"prices": "cents"}]


@pytest.mark.parametrize(
    ("titles", "currency", "expected"),
    [
        ("Price EUR,Price USD", "EUR", 150),
        ("Price EUR,Price USD", "USD", 250),
        ("Price CAD,Price USD", "CAD", 150),
        ("price (eur),price (usd)", "EUR", 150),
        ("Preis (€),Preis ($)", "EUR", 150),
        ("Price ($),Price (£)", "NZD", 150),
        ("Price,Price USD", "EUR", 150),
        ("Price EUR,Price", "EUR", 150),
        ("Price,List price EUR", "EUR", 150),
        ("Preis in CHF,Price USD", "CHF", 150),
        ("Price (per cup),Cost", "EUR", 150),
        ("Price (RRP),Cost", "EUR", 150),
        ("Price USD,Cost", None, 150),
    ],
)
def test_price_column_in_the_shops_currency(
    titles: str, currency: str | None, expected: int
) -> None:
    parsed = read_text(f"id,name,{titles}\nink,Ink,1.50,2.50\n", currency)

    assert prices(parsed) == {"ink": expected}
    assert parsed.notices == []


def test_medusa_price_of_a_region() -> None:
    parsed = read_text(
        "Product Handle,Product Title,Variant Price Europe [EUR],Variant Price USD\n"
        "ink,Ink,8,9\n"
    )

    assert prices(parsed) == {"ink": 800}


@pytest.mark.parametrize(
    ("text", "row", "title"),
    [
        ("id,name,Price USD\nink,Ink,8.00\n", 1, "Price USD"),
        ("id,name,Price ($)\nink,Ink,8.00\n", 1, "Price ($)"),
        ("id,name,price\nink,Ink,8.00 USD\n", 2, "price"),
        ("id,name,price\nink,Ink,£8.00\n", 2, "price"),
        ("TITLE,CURRENCY_CODE,PRICE,QUANTITY\nInk,USD,8.00,1\n", 2, "PRICE"),
    ],
)
def test_other_currency_needs_confirmation(text: str, row: int, title: str) -> None:
    refused = read_text(text)

    error = refused.file_error
    assert (error.row, error.column) == (row, title)
    assert "but the shop sells in EUR" in error.reason
    notice = refused.notices[0]
    confirmed = read_text(text, columns=notice.options["columns"])
    assert prices(confirmed) == {"ink": 800}
    assert "was read as EUR" in notices(confirmed)
    assert prices(read_text(text, currency=None)) == {"ink": 800}


def test_several_currencies_in_a_shop_without_one() -> None:
    parsed = read_text(EXPORTS["Medusa"][1], currency=None)

    assert prices(parsed) == {"ink": 900}
    assert '"Variant Price USD" was used' in notices(parsed)
