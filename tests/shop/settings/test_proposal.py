"""The settings that a new shop is offered for its country."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.config.sections import Section
from cartnet.config.shop import parse_shop
from cartnet.shop.addresses.countries import country_codes
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.proposal import propose_settings
from cartnet.shop.settings.validation import apply_changes

FIELDS = ("country", "currency", "timezone", "language", "prices_include_tax")


def propose(market, **args):
    return market.ask("propose_settings", market.operator, **args)


@pytest.mark.parametrize(
    ("country", "own_zone", "expected"),
    [
        ("de", "Asia/Tokyo", ("DE", "EUR", "Europe/Berlin", "de-DE", True)),
        ("US", "Europe/Berlin", ("US", "USD", "America/New_York", "en-US", False)),
        ("US", "America/Denver", ("US", "USD", "America/Denver", "en-US", False)),
        ("AU", None, ("AU", "AUD", "Australia/Sydney", "en-AU", True)),
        ("BE", None, ("BE", "EUR", "Europe/Brussels", "fr-BE", True)),
        ("BR", None, ("BR", "BRL", "America/Sao_Paulo", "en", True)),
        ("NA", None, ("NA", "NAD", "Africa/Windhoek", "en-NA", True)),
        ("PA", None, ("PA", "USD", "America/Panama", "es-PA", True)),
        ("ZW", None, ("ZW", "USD", "Africa/Harare", "en-ZW", True)),
        (None, "Europe/Zurich", ("CH", "CHF", "Europe/Zurich", "de-CH", True)),
        (None, "UTC", (None, None, "UTC", "en", True)),
    ],
)
def test_proposal(country, own_zone, expected):
    proposal = propose_settings(Settings(), country, own_zone, has_prices=False)

    assert tuple(getattr(proposal, name) for name in FIELDS) == expected
    assert proposal.decimals is None


@pytest.mark.full
def test_every_proposal_can_be_saved():
    for country in sorted(country_codes()):
        proposal = propose_settings(Settings(), country, None, has_prices=False)
        saved = apply_changes(
            Settings(), msgspec.to_builtins(proposal), has_stripe=False
        )
        assert (saved.country, saved.tax_rates) == (country, ())


def test_the_configuration_file_wins(open_market):
    keys = {"currency": "CHF", "timezone": "Europe/Zurich", "tax": "8.1"}
    market = open_market(parse_shop(Section("cartnet.ini", "shop", keys)))

    proposal = propose(market, country="US", timezone="America/Denver")

    expected = ["US", "CHF", "Europe/Zurich", "en-US", True]
    assert [proposal[name] for name in FIELDS] == expected
    assert market.ask("get_settings", market.operator)["version"] == 0


@pytest.mark.parametrize(
    ("keys", "has_prices", "decimals"),
    [
        ({}, False, 0),
        ({}, True, 2),
        ({"shipping": "790"}, False, 2),
        ({"decimals": "3"}, False, 3),
    ],
)
def test_amounts_keep_their_meaning(open_market, keys, has_prices, decimals):
    market = open_market(parse_shop(Section("cartnet.ini", "shop", keys)))

    saved = market.change_settings(
        **propose(market, country="JP", has_prices=has_prices)
    )

    assert (saved["currency"], saved["decimals"]) == ("JPY", decimals)


def test_unknown_country(market):
    with pytest.raises(ApiError) as raised:
        propose(market, country="QQ")

    assert raised.value.code == "bad_request"
    assert raised.value.details["field"] == "country"
