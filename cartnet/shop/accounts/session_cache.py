"""Caches the user of each session, for the audit log and rate limits.

It must never be used to authenticate, because it remembers expired sessions too.
"""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING

from twisted.internet.defer import CancelledError

from cartnet.base.errors import Refused
from cartnet.base.limits import SESSIONS_REMEMBERED_MAX
from cartnet.shop.accounts.session_tokens import hashed

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.shop.api.request_context import Asked


class Users:
    """A bounded map from the most recent sessions to their usernames.

    :param look_up: returns the user of a request's session, or raises ``Refused``.
    """

    def __init__(self, ask: Callable[[Asked], Awaitable[str]]) -> None:
        self._ask = ask
        self._users: OrderedDict[str, str] = OrderedDict()

    def note(self, token: str, user: str) -> None:
        """Remember the user of a session."""
        self._users[hashed(token)] = user
        if len(self._users) > SESSIONS_REMEMBERED_MAX:
            self._users.popitem(last=False)

    def known(self, token: str | None) -> str | None:
        """Return the user of a session, or None if it is not cached."""
        return None if token is None else self._users.get(hashed(token))

    async def learn(self, asked: Asked) -> None:
        """Look up and cache the user of a request's session, ignoring failures."""
        token = asked.request.session
        if token is None or self.known(token) is not None:
            return
        try:
            self.note(token, await self._ask(asked))
        except (Refused, CancelledError):
            return
