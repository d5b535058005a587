"""A database that may have lost commits keeps its unpaid orders for a review."""

from __future__ import annotations

from msgspec.structs import replace

from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.restores import queries, rules
from cartnet.shop.restores.commands import FinishRestoreReview, FollowRestoreReview
from tests.postgres.server_pair import ServerPairTestCase, sell


class ReviewTests(ServerPairTestCase):
    async def test_an_expiry_is_the_first_command_after_a_restore(self) -> None:
        shop = await self.shop()
        shard, inventory = shop.groups["s1"], shop.groups["it"]
        order = (await sell(shop)).order
        self.assertIsNone(await inventory.read(rules.latest))
        shop.advance_clock(7200)
        self.dump()
        self.restore_dump()

        await shard.clean_up()

        later = (await sell(shop)).order
        unpaid = (await shard.read(queries.list_orders)).unpaid
        self.assertEqual([each.id for each in unpaid.orders], [order.id])
        review = await inventory.read(rules.latest)
        self.assertEqual(review.last_number, order.number)
        self.assertEqual(review.next_number, later.number)
        (mail,) = await inventory.read(lambda t: t.select(OwnerNoticeRow, "TRUE"))
        self.assertEqual(mail.kind, "restore_review")

        await inventory.propose(FinishRestoreReview())
        finished = await inventory.read(rules.latest)
        self.assertEqual(finished, replace(review, is_finished=1))
        await shard.propose(FollowRestoreReview(finished))
        await shard.clean_up()
        rows = await shard.read(lambda t: t.select(OrderRow, "TRUE ORDER BY number"))
        self.assertEqual([row.status for row in rows], ["cancelled", "unpaid"])
