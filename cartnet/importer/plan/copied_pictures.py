"""Keeps an import from linking again to pictures that have been copied into the shop.

The server that first held those pictures may be gone by now. So before a file is
compared with the catalogue, each picture link in it is replaced with the shop's copy of
that picture, if there is one.
"""

from collections.abc import Iterator, Mapping
lazy from sqlite3 import Connection

import msgspec

from cartnet.importer.fields.notices import Notice
from cartnet.importer.products.item_table import ItemTable
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.pictures.links import in_batches, links_of, with_copies


class CopiedPictures:
    """The shop's copies of the pictures that a file links to, kept on disk."""

    def __init__(self, scratch: Connection) -> None:
        self._scratch = scratch
        self._count = 0
        self._batches: Iterator[list[str]] | None = None
        scratch.execute("CREATE TABLE links (url TEXT PRIMARY KEY, copy TEXT)")

    def next_links(self, table: ItemTable, copies: Mapping[str, str]) -> list[str]:
        """Return the next batch of the file's picture links to look up in the shop.

        ``copies`` maps the links of the previous batch to the shop's copies, and is
        stored.
        """
        update = "UPDATE links SET copy = ?2 WHERE url = ?1"
        self._scratch.executemany(update, copies.items())
        self._count += len(copies)
        self._batches = self._batches or in_batches(self._distinct_links(table))
        return next(self._batches, [])

    def _distinct_links(self, table: ItemTable) -> Iterator[str]:
        insert = "INSERT OR IGNORE INTO links (url) VALUES (?)"
        for _, item in table.items():
            for url in links_of(item):
                if self._scratch.execute(insert, (url,)).rowcount:
                    yield url

    def apply(
        self, items: Iterator[tuple[int, StagedItem]]
    ) -> Iterator[tuple[int, StagedItem]]:
        """Return each row's number and item, using the shop's copies of pictures."""
        if not self._count:
            return items
        return ((row, self._with_copies(item)) for row, item in items)

    def _with_copies(self, item: StagedItem) -> StagedItem:
        query = "SELECT url, copy FROM links WHERE url = ? AND copy IS NOT NULL"
        execute = self._scratch.execute
        copies = dict(row for url in links_of(item) for row in execute(query, (url,)))
        if not copies:
            return item
        picture, pictures = with_copies(item, copies)
        return msgspec.structs.replace(item, picture=picture, pictures=pictures)

    def notices(self) -> Iterator[Notice]:
        if self._count:
            yield Notice(
                f"The shop has copied {self._count} of the file's pictures before, and"
                " keeps using those copies."
            )
