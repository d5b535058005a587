"""Keeps the search index up to date with the catalogue, and rebuilds it if damaged.

Each step reads the items that have changed since the previous step. If they cannot be
listed, the indexer starts a *pass*: it compares the whole catalogue with the index, one
page in each step. The index answers searches during a pass, except during the pass that
first fills it.

If the index is empty or has an older release's tokens, or a pass would rewrite many
items, a new index is built in bulk instead. Meanwhile the old index suspends its pass,
and only applies new changes.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.escapes import describe_exception
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.group import original_id
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import sale_prices, size, view
from cartnet.shop.catalogue.handlers import require_initialised
from cartnet.shop.catalogue.results import Item
from cartnet.shop.catalogue.rules import to_response
from cartnet.shop.search.builder import Builder, read_changes
from cartnet.shop.search.schema import (
    TEXT_VERSION,
    DiskFull,
    Index,
    IndexDamaged,
    Sql,
    State,
    read_state,
    write_state,
)
from cartnet.shop.search.updates import update

INDEX_DELAY_SECONDS: Final = 1.0
"""How long changes are collected before indexing, unless a search needs them sooner."""

INDEX_STOCK_DELAY_SECONDS: Final = 10.0
"""The delay before the search index is updated if only stock has changed, so that many
sales cause one update. It applies to catalogues of up to ``INDEX_CHANGES_MAX`` items.
"""

INDEX_WAIT_SECONDS_MAX: Final = 0.5
"""The longest that a search waits for the index to catch up with the catalogue."""

INDEX_RETRY_SECONDS_MAX: Final = 300.0
"""The longest pause before the search index is rebuilt after repeated failures."""

INDEX_PAGE_ITEMS_MAX: Final = 500
"""The most items per step when the whole catalogue is compared with its index."""

INDEX_CHANGES_MAX: Final = 4_000
"""The most changed items in one update of the search index. If more have changed, the
whole catalogue is compared with the index.
"""

INDEX_REWRITES_MAX: Final = 4_000
"""The most items rewritten in place when a replica's search index is compared with the
whole catalogue. If more differ, a new index is built in bulk.
"""

INDEX_QUICK_CHANGES_MAX: Final = 200
"""The most changed items for which a search with ``may_lag`` waits for the index."""

_BUSY_PAUSE_SECONDS: Final = 0.25
_REST_SECONDS_MAX: Final = 0.05


class _Step(msgspec.Struct):
    """The catalogue data that one step writes to the search index.

    :ivar state: The index's state after the step, apart from its totals.
    :ivar changed: The changed items, by id; None for a removed one.
    :ivar page: During a pass, the next items after ``state.pass_after``. None if the
        step compares nothing.
    :ivar descriptions: The descriptions of the items in ``changed`` and ``page``; None
        if only their stock has changed.
    """

    state: State
    changed: dict[str, Item | None]
    page: list[Item] | None
    descriptions: dict[str, str] | None


class Indexer:
    """Maintains an index in the background, and runs queries on it.

    A failure never spreads to the replica. It is logged, and the index is rebuilt.
    """

    def __init__(
        self, index: Index, store: Store, clock: IReactorTime, logger: Logger
    ) -> None:
        self._index = index
        self._store = store
        self._clock = clock
        self._logger = logger
        self._state: State | None = None  # None until the index is open.
        self._needs_pass = False
        self._builder: Builder | None = None
        self._has_build_failed = False
        # The items that the current pass has rewritten, and the catalogue's size.
        self._rewritten = self._catalogue_items = 0
        self._queries = 0
        self._damage: IndexDamaged | None = None
        self._failures = 0
        self._is_due = self._is_stepping = self._is_stopped = False
        self._running: Deferred[None] | None = None
        self._timer: IDelayedCall | None = None
        self._rests_until = self._collects_until = 0.0
        # The revision that each waiting query needs.
        self._waiters: dict[Deferred[None], int] = {}

    def on_applied(self) -> None:
        """Note that the catalogue may have changed."""
        if not self._is_due:
            self._is_due = True
            self._schedule()

    def stop(self) -> None:
        """Stop all work and close the index."""
        self._is_stopped = True
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self._running is not None:
            self._running.cancel()
        self._index.close()

    # --- Queries ---------------------------------------------------------------------

    async def catch_up(self, *, even_in_pass: bool, may_lag: bool = False) -> bool:
        """Wait briefly for the index to reach the catalogue's current revision.

        :param even_in_pass: Whether to wait even while a large catalogue is being
            compared with the index, which makes updates slow.
        :param may_lag: Whether to wait only if few items have changed.
        :return: whether the index now has every change up to that revision.
        """
        if self._is_in_long_pass and not even_in_pass:
            return False
        revision = await self._store.read(view.revision, stale=True)
        if not self._has_reached(revision):
            if may_lag and await self._is_far_behind():
                self.on_applied()
                return False
            await self._wait_for(revision)
        return self._has_reached(revision) and not self._is_in_long_pass

    async def query[T](self, job: Callable[[Sql], T]) -> T:
        """Run a query on the index.

        :raises ApiError: ``unavailable`` while the index is being built.
        """

        def run(sql: Sql) -> T:
            if not read_state(sql).is_ready:
                raise _not_ready()
            return job(sql)

        if self._state is None or self._damage is not None:
            raise _not_ready()
        self._queries += 1
        try:
            return await self._index.read(run)
        except IndexDamaged as damage:
            if self._state is not None:
                self._damage = damage
                self.on_applied()
            raise _not_ready() from None
        finally:
            self._queries -= 1

    async def _is_far_behind(self) -> bool:
        """Return whether the index can answer, but needs a long time to catch up."""
        state = self._state
        if state is None or not state.is_ready:
            return False
        return await self._store.read(partial(_has_many_changes, state), stale=True)

    def _has_reached(self, revision: int) -> bool:
        state = self._state
        if state is None or state.revision < revision:
            return False
        return state.pass_after is None or self._is_in_long_pass

    @property
    def _is_in_long_pass(self) -> bool:
        """Whether a pass over the catalogue is running, and is too long to wait for."""
        state = self._state
        if state is None or state.pass_after is None:
            return False
        return max(state.items, self._catalogue_items) > INDEX_CHANGES_MAX

    async def _wait_for(self, revision: int) -> None:
        if self._rests_until > self._clock.seconds() + INDEX_WAIT_SECONDS_MAX:
            return
        reached: Deferred[None] = Deferred()
        self._waiters[reached] = revision
        self._is_due = True
        self._schedule()
        try:
            await with_timeout(self._clock, INDEX_WAIT_SECONDS_MAX, reached, _not_ready)
        except ApiError:
            return  # Results that lag are better than none.
        finally:
            self._waiters.pop(reached, None)

    # --- Scheduling ------------------------------------------------------------------

    def _schedule(self) -> None:
        """Start the next step, or set the timer for it."""
        if self._is_stepping or self._is_stopped or not self._is_due:
            return
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        delay = max(0.0, self._rests_until - self._clock.seconds())
        if self._waiters and not delay:
            self._start_step()
            return
        if not self._waiters and self._state and self._state.pass_after is None:
            delay = max(delay, INDEX_DELAY_SECONDS)
        self._timer = self._clock.callLater(delay, self._start_step)

    def _start_step(self) -> None:
        self._timer = None
        self._is_due, self._is_stepping = False, True
        running = Deferred.fromCoroutine(self._run_step())
        if not running.called:
            self._running = running

    async def _run_step(self) -> None:
        started_at = self._clock.seconds()
        try:
            state = await self._step()
        except CancelledError:
            return
        except Exception as error:
            rest = self._on_failure(error)
            self._is_due = True
        else:
            # Rest after each step, so that updating the index takes at most half of the
            # time, however many searches are waiting.
            took = self._clock.seconds() - started_at
            rest = min(took, _REST_SECONDS_MAX)
            if state.pass_after is None:
                self._failures = self._rewritten = 0
                self._has_build_failed = False
            else:
                # Pause while queries run. A query needs the GIL for every row, so steps
                # without a pause would starve it.
                rest = min(took, _BUSY_PAUSE_SECONDS) if self._queries else 0.0
                self._is_due = True
        self._rests_until = self._clock.seconds() + rest
        self._wake_waiters()
        self._is_stepping, self._running = False, None
        self._schedule()

    def _wake_waiters(self) -> None:
        for waiter, revision in list(self._waiters.items()):
            if self._has_reached(revision) and not waiter.called:
                del self._waiters[waiter]
                waiter.callback(None)

    def _on_failure(self, error: Exception) -> float:
        """Handle a failed step, and return the number of seconds to pause."""
        # The catalogue or the index is busy, or cannot be reached.
        if isinstance(error, ApiError):
            return _BUSY_PAUSE_SECONDS
        self._failures += 1
        if isinstance(error, IndexDamaged):
            self._damage = error
        else:
            self._logger.warn(
                "cannot update the search index: {why}", why=describe_exception(error)
            )
        return min(2.0 ** min(self._failures - 1, 30) - 1, INDEX_RETRY_SECONDS_MAX)

    # --- Steps -----------------------------------------------------------------------

    async def _step(self) -> State:
        if self._damage is not None:
            self._logger.warn("rebuilding the search index: {why}", why=self._damage)
            self._state = self._builder = None
            self._has_build_failed = False
            await self._index.discard()
            if self._is_stopped:
                raise CancelledError
            self._damage = None
        if self._state is None:
            await self._open()
        elif await self._can_collect_more(self._state):
            self._is_due = True
            return self._state
        self._collects_until = self._clock.seconds() + INDEX_STOCK_DELAY_SECONDS
        before = await self._index.read(read_state)
        query = partial(_read_step, before, self._needs_pass, self._builder is None)
        step = await self._store.read(require_initialised(query), stale=True)
        if step.state.pass_after == "" and self._index.draft is None:
            # A pass corrects every text. Only a build renews SQLite's tokens.
            step.state.mark_rows_current()
        if step.page is not None and await self._is_build_better(before):
            assert self._index.draft is not None
            self._builder = Builder(
                self._index.draft, self._store, INDEX_PAGE_ITEMS_MAX, INDEX_CHANGES_MAX
            )
            step.page = None
        state = before
        if step.state != before or step.page is not None:
            state, count = await self._write(partial(_write_step, before, step))
            self._rewritten += count
        self._state = state
        # Another process may have taken the step instead, without starting a pass.
        self._needs_pass &= state.row_format != step.state.row_format
        if self._builder is not None:
            self._wake_waiters()
            state = await self._build(self._builder) or state
        if state.is_ready and not before.is_ready:
            self._logger.info("the search index is ready")
        return state

    async def _open(self) -> None:
        """Open the index, and allow queries without waiting for a slow first update."""
        self._needs_pass = await self._index.open()
        state = await self._index.read(read_state)
        origin = await self._store.read(require_initialised(original_id), stale=True)
        if self._needs_pass and state.is_ready and state.origin == origin:
            self._state = replace(state, pass_after="")
            self._wake_waiters()

    async def _write[T](self, job: Callable[[Sql], T]) -> T:
        """Write to the index. If the disk is full, abandon any bulk build.

        Abandoning it frees the space of the unfinished index file.
        """
        try:
            return await self._index.write(job)
        except DiskFull as error:
            if self._builder is None:
                raise
            await self._abandon_build(self._builder, error)
        return await self._index.write(job)

    async def _is_build_better(self, state: State) -> bool:
        """Return whether to build a new index instead of correcting this one."""
        if self._index.draft is None or self._has_build_failed:
            return False
        self._catalogue_items = await self._store.read(_count_items, stale=True)
        if state.text_version != TEXT_VERSION:
            return True
        rewrites = self._rewritten + abs(self._catalogue_items - state.items)
        return rewrites > (INDEX_REWRITES_MAX if state.is_ready else 0)

    async def _build(self, builder: Builder) -> State | None:
        """Take one step of the bulk build. Return the new state if it is complete."""
        try:
            if not await builder.step():
                return None
            await builder.draft.install()
        except ApiError, CancelledError:
            raise
        except Exception as error:
            await self._abandon_build(builder, error)
            return None
        # Any damage that a query has found meanwhile was in the old file.
        self._state, self._builder, self._damage = builder.state, None, None
        self._rewritten = 0
        return self._state

    async def _abandon_build(self, builder: Builder, error: Exception) -> None:
        self._logger.warn(
            "cannot build a new search index, so the old one is updated: {why}",
            why=error,
        )
        self._builder, self._has_build_failed = None, True
        await builder.draft.discard()

    async def _can_collect_more(self, state: State) -> bool:
        """Return whether the next update can wait, because only stock has changed."""
        if self._waiters or self._clock.seconds() >= self._collects_until:
            return False
        if state.pass_after is not None or state.items > INDEX_CHANGES_MAX:
            return False
        query = partial(view.has_only_stock_changed, after=state.revision)
        return await self._store.read(query, stale=True)


def _count_items(tables: Tables) -> int:
    return size.current(tables).items


def _has_many_changes(state: State, tables: Tables) -> bool:
    """Return whether many items may differ from an index that has a given state."""
    if _count_items(tables) <= INDEX_QUICK_CHANGES_MAX:
        return False
    if state.pass_after is not None:
        return True
    return view.changed_since(tables, state.revision, INDEX_QUICK_CHANGES_MAX) is None


def _read_step(
    before: State, needs_pass: bool, compares: bool, tables: Tables
) -> _Step:
    """Read the changes since the state ``before``, and the next page of a pass.

    :param compares: False if a bulk build has taken the place of the pass.
    """
    state, changed = read_changes(tables, before, INDEX_CHANGES_MAX)
    if before.origin not in ("", state.origin):
        # The index belongs to another shop. _write_step() raises that error, because a
        # read of the catalogue must not fail.
        return _Step(state, {}, None, {})
    if changed is None or needs_pass:
        state.pass_after = ""
    changed, page = changed or [], []
    if compares and state.pass_after is not None:
        page = view.page(tables, state.pass_after, INDEX_PAGE_ITEMS_MAX)
    descriptions = None
    is_in_pass = state.pass_after is not None
    if is_in_pass or not view.has_only_stock_changed(tables, before.revision):
        descriptions = view.descriptions(tables, [r.item for r in (*changed, *page)])
    sales = sale_prices.schedule(tables) if changed or page else None
    return _Step(
        state,
        {row.item: None if row.removed else to_response(row, sales) for row in changed},
        [to_response(row, sales) for row in page] if compares and is_in_pass else None,
        descriptions,
    )


def _write_step(before: State, step: _Step, sql: Sql) -> tuple[State, int]:
    """Write a step. Return the index's new state and the number of rewritten items."""
    state, items = replace(step.state), dict(step.changed)
    if before.origin not in ("", state.origin):
        raise IndexDamaged("it belongs to another shop")
    if (current := read_state(sql)) != before:
        # Another process has updated the shared index since this step was read. If that
        # process is in a pass, let it finish the pass.
        if current.pass_after is None and current.revision >= state.revision:
            return current, 0
        raise ApiError("unavailable", "another process is updating the search index")
    if step.page is not None:
        rows = sql.rows(
            "SELECT id FROM search_items WHERE id > :after ORDER BY id LIMIT :limit",
            after=state.pass_after,
            limit=INDEX_PAGE_ITEMS_MAX,
        )
        indexed = [item for (item,) in rows]
        # The catalogue's page and the index's page can be compared only up to the id at
        # which the first of them ends.
        ends = [step.page[-1].id] if step.page else []
        ends += indexed[INDEX_PAGE_ITEMS_MAX - 1 :]
        end = state.pass_after = min(ends, default=None)
        items |= {item: None for item in indexed if end is None or item <= end}
        items |= {item.id: item for item in step.page if end and item.id <= end}
        state.is_ready |= end is None
    rewritten = update(sql, state, items, step.descriptions)
    write_state(sql, state)
    return state, 0 if step.page is None else rewritten


def _not_ready() -> ApiError:
    return ApiError("unavailable", "the search index is being built: try again shortly")
