"""A balancer's routes for catalogue calls, served from its cache or forwarded."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any

import msgspec
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import Sink, Subscription, WatchResult
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.api.session_watch import SessionCheckedSubscription
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.catalogue import calls
from cartnet.shop.catalogue.cache_feed import CachedCatalogueFeed
from cartnet.shop.catalogue.cache_item_feed import ItemFeed
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.catalogue.feed import too_large_to_watch
from cartnet.shop.catalogue.page_revision import PageCaller
from cartnet.shop.catalogue.results import (
    Inventory,
    InventoryChanged,
    Item,
    Items,
    SelectedItems,
)
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache


class CatalogueRoutes:
    """Serves reads of the catalogue, and forwards changes to the inventory group.

    :param tracker: Gives access to this balancer's cache of the catalogue.
    """

    def __init__(
        self,
        routes: Routes,
        tracker: ItemTracker,
        settings: SettingsCache,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._logger = logger
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._require_right = routes.require_right
        self._tracker = tracker
        self._catalogue = catalogue = tracker.cache
        self._clock = clock = environment.clock
        self._real_clock = real_clock = environment.real_clock
        # One feed for the public, and one for staff that includes hidden items.
        self._feeds = {
            each: CachedCatalogueFeed(catalogue, real_clock, hidden=each)
            for each in (False, True)
        }
        self._item_feed = ItemFeed(tracker, settings, real_clock, environment.wall)
        self._shared_reads = {
            each: SharedRead(clock, partial(self._read_items, each))
            for each in (False, True)
        }
        routes.on_stop.append(self._stop)
        for call in calls.CALLS:
            if call.access == "staff":
                routes.add(call, self.forward)
        routes.replace(calls.RENAME_CATEGORY, self._rename_category)
        routes.replace(calls.LIST_SHIPPING_CLASSES, self._list_shipping_classes)
        routes.add(calls.GET_INVENTORY, self._get_inventory)
        routes.add(calls.WATCH_INVENTORY, self._watch_inventory)
        routes.add(calls.GET_ITEM, self._get_item)
        routes.add(calls.GET_ITEMS, self._get_items)
        routes.add(calls.WATCH_ITEMS, self._watch_items)

    def _stop(self) -> None:
        """End all subscriptions. This does not stop the catalogue cache."""
        for feed in self._feeds.values():
            feed.stop()
        self._item_feed.stop()

    async def _include_hidden(
        self, context: RequestContext[calls.MayIncludeHidden]
    ) -> bool:
        """Return whether hidden items were requested; raise if the caller may not see
        them.
        """
        if context.args.all:
            session = context.request.session
            await self._rights.confirm(session, "catalogue", context.deadline)
        return context.args.all

    async def _get_inventory(
        self, context: RequestContext[calls.GetInventoryArgs]
    ) -> Response[Items]:
        hidden = await self._include_hidden(context)
        if context.request.stale and self._catalogue.complete:
            copy = self._catalogue.inventory(hidden=hidden)
            return Items(copy.revision, copy.items, stale=True)
        if context.request.stale:
            return await self._forwarder.forward(context, self._forwarder.inventory)
        # Concurrent callers share one read, because this response is the largest of
        # all.
        return await self._shared_reads[hidden].get(context.deadline)

    async def _read_items(self, hidden: bool, deadline: float) -> msgspec.Raw:
        call = calls.GET_INVENTORY(all=True) if hidden else calls.GET_INVENTORY()
        inventory = self._forwarder.inventory
        return await send_raw(inventory.call, call, resend=True, deadline=deadline)

    async def _get_item(
        self, context: RequestContext[calls.GetItemArgs]
    ) -> msgspec.Raw:
        await self._include_hidden(context)
        args = None
        if isinstance(context.caller, PageCaller):
            args = {"item": context.args.item, "with_revision": True}
        return await self._forwarder.forward(context, self._forwarder.inventory, args)

    async def _get_items(
        self, context: RequestContext[calls.ItemIdsArgs]
    ) -> Response[SelectedItems]:
        hidden = await self._include_hidden(context)
        if context.request.stale:
            revision = self._catalogue.revision
            found = await self._load(context)
            # The cache cannot tell a removed item from one that has never existed.
            if not hidden or None not in found.values():
                items = _visible(found.values(), hidden)
                return SelectedItems(revision, items, stale=True)
        return await self._forwarder.forward(context, self._forwarder.inventory)

    async def _load(
        self, context: RequestContext[calls.ItemIdsArgs]
    ) -> Mapping[str, Item | None]:
        """Return the items for the request's ``ids``, or raise ``unavailable``."""
        await self._require_ready(context)
        found = await self._tracker.load(context.args.ids, context.deadline)
        if any(item not in found for item in context.args.ids):
            raise ApiError(
                "unavailable", "cannot read the items from the inventory: try again"
            )
        return found

    async def _require_ready(self, context: RequestContext) -> None:
        if not await self._catalogue.wait_until_ready(self._clock, context.deadline):
            raise ApiError(
                "unavailable",
                "the catalogue has not been loaded from the inventory yet: try "
                "again later",
            )

    async def _watch_items(
        self, context: RequestContext[calls.ItemIdsArgs]
    ) -> WatchResult:
        timeout_seconds = context.deadline - self._clock.seconds()
        hidden = await self._include_hidden(context)
        ids = context.args.ids
        await self._load(context)
        self._item_feed.require_room(ids)
        subscribe = partial(self._item_feed.subscribe, ids, hidden=hidden)
        return self._watch(context, subscribe, timeout_seconds)

    async def _watch_inventory(
        self, context: RequestContext[calls.WatchInventoryArgs]
    ) -> WatchResult:
        from_revision = context.args.from_revision
        timeout_seconds = context.deadline - self._clock.seconds()
        catalogue = self._catalogue
        feed = self._feeds[await self._include_hidden(context)]
        await self._require_ready(context)
        if not catalogue.complete or (from_revision or 0) > catalogue.revision:
            await self._catch_up(context)
        if not catalogue.complete:
            raise too_large_to_watch()
        subscribe = partial(feed.subscribe, from_revision)
        return self._watch(context, subscribe, timeout_seconds)

    def _watch(
        self,
        context: RequestContext[calls.MayIncludeHidden],
        subscribe: Callable[[Sink], Subscription],
        timeout_seconds: float,
    ) -> WatchResult:
        """Start a subscription.

        If it shows hidden items, it ends when the caller loses the staff right
        ``catalogue``.
        """
        if not context.args.all:
            return WatchResult(subscribe)

        async def confirm() -> None:
            deadline = self._clock.seconds() + timeout_seconds
            try:
                await self._rights.confirm(
                    context.request.session, "catalogue", deadline
                )
            except ApiError as error:
                # Only a lost right ends the watch. Other errors are ignored, so that a
                # staff watch survives an outage as a public watch does.
                if error.code in ("unauthenticated", "forbidden"):
                    raise

        return WatchResult(
            lambda sink: SessionCheckedSubscription(
                sink, subscribe(sink), confirm, self._real_clock, self._logger
            )
        )

    async def _catch_up(self, context: RequestContext) -> None:
        """Refresh the cache, because a subscriber may know a newer catalogue."""
        try:
            response = await self._shared_reads[True].get(context.deadline)
        except ApiError as error:
            if error.code == "too_large":
                raise too_large_to_watch() from None
            # The refresh failed, so the subscriber gets the full catalogue as it is
            # cached.
            return
        self._catalogue.advance(msgspec.json.decode(response, type=Inventory))

    async def _forward_staff_call(self, context: RequestContext) -> msgspec.Raw:
        inventory, session = self._forwarder.inventory, context.request.session
        if self._rights.is_inventory_session(session):
            # The inventory checks the rights of its own sessions and API tokens.
            return await self._forwarder.forward(context, inventory, write=True)
        try:
            by = (await self._require_right(context)).user
        except ApiError as error:
            if error.code == "forbidden":
                verb = "listing" if context.call.is_read else "changing"
                right = context.call.right
                message = f"{verb} items requires the staff right '{right}'"
                raise ApiError("forbidden", message) from None
            raise
        return await self._forwarder.forward_as_staff(context, inventory, by)

    async def _rename_category(self, context: RequestContext) -> msgspec.Raw:
        staff, forwarder = await self._require_right(context), self._forwarder
        if "settings" not in staff.rights:
            message = "Renaming a category also needs the staff right 'settings'."
            raise ApiError("forbidden", message)
        return await forwarder.forward_as_staff(
            context, forwarder.inventory, staff.user
        )

    async def _list_shipping_classes(self, context: RequestContext) -> msgspec.Raw:
        caller = await self._rights.find(context.request.session, context.deadline)
        if "settings" not in caller.rights:
            await self._require_right(context)
        inventory, call = self._forwarder.inventory, calls.LIST_SHIPPING_CLASSES()
        deadline = context.deadline
        return await send_raw(inventory.call, call, resend=True, deadline=deadline)

    async def forward(self, context: RequestContext) -> Response[Items]:
        """Forward a staff call, then read the catalogue if the response needs it."""
        response = await self._forward_staff_call(context)
        if context.call.response is not Items:
            return response
        try:
            return await self._read_back(context, response)
        except ApiError as error:
            raise ApiError(
                "timeout",
                "the change was applied, but the updated inventory could not "
                "be read: call get_inventory",
            ) from error

    async def _read_back(self, context: RequestContext, result: Any) -> Response[Items]:
        """Read the catalogue after a change; if it is large, only the changed item."""
        try:
            # Concurrent changes share one read.
            return await self._shared_reads[True].get(context.deadline)
        except ApiError as error:
            if error.code != "too_large":
                raise
        item = getattr(context.args, "item", None)
        if item is None:
            changed = msgspec.json.decode(result, type=InventoryChanged)
            return Items(changed.revision, (), partial=True)
        found = await send(
            self._forwarder.inventory.call,
            calls.GET_ITEMS(ids=(item,), all=True),
            resend=True,
            deadline=context.deadline,
        )
        return Items(found.revision, found.items, partial=True)


def _visible(values: Iterable[Item | None], hidden: bool) -> tuple[Item, ...]:
    """Return the items that exist and that the caller may see, sorted by id."""
    items = [item for item in values if item and (hidden or not item.hidden)]
    return tuple(sorted(items, key=lambda item: item.id))
