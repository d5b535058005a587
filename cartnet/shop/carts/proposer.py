"""Proposes commands on a cart, for the cart's and the checkout's handlers."""

from collections.abc import Callable
from typing import Any

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id, time_at
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send_raw
from cartnet.shop.carts.calls import FIND_ITEM
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.machines.commands import KeyedCommand


class CartProposer:
    """Proposes a cart's commands, and waits while a checkout has frozen the cart.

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
            await self.wait_until_unfrozen(context, result)

    async def wait_until_unfrozen(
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
        # A leader that joined the group later may be missing from the configuration.
        if leader in self._store.group.names and leader != self._store.name:
            address = self._store.group.member(leader).address
        return ApiError(
            "not_leader", "this replica is no longer the leader", {"leader": address}
        )

    async def known_result[C](
        self,
        context: RequestContext,
        command: C,
        look_up: Callable[[Tables, C, int], CommandResult | None],
    ) -> CommandResult | None:
        """Return a command's result without proposing it, or None if it is not known.

        The result is known, for example, if the command is a retry.

        :param look_up: The state machine's ``known_result`` function for this command.
        """
        now = self._store.now()

        def query(tables: Tables) -> CommandResult | None:
            result = look_up(tables, command, time_at(tables, now))
            if result is None and group_id(tables) is None:
                return NOT_BOOTSTRAPPED
            return result

        return await self._dispatcher.read_linearizable(context, query)

    async def find_item(
        self, context: RequestContext, item: str, make_error: Callable[[], ApiError]
    ) -> msgspec.Raw:
        """Look an item up at the inventory group, or raise ``make_error()``."""
        response = send_raw(
            self._inventory.call,
            FIND_ITEM(item=item),
            resend=True,
            deadline=context.deadline,
        )
        try:
            return await self._dispatcher.wait_until(
                context.deadline, response, make_error
            )
        except ApiError:
            # Nothing has been written yet, so every failure is reported the same way.
            raise make_error() from None


def _still_frozen() -> ApiError:
    return ApiError(
        "unavailable",
        "the cart is locked by a checkout that is still pending: nothing was "
        "changed, try again",
    )
