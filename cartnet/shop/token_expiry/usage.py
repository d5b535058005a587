"""Records the API tokens' last use, with at most one log entry an hour for each."""

from collections import OrderedDict
from typing import Final

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import ApiError
from cartnet.base.limits import SESSIONS_CACHED_MAX
from cartnet.shop.accounts.apps.machine import RecordAppUse
from cartnet.shop.accounts.tables import ApiTokenRow
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.sessions.tokens import hash_token

_INTERVAL_SECONDS: Final = 3600


class TokenUseRecorder:
    """Watches the inventory's requests, because that group checks every token.

    No request waits for the record.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._store = dispatcher.store
        self._clock = dispatcher.environment.clock
        self._seen_at: OrderedDict[str, float] = OrderedDict()
        dispatcher.guard = self._on_request

    def _on_request(self, context: RequestContext) -> None:
        store, token = self._store, context.request.session or ""
        if not (store.is_leader and token.startswith(f"{store.group.name}.")):
            return
        session, now = hash_token(token), self._clock.seconds()
        seen_at = self._seen_at.get(session)
        if seen_at is None or now - seen_at >= _INTERVAL_SECONDS:
            self._seen_at[session] = now
            if len(self._seen_at) > SESSIONS_CACHED_MAX:
                self._seen_at.popitem(last=False)
            Deferred.fromCoroutine(self._record(session))

    async def _record(self, session: str) -> None:
        now = self._store.now()
        try:
            # Read first, so that a made-up token cannot cause a log entry.
            row = await self._store.read(lambda each: each.get(ApiTokenRow, session))
            if row is None or row.app_key is not None:  # Apps have their own recorder.
                return
            if now - (row.used_at or 0) >= _INTERVAL_SECONDS:
                await self._store.propose(RecordAppUse(session, now, ()))
        except ApiError, CancelledError:
            self._seen_at.pop(session, None)  # The next call tries again.
