"""Pings to a real HTTP server that answers as heartbeat monitors do."""

import pytest
from twisted.internet import reactor
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET, Site

from cartnet.base.timeouts import pause
from cartnet.shop.notifications.ping import PING_SECONDS_MAX, Ping

TARGET = b"/api/push/t0ken?status=up&msg=OK&ping="


class Monitor(Resource):
    """Sends ``reply``. A reply without a status begins, and never ends."""

    isLeaf = True  # noqa: N815 (Twisted's name)

    def __init__(self):
        super().__init__()
        self.reply, self.requests, self.ends = (200, b'{"ok":true}'), [], []

    def render(self, request):
        self.requests.append((request.method, request.uri))
        self.ends.append(request.notifyFinish().addErrback(lambda _: None))
        status, body = self.reply
        if status is None:
            if body:
                request.write(body)
            return NOT_DONE_YET
        request.setResponseCode(status)
        return body


@pytest.mark.standard
class PingTests(TestCase):
    def setUp(self):
        self.monitor, self.clock, self.events = Monitor(), Clock(), []
        site = Site(self.monitor, timeout=None)
        self.port = reactor.listenTCP(0, site, interface="127.0.0.1")
        url = f"http://127.0.0.1:{self.port.getHost().port}{TARGET.decode()}"
        self.ping = Ping(url, reactor, self.clock, Logger(observer=self.events.append))

    async def tearDown(self):
        for each in self.monitor.ends:
            await each
        await self.port.stopListening()
        await pause(reactor, 0.02)

    def logged(self):
        lines = [formatEvent(each) for each in self.events]
        self.assertNotIn("t0ken", "".join(lines))
        return [line.removeprefix("[alerts] ping ") for line in lines]

    async def start_hanging(self, body):
        self.monitor.reply, count = (None, body), len(self.monitor.requests)
        sending = Deferred.fromCoroutine(self.ping.send())
        while len(self.monitor.requests) == count:
            await pause(reactor, 0.005)
        await pause(reactor, 0.005)
        return [sending]

    async def test_url_is_requested_as_it_is(self):
        await self.ping.send()

        self.assertEqual(self.monitor.requests, [(b"GET", TARGET)])
        self.assertEqual(self.logged(), [])

    async def test_each_failure_is_logged_once(self):
        unknown = 200, b"OK (not found)"
        for self.monitor.reply in (unknown, unknown, (404, b""), (200, b"OK")):
            await self.ping.send()

        self.assertEqual(
            self.logged(),
            [
                "has failed: the monitor answers OK (not found); check the URL",
                "has failed: the monitor answers with status 404; check the URL",
                "works again",
            ],
        )

    async def test_endless_body_is_not_read(self):
        self.monitor.reply = None, bytes(1000)

        await self.ping.send()

        self.assertEqual(self.logged(), [])

    async def test_timeout(self):
        for body in (b"", b"O"):
            [sending] = await self.start_hanging(body)
            self.clock.advance(PING_SECONDS_MAX)
            await sending

        self.assertEqual(self.logged(), ["has failed: no answer within 10 s"])

    async def test_cancellation_is_passed_on(self):
        """Otherwise a leader that steps down would go on checking."""
        for body in (b"", b"O"):
            [sending] = await self.start_hanging(body)
            sending.cancel()
            await self.assertFailure(sending, CancelledError)
