"""A balancer's route and a shard's handler for ``resend_confirmation``."""

from msgspec import Raw

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.notifications.calls import (
    LIST_RECEIVERS,
    RESEND_CONFIRMATION,
    ResendConfirmationArgs,
)
from cartnet.shop.orders.results import Order, PlacedOrder, as_placed
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.orders.steps.runner import StepRunner
from cartnet.shop.orders.views import for_staff
from cartnet.shop.routing.routes import Routes


class ConfirmationRoutes:
    """Forwards the call to the order's shard, unless no mail could go out."""

    def __init__(self, routes: Routes, ids: ShardIds) -> None:
        self._routes, self._forwarder, self._ids = routes, routes.forwarder, ids
        routes.add(RESEND_CONFIRMATION, self._resend)

    async def _resend(self, context: RequestContext[ResendConfirmationArgs]) -> Raw:
        staff = await self._routes.require_right(context)
        if context.request.key is None:
            raise ApiError(
                "bad_request",
                "resend_confirmation requires an idempotency key, so that a retry"
                " cannot send two emails. Send key, or the header Idempotency-Key.",
            )
        shard = await self._ids.of_order(context.args.order, context.deadline)
        await self._require_mail(context.deadline)
        return await self._forwarder.forward_as_staff(context, shard, staff.user)

    async def _require_mail(self, deadline: float) -> None:
        """Ask the inventory whether the shop sends mail, because its leader does so."""
        call = self._forwarder.inventory.call
        listed = await send(call, LIST_RECEIVERS(), resend=True, deadline=deadline)
        if all(each.name != CUSTOMERS for each in listed.receivers):
            raise ApiError(
                "conflict",
                "This shop sends no email. Add a [mail] section to cartnet.ini.",
                {"reason": "mail_off"},
            )


class ConfirmationHandlers:
    """Proposes the command, and returns the order as staff may see it."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        self._dispatcher = dispatcher
        self._steps = StepRunner(dispatcher, coordinator)
        dispatcher.serve(RESEND_CONFIRMATION, self._resend)

    async def _resend(self, context: RequestContext) -> PlacedOrder:
        command = self._dispatcher.build_command(context, None)
        order = await self._steps.propose(context, command)
        assert isinstance(order, Order)
        return as_placed(for_staff(order))
