"""The background job that settles the orders of :mod:`.old_transfers`, and its calls.

An order's account may be on another shard, so only a job can compare their addresses.
It never finishes for good, because a restore can bring such orders back.
"""

from typing import Final, override

import msgspec

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.identity import GET_ACCOUNT
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.kept_orders.calls import OwnerArgs
from cartnet.shop.kept_orders.old_transfers import SettleOrder
from cartnet.shop.orders.tables import WAS_GIVEN_BY_LINK, OrderRow
from cartnet.shop.sessions.users import OPERATOR

PAUSE_SECONDS: Final = 10.0

_ORDERS_AT_ONCE_MAX: Final = 32


class UnsettledOwner(msgspec.Struct, frozen=True):
    """An owner of unsettled orders, or null if the shard has none to settle now."""

    owner: str | None


class SettleArgs(OwnerArgs, frozen=True):
    """Selects an owner's orders, and gives the email address of its account."""

    email: str | None


FIND_UNSETTLED: Final = Call(
    "find_unsettled_owner",
    NoArguments,
    "replica",
    response=UnsettledOwner,
    is_read=True,
    group="shard",
)

SETTLE: Final = Call(
    "settle_orders", SettleArgs, "replica", group="shard", since=versions.V16
)

CALLS: Final = (FIND_UNSETTLED, SETTLE)


def serve(dispatcher: Dispatcher) -> None:
    """Register a shard's handlers of the job's calls."""

    async def find(context: RequestContext[NoArguments]) -> UnsettledOwner:
        return await dispatcher.read_linearizable(context, _find_owner)

    async def settle(context: RequestContext[SettleArgs]) -> object:
        args = context.args

        def find_oldest(tables: Tables) -> list[OrderRow]:
            oldest = f"username = ? AND {WAS_GIVEN_BY_LINK} ORDER BY log_index LIMIT ?"
            return tables.select(OrderRow, oldest, args.owner, _ORDERS_AT_ONCE_MAX)

        for order in await dispatcher.read_linearizable(context, find_oldest):
            command = SettleOrder(order.order_id, args.owner, args.email)
            await dispatcher.propose(command, context.deadline)
        return {}

    dispatcher.serve(FIND_UNSETTLED, find)
    dispatcher.serve(SETTLE, settle)


def _find_owner(tables: Tables) -> UnsettledOwner:
    if not versions.SETTLED_OWNERS.is_available(group.writers_version(tables)):
        return UnsettledOwner(None)
    rows = tables.select(OrderRow, f"{WAS_GIVEN_BY_LINK} ORDER BY username LIMIT 1")
    return UnsettledOwner(rows[0].username if rows else None)


class SettlementJob(ShardJob):
    action = "check the owners of the older orders"

    @override
    async def serve(self, shard: Client) -> bool:
        try:
            owner = (await self.send(shard, FIND_UNSETTLED())).owner
        except ApiError as error:
            if error.code != "bad_request":
                raise
            owner = None  # The shard lacks `versions.SETTLED_OWNERS`.
        if owner is None:
            await pause(self._clock, PAUSE_SECONDS)
        else:
            await self.send(shard, SETTLE(owner, await self._find_email(shard, owner)))
        return True

    async def _find_email(self, shard: Client, owner: str) -> str | None:
        """Return the address of an owner's account, if it exists and has one."""
        is_alias = owner.startswith(ALIAS_PREFIX)
        for home in await self._shards.all(self._deadline()) if is_alias else [shard]:
            try:
                return (await self.send(home, GET_ACCOUNT(owner, OPERATOR))).email
            except ApiError as error:
                if error.code != "not_found":
                    raise
        return None
