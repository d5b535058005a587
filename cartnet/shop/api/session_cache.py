"""Caches the user of each session, for the audit log and rate limits.

It must never be used to authenticate, because it remembers expired sessions too.
"""

from collections import OrderedDict
from collections.abc import Awaitable, Callable

from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.limits import SESSIONS_CACHED_MAX
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.sessions.tokens import hash_token


class SessionUserCache:
    """A bounded map from the most recent sessions to their usernames.

    :param look_up: returns the user of a request's session, or raises ``ApiError``.
    """

    def __init__(self, look_up: Callable[[RequestContext], Awaitable[str]]) -> None:
        self._look_up = look_up
        self._users: OrderedDict[str, str] = OrderedDict()

    def put(self, token: str, user: str) -> None:
        self._users[hash_token(token)] = user
        if len(self._users) > SESSIONS_CACHED_MAX:
            self._users.popitem(last=False)

    def get(self, token: str | None) -> str | None:
        return None if token is None else self._users.get(hash_token(token))

    async def load(self, context: RequestContext) -> None:
        """Look up and cache the user of a request's session, ignoring failures."""
        token = context.request.session
        if token is None or self.get(token) is not None:
            return
        try:
            self.put(token, await self._look_up(context))
        except ApiError, CancelledError:
            return
