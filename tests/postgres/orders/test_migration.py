"""An account's deletion does not miss a copy that the migration is passing to it."""

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.shop.accounts.commands import DeleteAccount
from cartnet.shop.customers import migration
from cartnet.shop.orders import owners
from cartnet.shop.orders.commands import MarkOrder
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.staff_orders.machine import BeginAddition
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.staff_orders.entries import begin_cash_sale


class DeletionRaceTests(TwoProcessTestCase):
    async def race(self, *, deletes_first: bool) -> None:
        await self.open()
        self.patch(group, "first_version", lambda _: versions.V14)
        old_rules = self.patch(owners, "are_available", lambda _: False)
        first = await (await self.shop.new_customer()).order()
        sale = begin_cash_sale("key")
        fields = {name: getattr(sale, name) for name in sale.__struct_fields__}
        entry = replace(sale.entry, copied_from=first.id, ships_with=True)
        await self.shard.propose(BeginAddition(**fields | {"entry": entry}))
        await self.shard.propose(MarkOrder(None, None, first.id, "shipped", by="staff"))
        old_rules.restore()
        [step, _] = await self.shard.read(migration.plan_batch)
        commands = [DeleteAccount(first.user), step][:: 1 if deletes_first else -1]

        holder, running = self.connect(), []
        holder.execute("SELECT FROM s1.accounts FOR UPDATE")
        for process, command in zip(self.processes, commands, strict=True):
            running.append(process.groups["s1"].propose(command))
            await self.wait_for_lock_waits(len(running), *running)
        holder.rollback()
        for each in running:
            await each

        rows = await self.shard.read(lambda tables: tables.select(OrderRow, "TRUE"))
        # Once the first order is erased, no invoice shows whose the addition is.
        left = [sale.username] if deletes_first else []
        self.assertEqual([row.username for row in rows if row.username != "~"], left)

    async def test_deletion_first(self) -> None:
        await self.race(deletes_first=True)

    async def test_migration_first(self) -> None:
        await self.race(deletes_first=False)
