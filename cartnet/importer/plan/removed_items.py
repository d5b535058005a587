"""Finds the items of a file that the shop has removed.

The shop's own export leaves them removed. Any other file brings them back, with a
warning.

A list of the catalogue omits removed items. So the comparison first collects the ids
that the shop lacks, and is repeated if any of them prove to be removed.
"""

from collections.abc import Sequence
lazy from sqlite3 import Connection

from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.importer.products.scratch import create_empty


class RemovedItems:
    """The file's ids that the shop lacks, and whether it has removed them."""

    def __init__(self, scratch: Connection) -> None:
        create_empty(scratch, "missing_ids", "id TEXT UNIQUE, is_removed")
        self._scratch = scratch
        self._last_asked = 0

    def add_missing(self, item_id: str) -> None:
        self._scratch.execute(
            "INSERT OR IGNORE INTO missing_ids VALUES (?, FALSE)", (item_id,)
        )

    def __contains__(self, item_id: object) -> bool:
        query = "SELECT 1 FROM missing_ids WHERE id = ? AND is_removed"
        return self._scratch.execute(query, (item_id,)).fetchone() is not None

    def next_ids(self, removed: Sequence[str]) -> list[str]:
        """Record the removed ids of the previous batch, and return the next batch."""
        self._scratch.executemany(
            "UPDATE missing_ids SET is_removed = TRUE WHERE id = ?",
            [(item_id,) for item_id in removed],
        )
        query = "SELECT rowid, id FROM missing_ids WHERE rowid > ? ORDER BY 1 LIMIT ?"
        rows = self._scratch.execute(query, (self._last_asked, ITEM_IDS_MAX)).fetchall()
        if rows:
            self._last_asked = rows[-1][0]
        return [item_id for _, item_id in rows]
