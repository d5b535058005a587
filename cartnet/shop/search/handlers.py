"""The inventory group's handlers for search and listing. Any replica can serve them."""

from collections.abc import Callable
from functools import partial
from itertools import chain
from typing import Final, override

import msgspec
from msgspec.structs import asdict, replace
from twisted.internet.defer import Deferred

from cartnet.base.categories import category_path
from cartnet.base.errors import ApiError
from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.base.timeouts import IterativeSemaphore
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue import sale_prices, succession, view
from cartnet.shop.catalogue.page_revision import AtRevision
from cartnet.shop.catalogue.renaming.renames import former_path
from cartnet.shop.catalogue.results import Item
from cartnet.shop.catalogue.rules import to_response
from cartnet.shop.search import calls, finder, listings
from cartnet.shop.search.forgiving import search, search_plainly
from cartnet.shop.search.hits import Hit, Hits
from cartnet.shop.search.indexer import Indexer
from cartnet.shop.search.option_cache import OptionCache
from cartnet.shop.search.options import FoundOptions, suggest_aliases
from cartnet.shop.search.results import (
    Categories,
    FoundItems,
    ItemIdPage,
    Product,
    StockSummary,
    SuggestedAliases,
)
from cartnet.shop.search.schema import Index, Sql
from cartnet.shop.search.updates import group_key, searched_text
from cartnet.shop.settings.option_aliases import resolve_aliases

SEARCHES_RUNNING_MAX: Final = 4
"""The most searches that run at once on one search index."""

SEARCHES_WAITING_MAX: Final = 200
"""The most searches that wait for one search index. Further ones get ``overloaded``."""

_PAGE_BYTES_MAX: Final = LINE_BYTES_MAX // 2


class SearchHandlers(Listener):
    """Finds items in the index, and reads their current values from the catalogue.

    Only the cluster's processes can call these handlers; a balancer checks the caller's
    rights.

    :ivar indexer: Maintains the index.
    """

    def __init__(self, dispatcher: Dispatcher, index: Index) -> None:
        self._dispatcher = dispatcher
        self._slots = IterativeSemaphore(SEARCHES_RUNNING_MAX)
        self._option_cache = OptionCache()
        self.indexer = Indexer(
            index, dispatcher.store, dispatcher.environment.clock, dispatcher.logger
        )
        dispatcher.listeners.append(self)
        dispatcher.serve_unchecked(calls.FIND_ITEMS, self._find_items)
        dispatcher.serve_unchecked(calls.LIST_CATEGORIES, self._list_categories)
        dispatcher.serve(calls.GET_STOCK_SUMMARY, self._get_stock_summary)
        dispatcher.serve(calls.LIST_ITEM_IDS, self._list_item_ids)
        dispatcher.serve(calls.SUGGEST_OPTION_ALIASES, self._suggest_aliases)

    @override
    def on_applied(self) -> None:
        self.indexer.on_applied()

    @override
    def stop(self) -> None:
        self.indexer.stop()

    async def _query[T](
        self, context: RequestContext, job: Callable[[Sql], T], *, may_lag: bool = False
    ) -> tuple[T, bool]:
        """Return the result of the query ``job``, and whether the index was current."""

        async def run() -> tuple[T, bool]:
            # Staff expect to see what they have just saved, so they wait for the index
            # even during a long pass over the catalogue. Customers do not.
            is_staff = getattr(context.args, "all", False)
            is_current = await self.indexer.catch_up(
                even_in_pass=is_staff, may_lag=may_lag
            )
            if len(self._slots.waiting) >= SEARCHES_WAITING_MAX:
                raise ApiError("overloaded", "too many searches are waiting: try again")
            async with self._slots:
                return await self.indexer.query(job), is_current

        running = Deferred.fromCoroutine(run())
        return await self._dispatcher.wait_until(
            context.deadline, running, read_timed_out
        )

    async def _items(
        self, context: RequestContext, ids: list[str], *, hidden: bool = False
    ) -> dict[str, Item]:
        """Read items from the catalogue, as the index may not yet know one is hidden.

        :param hidden: Whether to include hidden items.
        """

        def query(tables: Tables) -> dict[str, Item]:
            rows = view.get_many(tables, list(dict.fromkeys(ids)))
            sales = sale_prices.schedule(tables)
            return {
                row.item: to_response(row, sales)
                for row in rows
                if hidden or not row.hidden
            }

        return await self._read(context, query)

    async def _read[T](
        self, context: RequestContext, query: Callable[[Tables], T]
    ) -> T:
        reading = self._dispatcher.store.read(query, stale=True)
        return await self._dispatcher.wait_until(
            context.deadline, reading, read_timed_out
        )

    async def _search(
        self, context: RequestContext, args: calls.FindItemsArgs
    ) -> tuple[Hits, bool, str | None]:
        """Return the hits, whether the index was up to date, and the corrected query.

        The corrected query is None unless a ``forgiving`` search changed the text.
        """
        job, plain_job = partial(search, args=args), partial(search_plainly, args=args)
        query = partial(self._query, context, may_lag=args.may_lag)
        try:
            (hits, rewrite), is_current = await query(job)
        except ApiError as error:
            has_cheaper_plan = args.forgiving or args.order == "relevance"
            if error.code != "too_large" or not has_cheaper_plan:
                raise
            return (await query(plain_job))[0], False, None
        if rewrite is None:
            return hits, is_current, None
        # The index may lag, and must not give away the words of an item just hidden.
        item_text = await self._read(context, partial(_public_text, rewrite.item))
        if searched_for := rewrite.spell(args.text or "", item_text):
            return hits, is_current, searched_for
        return *await query(plain_job), None

    async def _are_all_variants(
        self, context: RequestContext, group: str, page: Hits
    ) -> bool:
        """Return whether a page has exactly the variants that a product offers."""
        if page.total != len(page.hits):
            return False
        rows = await self._read(context, partial(succession.list_variants, name=group))
        offered = {row.item for row in rows if not row.hidden}
        return offered == {hit.item for hit in page.hits}

    async def _find_options(
        self, context: RequestContext, args: calls.FindItemsArgs
    ) -> FoundOptions:
        """Return a search's options, as far as the limit on work allows."""
        find, names = self._option_cache.find, resolve_aliases(args.aliases).names
        query = partial(self._query, context, may_lag=args.may_lag)
        found = FoundOptions(is_capped=True)
        try:
            found, _ = await query(partial(find, args=args))
            # A rare option may be missing from the variants that were read first.
            for name in args.option_names if found.is_capped else ():
                if all(names.key(name) != names.key(o.name) for o in found.values):
                    one = replace(args, option_names=(name,))
                    job = partial(find, args=one, having=names.group(name))
                    rare, _ = await query(job)
                    found = found._replace(values=found.values + rare.values)
        except ApiError as error:
            if error.code != "too_large":
                raise
        return found

    async def _suggest_aliases(
        self, context: RequestContext[calls.SuggestAliasesArgs]
    ) -> SuggestedAliases:
        def suggest(sql: Sql) -> SuggestedAliases:
            counts = finder.count_labels(sql, calls.FindItemsArgs(ungrouped=True))
            aliases, chosen = context.args.aliases, context.args.option_names
            return SuggestedAliases(suggest_aliases(counts, aliases, chosen))

        return (await self._query(context, suggest))[0]

    async def _find_items(
        self, context: RequestContext[calls.FindItemsArgs]
    ) -> FoundItems | AtRevision:
        args, revision = context.args, None
        if args.with_revision or (args.all and args.group):
            revision = await self._read(context, view.revision)
        page, is_current, searched_for = await self._search(context, args)
        if (
            args.may_lag
            and args.group
            and not is_current
            and not await self._are_all_variants(context, args.group, page)
        ):
            args = replace(args, may_lag=False)
            page, is_current, searched_for = await self._search(context, args)
        if args.category and not page.total and not is_current:
            # The index may still have a renamed category under its previous name.
            path = category_path(args.category)
            if former := await self._read(context, partial(former_path, path=path)):
                args = replace(args, category=former)
                page, _, searched_for = await self._search(context, args)
        options = FoundOptions()
        if args.with_options:
            searched = replace(args, text=searched_for or args.text)
            options = await self._find_options(context, searched)
        hits, has_more, total, has_positions = page
        ids = [item for hit in hits for item in (hit.item, hit.pictured) if item]
        # A product can have many variants, so they are read from the catalogue only if
        # the index may be out of date.
        doubtful = [h for h in hits if not is_current and "variant_ids" in h.group]
        ids += [item for hit in doubtful for item in hit.group["variant_ids"]]
        items = await self._items(context, ids, hidden=args.all)
        for hit in doubtful:
            # A text can name one variant, and staff also see hidden ones.
            _correct_group(hit, items, shows_cheapest=not (args.text or args.all))
        products = []
        length = sum(len(msgspec.json.encode(each)) for each in options.values)
        for hit in hits:
            if item := items.get(hit.item):
                product = Product(**asdict(item) | hit.group)
                if not item.picture and (sibling := items.get(hit.pictured or "")):
                    product = replace(product, picture=sibling.picture)
                products.append(product)
                length += len(msgspec.json.encode(product))
            if length > _PAGE_BYTES_MAX and hit is not hits[-1]:
                has_more = True
                break
        found = FoundItems(
            tuple(products),
            hit.cursor.encode() if has_more else None,
            min(total, finder.RESULTS_COUNTED_MAX),
            total > finder.RESULTS_COUNTED_MAX,
            searched_for=searched_for,
            featured=has_positions,
            option_values=options.values,
            option_values_capped=options.is_capped,
        )
        if revision is not None and args.with_revision:
            return AtRevision(revision if is_current else -1, found)
        return replace(found, revision=revision if is_current else revision and 0)

    async def _list_categories(
        self, context: RequestContext[calls.ListCategoriesArgs]
    ) -> Categories | AtRevision:
        args = context.args
        revision = await self._read(context, view.revision) if args.with_revision else 0
        job = partial(listings.categories, args=args)
        page, is_current = await self._query(context, job, may_lag=args.may_lag)
        if args.pictures:
            page = await self._with_pictures(context, page)
        if not args.with_revision:
            return page
        return AtRevision(revision if is_current else -1, page)

    async def _with_pictures(
        self, context: RequestContext[calls.ListCategoriesArgs], page: Categories
    ) -> Categories:
        job = partial(listings.picture_candidates, page=page)
        candidates, _ = await self._query(context, job, may_lag=context.args.may_lag)
        items = await self._items(context, [*chain(*candidates.values())])
        categories = []
        for each in page.categories:
            ids = candidates.get(each.path, ())
            shown = (items[item].picture for item in ids if item in items)
            categories.append(replace(each, picture=next(filter(None, shown), None)))
        return replace(page, categories=tuple(categories))

    async def _get_stock_summary(
        self, context: RequestContext[calls.GetStockSummaryArgs]
    ) -> StockSummary:
        job = partial(listings.stock_summary, threshold=context.args.threshold or 0)
        (summary, ids), _ = await self._query(context, job)
        items = await self._items(context, ids)
        return replace(summary, lowest=tuple(items[key] for key in ids if key in items))

    async def _list_item_ids(
        self, context: RequestContext[calls.ListItemIdsArgs]
    ) -> ItemIdPage:
        job = partial(listings.item_ids, args=context.args)
        page, is_current = await self._query(context, job)
        if is_current:
            return page
        return replace(page, ids=tuple(await self._items(context, list(page.ids))))


def _correct_group(hit: Hit, items: dict[str, Item], *, shows_cheapest: bool) -> None:
    """Update a hit from a lagging index with the current values of its variants.

    :param shows_cheapest: Whether to choose again which variant represents the group.
    """
    known = (items[each] for each in hit.group["variant_ids"] if each in items)
    variants = [each for each in known if group_key(each.group or "") == hit.cursor.key]
    hit.group |= {
        "variant_ids": tuple(each.id for each in variants),
        "price_max": max((each.price for each in variants), default=None),
        "group_stock": sum(each.stock for each in variants),
    }
    if shows_cheapest and variants:
        hit.item = min(
            variants, key=lambda each: (not each.stock, each.price, each.id != hit.item)
        ).id


def _public_text(item: str, tables: Tables) -> str:
    """Return an item's searchable text, or "" if the item is not for sale."""
    rows = view.get_many(tables, [item])
    if not rows or rows[0].hidden:
        return ""
    description = view.descriptions(tables, [item]).get(item, "")
    return searched_text(to_response(rows[0], None), description)
