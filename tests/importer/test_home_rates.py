"""A file's tax rate selects the class that has this rate in the shop's own country."""

import pytest

from tests.importer.importing_shop import ImportingShop, texts

pytestmark = pytest.mark.standard

RATES = [
    ("FR", "standard", "20"),
    ("DE", "standard", "19"),
    ("DE", "reduced", "7"),
    ("DE", "books", "5"),
    ("DE", "food", "5"),
    ("DE", "solar", "0"),
]
EVERYWHERE = "in every country"


@pytest.fixture
def shop():
    shop = ImportingShop()
    rates = [dict(zip(("country", "class", "rate"), e, strict=True)) for e in RATES]
    shop.change_settings(country="DE", tax_rates=rates)
    return shop


def price_list(rate, title="MwSt"):
    return f"SKU;Name;Preis;{title}\nmug;Mug;23,80;{rate}\n"


def tax_of(shop):
    mug = shop.items["mug"]
    return mug.tax, mug.tax_class


@pytest.mark.parametrize(("rate", "name"), [("0,19", None), ("7 %", "reduced")])
def test_home_rate_selects_its_class(shop, rate, name):
    report = shop.import_text(price_list(rate))

    assert tax_of(shop) == (None, name)
    assert f"Mug (row 2) ({name or 'standard'})" in texts(report)
    assert shop.import_text(price_list(rate)).changed == 0


@pytest.mark.parametrize(
    ("rate", "title"), [("20", "MwSt"), ("5", "MwSt"), ("0", "MwSt"), ("19", "tax")]
)
def test_own_rate_is_a_warning(shop, rate, title):
    report = shop.import_text(price_list(rate, title))

    assert tax_of(shop) == (f"{rate}.00", None)
    assert any(each.warning and EVERYWHERE in each.text for each in report.notices)


def test_flat_rate_is_the_standard_rate():
    shop = ImportingShop()
    shop.change_settings(tax="19")
    shop.import_text(price_list("0,19"))
    assert tax_of(shop) == (None, None)


def test_shop_without_rates_is_told_of_own_rates():
    shop = ImportingShop()
    report = shop.import_text(price_list("0,19"))
    assert tax_of(shop) == ("19.00", None)
    assert EVERYWHERE in texts(report)


@pytest.mark.parametrize(
    ("before", "rate", "after", "is_warned"),
    [
        ("0.19%,", "19", (None, None), True),
        (",reduced", "19", (None, None), True),
        (",food", "5", (None, "food"), False),
        ("19,", "19", ("19.00", None), False),
    ],
)
def test_existing_item(shop, before, rate, after, is_warned):
    shop.import_text(f"id,name,price,tax,tax_class\nmug,Mug,23.80,{before}\n")

    report = shop.import_text(price_list(rate))

    assert tax_of(shop) == after
    assert any(each.warning for each in report.notices) == is_warned


def test_own_export_keeps_its_rates(shop):
    other = ImportingShop()
    other.import_text(price_list("19"))
    shop.import_text(other.export())
    assert tax_of(shop) == ("19.00", None)
