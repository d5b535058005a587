"""Staging, switching and deleting batches of tax rates, and looking rates up."""

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table import lookup, rules
from cartnet.shop.tax_table.commands import (
    DiscardTaxRates,
    RemoveTaxTable,
)
from cartnet.shop.tax_table.results import PlaceRate, PlaceRates
from tests.shop.log_fixture import LogFixture, inventory
from tests.shop.tax_table.steps import stage, stored_batches, switch


@pytest.fixture
def group():
    return inventory()


def find(group, postcode="43215", region="OH", country="US"):
    return group.read(lambda t: lookup.look_up(t, country, region, postcode))


@pytest.mark.parametrize(
    ("region", "postcode", "name"),
    [
        ("OH", "43215", "At 1"),
        ("OH", "43215-1234", "At 1"),
        ("MI", "43215", "At 2"),
        ("OH", "43216", "At 3"),
        ("OH", "43300", "At 4"),
        ("OH", "44114", "At 5"),
        ("OH", "", "At 5"),
        ("MI", "43300", None),
        ("OH", None, None),
    ],
)
def test_most_specific_rate_wins(group, region, postcode, name):
    group.do(stage("a", "43215", "1"))
    group.do(stage("a", "43215", "2", None))
    group.do(stage("a", "432*", "3", None))
    group.do(stage("a", "43*", "4"))
    group.do(stage("a", "*", "5"))
    group.do(switch("a", 5))
    assert find(group, postcode, region).name == name


def test_each_class_is_matched_separately(group):
    group.do(stage("a", "BT11AA", "20", None, country="GB"))
    group.do(stage("a", "BT*", "5", None, "food", "GB"))
    group.do(stage("a", "*"))
    group.do(switch("a", 3))
    rates = PlaceRate("food", "5", True), PlaceRate("standard", "20", True)
    assert find(group, "bt1 1aa", None, "GB") == PlaceRates("a", "At 20", rates)
    assert find(group, "BT2 1AA", None, "GB") == PlaceRates("a", "At 5", rates[:1])
    assert find(group, "10115", None, "DE") == PlaceRates("a")
    table = group.read(lookup.current)
    assert (table.has_regions("US"), table.has_regions("GB")) == (True, False)


@pytest.mark.parametrize(
    ("version", "classes"),
    [(versions.V9, ["reduced-rate"]), (versions.V10, ["reduced", "reduced-rate"])],
)
def test_stored_reduced_rate_covers_reduced_only_after_the_upgrade(version, classes):
    group = LogFixture("inventory", "stock", version)
    saved = msgspec.json.encode(Settings()).decode()
    group.do(SaveSettings(None, None, 0, saved, "", "owner"))
    group.do(stage("a", "43215", "2", tax_class="reduced-rate"))
    group.do(switch("a", 1))
    assert [each.tax_class for each in find(group).rates] == classes


def test_only_a_complete_batch_takes_effect(group):
    for _ in range(2):
        group.do(stage("a", "43215"))
    assert group.do(switch("a", 2)).code == "conflict"
    assert find(group) is None
    group.do(stage("a", "43216"))
    assert [group.do(switch("a", 2)).rows for _ in range(2)] == [2, 2]
    assert group.do(stage("a", "43217")).code == "conflict"


def test_overlapping_uploads_and_late_retries(group, monkeypatch):
    monkeypatch.setattr(rules, "TAX_TABLE_STEP_ROWS_MAX", 2)
    group.do(RemoveTaxTable(None, "key"))
    group.do(stage("a", "43215 43216 43217"))
    group.do(stage("b", "43215", "8"))
    group.do(switch("a", 3))
    group.do(DiscardTaxRates())
    group.do(switch("b", 1))
    for _ in range(2):
        assert group.do(stage("a", "43215")).code == "conflict"
        group.do(DiscardTaxRates())
        assert group.do(switch("a", 3)).code == "conflict"
    group.do(RemoveTaxTable(None, "key"))
    assert find(group).name == "At 8"
    assert group.read(stored_batches) == ["b"]


def test_part_past_a_limit_stores_nothing(group, monkeypatch):
    monkeypatch.setattr(rules, "TAX_TABLE_ROWS_MAX", 2)
    monkeypatch.setattr(rules, "TAX_PLACE_CLASSES_MAX", 1)
    group.do(stage("a", "43215"))
    assert group.do(stage("a", "43216 43217")).code == "too_large"
    assert group.do(stage("a", "43215", tax_class="food")).code == "too_large"
    assert group.do(switch("a", 1)).rows == 1
    assert find(group, "43216").rates == ()
