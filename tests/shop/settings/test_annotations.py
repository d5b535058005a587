"""The annotations on a setting decide its argument, its visibility and its upgrade."""

import json

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.api.argument_versions import ArgumentVersions
from cartnet.shop.settings import calls, rules, upgrade
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.tables import SettingsRow

RELEASE_0_6_0_SETTINGS = 33
"""The number of fields that ``Settings`` has in release 0.6.0."""


@pytest.fixture
def newer_low_stock(monkeypatch):
    """Treat ``low_stock``, whose default is 5, as new in this release."""
    monkeypatch.setitem(upgrade.NEWER_SETTINGS, "low_stock", versions.NEWEST)


def saved_json(market):
    row = market.groups["it"].query(lambda tables: tables.get(SettingsRow, 1))
    return json.loads(row.settings)


def test_every_newer_setting_has_its_version():
    unmarked = set(Settings.__struct_fields__) - upgrade.NEWER_SETTINGS.keys()

    assert len(unmarked) == RELEASE_0_6_0_SETTINGS, (
        "annotate the new setting with Since"
    )
    assert set(upgrade.NEWER_SETTINGS.values()) <= versions.RELEASES.keys()


def test_saved_value_is_read_even_if_it_is_no_longer_accepted(market):
    saved = msgspec.json.encode(Settings(accent="green", low_stock=-1)).decode()
    inventory = market.groups["it"].members["it0"]
    market.wait(inventory.propose(SaveSettings(None, None, 0, saved, "", "operator")))

    assert market.groups["it"].query(rules.saved).accent == "green"


def test_setting_is_private_unless_it_is_marked(market):
    market.change_settings(headline="Hello", unpaid_pieces=3)

    shop = market.ask("get_shop")

    assert shop["headline"] == "Hello"
    assert "unpaid_pieces" not in shop


@pytest.mark.usefixtures("newer_low_stock")
class TestNewerSetting:
    @pytest.mark.parametrize(
        ("given", "needed"),
        [({}, 0), ({"low_stock": 5}, 0), ({"low_stock": None}, 0)]
        + [({"low_stock": value}, versions.NEWEST) for value in (0, 6)],
    )
    def test_only_another_value_than_the_default_needs_the_version(self, given, needed):
        argument = calls._argument("low_stock", int)
        struct = msgspec.defstruct("Change", [argument], bases=(calls.ChangeSettings,))
        rest = {"expected_version": 0, "always_light": True}
        args = msgspec.convert(rest | given, struct)
        marked = ArgumentVersions(struct)

        assert marked.required_version(args) == needed
        sent = marked.drop_unused(args, versions.OLDEST_SERVED)
        assert sent == (rest | given if needed else rest)

    def test_value_is_kept_until_it_is_reset(self, market):
        market.change_settings(low_stock=0)

        assert market.change_settings(name="Third")["low_stock"] == 0
        assert market.change_settings(low_stock=5)["low_stock"] == 5

    @pytest.mark.parametrize("default", [5, None])
    def test_default_can_be_saved_during_the_upgrade(self, open_market, default):
        market = open_market(version=versions.OLDEST_SERVED)

        assert market.change_settings(low_stock=default)["low_stock"] == 5

        assert market.ask("get_settings", market.operator)["low_stock"] == 5
        assert "low_stock" not in saved_json(market)

    def test_older_balancer_gets_no_setting_that_it_would_refuse(self, market):
        change = {"expected_version": 0, "by": "operator"}
        for call, args in [("change_settings", change), ("get_settings", {})]:
            response = market.wait(market.clients["it"].call(call, args, resend=True))

            assert "low_stock" not in msgspec.json.decode(response)

    def test_retry_matches_the_request_that_an_older_leader_got(self, market):
        change = {"expected_version": 0, "name": "Other", "key": "first save"}
        saved = market.ask("change_settings", market.operator, **change)

        retried = market.ask("change_settings", market.operator, low_stock=5, **change)

        assert retried == saved
