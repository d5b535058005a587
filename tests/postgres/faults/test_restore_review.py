"""A database that may have lost commits keeps its unpaid orders for a review."""

from msgspec.structs import replace

from cartnet.config.shop import ShopConfig
from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.restores import queries, rules
from cartnet.shop.restores.commands import FinishRestoreReview, FollowRestoreReview
from cartnet.shop.settings.cache import SettingsCache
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

    async def test_a_crash_is_not_mailed_as_a_restore(self) -> None:
        shop = await self.shop()
        inventory = shop.groups["it"]
        await sell(shop)
        self.first.control("stop", "-m", "immediate")
        self.first.control("start")
        await sell(shop)

        notices = await inventory.read(lambda t: t.select(OwnerNoticeRow, "TRUE"))
        settings = SettingsCache(ShopConfig())
        mail = notice_mail(settings, "a@b.test", notices, is_brief=False)
        self.assertNotIn("restored", mail.subject)
        self.assertIn("crash", mail.text)
        self.assertNotIn("went back", mail.text)
        self.assertIn("review", mail.subject)
        self.assertIsNotNone(await inventory.read(rules.latest))
