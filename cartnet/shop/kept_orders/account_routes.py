"""A balancer's routes that change and delete an account on all its shards.

The account's own shard gets the call first, and checks the caller. If the account has
other shards, it then refuses the call and names them. The balancer corrects or erases
the orders there, and sends the call again. The account itself thus goes last, so that
an interrupted call can be repeated.
"""

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.calls import (
    CHANGE_ACCOUNT,
    DELETE_ACCOUNT,
    ChangeAccountArgs,
    DeleteAccountArgs,
)
from cartnet.shop.accounts.other_shards import UNHANDLED
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.identity import OwnAccount
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX, has_open_orders
from cartnet.shop.kept_orders import calls
from cartnet.shop.routing.reach import reach
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import OPERATOR


class _Unhandled(msgspec.Struct):
    """The details of a refused deletion: other shards must erase orders first."""

    shards: tuple[str, ...]
    alias: str
    ticket: int


class _Uncorrected(msgspec.Struct):
    """The details of a refused change: other shards must correct orders first."""

    shards: tuple[str, ...]
    alias: str
    email: str | None
    by: str | None


class OtherShardRoutes:
    """Extends ``change_account`` and ``delete_account`` to all shards of an account."""

    def __init__(self, routes: Routes) -> None:
        self._forwarder = routes.forwarder
        self._delete_at_home = routes.replace(DELETE_ACCOUNT, self._delete)
        self._change_at_home = routes.replace(CHANGE_ACCOUNT, self._change)

    async def _change(
        self, context: RequestContext[ChangeAccountArgs]
    ) -> Response[OwnAccount]:
        args, deadline = context.args, context.deadline
        # A third round is needed only if somebody else changes the address meanwhile.
        while True:
            try:
                return await self._change_at_home(replace(context, args=args))
            except ApiError as error:
                if error.details.get("reason") != UNHANDLED:
                    raise
                account = msgspec.convert(error.details, _Uncorrected)
            reached = await reach(self._forwarder, account.shards, deadline)
            reached.require_all()
            old, new = account.email, args.email
            call = calls.CHANGE_ALIAS_EMAIL(account.alias, old, new, account.by)
            await _ask_all(reached.shards, call, deadline)
            args = replace(args, replaced_email=old or "")

    async def _delete(self, context: RequestContext[DeleteAccountArgs]) -> object:
        fenced_ticket = 0
        # A third round is needed only if the account tries to keep an order meanwhile.
        while True:
            args = replace(context.args, fenced_ticket=fenced_ticket)
            try:
                return await self._delete_at_home(replace(context, args=args))
            except ApiError as error:
                if error.details.get("reason") != UNHANDLED:
                    raise
                account = msgspec.convert(error.details, _Unhandled)
            reached = await reach(self._forwarder, account.shards, context.deadline)
            reached.require_all()
            await _erase(account, reached.shards, context.deadline)
            fenced_ticket = account.ticket


async def _erase(account: _Unhandled, shards: list[Client], deadline: float) -> None:
    """Anonymise an account's orders on some shards, unless any of them is open."""
    fence = calls.FENCE_ALIAS(account.alias, account.ticket)
    lists = await _ask_all(shards, fence, deadline)
    if ids := [order for each in lists for order in each.orders]:
        has_open_orders("account", ids[:OPEN_ORDERS_LISTED_MAX]).raise_()
    await _ask_all(shards, DELETE_ACCOUNT(user=account.alias, by=OPERATOR), deadline)


async def _ask_all[T](
    shards: list[Client], call: BoundCall[T], deadline: float
) -> list[T]:
    return await gather(
        send(shard.call, call, resend=True, deadline=deadline) for shard in shards
    )
