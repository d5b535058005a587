"""A shard's handler of ``resend_confirmation``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.confirmations.calls import RESEND_CONFIRMATION
from cartnet.shop.orders.results import PlacedOrder, as_placed
from cartnet.shop.orders.views import for_staff

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class ConfirmationHandlers:
    """Proposes the command, and returns the order as staff may see it."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(RESEND_CONFIRMATION, self._resend)

    async def _resend(self, context: RequestContext) -> PlacedOrder:
        return as_placed(for_staff(await self._dispatcher.propose_command(context)))
