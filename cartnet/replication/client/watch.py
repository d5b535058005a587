"""A subscription to a feed that fails over to another member when one is lost."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CONNECT_SECONDS_MAX,
    FEED_SILENCE_SECONDS_MAX,
    RETRY_SECONDS_MAX,
    RETRY_SECONDS_MIN,
)
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.replies import Reply
from cartnet.replication.rpc.requests import encode_request
lazy from cartnet.replication.client.link import Link
lazy from cartnet.replication.client.member_links import MemberLinks

Arguments = msgspec.Struct | dict[str, Any] | msgspec.Raw | None


@dataclass(frozen=True)
class FeedRequest:
    """The request that subscribes to a feed.

    :ivar resume: returns the arguments to resume with; called on each subscription.
    :ivar session: the session token, for a feed that belongs to a user.
    """

    call: str
    resume: Callable[[], Arguments]
    session: str | None = None


class Watch:
    """A subscription to a feed of events, which moves to another replica on failure.

    Any replica can serve a feed. Replicas are tried in random order, to spread the
    load. A user's subscription ends with the login session, because every replica would
    then reject it.

    :ivar stopped: no more callbacks will be made.
    """

    def __init__(
        self,
        members: MemberLinks,
        calls: CallTable,
        environment: Environment,
        feed: FeedRequest,
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None],
        on_end: Callable[[ApiError], None],
        on_stop: Callable[[Watch], None],
    ) -> None:
        self._members = members
        self._calls = calls
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        self._feed = feed
        self._on_event = on_event
        self._on_state = on_state
        self._on_end = on_end
        self._on_stop = on_stop
        self._random = environment.random
        self._links: list[Link] = []
        self._turn = 0
        self._link: Link | None = None
        self._request_id = 0
        self._is_live = False
        self._backoff_seconds = RETRY_SECONDS_MIN
        self._timer: IDelayedCall | None = None
        self.stopped = False

    def start(self) -> None:
        """Connect to the next member and subscribe there."""
        if {*self._links} != {*self._members.links.values()}:
            self._links = list(self._members.links.values())
            self._random.shuffle(self._links)
        link = self._links[self._turn % len(self._links)]
        self._turn += 1
        deadline = self._clock.seconds() + CONNECT_SECONDS_MAX
        reached: Deferred[bool] = self._members.wait_for_member(link, deadline)
        reached.addCallback(partial(self._subscribe, link))

    def _subscribe(self, link: Link, connected: bool) -> None:
        if self.stopped:
            return
        if not connected or not link.is_responsive:
            self._start_later()
            return
        self._link = link
        self._request_id = request_id = next(self._members.ids)
        link.feeds[request_id] = self._on_reply
        link.silence_listeners[request_id] = self.fail_over
        feed = self._feed
        args = self._calls.downgrade_arguments(
            link.peer_version, feed.call, feed.resume()
        )
        link.send_line(
            encode_request(request_id, feed.call, args, session=feed.session)
        )
        self._timer = self._real_clock.callLater(
            FEED_SILENCE_SECONDS_MAX, self.fail_over
        )

    def _on_reply(self, reply: Reply | None) -> None:
        if reply is None or reply.error is not None:
            if reply is not None:
                self._unregister()
            self._on_source_lost()
            if reply is not None and reply.error is not None:
                self._on_error(reply.error)
            return
        if reply.event is None:
            return  # The member has acknowledged the subscription.
        assert self._timer is not None
        self._timer.reset(FEED_SILENCE_SECONDS_MAX)
        self._backoff_seconds = RETRY_SECONDS_MIN
        if not self._is_live:
            self._is_live = True
            self._on_state(True)
        self._on_event(reply.event)

    def _on_error(self, error: ApiError) -> None:
        if error.code == "unauthenticated" and not self.stopped:
            self.stop()
            self._on_end(error)

    def fail_over(self) -> None:
        """Leave a silent or unsuitable replica, and subscribe at another one."""
        if self._link is not None:
            self._cancel()
            self._on_source_lost()

    def _cancel(self) -> None:
        link = self._unregister()
        request_id = next(self._members.ids)
        link.send_line(encode_request(request_id, "cancel", {"id": self._request_id}))

    def _unregister(self) -> Link:
        link = self._link
        assert link is not None
        link.feeds.pop(self._request_id, None)
        link.silence_listeners.pop(self._request_id, None)
        return link

    def _on_source_lost(self) -> None:
        self._link = None
        self._cancel_timer()
        if self.stopped:
            return
        if self._is_live:
            self._is_live = False
            self._on_state(False)
        self._start_later()

    def _start_later(self) -> None:
        # Back off, so that a refusing member or a stopped group is not flooded.
        self._timer = self._clock.callLater(self._backoff_seconds, self.start)
        self._backoff_seconds = min(2 * self._backoff_seconds, RETRY_SECONDS_MAX)

    def _cancel_timer(self) -> None:
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        self._timer = None

    def stop(self) -> None:
        """End the subscription. No callback is made afterwards."""
        if self.stopped:
            return
        self.stopped = True
        self._on_stop(self)
        self._cancel_timer()
        if self._link is not None:
            self._cancel()
            self._link = None
