"""A column that the report lists as read has an effect, on every platform."""

import csv
import io
from contextlib import suppress

import pytest

from cartnet.importer.fields.columns.known_platforms import PLATFORMS, WOOCOMMERCE
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import csv_text, parse
from tests.importer.platform_exports import EXPORTS

FILES = {name: export.text for name, export in EXPORTS.items()} | {
    "list": "SKU,Name,Price,tax_class\nA,Hat,5.00,reduced\n",
    "Shopify, linked": "Handle,Title,Option1 Name,Option1 Value,Option1 Linked To,"
    "Variant Price,Color (product.metafields.shopify.color-pattern)\n"
    "hat,Hat,Size,xs,product.metafields.shopify.size,5.00,red\n",
    "cartnet": "id,name,price,stock,hidden,group,option\nA,Hat,5.00,1,no,,\n",
    "Medusa 1": "Product Handle,Product Title,Price EUR,Option 1 Name,Option 1 Value\n"
    "hat,Hat,5.00,Size,S\n",
    "inventory": "Handle,Option1 Name,Option1 Value,SKU,Location,Available,On hand\n"
    "hat,Size,S,,North,3,4\n",
    "inventory by column": "Handle,Title,Option1 Value,SKU,HS Code,COO,North,South\n"
    "hat,Hat,S,,,,3,4\n",
}
# Some columns matter only for a kind of row that these files lack.
FILES["WooCommerce in an unknown language"] += (
    "3,simple,h,Hat,1,0,visible,,,,,taxable,,1,4,,0,0,,,,,0,,,9,,,,,,,,,,,,,1,Ink,Red,1,1"
)
FILES["Magento 2"] += (
    "n,,simple,,Nut,1,Not Visible Individually,2,,,5,1,1,1,,,\n"
    'box,,bundle,,Box,1,Catalog,9,,,3,1,1,1,fixed,"name=A,sku=n",'
)
FILES["Magento 1"] += "r,de,Default,simple,Stift Rot,4,1,1,2,,,"
FILES["BigCommerce, older format"] += "Product,2,Bag,B,10,Y,Y,none,0,Golf"
FILES["eBay's upload format"] += "Add,H,Hat,,,5.00,1,"

COMMON = "Description=Long.|Short description=Brief.|Tags=new|Brand=Lux|Barcode="
FURTHER = {
    "Shopify": "Product Category=Home|Variant Inventory Policy=|Variant Taxable="
    "|Variant Requires Shipping=|Vendor=Lux|Gift Card=|Unit Price Total Measure=5"
    "|Unit Price Total Measure Unit=ml|SEO Title=Hats|SEO Description=Warm.",
    "WooCommerce in German, with selected columns": "Attribut 2 Name=Stoff"
    "|Attribut 2 Wert(e)=Wolle|Attribut 2 Sichtbar=1|Slug=hut"
    "|Meta: _yoast_wpseo_title=Hüte|Meta: _yoast_wpseo_metadesc=Warm.",
    "Magento 2": "tax_class_name=|special_price_from_date=|allow_backorders="
    "|base_image=|additional_images=|weight=",
    "Magento 1": "tax_class_id=2",
    "BigCommerce, older format": "Product Tax Class=|Product Image URL - 1="
    "|Product Custom Fields=",
    "Wix": "additionalInfoTitle1=Care|additionalInfoDescription1=Dry|weight="
    "|preOrderEnabled=|modifierName1=Name|modifierType1=|modifierCharLimit1="
    "|modifierMandatory1=",
    "Squarespace": "Variant ID [Non Editable]=|Product URL=|Weight=",
    "Square": "Tax - State (6%)=N|Tax - City (1%)=N|New Quantity North="
    "|New Quantity South=|Sellable=|Option Name 1=Flour|Option Value 1=Rye",
    "Etsy in French": "MATÉRIAUX=bois|VARIATION 1 NAME=Couleur",
    "eBay's upload format": "C:Material=Silk",
    "Lightspeed X-Series": "tax_name=|active_online=|weight=2|weight_unit=g",
    "Lightspeed R-Series": "UPC=|EAN=|Manufact. SKU=",
    "Lightspeed C-Series": "NL_Title_Long=Wollen sok|NL_Description_Short=Kort."
    "|NL_Description_Long=Lang.|EN_Description_Long=Long.",
    "Lightspeed E-Series": "product_taxable=|product_compare_to_price=|product_weight="
    "|product_quantity_out_of_stock_behaviour=|product_category_1="
    "|product_media_main_image_url=|product_media_gallery_image_url_1="
    "|product_is_shipping_required=|product_attribute_Origin=",
    "Medusa": "Variant Id=|Variant Inventory Quantity=|Variant Allow Backorder="
    "|Variant Ean=|Product Category 1=",
    "Vendure": "taxCategory=|assets=|variantAssets=|description:de=Lang.",
    "PrestaShop": "Tax rules ID=1|EAN13=|Discount from=|Status=|Available for order="
    "|Visibility=|Virtual product=|Feature(Name:Value:Position)=|Feature:Height=",
    "Odoo": "Sales Description=Brief.|eCommerce Description=Long.|Compare to Price="
    "|Can be Sold=|Is Published=|Weight=",
    "a feed for Meta": "material=Silk|visibility=|additional_image_link="
    "|google_product_category=Toys",
}
"""Columns to add to the files, each with the cell that all rows get."""

CELLS = (
    *("", "Other: one", "0", "1", "7", "yes", "none", "hidden", "service", "end"),
    *("2001-01-01", "2099-01-01", "https://x.example/z", "4006381333931", "USD"),
    "TEXT_CHOICES",
)
WARNING_ROLES = {"backorders", "gift card", "listing", "currency"}
"""The roles whose only effect may be a warning, or a refusal of the row."""

KEY_ROLES = {"id", "token", "product", "handle"}
"""The roles that may only serve to tell apart rows that are otherwise alike."""


def table(case):
    titles, *rows = csv.reader(io.StringIO(FILES[case]))
    common = "" if "inventory" in case or case == "cartnet" else COMMON
    for column in filter(None, f"{common}|{FURTHER.get(case, '')}".split("|")):
        title, cell = column.split("=")
        is_attribute = title.startswith("Attribut")
        titles.append(title)
        for row in rows:
            row.append("" if is_attribute and "variation" in row else cell)
    return [titles, *rows]


def read(rows):
    return parse(csv_text(rows), currency="EUR")


def result(parsed):
    return [(each.row, each.item, each.reading) for each in parsed.table.entries()]


def has_effect(rows, at, *, may_warn=False):
    before = read(rows)
    everywhere = range(1, len(rows))
    for numbers in (everywhere, *zip(everywhere)):
        for cell in CELLS:
            changed = [list(row) for row in rows]
            for number in numbers:
                changed[number][at] = cell
            with suppress(UnreadableFile):
                after = read(changed)
                if may_warn and (after.notices != before.notices or after.errors.count):
                    return True
                if not after.errors.count and result(after) != result(before):
                    return True
    return False


@pytest.mark.full
@pytest.mark.parametrize("case", FILES)
def test_changing_a_read_column_changes_the_result(case):
    rows = table(case)
    parsed, idle = read(rows), []
    assert not parsed.errors.first
    for title in dict.fromkeys(column.title for column in parsed.columns):
        at = parsed.header.titles.index(title)
        roles = {role for role, found in parsed.header.positions.items() if at in found}
        if not (
            (roles & KEY_ROLES and has_effect(rows + rows[1:], at))
            or has_effect(rows, at, may_warn=bool(roles & WARNING_ROLES))
        ):
            idle.append(title)
    assert not idle


def test_the_files_have_every_role_of_every_platform():
    headers = [read(table(case)).header for case in FILES]
    for platform in (*PLATFORMS, WOOCOMMERCE):
        own = [each for each in headers if each.platform.columns is platform.columns]
        roles = {role for header in own for role in header.positions}
        assert platform.refusal or platform.columns.keys() - roles <= {"title"}


def test_a_fallback_is_listed_only_if_a_row_needs_it():
    text = (
        "Handle,Title,Variant Price,Type,Product Category,Tags\na,A,5,Hats,Wear,new\n"
    )
    assert parse(text).columns_left_out == ("Product Category", "Tags")
    assert parse(text + "b,B,5,,Wear,new").columns_left_out == ("Tags",)
    assert parse(text + "b,B,5,,,new").columns_left_out == ("Product Category",)


def test_ignored_tax_is_not_listed():
    parsed = parse(FILES["list"], ImportOptions(ignore_tax=True))
    assert parsed.columns_left_out == ("tax_class",)
