"""The inventory group's handlers for the shop's own pages."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.pages import rules

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class PageHandlers:
    """Reads and changes pages. A balancer has checked the right to change them."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.add_internal(
            {
                "put_page": self._change,
                "remove_page": self._change,
                "get_page": self._get,
                "list_pages": self._list,
            }
        )

    async def _change(self, context: RequestContext) -> object:
        command = self._dispatcher.build_command(context, None)
        return await self._dispatcher.propose(command, context.deadline)

    async def _get(self, context: RequestContext) -> object:
        return await self._dispatcher.read_response(
            context, lambda tables: rules.get(tables, context.args.slug)
        )

    async def _list(self, context: RequestContext) -> object:
        return await self._dispatcher.read_response(context, rules.list_all)
