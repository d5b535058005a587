"""A balancer's route for the list of buyers.

A guest's orders can be on any shard, so every shard must respond. The route walks all
orders, newest first, and lists a buyer only at her last one that matches.
"""

from collections import Counter, defaultdict
from itertools import groupby
from typing import Final

from msgspec.structs import asdict, replace
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.buyers import calls
from cartnet.shop.buyers.details import BuyerDetails, Source, combine
from cartnet.shop.buyers.queries import (
    OTHER_MATCHES_MAX,
    BuyerOrder,
    BuyerOrders,
    FoundAccount,
)
from cartnet.shop.order_index.indexer import INDEX_ORDERS
from cartnet.shop.orders.contacts import fold_email, normalise, phone_ending
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import FORBIDDEN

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
        text = (args.text or "").strip() if before is None else ""
        accounts = await _find_accounts(shards, text) if text else ()
        if "@" in text:
            email = fold_email(text)
            if buyer := (await _read_buyers(shards, [email])).get(email):
                return calls.Buyers((buyer.add_up(),), None, incomplete, (), accounts)
        walk = _Walk(shards, args, before)
        await walk.step()
        while not walk.is_over and self._clock.seconds() <= half_time:
            await walk.step()
        cursor = str(walk.before) if walk.before else None
        return calls.Buyers(
            tuple(walk.buyers), cursor, incomplete, walk.without_email(), accounts
        )


class _Shard:
    """One request's access to a shard."""

    def __init__(self, client: Client, deadline: float) -> None:
        self._client = client
        self._deadline = deadline

    async def send[T](self, call: BoundCall[T]) -> T:
        return await send(self._client.call, call, resend=True, deadline=self._deadline)

    async def catch_up(self) -> bool:
        """Index the newest orders, and return whether all orders are now indexed."""
        for _ in range(_BATCHES_INDEXED_MAX):
            if not (await self.send(INDEX_ORDERS())).has_more:
                return True
        return False

    async def read_orders(
        self, emails: list[str], text: str | None, buyers: dict[str, _Buyer]
    ) -> None:
        """Add this shard's orders of some email addresses to ``buyers``."""
        after = 0, 0
        while emails:
            part = await self.send(calls.LIST_BUYER_ORDERS(tuple(emails), after, text))
            for email, own in groupby(part.orders, lambda order: order.email):
                buyers.setdefault(email, _Buyer()).add(list(own), part)
            if not part.has_more:
                break
            last = part.orders[-1]
            emails = emails[emails.index(last.email) :]
            after = last.position.placed_at, last.position.log_index

    async def find_accounts(self, text: str) -> list[FoundAccount]:
        found: list[FoundAccount] = []
        after: str | None = ""
        while after is not None and len(found) < OTHER_MATCHES_MAX:
            part = await self.send(calls.MATCH_ACCOUNTS(text, after))
            found, after = found + part.accounts, part.next
        return found


class _Buyer:
    """Collects one buyer's orders from all shards."""

    def __init__(self) -> None:
        self.matches: list[OrderPosition] = []
        self._orders: list[BuyerOrder] = []
        self._sources: list[Source] = []

    def add(self, orders: list[BuyerOrder], part: BuyerOrders) -> None:
        """Add her orders in one response of a shard."""
        self._orders += orders
        email = orders[-1].email
        if email in part.last_matches:
            self.matches.append(part.last_matches[email])
        self._sources += part.sources[email]

    def add_up(self) -> calls.BuyerSummary:
        orders = sorted(self._orders, reverse=True)
        amounts: Counter[tuple[str | None, int | None]] = Counter()
        for order in orders:
            if order.spent is not None:
                amounts[order.currency] += order.spent
        spent = tuple(calls.Spent(*each, amount) for each, amount in amounts.items())
        last, details = orders[0], asdict(combine(self._sources))
        return calls.BuyerSummary(
            last.email, len(orders), spent, last.position.placed_at, **details
        )


class _Walk:
    """Fills one page of buyers. ``before`` is the position to continue from."""

    def __init__(
        self,
        shards: list[_Shard],
        args: calls.FindBuyersArgs,
        before: OrderPosition | None,
    ) -> None:
        self._shards, self._text, self._limit = shards, args.text, args.limit
        self.before = before
        self.buyers: list[calls.BuyerSummary] = []
        self._seen: set[str] = set()
        self._without_email: list[Source] = []

    @property
    def is_over(self) -> bool:
        return self.before is None or len(self.buyers) == self._limit

    async def step(self) -> None:
        """Add the next few buyers."""
        call = calls.LIST_BUYERS(self._text, str(self.before) if self.before else None)
        parts = await gather(shard.send(call) for shard in self._shards)
        # Beyond the newest `next`, a shard may have buyers that it has not returned.
        self.before = max((part.next for part in parts if part.next), default=None)
        listed = sorted((each for part in parts for each in part.orders), reverse=True)
        listed = [e for e in listed if self._covers(e[0]) and e[1] not in self._seen]
        if len(listed) > self._limit:
            listed, self.before = listed[: self._limit], listed[self._limit - 1][0]
        emails = sorted({email for _, email in listed})
        self._seen.update(emails)
        buyers = await _read_buyers(self._shards, emails, self._text)
        found = [
            (position, buyers[email])
            for position, email in listed
            if email in buyers and max(buyers[email].matches, default=None) == position
        ]
        if len(found) > (room := self._limit - len(self.buyers)):
            found, self.before = found[:room], found[room - 1][0]
        # With all their addresses, a page of buyers might not fit in a response.
        self.buyers += [replace(b.add_up(), other_addresses=()) for _, b in found]
        others = [each for part in parts for each in part.without_email]
        self._without_email += [each for each in others if self._covers(each.position)]

    def _covers(self, position: OrderPosition) -> bool:
        return self.before is None or position >= self.before

    def without_email(self) -> tuple[BuyerDetails, ...]:
        """Tell customers apart by their name, and their phone number or address."""
        customers = defaultdict(list)
        for each in sorted(self._without_email, key=lambda s: s.position, reverse=True):
            name, phone = each.details.name or "", each.details.phone or ""
            mark = phone_ending(phone) or phone or each.details.address_label
            if name or phone:
                customers[normalise(name), mark].append(each)
        return tuple(map(combine, [*customers.values()][:OTHER_MATCHES_MAX]))


async def _find_accounts(shards: list[_Shard], text: str) -> tuple[FoundAccount, ...]:
    """Return the first few matching accounts, beginning with the exact matches."""
    parts = await gather(shard.find_accounts(text) for shard in shards)
    found = [each for part in parts for each in part]
    found.sort(key=lambda each: (not each.is_named_by(text), each.user))
    return tuple(found[:OTHER_MATCHES_MAX])


async def _read_buyers(
    shards: list[_Shard], emails: list[str], text: str | None = None
) -> dict[str, _Buyer]:
    buyers: dict[str, _Buyer] = {}
    await gather(shard.read_orders(emails, text, buyers) for shard in shards)
    return buyers
