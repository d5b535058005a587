"""A checkout's retry finds its order, although 0.7.0 prints other address labels."""

from __future__ import annotations

import msgspec
import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.addresses import countries
from cartnet.shop.addresses.model import PostalAddress
from cartnet.verification.simulator.release import load
from tests.released import source
from tests.shop.market import Market

ADDRESS = {
    "name": "Ana",
    "line1": "Calle Mayor 1",
    "city": "Getafe",
    "region": "M",
    "postcode": "28901",
    "country": "ES",
}


def test_labels_below_version_8_are_those_of_the_release() -> None:
    released = load(source("0.6.0")).module("shop.addresses.countries")
    for country in countries.country_codes():
        for region in ("M", "Getafe", None):
            fields = ADDRESS | {"country": country, "region": region}
            address = msgspec.convert(fields, PostalAddress)
            label = countries.format_address(address, versions.V7)
            assert label == released.format_address(address)


def test_retry_after_the_upgrade(request: pytest.FixtureRequest) -> None:
    market = Market(version=versions.V7)
    request.addfinalizer(market.stop)
    ana = market.log_in("s1", "ana")
    order = market.order(ana, address=ADDRESS, key="k")
    assert "Getafe M\n" in order["contact"]["address"]
    market.groups["s1"].upgrade(versions.V8)

    assert market.ask("checkout", ana, address=ADDRESS, key="k")["id"] == order["id"]

    with pytest.raises(ApiError, match="This key was used before"):
        market.ask("checkout", ana, address=ADDRESS | {"line1": "Other"}, key="k")
    assert "Getafe Madrid\n" in market.order(ana, address=ADDRESS)["contact"]["address"]
