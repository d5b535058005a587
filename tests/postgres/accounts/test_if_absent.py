"""Two processes add the same staff member or sale at once."""

from twisted.internet.defer import gatherResults

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.shop.accounts.commands import OpenSession, PutStaff, SetOperatorPassword
from cartnet.shop.sales.commands import PutSale
from tests.postgres.two_processes import TwoProcessTestCase


class IfAbsentTests(TwoProcessTestCase):
    async def assert_one_wins(self, commands: list[Command]) -> None:
        results = await gatherResults(
            [
                process.groups["it"].propose(command)
                for process, command in zip(self.processes, commands, strict=True)
            ]
        )
        refusals = [each.code for each in results if isinstance(each, CommandRejected)]
        self.assertEqual(refusals, ["conflict"])

    async def test_staff_member(self) -> None:
        await self.open()
        await self.inventory.propose(SetOperatorPassword("hash", replace=True))
        await self.inventory.propose(OpenSession("operator", "hash", "session"))

        await self.assert_one_wins(
            [
                PutStaff("session", None, "ada", (right,), if_absent=True)
                for right in ("orders", "settings")
            ]
        )

    async def test_sale(self) -> None:
        await self.open()

        await self.assert_one_wins(
            [
                PutSale(None, None, "May", percent, 4_000_000_000, if_absent=True)
                for percent in ("10", "50")
            ]
        )
