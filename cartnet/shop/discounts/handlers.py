"""The inventory group's handlers for discount codes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.calls import normalise_code
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.pricing.arithmetic import normalise_percent

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class DiscountHandlers:
    """Handles the staff's calls about codes. A balancer has checked their right."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.add_internal(
            {
                "put_discount": self._change,
                "remove_discount": self._change,
                "list_discounts": self._list,
            }
        )

    async def _change(self, context: RequestContext) -> object:
        command = self._dispatcher.build_command(context, None)
        command = replace(command, code=normalise_code(context.args.code))
        if isinstance(command, PutDiscount) and command.percent is not None:
            command = replace(command, percent=normalise_percent(command.percent))
        return await self._dispatcher.propose(command, context.deadline)

    async def _list(self, context: RequestContext) -> object:
        return await self._dispatcher.read_linearizable(context, discounts.list_all)
