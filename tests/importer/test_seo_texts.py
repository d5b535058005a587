"""Titles and descriptions for search engines, from other platforms' exports."""

import random
from contextlib import suppress

import pytest

from cartnet.importer.products.values.seo_templates import (
    UnknownPlaceholder,
    resolve_template,
)
from tests.importer.files import csv_text, items
from tests.importer.importing_shop import ImportingShop, texts

YOAST = ("Meta: _yoast_wpseo_title", "Meta: _yoast_wpseo_metadesc")
RANK_MATH = ("Méta : rank_math_title", "Méta : rank_math_description")

SHOPIFY = """\
Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,SEO Title,\
SEO Description
hat,Hat,Size,S,S,9.00,Hats &amp; caps,"Warm,
and %soft%."
hat,,,M,M,9.00,,
cap,Cap,Size,S,C,9.00,Cap,
"""


def woocommerce(*cells: str, titles: tuple[str, ...] = YOAST) -> str:
    """Return an export of a product whose variant has a description of its own."""
    header = "ID,Type,SKU,Name,Published,Regular price,Parent,Categories,Description"
    product = ["1", "variable", "mug", "Mug", "1", "", "", "Home > Cups, Gifts"]
    variant = ["2", "variation", "S", "Mug - S", "1", "9.00", "mug", "", "Small."]
    return csv_text(
        [
            [*header.split(","), "Short description", *titles],
            [*product, "Long.", r"<p>Of clay.</p>\n<p>5% off.</p>", *cells],
            variant,
        ]
    )


def seo_texts(text: str) -> list[tuple[str | None, str | None]]:
    return [(each.seo_title, each.seo_description) for each in items(text)]


def test_shopifys_first_row_gives_all_variants_its_texts() -> None:
    assert seo_texts(SHOPIFY)[:2] == [("Hats & caps", "Warm, and %soft%.")] * 2


def test_a_title_that_repeats_the_heading_is_not_stored() -> None:
    assert seo_texts(SHOPIFY)[2] == (None, None)


@pytest.mark.parametrize("titles", [YOAST, RANK_MATH])
def test_a_variation_takes_its_parents_texts(titles: tuple[str, str]) -> None:
    text = woocommerce("Clay mugs", "Handmade.", titles=titles)

    assert seo_texts(text) == [("Clay mugs", "Handmade.")]


def test_the_first_filled_cell_of_both_plugins_is_read() -> None:
    text = woocommerce("Rank", "Math", "Yoast", "", titles=RANK_MATH + YOAST)

    assert seo_texts(text) == [("Yoast", "Math")]


@pytest.mark.parametrize(
    ("template", "expected"),
    [
        ("%%title%% %%page%% %%sep%% %%sitename%%", None),
        ("%title% %sep% %sitename%", None),
        ("Buy %%title%% %%page%% %%sep%% %%sitename%%", "Buy Mug"),
        ("%%title%% %%sep%% %%sitename%% Fine clay", "Mug - Fine clay"),
        ("%%sitename%% %%sep%% Clay %%title%%", "Clay Mug"),
        ("%%sitename%%: Clay %%title%%", "Clay Mug"),
        ("Clay %title% | %page% | %sitename% | Sale", "Clay Mug | Sale"),
        ("Clay mug|%%sitename%%", "Clay mug"),
        ("%title%%sep%%category%%sep%%sitename%", "Mug - Cups"),
        ("%%title%%%%sep%%%%primary_category%%", "Mug - Cups"),
        ("%%title%% in %%ct_product_cat%%single%%", "Mug in Cups"),
        ("%title%: %excerpt%", "Mug: Of clay. 5% off."),
        ("%%wc_shortdesc%%", "Of clay. 5% off."),
        ("%%title%%, 100%%%sep%%clay", "Mug, 100% - clay"),
        ("100% wool, 5% off - today", "100% wool, 5% off - today"),
        ("80%cotton-20%wool", "80%cotton-20%wool"),
        ("80%wool(fine) for %title% (S)", "80%wool(fine) for Mug (S)"),
    ],
)
def test_placeholders(template: str, expected: str | None) -> None:
    assert seo_texts(woocommerce(template, "")) == [(expected, None)]


def test_an_excerpt_falls_back_to_the_start_of_the_description() -> None:
    text = woocommerce("", "%excerpt%").replace("Short description", "Notes")

    ((_, excerpt),) = seo_texts(text.replace("Long.", "Longer " * 40))

    assert excerpt == f"{'Longer ' * 21}Longer…"


@pytest.mark.parametrize(
    ("template", "named"),
    [
        ("%%title%% for %%wc_price%%", 'the placeholder "wc_price"'),
        ("Buy it at %sitename% today", 'the placeholder "sitename"'),
        ("%%title%% %%cf_colour%%", "a placeholder"),
        ("%title% %categories(limit=3&separator= | )%", "a placeholder"),
        ("%title% %randomword(10% off|sale)%", "a placeholder"),
        ("%customfield(a(b))%", "a placeholder"),
        ("%title% %randomword(Mug (S)|Cup (a (b)))%", "a placeholder"),
        ("%title% %randomword(:-)|wow)%", "a placeholder"),
    ],
)
def test_another_placeholder_is_reported(template: str, named: str) -> None:
    shop = ImportingShop()

    report = shop.import_text(woocommerce(template, "Handmade."))

    assert f"SEO titles were left out, because they have {named}" in texts(report)
    mug = shop.items["S"]
    assert (mug.seo_title, mug.seo_description) == (None, "Handmade.")


def test_overlong_texts_are_shortened_with_a_note() -> None:
    shop = ImportingShop()

    report = shop.import_text(woocommerce("word " * 99, "a\x07\tb " * 9_999))

    assert shop.items["S"].seo_title == f"{'word ' * 39}word…"
    assert "SEO descriptions were shortened to 500 characters" in texts(report)


@pytest.mark.parametrize("name", ["%%{}%%", "%{}%"])
def test_random_templates_keep_their_words_in_order(name: str) -> None:
    values = {"title": "Mug", "page": "", "excerpt": "%sep%"}
    words = {name.format(key): value for key, value in values.items()}
    words |= {"Tea": "Tea", "100%": "100%"}
    separators = [name.format("sep"), "|", "–"]
    choices = [*words, *separators, name.format("sitename")]
    rng = random.Random(1)
    for _ in range(2_000):
        tokens = [name.format("page"), *rng.choices(choices, k=rng.randrange(8))]
        try:
            found = resolve_template(" ".join(tokens), values.get).split()
        except UnknownPlaceholder as error:
            assert error.name == "sitename", tokens  # noqa: PT017
            continue
        kept = [each for each in found if each not in "-|–"]
        assert kept == [words[each] for each in tokens if words.get(each)], tokens
        assert found[:1] + found[-1:] == kept[:1] + kept[-1:], tokens


def test_random_characters_leave_one_clean_line() -> None:
    pieces = [*"%%%% ()|-:aé1", "%%", "title", "sep", "sitename", "single", "%sep%"]
    rng = random.Random(1)
    for _ in range(5_000):
        template = " ".join("".join(rng.choices(pieces, k=rng.randrange(16))).split())
        with suppress(UnknownPlaceholder):
            text = resolve_template(template, {"title": "Mug"}.get)
            assert text.isprintable(), template
            assert text == " ".join(text.split()), template
