"""The inventory group's handlers for changes to redirects."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.redirects import calls
from cartnet.shop.redirects.commands import PutRedirects, RemoveRedirect
from cartnet.shop.redirects.paths import digest_of

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class RedirectHandlers:
    """Handles the calls that store and remove redirects.

    The proposed commands identify each redirect by a hash of its old URL. A balancer
    has already checked the caller's permission.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.PUT_REDIRECTS, self._put)
        dispatcher.serve(calls.REMOVE_REDIRECT, self._remove)

    async def _put(self, context: RequestContext[calls.PutRedirectsArgs]) -> object:
        args, key = context.args, context.request.key
        redirects = tuple(
            (digest_of(each.source), each.source, each.target)
            for each in args.redirects
        )
        command = PutRedirects(None, key, redirects, args.by)
        return await self._dispatcher.propose(command, context.deadline)

    async def _remove(
        self, context: RequestContext[calls.RemoveRedirectArgs]
    ) -> object:
        args, key = context.args, context.request.key
        command = RemoveRedirect(None, key, digest_of(args.source), args.by)
        return await self._dispatcher.propose(command, context.deadline)
