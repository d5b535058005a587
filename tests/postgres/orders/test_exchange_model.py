"""PostgreSQL agrees with the model of exchanges, to the unit and the cent."""

from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.exchange_model.walk import SITUATIONS, Walk


class ModelTests(DatabaseTestCase):
    timeout = 600

    async def test_long_walk(self):
        events = []
        process = Process(self.engine, self.folder, events)
        self.addCleanup(until, is_reactor_idle)
        self.addCleanup(process.groups.stop)
        await process.open()
        walk = Walk(process.ask, process.operator, seed=4)
        await walk.open_shop()

        await walk.take(1_000)

        self.assertEqual(SITUATIONS - set(walk.model.seen), set())
        self.assertEqual([each for each in events if "log_failure" in each], [])
