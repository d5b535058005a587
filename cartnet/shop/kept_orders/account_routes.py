"""A balancer's routes that delete an account, or change its address, on all its shards.

The account's own shard gets the call first. It checks the caller and, for a deletion,
its open orders. If the account has other shards, it then refuses the call and names
them. The balancer changes those shards, and sends the call again. The account itself
thus changes last, so that an interrupted call can be repeated.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.accounts.calls import CHANGE_ACCOUNT, DELETE_ACCOUNT
from cartnet.shop.accounts.other_shards import UNHANDLED
from cartnet.shop.api.sender import send
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX, has_open_orders
from cartnet.shop.kept_orders import calls
from cartnet.shop.orders.other_shards import reach
from cartnet.shop.sessions.users import OPERATOR

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.accounts.calls import ChangeAccountArgs, DeleteAccountArgs
    from cartnet.shop.api.call import BoundCall
    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.routing.routes import Routes


class _Unhandled(msgspec.Struct):
    """The details with which an account's shard refuses to go first."""

    shards: tuple[str, ...]
    alias: str
    email: str | None


type _Change = Callable[[RequestContext, _Unhandled, list[Client]], Awaitable[None]]


class AccountChangeRoutes:
    """Extends ``delete_account`` and ``change_account`` to all shards of an account."""

    def __init__(self, routes: Routes) -> None:
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        changes: Any = (DELETE_ACCOUNT, _erase), (CHANGE_ACCOUNT, self._change_email)
        for call, change in changes:
            routes.replace(call, partial(self._apply, routes.find(call), change))

    async def _apply(
        self,
        at_home: Handler,
        change: _Change,
        context: RequestContext[DeleteAccountArgs],
    ) -> Any:
        handled: tuple[str, ...] = ()
        # A third round is needed only if the account gains a shard meanwhile.
        while True:
            args = replace(context.args, handled_shards=handled)
            try:
                return await at_home(replace(context, args=args))
            except ApiError as error:
                if error.details.get("reason") != UNHANDLED:
                    raise
                account = msgspec.convert(error.details, _Unhandled)
            reached = await reach(self._forwarder, account.shards, context.deadline)
            reached.require_all()
            await change(context, account, reached.shards)
            handled = account.shards

    async def _change_email(
        self,
        context: RequestContext[ChangeAccountArgs],
        account: _Unhandled,
        shards: list[Client],
    ) -> None:
        args, deadline, staff = context.args, context.deadline, None
        if args.user is not None:
            staff = (await self._rights.find(context.request.session, deadline)).user
        call = calls.CHANGE_OWNED_EMAIL(account.alias, args.email, account.email, staff)
        await _ask_all(shards, call, deadline)


async def _erase(
    context: RequestContext, account: _Unhandled, shards: list[Client]
) -> None:
    """Anonymise an account's orders on some shards, unless any of them is open."""
    deadline = context.deadline
    lists = await _ask_all(
        shards, calls.LIST_OPEN_OWNED_ORDERS(account.alias), deadline
    )
    if ids := [order for each in lists for order in each.orders]:
        has_open_orders("account", ids[:OPEN_ORDERS_LISTED_MAX]).raise_()
    await _ask_all(shards, DELETE_ACCOUNT(user=account.alias, by=OPERATOR), deadline)


async def _ask_all[T](
    shards: list[Client], call: BoundCall[T], deadline: float
) -> list[T]:
    return await gather(
        send(shard.call, call, resend=True, deadline=deadline) for shard in shards
    )
