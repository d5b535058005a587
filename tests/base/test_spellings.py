"""Probable spellings of one option or value."""

import pytest

from cartnet.base.spellings import (
    MERGED_SPELLINGS_MAX,
    find_name_spellings,
    find_spellings,
)

ALIKE = [
    ["Color", "Colour", "Colours"],
    ["Light grey", "Light Gray", "light-grey"],
    ["Size", "Sizes", "Size:"],
    ["Größe", "Groesse"],
    ["38", "38.0", "38,0", "38.00"],
    ["38.5", "38,5", "38 1/2", "38½"],
    ["2-3 years", "2-3yrs", "2 - 3 Years", "2-3Y", "2 to 3 years", "2/3 ans"],
    ["0-3 months", "0-3M", "0-3 mo.", "0-3-meses"],
    ["Navy-Blue", "Navy blue", "navy_blue"],
    ["XXL", "2XL", "XX-Large", "2X Large", "2X"],
    ["XS", "Extra small"],
    ["S/M", "S / M", "S-M", "Small/Medium"],
    ["One size", "Onesize"],
    ["Blue black", "Blueblack"],
    ["500 ml", "500ml"],
    ["Black & white", "Black and White"],
]
DIFFERENT = [
    *("23 years", "1.5", "15", "-1.5", "+1.5", "3 m", "3 years", "3", "SM", "S", "M"),
    *("10-12", "1012", "10 12", "10/12", "10.12", "0", "00", "1", "1,000", "10", "XL"),
    *("3XL", "381/2", "38 2/3", "A", "A+", "Blue", "Navy", "-", "_", "1/0", "5 1/0"),
]


@pytest.mark.parametrize("texts", ALIKE, ids=lambda texts: texts[0])
def test_spellings_form_a_group(texts):
    assert find_spellings(texts) == [texts]


def test_different_things_stay_apart():
    assert find_spellings([*DIFFERENT, *(each[0] for each in ALIKE)]) == []


def test_a_range_without_a_unit_joins_the_same_range_of_months():
    months = ["0-3M", "3-6M", "3-9M", "0-3", "3-6", "6-12"]
    assert find_spellings(months) == [["0-3M", "0-3"], ["3-6M", "3-6"]]


def test_a_range_that_may_be_months_or_years_joins_neither():
    assert find_spellings(["3-6M", "3-6", "3-6 years"]) == []


def test_texts_that_filters_already_merge_count_once():
    assert find_spellings(["Rosé", "rose", "ROSE "]) == []
    assert find_spellings(["Grey", "GREY", "Gray", "Grey"]) == [["Grey", "Gray"]]


@pytest.mark.parametrize(
    "names",
    [
        ["Size", "Größe", "Taille", "Talla", "Select Size", "Choose your size"],
        ["Color", "Primary color", "Main Colour", "Farbe", "Couleur", "Cor", "Цвет"],
        ["Material", "Select a material"],
    ],
    ids=lambda names: names[0],
)
def test_names_that_mean_the_same_form_a_group(names):
    others = ["Secondary color", "Shoe size", "Pointure", "Decor", "Main", "Select"]
    assert find_name_spellings([*others, *names]) == [names]


def test_no_name_with_a_colon_is_suggested():
    assert find_name_spellings(["Size", "Size:", "Size :", "A: grey", "A: gray"]) == []
    assert find_name_spellings(["Color:", "Colour"]) == [["Color", "Colour"]]


def test_a_group_is_never_larger_than_a_merge_may_be():
    names = [f"{a} {b}" for a in ("Main", "Your", "Select") for b in ALIKE[0]]
    names += ["Farbe", "Kleur", "Couleur"]
    assert find_name_spellings(names) == [names[:MERGED_SPELLINGS_MAX]]
