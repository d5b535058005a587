"""The owner's order of products, offers and renamed categories, through a balancer."""

from collections.abc import Iterator
from typing import Any

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue import bulk_changes
from cartnet.shop.search.indexer import Indexer
from tests.shop.market import Market

pytestmark = pytest.mark.standard


@pytest.fixture
def market() -> Iterator[Market]:
    market = Market()
    yield market
    market.stop()


def staff(market: Market, call: str, **args: Any) -> Any:
    return market.ask(call, market.operator, **args)


def arrange(market: Market, **positions: int) -> None:
    changes = [{"ids": [item], "position": n} for item, n in positions.items()]
    staff(market, "change_items", items=changes)


def ids(market: Market, **args: Any) -> str:
    return "".join(each["id"] for each in market.ask("find_items", **args)["items"])


def test_positions_change_only_the_featured_order(market: Market) -> None:
    by_name = market.ask("find_items", limit=1)
    assert market.ask("find_items", sort="featured", limit=1) == by_name
    assert "featured" not in by_name

    arrange(market, C=1)

    assert (ids(market, sort="featured"), ids(market)) == ("CAB", "ABC")
    assert market.ask("find_items", sort="price")["featured"]
    assert ids(market, sort="featured", after=by_name["next"]) == "B"


def test_a_page_follows_one_whose_positions_were_cleared(market: Market) -> None:
    arrange(market, C=1, B=2)
    after = market.ask("find_items", sort="featured", limit=1)["next"]
    assert ids(market, sort="featured", after=after) == "BA"

    arrange(market, C=0, B=0)

    assert ids(market, sort="featured", after=after) == "ABC"


def test_the_number_of_positions_is_limited(
    market: Market, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_changes, "ITEM_IDS_MAX", 2)
    arrange(market, A=2, B=1)
    for call, args in (
        ("change_item", {"item": "C", "position": 3}),
        ("change_items", {"items": [{"ids": ["C"], "position": 3}]}),
    ):
        with pytest.raises(ApiError, match="can have a position") as refusal:
            staff(market, call, **args)
        assert refusal.value.code == "too_large"

    staff(market, "change_item", item="B", position=3)
    arrange(market, C=1, A=0)
    assert ids(market, sort="featured") == "CBA"
    staff(market, "change_items", items=[{"ids": ["A"], "position": 2}], remove=["B"])
    assert ids(market, sort="featured") == "CA"


def test_an_item_that_an_import_removes_frees_its_position(
    market: Market, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_changes, "ITEM_IDS_MAX", 2)
    arrange(market, A=1, B=2)
    staff(market, "begin_import", batch="job", replace=True)
    kept = [{"item": "B"}, {"item": "C"}]
    staff(market, "add_import_items", batch="job", part=0, items=kept)
    staff(market, "commit_import", batch="job", count=2)

    arrange(market, C=1)

    assert ids(market, sort="featured") == "CB"


def test_a_position_that_is_written_back_is_ignored(market: Market) -> None:
    arrange(market, A=1)
    item = staff(market, "list_items")["items"][0]
    item["item"] = item.pop("id")
    assert item["position"] == 1
    arrange(market, A=0, C=2)

    staff(market, "put_item", **item)
    staff(market, "stage_items", batch="small", part=0, items=[item])
    staff(market, "import_items", batch="small", parts=1)
    staff(market, "begin_import", batch="job")
    staff(market, "add_import_items", batch="job", part=0, items=[item])
    staff(market, "commit_import", batch="job", count=1)

    assert ids(market, sort="featured") == "CAB"


def test_offers_follow_sales_and_prior_prices(market: Market) -> None:
    staff(market, "change_item", item="A", compare_at_price=200)
    staff(market, "put_sale", sale="half", percent="50", items=["B"])
    assert ids(market, reduced=True) == "AB"

    # A has never cost more than now, so it may no longer show a reduction.
    staff(market, "change_item", item="A", price=150)
    version = staff(market, "get_settings")["version"]
    staff(market, "change_settings", expected_version=version, prior_prices=True)
    assert ids(market, reduced=True) == "B"

    staff(market, "remove_sale", sale="half")
    assert ids(market, reduced=True) == ""


def test_a_renamed_category_is_found_before_the_index_has_it(
    market: Market, monkeypatch: pytest.MonkeyPatch
) -> None:
    staff(market, "change_item", item="B", category="Garden > Chairs")
    assert ids(market, category="Garden") == "B"
    monkeypatch.setattr(Indexer, "_schedule", lambda _: None)

    staff(market, "rename_category", category="Garden", to="Outdoor")

    assert ids(market, category="Outdoor > Chairs") == "B"
    assert ids(market, category="Kitchen") == ""
