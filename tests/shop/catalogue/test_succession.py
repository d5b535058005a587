"""Tests of succession, when a product loses variants or gets another group."""

from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.shop.catalogue import commands
from cartnet.shop.catalogue.commands import SharedChange
from cartnet.shop.catalogue.inheritance import offers
from tests.shop.catalogue.succession_cases import SuccessionCases
from tests.shop.dated_sales.shop import HatShop


class SuccessionTests(SuccessionCases, TestCase):
    def setUp(self):
        self.shop = HatShop()
        self.shop.do(commands.RemoveItem(None, None, "hat"))

    async def do(self, command):
        return self.shop.do(command)

    async def read(self, query):
        return self.shop.read(query)

    async def wait(self, seconds):
        self.shop.wait(seconds)


def regroup_hat(shop):
    changes = (SharedChange(ids=("hat",), group="Hats of many sizes"),)
    return shop.do(commands.ChangeItems(None, None, changes))


def test_a_group_that_the_sales_have_no_room_for_changes_nothing(monkeypatch):
    monkeypatch.setattr(offers, "SALES_BYTES_MAX", 1)
    shop = HatShop()
    shop.sale(items=("hat",))

    assert regroup_hat(shop).code == "too_large"
    assert shop.item().group is None


def test_renaming_a_group_brings_no_sale_from_a_hidden_variant():
    shop = HatShop()
    shop.put("old", 1000, group="Cap", category="Clearance", hidden=True)
    shop.put("new", 1000, group="Cap")
    shop.sale(categories=("Clearance",))

    changes = (SharedChange(ids=("new", "old"), group="Beanie"),)
    shop.do(commands.ChangeItems(None, None, changes))

    assert (shop.item("new").group, shop.item("new").price) == ("Beanie", 1000)


def test_nothing_passes_on_in_the_log_of_an_earlier_release():
    shop = HatShop(versions.V14)
    shop.sale(items=("hat",))
    regroup_hat(shop)
    shop.put("cap", 1000, group="Hats of many sizes")
    shop.do(commands.RemoveItem(None, None, "hat"))

    assert (shop.item("cap").price, shop.item("cap").category) == (1000, None)
