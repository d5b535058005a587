"""The shop only uses time zones that browsers know too."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.config.sections import Section
from cartnet.config.shop import parse_shop
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from tests.shop.market import Market

STANDARD_NAMES = {
    "localtime": "UTC",
    "posixrules": "UTC",
    "Factory": "UTC",
    "posix/Europe/Berlin": "Europe/Berlin",
    "right/Asia/Tokyo": "Asia/Tokyo",
}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


@pytest.mark.parametrize("name", STANDARD_NAMES)
def test_name_that_only_the_host_knows_cannot_be_saved(market, name):
    with pytest.raises(ApiError) as raised:
        market.change_settings(timezone=name)

    assert raised.value.details == {"field": "timezone"}


@pytest.mark.parametrize(("name", "standard"), STANDARD_NAMES.items())
def test_name_that_an_earlier_release_saved_is_replaced(market, name, standard):
    saved = msgspec.json.encode(Settings(timezone=name)).decode()
    inventory = market.groups["it"].members["it0"]
    market.wait(inventory.propose(SaveSettings(None, None, 0, saved, "", "operator")))
    market.run(1)

    assert market.ask("get_shop")["timezone"] == standard
    assert market.change_settings(name="Other")["timezone"] == standard


@pytest.mark.parametrize(("name", "standard"), STANDARD_NAMES.items())
def test_name_in_the_file_is_replaced_with_a_warning(name, standard):
    section = Section("cartnet.ini", "shop", {"timezone": name})

    assert parse_shop(section).timezone == standard
    (warning,) = section.warnings
    assert f"the shop uses {standard}." in warning
