"""Unsubscribing on PostgreSQL, where a sequence holds the last order number."""

import pytest

from cartnet.shop.unsubscribes.commands import RecordUnsubscribe
from tests.postgres.market import markets_on
from tests.postgres.two_processes import TwoProcessTestCase, check_out, concurrently
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.consent.unsubscribe_shop import ADA, CHECKS, UnsubscribingShop


@pytest.mark.usefixtures("true_wall_clock")
@pytest.mark.parametrize("check", CHECKS)
def test_on_postgresql(engine, check):
    with markets_on(engine):
        shop = UnsubscribingShop()
        check(shop)
        shop.stop()


class RaceTests(TwoProcessTestCase):
    async def test_record_covers_a_checkout_that_has_not_committed(self):
        await self.open()
        [shopper] = await self.shoppers(1)
        blocker = self.connect()
        blocker.execute("SELECT FROM it.items FOR UPDATE")
        checkout = check_out(shopper, None)
        await self.wait_for_lock_waits(1, checkout)

        record = await self.inventory.propose(RecordUnsubscribe(ADA))
        blocker.rollback()

        self.assertEqual((await checkout).number, record.last_number)
        self.assertEqual((await shopper.order()).number, record.last_number + 1)

    async def test_two_processes_record_one_address_at_once(self):
        await self.open()

        async def record(process):
            return await process.groups["it"].propose(RecordUnsubscribe(ADA))

        records = await concurrently(map(record, 4 * self.processes))

        self.assertEqual(len(set(records)), 1)
