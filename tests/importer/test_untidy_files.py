"""Untidy files are imported, and each decision about them appears in the report."""

from itertools import permutations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.fields.cells.html_text import plain_line, plain_text
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.report import Report, format_report
from cartnet.importer.plan.slugs import NO_SLUGS
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from tests.importer.files import by_row, changes, compare, csv_text, items, parse, read
from tests.importer.platform_exports import EXPORTS

SHOPIFY = "Handle,Title,Option1 Value,Variant SKU,Variant Price\n"
WOOCOMMERCE = (
    "ID,Type,Name,Published,Date sale price starts,Date sale price ends,Sale price,"
    "Regular price\n"
)
SKIP = ImportOptions(skip_bad_rows=True)


def report(
    text: str, options: ImportOptions | None = None, *shop: DescribedItem
) -> Report:
    return compare(read(text, options, currency="EUR"), shop).report("")


def notices(text: str, *, warning: bool = False) -> str:
    found = report(text).notices
    return "\n".join(notice.text for notice in found if notice.warning == warning)


# --- Ids -----------------------------------------------------------------------------


def test_repeated_skus_get_ids_that_do_not_depend_on_the_order() -> None:
    rows = [
        "bell,Bell,Red,BELL,1.00",
        "bell,Bell,Blue,BELL,2.00",
        "horn,Horn,,bell-red,3.00",
        f"pump,Pump,,{'x' * 65},4.00",
    ]
    for order in permutations(rows):
        found = {item.price: item.item for item in items(SHOPIFY + "\n".join(order))}
        assert found == {
            100: "bell-red-1",
            200: "bell-blue",
            300: "bell-red",
            400: "pump",
        }
    text = notices(SHOPIFY + "\n".join(rows))
    assert "share a SKU or a similar name: bell-blue" in text
    assert "more than 64 characters: pump" in text


def test_equal_names_are_told_apart_by_token() -> None:
    header = "Token,Item Name,Variation Name,Price\n"
    rows = ["T1,Loaf,Regular,1.00\n", "T2,Loaf,Regular,2.00\n"]

    first, second = items(header + "".join(rows))

    assert first.item != second.item
    assert items(header + "".join(reversed(rows))) == [second, first]


def test_products_with_one_name_get_a_page_each() -> None:
    text = "Item Name,Variation Name,SKU,Categories,Price\n" + "".join(
        f"Bottle,{size},{kind}-{size},{kind},1\n" for kind in "AB" for size in "SL"
    )
    assert [item.group for item in items(text)] == [
        *["Bottle"] * 2,
        *["Bottle (B)"] * 2,
    ]


def test_bad_row_does_not_change_the_ids_of_the_others() -> None:
    parsed = parse(f"{SHOPIFY}bell,Bell,Red,BELL,free\nbell,,Blue,BELL,2.00\n")
    assert [item.item for item in by_row(parsed).values()] == ["bell-blue"]


def test_shop_keeps_the_ids_of_release_0_5() -> None:
    """That release identified BigCommerce's products by their ID column."""
    text = "Item,ID,Name,SKU,Price,Is Visible\nProduct,7,Mat,MAT,3.00,TRUE\n"

    assert changes(text, [DescribedItem("7", "Mat", 200, 1)]) == [
        StagedItem("7", regular_price=300)
    ]
    assert changes(text, [DescribedItem("7", "Rug", 200, 1)])[0].item == "MAT"


@pytest.mark.parametrize("title", ["Nr kat.", "IdProd"])
def test_list_keeps_the_ids_from_before_its_id_title_was_known(title: str) -> None:
    """Release 0.6.0 ignored that column, and made ids from the names."""
    text = f"{title},Name,Price\nM-1,Mat,3.00\n"

    assert changes(text, [DescribedItem("mat", "Mat", 200, 1)]) == [
        StagedItem("mat", regular_price=300)
    ]
    assert changes(text, [DescribedItem("rug", "Rug", 200, 1)])[0].item == "M-1"


def test_platform_rules_do_not_apply_to_a_price_list() -> None:
    header = "sku,name,price,sale price,stock\n"
    assert items(f"{header}a,A &amp; B,5.00,4.00,\n") == [
        StagedItem("a", "A &amp; B", 500)
    ]
    (error,) = parse(f"{header}a,A,5.00,,1\na,B,6.00,,1\n").errors.first
    assert error.reason == "a is already used in row 2"


# --- Texts ---------------------------------------------------------------------------


def test_long_texts_are_shortened() -> None:
    picture = f'<img src="data:image/png;base64,{"A" * 200_000}">'
    rows = [
        ["Handle", "Title", "Body (HTML)", "Option1 Value", "Variant Price"],
        ["a", "n" * 300, f"{picture}{'d' * 6_000}", "o" * 150, "1.00"],
    ]

    (item,) = items(csv_text(rows))

    texts = (item.name, item.description, item.group, item.option)
    assert [len(text) for text in texts] == [255, 5_000, 100, 100]
    for plural in ("Names", "Descriptions", "Options"):
        assert f"{plural} were shortened" in notices(csv_text(rows))


@pytest.mark.parametrize(
    ("html", "text"),
    [
        ('<p>Fast.</p><iframe src="x">Old browser</iframe>', "Fast."),
        ("<center>Flat &amp; light&nbsp;&#8364;</center>", "Flat & light €"),
        ("<table><tr><td>2</td><td>people</td></tr></table>", "2 people"),
        ("<ul><li><p>One</p></li><li></li></ul>", "- One"),
        ('<a title="a > b">Link</a><!-- <p>no</p> --><o:p></o:p>', "Link"),
        ("<style>p > b {}</style><![if x]><![?]>Word<![endif]>", "Word"),
        ("&lt;p&gt;Twice&lt;/p&gt;", "Twice"),
        ("<p>Size <M> fits if a < b</p>", "Size <M> fits if a < b"),
        ("Sizes <S> and <L>\nin stock", "Sizes <S> and <L>\nin stock"),
        (f"&#{'9' * 5_000};", "\ufffd"),
        ("<b>R&D</b> at AT&T", "R&D at AT&T"),
    ],
    ids=range(11),
)
def test_html_becomes_text(html: str, text: str) -> None:
    assert plain_text(html) == text


PIECES = ["<", ">", "</", "<![", "<!--", "<?", "&#", "x", "p", "li", "script", " ", "="]


@given(st.lists(st.sampled_from([*PIECES, '"', ";", "1", "\n", "<p>", "</p>"])))
def test_any_html_becomes_valid_text(pieces: list[str]) -> None:
    assert plain_text("".join(pieces)).replace("\n", "").isprintable()
    assert plain_line("".join(pieces)).isprintable()


@pytest.mark.full
@pytest.mark.parametrize(
    "piece", ["<a ", "<!--", "</", "<![", '<a b="', "&#1", "<a b=c "]
)
def test_unfinished_markup_takes_linear_time(piece: str) -> None:
    """Quadratic time would exceed the timeout of the test."""
    assert plain_text("<p>Text</p>" + piece * (900_000 // len(piece))).startswith(
        "Text"
    )


def test_stock_words_and_currencies_in_a_price_list() -> None:
    text = "UGS,Nom,Prix,Stock\na,A,12 000 Fcfa,Unlimited\nb,B,900FCFA,Out of stock\n"

    found = by_row(parse(text, decimals=0, currency="XOF")).values()

    assert [(i.price, i.stock, i.track_stock) for i in found] == [
        (12_000, None, False),
        (900, 0, None),
    ]


@pytest.mark.parametrize("cell", ["-$5.00", "($5.00)", "$-5.00", "-EUR 5"])
def test_negative_amount_with_a_currency(cell: str) -> None:
    (error,) = parse(f"id,name,price\na,A,{cell}\n").errors.first
    assert error.reason == f'"{cell}" is negative'


# --- Warnings ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("start", "end", "price", "warning"),
    [
        ("", "", 500, "gives their sale no end: 1"),
        ("2030-06-01", "", 500, "gives their sale no end: 1"),
        ("", "2030-06-14", 900, ""),
        ("", "8/9/2030", 900, "the shorter period applies"),
        ("2030-07-02", "2030-06-30", 900, "are unclear"),
        ("", "7/1/2030", 900, "are unclear"),
        ("", "Midsummer", 900, "are unclear"),
    ],
)
def test_dates_of_a_sale(start: str, end: str, price: int, warning: str) -> None:
    text = f'{WOOCOMMERCE}1,simple,Jug,1,"{start}","{end}",5.00,9.00\n'

    assert items(text)[0].price == price
    warnings = notices(text, warning=True)
    assert warning in warnings if warning else warnings == NO_SLUGS.text


def test_ignored_columns_that_may_matter() -> None:
    text = (
        "id,name,price,Aktionspreis,Rabatt,Einkaufspreis,Im Shop sichtbar,Farbe\n"
        "a,A,5.00,,0,2.00,nein,rot\nb,B,5.00,4.00,0,2.00,ja,rot\n"
    )

    lines = list(format_report(report(text)))

    assert lines.pop().endswith("--columns sale_price=TITLE")
    assert lines[-1].startswith("WARNING: These columns were ignored")
    assert (
        ': "Aktionspreis" ("4.00" in row 3), "Im Shop sichtbar" ("nein" in row 2). '
        in lines[-1]
    )


def test_weights_without_a_unit() -> None:
    text = EXPORTS["BigCommerce"].text

    (notice,) = (each for each in report(text).notices if "weights" in each.options)

    assert (notice.warning, notice.options) == (True, {"weights": "lb"})
    assert items(text, ImportOptions(weights="oz"))[0].weight_grams == 14
    assert "no unit" not in str(report(text, ImportOptions(weights="kg")).notices)


def test_products_that_are_left_out_get_a_warning() -> None:
    text = (
        f"{WOOCOMMERCE}1,simple,Jug,1,,,,\n2,variable,Cap,1,,,,\n3,simple,Pin,1,,,,0\n"
    )

    assert notices(text, warning=True).splitlines() == [
        "Each of these rows was left out, because it has no price: Jug (row 2)",
        "Each of these rows was left out, because the file has none of its"
        " variants: Cap (row 3)",
        "The file's price of 0 would give goods away, so the import leaves out 1 item:"
        " 3",
    ]


# --- Skipping bad rows ---------------------------------------------------------------

BAD = "id,name,price\na,A,1.00\nb,B,cheap\nc,C,3.00\nc,C,4.00\nd,,5.00\n"


def test_bad_rows_are_listed_and_skipped() -> None:
    """The items of skipped rows stay in the shop, although the file replaces it."""
    shop = [DescribedItem("b", "Old", 1, 1), DescribedItem("z", "Gone", 1, 1)]
    refused, skipped = report(BAD, None, *shop), report(BAD, SKIP, *shop)

    assert [each.row for each in refused.errors] == [3, 5, 6]
    assert {"skip_bad_rows": "true"} in [each.options for each in refused.notices]
    assert (skipped.errors, [each.row for each in skipped.bad_rows]) == ((), [3, 5, 6])
    assert changes(BAD, shop, options=SKIP) == [
        StagedItem("a", "A", 100, 0),
        StagedItem("b"),
    ]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("id,name,price\na,A,1.00 USD\nb,B,x\n", "same amounts as prices in EUR"),
        ("id,name,price\na,A,cheap\n", "Nothing would be left"),
        ("id,name,price\na,A,1.00\nb,B,1,00\n", "ids cannot be read"),
        ('id,name,price\na,A,1.00\nb,"5" pipe",1.00\n', "ids cannot be read"),
    ],
)
def test_errors_that_cannot_be_skipped(text: str, reason: str) -> None:
    found = report(text, SKIP)
    assert (bool(found.errors), found.bad_rows) == (True, ())
    assert reason in found.notices[0].text


@pytest.mark.parametrize("parent", ["1,variable,Cap,perhaps,,", "1,variable,Cap,0,,,x"])
def test_variants_of_a_bad_row_are_skipped_too(parent: str) -> None:
    text = (
        f"ID,Type,Name,Published,Regular price,Parent\n{parent}\n"
        "2,variation,Cap - S,1,9,id:1\n3,simple,Pin,1,2,\n"
    )
    assert [item.item for item in by_row(parse(text, SKIP)).values()] == ["3"]


def test_row_in_another_currency_is_a_bad_row() -> None:
    text = "TITLE,PRICE,CURRENCY_CODE,QUANTITY\nA,1.00,EUR,1\nB,2.00,GBP,1\n"
    (remark,) = report(text, SKIP).bad_rows
    assert remark.reason == '"2.00" is in GBP, but the shop sells in EUR'


def test_malformed_row_keeps_its_place_in_the_file() -> None:
    """It is still a variant, and its SKU still counts as repeated."""
    text = (
        "Item,ID,Name,SKU,Price,Is Visible,Options\nProduct,1,Total,a,1.00,TRUE,\n"
        "Variant,2,,x,1,50,,Type=R|Name=Size|Value=S\n"
        "Variant,3,,x,2.00,,Type=R|Name=Size|Value=M\n"
    )
    assert [item.item for item in by_row(parse(text, SKIP)).values()] == ["total-m"]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (
            "ID,Type,Name,Published,In stock?,Regular price\n1,simple,A,1,soon,1\n",
            'expected in stock or out of stock, not "soon"',
        ),
        (
            "id,title,link,availability,price,sale_price\na,A,,in stock,9 EUR,8 USD\n",
            '"8 USD" is not in EUR',
        ),
        (f"id,name,price\na,A,1E{'9' * 30}\n", "is not a number"),
    ],
)
def test_cells_that_must_not_be_guessed(text: str, reason: str) -> None:
    assert reason in parse(text).errors.first[0].reason


# --- Recognition and options ---------------------------------------------------------


@pytest.mark.parametrize(
    "title",
    [
        "TaxCategory",
        "StockOnHand",
        "image_link",
        "attribute set",
        "default_code",
        "Type",
    ],
)
def test_one_title_does_not_make_a_price_list_an_export(title: str) -> None:
    parsed = parse(f"id,sku,name,title,price,{title}\n1,m,Mug,,859,Simple mug\n")
    assert (parsed.header.source, by_row(parsed)[2].price) == (None, 859)


def test_choosing_the_id_column_keeps_variants_linked() -> None:
    text = (
        "ID,Type,SKU,Name,Published,Regular price,Parent\n"
        "1,variable,m,Mug,0,,\n2,variation,c,Mug - Red,1,10.00,m\n"
    )
    (item,) = items(text, ImportOptions({"id": "ID"}))
    assert (item.item, item.hidden, item.group) == ("2", True, "Mug")


def test_variants_of_a_draft_are_hidden_in_a_file_without_names() -> None:
    text = (
        "Handle,Option1 Value,Variant SKU,Variant Price,Status\n"
        "t,S,s,5.00,draft\nt,M,m,6.00,\n"
    )
    assert [item.hidden for item in items(text)] == [True, True]


def test_known_titles_decide_an_ambiguous_separator() -> None:
    (mug,) = items("SKU,Name,Price,Sizes (S;M)\nm,Mug,4.50,S;M\n")

    assert (mug.name, mug.price) == ("Mug", 450)
