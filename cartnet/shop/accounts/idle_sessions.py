"""Expires idle sessions, without a log entry for each request.

A session's expiry is set to the idle timeout plus a margin. Only a request that arrives
after the margin is used up extends the session with a log entry, and no request waits
for that entry.
"""

from __future__ import annotations

from collections import OrderedDict
from functools import partial
from typing import TYPE_CHECKING

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import SESSION_LEAD_SHARE, SESSIONS_REMEMBERED_MAX
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.session_tokens import hashed
from cartnet.shop.machines.commands import KeepSession

if TYPE_CHECKING:
    from collections.abc import Awaitable, Mapping

    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.objects.store import Store
    from cartnet.shop.api.request_context import Asked, Method


class Idleness:
    """Extends the sessions of one group while they are in use.

    :param minutes: the idle timeout, or None if idle sessions do not expire.
    """

    def __init__(self, store: Store, clock: IReactorTime, minutes: int | None) -> None:
        self._store = store
        self._clock = clock
        self._idle = 60 * (minutes or 0)
        self._lead = round(self._idle * SESSION_LEAD_SHARE)
        # For each session, the time until which it does not need to be extended.
        self._quiet_until: OrderedDict[str, float] = OrderedDict()

    @property
    def seconds(self) -> int | None:
        """The lifetime to give a session now, or None if there is no idle timeout."""
        if not self._idle or self._store.version < versions.IDLE:
            return None
        return self._idle + self._lead

    def around(self, methods: Mapping[str, Method]) -> Mapping[str, Method]:
        """Wrap call handlers so that each call counts as a use of its session."""
        if not self._idle:
            return methods
        return {name: partial(self._do, method) for name, method in methods.items()}

    def _do(self, method: Method, asked: Asked) -> Awaitable[object]:
        token, seconds = asked.request.session, self.seconds
        if token is not None and seconds is not None and self._store.leads:
            session, now = hashed(token), self._clock.seconds()
            if now >= self._quiet_until.get(session, now):
                self._quiet(session, now + self._lead)
                Deferred.fromCoroutine(self._keep(session, seconds))
        return method(asked)

    def _quiet(self, session: str, until: float) -> None:
        self._quiet_until[session] = until
        self._quiet_until.move_to_end(session)
        if len(self._quiet_until) > SESSIONS_REMEMBERED_MAX:
            self._quiet_until.popitem(last=False)

    async def _keep(self, session: str, seconds: int) -> None:
        began, now = self._clock.seconds(), self._store.now()
        try:
            # Read first, so that a made-up token cannot cause a log entry.
            left = await self._store.read(
                lambda tables: accounts.time_left(tables, session, time_at(tables, now))
            )
            if left is None:
                return
            if self._idle < left <= seconds:
                self._quiet(session, began + left - self._idle)
            else:
                await self._store.propose(KeepSession(session, seconds))
        except (Refused, CancelledError):
            self._quiet_until.pop(session, None)  # The next call tries again.
