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
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Final

_SHARD_FILE: Final = re.compile(r"([^.]+)r\d+\.db")

_SEPARATOR: Final = b"\x1e"
"""Separates the entries in one row of a log."""

_MAIL_COMMANDS: Final = ("_mail", "_review_request")
"""The endings of the names of commands that only keep track of an order's mails."""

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


def connect(database: Path) -> closing[sqlite3.Connection]:
    database = database.resolve()
    # Without a write-ahead log, "immutable" keeps SQLite from creating one.
    mode = "mode=ro" if Path(f"{database}-wal").exists() else "immutable=1"
    return closing(sqlite3.connect(f"{database.as_uri()}?{mode}", uri=True))


def read_applied_index(database: Path) -> int:
    """Return the index of the last entry that a replica's tables have, or 0."""
    with suppress(sqlite3.Error), connect(database) as file:
        for (index,) in file.execute("SELECT applied_index FROM hard_state"):
            return int(index)
    return 0


def read_order_commands(file: sqlite3.Connection, after: int) -> list[dict[str, Any]]:
    """Return the commands after a log index that name an order.

    :raises ValueError: if the log is damaged.
    """
    commands = []
    # A row holds several entries, and is stored under the index of its last one.
    query = "SELECT idx, command FROM log WHERE idx > ?"
    for last_index, row in file.execute(query, (after,)):
        later_count = last_index - after
        for entry in map(json.loads, row.split(_SEPARATOR)[-later_count:]):
            # The other entries are no-ops, and changes of the format or the members.
            command = entry[1] if isinstance(entry, list) else {}
            if isinstance(command.get("order"), str):
                commands.append(command)
    return commands


def find_dropped(database: Path, kept: Rows, applied: int) -> set[tuple[int, str]]:
    """Return an order number and a line for each change that only a replica has.

    :param applied: the last log index that the tables of any replica have. After a
        crash, the later changes are only in the log.
    :raises sqlite3.Error: if the file is damaged.
    :raises ValueError: if its log is damaged.
    """
    with connect(database) as file:
        columns = [row[1] for row in file.execute("PRAGMA table_info(orders)")]
        orders = dict(
            file.execute("SELECT order_id, number FROM orders WHERE placed_at > 0")
        )
        events = file.execute(
            "SELECT order_id, e.number, what FROM order_events e"
            " JOIN orders ON log_index = order_index"
        ).fetchall()
        commands = read_order_commands(file, applied)
    id_at, time_at = columns.index("order_id"), columns.index("placed_at")
    kept_ids = {row[id_at] for row in kept["orders"] if row[time_at]}
    kept_events = {row[0] for row in kept["order_events"]}
    changes = [(id_, what) for id_, number, what in events if number not in kept_events]
    for command in commands:
        id_, name = command["order"], command["do"]
        if name == "finish_checkout":
            if "taken" in command["decision"].values():
                orders[id_] = command["decision"].get("number")
        elif not name.endswith(_MAIL_COMMANDS):
            changes.append((id_, name))
    changes = [
        (id_, what.replace("_", " ")) for id_, what in changes if id_ in kept_ids
    ]
    changes += [(id_, "placed") for id_ in orders.keys() - kept_ids]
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
        applied = max(map(read_applied_index, paths))
        for path in paths:
            try:
                dropped |= find_dropped(path, kept, applied)
            except (sqlite3.Error, ValueError) as error:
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
