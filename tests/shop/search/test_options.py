"""Filters by option through a balancer. The model tests cover random catalogues."""

from itertools import product
from unittest.mock import Mock

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.search import finder, group_details, options
from cartnet.shop.search.results import OptionValues
from cartnet.shop.search.schema import too_much_work
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def put(market, item, price=2_000, stock=5, **fields):
    group, colour, size = item.split("-")
    fields |= {"item": item, "name": group, "group": group}
    fields["options"] = {"Colour": colour, "Size": size}
    market.ask("put_item", market.operator, price=price, stock=stock, **fields)


def find(market, *filters, **args):
    return market.ask("find_items", options=filters, in_stock=True, **args)


def test_one_variant_in_stock_must_have_every_option(market):
    put(market, "Shirt-Red-M")
    put(market, "Shirt-Blue-S")
    put(market, "Shirt-Blue-M", stock=0)
    put(market, "Shirt-Green-L", stock=0)

    page = find(market, "Colour:Blue", "Size:M", with_options=True)

    assert page["items"] == []
    assert page["option_values"] == [
        {"name": "Colour", "values": ["Blue", "Red"]},
        {"name": "Size", "values": ["S", "M"]},
    ]


def test_the_price_of_a_result_is_the_one_that_is_charged(market):
    session = market.log_in("s1", "ann")
    put(market, "Shirt-Blue-S", 2_000, category="Men")
    put(market, "Shirt-Blue-XL", 2_500, category="Men")
    put(market, "Coat-Blue-XL", 2_200)

    def check(*expected):
        cards = find(market, "Size:XL", sort="price")["items"]
        assert tuple((card["group"], card["price"]) for card in cards) == expected
        for card in cards:
            market.ask("add_to_cart", session, item=card["id"], quantity=1)
            assert market.ask("quote", session)["total"] == card["price"]
            assert market.ask("checkout", session)["total"] == card["price"]

    check(("Coat", 2_200), ("Shirt", 2_500))
    market.ask("put_sale", market.operator, sale="a", percent="15", categories=["Men"])
    market.run(2)
    check(("Shirt", 2_125), ("Coat", 2_200))


def test_dear_matches_do_not_move_a_product_up_the_falling_order(market, monkeypatch):
    monkeypatch.setattr(finder, "RESULTS_COUNTED_MAX", 1)
    for group, (size, price) in product(["Cap", "Hat"], enumerate([1, 900, 901])):
        put(market, f"{group}-Blue-{size}", price)
    put(market, "Coat-Blue-M", 500)

    [card] = find(market, "Colour:Blue", sort="-price", limit=1)["items"]

    assert card["id"] == "Coat-Blue-M"


def test_a_variant_borrows_the_picture_of_its_own_colour(market):
    put(market, "Shirt-Blue-M", picture="blue.png")
    put(market, "Shirt-Red-S", picture="red.png", stock=0)
    put(market, "Shirt-Red-M")

    [card] = find(market, "Colour:Red", "Size:M")["items"]

    assert (card["picture"], card["variant_ids"]) == ("red.png", ["Shirt-Red-M"])


def test_a_product_lists_its_options_up_to_a_limit(market, monkeypatch):
    monkeypatch.setattr(group_details, "_ORDERED_VARIANTS_MAX", 3)
    for item in ("Shirt-Red-M", "Shirt-Red-S", "Shirt-Blue-S"):
        put(market, item)
    for size in "1234":
        put(market, f"Sock-Red-{size}")

    shirt, sock = find(market, "Colour:Red", with_variant_options=True)["items"]

    assert shirt["variant_options"] == {"Colour": ["Blue", "Red"], "Size": ["S", "M"]}
    assert "variant_options" not in sock
    assert "variant_options" not in find(market)["items"][0]


FILTER_VALUES = ["colour: Blue", "Colour:RED", "Fit:1:2"]


@pytest.mark.parametrize(
    "filters", [["Colour:Blue", "Size:M"], ["Colour:Red", "Fit:1:2"]]
)
def test_an_item_is_found_by_each_of_its_filter_values(market, filters):
    put(market, "Shirt-Red-M", filter_values=FILTER_VALUES)
    put(market, "Coat-Red-M")

    assert [card["id"] for card in find(market, *filters)["items"]] == ["Shirt-Red-M"]


def test_filter_values_are_listed_with_the_options(market):
    put(market, "Shirt-Red-M", filter_values=FILTER_VALUES)
    put(market, "Coat-Red-M")

    assert find(market, with_options=True)["option_values"] == [
        {"name": "Colour", "values": ["Blue", "Red"]},
        {"name": "Fit", "values": ["1:2"]},
        {"name": "Size", "values": ["M"]},
    ]


def test_filter_values_are_no_choice_among_variants(market):
    for item in ("S", "M"):
        fields = {"name": "Cap", "price": 1, "stock": 1, "group": "Cap", "option": item}
        market.ask(
            "put_item", market.operator, item=item, filter_values=["a:b"], **fields
        )

    [card] = find(market, "a:b", with_variant_options=True)["items"]

    assert "variant_options" not in card


def test_a_colon_after_an_options_name_is_ignored(market):
    put(market, "Shirt-Red-M")
    market.ask("change_item", market.operator, item="A", options={"Size :": "S"})

    page = find(market, "Size:S", with_options=True)

    assert [card["id"] for card in page["items"]] == ["A"]
    assert {"name": "Size", "values": ["S", "M"]} in page["option_values"]


def test_listed_values_are_in_the_order_of_the_storefront(market):
    for size in ("2 years", "6 months"):
        put(market, f"Shirt-Red-{size}")

    _, sizes = find(market, with_options=True)["option_values"]

    assert sizes["values"] == ["6 months", "2 years"]


def test_a_size_with_a_space_is_listed_after_the_smaller_ones(market):
    for size in ("3 XL", "2 XL", "S", "XL"):
        put(market, f"Shirt-Red-{size}", option=f"Red / {size}")

    variants = find(market, group="Shirt")["items"]

    assert [each["options"]["Size"] for each in variants] == ["S", "XL", "2 XL", "3 XL"]


def test_a_name_in_another_language_is_suggested_for_merging(market):
    put(market, "Shirt-Red-M")
    put(market, "Shirt-Red-S")
    market.ask("change_item", market.operator, item="A", filter_values=["Farbe:Rot"])

    [alias] = market.ask("suggest_option_aliases", market.operator)["aliases"]

    assert (alias["spelling"], alias["shown_as"]) == ("Farbe", "Colour")


def test_unusual_filters(market):
    expanding = "\N{SQUARE KIROMEETORU}" * 40
    put(market, f"Shirt-{expanding}-M")
    assert find(market, f"Colour:{expanding}")["total"] == 1
    for text in ("Size: ", " :M", 'Size:"', "Size:%", "Colour:M"):
        assert find(market, text)["total"] == 0
    for filters in (["M"], [":M"], ["Size:"], ["Size:M\nColour:Red"], ["Size:M"] * 21):
        with pytest.raises(ApiError, match="options") as caught:
            find(market, *filters)
        assert caught.value.code == "bad_request"


def test_values_are_collected_again_only_if_they_may_have_changed(market, monkeypatch):
    collect = Mock(wraps=finder.find_options)
    monkeypatch.setattr(finder, "find_options", collect)
    session = market.log_in("s1", "ann")
    put(market, "Shirt-Blue-S", category="Men")
    put(market, "Shirt-Blue-M", stock=2)

    def sizes(*filters, **args):
        page = find(market, *filters, with_options=True, **args)
        return page["option_values"][1]["values"]

    def buy():
        market.ask("add_to_cart", session, item="Shirt-Blue-M", quantity=1)
        market.ask("checkout", session)

    for _ in range(10):  # Each replica has its own cache.
        assert sizes() == ["S", "M"]
    collect.reset_mock()
    buy()
    assert sizes("Size:S", sort="price") == ["S", "M"]
    collect.assert_not_called()
    assert sizes(category="Men") == ["S"]
    buy()
    assert sizes() == ["S"]


@pytest.mark.parametrize("sort", ["price", "-price"])
def test_products_of_one_price_are_paged_in_order(market, monkeypatch, sort):
    for number in range(20):
        size, price = "M" if number % 3 else "S", 2_000 + (number % 7 == 0)
        put(market, f"Shirt{number}-Blue-{size}", price)
    expected = find(market, "Size:M", sort=sort)["items"]
    monkeypatch.setattr(finder, "RESULTS_COUNTED_MAX", 1)
    monkeypatch.setattr(finder, "_TESTED_FIRST", 3)

    pages = [find(market, "Size:M", sort=sort, limit=2)]
    while after := pages[-1]["next"]:
        pages.append(find(market, "Size:M", sort=sort, limit=2, after=after))

    assert [card for page in pages for card in page["items"]] == expected


def test_a_page_is_served_if_its_values_take_too_long(market, monkeypatch):
    def give_up(sql, args, having):
        raise too_much_work()

    monkeypatch.setattr(finder, "find_options", give_up)
    page = find(market, with_options=True)
    assert page["items"]
    assert page["option_values_capped"]


@pytest.mark.parametrize(
    ("limit", "expected"),
    [
        ("OPTION_VARIANTS_MAX", {"Fit": ("Slim",), "Größe": ("S", "M")}),
        ("OPTION_NAMES_MAX", {"Größe": ("S", "M")}),
        ("OPTION_VALUES_MAX", {"Fit": ("Slim",), "Größe": ("M",)}),
    ],
)
def test_the_commonest_values_and_spellings_are_kept(monkeypatch, limit, expected):
    counts = {'{"GROSSE":"m"}': 2, '{"Größe":"M"}': 3, '{"Größe":"S","Fit":"Slim"}': 4}
    assert not options.merge_labels(counts).is_capped
    monkeypatch.setattr(options, limit, 1)
    values = tuple(OptionValues(*each) for each in expected.items())
    assert options.merge_labels(counts) == (values, True)
