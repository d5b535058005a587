"""A shard's handlers for cart calls."""

from collections.abc import Awaitable
from typing import Any, override

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.carts import calls
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, MergeCart, SetQuantity
from cartnet.shop.carts.feed import CartChanges, CartFeed
from cartnet.shop.carts.machine import known_result
from cartnet.shop.carts.proposer import CartProposer
from cartnet.shop.carts.results import CHECKOUT_TAKES, Cart, CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.carts.texts import TextLimits
from cartnet.shop.machines.commands import KeyedCommand


class _FoundItem(msgspec.Struct):
    text_field: TextLimits | None = None


class CartHandlers(Listener):
    """Handles the calls that read, watch and change a cart."""

    def __init__(self, dispatcher: Dispatcher, proposer: CartProposer) -> None:
        self._dispatcher = dispatcher
        self._store = dispatcher.store
        self._proposer = proposer
        self._feed = CartFeed(
            dispatcher.store,
            dispatcher.environment,
            dispatcher.request_timeout,
            dispatcher.logger,
            dispatcher.on_fatal_error,
        )
        self._unchecked_sessions: list[str] = []
        self._session_checks = SharedRead(
            dispatcher.environment.clock, self._check_sessions
        )
        dispatcher.listeners.append(self)
        dispatcher.serve_unchecked(calls.GET_CART, self._get_cart)
        dispatcher.serve_unchecked(calls.ADD_TO_CART, self._change_cart)
        dispatcher.serve_unchecked(calls.SET_QUANTITY, self._change_cart)
        dispatcher.serve_unchecked(calls.REMOVE_FROM_CART, self._change_cart)
        dispatcher.serve_unchecked(calls.SET_CART_TEXTS, self._set_texts)
        dispatcher.serve_unchecked(calls.MERGE_CART, self._merge)
        dispatcher.serve(calls.WATCH_CART, self._watch_cart)

    @override
    def on_applied(self) -> None:
        """Notify the cart feed that entries were applied."""
        self._feed.on_applied()

    @override
    def stop(self) -> None:
        """End all subscriptions."""
        self._feed.stop()

    def _get_cart(self, context: RequestContext) -> Awaitable[Response[Cart]]:
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> Cart:
            return self._to_response(carts.find(tables, user(tables)))

        if context.request.stale:
            return self._dispatcher.read_response(context, query)
        return self._store.read(query)

    def _to_response(self, cart: CartRow) -> Cart:
        return carts.to_response(cart, CHECKOUT_TAKES)

    async def _watch_cart(self, context: RequestContext) -> object:
        session = self._dispatcher.session_hash(context)
        self._unchecked_sessions.append(session)
        first = await self._session_checks.get(context.deadline)
        if session not in first.states:
            if not self._store.is_leader:
                # This follower may not have applied the login yet.
                raise _session_not_replicated()
            user = self._dispatcher.user_query(context)
            await self._dispatcher.read_linearizable(context, user)
        return WatchResult(lambda sink: self._feed.subscribe(session, sink, first))

    def _check_sessions(self, deadline: float) -> Deferred[CartChanges]:
        """Check the sessions of all new ``watch_cart`` calls in one read.

        Return the cart of each valid session.
        """
        sessions, self._unchecked_sessions = self._unchecked_sessions, []
        reading = self._feed.read_changes([(session, None) for session in sessions])
        return self._dispatcher.wait_until(deadline, reading, _session_not_replicated)

    def _change_cart(
        self,
        context: RequestContext[
            calls.AddToCartArgs | calls.SetQuantityArgs | calls.RemoveFromCartArgs
        ],
    ) -> Awaitable[Cart]:
        if getattr(context.args, "unchecked", False):
            return self._check_and_change(context)
        command = self._build_command(context)
        proposed = self._store.propose(command)
        return proposed.addCallback(self._on_result, context, command)

    def _on_result(
        self, result: CommandResult, context: RequestContext, command: KeyedCommand
    ) -> Cart | Deferred[Cart]:
        if isinstance(result, CartRow):
            return self._to_response(result)
        if isinstance(result, CommandRejected):
            result.raise_()
        assert isinstance(result, CartFrozen)
        return Deferred.fromCoroutine(
            self._retry_when_unfrozen(context, command, result)
        )

    async def _retry_when_unfrozen(
        self, context: RequestContext, command: KeyedCommand, frozen: CartFrozen
    ) -> Cart:
        await self._proposer.wait_until_unfrozen(context, frozen)
        return await self._propose_change(context, command)

    async def _check_and_change(self, context: RequestContext[Any]) -> Cart:
        """Change a line, after the checks that the balancer could not make."""
        args, command = context.args, self._build_command(context)
        assert isinstance(command, AddToCart | SetQuantity)
        # Look the idempotency key up first, so that a retry gets its stored outcome
        # even if the item has been removed since. On PostgreSQL, the command does the
        # lookup instead, because only writes wait until the standby server has the
        # data.
        result = (
            None
            if self._store.atomic_checkout
            else await self._proposer.known_result(context, command, known_result)
        )
        if isinstance(result, CommandRejected):
            result.raise_()
        if result is not None:
            assert isinstance(result, CartRow)
            return self._to_response(result)
        item = await self._find_item(context, command.item)
        if item is None:
            command = replace(command, unknown_item=True)
        elif isinstance(command, AddToCart):
            problem = args.find_text_problem(item.text_field)
            command = replace(command, text_error=problem)
        return await self._propose_change(context, command)

    async def _set_texts(self, context: RequestContext[calls.SetCartTextsArgs]) -> Cart:
        # The item's field is not checked, so that texts can be mended one at a time.
        return await self._propose_change(context, self._build_command(context))

    async def _merge(self, context: RequestContext[calls.MergeCartArgs]) -> Cart:
        """Add several items to the cart atomically.

        If the balancer's cache lacked any of them, check them in the inventory first.
        """
        command = self._build_command(context)
        assert isinstance(command, MergeCart)
        if context.args.unchecked:
            result = (
                None
                if self._store.atomic_checkout
                else await self._proposer.known_result(context, command, known_result)
            )
            if isinstance(result, CommandRejected):
                result.raise_()
            if result is None:
                items = [each.item for each in command.items]
                unknown = [
                    each for each in items if not await self._find_item(context, each)
                ]
                command = replace(command, unknown_items=tuple(unknown))
        return await self._propose_change(context, command)

    async def _find_item(self, context: RequestContext, item: str) -> _FoundItem | None:
        result = await self._proposer.find_item(
            context, item, lambda: _cannot_check_item(item)
        )
        found = calls.FIND_ITEM.decode_response(result).item
        return None if found is None else msgspec.convert(found, _FoundItem)

    def _build_command(self, context: RequestContext) -> KeyedCommand:
        return self._dispatcher.build_command(
            context, self._dispatcher.session_hash(context)
        )

    async def _propose_change(
        self, context: RequestContext, command: KeyedCommand
    ) -> Cart:
        result = await self._proposer.propose(context, command)
        assert isinstance(result, CartRow)
        return self._to_response(result)


def _session_not_replicated() -> ApiError:
    return ApiError(
        "unavailable", "this replica does not know the session yet: try another replica"
    )


def _cannot_check_item(item: str) -> ApiError:
    return ApiError(
        "unavailable",
        f"cannot reach the inventory group to check that item {item} exists: "
        "try again later",
    )
