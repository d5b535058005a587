"""Imported colours for the filters, and warnings about what a file does not say."""

import pytest

from cartnet.importer.products.colour_words import has_colour_word
from cartnet.shop.catalogue.details import FILTER_VALUES_MAX
from tests.importer.files import csv_text
from tests.importer.importing_shop import ImportingShop, texts

pytestmark = pytest.mark.standard

WOO = (
    "ID,Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s),"
    "Attribute 2 name,Attribute 2 value(s)\n"
)
SHOPIFY = (
    "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,"
    "Color (product.metafields.shopify.color-pattern)\n"
)


@pytest.fixture
def shop():
    shop = ImportingShop()
    yield shop
    shop.stop()


def rug(colours, name="Colour"):
    return WOO + csv_text([["1", "simple", "RUG", "Rug", "8", "1", "", name, colours]])


def cap(handles):
    return f"{SHOPIFY}cap,Cap,Title,Default Title,CAP,9.00,{handles}\n"


def filter_values(shop):
    return {item.id: item.filter_values for item in shop.items.values()}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (rug("Red, Blue, Red"), ("Colour:Red", "Colour:Blue")),
        (rug("Rot | Blau", "Farbe:"), ("Farbe:Rot", "Farbe:Blau")),
        (rug(r"Red\, dark, B &amp; W"), ("Colour:Red, dark", "Colour:B & W")),
        (rug("Red"), None),
        (rug("S, M", "Size"), None),
        (cap("red-2; navy-blue"), ("Color:Red", "Color:Navy blue")),
        (cap("red-1; red-2"), None),
    ],
)
def test_several_colours_become_filter_values(shop, text, expected):
    shop.import_text(text)

    assert list(filter_values(shop).values()) == [expected]


@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("Red, Sky blue", ("Colour:Red", "Colour:Sky blue")),
        ("Varies, as each is dyed by hand", None),
    ],
)
def test_a_sentence_is_no_list_of_colours(shop, cell, expected):
    shop.import_text(
        "handleId,fieldType,name,sku,price,additionalInfoTitle1,"
        f'additionalInfoDescription1\np1,Product,Rug,RUG,8,Colour,"{cell}"\n'
    )

    assert filter_values(shop) == {"RUG": expected}


@pytest.mark.parametrize(
    ("option", "value", "expected"),
    [
        ("Size", "M", ("Colour:Red", "Colour:Blue")),
        ("Style", "Blue", None),
        ("Colour", "Red", None),
        ("Colour", "", None),
    ],
)
def test_a_variant_gets_no_colour_of_another(shop, option, value, expected):
    other = "Fit,Slim" if option == "Colour" else f"{option},{value}"
    shop.import_text(
        f'{WOO}1,variable,TOP,Top,,,,Colour,"Red, Blue",{other}\n'
        f"2,variation,TOP-1,Top - 1,8,,TOP,{option},{value},,\n"
    )

    assert set(filter_values(shop).values()) == {expected}


@pytest.mark.parametrize("stem", ["Red ", "Красный с белым и синим узором "])
def test_too_many_colours_are_cut_and_reported(shop, stem):
    colours = [f"{stem}{n}" for n in range(FILTER_VALUES_MAX + 1)]
    report = shop.import_text(rug(", ".join(colours)))

    kept = shop.items["RUG"].filter_values
    assert kept == tuple(f"Colour:{each}" for each in colours[: len(kept)])
    assert "more colours than fit" in texts(report)


def test_an_existing_product_gains_only_its_filter_values(shop):
    shop.import_as_before(cap("red; blue"))

    shop.import_text(cap("red; blue"))

    item = shop.items["CAP"]
    assert (item.name, item.options) == ("Cap", None)
    assert item.filter_values == ("Color:Red", "Color:Blue")


def test_spellings_of_filter_values_are_reported(shop):
    shop.import_text(cap("gray"))

    report = shop.import_text(rug("Red, Grey", "Primary color:"))

    assert '"Color" = "Primary color", "Gray" = "Grey"' in texts(report)


@pytest.mark.parametrize(
    ("handles", "options"), [("shirt-1", None), ("shirt-1; red-1", {"Color": "Red"})]
)
def test_a_numbered_handle_that_names_no_colour_is_left_out(shop, handles, options):
    report = shop.import_text(cap(handles))

    assert (shop.items["CAP"].options, filter_values(shop)) == (options, {"CAP": None})
    assert 'such as "shirt-1"' in texts(report)


@pytest.mark.parametrize(
    "text", ["sky-blue", "dunkelgrün", "bleu-ciel", "rojo", "czarny", "чёрный"]
)
def test_colours_are_recognised_in_several_languages(text):
    assert has_colour_word(text)


@pytest.mark.parametrize("text", ["tailored", "carrot", "tank-top", "shirt"])
def test_other_words_are_not_taken_for_colours(text):
    assert not has_colour_word(text)


@pytest.mark.parametrize(
    ("title", "is_download"),
    [("Quilt pattern PDF", True), ("Sofortdownload", True), ("Digitalis seeds", False)],
)
def test_etsys_downloads_are_reported(shop, title, is_download):
    report = shop.import_text(f"TITLE,PRICE,CURRENCY_CODE,QUANTITY\n{title},3,USD,9\n")

    assert ("may be downloads" in texts(report)) == is_download


@pytest.mark.parametrize("has_parent", [False, True])
def test_a_missing_column_parent_is_reported(shop, has_parent):
    report = shop.import_text(
        f"ID,Type,SKU,Name,Regular price,{'Parent' if has_parent else 'Tags'}\n"
        "1,variable,MAP,Map,,\n2,variation,MAP-1,Map - Flat,4.00,MAP\n"
    )

    assert ("no column Parent" in texts(report)) != has_parent
