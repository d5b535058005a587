"""The inventory group's handlers for reading and changing items."""

from collections.abc import Callable
from functools import partial
from typing import Any, cast, override

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id, time_at
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.accounts import staff_rules
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.session_watch import SessionCheckedSubscription
from cartnet.shop.carts.calls import FIND_ITEM, FindItemArgs
from cartnet.shop.carts.results import ItemForSale
from cartnet.shop.catalogue import (
    calls,
    deliveries,
    import_jobs,
    page_revision,
    size,
    stock_ledger,
    view,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    PutItem,
    SetStock,
    StageItems,
)
from cartnet.shop.catalogue.details import NEWER_FIELDS
from cartnet.shop.catalogue.feed import CatalogueFeed, too_large_to_watch
from cartnet.shop.catalogue.machine import ITEM_UNKNOWN
from cartnet.shop.catalogue.merger import ImportMerger
from cartnet.shop.catalogue.plain_descriptions import with_plain_descriptions
from cartnet.shop.catalogue.results import (
    DescribedItem,
    DescribedItems,
    ImportStatus,
    Inventory,
    InventoryChanged,
)
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.users import FORBIDDEN


class CatalogueHandlers(Listener):
    """Handles catalogue calls. Any replica can serve ``watch_inventory``."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        self._clock = dispatcher.environment.clock
        self._real_clock = dispatcher.environment.real_clock
        self._auditor = stock_ledger.StockAuditor()
        self._merger = ImportMerger(dispatcher)
        # One feed for the public, and one for staff that includes hidden items.
        self._feeds = {
            hidden: CatalogueFeed(
                dispatcher.store,
                dispatcher.environment,
                dispatcher.request_timeout,
                dispatcher.logger,
                dispatcher.on_fatal_error,
                hidden=hidden,
            )
            for hidden in (False, True)
        }
        dispatcher.listeners.append(self)
        dispatcher.serve_unchecked(calls.GET_INVENTORY, self._get_inventory)
        dispatcher.serve_unchecked(calls.GET_ITEM, self._get_item)
        dispatcher.serve_unchecked(calls.GET_ITEMS, self._get_items)
        dispatcher.serve(calls.WATCH_INVENTORY, self._watch_inventory)
        dispatcher.serve(FIND_ITEM, self._find_item)
        dispatcher.serve(calls.GET_PAGE_REVISION, self._get_page_revision)
        dispatcher.serve(calls.LIST_ITEMS, self._list_items)
        dispatcher.serve(calls.SCAN_ITEMS, self._scan_items)
        dispatcher.serve(calls.GET_IMPORT, self._get_import)
        dispatcher.serve(deliveries.FIND_DELIVERED_LINES, self._find_delivered_lines)
        for call in calls.CALLS:
            if call.access == "staff" and call.command is not None:
                dispatcher.serve_unchecked(call, self._change_catalogue)
        dispatcher.serve(calls.SET_STOCK, self._set_stock)
        dispatcher.serve(calls.CONSERVATION, self._check_conservation)

    @override
    def on_elected(self) -> None:
        """Discard the cached stock ledger, which a snapshot may have invalidated.

        Also continue an import that the previous leader was merging.
        """
        self._auditor = stock_ledger.StockAuditor()
        self._merger.wake()

    @override
    def on_applied(self) -> None:
        """Wake the item feeds and the import merger after log entries are applied."""
        self._merger.wake()
        for feed in self._feeds.values():
            feed.on_applied()

    @override
    def stop(self) -> None:
        """End all subscriptions and background work."""
        self._merger.stop()
        for feed in self._feeds.values():
            feed.stop()

    async def _get_inventory(
        self, context: RequestContext[calls.GetInventoryArgs]
    ) -> Response[Inventory]:
        hidden = await self._include_hidden(context)
        query = partial(catalogue.items, hidden=hidden)
        return await self._dispatcher.read_response(context, require_initialised(query))

    async def _watch_inventory(
        self, context: RequestContext[calls.WatchInventoryArgs]
    ) -> object:
        from_revision, reloads = context.args.from_revision, context.args.reloads
        feed = self._feeds[await self._include_hidden(context)]
        subscribe = partial(feed.subscribe, from_revision, reloads=reloads)
        if not reloads:
            reading = self._dispatcher.store.read(size.is_listable, stale=True)
            if not await self._dispatcher.wait_until(
                context.deadline, reading, read_timed_out
            ):
                raise too_large_to_watch()
        if not context.args.all or context.caller.trusted:
            return WatchResult(subscribe)

        async def confirm() -> None:
            # A stale read is enough, and also works on a follower. Entries are applied
            # in order, so the replica knows that a token was revoked before it sees any
            # later change to an item.
            await self._dispatcher.store.read(self._right_query(context), stale=True)

        logger = self._dispatcher.logger
        return WatchResult(
            lambda sink: SessionCheckedSubscription(
                sink, subscribe(sink), confirm, self._real_clock, logger
            )
        )

    async def _include_hidden(
        self, context: RequestContext[calls.MayIncludeHidden]
    ) -> bool:
        """Return whether hidden items were requested; raise if the caller may not see
        them.
        """
        if context.args.all and not context.caller.trusted:
            await self._require_right(context)
        return context.args.all

    async def _require_right(self, context: RequestContext) -> None:
        """Raise unless the caller has the right ``catalogue``."""
        await self._dispatcher.read_linearizable(context, self._right_query(context))

    def _right_query(self, context: RequestContext) -> Callable[[Tables], None]:
        """Return a query that raises unless the caller has the right ``catalogue``."""
        session = self._dispatcher.session_hash(context)
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> None:
            found = staff_rules.find(tables, session, time_at(tables, now))
            if found is None:
                UNAUTHENTICATED.raise_()
            if "catalogue" not in found.rights:
                FORBIDDEN.raise_()

        return query

    async def _find_item(self, context: RequestContext[FindItemArgs]) -> ItemForSale:
        item = context.args.item
        found = await self._dispatcher.read(
            context, require_initialised(lambda tables: catalogue.find(tables, item))
        )
        return ItemForSale(None if found is None or found.hidden else found)

    async def _get_item(
        self, context: RequestContext[calls.GetItemArgs]
    ) -> Response[DescribedItem] | page_revision.AtRevision:
        item, hidden = context.args.item, await self._include_hidden(context)

        def query(tables: Tables) -> DescribedItem:
            found = catalogue.find(tables, item)
            if found is None or (found.hidden and not hidden):
                ITEM_UNKNOWN.raise_()
            described = catalogue.with_description(tables, found)
            if hidden and (row := view.get(tables, item)):
                return catalogue.with_scheduled_sale(described, row)
            return described

        read = require_initialised(query)
        if not context.args.with_revision:
            return await self._dispatcher.read_response(context, read)
        return await self._dispatcher.read(
            context, lambda t: page_revision.AtRevision(view.revision(t), read(t))
        )

    async def _get_page_revision(
        self, context: RequestContext[calls.GetPageRevisionArgs]
    ) -> page_revision.PageRevision:
        version = context.args.settings_version
        query = require_initialised(lambda tables: page_revision.read(tables, version))
        return await self._dispatcher.read_linearizable(context, query)

    async def _get_items(
        self, context: RequestContext[calls.ItemIdsArgs]
    ) -> Response[Inventory]:
        hidden = await self._include_hidden(context)
        query = partial(catalogue.some_items, ids=context.args.ids, hidden=hidden)
        return await self._dispatcher.read_response(context, require_initialised(query))

    async def _find_delivered_lines(
        self, context: RequestContext[deliveries.FindDeliveredLinesArgs]
    ) -> deliveries.DeliveredLines:
        now, items = self._dispatcher.store.now(), context.args.items
        return await self._dispatcher.read_linearizable(
            context, lambda tables: deliveries.find(tables, now, items)
        )

    async def _get_import(
        self, context: RequestContext[calls.GetImportArgs]
    ) -> ImportStatus:
        if context.args.by is None:
            await self._require_right(context)
        query = partial(import_jobs.status, batch=context.args.batch)
        return await self._dispatcher.read_linearizable(context, query)

    async def _list_items(
        self, context: RequestContext[calls.ListItemsArgs]
    ) -> DescribedItems:
        if context.args.by is None:
            await self._require_right(context)
        after = context.args.after
        query = require_initialised(
            lambda tables: catalogue.list_page(tables, after, ORDERS_PAGE_BYTES_MAX)
        )
        return await self._dispatcher.read_linearizable(context, query)

    async def _scan_items(
        self, context: RequestContext[calls.ListItemsArgs]
    ) -> DescribedItems:
        after, now = context.args.after, self._dispatcher.store.now()
        return await self._dispatcher.read_linearizable(
            context,
            lambda tables: catalogue.list_page(
                tables, after, ORDERS_PAGE_BYTES_MAX, as_shown=True, now=now
            ),
        )

    async def _change_catalogue(self, context: RequestContext[Any]) -> object:
        """Propose the catalogue command that the call's definition specifies."""
        session = None
        # Only the cluster's processes can make these calls. A call without a session is
        # either a reset from the admin line, or comes from a balancer that has checked
        # the rights of `by`.
        is_checked = context.call is calls.RESET_INVENTORY or context.args.by
        if context.request.session is not None or not is_checked:
            session = self._dispatcher.session_hash(context)
        command = self._dispatcher.build_command(context, session)
        if isinstance(command, StageItems | AddImportItems):
            command = await self._drop_empty_fields(context, command)
        command = await with_plain_descriptions(command, self._dispatcher.environment)
        return await self._dispatcher.propose(
            _drop_positions(command), context.deadline
        )

    async def _drop_empty_fields(
        self, context: RequestContext[Any], command: StageItems | AddImportItems
    ) -> StageItems | AddImportItems:
        """Drop an import's empty fields that the previous release could not decode.

        Until that release is shut out, no item has a value that they would clear.
        """
        if _without_empty_fields(command, versions.OLDEST_SERVED) == command:
            return command  # No field is empty, so the version does not matter.
        read = self._dispatcher.read_linearizable
        minimum = await read(context, group.read_minimum_version)
        return _without_empty_fields(command, minimum)

    async def _set_stock(
        self, context: RequestContext[calls.SetStockArgs]
    ) -> InventoryChanged:
        if context.request.session is not None:
            raise ApiError("forbidden", "set_stock is only available on the admin port")
        command = SetStock(item=context.args.item, stock=context.args.stock)
        result = await self._dispatcher.propose(command, context.deadline)
        return cast("InventoryChanged", result)

    async def _check_conservation(
        self, context: RequestContext
    ) -> stock_ledger.Balance:
        if self._dispatcher.store.atomic_checkout:
            raise ApiError(
                "unavailable", "the stock check is not available on PostgreSQL"
            )
        read = partial(self._dispatcher.read_linearizable, context)
        return await self._auditor.check(
            lambda step: read(require_initialised(step)), self._clock.seconds()
        )


def require_initialised[T](query: Callable[[Tables], T]) -> Callable[[Tables], T]:
    """Wrap a query so that it fails until the group has been initialised."""

    def read(tables: Tables) -> T:
        if group_id(tables) is None:
            NOT_BOOTSTRAPPED.raise_()
        return query(tables)

    return read


def _without_empty_fields(
    command: StageItems | AddImportItems, version: int
) -> StageItems | AddImportItems:
    """Drop the empty fields that a format version lacks."""
    names = [name for name, since in NEWER_FIELDS.items() if since > version]
    if not names:
        return command
    items = [
        replace(item, **{name: getattr(item, name) or None for name in names})
        for item in command.items
    ]
    return replace(command, items=tuple(items))


def _drop_positions(command: Command) -> Command:
    """Drop the positions from a call that may write back what a program has read."""
    if isinstance(command, PutItem):
        return replace(command, position=None)
    if isinstance(command, StageItems | AddImportItems):
        items = tuple(replace(each, position=None) for each in command.items)
        return replace(command, items=items)
    return command
