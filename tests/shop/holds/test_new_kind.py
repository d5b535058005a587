"""A kind of hold changes nothing in a shard whose format is older than the kind."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.orders.holds import kinds, reads
from cartnet.shop.orders.tables import OrderRow
from tests.shop.holds.conftest import MemoryHoldsShop

OLDER = [versions.V12, versions.NEWEST - 1]
SELECTORS = [
    {"query": "SELECT log_index FROM orders"},
    {"condition": "TRUE"},
    {"find": lambda tables, scope: list(range(1000))},
]


@pytest.fixture
def open_shop(monkeypatch):
    """Return a function that opens a shop in which a new kind holds every order."""
    shops = []

    def open_shop(version, level="manual", rule=lambda order, _: True, **sql):
        new = kinds.Kind("customs", level, versions.NEWEST, rule, **sql)
        monkeypatch.setattr(kinds, "KINDS", (*kinds.KINDS, new))
        shops.append(shop := MemoryHoldsShop(version=version))
        shop.do(shop.open())
        return shop, shop.do(shop.paid())

    yield open_shop
    for shop in shops:
        shop.market.stop()


def ship(shop, order):
    return shop.do(shop.ask("ship_order", shop.app, order=order))


def pack(shop, order):
    return shop.do(shop.staff("mark_order", order=order, delivery="packed"))


@pytest.mark.parametrize("version", OLDER)
def test_older_shard_ships(open_shop, version):
    assert ship(*open_shop(version))["delivery"] == "shipped"


@pytest.mark.parametrize("version", OLDER)
def test_older_shard_lets_staff_pack(open_shop, version):
    assert pack(*open_shop(version, "blocked"))["delivery"] == "packed"


@pytest.mark.parametrize("version", OLDER)
def test_older_shard_never_runs_the_rule(open_shop, version):
    orders = []

    ship(*open_shop(version, "warning", lambda order, _: orders.append(order)))

    assert orders == []


def test_older_shard_does_not_list_the_hold(open_shop):
    shop, order = open_shop(versions.NEWEST - 1)

    assert shop.do(shop.get(order))["shipping_holds"] == []


@pytest.mark.parametrize("selector", SELECTORS, ids=lambda each: next(iter(each)))
@pytest.mark.parametrize("version", [*OLDER, versions.NEWEST])
def test_sql_selects_the_order_only_from_the_kinds_format(open_shop, version, selector):
    shop, _ = open_shop(version, **selector)

    def count_held(tables):
        condition = reads.build_held_condition(tables)
        return len(tables.select(OrderRow, condition))

    held = sum(shop.market.groups[name].query(count_held) for name in ("s1", "s2"))
    assert held == (version == versions.NEWEST)


@pytest.mark.parametrize(("level", "step"), [("manual", ship), ("blocked", pack)])
def test_shard_at_the_kinds_format_refuses(open_shop, level, step):
    shop, order = open_shop(versions.NEWEST, level)

    with pytest.raises(ApiError, match="must not be shipped"):
        step(shop, order)


def test_warning_is_listed_and_stops_nothing(open_shop):
    shop, order = open_shop(versions.NEWEST, "warning")

    holds = shop.do(shop.get(order))["shipping_holds"]
    assert holds == [{"kind": "customs", "level": "warning"}]
    assert ship(shop, order)["delivery"] == "shipped"
