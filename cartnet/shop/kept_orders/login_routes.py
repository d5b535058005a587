"""Moves a guest's orders to her account when she logs in, at a balancer."""

from contextlib import suppress
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.calls import LOGIN, LoginArgs
from cartnet.shop.accounts.results import Session
from cartnet.shop.api.identity import GET_ACCOUNT
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.kept_orders import calls
from cartnet.shop.kept_orders.tickets import with_ticket
from cartnet.shop.orders.contacts import fold_term
from cartnet.shop.routing.routes import Routes

JOIN_SECONDS_MAX: Final = 2.0
"""The longest that a login waits for a guest's orders to join the account. After that,
they stay the guest's, and the account can still keep them by their private links.
"""


class JoiningLogin:
    """Extends ``login``, if its request carries a guest's session."""

    def __init__(self, routes: Routes, clock: IReactorTime) -> None:
        self._shards = routes.forwarder.shards
        self._rights = routes.rights
        self._clock = clock
        self._log_in = routes.replace(LOGIN, self._log_in_and_join)

    async def _log_in_and_join(self, context: RequestContext[LoginArgs]) -> Session:
        login = await self._log_in(context)
        assert isinstance(login, Session), "the route decodes its response"
        former = context.request.session
        if former is None or any(
            map(self._rights.is_inventory_session, (former, login.session))
        ):
            return login
        now = self._clock.seconds()
        deadline = now + min(JOIN_SECONDS_MAX, (context.deadline - now) / 2)
        with suppress(ApiError):
            await self._join(former, login.session, deadline)
        return login

    async def _join(self, guest: str, session: str, deadline: float) -> None:
        shard = await self._shards.find_issuer(guest, deadline)
        ask = calls.LIST_GUEST_EMAILS()
        found = await send(
            shard.call, ask, session=guest, resend=True, deadline=deadline
        )
        if not found.emails:
            return
        home = await self._shards.find_issuer(session, deadline)
        account = await send(
            home.call, GET_ACCOUNT(), session=session, resend=True, deadline=deadline
        )
        email = account.email
        if email is None or fold_term(email) not in found.emails:
            return

        async def join(owner: str, ticket: int = 0) -> None:
            call = calls.JOIN_ORDERS(owner, email, ticket)
            await send_raw(
                shard.call, call, session=guest, resend=True, deadline=deadline
            )

        if shard.group.name == home.group.name:
            await join(account.user)
        else:
            await with_ticket(
                home, session, shard, deadline, lambda t: join(t.alias, t.number)
            )
