"""Uploading reviews to a shop on PostgreSQL, also through two processes at once."""

import http.client
import json
from contextlib import closing
from functools import partial

import pytest

from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.product_reviews import queries, upload_rules
from cartnet.shop.product_reviews.upload_calls import (
    MATCH_REVIEWED_PRODUCTS,
    MatchProductsArgs,
    ProductKey,
)
from cartnet.shop.product_reviews.upload_rules import (
    AddUploadedReviews,
    RemoveUploadedReviews,
    UploadedReview,
)
from tests.importer.uploads.review_cases import CASES, check_case, open_shop
from tests.postgres.shop import record_round_trips
from tests.postgres.two_processes import TwoProcessTestCase, concurrently
from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX


def send_to(cluster, session, method, path, body=None):
    headers = {"Authorization": f"Bearer {session}"}
    if isinstance(body, dict):
        body, headers["Content-Type"] = json.dumps(body), "application/json"
    with closing(
        http.client.HTTPConnection(
            "127.0.0.1", cluster.console_port, timeout=CONDITION_SECONDS_MAX
        )
    ) as connection:
        connection.request(method, f"/api/v1{path}", body, headers)
        response = connection.getresponse()
        content = response.read()
    assert response.status == 200, content
    return json.loads(content)


@pytest.mark.parametrize("case", CASES)
def test_export_gives_the_right_reviews(tmp_path, engine, case):
    with temporary_cluster(
        tmp_path / "shop", {"lb": 1}, console=True, engine=engine, extra="[shard:s1]\n"
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            send = partial(send_to, cluster, operator.session)
            open_shop(send)
            check_case(send, case)


def upload(*fingerprints: str, item: str = "hat") -> AddUploadedReviews:
    return AddUploadedReviews(
        tuple(UploadedReview(f, item, 0, 4) for f in fingerprints)
    )


class ReviewUploadTests(TwoProcessTestCase):
    async def test_concurrent_uploads_store_each_review_once(self) -> None:
        self.patch(upload_rules, "UPLOADED_REVIEWS_MAX", 12)
        await self.open()
        await self.inventory.propose(PutItem(None, None, "hat", "Hat", 900, 9))

        async def add(fingerprint: str, process: int) -> None:
            store = self.processes[process].groups["it"]
            await store.propose(upload(fingerprint, "shared", "shared"))

        await concurrently(add(str(each), n) for each in range(10) for n in (0, 1))

        too_many = await self.inventory.propose(upload("a", "b"))
        unknown = await self.inventory.propose(upload("a", item="cap"))
        self.assertEqual((too_many.code, unknown.code), ("too_large", "not_found"))
        found = await self.inventory.read(lambda t: queries.get_ratings(t, ["hat"]))
        self.assertEqual(found.ratings["hat"].count, 11)
        self.assertEqual(await self.inventory.read(upload_rules.count_uploaded), 11)

    async def test_concurrent_removals_count_each_review_once(self) -> None:
        self.patch(upload_rules, "REMOVED_REVIEWS_MAX", 3)
        await self.open()
        await self.inventory.propose(PutItem(None, None, "hat", "Hat", 900, 9))
        await self.inventory.propose(upload(*"abcdefghijklm"))

        async def remove(process: int) -> None:
            await self.processes[process].groups["it"].propose(RemoveUploadedReviews())

        await concurrently(remove(n) for n in (0, 1, 0, 1))

        found = await self.inventory.read(lambda t: queries.get_ratings(t, ["hat"]))
        self.assertEqual(found.ratings["hat"].count, 1)
        self.assertEqual(await self.inventory.read(upload_rules.count_uploaded), 1)

    async def test_ids_are_matched_together(self) -> None:
        await self.open()
        await self.inventory.propose(PutItem(None, None, "7", "Hat", 900, 9))
        args = MatchProductsArgs(tuple(ProductKey("id", str(n)) for n in range(50)))

        with record_round_trips() as batches:
            found = await self.inventory.read(
                lambda tables: MATCH_REVIEWED_PRODUCTS.query(tables, args)
            )

        self.assertEqual([each.item for each in found.products if each], ["7"])
        self.assertLess(len(batches), 20)
