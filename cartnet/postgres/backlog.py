"""The backlog: committed order changes that the shared counters do not include yet.

A transaction that updated a shared counter would lock the counter's row until the
commit, so checkouts would commit one at a time. Instead, a checkout or other order
change inserts a row into the table ``backlog``. A later transaction *drains* that
table: it deletes the rows, gives their events the next feed offsets, gives their items
a revision, and counts their uses of unlimited discount codes. A crash between the two
transactions only delays the drain.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from cartnet.base.dbapi import Cursor
from cartnet.postgres.backlog_queries import ITEMS_IN_BACKLOG, REVISION, SHARE_REVISION
from cartnet.postgres.server_state import IS_CHECKED
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.replication.objects.rows import ObjectChanges
from cartnet.shop.catalogue.tables import MERGED_REVISION, ImportedItemRow, ItemRow
from cartnet.shop.catalogue.view import is_shown
from cartnet.shop.discounts.tables import DiscountRow
lazy from cartnet.postgres.transaction import Transaction

_IT: Final = f'"{INVENTORY}"'

CREATE_STATEMENTS: Final = (
    f"CREATE TABLE IF NOT EXISTS {_IT}.backlog (group_id text, log_index bigint,"
    " event bigint, items text[], code text, uses bigint,"
    " PRIMARY KEY (group_id, log_index))",
    # Ordinary sales are those that change nothing on the shop's pages.
    f"ALTER TABLE {_IT}.backlog"
    " ADD COLUMN IF NOT EXISTS is_ordinary boolean NOT NULL DEFAULT false",
    f"ALTER TABLE {_IT}.counters"
    " ADD COLUMN IF NOT EXISTS ordinary_sales bigint NOT NULL DEFAULT 0",
    f"CREATE TABLE IF NOT EXISTS {_IT}.stock_revisions"
    " (item text PRIMARY KEY, revision bigint NOT NULL)",
    "CREATE INDEX IF NOT EXISTS stock_revisions_by_revision"
    f" ON {_IT}.stock_revisions (revision)",
    # The feed offsets of drained events get their own table, because `places` lists
    # each shard's events in the sequence of their numbers.
    f"CREATE TABLE IF NOT EXISTS {_IT}.drained_places"
    " (place bigint PRIMARY KEY, group_id text NOT NULL, event bigint NOT NULL)",
)


@dataclass
class Entry:
    """The row that one command adds to the backlog.

    :ivar event: The number of its order event, if it has one.
    :ivar items: The items whose stock it changes.
    :ivar is_shown: Whether the shop's pages may show one of those changes.
    :ivar uses: The number that it adds to the uses of the unlimited discount ``code``.
    """

    event: int | None = None
    items: list[str] = field(default_factory=list)
    is_shown: bool = False
    code: str | None = None
    uses: int = 0

    def take_from(self, changes: ObjectChanges) -> None:
        """Move the changes that would update shared counters into this backlog row.

        These are the items' new revisions, and the use of a discount code that has no
        limit. They are removed from ``changes``.
        """
        items = changes.get(ItemRow, [])
        for at, (old, new) in enumerate(items):
            self.items.append(new.item)
            # While an import is being merged, pages may have shown the imported values
            # instead of the stored row. Assume then that the change is visible.
            self.is_shown |= is_shown(old, new) or bool(changes.get(ImportedItemRow))
            revision = MERGED_REVISION if old is None else old.revision
            items[at] = old, replace(new, revision=revision)
        for old, new in changes.get(DiscountRow, ()):
            if new.uses is None:
                self.code, self.uses = new.code, new.used - old.used
                del changes[DiscountRow]

    def insert(self, cursor: Cursor, group_id: str | None, index: int) -> None:
        """Queue this backlog row's insertion, unless it has no items and no event.

        Call this last in the command's transaction.
        """
        if self.items:
            cursor.execute(SHARE_REVISION)
        if self.items or self.event is not None:
            items = self.items or None
            is_ordinary = items is not None and not self.is_shown
            cursor.execute(
                f"INSERT INTO {_IT}.backlog VALUES (?, ?, ?, ?, ?, ?, ?)",
                (group_id, index, self.event, items, self.code, self.uses, is_ordinary),
            )


# --- Draining ------------------------------------------------------------------------

_FEED_POSITION: Final = "row_number() OVER (ORDER BY log_index, group_id)"
"""An event's position among those that are drained together.

A command gets its log index only after locking the order that it changes, so sorting by
log index keeps each order's events in sequence. An event that commits later belongs to
a later drain.
"""

_DRAIN: Final = f"""
WITH taken AS (DELETE FROM {_IT}.backlog WHERE {IS_CHECKED} RETURNING *),
feed AS (
  INSERT INTO {_IT}.order_counts AS counts (id, numbers, places)
  SELECT 1, 0, count(event) FROM taken HAVING count(event) > 0
  ON CONFLICT (id) DO UPDATE SET places = counts.places + excluded.places
  RETURNING places),
offsets AS (
  INSERT INTO {_IT}.drained_places
  SELECT places - count(*) OVER () + {_FEED_POSITION}, group_id, event
  FROM taken, feed WHERE event IS NOT NULL),
counter AS (
  UPDATE {_IT}.counters SET revision = GREATEST(revision, {REVISION}),
    ordinary_sales = ordinary_sales + (SELECT count(*) FROM taken WHERE is_ordinary)
  WHERE EXISTS (SELECT FROM taken WHERE items IS NOT NULL)),
revisions AS (
  INSERT INTO {_IT}.stock_revisions
  SELECT DISTINCT unnest(items), {REVISION} FROM taken
  ON CONFLICT (item) DO UPDATE SET revision = excluded.revision),
codes AS (
  UPDATE {_IT}.discounts SET used = used + new.uses
  FROM (SELECT code, SUM(uses) AS uses FROM taken GROUP BY code) AS new
  WHERE discounts.code = new.code)
SELECT count(*) FROM taken
"""


def queue_drain(transaction: Transaction) -> Callable[[], int]:
    """Queue the statements that drain the backlog into the shared counters.

    Return a function that fetches the number of drained rows.

    After a restore, nothing is drained until the feed's offset has been advanced.
    """
    # The lock comes first, so that the drain sees the results of the previous one.
    transaction.queue(f"SELECT FROM {_IT}.counters FOR UPDATE".encode())
    statement = transaction.queue(_DRAIN.encode())
    return lambda: int(transaction.rows(statement)[0][0])


# --- Copying -------------------------------------------------------------------------

_LAST_OFFSET: Final = f"(SELECT COALESCE(MAX(places), 0) FROM {_IT}.order_counts)"

_DRAINED_COLUMNS: Final = {
    ("items", "revision"): f"""
      CASE WHEN item IN ({ITEMS_IN_BACKLOG}) THEN {REVISION}
      ELSE GREATEST(revision,
        (SELECT s.revision FROM {_IT}.stock_revisions s WHERE s.item = items.item))
      END""",
    ("discounts", "used"): f"""used + (SELECT COALESCE(SUM(uses), 0)::bigint
      FROM {_IT}.backlog WHERE code = discounts.code)""",
    ("order_counts", "places"): f"places + (SELECT count(event) FROM {_IT}.backlog)",
}

_DRAINED_ROWS: Final = {
    "places": f"""SELECT place, group_id, event, 1 FROM {_IT}.drained_places
      UNION ALL SELECT {_LAST_OFFSET} + {_FEED_POSITION}, group_id, event, 1
      FROM {_IT}.backlog WHERE event IS NOT NULL""",
    "order_counts": f"""SELECT 1, 0, count(event) FROM {_IT}.backlog
      HAVING count(event) > 0 AND NOT EXISTS (SELECT FROM {_IT}.order_counts)""",
}


def select_drained(schema: str, table: str, columns: list[str]) -> str:
    """Return a query for a table's rows as they would be after a drain.

    Backups and copies use this query, so they need not include the backlog.
    """
    values = ", ".join(_DRAINED_COLUMNS.get((table, name), name) for name in columns)
    query = f'SELECT {values} FROM "{schema}".{table}'
    added = _DRAINED_ROWS.get(table)
    return query if added is None else f"{query} UNION ALL {added}"
