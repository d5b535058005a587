"""Folding, sort keys and category paths."""

import pytest

from cartnet.base.categories import category_path
from cartnet.shop.search import text


@pytest.mark.parametrize(
    ("written", "typed"),
    [
        ("Café", "cafe"),
        ("Cafe\u0301", "CAFÉ"),
        ("Straße", "strasse"),
        ("STRAẞE", "straße"),
        ("Smørrebrød Łódź Æble", "smorrebrod lodz aeble"),
        ("İSTANBUL", "istanbul"),
        ("ΟΔΟΣ", "οδός"),
        ("O\u2019Neil\u00b4s", "o'neil`s"),
        ("T\u2013Shirt", "t-shirt"),
        ("Garten\u00adstuhl", "gartenstuhl"),
        ("\uff21\uff22\uff11\uff12 ｶﾞ", "ab12 ガ"),
    ],
)
def test_spellings_fold_alike(written: str, typed: str) -> None:
    assert text.fold(written) == text.fold(typed)


def test_names_sort_naturally() -> None:
    names = ["7 up", "Äpfel", "apple", "Size 9", "size 010", "Size 10 b", "Zoo"]
    assert sorted(set(names), key=text.name_key) == names


def test_options_sort_by_amount_then_size_then_word() -> None:
    options = ["9", "10", "500 g", "0,75 kg", "1.5kg", "XS", "s", "M", "XL", "2XL"]
    options += ["Blue", "Blue / S", "Blue, L", "Blueberry", "Écru", "Red"]
    assert sorted(set(options), key=text.option_key) == options
    assert [text.is_size(each) for each in options] == [True] * 10 + [False] * 6


def test_categories_sort_below_their_parents() -> None:
    paths = ["Garden", "Garden > 9", "Garden > 10", "Garden 2", "Gardens"]
    assert sorted(set(paths), key=text.category_key) == paths


@pytest.mark.parametrize(
    ("category", "path"),
    [(" A  >  B > ", "A > B"), ("> A > > B", "A > B"), ("Age >3", "Age >3"), (">", "")],
)
def test_category_paths_have_no_empty_levels(category: str, path: str) -> None:
    assert category_path(category) == path


@pytest.mark.parametrize(
    "sizes",
    [
        "XX-Small; X-Small; Small; Medium; Large; X-Large; XX-Large; 3X-Large",
        "Extra extra small; Extra Small; Med.; Extra-Large; XXLarge; XXX Large",
        "4XS; 3XS; 2XS; XS; Sm; Md; Lg; 1XL; XXL; 3-XL; XXXXL; 6XL; 10XL",
        "XS-S; S; S/M; M\u2013L; L-XL",
        "Sehr klein; Klein; Mittel; Groß; Extra groß",
        "Très petit; Petite; Moyen; Grand; Très grand",
        "Pequeño; Mediana; Grande; Extragrande",
        "8 oz; 1 lb; 20oz; 2 lbs",
        "512 GB; 1 TB",
    ],
)
def test_sizes_sort_from_small_to_large(sizes: str) -> None:
    assert all(map(text.is_size, sizes.split("; ")))
    for template in ("{}", "Red / {}", "Red-{}", "Cap ({})", "Size:{}", "2 x {}"):
        options = [template.format(each) for each in sizes.split("; ")]
        assert sorted(options, key=text.option_key, reverse=True) == options[::-1]


def test_numbered_sizes_of_variants_sort_by_their_numbers() -> None:
    labels = ["2 XS", "4 S", "8 XL", "10 XXL"]
    assert sorted(labels, key=text.variant_key, reverse=True) == labels[::-1]


def test_words_that_start_like_sizes_are_none() -> None:
    assert not any(map(text.is_size, ["Smaller", "Extra", "X", "L'or", "Max-Large"]))
