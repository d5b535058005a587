"""Files that would give wrong prices, weights or texts if they were taken literally."""

from pathlib import Path

import pytest

from cartnet.importer.fields.cells.shortcodes import without_shortcodes
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.report import format_notice
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from tests.importer.files import changes, compare, export_csv, items, parse, read
from tests.importer.importing_shop import ImportingShop, texts

VASE = DescribedItem("vase", "Vase", 4900, 10)
WOO = (
    "ID,Type,SKU,Name,Published,In stock?,Stock,Regular price,Parent,"
    "Attribute 1 name,Attribute 1 value(s),Attribute 2 name,Attribute 2 value(s)\n"
)


def report_on(text, known=(), **options):
    return compare(read(text, ImportOptions(**options)), known).report("list.csv")


@pytest.mark.parametrize("title", ["Price", "PRICE"])
def test_whole_numbers_are_whole_amounts(title):
    assert changes(f"SKU,Name,{title}\nmug,Mug,18\n")[0].price == 1800


@pytest.mark.parametrize(
    ("prices", "is_asked"),
    [
        ([18], False),
        ([120, 249], False),
        ([18, 35, 900], False),
        ([50, 859, 1850], True),
    ],
)
def test_cents_are_suspected_only_if_most_prices_are_high(prices, is_asked):
    rows = "".join(f"mug{each},Mug {each},{each}\n" for each in prices)
    assert ("Did you mean" in texts(report_on(f"SKU,Name,Price\n{rows}"))) == is_asked


def test_lower_case_title_is_refused_until_the_unit_is_chosen():
    text = "id,name,price\nmug,Mug,18\n"

    report = report_on(text, preview=True)

    assert [(each.row, each.column) for each in report.errors] == [(1, "price")]
    assert "mug may cost 18.00 or 0.18" in report.errors[0].reason
    assert report.items == ()
    offered = {each.options.get("prices"): each.text for each in report.notices}
    assert offered["whole"] == "In whole amounts, mug costs 18.00."
    assert offered["cents"] == "In cents, mug costs 0.18."
    assert report_on(text, skip_bad_rows=True).errors
    for unit, price in (("whole", 1800), ("cents", 18)):
        assert changes(text, options=ImportOptions(prices=unit))[0].price == price


@pytest.mark.parametrize("title", ["price", "Price"])
@pytest.mark.parametrize("cells", [("52", "18"), ("5200", "1800")])
def test_present_prices_show_the_unit(title, cells):
    shop = ImportingShop()
    shop.import_text("id,name,price\nvase,Vase,49.00\n")

    shop.import_text(f"id,name,{title}\nvase,Vase,{cells[0]}\nmug,Mug,{cells[1]}\n")

    assert [each.price for each in shop.items.values()] == [1800, 5200]


def test_present_price_far_from_both_readings_shows_nothing():
    assert report_on("id,price\nvase,490\n", [VASE]).errors


def test_currency_without_decimals_is_never_ambiguous():
    assert changes("id,name,price\nmug,Mug,1800\n", decimals=0)[0].price == 1800


def test_example_catalogue_needs_no_option():
    example = Path(__file__).parents[2] / "examples" / "catalogue.csv"
    prices = {each.item: each.price for each in changes(example.read_bytes())}
    assert prices["mug-stoneware"] == 859


def test_price_of_zero_creates_no_item():
    text = "SKU,Name,Price\nvase,Vase,0\nmug,Mug,8.00\n"

    report = report_on(text)

    assert [each.item for each in changes(text)] == ["mug"]
    assert [(e.row, e.reason) for e in report.rows_left_out] == [(2, "its price is 0")]
    lines = [line for each in report.notices for line in format_notice(each)]
    assert "  if they are free, import the file with --allow-zero-prices" in lines


def test_price_of_zero_keeps_the_price_and_the_item():
    text = "SKU,Name,Price,Stock\nvase,Tall vase,0.00,4\n"
    assert changes(text, [VASE]) == [StagedItem("vase", "Tall vase", stock=4)]


def test_sale_price_of_zero_creates_no_item():
    text = "SKU,Name,sale_price\nvase,Vase,0\nmug,Mug,8.00\n"
    assert [each.item for each in changes(text)] == ["mug"]


def test_file_with_nothing_but_new_prices_of_zero_is_refused():
    (error,) = report_on("SKU,Name,Price\nmug,Mug,0\n", [VASE]).errors
    assert error.reason == (
        "this row was left out because its price is 0, and the file has nothing else"
        " to import"
    )


def test_prices_of_zero_can_be_allowed():
    text = "SKU,Name,Price\nvase,Vase,0\nmug,Mug,0\n"
    found = changes(text, [VASE], options=ImportOptions(omit_zero_prices=False))
    assert [(e.price, e.regular_price) for e in found] == [(0, None), (None, 0)]


def test_free_items_and_exports_keep_their_zeros():
    free = DescribedItem("vase", "Vase", 0, 10)
    assert report_on("SKU,Price\nvase,0\n", [free]).notices == ()
    assert changes(export_csv([free], 2))[0].price == 0
    assert changes(export_csv([free], 2), [VASE])[0].regular_price == 0


@pytest.mark.parametrize(
    ("title", "cell"),
    [("Weight (kg)", "1.250"), ("Gewicht in kg", '"1,25"'), ("Weight g", "1250")],
)
def test_weights_with_a_unit_are_read(title, cell):
    (wok,) = items(f"SKU,Name,Price,{title}\nwok,Wok,39.00,{cell}\n")
    assert wok.weight_grams == 1250


def test_weights_without_a_unit_are_asked_about():
    text = "SKU,Name,Price,Weight\nwok,Wok,39.00,2\n"
    (notice,) = parse(text, currency="EUR").notices
    assert (notice.warning, notice.options) == (True, {"weights": "kg"})
    assert items(text)[0].weight_grams is None


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ('[row][col span="6"]Oak.[/col][col]Ash.[/col][/row]', "Oak.\n\nAsh."),
        ("Very [highlight]light[/highlight].", "Very light."),
        ('Look: [gallery ids="1,2"]', "Look:"),
        ("[ux_slider][gallery]Oak", "Oak"),
        ("[vc_raw_html]JTNDcCUzRQ==[/vc_raw_html]Oak", "Oak"),
        *((each, each) for each in ("Lid [not included]", "[XL]", "[video below]")),
        *((each, each) for each in ("[1] Note", "[Part AB_12]", "[new]")),
    ],
)
def test_shortcodes(text, shown):
    assert without_shortcodes(text) == shown


def test_only_woocommerce_has_shortcodes():
    row = "simple,box,Box,9.00,[su_box]Pine.[/su_box]\n"
    (woo,) = items(f"Type,SKU,Name,Regular price,Description\n{row}")
    (listed,) = items(f"Shelf,SKU,Name,Price,Description\n{row}")
    assert (woo.description, listed.description) == ("Pine.", "[su_box]Pine.[/su_box]")


def test_further_variations_for_any_value_are_left_out():
    report = report_on(
        f'{WOO}1,variable,tin,Tin,1,1,,,,Size,"S, M",,\n'
        "2,variation,tin-1,Tin,1,1,,3.00,tin,Size,,,\n"
        "3,variation,tin-2,Tin,1,1,,5.00,tin,Size,,,\n"
    )
    assert [each.price for each in report.items] == ["3.00", "3.00"]
    assert [each.row for each in report.rows_left_out] == [2, 4]
    assert "0 variants" not in texts(report)
    assert any(e.warning and e.text.endswith(": tin-2") for e in report.notices)


def test_alphabetical_sizes_in_one_cell_are_sorted():
    found = changes(
        f'{WOO}1,variable,tee,Tee,1,1,,,,Colour,"Blue, Red",'
        'Size,"Large, Medium, Small"\n'
        "2,variation,tee-r,Tee,1,1,,9.00,tee,Colour,Red,Size,\n"
        "3,variation,tee-b,Tee,1,1,,9.00,tee,Colour,Blue,Size,\n"
    )
    found.sort(key=lambda each: each.variant_position)
    assert [each.option for each in found] == [
        f"{colour} / {size}"
        for colour in ("Red", "Blue")
        for size in ("Small", "Medium", "Large")
    ]


@pytest.mark.parametrize(
    ("template", "brand", "text"),
    [
        ("%%title%% by %%wc_brand%%.", "Acme", "Kettle by Acme."),
        ("%%title%% by %%wc_brand%%.", "", None),
        ("Buy a %%title%% %%page%%", "", "Buy a Kettle"),
        ("A fine %%title%%. %%wc_brand%%", "", "A fine Kettle."),
    ],
)
def test_search_text_with_a_gap_is_left_out(template, brand, text):
    (kettle,) = items(
        "Type,SKU,Name,Regular price,Brands,Meta: _yoast_wpseo_metadesc\n"
        f"simple,k,Kettle,9.00,{brand},{template}\n"
    )
    assert kettle.seo_description == text


def test_the_report_names_shown_products_and_replaced_descriptions():
    hidden = DescribedItem("vase", "Vase", 900, 1, hidden=True, description="Mine")
    text = "SKU,Name,Price,Description,Hidden\nvase,Vase,9.00,Theirs,no\n"

    warnings = [each.text for each in report_on(text, [hidden]).notices if each.warning]

    assert [each.partition(":")[0] for each in warnings] == [
        "The file shows 1 item that you have hidden",
        "The file replaces your description of 1 item",
    ]
