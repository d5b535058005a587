"""Leases, revocations and rate limits keep the real clock while a server is stalled."""

from dataclasses import replace

from twisted.internet.task import Clock

from cartnet.shop.accounts.routes import REGISTRATIONS_PER_MINUTE_MAX
from cartnet.shop.api.session_watch import OPERATOR_WATCH_SECONDS
from cartnet.web.pages.lease import PAGE_LEASE_SECONDS
from tests.shop.api.balancer_fixture import FakeCaller, request_for
from tests.shop.market import Sink
from tests.web import http_harness
from tests.web.pages.shop_fixture import PagesTestCase


class StallTests(PagesTestCase):
    """Only the real clock advances in these tests."""

    caches_pages = True

    def setUp(self):
        self.real_clock, seams = Clock(), http_harness.memory_seams
        self.patch(
            http_harness,
            "memory_seams",
            lambda *args: replace(seams(*args), real_clock=self.real_clock),
        )
        super().setUp()

    def test_cached_page_is_checked_again(self):
        self.put("lamp", "Old name")
        self.get("/items/lamp")
        self.put("lamp", "New name")
        self.assertIn(b"Old name", self.get("/items/lamp"))

        self.real_clock.advance(PAGE_LEASE_SECONDS)

        self.assertIn(b"New name", self.get("/items/lamp"))

    def test_watch_ends_after_its_session(self):
        session = self.console.operator()
        request = request_for("watch_inventory", {"all": True}, session=session)
        self.console.refresh_catalogue()
        watching = self.successResultOf(self.console.router.call(request, FakeCaller()))
        sink = Sink()
        self.addCleanup(watching.subscribe(sink).cancel)
        self.console.api("DELETE", "/session", Authorization=f"Bearer {session}")
        self.assertIsNone(sink.ended)

        self.real_clock.advance(OPERATOR_WATCH_SECONDS)

        self.assertEqual(sink.ended.code, "unauthenticated")

    def test_rate_limit_ends(self):
        def create_guest():
            return self.console.api(
                "POST", "/session/guest", {}, address="192.0.2.7"
            ).status

        statuses = [create_guest() for _ in range(REGISTRATIONS_PER_MINUTE_MAX + 1)]
        self.assertEqual(statuses[-2:], [201, 429])

        self.real_clock.advance(60)

        self.assertEqual(create_guest(), 201)
