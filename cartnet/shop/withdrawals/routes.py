"""A balancer's routes for customers' withdrawals, which may be stored on any shard."""

from contextlib import suppress
from hashlib import sha256
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.address import client_network, is_loopback
from cartnet.shop.addresses.mail_addresses import mailbox_key
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.api.throttle import CALLERS_COUNTED_MAX, RateLimit
from cartnet.shop.orders.calls import GET_ORDER, VIEW_ORDER, GetOrderArgs, ViewOrderArgs
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.withdrawals import calls
from cartnet.shop.withdrawals.queries import to_page
from cartnet.shop.withdrawals.results import (
    DiscardedWithdrawals,
    OrderWithdrawal,
    OrderWithdrawals,
    Withdrawal,
    Withdrawals,
)
from cartnet.shop.withdrawals.rules import UNKNOWN

WITHDRAWALS_MAILED_PER_HOUR_MAX: Final = 20
"""Each server sends mail for at most this many withdrawals an hour from one client
address. Further withdrawals are still stored, but their mails are listed as
undelivered.
"""

WITHDRAWALS_PER_HOUR_MAX: Final = 100
"""The most withdrawals from one client address in an hour, at each server. Further ones
are ``rate_limited``. A withdrawal with an order's valid ``access_key`` can use a
separate limit for that order.
"""


class WithdrawalRoutes:
    """Stores each withdrawal on one shard, and sends staff calls to all shards."""

    def __init__(
        self, routes: Routes, settings: SettingsCache, environment: Environment
    ) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._settings = settings
        self._clock = environment.clock
        self._mailed, self._stored = (
            RateLimit(
                environment.real_clock,
                count_max=most,
                seconds=3600,
                keys_max=CALLERS_COUNTED_MAX,
            )
            for most in (WITHDRAWALS_MAILED_PER_HOUR_MAX, WITHDRAWALS_PER_HOUR_MAX)
        )
        routes.add(calls.WITHDRAW, self._withdraw)
        routes.add(calls.LIST_ORDER_WITHDRAWALS, self._list_of_order)
        routes.add(calls.LIST_WITHDRAWALS, self._list)
        routes.add(calls.RESOLVE_WITHDRAWAL, self._resolve)
        routes.add(calls.DISCARD_WITHDRAWALS, self._discard)

    # --- Customers -------------------------------------------------------------------

    async def _withdraw(
        self, context: RequestContext[calls.WithdrawArgs]
    ) -> msgspec.Raw:
        # A process that could not load the settings yet must not turn a customer away.
        if not (self._settings.current.withdrawal or self._settings.is_loading):
            raise ApiError(
                "forbidden",
                "This shop has no withdrawal form. Send your statement to the shop by"
                " email or by post.",
            )
        is_held_back = await self._count(context)
        args, key = context.args, context.request.key or self._forwarder.new_key()
        mailbox = _hash(mailbox_key(args.email))
        statement = calls.STORE_WITHDRAWAL(
            **msgspec.to_builtins(args),
            # Derive the id from the idempotency key and the arguments, so that a retry
            # has the same id. Reusing a key with other arguments stores a new
            # statement.
            withdrawal=_hash([key, args]),
            mailbox=mailbox,
            is_held_back=is_held_back,
        )
        # Try the shards in an order that depends on the e-mail address. Statements from
        # one mailbox then usually reach the same shard, which can recognise retries and
        # count the mails to that mailbox.
        shards = self._forwarder.shards
        names = await shards.open_names(context.deadline) or list(shards)
        *preferred, last = sorted(names, key=lambda name: _hash([mailbox, name]))
        for name in preferred:
            with suppress(ApiError):
                return await self._store(name, statement, self._halfway(context))
        return await self._store(last, statement, context.deadline)

    async def _store(
        self, name: str, statement: BoundCall[object], deadline: float
    ) -> msgspec.Raw:
        shard = await self._forwarder.shards.assigned(name, deadline)
        return await send_raw(shard.call, statement, resend=True, deadline=deadline)

    def _halfway(self, context: RequestContext) -> float:
        """Return a deadline that leaves half of a request's remaining time."""
        return (self._clock.seconds() + context.deadline) / 2

    async def _count(self, context: RequestContext[calls.WithdrawArgs]) -> bool:
        """Count a withdrawal against its sender's rate limits.

        Return True if the withdrawal should be stored without sending any mail.

        :raises ApiError: ``rate_limited``.
        """
        address = context.caller.address
        if not address or is_loopback(address):
            return False
        sender = client_network(address)
        is_held_back = self._mailed.seconds_to_wait(sender) is not None
        # A customer with an order's access key gets a separate limit for that order, so
        # that others at the same IP address cannot block her. The shard releases the
        # mails about her first statement when the key has been checked.
        if is_held_back and await self._proves_order(context):
            self._stored.admit(f"order {context.args.order}")
        else:
            self._stored.admit(sender)
            self._mailed.count(sender)
        return is_held_back

    async def _proves_order(self, context: RequestContext[calls.WithdrawArgs]) -> bool:
        order, access_key = context.args.order, context.args.access_key
        if order is None or access_key is None:
            return False
        hurried = replace(context, deadline=self._halfway(context))
        try:
            await self._routes.call(
                VIEW_ORDER, ViewOrderArgs(order, access_key), hurried
            )
        except ApiError:
            return False
        return True

    async def _list_of_order(
        self, context: RequestContext[calls.ListOrderWithdrawalsArgs]
    ) -> OrderWithdrawals:
        """List an order's verified withdrawals to a caller who may read the order."""
        order, access_key = context.args.order, context.args.access_key
        if access_key is None:
            await self._routes.call(GET_ORDER, GetOrderArgs(order), context)
        else:
            link = ViewOrderArgs(order, access_key)
            await self._routes.call(VIEW_ORDER, link, context)
        verified: dict[str, Withdrawal] = {}
        missing: set[str] = set()
        args = calls.ListWithdrawalsArgs(order=order)
        # Strangers' statements may fill whole pages.
        while len(verified) < args.limit:
            page = await self._merge_pages(args, context)
            verified |= {each.id: each for each in page.withdrawals if each.verified}
            missing.update(page.missing_shards)
            if page.next is None:
                break
            args = replace(args, before=page.next)
        shown = [
            msgspec.convert(each, OrderWithdrawal, from_attributes=True)
            for each in verified.values()
        ]
        return OrderWithdrawals(tuple(shown[: args.limit]), tuple(sorted(missing)))

    # --- Staff -----------------------------------------------------------------------

    async def _list(
        self, context: RequestContext[calls.ListWithdrawalsArgs]
    ) -> Withdrawals:
        await self._routes.require_right(context)
        return await self._merge_pages(context.args, context)

    async def _merge_pages(
        self, args: calls.ListWithdrawalsArgs, context: RequestContext
    ) -> Withdrawals:
        """Return a page of the withdrawals of all shards that respond."""
        shards = await self._forwarder.shards.all(context.deadline)
        deadline = self._halfway(context)
        results = await gather(
            self._list_shard(each, args, deadline) for each in shards
        )
        pages = [page for page in results if page is not None]
        if not pages:
            raise ApiError("unavailable", "No shard is responding. Try again later.")
        found = sorted(
            (each for page in pages for each in page.withdrawals),
            key=lambda each: (each.received_at, each.id),
        )
        # Several shards may have stored the same statement. Keep its earliest copy.
        earliest = {each.id: each for each in reversed(found)}
        unique = [each for each in reversed(found) if earliest[each.id] is each]
        limit = args.limit
        has_more = len(unique) > limit or any(page.next for page in pages)
        missing = [s.group.name for s, r in zip(shards, results, strict=True) if not r]
        merged = to_page(unique[:limit], has_more=has_more)
        return replace(merged, missing_shards=tuple(missing))

    async def _list_shard(
        self, shard: Client, args: calls.ListWithdrawalsArgs, deadline: float
    ) -> Withdrawals | None:
        """Return a page of a shard's withdrawals, or None if it cannot list them."""
        call = calls.LIST_WITHDRAWALS.bind(args)
        try:
            return await send(shard.call, call, resend=True, deadline=deadline)
        except ApiError:
            return None

    async def _resolve(
        self, context: RequestContext[calls.ResolveWithdrawalArgs]
    ) -> msgspec.Raw:
        """Mark a withdrawal as dealt with, on every shard that has a copy of it."""
        results = await self._forward_to_all(context)
        for result in results:
            if not isinstance(result, ApiError):
                return result
        for error in results:
            assert isinstance(error, ApiError)
            if error.code != "not_found":
                raise error
        return UNKNOWN.raise_()

    async def _discard(
        self, context: RequestContext[calls.DiscardWithdrawalsArgs]
    ) -> DiscardedWithdrawals:
        """Delete withdrawals. Fail if one may be on a shard that did not do so."""
        results = await self._forward_to_all(context)
        discarded: set[str] = set()
        for result in results:
            if not isinstance(result, ApiError):
                response = calls.DISCARD_WITHDRAWALS.decode_response(result)
                discarded.update(response.discarded)
        errors = [each for each in results if isinstance(each, ApiError)]
        if errors and not discarded.issuperset(context.args.withdrawals):
            raise errors[0]
        return DiscardedWithdrawals(tuple(sorted(discarded)))

    async def _forward_to_all(
        self, context: RequestContext
    ) -> list[msgspec.Raw | ApiError]:
        """Check the caller's right, and return every shard's response or error."""
        staff = await self._routes.require_right(context)

        async def forward(shard: Client) -> msgspec.Raw | ApiError:
            try:
                return await self._forwarder.forward_as_staff(
                    hurried, shard, staff.user
                )
            except ApiError as error:
                return error

        shards = await self._forwarder.shards.all(context.deadline)
        hurried = replace(context, deadline=self._halfway(context))
        return await gather(map(forward, shards))


def _hash(value: object) -> str:
    return sha256(msgspec.json.encode(value)).hexdigest()[: calls.HASH_DIGITS]
