"""A balancer's routes for redirects.

Crawlers and scanners ask for countless addresses that have never existed. A balancer or
web server therefore keeps a fingerprint (short hash) of each redirect's source. It asks
the inventory group about an address only if the address matches a fingerprint or
contains a product's handle, an item's id or a category.
"""

from typing import Final

import msgspec

from cartnet.base.categories import parse_category_url
from cartnet.base.environment import Environment
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.redirects import calls
from cartnet.shop.redirects.former_categories import list_former_paths
from cartnet.shop.redirects.listings import REDIRECT_CATEGORIES_MAX
from cartnet.shop.redirects.lookup import FINGERPRINT_DIGITS
from cartnet.shop.redirects.paths import handles_in, item_id_in, matching_digests
from cartnet.shop.redirects.results import FormerCategories
from cartnet.shop.redirects.rules import UNKNOWN
from cartnet.shop.routing.routes import Routes
from cartnet.shop.search.calls import list_categories

REDIRECT_DELAY_SECONDS_MAX: Final = 1.0
"""A new redirect may take this long to work on the other web servers."""


class RedirectRoutes:
    """Routes the lookups of redirects.

    It keeps a short hash of every old address, so that it can answer most lookups of
    unknown addresses without asking the inventory.
    """

    def __init__(self, routes: Routes, environment: Environment) -> None:
        self._routes = routes
        self._real_clock = environment.real_clock
        self._fingerprints: frozenset[str] = frozenset()
        self._revision = 0
        self._fresh_until = 0.0
        self._changes = 0  # The number of times that this process has stored redirects.
        self._refresh = SharedRead(environment.clock, self._read_fingerprints)
        routes.add(calls.FIND_REDIRECT, self._find)
        routes.add(calls.PUT_REDIRECTS, self._put)
        routes.add(calls.LIST_FORMER_CATEGORIES, self._list_former_categories)

    async def _put(
        self, context: RequestContext[calls.PutRedirectsArgs]
    ) -> msgspec.Raw:
        try:
            return await self._routes.forward_to_inventory(context)
        finally:
            self._changes += 1
            self._fresh_until = 0.0

    async def _find(
        self, context: RequestContext[calls.FindRedirectArgs]
    ) -> msgspec.Raw:
        path = context.args.path
        has_name = handles_in(path) or item_id_in(path) or parse_category_url(path)[0]
        if has_name or await self._may_be_stored(context):
            return await self._routes.forward_to_inventory(context)
        return UNKNOWN.raise_()

    async def _list_former_categories(
        self, context: RequestContext
    ) -> FormerCategories:
        async def read[T](call: BoundCall[T]) -> T:
            return await send(
                self._routes.forwarder.inventory.call,
                call,
                stale=context.request.stale,
                resend=True,
                deadline=context.deadline,
            )

        history = await read(calls.GET_CATEGORY_HISTORY())
        if not (history.renamed or history.redirected):
            return FormerCategories(())
        present = await list_categories(read, REDIRECT_CATEGORIES_MAX)
        return FormerCategories(tuple(list_former_paths(history, present)))

    async def _may_be_stored(
        self, context: RequestContext[calls.FindRedirectArgs]
    ) -> bool:
        if not context.request.stale:
            return True
        if self._real_clock.seconds() >= self._fresh_until:
            await self._refresh.get(context.deadline)
        return any(
            digest[:FINGERPRINT_DIGITS] in self._fingerprints
            for digest in matching_digests(context.args.path)
        )

    async def _read_fingerprints(self, deadline: float) -> None:
        asked_at, changes = self._real_clock.seconds(), self._changes
        if asked_at < self._fresh_until:
            return  # The previous read has finished meanwhile.
        found = await send(
            self._routes.forwarder.inventory.call,
            calls.GET_REDIRECT_FINGERPRINTS(revision=self._revision),
            stale=True,
            resend=True,
            deadline=deadline,
        )
        if (text := found.fingerprints) is not None:
            starts = range(0, len(text), FINGERPRINT_DIGITS)
            self._fingerprints = frozenset(
                text[at : at + FINGERPRINT_DIGITS] for at in starts
            )
            self._revision = found.revision
        if changes == self._changes:
            self._fresh_until = asked_at + REDIRECT_DELAY_SECONDS_MAX
