"""A balancer's routes for unsubscribing."""

from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.routing.routes import Routes
from cartnet.shop.unsubscribes import calls
from cartnet.shop.unsubscribes.sweep import sweep_shards

SWEEP_WAIT_SECONDS: Final = 2.0
"""The longest that a response waits for the shards. The job does what remains."""


class UnsubscribeRoutes:
    """Unsubscribes addresses, and lists them.

    A call succeeds once the inventory has the record, even if a shard is down, because
    a mail provider may not try again.
    """

    def __init__(self, routes: Routes, clock: IReactorTime) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._clock = clock
        routes.add(calls.UNSUBSCRIBE, self._by_link)
        routes.add(calls.UNSUBSCRIBE_CUSTOMER, self._by_staff)
        routes.add(calls.LIST_UNSUBSCRIBES, routes.forward_to_inventory)

    async def _by_link(self, context: RequestContext[calls.UnsubscribeArgs]) -> object:
        args = calls.RecordArgs(unsubscribe_token=context.args.unsubscribe_token)
        await self._unsubscribe(args, context.deadline)
        return {}

    async def _by_staff(
        self, context: RequestContext[calls.UnsubscribeCustomerArgs]
    ) -> object:
        staff = await self._routes.require_right(context)
        args = calls.RecordArgs(context.args.email, by=staff.user)
        await self._unsubscribe(args, context.deadline)
        return {}

    async def _unsubscribe(self, args: calls.RecordArgs, deadline: float) -> None:
        inventory, call = self._forwarder.inventory, calls.RECORD_UNSUBSCRIBE.bind(args)
        record = await send(inventory.call, call, resend=True, deadline=deadline)
        deadline = min(deadline, self._clock.seconds() + SWEEP_WAIT_SECONDS)
        await sweep_shards(self._forwarder, record, args.by, deadline)
