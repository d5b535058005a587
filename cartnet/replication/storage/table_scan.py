"""All rows of a table, some hundred in one step.

A driver gives the interpreter up for each row that it fetches, and beside a busy
reactor both then wait to have it back. So SQLite packs each column of a chunk into one
JSON array, which tells integers, text and null apart. Machines write nothing else: a
chunk with anything else is fetched row by row, and so comes as it is.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.limits import SCAN_ROWS_AT_ONCE

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.layout import Row

_decode = msgspec.json.Decoder(list[int | str | None]).decode


def chunks(cursor: Cursor, table: str) -> Iterator[list[Row]]:
    """Read the rows themselves, never an index's copy; run it in a transaction."""
    table = _quoted(table)
    cursor.execute(f"PRAGMA table_info({table})")
    names = [_quoted(row[1]) for row in cursor.fetchall()]
    # Only a table WITHOUT ROWID is an index as well, by its primary key.
    cursor.execute(f"PRAGMA index_info({table})")
    key = [_quoted(row[2]) for row in cursor.fetchall()] or ["rowid"]
    wanted = list(dict.fromkeys(names + key))
    order, marks = ", ".join(key), ", ".join("?" * len(key))
    where = ""
    last: list[object] = []
    while columns := _columns(
        cursor,
        wanted,
        f"{table} NOT INDEXED {where} ORDER BY {order} LIMIT {SCAN_ROWS_AT_ONCE}",
        last * 2,
    ):
        yield list(zip(*columns[: len(names)], strict=True))
        if len(columns[0]) < SCAN_ROWS_AT_ONCE:
            return
        last = [columns[wanted.index(name)][-1] for name in key]
        # The first finds the place. The second is asked of each row: keys that damage
        # has put out of order must not lead in a circle.
        where = f"WHERE ({order}) > ({marks}) AND +(({order}) > ({marks}))"


def _columns(
    cursor: Cursor, names: list[str], source: str, parameters: list[object]
) -> Sequence[Sequence[object]]:
    """Read some rows, as their columns; none where there is no row."""
    select = f"SELECT {', '.join(f'{name} AS {name}' for name in names)} FROM {source}"  # noqa: S608 (names from the schema, quoted)
    # SQLite would take a blob, which is greater than all else, for binary JSON. A
    # fraction stands in for it, which is not decoded.
    arrays = ", ".join(
        f"CAST(json_group_array(CASE WHEN +{name} >= x'' THEN 0.5 ELSE {name} END)"
        " AS BLOB)"
        for name in names
    )
    cursor.execute(f"SELECT {arrays} FROM ({select})", parameters)  # noqa: S608 (likewise)
    try:
        columns = [_decode(array) for array in cursor.fetchone()]
    except (msgspec.DecodeError, UnicodeDecodeError):
        cursor.execute(select, parameters)
        return list(zip(*cursor.fetchall(), strict=True))
    return columns if columns[0] else []


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'
