"""The calls for sales, through a balancer."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.sales import preview
from cartnet.shop.sales.job import SalesJob
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    job = SalesJob(market.job_context())
    job.on_elected()
    yield market
    job.on_step_down()
    market.stop()


def test_every_read_but_list_items_follows_a_sale(market):
    staff = partial(market.ask, session=market.operator)
    ada, now = market.log_in("s1", "ada"), market.job_context().store.now()
    market.ask("add_to_cart", ada, item="B", quantity=1)
    exported = staff("list_items")
    sale = {"sale": "Black Friday", "percent": "80", "items": ["B"]}
    sale |= {"starts_at": now + 3, "ends_at": now + 7}
    saved = staff("put_sale", **sale)
    sale["version"] = saved["version"]  # It does not change with the state.
    assert saved == sale | {"state": "scheduled"}
    for state, price, cheapest in [("running", 50, "B"), ("ended", 250, "A")]:
        market.run(4.5)
        assert staff("list_sales")["sales"] == [sale | {"state": state}]
        assert market.ask("get_item", item="B")["price"] == price
        assert market.ask("get_items", ids=["B"])["items"][0]["price"] == price
        assert market.ask("get_inventory")["items"][1]["price"] == price
        assert market.ask("get_cart", ada)["total"] == price
        assert market.ask("find_items", sort="price")["items"][0]["id"] == cheapest
        assert staff("list_items") == exported


def test_every_read_but_list_items_follows_an_items_own_sale(market):
    staff = partial(market.ask, session=market.operator)
    ada, now = market.log_in("s1", "ada"), market.job_context().store.now()
    market.ask("add_to_cart", ada, item="B", quantity=1)
    sale = {"price": 49, "starts_at": now + 3, "ends_at": now + 7}
    staff("change_items", items=[{"ids": ["B"], "scheduled_sale": sale}])
    for price, cheapest in [(49, "B"), (250, "A")]:
        market.run(4.5)
        assert market.ask("get_item", item="B")["price"] == price
        assert market.ask("get_inventory")["items"][1]["price"] == price
        assert market.ask("get_cart", ada)["total"] == price
        assert market.ask("find_items", sort="price")["items"][0]["id"] == cheapest
        assert staff("list_items")["items"][1]["price"] == 250
    assert "scheduled_sale" not in staff("get_item", item="B", all=True)


def test_retry_with_a_key_does_not_restart_a_sale(market):
    staff = partial(market.ask, session=market.operator, sale="s")
    staff("put_sale", percent="10", key="put")
    for _ in range(2):
        assert staff("remove_sale", key="remove") == {}
    assert staff("put_sale", percent="10", key="put")["state"] == "ended"


def test_new_shop_has_no_sales(market):
    assert market.ask("list_sales", market.operator) == {"sales": [], "notice_days": 0}


def test_excluded_item_keeps_its_price(market):
    put = partial(market.ask, "put_sale", market.operator, sale="s", percent="80")
    put()
    assert market.ask("find_items", sort="-price")["items"][0]["id"] == "C"
    assert put(excluded_items=["B"], key="k")["excluded_items"] == ["B"]
    with pytest.raises(ApiError, match="key"):
        put(excluded_items=["B", "C"], key="k")

    market.run(2)
    ada = market.log_in("s1", "ada")
    market.ask("add_to_cart", ada, item="B", quantity=1)
    assert market.ask("checkout", ada)["total"] == 250
    assert market.ask("find_items", sort="-price")["items"][0]["id"] == "B"


def test_preview_lists_what_the_sale_will_show_no_reduction_on(market, monkeypatch):
    def unreduced(**terms):
        found, page = {}, {"next": None}
        for _ in range(3):
            page = staff("preview_sale", **sale, **terms, after=page["next"])
            found |= {each["id"]: each.get("prior_price") for each in page["items"]}
        assert page["next"] is None
        return found

    monkeypatch.setattr(preview, "PREVIEW_ITEMS_MAX", 2)
    staff = partial(market.ask, session=market.operator)
    sale = {"sale": "s", "percent": "20"}
    staff("put_item", item="cent", name="Cent", price=1, stock=1)
    staff("put_item", item="draft", name="Draft", price=500, stock=1, hidden=True)
    staff("change_item", item="B", price=400)
    assert unreduced() == {"cent": None}
    staff("change_settings", expected_version=0, currency="EUR", prior_prices=True)
    expected = {"B": 250, "cent": None, "draft": 400}
    assert unreduced() == expected
    later = market.job_context().store.now() + 31 * 24 * 3600
    assert unreduced(starts_at=later, excluded_items=["cent"]) == {"draft": 400}
    assert staff("list_sales")["sales"] == []

    staff("put_sale", **sale)
    market.run(2)
    assert unreduced() == expected
    assert market.ask("get_item", item="B")["prior_price"] == 250
    with pytest.raises(ApiError, match="its end and its exclusions"):
        staff("preview_sale", sale="s", percent="30")


def test_invalid_arguments(market):
    invalid = [("put_sale", {"sale": "s", "percent": p}) for p in ("0", "100", 5, "-1")]
    blanks = {"excluded_categories": [" "]}, {"excluded_groups": [""]}
    for args in ({"starts_at": 5, "ends_at": 5}, {"categories": [" "]}, *blanks):
        invalid.append(("put_sale", {"sale": "s", "percent": "5", **args}))
    for paths in (["a\nb"], list("0123456789"), ["ü" * 251] * 3):
        change = {"extra_categories": paths}
        invalid.append(("change_item", {"item": "A", **change}))
        invalid.append(("change_items", {"items": [{"ids": ["A"], **change}]}))
    for call, args in invalid:
        with pytest.raises(ApiError) as refused:
            market.ask(call, market.operator, **args)
        assert refused.value.code == "bad_request", args
