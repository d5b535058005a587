"""SQL for the catalogue's revisions and the order feed that allows for the backlog.

The catalogue's revision is the highest stored revision plus the number of stock changes
in the backlog (:mod:`cartnet.postgres.backlog`). Each stock change therefore raises the
revision as it commits, without a lock, and a revision still stands for one state of the
items.

Draining the backlog stores the current revision for each item that had a change there,
so the catalogue's revision does not change. These revisions go into the table
``stock_revisions``, because checkouts lock the rows of ``items``. Changes by staff
store their revisions there too.
"""

from typing import Final

from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.catalogue import view
from cartnet.shop.orders import feed_offsets

_IT: Final = f'"{INVENTORY}"'

_STOCK_CHANGES: Final = f"(SELECT count(items) FROM {_IT}.backlog)"

REVISION: Final = f"""(GREATEST(
  0,
  (SELECT MAX(revision) FROM {_IT}.items),
  (SELECT MAX(revision) FROM {_IT}.stock_revisions),
  (SELECT revision FROM {_IT}.catalogue_reload)
) + {_STOCK_CHANGES})"""
"""An expression for the catalogue's revision."""

ITEMS_IN_BACKLOG: Final = f"SELECT unnest(items) FROM {_IT}.backlog"

_LOCK_ID: Final = int.from_bytes(b"cartnetR")

SHARE_REVISION: Final = f"SELECT pg_advisory_xact_lock_shared({_LOCK_ID})"
"""The statement that must precede adding a stock change to the backlog."""

DRAW_REVISION: Final = (
    f"SELECT pg_advisory_xact_lock({_LOCK_ID})",
    f"UPDATE {_IT}.counters SET revision = revision + {_STOCK_CHANGES} + 1",
)
"""The statements that advance the catalogue's revision for a change by staff.

They take a lock that holds up sales until the change commits. Otherwise a sale could
commit a higher revision first.
"""

STORE_REVISION: Final = f"""
INSERT INTO {_IT}.stock_revisions
SELECT unnest(?::text[]), revision FROM {_IT}.counters
ON CONFLICT (item) DO UPDATE SET revision = excluded.revision
"""
"""The statement that stores the revision counter's value as some items' revision.

It runs after the items' rows have been written.
"""

_CHANGED: Final = "(SELECT item FROM {} WHERE revision > $1 ORDER BY revision LIMIT $2)"

QUERIES: Final = {
    view.LATEST_REVISION: f"SELECT {REVISION}",
    view.ORDINARY_SALES: f"""SELECT ordinary_sales
      + (SELECT count(*) FROM {_IT}.backlog WHERE is_ordinary) FROM {_IT}.counters""",
    f"SELECT * FROM items WHERE {view.CHANGED_SINCE}": f"""
SELECT * FROM items WHERE item = ANY(ARRAY(
  {_CHANGED.format("items")} UNION {_CHANGED.format(f"{_IT}.stock_revisions")}
  UNION {ITEMS_IN_BACKLOG} WHERE $1 < {REVISION}
))""",
    f"SELECT * FROM places WHERE {feed_offsets.RANGES_AFTER}": f"""
(SELECT * FROM places WHERE place > $1 ORDER BY place LIMIT $2) UNION ALL
(SELECT place, group_id, event, 1 FROM {_IT}.drained_places
  WHERE place > $1 ORDER BY place LIMIT $2)
ORDER BY place LIMIT $2""",
}
"""Maps state machine queries to the SQL that replaces them on PostgreSQL."""
