"""Realistic price lists and platform exports, each with its expected items."""

from pathlib import Path

import pytest
from msgspec.structs import asdict

from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.shop.catalogue.commands import StagedItem as Item
from cartnet.shop.catalogue.results import DescribedItem
from tests.importer.files import (
    by_row,
    changes,
    export_csv,
    parse,
)

EXPORTS = Path(__file__).with_name("exports")

MUG = Item("mug", "Mug", 859, 120)
THAI = "สบู่ก้อนกลิ่นมะลิสูตรอ่อนโยน สำหรับผิวแพ้ง่าย ขนาดครอบครัว 3 ก้อน"

PRICE_LISTS = {
    "whole prices are cents": (
        "id,name,price,stock\nshirt,Linen Shirt,50,10\ncoat,Wool Coat,180,4\n",
        [Item("shirt", "Linen Shirt", 50, 10), Item("coat", "Wool Coat", 180, 4)],
    ),
    "one price with a separator makes all of them money": (
        "id,name,price,stock\nshirt,Linen Shirt,49.90,10\ncoat,Wool Coat,180,4\n",
        [Item("shirt", "Linen Shirt", 4990, 10), Item("coat", "Wool Coat", 18000, 4)],
    ),
    "no stock": (
        "id,name,price,stock\nwrap,Gift Wrapping,300,\n",
        [Item("wrap", "Gift Wrapping", 300)],
    ),
    "prices alone": ("id,price\nlamp,4700\n", [Item("lamp", price=4700)]),
    "columns in another order": (
        "name,id,stock,price,shelf\nMug,mug,120,859,7\n",
        [MUG],
    ),
    "a spreadsheet in most of Europe": (
        "id;name;price;stock\r\nmug;Mug;8,59;120\r\n",
        [MUG],
    ),
    "a title": ("Spring list,,,\n,,,\nid,name,price,stock\nmug,Mug,859,120\n", [MUG]),
    "trailing commas": ("id,name,price,stock,\nmug,Mug,859,120,\n", [MUG]),
    "article numbers as on labels": (
        "id,name,price,stock\nCH 1042,Oak Chair,8900,4\nCH/1043,Ash Chair,9900,4\n",
        [Item("CH 1042", "Oak Chair", 8900, 4), Item("CH/1043", "Ash Chair", 9900, 4)],
    ),
    "a long name in Thai": (
        f"id,name,price,stock\nsoap,{THAI},4900,30\n",
        [Item("soap", THAI, 4900, 30)],
    ),
    "rupiah": (
        "id,name,price,stock\nbatik,Kain Batik,50000000,12\n",
        [Item("batik", "Kain Batik", 50_000_000, 12)],
    ),
    "whole numbers as programs write them": (
        "id,name,price,stock\n1042.0,Oak Chair,89.99,4.0\n1043.0,Ash Chair,9.9E+1,\n",
        None,
    ),
    "numbers of which nothing is lost": (
        "id,name,price,stock\n1042.0,Oak Chair,8.999E+01,4.0\n7.0,Ash,99.00,1.20E+02\n",
        [Item("1042", "Oak Chair", 8999, 4), Item("7", "Ash", 9900, 120)],
    ),
    "versions are no whole numbers": (
        "id,name,price\n5.0,Drill,1.00\n5.5,Drill,2.00\n",
        [Item("5.0", "Drill", 100), Item("5.5", "Drill", 200)],
    ),
}


@pytest.mark.parametrize("case", PRICE_LISTS)
def test_price_lists(case: str) -> None:
    """Each list gives its expected items, or an error where None is expected."""
    text, expected = PRICE_LISTS[case]
    found = parse(text)
    if expected is None:
        assert "shortened by a spreadsheet" in found.errors.first[0].reason
        return
    assert (found.errors.first, list(by_row(found).values())) == ([], expected)


def exported(name: str) -> ParsedFile:
    found = parse((EXPORTS / f"{name}.csv").read_bytes())
    assert not found.errors.count, found.errors.first
    return found


def test_shopify() -> None:
    """Variants have their own price and stock, and share a product page."""
    found = exported("shopify")

    small, medium, card = by_row(found).values()
    text = "Cool in summer.\n\n- 100 % linen\n- Made in Porto"
    picture = "https://pictures.example/white.jpg"
    shared = {"description": text, "category": "Shirts", "group": "Linen Shirt"}
    name, option = "Linen Shirt - S / White", "S / White"
    shared |= {"picture": picture, "option": option}
    gallery = [
        f"https://pictures.example/{each}.jpg" for each in ("shirt", "back", "side")
    ]
    shared |= {
        "pictures": (picture, *gallery),
        "options": {"Size": "S", "Colour": "White"},
    }
    shared |= {"compare_at_price": 5990, "track_stock": True}
    shared |= {"title": "", "brand": "Own", "handle": "linen-shirt"}
    shared |= {"description_markdown": text, "seo_title": "Buy linen"}
    assert small == Item(
        "LS-S-W", name, 4990, 4, hidden=False, weight_grams=300, **shared
    )
    assert (medium.item, medium.price, medium.stock) == ("LS-M-W", 18000, 0)
    assert medium.picture == "https://pictures.example/shirt.jpg"
    assert (medium.group, medium.option) == ("Linen Shirt", "M / White")
    assert (medium.pictures, medium.compare_at_price) == (tuple(gallery), 0)
    assert card == Item(
        "gift-card",
        "Gift Card",
        2500,
        category="cards",
        hidden=True,
        weight_grams=0,
        compare_at_price=0,
        track_stock=False,
        brand="Own",
        handle="gift-card",
    )
    assert found.header.source == "Shopify"
    assert [each.row for each in found.left_out.first] == [4]
    assert "Image Position" in found.header.left_out


def test_woocommerce() -> None:
    """Parent rows are skipped but inherited from, and http:// pictures get a notice."""
    found = exported("woocommerce")

    small, large, pot = by_row(found).values()
    shared = {"description": "Fresh", "category": "Drinks > Tea", "group": "Green Tea"}
    picture = "https://pictures.example/tea.jpg"
    shared |= {
        "pictures": (picture, "https://pictures.example/leaf.jpg"),
        "extra_categories": ("New",),
        "track_stock": True,
        "title": "",
    }
    name = "Green Tea - 100 g"
    assert small == Item(
        "41", name, 700, 12, picture=picture, hidden=False, option="100 g", **shared
    )
    assert (large.item, large.price, large.stock) == ("tea-500", 2450, 0)
    assert large.picture == "https://pictures.example/bag.jpg"
    assert (pot.item, pot.price, pot.stock, pot.hidden) == ("43", 120_000, None, True)
    assert pot.description == "Holds 1 l.\nHand wash"
    assert pot.picture == "http://pictures.example/pot.jpg"
    assert [each.row for each in found.left_out.first] == [3]
    assert any("http:// addresses" in each.text for each in found.notices)


def test_prestashop() -> None:
    """Prices without tax get a notice."""
    found = exported("prestashop")

    desk, floor = by_row(found).values()
    assert (desk.item, desk.name, desk.price, desk.stock) == (
        "70458844",
        "Desk Lamp",
        4900,
        800,
    )
    assert (desk.category, desk.picture) == (
        "Lamps",
        "https://pictures.example/lamp.jpg",
    )
    assert (floor.price, floor.hidden) == (6605, True)
    assert "prices without tax" in found.notices[0].text


def test_odoo() -> None:
    """An empty internal reference falls back to Odoo's own id."""
    chair, assembly = by_row(exported("odoo")).values()
    assert chair == Item("CH 1042/b", "Oak Chair", 8999, track_stock=False)
    assert assembly == Item(
        "product_template_2",
        "Assembly",
        249_900,
        description="At your home",
        track_stock=False,
        requires_shipping=False,
    )


@pytest.mark.parametrize("path", sorted(EXPORTS.iterdir()), ids=lambda path: path.stem)
def test_export_round_trip(path: Path) -> None:
    """Exporting an imported catalogue and importing it again changes nothing."""
    known = [
        DescribedItem(
            item.item,
            **{n: v for n, v in asdict(item).items() if n != "item" and v is not None},
        )
        for item in changes(path.read_bytes())
    ]
    for separators in ((",", "."), (";", ",")):
        again = changes(export_csv(known, 2, *separators), known)
        assert again == [Item(item.id) for item in known]


def test_only_changed_fields_are_sent() -> None:
    """An unchanged stock is not sent, so sales during the import are not undone."""
    known = [DescribedItem("mug", "Mug", 500, 10)]
    sent = changes("id,name,price,stock\nmug,Mug,6.00,10\n", known)
    assert sent == [Item("mug", regular_price=600)]
