"""The inventory group's handlers for changes to redirects."""

from functools import partial
from typing import cast

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.redirects import calls
from cartnet.shop.redirects.commands import PutRedirects, RemoveRedirect
from cartnet.shop.redirects.paths import digest_of
from cartnet.shop.redirects.results import RedirectTotal, StoredRedirects
from cartnet.shop.redirects.targets import find_dead_ends


class RedirectHandlers:
    """Handles the calls that store and remove redirects.

    The proposed commands identify each redirect by a hash of its old URL. A balancer
    has already checked the caller's permission.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.PUT_REDIRECTS, self._put)
        dispatcher.serve(calls.REMOVE_REDIRECT, self._remove)

    async def _put(
        self, context: RequestContext[calls.PutRedirectsArgs]
    ) -> StoredRedirects:
        args, key = context.args, context.request.key
        redirects = tuple(
            (digest_of(each.source), each.source, each.target)
            for each in args.redirects
        )
        command = PutRedirects(None, key, redirects, args.by, by_kind=context.by_kind)
        result = await self._dispatcher.propose(command, context.deadline)
        query = partial(find_dead_ends, targets=[r.target for r in args.redirects])
        try:
            missing = await self._dispatcher.read_linearizable(context, query)
        except ApiError:
            missing = ()  # The redirects are stored, so the call must not fail.
        stored = msgspec.json.decode(msgspec.json.encode(result), type=RedirectTotal)
        return StoredRedirects(stored.total, missing)

    async def _remove(
        self, context: RequestContext[calls.RemoveRedirectArgs]
    ) -> RedirectTotal:
        args, key = context.args, context.request.key
        command = RemoveRedirect(
            None, key, digest_of(args.source), args.by, by_kind=context.by_kind
        )
        result = await self._dispatcher.propose(command, context.deadline)
        return cast("RedirectTotal", result)
