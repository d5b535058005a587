"""A shard's handlers for cart calls."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id, time_at
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.api.capabilities import checkout_arguments
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.assembly import shard_machine as shard
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, MergeCart, SetQuantity
from cartnet.shop.carts.feed import CartFeed
from cartnet.shop.carts.results import Cart, CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.machines.commands import KeyedCommand

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.machine import CommandResult
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class CartHandlers:
    """Handles the calls that read, watch and change a cart.

    The checkout handler also uses :meth:`propose`, :meth:`known_result` and
    :meth:`find_item`, because a checkout begins as a command on the cart.

    :param wait_for_checkout: Waits until the order with the given id is no longer
        pending, or fails with ``LeadershipLostError``.
    :param inventory: The inventory group's client, for looking up items that the
        balancer did not find in its catalogue cache.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        wait_for_checkout: Callable[[str], Deferred[Any]],
        inventory: Client,
    ) -> None:
        self._dispatcher = dispatcher
        self._store = dispatcher.store
        self._wait_for_checkout = wait_for_checkout
        self._inventory = inventory
        self._feed = CartFeed(
            dispatcher.store,
            dispatcher.environment.clock,
            dispatcher.request_timeout,
            dispatcher.logger,
            dispatcher.on_fatal_error,
        )
        dispatcher.add_public(
            {
                "get_cart": self._get_cart,
                "add_to_cart": self._change_cart,
                "set_quantity": self._change_cart,
                "remove_from_cart": self._change_cart,
                "merge_cart": self._merge,
            }
        )
        dispatcher.add_internal({"watch_cart": self._watch_cart})

    def on_applied(self) -> None:
        """Notify the cart feed that entries were applied."""
        self._feed.on_applied()

    def stop(self) -> None:
        """End all subscriptions."""
        self._feed.stop()

    def _get_cart(self, context: RequestContext) -> Awaitable[object]:
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> Cart:
            return self._to_response(carts.find(tables, user(tables)))

        if context.request.stale:
            return self._dispatcher.read_response(context, query)
        return self._store.read(query)

    def _to_response(self, cart: CartRow) -> Cart:
        return carts.to_response(cart, checkout_arguments(self._store.version))

    async def _watch_cart(self, context: RequestContext) -> object:
        session = self._dispatcher.session_hash(context)
        user = self._dispatcher.user_query(context)
        reading = self._store.read(user, stale=True)
        try:
            await self._dispatcher.wait_until(
                context.deadline, reading, _session_not_replicated
            )
        except ApiError as error:
            if error.code != "unauthenticated":
                raise
            if not self._store.is_leader:
                # This follower may not have applied the login yet.
                raise _session_not_replicated() from None
            await self._dispatcher.read_linearizable(context, user)
        return WatchResult(lambda sink: self._feed.subscribe(session, sink))

    def _change_cart(self, context: RequestContext) -> Awaitable[Cart]:
        if getattr(context.args, "unchecked", False):
            return self._change_unchecked(context)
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
        await self._wait_until_unfrozen(context, frozen)
        return await self._propose_change(context, command)

    async def _change_unchecked(self, context: RequestContext) -> Cart:
        """Check with the inventory that the item exists, then add it to the cart."""
        command = self._build_command(context)
        assert isinstance(command, AddToCart | SetQuantity)
        # A retry gets its stored outcome even if the item has been removed since. On
        # PostgreSQL only writes wait for the standby, so there the command itself looks
        # the key up.
        result = (
            None
            if self._store.atomic_checkout
            else await self.known_result(context, command)
        )
        if isinstance(result, CommandRejected):
            result.raise_()
        if result is not None:
            assert isinstance(result, CartRow)
            return self._to_response(result)
        unknown = not await self._is_for_sale(context, command.item)
        return await self._propose_change(
            context, replace(command, unknown_item=unknown)
        )

    async def _merge(self, context: RequestContext) -> Cart:
        """Add several items atomically, first checking any that the balancer lacks."""
        command = self._build_command(context)
        assert isinstance(command, MergeCart)
        if context.args.unchecked:
            result = (
                None
                if self._store.atomic_checkout
                else await self.known_result(context, command)
            )
            if isinstance(result, CommandRejected):
                result.raise_()
            if result is None:
                items = [each.item for each in command.items]
                unknown = [
                    each for each in items if not await self._is_for_sale(context, each)
                ]
                command = replace(command, unknown_items=tuple(unknown))
        return await self._propose_change(context, command)

    async def _is_for_sale(self, context: RequestContext, item: str) -> bool:
        result = await self.find_item(context, item, lambda: _cannot_check_item(item))
        return msgspec.json.decode(result)["item"] is not None

    def _build_command(self, context: RequestContext) -> KeyedCommand:
        return self._dispatcher.build_command(
            context, self._dispatcher.session_hash(context)
        )

    async def _propose_change(
        self, context: RequestContext, command: KeyedCommand
    ) -> Cart:
        result = await self.propose(context, command)
        assert isinstance(result, CartRow)
        return self._to_response(result)

    async def propose(
        self, context: RequestContext, command: KeyedCommand
    ) -> CommandResult:
        """Propose a cart command. While a checkout has frozen the cart, wait and retry.

        A command that finds the cart frozen has no effect. If the wait times out, the
        error is therefore ``unavailable``, which means that nothing was done.
        """
        while True:
            result = await self._dispatcher.propose(command, context.deadline)
            if not isinstance(result, CartFrozen):
                return result
            await self._wait_until_unfrozen(context, result)

    async def _wait_until_unfrozen(
        self, context: RequestContext, frozen: CartFrozen
    ) -> None:
        """Wait until the checkout that has frozen the cart is finished."""
        try:
            ended = self._wait_for_checkout(frozen.order)
            await self._dispatcher.wait_until(context.deadline, ended, _still_frozen)
        except LeadershipLostError:
            raise self._not_leader() from None
        if self._dispatcher.environment.clock.seconds() >= context.deadline:
            raise _still_frozen()

    def _not_leader(self) -> ApiError:
        leader = self._store.leader
        address = None
        # The configuration need not list a member that was added later.
        if leader in self._store.group.names and leader != self._store.name:
            address = self._store.group.member(leader).address
        return ApiError(
            "not_leader", "this replica is no longer the leader", {"leader": address}
        )

    async def known_result(
        self, context: RequestContext, command: KeyedCommand
    ) -> CommandResult | None:
        """Return a command's result if it is known in advance, as it is for a retry."""
        now = self._store.now()

        def query(tables: Tables) -> CommandResult | None:
            result = shard.known_result(tables, command, time_at(tables, now))
            if result is None and group_id(tables) is None:
                return NOT_BOOTSTRAPPED
            return result

        return await self._dispatcher.read_linearizable(context, query)

    async def find_item(
        self, context: RequestContext, item: str, make_error: Callable[[], ApiError]
    ) -> msgspec.Raw:
        """Look an item up at the inventory group, or raise ``make_error()``."""
        response = self._inventory.call(
            "find_item", {"item": item}, resend=True, deadline=context.deadline
        )
        try:
            return await self._dispatcher.wait_until(
                context.deadline, response, make_error
            )
        except ApiError:
            # Nothing has been written yet, so every failure is reported the same way.
            raise make_error() from None


def _session_not_replicated() -> ApiError:
    return ApiError(
        "unavailable", "this replica does not know the session yet: try another replica"
    )


def _still_frozen() -> ApiError:
    return ApiError(
        "unavailable",
        "the cart is locked by a checkout that is still pending: nothing was "
        "changed, try again",
    )


def _cannot_check_item(item: str) -> ApiError:
    return ApiError(
        "unavailable",
        f"cannot reach the inventory group to check that item {item} exists: "
        "try again later",
    )
