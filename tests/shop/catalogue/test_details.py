"""Every field of ``ItemDetails`` works in all calls."""

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.catalogue.commands import ChangeItem, PutItem, StagedItem
from cartnet.shop.catalogue.details import DETAILS, NEWER_FIELDS, Detail
from tests.shop.market import Market

ITEM = {"item": "A", "name": "Apple", "price": 1, "stock": 1}
EXAMPLES = {
    "available_from": 4_000_000_000,
    "tax": "7.50",
    "picture": "a.png",
    "pictures": ["a.png"],
    "options": {"Size": "M"},
    "extra_categories": ["Men > Shirts"],
    "filter_values": ["Colour:Red"],
    "gtin": "4006381333931",
    "net_content": "0.75 l",
    "preorder_date": "2027-03-31",
    "text_field": {"label": "Engraving", "max_length": 500, "required": False},
}


@pytest.fixture
def market() -> Iterator[Market]:
    market = Market()
    yield market
    market.stop()


def example(detail: Detail) -> Any:
    """Return a valid value other than the default."""
    by_type = {str: "x", int: 7, bool: not detail.default}
    return EXAMPLES.get(detail.name, by_type.get(detail.type))


def test_details_are_set_kept_and_cleared(market: Market) -> None:
    details = [each for each in DETAILS if each.name != "position"]
    values = {each.name: example(each) for each in details}
    empty = {each.name: msgspec.to_builtins(each.empty) for each in details}

    def ask(call: str, **args: Any) -> dict[str, Any]:
        market.ask(call, market.operator, **args)
        item = market.ask("get_item", market.operator, item="A", all=True)
        return {name: item[name] for name in values if name in item}

    assert ask("put_item", **ITEM, **values) == values
    assert ask("put_item", **ITEM | {"price": 2}) == values
    assert ask("change_item", item="A", **empty) == {}

    ask("stage_items", batch="small", part=0, items=[ITEM | values])
    assert ask("import_items", batch="small", parts=1) == values

    ask("begin_import", batch="job")
    ask("add_import_items", batch="job", part=0, items=[ITEM | empty])
    assert ask("commit_import", batch="job", count=1) == {}


def test_details_that_the_previous_release_lacks_are_annotated() -> None:
    """Without ``Since``, setting one would not shut that release out."""
    newer = {e.name: e.since for e in DETAILS if e.since > versions.OLDEST_SERVED}
    names = {each.name for each in DETAILS}
    marked = {name: NEWER_FIELDS[name] for name in names & NEWER_FIELDS.keys()}

    assert {k: v for k, v in marked.items() if v > versions.OLDEST_SERVED} == newer


@pytest.mark.parametrize("call", ["stage_items", "add_import_items"])
@pytest.mark.parametrize("minimum", [versions.OLDEST_SERVED, versions.NEWEST])
def test_empty_newer_field_is_staged_only_if_all_processes_can_read_it(
    market: Market, monkeypatch: pytest.MonkeyPatch, call: str, minimum: int
) -> None:
    monkeypatch.setitem(NEWER_FIELDS, "brand", versions.NEWEST)
    inventory = market.groups["it"]
    inventory.members["it0"].require_version(minimum)
    market.ask("begin_import", market.operator, batch="b")

    item = {"item": "A", "brand": "", "title": ""}
    market.ask(call, market.operator, batch="b", part=0, items=[item])

    stored = inventory.query(lambda t: "".join(t.cursor.connection.iterdump()))
    assert '"title":' in stored
    assert ('"brand":' in stored) == (minimum == versions.NEWEST)


def test_released_fields_keep_their_order_in_the_log() -> None:
    released = [
        *("item", "name", "price", "stock", "description", "category", "picture"),
        *("hidden", "tax", "group", "option", "tax_class", "weight_grams"),
        *("requires_shipping", "compare_at_price", "track_stock", "options"),
        "pictures",
    ]
    for struct in (StagedItem, PutItem, ChangeItem):
        assert [n for n in struct.__struct_fields__ if n in released] == released


def test_commands_have_no_limits() -> None:
    """An entry in the log stays readable after a limit has been lowered."""
    item = StagedItem("", price=-1, tax="?", options={"": ""}, pictures=("?",))
    assert msgspec.json.decode(msgspec.json.encode(item), type=StagedItem) == item
