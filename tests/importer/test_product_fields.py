"""Titles, brands, handles and Markdown in imports and exports, and Shopify's files."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import asdict, replace

from cartnet.base import versions
from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue import fields
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import DETAILS, SEO_FIELDS
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from cartnet.shop.catalogue.rules import to_response
from tests.importer.files import (
    changes,
    compare,
    export_csv,
    items,
    parse,
    read,
)

PRODUCTS = """\
Handle,Title,Body (HTML),Vendor,Option1 Name,Option1 Value,Variant SKU,\
Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Variant Barcode,Gift Card
cap,Cap,<ul><li>Wool</li></ul>,Nord,Size,S,,shopify,1,9.00,'036000291452,false
cap,,,,,M,C-M,shopify,1,9.00,,
cap-copy,Cap,<p>Felt</p>,Nord,Size,S,,shopify,1,12.00,,false
print,Print,,,Title,Default Title,P,,1,20.00,,false
card,Card,,,Title,Default Title,G,,1,25.00,,true
"""


def shop_after(data: bytes | str) -> list[DescribedItem]:
    """Return the items of an empty shop after an import."""
    return [
        DescribedItem(
            **asdict(to_response(fields.updated(None, item, 0), None)),
            description=item.description or None,
            description_markdown=item.description_markdown,
        )
        for item in changes(data)
    ]


def test_products_with_the_same_title() -> None:
    found = [
        (i.item, i.group, i.title or i.group, i.handle, i.brand, i.gtin)
        for i in items(PRODUCTS)[:3]
    ]
    assert found == [
        ("cap-s", "Cap", "Cap", "cap", "Nord", "036000291452"),
        ("C-M", "Cap", "Cap", "cap", "Nord", None),
        ("cap-copy-s", "Cap (cap-copy)", "Cap", "cap-copy", "Nord", None),
    ]


def test_renamed_product_loses_its_old_title() -> None:
    renamed = PRODUCTS.replace("cap-copy,Cap", "cap-copy,Beret")
    sent = {item.item: item for item in changes(renamed, shop_after(PRODUCTS))}
    assert (sent["cap-copy-s"].group, sent["cap-copy-s"].title) == ("Beret", "")


def test_shop_of_an_earlier_release_only_gains_the_new_fields() -> None:
    names = [each.name for each in DETAILS if each.since >= versions.V8]
    new = dict.fromkeys((*names, "description_markdown", *SEO_FIELDS))
    shop = shop_after(PRODUCTS)

    sent = changes(PRODUCTS, [replace(item, **new) for item in shop])

    unchanged = [StagedItem(item.id) for item in shop]
    assert [replace(item, description=None, **new) for item in sent] == unchanged
    assert changes(PRODUCTS, shop) == unchanged


def test_unit_pricing_of_shopify() -> None:
    (item,) = items(
        "URL handle,Title,Price,Unit price total measure,"
        "Unit price total measure unit\n"
        "oil,Oil,9.00,75.0,CL\n"
    )
    assert item.net_content == "750 ml"


def test_slug_of_woocommerce() -> None:
    text = (
        "ID,Type,Name,Slug,Published,Regular price,Parent,Brands\n"
        '1,variable,Tea,%d1%87%d0%b0%d0%b9,1,,,"Leaf > Green Leaf, Other"\n'
        "2,variation,Tea - S,tea-s,1,5,id:1,\n"
    )
    (item,) = items(text)
    assert (item.item, item.handle, item.brand) == ("2", "чай", "Green Leaf")


def test_untracked_products_and_gift_cards_of_shopify() -> None:
    assert [(i.stock, i.track_stock) for i in items(PRODUCTS)[3:]] == [
        (None, False)
    ] * 2
    assert [each.text for each in parse(PRODUCTS).notices if each.warning] == [
        "These are gift cards, but cartnet does not issue codes for them: G"
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Location,Committed,Available,On hand\n{s},Shop,2,3,5\n{m},Shop,0,7,7\n"
        "{s},Depot,,not stocked,not stocked\n{m},Depot,0,20,20\n",
        "Location,Available (not editable),On hand (current),On hand (new)\n"
        "{s},Shop,3,5,\n{m},Shop,27,27,\n",
        "Shop,Depot\n{s},3,not stocked\n{m},7,20\n",
    ],
    ids=range(3),
)
def test_inventory_of_shopify_sets_only_the_stock(text: str) -> None:
    titles = "Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO,"
    text = titles + text.format(s="cap-copy,Cap,Size,S,,,", m="cap,Cap,Size,M,C-M,,")

    assert changes(text, shop_after(PRODUCTS)) == [
        StagedItem("C-M", stock=27),
        StagedItem("cap-copy-s", stock=3),
    ]
    assert (
        "import the products first" in compare(read(text)).report("").errors[0].reason
    )


def test_discount_codes_of_shopify_are_refused() -> None:
    with pytest.raises(UnreadableFile, match="list of discount codes, not of products"):
        parse("Name,Value,Value Type,Type,Discount Class\nMAY,-5.0,percentage,,order\n")


# --- Descriptions --------------------------------------------------------------------

CAP = DescribedItem("a", "A", 1, 1, description="Warm", description_markdown="*Warm*")


@pytest.mark.parametrize(
    ("title", "cell", "text", "markdown"),
    [
        ("description", "Warm", None, None),
        ("description", "<i>Warm</i>", None, None),
        ("description", "Cool", "Cool", None),
        ("description", "<b>Warm</b>", "Warm", "**Warm**"),
        ("description_markdown", "# Warm", None, "# Warm"),
    ],
)
def test_description_of_an_existing_item(
    title: str, cell: str, text: str | None, markdown: str | None
) -> None:
    assert changes(f"id,{title}\na,{cell}\n", [CAP]) == [
        StagedItem("a", description=text, description_markdown=markdown)
    ]


def test_description_that_is_edited_beside_its_markdown() -> None:
    data = export_csv([replace(CAP, description="Cool")], 2)

    (notice,) = compare(read(data), [CAP]).report("").notices

    assert "will not show their new description" in notice.text


# --- cartnet's export ----------------------------------------------------------------

TEXT = st.none() | st.text(" '\"=-,/%<b>&é1", min_size=1, max_size=6)
ITEM = st.builds(
    DescribedItem,
    *map(st.just, ("x", "X", 1, 1)),
    title=TEXT,
    brand=TEXT,
    handle=TEXT,
    gtin=st.sampled_from([None, "00000000", "036000291452", "1234567890123"]),
    net_content=st.sampled_from([None, "0.750 l", "1.000 g"]),
    description=st.sampled_from(["a", "<b>a</b>"]),
    description_markdown=st.sampled_from([None, "- a\n- b", "*a* "]),
)


@settings(deadline=None, max_examples=15)
@given(ITEM, ITEM)
def test_round_trip(item: DescribedItem, other: DescribedItem) -> None:
    """An export turns any item of the same id into the exported one."""
    data = export_csv([item, replace(CAP, id="y")], 2)

    sent = asdict(changes(data, [other])[0])

    del sent["item"]
    if sent["description"] is not None:
        other = replace(other, description_markdown=None)
    given = {name: value or None for name, value in sent.items() if value is not None}
    assert replace(other, **given) == item
    assert changes(data, [item])[0] == StagedItem("x")


def test_export_has_the_columns_that_any_page_needs() -> None:
    plain = DescribedItem("a", "A", 1, 1)

    def last_title(*pages: list[DescribedItem]) -> bytes:
        export = CsvExport(2)
        data = b"".join(
            export.format(DescribedItems(tuple(page), None if last else "a"))
            for last, page in zip(
                [*[False] * (len(pages) - 1), True], pages, strict=True
            )
        )
        return data.split(b"\r\n")[0].split(b'"')[-2]

    heavy, branded = replace(plain, weight_grams=1), replace(plain, brand="B")
    assert last_title([plain], [plain]) == b"option"
    assert last_title([heavy], [plain]) == b"more_pictures"
    assert last_title([heavy], [branded]) == b"description_markdown"
    many = [plain] * (SMALL_CATALOGUE_ITEMS_MAX + 1)
    assert last_title(many, [branded]) == b"description_markdown"
