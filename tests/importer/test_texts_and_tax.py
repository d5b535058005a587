"""An old shop's attributes, short descriptions and tax arrive with its products."""

from html import escape

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import asdict, replace

from cartnet.config.shop import parse_tax_rate
from cartnet.importer.fields.context import ImportOptions
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from cartnet.shop.pages.markdown import render
from tests.importer.files import changes, compare, csv_text, items, parse, read

WOO = (
    "Type,SKU,Name,Regular price,Parent,Short description,Description,Attribute 1 name,"
    "Attribute 1 value(s),Attribute 1 visible,Attribute 2 name,Attribute 2 value(s),"
    "Attribute 2 visible\n"
)
WINE = DescribedItem("W", "Wine", 900, 0)


def wine(short="", long="", allergens="Sulphites"):
    attributes = "Margin", "40 %", "0", "Allergens", allergens, "1"
    return WOO + csv_text([["simple", "W", "Wine", "9", "", short, long, *attributes]])


def notices(text, known=()):
    return " ".join(each.text for each in compare(read(text), known).report("").notices)


@pytest.mark.parametrize(
    ("text", "description"),
    [
        (wine(), "Allergens: Sulphites"),
        (wine("<p>Dry.</p>", "Red."), "Dry.\n\nRed.\n\nAllergens: Sulphites"),
        (wine("Dry and…", "<p>Dry and red.</p>", ""), "Dry and red."),
        (wine(allergens=r"0\,1 g, Egg &amp; milk"), "Allergens: 0,1 g, Egg & milk"),
        (
            "Typ,Name,Regulärer Preis,Attribut 1 Name,Attribut 1 Wert(e),"
            "Attribut 2 Name,"
            "Attribut 2 Wert(e),Attribut 2 Sichtbar\nsimple,Wein,9,Lage,Berg,EK,4,0",
            "Lage: Berg",
        ),
        ("Name,Price,Summary,Description\nOil,9,Nuts.,Cold.", "Nuts.\n\nCold."),
        (
            "handleId,fieldType,name,price,productOptionName1,productOptionDescription1,"
            "additionalInfoTitle1,additionalInfoDescription1\n"
            "p,Product,Rug,9,Ink,#000:Jet;#fff:Snow,Care,<p>Dry</p>",
            "Ink: Jet; Snow\nCare: Dry",
        ),
        ("id,title,link,availability,material\na,Tie,,,Silk", "Material: Silk"),
        ("Title,StartPrice,*C:Material\nTie,9,Silk", "Material: Silk"),
        ("Title,StartPrice,RelationshipDetails\nTie,9,Ink=Red", "Ink: Red"),
        (
            "TITLE,CURRENCY_CODE,QUANTITY,MATERIALS\nTie,,1,raw_silk",
            "Materials: raw silk",
        ),
        (wine("5 kg", "Up to 25 kg.", ""), "5 kg\n\nUp to 25 kg."),
        (
            "Name,Tax rules ID,Feature(Name:Value:Position)\n"
            'Wine,1,"Year:2019:1,Size:0,75 l:2:0,Allergens:Egg, milk:3"',
            "Year: 2019\nSize: 0,75 l\nAllergens: Egg, milk",
        ),
    ],
)
def test_description(text, description):
    assert [item.description for item in items(text)] == [description]


def test_variation_gets_its_products_texts_but_not_its_choices():
    (item,) = items(
        f'{WOO}variable,W,Wine,,,Dry.,Red.,Size,"S, L",1,Region,Hill,1\n'
        "variation,S,Wine - S,9,W,,Small.,Size,S,,,,"
    )
    assert item.description == "Dry.\n\nSmall.\n\nRed.\n\nRegion: Hill"


@pytest.mark.parametrize(
    ("title", "description"), [("", None), ("Description", "Red.")]
)
def test_chosen_column_is_the_whole_description(title, description):
    (item,) = items(wine("Dry.", "Red."), ImportOptions({"description": title}))
    assert item.description == description


def test_attributes_alone_never_replace_the_owners_text():
    shop = [replace(WINE, description="Mine.")]
    assert changes(wine(), shop) == [StagedItem("W")]
    assert changes(wine("Dry.", '<img src="a">'), shop) == [StagedItem("W")]
    assert "attributes were left out" in notices(wine(), shop)
    assert changes(wine("Dry."), shop)[0].description == "Dry.\n\nAllergens: Sulphites"


def test_plain_parts_stay_text_in_markdown():
    text = "1. *a* [b](/c) <M> `d` | _e_"
    (item,) = items(wine(text, "<b>Red", text))
    assert render(item.description_markdown).count(escape(text)) == 2


def test_additions_do_not_displace_the_end_of_a_long_text():
    (item,) = items(wine("Dry.", "word " * 998 + "Nuts."))
    assert item.description_markdown.endswith("Nuts.\n\nAllergens: Sulphites")


def test_every_cut_is_reported():
    assert "Formatted descriptions were shortened" in notices(wine("Dry.", "a " * 6000))
    assert "such as allergens" in notices(wine(allergens="nuts " * 1100))


PIECES = (
    "word ",
    "*",
    "<b>a",
    "<ol><li>b",
    "<table><tr><td>c<td>d",
    "<!--",
    "\n",
    "&#1;",
    "\\",
)
TEXTS = st.lists(
    st.tuples(st.sampled_from(PIECES), st.sampled_from((1, 995, 1990))), max_size=3
).map(lambda pairs: "".join(piece * count for piece, count in pairs))


@pytest.mark.standard
@settings(deadline=None, max_examples=20)
@given(TEXTS, TEXTS)
def test_attributes_survive_any_text_and_a_second_import_changes_nothing(short, long):
    (item,) = changes(text := wine(short, long))
    texts = {k: v for k, v in asdict(item).items() if v and k.startswith("description")}
    assert texts
    assert all(each.endswith("Allergens: Sulphites") for each in texts.values())
    assert changes(text, [replace(WINE, **texts)]) == [StagedItem("W")]


@pytest.mark.parametrize(
    ("titles", "untaxed", "taxed"),
    [
        ("sku,name,price,product_online,tax_class_name", "None", "Taxable Goods"),
        ("sku,name,price,product_online,tax_class_id", "0", "2"),
        (
            "SKU,Item Name,Price,Variation Name,Tax - A (6%),Tax - B (1.5%)",
            "N,N",
            "N,Y",
        ),
        ("SKU,Item Name,Price,Variation Name,Tax - A (6%)", "N", ""),
        ("Code,Name,Price,Allow Purchases,Tax Class", "Non-Taxable Products", "0"),
        ("Custom SKU,Item,Price,System ID,Tax", "No", "Yes"),
        ("handle,name,retail_price,variant_option_one_name,tax_name", "No Tax", "GST"),
        (
            "product_sku,product_name,product_price,type,product_taxable",
            "false",
            "true",
        ),
        ("sku,name,price,slug,taxCategory", "zero", "standard"),
        ("Reference,Name,Price,Quantity,Tax rules ID", "0", "1"),
    ],
)
def test_untaxed_items(titles, untaxed, taxed):
    text = f"{titles}\na,Map,9,,{untaxed}\nb,Pen,9,,{taxed}"
    assert [(i.tax, i.tax_class) for i in items(text)] == [("0", None), (None, None)]
    assert "no tax on 1 item" in notices(text)
    shop = [replace(WINE, id="a", tax_class="reduced")]
    assert changes(text, shop)[0].tax is None
    assert "Check their tax: a (0 %)" in notices(text, shop)
    assert items(text, ImportOptions(ignore_tax=True))[0].tax is None


@pytest.mark.parametrize(
    ("parent", "own", "tax"),
    [
        ("None", "", "0"),
        ("Taxable Goods", "None", "0"),
        ("None", "Taxable Goods", None),
    ],
)
def test_magento_variant_without_a_class_takes_its_products(parent, own, tax):
    (item,) = items(
        "sku,product_type,name,price,tax_class_name,configurable_variations\n"
        f'v,configurable,Vest,9,{parent},"sku=s,size=S"\ns,simple,Vest S,9,{own},'
    )
    assert item.tax == tax


@pytest.mark.parametrize(
    ("cell", "own", "result"),
    [
        ("Reduced rate", None, "reduced"),
        ("A1", None, None),
        ("食品", None, None),
        ("Standard", "reduced", None),
    ],
)
def test_magentos_tax_class_needs_a_rate_and_replaces_no_other(cell, own, result):
    plan = read(f"sku,product_online,tax_class_name\nW,1,{cell}")
    plan.begin_comparison(replace=False, dry_run=False, tax_classes=["reduced"])
    shop = DescribedItems((replace(WINE, tax_class=own),), None)
    plan.compare_page(msgspec.json.encode(shop))
    (notice,) = plan.report("").notices
    assert ("will follow" if result else "left out") in notice.text
    plan.begin_parts(for_job=True)
    sent = msgspec.json.decode(plan.next_parts(1)[0].items, type=list[StagedItem])
    assert sent == [StagedItem("W", tax_class=result)]


def test_only_etsy_writes_spaces_as_underscores():
    row = "\nFern,a,4,Wall_Art"
    assert items(f"TITLE,CURRENCY_CODE,QUANTITY,TAGS{row}")[0].category == "Wall Art"
    assert items(f"Title,Handle,Variant Price,Tags{row}")[0].category == "Wall_Art"


@pytest.mark.parametrize(("price", "is_asked"), [("734.5", False), ("734.0", True)])
def test_prices_with_a_fraction_cannot_be_cents(price, is_asked):
    found = parse(f"Code,Name,Preis\nA,Basin,{price}\nB,Tap,594").notices
    assert any("Did you mean" in each.text for each in found) == is_asked


@pytest.mark.parametrize("size", ["", "M"])
def test_counted_variation_for_any_size_is_reported(size):
    text = (
        f'Stock,{WOO},variable,T,Tee,,,,,Colour,Red,1,Size,"M, L",1\n'
        f"4,variation,T-R,Tee - Red,9,T,,,Colour,Red,,Size,{size},\n"
    )
    assert ("customers choose one from a list" in notices(text)) == (not size)


@pytest.mark.parametrize(
    ("cell", "rate"),
    [("0,19", 1900), ("0.19", 1900), ("0,055", 550), ("0,25 %", 25), ("5,5", 550)],
)
def test_a_fraction_is_read_alike_with_a_comma_or_a_point(cell, rate):
    (item,) = items(f"Artikelnummer;Name;Preis;MwSt\nT-1;Tasse;9,90;{cell}")
    assert parse_tax_rate(item.tax) == rate
