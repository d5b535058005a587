"""Runs an import, for both the command line and the web server.

It reads the file, compares it with the shop, and uploads the changes: as a small import
if that suffices, and otherwise as an import job. Both kinds are atomic. The units that
the file adds to the stock follow in one further call, when their items exist.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import count
from typing import (
    Any,
    Concatenate,
    Final,
    Literal,
    NamedTuple,
    Protocol,
)

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.limits import ITEM_IDS_MAX, SMALL_CATALOGUE_ITEMS_MAX
from cartnet.importer.fields.notices import Notice
from cartnet.importer.plan.comparison import Query, Summary
from cartnet.importer.plan.delivery import Additions
from cartnet.importer.plan.home_rates import HomeRates
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.plan.report import Report
from cartnet.shop.api.call import BoundCall
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.catalogue.calls import (
    ADD_IMPORT_ITEMS,
    BEGIN_IMPORT,
    CANCEL_IMPORT,
    COMMIT_IMPORT,
    FIND_PICTURE_COPIES,
    GET_IMPORT,
    GET_ITEM,
    GET_ITEMS,
    IMPORT_ITEMS,
    LIST_ITEMS,
    STAGE_ITEMS,
)
from cartnet.shop.catalogue.deliveries import ADD_DELIVERY, FIND_DELIVERED_LINES
from cartnet.shop.catalogue.last_imports import FIND_LAST_IMPORTS, RECORD_LAST_IMPORTS
from cartnet.shop.catalogue.results import DescribedItems, Imported
from cartnet.shop.discounts.calls import LIST_DISCOUNTS
from cartnet.shop.sales.calls import LIST_SALES
from cartnet.shop.settings.entries import ShippingMethod

IMPORT_WINDOW_PARTS: Final = 2
"""The most parts of an import in flight. A shopper's checkout may wait behind them."""

IMPORT_WAIT_SECONDS: Final = 1.0
"""The interval at which an import asks whether an earlier import job has finished."""

STOCK_IN_DOUBT: Final = (
    "The file was imported, but its units may not have been added. Import it again,"
    " which adds nothing twice"
)

_RUNNING: Final = ("staging", "merging")

_NOT_RECORDED: Final = Notice(
    "The import has taken effect, but the shop could not record the file's prices and"
    " stock. Importing this file again may therefore put sold units back into stock.",
    warning=True,
)


class _ItemId(msgspec.Struct):
    id: str


class _PageOfIds(msgspec.Struct):
    items: list[_ItemId]


class Progress(msgspec.Struct, frozen=True):
    """The progress of an import.

    :ivar step: the current step. The value ``waiting`` means that an earlier import is
        still running.
    :ivar total: the amount of work in this step, or 0 if it is unknown.
    """

    step: Literal["waiting", "reading", "comparing", "uploading"]
    done: int = 0
    total: int = 0


class Shop(Protocol):
    """Calls the shop as a member of staff, and retries transient errors."""

    async def call_all(
        self, calls: Sequence[BoundCall[object]]
    ) -> list[bytes | ApiError]:
        """Make several calls at once; return the responses in any order."""

    async def pause(self, seconds: float) -> None: ...


class PlanRunner(Protocol):
    """Runs the steps of an :class:`ImportPlan`, for example in another process."""

    async def run[**P, T](
        self,
        step: Callable[Concatenate[ImportPlan, P], T],
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Call a method of the plan."""


class ImportResult(NamedTuple):
    """The result of an import or a dry run. Nothing changed if the report has errors.

    :ivar is_first: whether the file replaces the demo items.
    :ivar revision: the inventory's revision after an import, or 0 if it is unknown.
    """

    report: Report
    item_count: int = 0
    is_first: bool = False
    revision: int = 0


class Importer:
    """Imports one file.

    :param run_id: a random text that makes the names of its batches unique.
    :param progress: is called between steps. It may raise an exception to stop.
    :param key: the request's idempotency key. A retry with it adds no stock again.
    :ivar is_adding_stock: whether only the addition of stock remains to be done.
    :ivar is_committing: whether the commit has begun, so that after a failure it is
        unknown whether the import took effect.
    """

    def __init__(
        self,
        shop: Shop,
        plan: PlanRunner,
        run_id: str,
        progress: Callable[[Progress], object],
        key: str | None = None,
    ) -> None:
        self.is_adding_stock = False
        self._key = key or run_id
        self.is_committing = False
        self._shop = shop
        self._plan = plan
        self._batches = (f"{run_id}-{number}" for number in count(1))
        self._progress = progress
        self._shop_id: str | None = None
        self._uses_records = False

    async def run(self, name: str, *, replace: bool, dry_run: bool) -> ImportResult:
        """Import the file, which :func:`read_plan` must have read.

        :param name: the file's name, for the report.
        :raises UnreadableFile: if the catalogue would become too large.
        :raises ApiError: if the shop rejects the import, or stays unavailable.
        """
        await self._find_picture_copies()
        await self._identify_shop()
        while True:
            await self._compare(replace, dry_run)
            if await self._plan.run(ImportPlan.revise_prices):
                await read_plan(self._plan, self._progress)
                continue
            if await self._find_removed_items():
                continue
            await self._check_regrouping()
            additions = await self._plan_delivery()
            report = await self._plan.run(ImportPlan.report, name)
            if report.errors_count:
                return ImportResult(report)
            summary = await self._plan.run(ImportPlan.summary)
            try:
                counts = summary.counts if dry_run else await self._upload(summary)
                if dry_run or await self._add_stock(additions):
                    break
                continue
            except ApiError as error:
                if error.details.get("state") not in _RUNNING:
                    raise
            # The other job may change the catalogue, so compare again afterwards.
            await self._wait_for_other_job()
        expected = summary.counts
        item_count = expected.added + expected.changed + expected.unchanged
        report = msgspec.structs.replace(
            await self._plan.run(ImportPlan.report, name),
            added=counts.added,
            changed=counts.changed + additions.changed,
            unchanged=counts.unchanged
            - additions.changed
            + (0 if dry_run else item_count - summary.to_send),
            removed=counts.removed,
            imported=not dry_run,
        )
        if self._uses_records and not dry_run and not await self._record_values():
            notices = (_NOT_RECORDED, *report.notices)
            report = msgspec.structs.replace(report, notices=notices)
        return ImportResult(report, item_count, summary.is_first, counts.revision)

    # --- Comparing ---

    async def _find_picture_copies(self) -> None:
        copies: dict[str, str] = {}
        while urls := await self._plan.run(ImportPlan.next_links, copies):
            self._progress(Progress("comparing"))
            copies = (await self._send(FIND_PICTURE_COPIES(urls=tuple(urls)))).copies

    async def _find_removed_items(self) -> bool:
        """Tell the plan which of its items were removed. Return True if any were."""
        removed: tuple[str, ...] = ()
        has_found_any = False
        while ids := await self._plan.run(ImportPlan.next_missing_ids, removed):
            self._progress(Progress("comparing"))
            removed = (await self._send(GET_ITEMS(ids=tuple(ids), all=True))).removed
            has_found_any |= bool(removed)
        return has_found_any

    async def _check_regrouping(self) -> None:
        """Tell the plan which groups sales and codes name, if the file moves items."""
        if not await self._plan.run(ImportPlan.has_regrouped_items):
            return
        groups: list[str] = []
        for sale in (await self._send(LIST_SALES())).sales:
            if sale.state != "ended":
                groups += [*sale.groups, *sale.excluded_groups]
        try:
            for code in (await self._send(LIST_DISCOUNTS())).discounts:
                groups += code.groups or ()
        except ApiError as error:
            if error.code != "forbidden":  # Reading the codes needs another permission.
                raise
        await self._plan.run(ImportPlan.warn_of_regrouping, groups)

    async def _plan_delivery(self) -> Additions:
        """Tell the plan which of its additions the shop has made recently."""
        items = await self._plan.run(ImportPlan.finish_delivery)
        if not items:
            return Additions("", {})
        found = await self._send(FIND_DELIVERED_LINES(items=tuple(items)))
        return await self._plan.run(ImportPlan.plan_delivery, self._key, found)

    async def _identify_shop(self) -> None:
        """Fetch the shop's id, if the file is an export."""
        may_be_outdated = await self._plan.run(ImportPlan.may_be_outdated)
        if may_be_outdated or await self._plan.run(ImportPlan.has_digests):
            self._shop_id = (await self._send(FIND_LAST_IMPORTS(ids=()))).shop_id
        self._uses_records = may_be_outdated and self._shop_id is not None

    async def _fetch_last_imports(self, ids: Sequence[str]) -> None:
        """Give the plan the shop's records of the items that it compares next."""
        lookups = [
            FIND_LAST_IMPORTS(ids=tuple(ids[start : start + ITEM_IDS_MAX]))
            for start in range(0, len(ids), ITEM_IDS_MAX)
        ]
        await self._plan.run(ImportPlan.use_last_imports, await self._send_all(lookups))

    async def _compare(self, replace: bool, dry_run: bool) -> None:
        plan = self._plan
        query: Query | None
        tax_classes, home_rates, shipping_classes = await self._fetch_classes()
        query, total = await plan.run(
            ImportPlan.begin_comparison,
            replace,
            dry_run,
            tax_classes,
            shipping_classes,
            self._shop_id,
            home_rates,
        )
        while query is not None:
            self._progress(Progress("comparing", min(query.compared, total), total))
            if query.is_past_end:
                query = await plan.run(ImportPlan.compare_rest)
            elif query.ids and (found := await self._look_up(query.ids)) is not None:
                if self._uses_records:
                    await self._fetch_last_imports(query.ids)
                query = await plan.run(ImportPlan.compare_items, found)
            else:
                page = await self._send_raw(list_items_after(query.after))
                if self._uses_records:
                    listed = msgspec.json.decode(page, type=_PageOfIds).items
                    await self._fetch_last_imports([each.id for each in listed])
                query = await plan.run(ImportPlan.compare_page, page)

    async def _fetch_classes(self) -> tuple[list[str], HomeRates, list[str]]:
        """Return the shop's tax classes, its home rates and its shipping classes.

        Only classes with a rate or a rule count. The shop is asked only if the file has
        any class or tax rate.
        """
        if not await self._plan.run(ImportPlan.needs_shop_classes):
            return [], HomeRates({}), []
        shop = msgspec.json.decode(await self._send_raw(GET_SHOP()))
        methods = msgspec.convert(
            shop.get("shipping_methods", ()), list[ShippingMethod]
        )
        return (
            [rate["class"] for rate in shop.get("tax_rates", ())],
            HomeRates.from_shop(shop),
            [name for method in methods for name in method.named_classes],
        )

    async def _look_up(self, ids: Sequence[str]) -> list[bytes] | None:
        """Fetch items from the shop by id, and return those that exist.

        Return None if any response may be out of date, or has the prices of a sale in
        place of the stored ones.
        """
        lookups = [GET_ITEM(item=item, all=True) for item in ids]
        found = []
        for response in await self._shop.call_all(lookups):
            if not isinstance(response, ApiError):
                item = GET_ITEM.decode_response(response)
                if item.stale or item.regular_price is not None:
                    return None
                found.append(response)
            elif response.code != "not_found":
                raise response
        return found

    async def _wait_for_other_job(self) -> None:
        while True:
            job = await self._send(GET_IMPORT())
            if job.state not in _RUNNING:
                return
            self._progress(Progress("waiting", job.merged, job.staged))
            await self._shop.pause(IMPORT_WAIT_SECONDS)

    # --- Uploading ---

    async def _upload(self, summary: Summary) -> Imported:
        if summary.to_send > SMALL_CATALOGUE_ITEMS_MAX:
            return await self._run_job(summary)
        try:
            return await self._import_small(summary)
        except ApiError as error:
            if error.code != "too_large" or not summary.replaces:
                raise
        # Only a job can replace a large catalogue.
        return await self._run_job(summary)

    async def _import_small(self, summary: Summary) -> Imported:
        batch = next(self._batches)
        parts = await self._send_parts(batch, summary, for_job=False)
        commit = IMPORT_ITEMS(
            batch=batch, parts=parts, replace=summary.replaces, check=False
        )
        return await self._commit(commit)

    async def _run_job(self, summary: Summary) -> Imported:
        batch, total = next(self._batches), summary.to_send
        begin = BEGIN_IMPORT(batch=batch, replace=summary.replaces, total=total)
        await self._send_raw(begin)
        try:
            await self._send_parts(batch, summary, for_job=True)
            job = await self._commit(COMMIT_IMPORT(batch=batch, count=total))
        except GeneratorExit:
            raise
        except BaseException:
            # If this fails too, the job expires. A committed job cannot be cancelled.
            with suppress(ApiError, OSError):
                await self._send_raw(CANCEL_IMPORT(batch=batch))
                self.is_committing = False
            raise
        return Imported(0, job.added, job.changed, job.unchanged, job.removed)

    async def _send_parts(self, batch: str, summary: Summary, *, for_job: bool) -> int:
        """Upload all changes, and return the number of parts."""
        await self._plan.run(ImportPlan.begin_parts, for_job)
        call = ADD_IMPORT_ITEMS if for_job else STAGE_ITEMS
        numbers, sent = count(), 0
        while parts := await self._plan.run(ImportPlan.next_parts, IMPORT_WINDOW_PARTS):
            # The plan has already encoded the items.
            encoded: list[Any] = [msgspec.Raw(part.items) for part in parts]
            uploads = [
                call(batch=batch, part=next(numbers), items=items) for items in encoded
            ]
            await self._send_all(uploads)
            sent += sum(part.size for part in parts)
            self._progress(Progress("uploading", sent, summary.to_send))
        return next(numbers)

    async def _add_stock(self, additions: Additions) -> bool:
        """Add the file's units to the stock.

        Return False if nothing was added, because the file must be compared again.
        """
        if not additions.quantities:
            return True
        self.is_adding_stock = True
        try:
            await self._send_raw(
                ADD_DELIVERY(
                    batch=additions.batch,
                    quantities=additions.quantities,
                    add_again=additions.add_again,
                    correct=additions.correct,
                )
            )
        except ApiError as error:
            if error.code != "conflict":
                message = f"{error.message.rstrip('.')}. {STOCK_IN_DOUBT}."
                raise ApiError(error.code, message, error.details) from None
            # One of the items has just had a delivery, or the corrected one expired.
            self.is_adding_stock = False
            return False
        return True

    async def _record_values(self) -> bool:
        """Record the file's prices and stock. Return False if the shop has failed."""
        await self._plan.run(ImportPlan.begin_records)
        try:
            while parts := await self._plan.run(
                ImportPlan.next_parts, IMPORT_WINDOW_PARTS
            ):
                encoded: list[Any] = [msgspec.Raw(part.items) for part in parts]
                await self._send_all([RECORD_LAST_IMPORTS(items=e) for e in encoded])
        except ApiError, OSError:
            return False
        return True

    async def _commit[T](self, call: BoundCall[T]) -> T:
        self.is_committing = True
        try:
            return await self._send(call)
        except ApiError:
            self.is_committing = False
            raise

    async def _send[T](self, call: BoundCall[T]) -> T:
        return call.decode_response(await self._send_raw(call))

    async def _send_raw(self, call: BoundCall[object]) -> bytes:
        (response,) = await self._send_all([call])
        return response

    async def _send_all(self, calls: Sequence[BoundCall[object]]) -> list[bytes]:
        responses = []
        for response in await self._shop.call_all(calls):
            if isinstance(response, ApiError):
                raise response
            responses.append(response)
        return responses


def list_items_after(after: str | None) -> BoundCall[DescribedItems]:
    """Return the call for the page of items after an id, or for the first page."""
    return LIST_ITEMS() if after is None else LIST_ITEMS(after=after)


async def read_plan(plan: PlanRunner, progress: Callable[[Progress], object]) -> None:
    """Read a plan's file to its end.

    :raises UnreadableFile: if the file is not a catalogue.
    """
    fraction: float | None = 0.0
    while fraction is not None:
        progress(Progress("reading", int(1000 * fraction), 1000))
        fraction = await plan.run(ImportPlan.read)
