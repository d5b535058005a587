"""Builds a new search index file in short steps, while the catalogue may change.

The steps append the items in the order of their ids, and then finish the tables. Items
that change after they were appended are listed in the file, and are updated last. The
file is then as current as the index that it replaces.
"""

from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.replication.objects.group import group_id, original_id
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import sale_prices, view
from cartnet.shop.catalogue.results import Item
from cartnet.shop.catalogue.rules import to_response
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.search import bulk
from cartnet.shop.search.schema import (
    TEXT_VERSION,
    Draft,
    Sql,
    State,
    Text,
    run_all,
    write_state,
)
from cartnet.shop.search.updates import update

_STEPS_PER_SYNC: Final = 32
"""The number of steps between two syncs of the new index file.

Syncing a large file only once, at the end, would delay the replica's own syncs on the
same disk.
"""

_PAGES_PER_SEGMENT: Final = 8
"""The number of pages of items whose texts are passed to FTS5 together.

FTS5 writes a segment at each commit and must later merge the segments, so fewer commits
are cheaper.
"""

_CREATE_OUTDATED: Final = "CREATE TABLE outdated (id TEXT PRIMARY KEY) WITHOUT ROWID"


def read_changes(
    tables: Tables, before: State, limit: int
) -> tuple[State, list[ItemRow] | None]:
    """Return the catalogue's current state, and the items changed since ``before``.

    None replaces the list of items if more than ``limit`` have changed, or if the
    changes are unknown, for example because the revision has gone back.
    """
    state = replace(
        before,
        origin=original_id(tables),
        history=f"{group_id(tables)} {view.reloaded_at(tables)}",
        revision=view.revision(tables),
    )
    if state.history != before.history or state.revision < before.revision:
        return state, None
    return state, view.changed_since(tables, before.revision, limit)


class _Reading(NamedTuple):
    """The input of one index-building step, read from the catalogue at one revision.

    :ivar changed: The ids of the items that have changed since the previous step.
    :ivar items: The items to write.
    """

    state: State
    changed: list[str]
    items: list[Item]
    descriptions: dict[str, str]


class Builder:
    """Builds one new search index from the whole catalogue, step by step.

    A step that fails to read the catalogue may be repeated.

    :ivar state: The state of the new index. If the builder loses track of which items
        have changed, it sets ``state.pass_after``, so that the whole catalogue is
        compared with the index later. The build is not restarted, because it might then
        never finish.
    """

    def __init__(
        self, draft: Draft, store: Store, page_items: int, changes_max: int
    ) -> None:
        self.draft = draft
        self.state = State(is_ready=True, text_version=TEXT_VERSION)
        self._store = store
        self._page_items = page_items
        self._changes_max = changes_max
        self._steps = 0
        # The last id appended, or None once all items have been appended.
        self._after: str | None = ""
        self._unindexed: dict[int, Text] = {}
        self._statements = list(bulk.FINISH)

    async def step(self) -> bool:
        """Take the next step, and return whether the new index file is complete."""
        if not self._steps:
            await self.draft.create()
            await self.draft.write(partial(run_all, (*bulk.PREPARE, _CREATE_OUTDATED)))
        self._steps += 1
        if self._after is not None:
            await self._append_page(self._after)
        elif self._statements:
            await self._finish_tables()
        else:
            return await self._update_outdated()
        return False

    async def _append_page(self, after: str) -> None:
        def read(tables: Tables) -> _Reading:
            state, changed = self._follow(tables)
            rows = view.page(tables, after, self._page_items)
            return _reading(tables, state, [i for i in changed if i <= after], rows)

        def write(sql: Sql) -> None:
            _add_outdated(sql, changed)
            self._unindexed |= bulk.append(sql, state, items, descriptions)
            if is_last or self._steps % _PAGES_PER_SEGMENT == 0:
                sql.index_texts({}, self._unindexed)
                self._unindexed = {}

        state, changed, items, descriptions = await self._store.read(read, stale=True)
        is_last = len(items) < self._page_items
        await self.draft.write(write, sync=self._steps % _STEPS_PER_SYNC == 0)
        self.state = state
        self._after = None if is_last else items[-1].id

    async def _finish_tables(self) -> None:
        def write(sql: Sql) -> None:
            _add_outdated(sql, changed)
            run_all(self._statements[:count], sql)

        state, changed = await self._store.read(self._follow, stale=True)
        is_large = state.items > self._page_items
        count = 1 if is_large else len(self._statements)
        await self.draft.write(write, sync=is_large)
        self.state = state
        del self._statements[:count]

    async def _update_outdated(self) -> bool:
        def read(tables: Tables) -> _Reading:
            state, changed = self._follow(tables)
            ids = sorted({*outdated, *changed})
            return _reading(tables, state, ids, view.get_many(tables, ids))

        def write(sql: Sql) -> None:
            found = dict.fromkeys(ids) | {item.id: item for item in items}
            update(sql, state, found, descriptions)
            sql.rows("DELETE FROM outdated WHERE id IN :ids", ids=ids)
            if is_last:
                sql.rows("DROP TABLE outdated")
                write_state(sql, state)

        query = f"SELECT id FROM outdated LIMIT {self._page_items}"
        outdated = [i for (i,) in await self.draft.write(lambda sql: sql.rows(query))]
        is_last = len(outdated) < self._page_items
        state, ids, items, descriptions = await self._store.read(read, stale=True)
        await self.draft.write(write, sync=self._steps % _STEPS_PER_SYNC == 0)
        self.state = state
        return is_last

    def _follow(self, tables: Tables) -> tuple[State, list[str]]:
        """Return the current state, and the ids changed since the last step."""
        state, changed = read_changes(tables, self.state, self._changes_max)
        # Before the first page is written, the new index has nothing that could be
        # outdated.
        if self.state.history:
            state.origin = self.state.origin
            if changed is None:
                state.pass_after = ""
        return state, [row.item for row in changed or ()]


def _reading(
    tables: Tables, state: State, changed: list[str], rows: list[ItemRow]
) -> _Reading:
    descriptions = view.descriptions(tables, [row.item for row in rows])
    sales = sale_prices.schedule(tables)
    items = [to_response(row, sales) for row in rows]
    return _Reading(state, changed, items, descriptions)


def _add_outdated(sql: Sql, ids: list[str]) -> None:
    sql.write("INSERT OR IGNORE INTO outdated VALUES (?)", [(each,) for each in ids])
