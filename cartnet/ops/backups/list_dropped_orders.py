"""Lists the orders, and the changes of orders, that a backup lacks.

Usage: python3 list_dropped_orders.py BACKUP DATA_FOLDER

The exit status is 0 only if the shards in the folder have none. ``go-back.sh`` runs a
copy of this file while an older release is installed, so it may import only the
standard library.
"""

from __future__ import annotations

import json
import re
import sqlite3
import sys
import zipfile
from contextlib import closing
from pathlib import Path
from typing import Any, Final

_SHARD_FILE: Final = re.compile(r"([^.]+)r\d+\.db")
_PLACED: Final = re.compile(rb'"finish_checkout".*?"order":"([^"]+)".*?"taken"')
_NUMBER: Final = re.compile(rb'"number":(\d+)')

Rows = dict[str, list[list[Any]]]


def read_backup(backup: Path, shard: str) -> Rows:
    """Return a shard's orders and events in a backup, by table."""
    found: Rows = {"orders": [], "order_events": []}
    with zipfile.ZipFile(backup) as archive:
        for group in json.loads(archive.read("contents.json"))["groups"]:
            for name in group["files"] if group["name"] == shard else ():
                for table, rows in json.loads(archive.read(name)):
                    if table in found:
                        found[table] += rows
    return found


def find_dropped(database: Path, kept: Rows) -> set[tuple[int, str]]:
    """Return an order number and a line for each change that only a replica has.

    :raises sqlite3.Error: if the file is damaged.
    """
    database = database.resolve()
    # Without a write-ahead log, "immutable" keeps SQLite from creating one.
    mode = "mode=ro" if Path(f"{database}-wal").exists() else "immutable=1"
    with closing(sqlite3.connect(f"{database.as_uri()}?{mode}", uri=True)) as file:
        columns = [row[1] for row in file.execute("PRAGMA table_info(orders)")]
        orders = dict(
            file.execute("SELECT order_id, number FROM orders WHERE placed_at > 0")
        )
        # The tables lack the log's last entries.
        for (command,) in file.execute(
            "SELECT command FROM log, hard_state WHERE idx > applied_index"
        ):
            if placed := _PLACED.search(command):
                number = _NUMBER.search(command)
                orders[placed[1].decode()] = int(number[1]) if number else None
        events = file.execute(
            "SELECT order_id, e.number, what FROM order_events e"
            " JOIN orders ON log_index = order_index"
        ).fetchall()
    id_at, time_at = columns.index("order_id"), columns.index("placed_at")
    kept_ids = {row[id_at] for row in kept["orders"] if row[time_at]}
    kept_events = {row[0] for row in kept["order_events"]}
    changes = [(id_, "placed") for id_ in orders.keys() - kept_ids]
    changes += [
        (id_, what.replace("_", " "))
        for id_, number, what in events
        if id_ in kept_ids and number not in kept_events
    ]
    return {
        (orders.get(id_) or 0, f"  order {orders.get(id_) or '-'} ({id_}): {what}")
        for id_, what in changes
    }


def main(backup: str, data: str) -> int:
    shards: dict[str, list[Path]] = {}
    for path in sorted(Path(data).iterdir()):
        if match := _SHARD_FILE.fullmatch(path.name):
            shards.setdefault(match[1], []).append(path)
    dropped: set[tuple[int, str]] = set()
    for shard, paths in shards.items():
        kept = read_backup(Path(backup), shard)
        for path in paths:
            try:
                dropped |= find_dropped(path, kept)
            except sqlite3.Error as error:
                dropped.add(
                    (0, f"  any orders in {path}, which is unreadable: {error}")
                )
    if dropped:
        lines = ["Going back drops these changes. Keep this list:"]
        lines += [line for _, line in sorted(dropped)]
        sys.stdout.write("".join(f"{line}\n" for line in lines))
    return int(bool(dropped))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
