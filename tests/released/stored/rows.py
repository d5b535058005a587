"""The rows of the stored shop's replica files."""

import json
import sqlite3
from contextlib import closing
from hashlib import sha256
from pathlib import Path
from typing import Any, Final

Row = dict[str, Any]
Rows = dict[tuple[str, str], list[Row]]
"""The rows of each table, by replica and table name."""

CHANGED_ROWS: Final = Path(__file__).with_name("changed_rows.json")
"""For each release, the fingerprints of the stored rows that it changed by itself when
it reopened its files, by table.
"""

_REPLICAS: Final = ("lb0", "s1r1", "s2r0", "s3r0", "it0")
_STORAGE_TABLES: Final = frozenset(
    {"meta", "log", "log_base", "hard_state", "digest", "digests", "incoming"}
)


def rows_in(folder: Path) -> Rows:
    """Read the state machine's tables from one replica of each group."""
    rows: Rows = {}
    for name in _REPLICAS:
        if not (path := folder / f"{name}.db").exists():
            continue
        with closing(sqlite3.connect(path)) as file:
            file.row_factory = sqlite3.Row
            tables = file.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
            for table in {table for (table,) in tables} - _STORAGE_TABLES:
                found = file.execute(f"SELECT * FROM {table}")
                rows[name, table] = [dict(row) for row in found]
    return rows


def record_changes(release: str, stored: Rows, reopened: Rows) -> None:
    """Add a release to :data:`CHANGED_ROWS`."""
    changed: dict[str, list[str]] = {}
    for place, rows in sorted(stored.items()):
        if gone := [_fingerprint(row) for row in rows if row not in reopened[place]]:
            changed[".".join(place)] = gone
    releases = json.loads(CHANGED_ROWS.read_text()) | {release: changed}
    CHANGED_ROWS.write_text(json.dumps(releases, indent=1) + "\n")


def lasting_rows(release: str, stored: Rows) -> Rows:
    """Return the stored rows that the release kept when it reopened its files."""
    changed = json.loads(CHANGED_ROWS.read_text())[release]
    return {
        place: [
            row
            for row in rows
            if _fingerprint(row) not in changed.get(".".join(place), ())
        ]
        for place, rows in stored.items()
    }


def _fingerprint(row: Row) -> str:
    return sha256(json.dumps(row, default=bytes.hex).encode()).hexdigest()[:12]
