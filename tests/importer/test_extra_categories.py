"""An item's further categories in imports and exports."""

import pytest
from msgspec.structs import replace

from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import (
    changes,
    compare,
    csv_text,
    excel,
    export_csv,
    items,
    libreoffice,
    parse,
    read,
)

SHIRT = DescribedItem(
    "x", "Shirt", 900, 1, "Men", extra_categories=("=Women", 'Tops > "A", B ')
)
COLUMNS = ["id", "name", "price", "extra_categories"]


def woocommerce(categories: str) -> str:
    return csv_text(
        [
            [
                "Type",
                "SKU",
                "Name",
                "Published",
                "Regular price",
                "Categories",
                "Parent",
            ],
            ["variable", "shirt", "Shirt", "1", "", categories, ""],
            ["variation", "x", "Shirt - S", "1", "9.00", "", "shirt"],
        ]
    )


@pytest.mark.parametrize("write", [csv_text, excel, libreoffice])
def test_a_cell_has_a_category_on_each_line(write) -> None:
    rows = [
        ["x", "X", "1.00", "Men > Tops\r\n\n>\n  Salt, pepper"],
        ["y", "Y", "1.00", ""],
    ]

    found = [item.extra_categories for item in items(write([COLUMNS, *rows]))]

    assert found == [("Men > Tops", "Salt, pepper"), None]


@pytest.mark.parametrize("paths", ["abcdefghij", ["é" * 200] * 4, ["a" * 300]])
def test_too_much_for_one_item_is_an_error_of_its_row(paths) -> None:
    parsed = parse(csv_text([COLUMNS, ["x", "X", "1.00", "\n".join(paths)]]))

    (error,) = parsed.errors.first
    assert (error.row, error.column) == (2, "extra_categories")


def test_woocommerce_variants_get_all_categories_of_their_product() -> None:
    (item,) = items(woocommerce(r"Men > Tops, Women > Tops, Salt\, pepper &amp; oil"))

    assert item.category == "Men > Tops"
    assert item.extra_categories == ("Women > Tops", "Salt, pepper & oil")


def test_surplus_woocommerce_categories_are_reported() -> None:
    data = woocommerce(", ".join("abcdefghijkl"))

    assert items(data)[0].extra_categories == tuple("bcdefghij")
    assert any("categories were left out" in n.text for n in parse(data).notices)


def test_parent_categories_do_not_displace_others() -> None:
    """WooCommerce lists a parent beside its child if both are ticked."""
    data = woocommerce(", ".join(f"{top} > x, {top}" for top in "abcdefg"))

    assert items(data)[0].extra_categories == tuple(f"{top} > x" for top in "bcdefg")
    assert not any("categories were left out" in n.text for n in parse(data).notices)


@pytest.mark.parametrize(
    "further", ["a" * 300, ", ".join(["語" * 250] * 3), "a\x85b&#9;c", ">, \\>, ,"]
)
def test_no_further_woocommerce_category_fails_the_import(further: str) -> None:
    (item,) = items(woocommerce(f"Men, {further}"))

    assert item.category == "Men"


def test_a_single_woocommerce_category_clears_the_others_if_there_are_any() -> None:
    assert changes(woocommerce("Men"))[0].extra_categories is None
    assert changes(woocommerce("Men"), [SHIRT])[0].extra_categories == ()
    assert changes(woocommerce(""), [SHIRT])[0].extra_categories is None


WIX = "handleId,fieldType,name,sku,price,collection\np,Product,Shirt,x,9,"


@pytest.mark.parametrize(
    "data",
    [
        f"{WIX}Men;Sale;Men;Gifts",
        "handle,fieldType,name,sku,price,primaryCategorySlug,categorySlugs\n"
        "p,PRODUCT,Shirt,,9,Men,Sale;Men;Gifts\np,VARIANT,,x,9,,",
        "Item Name,Variation Name,SKU,Price,Categories\n"
        'Shirt,Regular,x,9,"Men, Sale, Gifts"',
        "sku,attribute_set_code,product_type,name,price,categories\nx,Default,simple,"
        'Shirt,9,"Default Category/Men,Default Category/Sale,Default Category/Gifts"',
        "Product ID;Active (0/1);Name *;Categories (x,y,z...);Price tax included;"
        "Tax rules ID;Reference #\n1;1;Shirt;Home,Sale,Gifts,Men;9;1;x",
    ],
    ids=["Wix", "Wix with slugs", "Square", "Magento", "PrestaShop"],
)
def test_other_platforms_further_categories(data: str) -> None:
    (item,) = items(data)

    assert (item.category, item.extra_categories) == ("Men", ("Sale", "Gifts"))


def test_other_platforms_only_add_to_the_owners_categories() -> None:
    shirt = replace(SHIRT, extra_categories=("Own", "Sale"))

    assert changes(f"{WIX}Men", [shirt])[0].extra_categories is None
    (item,) = changes(f"{WIX}Men;Gifts;Sale", [shirt])
    assert item.extra_categories == ("Own", "Sale", "Gifts")
    notices = compare(read(f"{WIX}Men;Sale"), [shirt]).report("").notices
    assert any(each.text.endswith(": x (Own)") for each in notices)


def test_categories_that_do_not_fit_beside_the_owners_are_reported() -> None:
    shirt = replace(SHIRT, extra_categories=tuple("abcdefgh"))
    data = f"{WIX}Men;Gifts;Sale"

    assert changes(data, [shirt])[0].extra_categories == (*"abcdefgh", "Gifts")
    notices = compare(read(data), [shirt]).report("").notices
    assert any("categories were left out" in each.text for each in notices)


def test_export_restores_and_clears_them() -> None:
    data = export_csv([SHIRT, replace(SHIRT, id="y", extra_categories=None)], 2)

    assert items(data)[0].extra_categories == SHIRT.extra_categories
    assert changes(data, [SHIRT, replace(SHIRT, id="y")]) == [
        StagedItem("x"),
        StagedItem("y", extra_categories=()),
    ]


def test_only_an_edited_cell_replaces_the_shops_categories() -> None:
    data = CsvExport(2, for_editing=True).format(DescribedItems((SHIRT,), None))
    moved = replace(SHIRT, extra_categories=("Sale",))

    assert b'"extra_categories","export_digest"\r\n' in data
    assert changes(data, [moved]) == [StagedItem("x")]
    (edited,) = changes(data.replace(b"Tops", b"Tees"), [moved])
    assert edited.extra_categories == ("=Women", 'Tees > "A", B ')
