"""Merged spellings of options, and options that a search asks for by name."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.base.spellings import MERGED_SPELLINGS_MAX
from cartnet.shop.search import options
from cartnet.shop.search.calls import OPTION_FILTERS_MAX
from cartnet.shop.settings.field_types import OPTION_ALIASES_MAX
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    put(market, "cap", Color="Gray")
    put(market, "hat", Colour="Grey", Size="38")
    put(market, "tie", Colour="Grey", Size="38.0")
    put(market, "top", Colour="Red", Size="38")
    yield market
    market.stop()


def put(market, item, **named):
    fields = {"name": item, "price": 1, "stock": 1, "group": item, "options": named}
    market.ask("put_item", market.operator, item=item, **fields)


def alias(spelling, shown_as, option=None):
    named = {"option": option} if option else {}
    return {"spelling": spelling, "shown_as": shown_as, **named}


def ids(market, *filters):
    return [each["id"] for each in market.ask("find_items", options=filters)["items"]]


def listed(market, **args):
    found = market.ask("find_items", with_options=True, **args)["option_values"]
    return {each["name"]: each["values"] for each in found}


def test_merged_spellings_are_alternatives_until_the_merge_is_undone(market):
    before = listed(market)
    market.change_settings(
        option_aliases=[alias("gray", "Grey", "Color"), alias("color", "Colour")]
    )
    for each in ("Color:Gray", "Colour:Gray", "color:GREY"):
        assert ids(market, each) == ["cap", "hat", "tie"]
    assert ids(market, "Color:Gray", "Colour:Red", "Size:38") == ["hat", "top"]
    assert listed(market) == {"Colour": ["Grey", "Red"], "Size": ["38", "38.0"]}
    assert market.ask("get_item", item="cap")["options"] == {"Color": "Gray"}

    market.change_settings(option_aliases=[])
    assert (listed(market), ids(market, "Color:Gray")) == (before, ["cap"])


def test_chains_and_cycles_form_one_group_within_their_option(market):
    pairs = ("Red", "Grey"), ("Grey", "Ash"), ("Ash", "Red")
    market.change_settings(option_aliases=[alias(*each, "Colour") for each in pairs])
    assert listed(market)["Colour"] == ["Ash"]
    assert ids(market, "Colour:Red") == ["hat", "tie", "top"]
    assert ids(market, "Color:Ash") == []


def test_the_most_filters_work_with_the_most_merges(market):
    more = range(MERGED_SPELLINGS_MAX - 1)
    values = ["38", *(f"v{n}" for n in range(OPTION_FILTERS_MAX - 1))]
    aliases = [alias(f"Size {n}", "Size") for n in more]
    aliases += [alias(f"{v}-{n}", v, "Size") for v in values for n in more]
    market.change_settings(option_aliases=aliases[:OPTION_ALIASES_MAX])
    assert ids(market, *(f"Size 1:{v}-1" for v in values)) == ["hat", "top"]


def test_a_refusal_names_the_merge(market):
    many = [alias(f"a{n}", "b") for n in range(MERGED_SPELLINGS_MAX)]
    for field, aliases in [
        ("0.shown_as", [alias("Rosé", "rose", "Colour")]),
        ("0.spelling", [alias("Size:M", "M")]),
        ("0.spelling", [alias(" ", "M")]),
        ("1.spelling", [alias("a", "b"), alias("A", "c")]),
        (f"{len(many) - 1}.shown_as", many),
    ]:
        with pytest.raises(ApiError) as raised:
            market.change_settings(option_aliases=aliases)
        assert raised.value.details["field"] == f"option_aliases.{field}"


def test_suggestions_follow_the_settings_and_need_a_right(market):
    def suggested():
        return market.ask("suggest_option_aliases", market.operator)["aliases"]

    size = alias("38.0", "38", "Size")
    assert suggested() == [alias("Color", "Colour"), size]
    market.change_settings(filter_options=["Color"])
    assert suggested() == [alias("Colour", "Color"), size]
    market.change_settings(option_aliases=suggested())
    assert suggested() == [alias("Gray", "Grey", "Color")]
    with pytest.raises(ApiError) as raised:
        market.ask("suggest_option_aliases", market.log_in("s1", "ann"))
    assert raised.value.code == "forbidden"


@pytest.mark.parametrize("limit", ["OPTION_NAMES_MAX", "OPTION_VARIANTS_MAX"])
def test_a_named_option_is_listed_however_rare(market, monkeypatch, limit):
    monkeypatch.setattr(options, limit, 1)
    put(market, "wig", Fibre="Silk")
    market.change_settings(filter_options=["Fibre"])
    assert "Fibre" not in listed(market)
    assert listed(market, option_names=["fibre"]) == {"Fibre": ["Silk"]}
    market.change_settings(option_aliases=[alias("Fibre", "Yarn")])
    assert listed(market, option_names=["Yarn"]) == {"Yarn": ["Silk"]}
