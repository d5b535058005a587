"""An import warns if it moves items into or out of a group with a sale or a code."""

import pytest

from cartnet.base.errors import ApiError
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


def shop_with_a_sale():
    shop = ImportingShop()
    shop.import_text(f"{HATS}fez,Fez,9.00,Fez\n")
    shop.ask("put_sale", shop.operator, sale="Hats", percent="10", groups=["Hat"])
    return shop


@pytest.mark.parametrize(
    ("rows", "replace", "follows"),
    [
        ("s,Top\nm,Top", False, True),
        ("s,Top", True, True),
        ("s,Top", False, False),
        ("s,Top\nm,Hat", True, False),
        ("s,Top\nm,Other", False, False),
        ("s,Fez\nm,Fez", False, False),
        ("s,Top\nm,Top\ncap,Top", False, False),
    ],
)
def test_a_sale_follows_only_a_whole_product(rows, replace, follows):
    shop = shop_with_a_sale()

    report = shop.import_text(f"id,group\n{rows}\n", replace=replace)

    assert shop.ask("get_item", item="s")["price"] == (810 if follows else 900)
    assert WARNING in texts(report)


def test_only_a_missing_permission_for_codes_is_passed_over(monkeypatch):
    shop = shop_with_a_sale()
    ask, code = shop.ask, "unavailable"

    def refuse_codes(call, *args, **named):
        if call == "list_discounts":
            raise ApiError(code, "The codes cannot be read.")
        return ask(call, *args, **named)

    monkeypatch.setattr(shop, "ask", refuse_codes)
    with pytest.raises(ApiError, match="codes cannot be read"):
        shop.import_text("id,group\ns,Top\n")

    code = "forbidden"
    assert WARNING in texts(shop.import_text("id,group\ns,Top\n"))
