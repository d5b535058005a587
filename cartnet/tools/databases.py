"""``cartnet databases``: shows the tables in each replica's file.

The connections are read-only. They take no lock that would block a running replica, and
never checkpoint its write-ahead log.
"""

import importlib
import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any, Final

from cartnet.base.escapes import one_line
from cartnet.config.configuration import Configuration
from cartnet.ops.admin.format import columns
from cartnet.ops.replica_files import connect_read_only, find_replica_files
from cartnet.replication.storage.database import choose_library

VALUE_CHARACTERS_MAX: Final = 60

_SHARD_REPLICA: Final = re.compile(r"s[0-9]+r[0-9]+")
_CREDENTIAL: Final = re.compile(r"(\$argon2|\$totp)[a-z]*\$[^\s\"']*")
_LONG_HEX: Final = re.compile(r"([0-9a-fA-F]{8})[0-9a-fA-F]{24,}")


def describe(configuration: Configuration, rows_max: int) -> Iterator[str]:
    """Yield lines that list each file's tables, row counts and first rows.

    The files of shards that the configuration lacks come last.

    :param rows_max: the number of rows to show per table.
    :raises ToolError: if there are no files, or the folder cannot be read.
    """
    files = find_replica_files(configuration)
    added = sorted(configuration.data.glob("s*r*.db"))
    files |= {path.stem: path for path in added if _SHARD_REPLICA.fullmatch(path.stem)}
    for name in dict.fromkeys([*configuration.topology.names, *files]):
        if (path := files.get(name)) is not None:
            yield f"{path}  {path.stat().st_size} bytes"
            yield from _describe_file(path, rows_max)
        else:
            yield f"{configuration.data / name}.db  no file"


def _describe_file(path: Path, rows_max: int) -> Iterator[str]:
    module = importlib.import_module(choose_library()[0])
    try:
        with closing(connect_read_only(module, path)) as connection:
            connection.execute("PRAGMA query_only = ON")
            for (table,) in connection.execute(
                "SELECT name FROM sqlite_master WHERE type = 'table'"
                " AND name NOT LIKE 'sqlite_%' ORDER BY name"
            ).fetchall():
                yield from _describe_table(connection, table, rows_max)
    except module.Error as error:
        yield f"  cannot be read: {one_line(str(error))}"


def _describe_table(connection: Any, table: str, rows_max: int) -> Iterator[str]:
    quoted = '"' + table.replace('"', '""') + '"'
    (count,) = connection.execute(f"SELECT count(*) FROM {quoted}").fetchone()  # noqa: S608 (a name from the schema, quoted)
    yield f"  {table}  {count} {'row' if count == 1 else 'rows'}"
    if not count or not rows_max:
        return
    cursor = connection.execute(f"SELECT * FROM {quoted} LIMIT ?", (rows_max,))  # noqa: S608 (a name from the schema)
    names = [column[0] for column in cursor.description]
    rows = [[_format_value(value) for value in row] for row in cursor.fetchall()]
    yield from (f"    {line}" for line in columns([names, *rows]))
    if count > rows_max:
        yield "    ..."


def _format_value(value: object) -> str:
    """Format a value as one short line, without secrets or whole hashes."""
    if value is None:
        return "NULL"
    if isinstance(value, bytes):
        try:
            value = value.decode()
        except UnicodeDecodeError:
            return f"({len(value)} bytes)"
    text = _CREDENTIAL.sub(r"\1...", str(value))
    text = one_line(_LONG_HEX.sub(r"\1...", text), 2 * VALUE_CHARACTERS_MAX)
    if len(text) > VALUE_CHARACTERS_MAX:
        text = text[: VALUE_CHARACTERS_MAX - 3] + "..."
    return text
