"""The annotations on a setting decide its argument, its visibility and its upgrade."""

from __future__ import annotations

import json

import msgspec
import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import minimum_version
from cartnet.shop.api.annotations import Omittable, annotated_fields
from cartnet.shop.settings import calls, rules, upgrade
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.tables import SettingsRow

RELEASE_0_6_0_SETTINGS = 33
"""The number of fields that ``Settings`` has in release 0.6.0."""


@pytest.fixture
def newer_low_stock(monkeypatch):
    """Treat ``low_stock``, whose default is 5, as if it had ``Since(versions.V8)``."""
    monkeypatch.setitem(upgrade.NEWER_SETTINGS, "low_stock", versions.V8)


def saved_json(market):
    row = market.groups["it"].query(lambda tables: tables.get(SettingsRow, 1))
    return json.loads(row.settings)


def minimum_versions(market):
    return {group.query(minimum_version) for group in market.groups.values()}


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
    def test_value_is_refused_during_the_upgrade(self, open_market):
        market = open_market(version=versions.V7)

        with pytest.raises(ApiError, match="still being upgraded"):
            market.change_settings(low_stock=0)

        assert market.groups["it"].query(rules.saved) is None

    def test_value_shuts_out_the_processes_that_would_drop_it(self, market):
        market.change_settings(name="Other")
        assert minimum_versions(market) == {versions.V7}

        market.change_settings(low_stock=0)

        assert minimum_versions(market) == {versions.V8}
        assert market.change_settings(name="Third")["low_stock"] == 0
        assert market.change_settings(low_stock=None)["low_stock"] == 5

    @pytest.mark.parametrize("default", [5, None])
    def test_default_can_be_saved_during_the_upgrade(self, open_market, default):
        market = open_market(version=versions.V7)

        assert market.change_settings(low_stock=default)["low_stock"] == 5

        assert market.ask("get_settings", market.operator)["low_stock"] == 5
        assert "low_stock" not in saved_json(market)

    def test_older_balancer_gets_no_setting_that_it_would_refuse(self, market):
        change = {"expected_version": 0, "by": "operator"}
        for call, args in [("change_settings", change), ("get_settings", {})]:
            response = market.wait(market.clients["it"].call(call, args, resend=True))

            assert "low_stock" not in msgspec.json.decode(response)

    def test_older_leader_is_not_sent_the_default(self):
        argument = calls._argument("low_stock", int)
        arguments = msgspec.defstruct("Change", [argument])

        assert annotated_fields(arguments, Omittable) == {
            "low_stock": Omittable(versions.V8)
        }

    def test_retry_matches_the_request_that_an_older_leader_got(self, market):
        change = {"expected_version": 0, "name": "Other", "key": "first save"}
        saved = market.ask("change_settings", market.operator, **change)

        retried = market.ask("change_settings", market.operator, low_stock=5, **change)

        assert retried == saved


def test_an_empty_menu_shuts_out_no_older_process():
    link = {"label": "Offers", "path": "/offers"}
    assert upgrade.version_for({"menu": []}) == upgrade.version_for({})
    assert upgrade.version_for({"menu": ()}) == upgrade.version_for({})
    assert upgrade.version_for({"menu": [link]}) == versions.V10
