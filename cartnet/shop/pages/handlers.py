"""The inventory group's handler for changes to the shop's own pages."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.pages import calls

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class PageHandlers:
    """Stores and removes pages. A balancer has already checked the caller's rights."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.PUT_PAGE, self._change)
        dispatcher.serve(calls.REMOVE_PAGE, self._change)

    async def _change(self, context: RequestContext[Any]) -> Any:
        dispatcher = self._dispatcher
        command = dispatcher.build_command(context, None)
        if not versions.PAGE_VERSIONS.is_available(dispatcher.store.version):
            # An older follower could not apply the field.
            command = replace(command, expected_version=None)
        return await dispatcher.propose(command, context.deadline)
