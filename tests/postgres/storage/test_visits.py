"""Visits on PostgreSQL, where the batches of two processes run concurrently."""

from datetime import date, timedelta

from cartnet.shop.visits.commands import RecordVisits
from cartnet.shop.visits.rules import SOURCES_PER_DAY_MAX, VISIT_DAYS_MAX
from cartnet.shop.visits.sources import Source
from cartnet.shop.visits.tables import VisitCountRow, VisitWriterRow
from tests.postgres.market import markets_on
from tests.postgres.two_processes import TwoProcessTestCase, concurrently
from tests.shop.visits.counting_shop import CountingShop, WebServer


def test_two_web_servers_lose_replies(engine: str) -> None:
    with markets_on(engine):
        shop = CountingShop()
        servers = WebServer(shop), WebServer(shop)
        for faults in (["lost reply"], ["unavailable", "lost reply"], [], [], []):
            for web in servers:
                web.faults += faults
                web.visit(Source("news", "email", "l'été"))
            shop.flush()

        assert shop.visits() == {"l'été": 10}


class VisitTests(TwoProcessTestCase):
    def today(self) -> str:
        return str(date(1970, 1, 1) + timedelta(seconds=self.shop.pool.now()))

    async def rows(self, kind: type) -> list:
        return await self.inventory.read(lambda tables: tables.select(kind, "TRUE"))

    async def test_racing_copies_count_once_and_within_the_limit(self) -> None:
        await self.open()
        today = self.today()

        async def send(writer: int, process: int) -> None:
            counts = tuple((f"{writer}.{n}", "", "", 1, False) for n in range(30))
            batch = RecordVisits(str(writer), 1, today, counts)
            await self.processes[process].groups["it"].propose(batch)

        await concurrently(send(writer, n) for writer in range(10) for n in (0, 1))

        rows = await self.rows(VisitCountRow)
        self.assertEqual(sum(row.visits for row in rows), 300)
        self.assertEqual(len(rows), SOURCES_PER_DAY_MAX + 1)

    async def test_old_rows_expire(self) -> None:
        await self.open()
        counts = (("direct", "", "", 1, True),)
        await self.inventory.propose(RecordVisits("a", 1, self.today(), counts))
        self.shop.advance_clock((VISIT_DAYS_MAX + 1) * 86_400)
        today = self.today()

        await self.inventory.propose(RecordVisits("b", 1, today, counts))

        self.assertEqual([row.day for row in await self.rows(VisitCountRow)], [today])
        self.assertEqual([row.writer for row in await self.rows(VisitWriterRow)], ["b"])
