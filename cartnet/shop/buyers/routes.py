"""A balancer's route for the list of buyers.

A guest's orders can be on any shard, so every shard must respond. The route walks all
orders, newest first, and lists a buyer only at her last one.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Final, TypeVar

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.api.sender import send
from cartnet.shop.buyers import calls
from cartnet.shop.order_index.indexer import INDEX_ORDERS
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.search import OrderPosition
from cartnet.shop.sessions.users import FORBIDDEN

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.call import BoundCall
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.buyers.queries import BuyerOrder
    from cartnet.shop.routing.routes import Routes

T = TypeVar("T")

_BATCHES_INDEXED_MAX: Final = 4


class BuyerRoutes:
    """Checks the caller's rights, and searches all shards for buyers."""

    def __init__(self, routes: Routes, clock: IReactorTime) -> None:
        self._routes = routes
        self._clock = clock
        routes.add(calls.FIND_BUYERS, self._find)

    async def _find(
        self, context: RequestContext[calls.FindBuyersArgs]
    ) -> calls.Buyers:
        if "orders" not in (await self._routes.require_right(context)).rights:
            FORBIDDEN.raise_()
        args, deadline = context.args, context.deadline
        try:
            before = None if args.before is None else OrderPosition.parse(args.before)
        except ValueError:
            raise ApiError("not_found", "There is no such page of buyers.") from None
        half_time = (self._clock.seconds() + deadline) / 2
        clients = await self._routes.forwarder.shards.all(deadline)
        shards = [_Shard(client, deadline) for client in clients]
        incomplete = not all(await gather(shard.catch_up() for shard in shards))
        if args.text is not None and "@" in args.text and before is None:
            email = fold_email(args.text.strip())
            if own := (await _read_orders(shards, [email]))[email]:
                return calls.Buyers((_add_up(own),), None, incomplete)
        found: list[list[BuyerOrder]] = []
        while True:
            more, before = await _walk(shards, args, before)
            found += more
            is_over = len(found) >= args.limit or self._clock.seconds() > half_time
            if before is None or is_over:
                break
        if len(found) > args.limit:
            before = found[args.limit - 1][-1].position
        buyers = tuple(map(_add_up, found[: args.limit]))
        return calls.Buyers(buyers, str(before) if before else None, incomplete)


class _Shard:
    """One request's access to a shard."""

    def __init__(self, client: Client, deadline: float) -> None:
        self._client = client
        self._deadline = deadline

    async def send(self, call: BoundCall[T]) -> T:
        client = self._client
        try:
            return await send(client.call, call, resend=True, deadline=self._deadline)
        except ApiError as error:
            if error.code == "bad_request":  # An older release does not know the call.
                raise still_upgrading(client.group.name, "try again later") from None
            raise

    async def catch_up(self) -> bool:
        """Index the newest orders, and return whether all orders are now indexed."""
        for _ in range(_BATCHES_INDEXED_MAX):
            if not (await self.send(INDEX_ORDERS())).has_more:
                return True
        return False

    async def read_orders(self, emails: list[str]) -> list[BuyerOrder]:
        orders: list[BuyerOrder] = []
        after = 0, 0
        while emails:
            part = await self.send(calls.LIST_BUYER_ORDERS(tuple(emails), after))
            orders += part.orders
            if not part.has_more:
                break
            last = orders[-1]
            emails = emails[emails.index(last.email) :]
            after = last.position.placed_at, last.position.log_index
        return orders


async def _walk(
    shards: list[_Shard], args: calls.FindBuyersArgs, before: OrderPosition | None
) -> tuple[list[list[BuyerOrder]], OrderPosition | None]:
    """Return the orders of the next few buyers, and the position to continue from."""
    call = calls.LIST_BUYERS(text=args.text, before=str(before) if before else None)
    parts = await gather(shard.send(call) for shard in shards)
    # Beyond the newest `next`, a shard may have buyers that it has not returned yet.
    through = max((part.next for part in parts if part.next), default=None)
    listed = sorted((each for part in parts for each in part.orders), reverse=True)
    listed = [each for each in listed if through is None or each[0] >= through]
    if len(listed) > args.limit:
        listed, through = listed[: args.limit], listed[args.limit - 1][0]
    orders = await _read_orders(shards, sorted({email for _, email in listed}))
    return [
        own
        for position, email in listed
        if (own := orders[email]) and own[-1].position == position
    ], through


async def _read_orders(
    shards: list[_Shard], emails: list[str]
) -> dict[str, list[BuyerOrder]]:
    """Return each buyer's orders on all shards, oldest first."""
    parts = await gather(shard.read_orders(emails) for shard in shards)
    by_email = defaultdict(list)
    for order in sorted(order for part in parts for order in part):
        by_email[order.email].append(order)
    return by_email


def _add_up(orders: list[BuyerOrder]) -> calls.BuyerSummary:
    amounts: Counter[tuple[str | None, int | None]] = Counter()
    for order in reversed(orders):
        if order.spent is not None:
            amounts[order.currency] += order.spent
    spent = tuple(calls.Spent(*each, amount) for each, amount in amounts.items())
    last = orders[-1]
    return calls.BuyerSummary(
        last.email, last.name, len(orders), spent, last.position.placed_at
    )
