"""Tests of hosts whose ``[shop]`` sections differ before the first save."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig, Terms
from cartnet.replication.cluster.topology import Topology
from cartnet.shop.assembly.router import Router
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.file_registry import FILE_REMEMBERED_SECONDS
from cartnet.shop.settings.model import Settings
from tests.shop.market import TIMEOUT, Market
from tests.shop.memory import quiet

LEADERS = ShopConfig(name="Old", currency="CHF", terms=Terms(shipping=990))
OWN = ShopConfig(name="New", address='"Zoë"\nKyōto', currency="JPY", decimals=0)


def call_host(market: Market, shop: ShopConfig) -> None:
    """Send the market's next calls to a host with another file."""
    groups = tuple(market.groups[name].group for name in ("lb", "s1", "s2", "it"))
    market.router = Router(
        Topology("test", groups),
        market.clients,
        market.catalogue,
        market.environment,
        TIMEOUT,
        quiet(),
        settings=SettingsCache(shop),
    )


def terms(settings):
    return [settings[key] for key in ("name", "currency", "decimals", "shipping")]


def test_the_called_hosts_file_is_shown_and_saved(open_market):
    market = open_market(LEADERS)
    call_host(market, OWN)

    assert terms(market.ask("get_settings", market.operator)) == ["New", "JPY", 0, None]
    assert terms(market.change_settings(low_stock=1)) == ["New", "JPY", 0, None]

    call_host(market, LEADERS)
    assert terms(market.change_settings(low_stock=2)) == ["New", "JPY", 0, None]


def test_a_retry_through_another_host_gets_the_first_result(open_market):
    market = open_market(LEADERS)
    save = {"expected_version": 0, "low_stock": 1, "key": "first save"}
    first = market.ask("change_settings", market.operator, **save)

    call_host(market, OWN)

    assert market.ask("change_settings", market.operator, **save) == first


def test_a_caller_cannot_supply_the_file(market):
    with pytest.raises(ApiError, match="has no argument"):
        market.change_settings(from_file={"shipping": -1})


def report(market: Market, process: str, **settings):
    args = {"process": process, "from_file": msgspec.to_builtins(Settings(**settings))}
    reply = market.clients["lb"].call("compare_file_settings", args, resend=True)
    return msgspec.json.decode(market.wait(reply))


def test_differences_last_until_a_process_is_corrected_or_stops(market):
    none = {"keys": [], "processes": []}
    assert report(market, "a") == report(market, "b") == none

    assert report(market, "c", shipping=1, currency="JPY", decimals=0) == {
        "keys": ["currency", "shipping"],
        "processes": ["a", "b"],
    }
    assert report(market, "a")["processes"] == ["c"]
    assert report(market, "c") == report(market, "a") == none

    report(market, "b", name="Other")
    assert report(market, "a")["keys"] == ["name"]
    market.run(FILE_REMEMBERED_SECONDS + 1)
    assert report(market, "a") == none
