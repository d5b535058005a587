"""An import warns if it moves items into or out of a group with a sale or a code."""

from __future__ import annotations

import pytest

from tests.importer.importing_shop import ImportingShop, texts

HATS = "id,name,price,group\ns,Hat S,9.00,Hat\nm,Hat M,9.00,Hat\ncap,Cap,9.00,\n"
WARNING = "names the old or the new group"


@pytest.mark.parametrize(
    ("call", "offer"),
    [
        ("put_sale", {"sale": "Hats", "groups": ["Hat"]}),
        ("put_sale", {"sale": "Others", "excluded_groups": ["Hat"]}),
        ("put_discount", {"code": "HATS", "groups": ["Hat"]}),
    ],
)
def test_only_the_groups_that_an_offer_names_get_a_warning(call, offer):
    shop = ImportingShop()
    shop.import_text(HATS)
    shop.ask(call, shop.operator, percent="10", **offer)

    assert WARNING not in texts(shop.import_text("id,group\ncap,Cap\ns,Hat\n"))
    assert WARNING in texts(shop.import_text("id,group\ns,Small hat\n"))
    assert WARNING in texts(shop.import_text("id,group\ncap,Hat\n"))
