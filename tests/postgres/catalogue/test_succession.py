"""Tests of succession on PostgreSQL, also beside other processes."""

from functools import partial

from cartnet.base import versions
from cartnet.shop.catalogue import commands
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.sales.commands import AdvanceSales
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.catalogue.succession_cases import SuccessionCases


class SuccessionTests(SuccessionCases, TwoProcessTestCase):
    async def setUp(self) -> None:
        await self.open()
        await self.inventory.require_version(versions.NEWEST)

    async def do(self, command):
        return await self.inventory.propose(command)

    async def read(self, query):
        return await self.inventory.read(query)

    async def wait(self, seconds):
        self.shop.advance_clock(seconds)
        await self.do(AdvanceSales())

    async def test_regrouping_loses_no_use_of_a_code(self) -> None:
        await self.code("TEN", items=("A",))
        drain = self.connect()
        drain.execute("SELECT FROM it.counters FOR UPDATE")
        drain.execute("UPDATE it.discounts SET used = used + 5")

        changes = (commands.SharedChange(ids=("A",), group="Hat"),)
        regrouping = self.inventory.propose(commands.ChangeItems(None, None, changes))
        await self.wait_for_lock_waits(1, regrouping)
        drain.commit()
        await regrouping

        code = await self.read(partial(discounts.find, code="TEN"))
        assert (code.groups, code.used) == (("Hat",), 5)
