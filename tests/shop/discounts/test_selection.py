"""Codes that apply only to some items, or pay only for some shipping methods."""

import msgspec
import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import INTEGER_MAX
from cartnet.shop.discounts import rules
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.discounts.results import ListedDiscount
from tests.shop.log_fixture import inventory
from tests.shop.market import Market
from tests.shop.refusals import error_of

pytestmark = pytest.mark.standard

ITEMS = {
    "shirt": {"price": 2000, "category": "Men  >  Tops", "group": "shirts"},
    "cap": {"price": 1000, "category": "Mental", "extra_categories": ["Women > Hats"]},
    "sock": {"price": 500, "category": "Men", "compare_at_price": 700},
}


@pytest.fixture
def market():
    market = Market()
    market.session = market.log_in("s1", "ada")
    for item, fields in ITEMS.items():
        market.ask("put_item", market.operator, item=item, name=item, stock=9, **fields)
        market.ask("add_to_cart", market.session, item=item, quantity=1)
    yield market
    market.stop()


def put(market, **terms):
    return market.ask("put_discount", market.operator, code="X", **terms)


def quoted_shares(market):
    quoted = market.ask("quote", market.session, discount_code="X")
    return [line["discount"] for line in quoted["lines"]]


@pytest.mark.parametrize(
    ("terms", "shares"),
    [
        ({"percent": "10", "categories": ["Men"]}, [200, 0, 50]),
        ({"percent": "10", "categories": [" Men > Tops", "Women"]}, [200, 100, 0]),
        ({"percent": "10", "groups": ["shirts"], "items": ["sock"]}, [200, 0, 50]),
        ({"percent": "10", "exclude_reduced": True}, [200, 100, 0]),
        ({"amount": 900, "items": ["sock"], "minimum": 3500}, [0, 0, 500]),
        ({"amount": 1, "items": ["cap", "sock"]}, [0, 1, 0]),
    ],
)
def test_only_selected_lines_are_discounted(market, terms, shares):
    put(market, **terms)

    assert quoted_shares(market) == shares
    order = market.ask("checkout", market.session, discount_code="X")
    assert order["total"] == 3500 - sum(shares)


def test_item_in_a_sale_counts_as_reduced(market):
    put(market, percent="10", exclude_reduced=True)
    market.ask("put_sale", market.operator, sale="caps", percent="50", items=["cap"])

    assert quoted_shares(market) == [200, 0, 0]
    order = market.ask("checkout", market.session, discount_code="X")
    assert [line["price"] for line in order["lines"]] == [2000, 500, 500]
    assert order["total"] == 2800


@pytest.mark.parametrize("call", ["quote", "checkout"])
def test_cart_without_a_selected_line_is_declined(market, call):
    put(market, free_shipping=True, items=["sock"], exclude_reduced=True)

    error = error_of(market, call, market.session, discount_code="X")

    assert error.code == "conflict"
    details = {"field": "discount_code", "reason": "code_not_applicable"}
    assert error.details == details | (
        {"reduced_items": ["sock"]} if call == "quote" else {}
    )


def offer_methods(market, *ids):
    version = market.ask("get_settings", market.operator)["version"]
    methods = [
        {"id": id_, "name": id_, "price": 900, "countries": ["US"]} for id_ in ids
    ]
    market.ask(
        "change_settings",
        market.operator,
        expected_version=version,
        shipping_methods=methods,
    )


@pytest.mark.parametrize("offered", [[], ["post"]])
def test_code_cannot_name_an_unknown_method(market, offered):
    if offered:
        offer_methods(market, *offered)

    with pytest.raises(ApiError, match='"psot"') as raised:
        put(market, free_shipping=True, shipping_methods=[*offered, "psot"])

    assert raised.value.details == {"field": "shipping_methods"}


def test_method_cannot_be_removed_while_a_code_names_it(market):
    offer_methods(market, "overnight", "post")
    put(market, free_shipping=True, shipping_methods=["post"])

    with pytest.raises(ApiError, match="discount code X"):
        offer_methods(market, "overnight")
    offer_methods(market, "post")
    assert "shipping_methods" not in put(market, amount=1)
    offer_methods(market)


def test_free_shipping_covers_only_the_chosen_methods(market):
    offer_methods(market, "overnight", "post")
    put(market, free_shipping=True, shipping_methods=["post"])
    args = {"discount_code": "X", "address": {"country": "US"}}

    quoted = market.ask("quote", market.session, **args)

    assert [each["price"] for each in quoted["shipping_options"]] == [900, 0]
    assert quoted["shipping_method"] == "post"


def uses(market):
    return market.ask("list_discounts", market.operator)["discounts"][0]["used"]


def test_code_is_used_only_with_a_method_that_it_covers(market):
    def order(method):
        address = {"name": "Ada", "line1": "1 Elm St", "city": "Akron", "region": "OH"}
        address |= {"postcode": "44301", "country": "US"}
        args = {"discount_code": "X", "address": address, "shipping_method": method}
        return market.order(market.session, **args)

    def cancel(order):
        market.ask("cancel_order", market.operator, order=order["id"])
        market.run(5)

    offer_methods(market, "overnight", "post")
    put(market, free_shipping=True, shipping_methods=["post"], uses=1)

    paid = order("overnight")
    assert (paid["shipping"], paid.get("discount_code"), uses(market)) == (900, None, 0)
    free = order("post")
    assert (free["shipping"], free["discount_code"], uses(market)) == (0, "X", 1)
    cancel(paid)
    assert (market.stock("cap"), uses(market)) == (9, 1)
    cancel(free)
    assert uses(market) == 0


@pytest.mark.parametrize(("version", "used"), [(versions.V9, 1), (versions.V10, 0)])
def test_free_shipping_is_not_used_by_an_order_without_shipping(version, used):
    market = Market(version=version)
    offer_methods(market, "post")
    market.ask("change_item", market.operator, item="A", requires_shipping=False)
    put(market, free_shipping=True)

    market.order(market.log_in("s1", "ada"), discount_code="X")

    assert uses(market) == used
    market.stop()


def test_rules_are_kept_if_omitted_and_absent_if_cleared(market):
    offer_methods(market, "post")
    plain = put(market, free_shipping=True)
    given = {"items": ["cap"], "exclude_reduced": True, "shipping_methods": ["post"]}
    assert not plain.keys() & given.keys()
    put(market, free_shipping=True, **given)

    assert put(market, free_shipping=True) == plain | given
    cleared = {"items": [], "exclude_reduced": False, "shipping_methods": []}
    assert put(market, free_shipping=True, **cleared) == plain


def test_removed_code_does_not_pass_on_its_rules(market):
    put(market, amount=1, items=["cap"])
    market.ask("checkout", market.session, discount_code="X")
    market.ask("remove_discount", market.operator, code="X")

    assert "items" not in put(market, amount=1)


@pytest.mark.parametrize(
    ("terms", "code"),
    [
        ({"categories": [" > "]}, "bad_request"),
        ({"groups": [""]}, "bad_request"),
        ({"shipping_methods": ["post"]}, "bad_request"),
        ({"groups": [str(number) for number in range(200)]}, "too_large"),
    ],
)
def test_invalid_rules_are_refused(market, terms, code):
    put(market, amount=1, items=["cap"])

    error = error_of(
        market, "put_discount", market.operator, code="X", amount=1, **terms
    )

    assert error.code == code


def test_list_of_codes_always_fits_in_a_response():
    log, items = inventory(), tuple(f"{number:€>60}" for number in range(200))
    results = [
        log.do(PutDiscount(None, None, code, amount=1, items=items))
        for code in "ABCDEFA"
    ]

    assert [each == rules.RULES_TOO_LARGE for each in results[4:]] == [
        False,
        True,
        False,
    ]
    largest = ListedDiscount(
        "🎁" * 40, None, INTEGER_MAX, False, *[INTEGER_MAX] * 5, shipping_methods=("",)
    )
    largest = msgspec.structs.replace(largest, version=2**48)
    size = rules.DISCOUNTS_MAX * (len(msgspec.json.encode(largest)) + 1)
    assert size + rules.DISCOUNT_RULES_BYTES_MAX < 2**20


def test_quote_names_the_items_that_a_code_skips_for_their_reduction(market):
    def quoted():
        return market.ask("quote", market.session, discount_code="X")

    market.ask("put_sale", market.operator, sale="s", percent="5", items=["cap"])
    put(market, percent="10")
    assert "reduced_items" not in quoted()
    put(market, percent="10", exclude_reduced=True)
    assert quoted()["reduced_items"] == ["cap", "sock"]
    put(market, percent="10", categories=["Men"])
    assert quoted()["reduced_items"] == ["sock"]
    put(market, free_shipping=True)
    assert "reduced_items" not in quoted()
    for category, skipped in (("Women", ["cap"]), ("Garden", None)):
        put(market, percent="10", categories=[category])
        with pytest.raises(ApiError) as refused:
            quoted()
        assert refused.value.details["reason"] == "code_not_applicable"
        assert refused.value.details.get("reduced_items") == skipped
