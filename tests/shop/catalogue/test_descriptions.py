"""An item's formatted description, and the plain text that goes with it."""

import pytest

from cartnet.shop.api.field_types import Description, is_valid
from cartnet.shop.catalogue import gtin
from cartnet.shop.pages.markdown import plain_text
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def change_directly(market, batch, change):
    market.ask("change_item", market.operator, **change)


def import_at_once(market, batch, change):
    market.ask("stage_items", market.operator, batch=batch, part=0, items=[change])
    market.ask("import_items", market.operator, batch=batch, parts=1)


def import_as_job(market, batch, change):
    market.ask("begin_import", market.operator, batch=batch)
    market.ask("add_import_items", market.operator, batch=batch, part=0, items=[change])
    market.ask("commit_import", market.operator, batch=batch, count=1)


@pytest.mark.parametrize("write", [change_directly, import_at_once, import_as_job])
def test_the_two_descriptions_stay_in_step(market, write):
    steps = [
        ({"description_markdown": "**Oak**"}, ("Oak", "**Oak**")),
        ({"price": 5}, ("Oak", "**Oak**")),
        ({"description": "Oak"}, ("Oak", None)),
        ({"description": "Ash", "description_markdown": "*Elm*"}, ("Ash", "*Elm*")),
        ({"description_markdown": ""}, ("Ash", None)),
        ({"description_markdown": "---"}, (None, "---")),
        ({"description": ""}, (None, None)),
    ]
    for number, (change, expected) in enumerate(steps):
        write(market, f"b{number}", {"item": "A", **change})
        for _ in ("before a merge", "after it"):
            listed = market.ask("list_items", market.operator)["items"][0]
            for item in (market.ask("get_item", None, item="A"), listed):
                found = item.get("description"), item.get("description_markdown")
                assert found == expected, change
            market.clock.pump([0.5] * 4)


@pytest.mark.parametrize(
    ("markdown", "text"),
    [
        ("# Care\nWash **cold**,\ndry `flat`.", "Care\n\nWash cold,\ndry flat."),
        ("- oak\n- ash\n\n3. elm\n\nEnd", "- oak\n- ash\n\n3. elm\n\nEnd"),
        ("|a|b|\n|-|-|\n|1|2|\n\nEnd", "a b\n1 2\n\nEnd"),
        ("[Guide](https://a.example) ![A chair](a.png)", "Guide"),
        (r"2 \* 3 &amp; <b>&#9;x&#13;", "2 * 3 & <b> x"),
    ],
)
def test_plain_text(markdown, text):
    assert plain_text(markdown) == text
    assert is_valid(text, Description)


@pytest.mark.parametrize(
    "number", ["96385074", "036000291452", "4006381333931", "10614141000415"]
)
def test_any_single_wrong_digit_spoils_a_gtin(number):
    for at in range(len(number)):
        for digit in "0123456789":
            changed = number[:at] + digit + number[at + 1 :]
            assert gtin.is_valid(changed) == (changed == number)
