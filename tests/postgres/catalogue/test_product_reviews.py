"""Product reviews on PostgreSQL, while two processes write them at once."""

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CommitImport,
    ContinueImport,
    PutItem,
    RemoveItem,
    StagedItem,
)
from cartnet.shop.product_reviews import queries
from cartnet.shop.product_reviews.commands import (
    ChangeProductReview,
    EraseOrderReviews,
    StoreProductReview,
)
from cartnet.shop.product_reviews.results import ProductRating
from tests.postgres.two_processes import TwoProcessTestCase, concurrently

SIZES = ("hat-S", "hat-M")


def put(item: str, group: str = "Hat") -> PutItem:
    return PutItem(None, None, item, "Hat", 900, 9, group=group, option=item)


class ProductReviewTests(TwoProcessTestCase):
    async def rating(self, item: str) -> ProductRating | None:
        found = await self.inventory.read(lambda t: queries.get_ratings(t, [item]))
        return found.ratings.get(item)

    async def test_each_order_counts_once(self) -> None:
        await self.open()
        for item in SIZES:
            await self.inventory.propose(put(item))
        orders = [f"s1id-{number}" for number in range(12)]

        async def review(order: str, process: int) -> None:
            store = self.processes[process].groups["it"]
            command = StoreProductReview(order, SIZES, SIZES[process], 1 + process)
            stored = await store.propose(command)
            if not isinstance(stored, CommandRejected):  # The other process was first.
                change = ChangeProductReview(None, None, stored.id, "published")
                await store.propose(change)

        await concurrently(review(order, n) for order in orders for n in (0, 1))

        read = self.inventory.read
        first = await read(lambda t: queries.list_published(t, "hat-S", None))
        rest = await read(lambda t: queries.list_published(t, "hat-M", first.next))
        reviews = first.reviews + rest.reviews
        self.assertEqual(len({each.id for each in reviews}), len(orders))
        average = round(sum(each.rating for each in reviews) / len(orders), 2)
        self.assertEqual(await self.rating("hat-S"), ProductRating(12, average))

        await self.inventory.propose(EraseOrderReviews(tuple(orders[1:])))
        left = await read(queries.list_reviewing_orders)
        self.assertEqual((left, (await self.rating("hat-M")).count), (orders[:1], 1))

        for item in SIZES:
            await self.inventory.propose(RemoveItem(None, None, item))
        await self.inventory.propose(put("hat-XL"))
        self.assertIsNone(await self.rating("hat-XL"))

        for item in SIZES:
            await self.inventory.propose(put(item))
        for item in SIZES:  # The group lives on, so its removed sizes count again.
            await self.inventory.propose(RemoveItem(None, None, item))
        rating = await self.rating("hat-XL")
        self.assertEqual(rating and rating.count, 1)

    async def test_a_removed_size_follows_its_group_until_a_job_empties_it(
        self,
    ) -> None:
        await self.open()
        propose = self.inventory.propose
        for item in SIZES:
            await propose(put(item))
        stored = await propose(StoreProductReview("s1id-1", SIZES, "hat-S", 5))
        await propose(ChangeProductReview(None, None, stored.id, "published"))

        await propose(RemoveItem(None, None, "hat-S"))
        await propose(put("hat-M", "Cap"))
        await propose(put("hat-XL"))

        self.assertEqual(await self.rating("hat-M"), ProductRating(1, 5))
        self.assertIsNone(await self.rating("hat-XL"))

        await propose(BeginImport(None, None, "b", True, 1))
        await propose(AddImportItems(None, None, "b", 0, (StagedItem("hat-XL"),)))
        await propose(CommitImport(None, None, "b", 1))
        await propose(ContinueImport())
        await propose(put("cap-XL", "Cap"))

        self.assertIsNone(await self.rating("cap-XL"))
