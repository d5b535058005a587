"""Sizes and colours after an import, and after importing the same products again."""

import csv
import io
from random import Random

import msgspec
import pytest

from cartnet.importer.plan import comparison
from cartnet.importer.plan.report import format_report
from cartnet.importer.products.choices import IMPORT_ROW_VARIANTS_MAX, split_item
from cartnet.importer.products.linked_options import make_readable
from cartnet.importer.writer import CsvExport
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests import cases
from tests.importer.files import compare, csv_text, read
from tests.importer.importing_shop import ImportingShop, texts

pytestmark = pytest.mark.standard


def wix(sizes="M;S;L", stock="InStock", sku="TEE", price="22.0"):
    return (
        "handleId,fieldType,name,description,sku,price,inventory,productOptionName1,"
        "productOptionDescription1,productOptionName2,productOptionDescription2\n"
        f"p1,Product,Tee,Soft.,{sku},{price},{stock},Size,{sizes},Ink,"
        "#000080:Navy;pink:Pink\n"
    )


WOO = (
    "ID,Type,SKU,Name,Published,Regular price,Stock,In stock?,Parent,Attribute 1 name,"
    "Attribute 1 value(s),Attribute 1 visible,Attribute 2 name,Attribute 2 value(s),"
    "Attribute 2 visible\n"
)
ANY_SIZE = WOO + (
    '1,variable,POLO,Polo,1,,,1,,Colour,"Red, Blue",1,Size,"S, M, 38\\,5",1\n'
    "2,variation,RED,Polo - Red,1,20.00,,1,POLO,Colour,Red,,Size,,\n"
    '3,variation,RED-M,"Polo - Red, M",1,25.00,,1,POLO,Colour,Red,,Size,M,\n'
)
BLUE = "4,variation,BLUE,Polo - Blue,1,20.00,,1,POLO,Colour,Blue,,Size,,\n"
FIXED = WOO + (
    '1,variable,TOP,Top,1,,,1,,Size,"S, M",1,Farbe,Blau,0\n'
    "2,variation,TOP-S,Top - S,1,30.00,3,1,TOP,Size,S,,,,\n"
    "3,variation,TOP-M,Top - M,1,30.00,3,1,TOP,Size,M,,,,\n"
    '4,simple,COAT,Coat,1,80.00,1,1,,Shoe size,"38,5",1,Material,Wool,1\n'
    '5,simple,RUG,Rug,1,80.00,1,1,,Colour,"Red, Blue",1,Size guide,None,1\n'
)
SHOPIFY = (
    "Handle,Title,Option1 Name,Option1 Value,Option1 Linked To,Variant SKU,"
    "Variant Inventory Tracker,Variant Inventory Qty,Variant Price,"
    "Color (product.metafields.shopify.color-pattern)\n"
)
LINKED = SHOPIFY + (
    "vest,Vest,Size,38,product.metafields.shopify.size,,shopify,4,19.00,navy-blue\n"
    "vest,,,one-size,,,shopify,4,19.00,\n"
    "cap,Cap,Title,Default Title,,CAP,shopify,4,9.00,red-2; white\n"
    "bib,Bib,Size,16-18,product.metafields.shopify.size,BIB,shopify,4,5.00,red\n"
    "bag,Bag,Style,Sky Blue,,BAG,shopify,4,5.00,red; sky-blue\n"
    "pin,Pin,Finish,matt-black,,PIN,shopify,4,2.00,\n"
)
COPIES = SHOPIFY + (
    "top,Top,Color,black-1,color-pattern,TOP,shopify,4,9.00,black-1; red\n"
    "dye,Dye,Color,red-1,color-pattern,DYE-1,shopify,4,9.00,red-1; red-2\n"
    "dye,,,red-2,,DYE-2,shopify,4,9.00,\n"
)
SHEET = "SKU,Name,Size,Price,Stock\nB1,Boot,38,39.00,3\nB2,Boot,39,39.00,2\n"
ETSY = (
    "TITLE,PRICE,CURRENCY_CODE,QUANTITY,VARIATION 1 NAME,VARIATION 1 VALUES\n"
    f'A ring with a very long title{" that goes on" * 5},30.00,USD,9,Ring size,"6,7"\n'
)
FILES = {
    "Wix": (wix(), ""),
    "Wix with rows": (wix() + "p1,Variant,,,TEE-1,,4,,S,,pink:Pink\n", ""),
    "any size": (ANY_SIZE, ""),
    "fixed": (FIXED, ""),
    "linked": (LINKED, ""),
    "copies": (COPIES, ""),
    "sheet": (SHEET, "option=Size"),
    "Etsy": (ETSY, "stock="),
}
each_file = pytest.mark.parametrize(("text", "columns"), FILES.values(), ids=FILES)


@pytest.fixture
def shop():
    shop = ImportingShop()
    yield shop
    shop.stop()


def options(shop):
    return {item.id: item.options for item in shop.items.values() if not item.hidden}


def offers_update(report):
    return any("update_options" in each.options for each in report.notices)


def test_choices_in_one_cell_become_variants(shop):
    report = shop.import_text(wix("Tall;Short"))

    found = shop.ask("find_items", group="Tee (TEE)")["items"]
    assert [(each["id"], each["name"]) for each in found] == [
        ("TEE~~tall-navy", "Tee - Tall / Navy"),
        ("TEE~~tall-pink", "Tee - Tall / Pink"),
        ("TEE~~short-navy", "Tee - Short / Navy"),
        ("TEE~~short-pink", "Tee - Short / Pink"),
    ]
    variant = shop.items["TEE~~tall-pink"]
    assert variant.options == {"Size": "Tall", "Ink": "Pink"}
    assert (variant.title, variant.price, variant.description) == ("Tee", 2200, "Soft.")
    assert "without variants" not in texts(report)


@pytest.mark.parametrize(
    "text", [wix(stock="5"), wix(stock="0"), ETSY], ids=["5", "0", "Etsy"]
)
def test_counted_stock_is_never_multiplied(shop, text):
    report = shop.import_text(text)

    assert len(shop.items) == 1
    assert "imported as one item without variants" in texts(report)


@pytest.mark.parametrize(
    ("listed", "shown"),
    [
        ("XL;S;M", ["S", "M", "XL"]),
        ("XL;M;S", ["XL", "M", "S"]),
        ("XL;Custom;S;M", ["S", "M", "XL", "Custom"]),
        ("Custom;S;M", ["Custom", "S", "M"]),
    ],
)
def test_only_jumbled_sizes_are_sorted(shop, listed, shown):
    shop.import_text(wix(listed))

    found = shop.ask("find_items", group="Tee (TEE)")["items"]
    assert [each["options"]["Size"] for each in found[::2]] == shown


@pytest.mark.parametrize("names", [("Colour", "Size"), ("Size", "Colour")])
@pytest.mark.parametrize(
    "variants",
    [
        "Red S, Red M, Blue S, Blue M",
        "Red XL, Red S, Red M, Blue XL, Blue S, Blue M",
        "Red M, Red L, Blue S, Blue M, Blue L",
    ],
)
@pytest.mark.parametrize("platform", ["Shopify", "WooCommerce"])
def test_first_colour_stands_for_the_product(shop, platform, variants, names):
    if platform == "Shopify":
        text = (
            "Handle,Title,Option1 Name,Option1 Value,Option2 Name,Option2 Value,"
            "Variant SKU,Variant Price\n"
        )
        row = "polo,Polo,{0},{2},{1},{3},{2}-{3},20.00\n"
    else:
        text = WOO + "1,variable,POLO,Polo,1,,,1,,,,,,,\n"
        row = ',variation,{2}-{3},"Polo - {2}, {3}",1,20.00,,1,POLO,{0},{2},,{1},{3},\n'
    for variant in variants.split(", "):
        options = dict(zip(("Colour", "Size"), variant.split(), strict=True))
        text += row.format(*names, *(options[name] for name in names))

    shop.import_text(text)

    (product,) = shop.ask("find_items", text="Polo")["items"]
    assert product["options"]["Colour"] == "Red"


def test_sold_out_product_is_split_and_stays_sold_out(shop):
    shop.import_text(wix(stock="OutOfStock"))

    assert [each.stock for each in shop.items.values()] == [0] * 6


def test_too_many_choices_stay_one_item(shop):
    sizes = ";".join(map(str, range(IMPORT_ROW_VARIANTS_MAX // 2 + 1)))

    report = shop.import_text(wix(sizes))

    assert list(shop.items) == ["TEE"]
    assert "without variants" in texts(report)
    assert "too many choices" in texts(report)


def test_any_size_leaves_out_the_size_that_has_its_own_row(shop):
    shop.import_text(ANY_SIZE)

    assert {i.id: (i.options["Size"], i.price) for i in shop.items.values()} == {
        "RED~~s": ("S", 2000),
        "RED-M": ("M", 2500),
        "RED~~38-5": ("38,5", 2000),
    }
    assert {each.group for each in shop.items.values()} == {"Polo"}


def test_fixed_options_change_no_name(shop):
    shop.import_text(FIXED)

    assert options(shop) == {
        "TOP-S": {"Size": "S", "Farbe": "Blau"},
        "TOP-M": {"Size": "M", "Farbe": "Blau"},
        "COAT": {"Shoe size": "38,5"},
        "RUG": None,
    }
    session = shop.log_in("s1", "ann")
    shop.ask("add_to_cart", session, item="COAT", quantity=1)
    order = shop.order(session, "TOP-S")
    assert [line["name"] for line in order["lines"]] == ["Coat", "Top - S"]
    assert shop.items["COAT"].group is None


def test_only_linked_handles_are_made_readable(shop):
    shop.import_text(LINKED)

    assert {i.id: (i.name, i.options) for i in shop.items.values()} == {
        "vest-38": ("Vest - 38", {"Size": "38", "Color": "Navy blue"}),
        "vest-one-size": (
            "Vest - One size",
            {"Size": "One size", "Color": "Navy blue"},
        ),
        "CAP": ("Cap", {"Color": "Red"}),
        "BIB": ("Bib - 16-18", {"Size": "16-18", "Color": "Red"}),
        "BAG": ("Bag - Sky Blue", {"Style": "Sky Blue", "Color": "Sky blue"}),
        "PIN": ("Pin - matt-black", {"Finish": "matt-black"}),
    }


def test_colour_keeps_its_number_only_if_that_tells_variants_apart(shop):
    shop.import_text(COPIES)

    names = [each.name for each in shop.items.values()]
    assert names == ["Dye - Red 1", "Dye - Red 2", "Top - Black"]


@pytest.mark.parametrize(
    ("handle", "text"),
    [
        *(("2xl", "2XL"), ("x-large", "X-Large"), ("s-m", "S/M"), ("34dd", "34DD")),
        *(("38-5", "38.5"), ("4-5-years", "4-5 years"), ("uk-6-5", "UK 6.5")),
        *(("grün", "Grün"), ("36-38", "36-38"), ("Navy-blue", "Navy-blue")),
    ],
)
def test_readable_handles(handle, text):
    assert make_readable(handle) == make_readable(text) == text


@pytest.mark.parametrize(
    ("cell", "is_list"),
    [
        ("S, M, L", True),
        ("38,39", True),
        ("S;M", True),
        ("S | M | L", True),
        ("38,5", False),
        ("S/M", False),
    ],
)
def test_list_in_an_own_sheet_only_gets_a_warning(shop, cell, is_list):
    report = shop.import_text(f'Name,Size,Price\nVest,"{cell}",9.00\n', "option=Size")

    assert list(options(shop).values()) == [{"Size": cell}]
    assert (f'such as "{cell}"' in texts(report)) == is_list


def test_spellings_are_named_once(shop):
    titles = "SKU,Name,Price,options\n"
    shop.import_text(f"{titles}A1,Hat,5.00,Color: Grey\n")
    text = f"{titles}A2,Cap,5.00,Colour: Gray\n"

    first, second = shop.import_text(text), shop.import_text(text)

    assert '"Color" = "Colour", "Grey" = "Gray"' in texts(first)
    assert "spellings" not in texts(second)


@each_file
@pytest.mark.parametrize("replace", [False, True])
def test_second_import_changes_nothing(shop, text, columns, replace):
    shop.import_text(text, columns)
    before = shop.items

    report = shop.import_text(text, columns, replace=replace)

    assert shop.items == before
    assert not offers_update(report)


@each_file
@pytest.mark.parametrize("replace", [False, True])
def test_products_of_an_earlier_release_stay_as_they_are(shop, text, columns, replace):
    shop.import_as_before(text, columns)
    before = shop.items

    report = shop.import_text(text, columns, replace=replace)

    assert shop.items == before
    assert offers_update(report)


@each_file
def test_updating_gives_old_products_the_options_of_new_ones(shop, text, columns):
    shop.import_text(text, columns)
    expected = options(shop)
    shop.import_text("id,name,price\nown,Own,1.00\n", replace=True)
    shop.import_as_before(text, columns)

    shop.import_text(text, columns, update_options=True)
    report = shop.import_text(text, columns)

    assert options(shop) == expected
    assert (report.added, report.changed, offers_update(report)) == (0, 0, False)


def test_updating_does_not_split_a_stock_that_the_shop_counts(shop):
    shop.import_as_before(wix(stock="7"))

    report = shop.import_text(wix(), "stock=", update_options=True)

    assert {each.id: each.stock for each in shop.items.values()} == {"TEE": 7}
    assert "the shop counts the stock" in texts(report)


def test_new_rows_of_an_old_product_are_old(shop):
    shop.import_as_before(ANY_SIZE)
    shop.import_as_before(LINKED)

    shop.import_text(ANY_SIZE + BLUE)
    shop.import_text(SHOPIFY + "vest,Vest,Size,xl,size,,shopify,4,19.00,navy-blue\n")

    assert options(shop)["BLUE"] == {"Colour": "Blue"}
    assert options(shop)["vest-xl"] == {"Size": "xl"}


def test_new_rows_of_a_new_product_are_new(shop):
    shop.import_text(ANY_SIZE)

    shop.import_text(ANY_SIZE + BLUE)

    assert options(shop)["BLUE~~m"] == {"Colour": "Blue", "Size": "M"}


def test_unsplit_row_beside_a_split_one_is_not_duplicated(shop):
    shop.import_text(ANY_SIZE + BLUE.replace("20.00,", "20.00,4"))

    shop.import_text(ANY_SIZE + BLUE)

    assert [each for each in shop.items if "BLUE" in each] == ["BLUE"]


@pytest.mark.parametrize("text", [LINKED, COPIES], ids=["linked", "copies"])
def test_file_without_the_linked_columns_brings_no_handles_back(shop, text):
    shop.import_text(text)
    before = shop.items
    rows = [row[:4] + row[5:-1] for row in csv.reader(io.StringIO(text))]

    shop.import_text(csv_text(rows))

    assert shop.items == before


@pytest.mark.parametrize("sku", ["TEE", "T" * 64])
@pytest.mark.parametrize("was_updated", [False, True])
@pytest.mark.parametrize("later", ["SKU,Price,Stock\n{},25.00,4\n", "Wix"])
def test_later_file_reaches_the_variants(shop, sku, was_updated, later):
    if was_updated:
        shop.import_as_before(wix(sku=sku))
    shop.import_text(wix(sku=sku), update_options=was_updated)
    before = options(shop)
    text = wix(stock="4", sku=sku, price="25.0") if later == "Wix" else later

    report = shop.import_text(text.format(sku), replace=not was_updated)

    assert options(shop) == before
    variants = [shop.items[each] for each in before]
    assert {(each.price, each.track_stock) for each in variants} == {(2500, False)}
    assert {each.description for each in variants} == {"Soft."}
    assert "stock of 1 item was left out" in texts(report)


@pytest.mark.parametrize("stock", ["InStock", "5"])
@pytest.mark.parametrize("replace", [False, True])
def test_variant_rows_warn_of_the_product_that_stays_on_sale(shop, stock, replace):
    shop.import_text(wix(stock=stock))
    later, _ = FILES["Wix with rows"]

    report = shop.import_text(later, replace=replace)

    warnings = [each.text for each in report.notices if each.warning]
    assert ("stay on sale" in str(warnings)) == (not replace)


def test_namesake_in_the_same_file_gets_no_warning(shop):
    other = wix(sku="OTHER").partition("\n")[2].replace("p1,", "p2,")
    text = FILES["Wix with rows"][0] + other
    shop.import_text(text)

    assert "stay on sale" not in texts(shop.import_text(text))


def test_terminal_explains_the_number_for_untracked_stock():
    untracked, counted = (
        list(format_report(compare(read(wix(stock=each))).report("items.csv")))
        for each in ("InStock", "5")
    )

    assert untracked[1].endswith("22.00  stock 1000000000")
    assert "stock 1000000000 means that the stock is not tracked" in untracked
    assert "1000000000" not in str(counted)


def test_skipped_row_keeps_its_variants_in_a_replacement(shop):
    shop.import_text(wix())
    text = "SKU,Name,Price\nTEE,Tee,dear\nHAT,Hat,5.00\n"

    shop.import_text(text, replace=True, skip_bad_rows=True)

    assert len(shop.items) == 7


def test_own_ids_with_a_tilde_are_no_variants(shop):
    shop.import_text("id,name,price,group,options\nM~2,Mug,1.00,Mugs,Size: 2\n")

    shop.import_text("id,name,price\nM,Mat,3.00\n")

    assert {each.id: each.price for each in shop.items.values()} == {
        "M": 300,
        "M~2": 100,
    }


def test_options_that_the_owner_has_added_stay(shop):
    shop.import_as_before(LINKED)
    own = {"Size": "M", "Color": "Crimson"}
    shop.ask("change_item", shop.operator, item="CAP", group="Cap", options=own)

    shop.import_text(LINKED)

    assert (shop.items["CAP"].options, shop.items["CAP"].option) == (own, "M / Crimson")


def test_updating_does_not_split_the_owners_own_variants(shop):
    shop.import_as_before(wix())
    shop.ask("change_item", shop.operator, item="TEE", group="Tee", option="M")

    shop.import_text(wix(), update_options=True)

    assert list(options(shop)) == ["TEE"]


@pytest.mark.parametrize(
    ("first", "second"),
    [("S", "S;M"), ("S;M", "S"), ("S;M;L", "S;M"), ("A;A+", "A+;A"), ("A+", "A;A+")],
)
def test_changed_choices_keep_their_ids_and_leave_no_old_price(shop, first, second):
    shop.import_text(wix(first))
    before = options(shop)

    shop.import_text(wix(second, price="30.0"))

    after = options(shop)
    assert len(after) == 2 * len(second.split(";"))
    assert all(
        after[key] == before[key] for key in before if before[key] in after.values()
    )
    assert {shop.items[key].price for key in after} == {3000}


def test_row_with_fewer_open_options_sets_the_price(shop):
    parent = ANY_SIZE.partition("2,variation")[0]
    rows = (
        "2,variation,ALL,Polo,1,20.00,,1,POLO,Colour,,,Size,,\n"
        "3,variation,M,Polo - M,1,25.00,,1,POLO,Colour,,,Size,M,\n"
    )

    shop.import_text(parent + rows)

    prices = {(each.options["Size"], each.price) for each in shop.items.values()}
    assert prices == {("S", 2000), ("38,5", 2000), ("M", 2500)}


def test_any_size_does_not_take_the_place_of_a_missing_row(shop):
    without_m = ANY_SIZE.partition("3,variation")[0]
    text = ANY_SIZE + "9,simple,HAT,Hat,1,5.00,,1,,,,,,,\n"
    shop.import_text(text)
    before = shop.items

    shop.import_text(text.replace("25.00", "dear"), skip_bad_rows=True)
    shop.import_text(without_m)

    assert shop.items == before


@pytest.mark.parametrize("text", ["SKU,Name,Price\nTEE,Tee,25.00\n", wix(price="25.0")])
def test_variants_are_found_in_a_large_shop(monkeypatch, text):
    monkeypatch.setattr(comparison, "_SIMILAR_ID_ITEMS", 0)
    ids = [f"{stem}{n:03}" for stem in ("A", "TEE-", "Z") for n in range(300)]
    known = [DescribedItem(each, "Item", 1, 0) for each in ids]
    known.append(DescribedItem("TEE~~s-navy", "Tee", 2200, 0, options={"Size": "S"}))
    known.sort(key=lambda item: item.id)
    plan = read(text)

    query, _ = plan.begin_comparison(replace=False, dry_run=False)
    while query is not None:
        rest = [each for each in known if each.id > (query.after or "")]
        page = DescribedItems(tuple(rest[:10]), rest[9].id if rest[10:] else None)
        query = plan.compare_page(msgspec.json.encode(page))

    assert plan.summary().counts.changed == 1
    assert "TEE" not in [each.id for each in plan.report("").items]


@each_file
def test_round_trip_through_the_export(shop, text, columns):
    shop.import_text(text, columns)
    before, exported = shop.items, shop.export()
    shop.import_text("id,name,price\nown,Own,1.00\n", replace=True)

    shop.import_text(exported, all_cells=True)

    assert shop.items == before


def test_editing_an_exported_size_keeps_it_out_of_the_name(shop):
    shop.import_text(FIXED)
    page = DescribedItems((shop.items["COAT"],), None)
    exported = CsvExport(2, for_editing=True).format(page)

    shop.import_text(exported.replace(b"Shoe size: 38,5", b"Shoe size: 39"))

    coat = shop.items["COAT"]
    assert (coat.options, coat.option) == ({"Shoe size": "39"}, None)


def test_rate_of_its_own_is_a_warning_only_for_an_existing_item(shop):
    text = "SKU,Name,Price,Tax rate\nTEA,Tea,5.00,{}\n"

    new, same, other = (shop.import_text(text.format(rate)) for rate in (7, 7, 19))

    warnings = [
        [each.warning for each in report.notices if "will apply to 1 item" in each.text]
        for report in (new, same, other)
    ]
    assert warnings == [[False], [], [True]]


@pytest.mark.parametrize("seed", range(cases(25)))
def test_any_choices_give_distinct_valid_ids(seed):
    random = Random(seed)

    def text(longest):
        return "".join(random.choices("aA+-_ ~.,/★1ü", k=random.randint(1, longest)))

    choices = {name: sorted({text(3) for _ in range(7)}) for name in "XYZ"}
    item = StagedItem(f"S{text(62)}S", "Name")

    ids = [each.item for each in split_item(item, choices, {}, set(), {})]

    assert len(set(ids)) == len(ids) > 1
    assert all(is_valid(each, ItemId) for each in ids)
