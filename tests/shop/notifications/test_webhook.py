"""Tests for webhooks, against a real HTTP server."""

import base64
import hashlib
import hmac
from typing import Any, override

import msgspec
from twisted.internet import reactor as global_reactor
from twisted.internet.defer import CancelledError, Deferred
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET, Site

from cartnet.config.notifications import Webhook
from cartnet.shop.notifications.errors import SubscriberGone, Undelivered
from cartnet.shop.notifications.webhook import WebhookSubscriber
from cartnet.shop.orders.feed import FeedEvent

reactor: Any = global_reactor
SECRET = b"s" * 24
EVENT = FeedEvent("feed-7", msgspec.Raw(b'{"id":"s1-3","status":"placed"}'))


class WebhookEndpoint(Resource):
    """Responds with the configured status, or never if that is None."""

    isLeaf = True  # noqa: N815 (Twisted's name)

    def __init__(self) -> None:
        super().__init__()
        self.status: int | None = 204
        self.retry_after: str | None = None
        self.requests: list[tuple[dict[str, str], bytes]] = []
        self.request_received: Deferred[None] = Deferred()

    @override
    def render(self, request: Any) -> Any:
        headers = {
            name.decode().lower(): values[0].decode()
            for name, values in request.requestHeaders.getAllRawHeaders()
        }
        self.requests.append((headers, request.content.read()))
        if self.status is None:
            self.request_received.callback(None)
            return NOT_DONE_YET
        request.setResponseCode(self.status)
        if self.retry_after is not None:
            request.setHeader("Retry-After", self.retry_after)
        if self.status == 302:
            request.setHeader("Location", "/elsewhere")
        return b""


class WebhookTests(TestCase):
    def setUp(self) -> None:
        self.server = WebhookEndpoint()
        port = reactor.listenTCP(0, Site(self.server), interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        self.port = port.getHost().port
        self.subscriber = self.subscriber_for(f"http://127.0.0.1:{self.port}/hook?a=1")

    def subscriber_for(self, url: str) -> WebhookSubscriber:
        return WebhookSubscriber(
            Webhook("books", url, SECRET), reactor, lambda: 1_700.9
        )

    async def failure_reason(self, subscriber: WebhookSubscriber) -> str:
        try:
            await subscriber.send(EVENT)
        except Undelivered as undelivered:
            return str(undelivered)
        raise AssertionError("the event was accepted")

    async def test_event_is_signed(self) -> None:
        """The body is the feed's event, signed according to Standard Webhooks."""
        await self.subscriber.send(EVENT)

        [(headers, body)] = self.server.requests
        self.assertEqual(
            body, b'{"cursor":"feed-7","order":{"id":"s1-3","status":"placed"}}'
        )
        self.assertEqual(headers["webhook-id"], "feed-7")
        self.assertEqual(headers["webhook-timestamp"], "1700")
        digest = hmac.digest(SECRET, b"feed-7.1700." + body, hashlib.sha256)
        self.assertEqual(
            headers["webhook-signature"], f"v1,{base64.b64encode(digest).decode()}"
        )
        self.assertEqual(headers["content-type"], "application/json")

    async def test_other_statuses_are_failures(self) -> None:
        """Only 2xx acknowledges an event, and redirects are not followed."""
        for status in (500, 404, 302):
            self.server.status = status
            reason = await self.failure_reason(self.subscriber)
            self.assertEqual(reason, f"it answers with status {status}")
        self.assertEqual(len(self.server.requests), 3)

    async def test_410_means_gone(self) -> None:
        """410 is reported as a subscriber that wants no more events."""
        self.server.status = 410
        with self.assertRaises(SubscriberGone):
            await self.subscriber.send(EVENT)

    async def test_retry_after(self) -> None:
        """Retry-After is read as seconds or as any of HTTP's three date formats."""
        self.server.status = 429
        for header, seconds in {
            "120": 120,
            "Thu, 01 Jan 1970 01:00:00 GMT": 3600 - 1700.9,
            "Thursday, 01-Jan-70 01:00:00 GMT": 3600 - 1700.9,
            "Thu Jan  1 01:00:00 1970": 3600 - 1700.9,
            "Thu, 01 Jan 1970 00:00:01 GMT": 0,
            "Thu, 99 Jan 1970 01:00:00 GMT": 0,
            "-5": 0,
            "nan": 0,
            "": 0,
        }.items():
            self.server.retry_after = header
            with self.assertRaises(Undelivered) as caught:
                await self.subscriber.send(EVENT)
            self.assertEqual(caught.exception.retry_after, seconds, header)

    async def test_url_credentials_become_basic_auth(self) -> None:
        """``user:password@`` is percent-decoded and sent as Basic authentication."""
        host = f"127.0.0.1:{self.port}"
        await self.subscriber_for(f"http://ann:p%2Fw:@%C3%A4@{host}/a@b").send(EVENT)
        await self.subscriber_for(f"http://{host}/a@b?next=http://c:d@e").send(EVENT)

        [(first, _), (second, _)] = self.server.requests
        expected = base64.b64encode("ann:p/w:@ä".encode()).decode()
        self.assertEqual(first["authorization"], f"Basic {expected}")
        self.assertEqual(first["host"], host)
        self.assertNotIn("authorization", second)

    async def test_password_not_shown(self) -> None:
        """No error repeats the password, even if it makes the URL invalid."""
        self.server.status = 401
        for password in ("hunter2", "hunter2/x", "hunter2#x", "hunter2?x"):
            url = f"http://127.0.0.1:{password}@127.0.0.1:{self.port}/"
            self.assertNotIn(
                "hunter2", await self.failure_reason(self.subscriber_for(url))
            )
            self.assertNotIn("hunter2", repr(Webhook("books", url, SECRET)))

    async def test_connection_error_is_one_line(self) -> None:
        reason = await self.failure_reason(self.subscriber_for("http://127.0.0.1:1/"))
        self.assertIn("refused", reason)
        self.assertNotIn("\n", reason)

    async def test_cancelling_aborts_the_request(self) -> None:
        """Cancelling raises CancelledError, however Twisted wraps it."""
        self.server.status = None
        sending = Deferred.fromCoroutine(self.subscriber.send(EVENT))
        await self.server.request_received

        sending.cancel()

        with self.assertRaises(CancelledError):
            await sending
