"""Serves the product feed to anyone, and its report to staff."""

import math
from collections.abc import Mapping
from typing import Final

import msgspec
from twisted.internet.defer import DeferredLock
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.address import client_network
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.feeds.build import Feed
from cartnet.web.feeds.google import DECLARATION
from cartnet.web.files.response_stream import ResponseStream
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, HttpCaller, reject_cross_origin
from cartnet.web.http.responses import respond

FEED_REPORT: Final = "/api/v1/feed-report"

FEED_SECONDS: Final = 300
"""A web server reuses the product feed for this long, or until a drop or a sale."""

FEED_RETRY_SECONDS: Final = 30
"""The pause before a web server tries again to build the product feed."""

FEED_DOWNLOADS_MAX: Final = 64
"""The most downloads of the product feed that a web server runs at once."""

FEED_CLIENT_DOWNLOADS_MAX: Final = 8
"""The most concurrent downloads of the product feed by one IPv4 address or IPv6 /64."""

FEED_DOWNLOAD_SECONDS_MAX: Final = 1800
"""The longest download of the product feed. It keeps a temporary file open."""

_KEEP_ALIVE_SECONDS: Final = 20


class FeedHandlers:
    """Builds the feed on demand, one pass at a time."""

    def __init__(
        self,
        calls: CallDispatcher,
        inventory: Client,
        settings: SettingsCache,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._calls = calls
        self._inventory = inventory
        self._settings = settings
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        self._wall = environment.wall
        self._logger = logger
        self._lock = DeferredLock()
        self._feed: Feed | None = None
        self._built_at = -math.inf
        self._clients: list[str] = []  # One entry for each running download.

    async def report(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Build the feed again, and return its report."""
        reject_cross_origin(request)
        await ShopClient(self._calls, self._clock, request).require_right("catalogue")
        # Join a pass that is under way, so that reloading the page queues no more.
        if not self._lock.locked:
            self._built_at = -math.inf
        return respond(request, msgspec.json.encode((await self._get()).report))

    async def download(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Send the whole feed or fail, because Google drops the items that it lacks."""
        client = client_network(HttpCaller(request).address)
        if (
            len(self._clients) >= FEED_DOWNLOADS_MAX
            or self._clients.count(client) >= FEED_CLIENT_DOWNLOADS_MAX
        ):
            raise ApiError("overloaded", "The feed is busy. Try again later.")
        stream, abort = ResponseStream(request), request.channel.forceAbortClient
        timeout = self._clock.callLater(FEED_DOWNLOAD_SECONDS_MAX, abort)
        self._clients.append(client)
        try:
            feed, offset = await self._wait_for_feed(request, stream), 0
            has_body = request.method != b"HEAD"
            while has_body and not stream.closed and (chunk := feed.read(offset)):
                await stream.write(chunk)
                offset += len(chunk)
        except ApiError, OSError:
            if not request.startedWriting:
                raise
            abort()
        finally:
            self._clients.remove(client)
            stream.close()
            if timeout.active():
                timeout.cancel()
        return b""

    async def _wait_for_feed(
        self, request: HttpRequest, stream: ResponseStream
    ) -> Feed:
        """Start the response. During a long pass, blank lines keep proxies waiting."""

        def write_line() -> None:
            if not stream.closed:
                request.setHeader("Content-Type", "application/xml; charset=utf-8")
                request.write(b"\n" if request.startedWriting else DECLARATION)

        keep_alive = LoopingCall(write_line)
        keep_alive.clock = self._clock
        keep_alive.start(_KEEP_ALIVE_SECONDS, now=False)
        try:
            feed = await self._get()
        finally:
            keep_alive.stop()
        write_line()
        return feed

    async def _get(self) -> Feed:
        shop, url = await self._settings.get(), self._settings.config.url
        if url is None:
            advice = "Ask whoever runs your server to set [shop] url in cartnet.ini."
            raise ApiError("not_found", f"The feed needs the shop's address. {advice}")
        if shop.currency is None and not self._settings.is_loading:
            advice = "Choose one under Settings."
            raise ApiError("not_found", f"The feed needs a currency. {advice}")
        async with self._lock:
            age_max = FEED_SECONDS if self._feed else FEED_RETRY_SECONDS
            is_due = self._real_clock.seconds() - self._built_at >= age_max
            is_wrong = self._feed is not None and (
                self._feed.is_closed != shop.closed
                or self._wall() >= self._feed.changes_at
            )
            if (is_due or is_wrong) and not self._settings.is_loading:
                self._feed = None
                try:
                    feed = Feed(shop, url.rstrip("/"))
                    await feed.build(self._inventory, self._clock, self._wall())
                    self._feed = feed
                except ApiError as error:
                    self._logger.info("no product feed: {why}", why=error.message)
                except Exception:
                    # Whatever the cause, anonymous requests must not each start a pass.
                    self._logger.failure("cannot write the product feed")
                self._built_at = self._real_clock.seconds()
            if self._feed is None:
                message = "The feed cannot be built right now. Try again later."
                details = {"retry_after": FEED_RETRY_SECONDS}
                raise ApiError("unavailable", message, details)
            return self._feed
