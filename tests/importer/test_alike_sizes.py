"""The advice to merge two options that have mostly the same sizes."""

import pytest

from cartnet.importer.plan.option_spellings import OptionSpellings

RINGS = ["Size 5", "Size 6", "Size 7", "Size 8"]


def advice(items, *, is_new=True):
    spellings = OptionSpellings()
    for options in items:
        spellings.add(options, is_new=is_new)
    return [each.text for each in spellings.notices() if "same sizes" in each.text]


def items_with(options):
    return [{name: value} for name, values in options.items() for value in values]


@pytest.mark.parametrize(
    "options",
    [
        {"Ring size": RINGS, "Size": ["size-5", "size-6", "size-7"]},
        {
            "Meses": ["0-3M", "0-3", "3-6M", "3-9M", "6-12M"],
            "Talla": ["0-3 meses", "3-6 meses", "6-12-meses", "18-24 meses"],
        },
    ],
)
def test_options_with_mostly_the_same_sizes_are_named(options):
    first, second = options
    [text] = advice(items_with(options))
    assert f'in Settings, under Filters: "{first}" and "{second}"' in text


@pytest.mark.parametrize(
    "options",
    [
        {"Lid": ["Red", "Blue", "Green"], "Strap": ["Red", "Blue", "Green"]},
        {"Ring size": RINGS, "Shoe size": ["6", "7", "8", "9", "10", "11"]},
        {"Size": RINGS, "Talla": RINGS},
    ],
    ids=["no sizes", "few in common", "already named as spellings"],
)
def test_other_options_are_not_named(options):
    assert advice(items_with(options)) == []


def test_two_options_of_one_item_are_not_named():
    assert advice({"Waist": size, "Length": size} for size in ("30", "32", "34")) == []


def test_options_that_the_import_does_not_set_are_not_named():
    assert advice(items_with({"Ring size": RINGS, "Size": RINGS}), is_new=False) == []
