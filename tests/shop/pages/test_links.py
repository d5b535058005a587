"""Removing a page also removes the links to it."""

from __future__ import annotations

import pytest

from cartnet.base import versions
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def remove_linked_page(market, slug, key=None):
    """Link to two pages, remove one, and return the names that are left.

    Also return ``accept``, and how far the settings' version has advanced.
    """
    links = [{"name": each, "url": f"/pages/{each}"} for each in ("terms", "about")]
    version = market.ask("get_settings", market.operator)["version"]
    market.ask("put_page", market.operator, slug=slug, title="T", text="a")
    market.ask(
        "change_settings",
        market.operator,
        pages=links,
        accept="terms",
        expected_version=version,
    )
    market.ask("remove_page", market.operator, key=key, slug=slug)
    settings = market.ask("get_settings", market.operator)
    names = [each["name"] for each in settings["pages"]]
    return names, settings["accept"], settings["version"] - version


def test_removed_page_leaves_the_footer_and_the_checkout(market):
    assert remove_linked_page(market, "other") == (["terms", "about"], "terms", 1)
    assert remove_linked_page(market, "about") == (["terms"], "terms", 2)
    assert remove_linked_page(market, "terms", "key") == (["about"], None, 2)


def test_retried_removal_keeps_a_later_link(market):
    remove_linked_page(market, "terms", "key")

    assert remove_linked_page(market, "terms", "key")[0] == ["terms", "about"]


def test_link_to_a_moved_page_stays(market):
    redirects = [{"source": "/pages/terms", "target": "/pages/about"}]
    market.ask("put_redirects", market.operator, redirects=redirects)

    assert remove_linked_page(market, "terms") == (["terms", "about"], "terms", 1)


def test_link_stays_until_the_upgrade_ends():
    market = Market(version=versions.OLDEST_SERVED)

    assert remove_linked_page(market, "terms") == (["terms", "about"], "terms", 1)
    market.stop()
