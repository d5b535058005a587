"""Whose sessions are, to name and to count them by: never to let anybody in."""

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
    """Remembers the users of the newest sessions, also once these have ended.

    :param ask: finds out whose a request's session is, or raises ``Refused``.
    """

    def __init__(self, ask: Callable[[Asked], Awaitable[str]]) -> None:
        self._ask = ask
        self._users: OrderedDict[str, str] = OrderedDict()

    def note(self, token: str, user: str) -> None:
        """Remember whose a session is."""
        self._users[hashed(token)] = user
        if len(self._users) > SESSIONS_REMEMBERED_MAX:
            self._users.popitem(last=False)

    def known(self, token: str | None) -> str | None:
        """Return whose a session is, if that is remembered."""
        return None if token is None else self._users.get(hashed(token))

    async def learn(self, asked: Asked) -> None:
        """Find out whose a request's session is, if anybody can tell in time."""
        token = asked.request.session
        if token is None or self.known(token) is not None:
            return
        try:
            self.note(token, await self._ask(asked))
        except (Refused, CancelledError):
            return
