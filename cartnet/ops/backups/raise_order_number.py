"""Raises the order counter in a backup to that of some replicas' database files.

Usage: python3 raise_order_number.py BACKUP DATABASE...

``go-back.sh`` runs a copy of this file, because an older release can neither read the
upgraded databases nor be told a number. The release that wrote them is no longer
installed by then, so this file may import only the standard library.
"""

from __future__ import annotations

import json
import re
import sqlite3
import sys
import warnings
import zipfile
from contextlib import closing, suppress
from hashlib import blake2b
from pathlib import Path
from typing import Final

_TABLE: Final = "order_counts"
_CONTENTS: Final = "contents.json"
_NUMBER: Final = re.compile(rb'"number":(\d+)')

_SKIPPED_MIN: Final = 1_000
"""The restore of every older release skips at least this many order numbers."""


def read_highest_number(database: Path) -> int:
    """Return an upper bound for the order numbers that an inventory's file has used.

    :raises sqlite3.Error: if the file is damaged, or is not the inventory's.
    """
    database = database.resolve()
    # Without a write-ahead log, "immutable" keeps SQLite from creating one.
    mode = "mode=ro" if Path(f"{database}-wal").exists() else "immutable=1"
    with closing(sqlite3.connect(f"{database.as_uri()}?{mode}", uri=True)) as file:
        ((highest,),) = file.execute("SELECT TOTAL(numbers) FROM order_counts")
        # The tables lack the log's last entries, each of which may be an order.
        for (command,) in file.execute(
            "SELECT command FROM log, hard_state WHERE idx > applied_index ORDER BY idx"
        ):
            highest += 1
            if b'"set_next_order_number"' in command:
                highest = max([highest, *map(int, _NUMBER.findall(command))])
    return int(highest)


def raise_counter(backup: Path, number: int) -> None:
    """Raise the last order number in a backup, unless a restore would skip ``number``.

    The restore's review sends the owner looking for lost orders only above the backup's
    last number, so this function prints the range that it hides.
    """
    with zipfile.ZipFile(backup, "a") as archive:
        contents = json.loads(archive.read(_CONTENTS))
        (group,) = (each for each in contents["groups"] if each["kind"] == "inventory")
        digest, counters = int(group["digest"], 16), [1, 0, 0]
        for name in group["files"]:
            batch = json.loads(archive.read(name))
            if old := [row for table, rows in batch if table == _TABLE for row in rows]:
                (counters,) = old
                digest -= _hash(counters)
                break
        last, counters[1] = counters[1], number
        if number <= last + _SKIPPED_MIN:
            return
        if not old:  # The shop had no orders.
            batch.append([_TABLE, [counters]])
            group["rows"] += 1
        group["digest"] = f"{(digest + _hash(counters)) % 2**256:064x}"
        # An appended file hides the earlier one with its name.
        with warnings.catch_warnings(action="ignore"):
            archive.writestr(name, json.dumps(batch))
            archive.writestr(_CONTENTS, json.dumps(contents))
    sys.stdout.write(
        f"Orders with numbers from {last + 1} to {number} may have been placed since"
        " the upgrade. Going back drops them, although the operator's page may show a"
        " different range.\n"
    )


def _hash(row: list[int]) -> int:
    """Hash the counters as :func:`cartnet.replication.objects.layout.hash_row` does."""
    packed = b"\x94\xac" + _TABLE.encode() + b"".join(map(_pack, row))
    return int.from_bytes(blake2b(packed, digest_size=32).digest())


def _pack(number: int) -> bytes:
    """Encode a non-negative integer in MessagePack's shortest form."""
    if number < 128:
        return bytes([number])
    power = next(each for each in range(4) if number < 256 ** (2**each))
    return bytes([0xCC + power]) + number.to_bytes(2**power)


def main(backup: str, *databases: str) -> None:
    numbers = []
    for database in databases:
        with suppress(sqlite3.Error):
            numbers.append(read_highest_number(Path(database)))
    if not numbers:
        sys.exit("None of the inventory's databases can be read.")
    raise_counter(Path(backup), max(numbers))


if __name__ == "__main__":
    main(*sys.argv[1:])
