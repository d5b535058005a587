"""Reads all rows of a table in chunks, without contending for the GIL.

The driver releases the GIL for each row that it fetches, which is slow next to a busy
reactor. SQLite therefore packs each column of a chunk into one JSON array. That
preserves integers, text and null, the only types that state machines write. A chunk
with any other type is fetched row by row.
"""

from collections.abc import Iterator, Sequence
from typing import Final

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.objects.layout import Row

SCAN_ROWS_AT_ONCE: Final = 512
"""The number of rows that a scrub or a snapshot reads with one statement."""


_decode = msgspec.json.Decoder(list[int | str | None]).decode


def chunks(cursor: Cursor, table: str) -> Iterator[list[Row]]:
    """Yield a table's rows in chunks, bypassing indexes. Run it in a transaction."""
    table = _quoted(table)
    cursor.execute(f"PRAGMA table_info({table})")
    names = [_quoted(row[1]) for row in cursor.fetchall()]
    # index_info returns a table's primary key only if it is WITHOUT ROWID.
    cursor.execute(f"PRAGMA index_info({table})")
    key = [_quoted(row[2]) for row in cursor.fetchall()] or ["rowid"]
    selected = list(dict.fromkeys(names + key))
    order, placeholders = ", ".join(key), ", ".join("?" * len(key))
    where = ""
    last: list[object] = []
    while columns := _columns(
        cursor,
        selected,
        f"{table} NOT INDEXED {where} ORDER BY {order} LIMIT {SCAN_ROWS_AT_ONCE}",
        last * 2,
    ):
        yield list(zip(*columns[: len(names)], strict=True))
        if len(columns[0]) < SCAN_ROWS_AT_ONCE:
            return
        last = [columns[selected.index(name)][-1] for name in key]
        # The first condition seeks to the key. The second is checked on every row, so
        # that keys that damage has put out of order cannot cause an endless loop.
        where = (
            f"WHERE ({order}) > ({placeholders}) AND +(({order}) > ({placeholders}))"
        )


def _columns(
    cursor: Cursor, names: list[str], source: str, parameters: list[object]
) -> Sequence[Sequence[object]]:
    """Read one chunk as a list of columns, which is empty if there are no rows."""
    select = f"SELECT {', '.join(f'{name} AS {name}' for name in names)} FROM {source}"  # noqa: S608 (names from the schema, quoted)
    # SQLite would interpret a blob as JSONB. Blobs sort after all other values, so
    # replace them with a fraction, which fails to decode and triggers the fallback.
    arrays = ", ".join(
        f"CAST(json_group_array(CASE WHEN +{name} >= x'' THEN 0.5 ELSE {name} END)"
        " AS BLOB)"
        for name in names
    )
    cursor.execute(f"SELECT {arrays} FROM ({select})", parameters)  # noqa: S608 (quoted names)
    try:
        columns = [_decode(array) for array in cursor.fetchone()]
    except msgspec.DecodeError, UnicodeDecodeError:
        cursor.execute(select, parameters)
        return list(zip(*cursor.fetchall(), strict=True))
    return columns if columns[0] else []


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'
