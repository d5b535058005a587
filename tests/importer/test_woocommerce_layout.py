"""A complete WooCommerce export is still read correctly after a column is deleted."""

import pytest

from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.columns.woocommerce import translate_titles

HEADER = (
    "ID,Type,SKU,GTIN,Name,Published,Is featured?,Visibility in catalog,"
    "Short description,Description,Date sale price starts,Date sale price ends,"
    "Tax status,Tax class,In stock?,Stock,Low stock amount,Backorders allowed?,"
    "Sold individually?,Weight (kg),Length (cm),Width (cm),Height (cm),"
    "Allow customer reviews?,Purchase note,Sale price,Regular price,Categories,Tags,"
    "Shipping class,Images,Download limit,Download expiry days,Parent,Grouped products,"
    "Upsells,Cross-sells,External URL,Button text,Position,Attribute 1 name,"
    "Attribute 1 value(s),Attribute 1 visible,Attribute 1 global"
)
TITLES = HEADER.split(",")


@pytest.mark.parametrize("deleted", TITLES)
def test_deleting_a_column_shifts_no_other(deleted):
    titles = [each for each in TITLES if each != deleted]
    english = translate_titles(titles, ["1", "simple", "taxable"])

    for title, meaning in zip(titles, english, strict=True):
        assert normalise_title(title).startswith(normalise_title(meaning))
