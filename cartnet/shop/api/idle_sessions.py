"""Expires idle sessions, without writing a Raft log entry for each request.

A session is set to expire after the idle timeout plus a margin. A request extends the
session, with a log entry, only if less than the idle timeout is left. No request waits
for that entry to commit.
"""

from collections import OrderedDict
from collections.abc import Awaitable
from functools import partial
from typing import Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.limits import SESSIONS_CACHED_MAX
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.store import Store
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.sessions.rules import time_left
from cartnet.shop.sessions.tokens import hash_token

SESSION_IDLE_SLACK_SHARE: Final = 0.1
"""The margin by which an idle session may outlive its idle timeout.

It is given as a fraction of that timeout. A session that is in use has to be extended,
with a log entry, at most once in each period of this length.
"""


class SessionKeepAlive:
    """Extends the sessions that one Raft group has issued, while they are in use.

    :param minutes: the idle timeout, or None if idle sessions do not expire.
    """

    def __init__(self, store: Store, clock: IReactorTime, minutes: int | None) -> None:
        self._store = store
        self._clock = clock
        self._idle_seconds = 60 * (minutes or 0)
        self._margin_seconds = round(self._idle_seconds * SESSION_IDLE_SLACK_SHARE)
        # For each session, the time until which it does not need to be extended.
        self._fresh_until: OrderedDict[str, float] = OrderedDict()

    @property
    def lifetime_seconds(self) -> int | None:
        """The lifetime to give a session now, or None if there is no idle timeout."""
        if not self._idle_seconds:
            return None
        return self._idle_seconds + self._margin_seconds

    def wrap(self, handler: Handler) -> Handler:
        """Wrap a handler so that each call counts as a use of its session."""
        return partial(self._call, handler) if self._idle_seconds else handler

    def _call(self, method: Handler, context: RequestContext) -> Awaitable[object]:
        token, seconds = context.request.session, self.lifetime_seconds
        if token is not None and seconds is not None and self._store.is_leader:
            session, now = hash_token(token), self._clock.seconds()
            if now >= self._fresh_until.get(session, now):
                self._mark_fresh(session, now + self._margin_seconds)
                Deferred.fromCoroutine(self._extend(session, seconds))
        return method(context)

    def _mark_fresh(self, session: str, until: float) -> None:
        self._fresh_until[session] = until
        self._fresh_until.move_to_end(session)
        if len(self._fresh_until) > SESSIONS_CACHED_MAX:
            self._fresh_until.popitem(last=False)

    async def _extend(self, session: str, seconds: int) -> None:
        started_at, now = self._clock.seconds(), self._store.now()
        try:
            # Read first, so that a made-up token cannot cause a log entry.
            remaining = await self._store.read(
                lambda tables: time_left(tables, session, time_at(tables, now))
            )
            if remaining is None:
                return
            if self._idle_seconds < remaining <= seconds:
                self._mark_fresh(session, started_at + remaining - self._idle_seconds)
            else:
                await self._store.propose(ExtendSession(session, seconds))
        except ApiError, CancelledError:
            self._fresh_until.pop(session, None)  # The next call tries again.
