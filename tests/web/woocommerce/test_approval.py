"""Tests of ``/wc-auth``, with a fake in place of the HTTP client."""

import json
from typing import Any

from twisted.internet.defer import Deferred, fail, succeed

from cartnet.shop.notifications.errors import Undelivered
from cartnet.web.woocommerce import approval
from tests.web.woocommerce.app_fixture import AppTestCase

APPROVED = {
    "name": "labels",
    "scope": "read",
    "user_id": "7",
    "callback_url": "https://app.example/key",
}


class ApprovalTests(AppTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.posted: list[Any] = []
        self.answer = succeed(200)
        self.patch(approval, "post", self.post)

    async def post(
        self, reactor: Any, url: str, body: bytes, headers: Any, *, allow_private: bool
    ) -> int:
        self.assertEqual((url, allow_private), (APPROVED["callback_url"], False))
        self.posted.append(json.loads(body))
        return await self.answer

    def key_works(self) -> bool:
        return self.wc("GET", "orders", key=self.posted[-1]).status == 200

    def test_the_app_gets_a_working_key(self) -> None:
        self.assertEqual(self.staff("POST", "/apps/approve", APPROVED).status, 204)
        self.assertEqual(self.posted[0]["user_id"], "7")
        self.assertTrue(self.key_works())

    def test_the_key_is_revoked_unless_the_app_answers_200(self) -> None:
        for answer in (succeed(204), fail(Undelivered("it is down")), Deferred()):
            self.answer = answer
            client, bearer = self.console.connect(), f"Bearer {self._session}"
            client.send("POST", "/api/v1/apps/approve", APPROVED, Authorization=bearer)
            self.console.clock.advance(20)
            self.assertIn(b"did not take its key", client.read_response().body)
            self.assertFalse(self.key_works())

    def test_nothing_is_sent_for_a_refused_approval(self) -> None:
        self.assertEqual(
            self.console.api("POST", "/apps/approve", APPROVED).status, 401
        )
        foreign = {
            "Origin": "https://app.example",
            "Authorization": f"Bearer {self._session}",
        }
        self.assertEqual(
            self.console.api("POST", "/apps/approve", APPROVED, **foreign).status, 403
        )
        for url in ("http://app.example/", "https://a.example@b.example/", ""):
            body = APPROVED | {"callback_url": url}
            self.assertEqual(self.staff("POST", "/apps/approve", body).status, 400)
        self.console.outside.decide(is_rehearsal=True)
        self.assertEqual(self.staff("POST", "/apps/approve", APPROVED).status, 409)
        self.assertEqual(self.posted, [])
