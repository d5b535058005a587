"""Recognises the SKUs and values that a spreadsheet program has damaged."""

import re
from collections.abc import Iterable, Iterator
from typing import Final
lazy from sqlite3 import Connection

from cartnet.importer.fields.cells.dates import date_parts, names_month
from cartnet.importer.products.scratch import create_empty

_FORMULA_ERROR: Final = re.compile(
    r"#(N/[ADB]|NV|N\.?[AB]\.?|Н/Д|[¡¿]?[^\W\d_a-z]+(/0)?[!?])"
    r"|(Err|Fehler) ?:5\d\d|#{3,}"
)
_DECIMAL: Final = re.compile(r"([0-9]+)[.,]([0-9]*?)0*")
_LEADING_ZEROS: Final = re.compile(r"(?<![0-9])0+(?=[0-9])")


def is_damaged(name: str, old: str, new: str) -> bool:
    """Return whether a field's new text looks like an accident, given its old one."""
    if name == "gtin":
        zeros = len(new) - len(new.rstrip("0"))
        return zeros > 1 and 0 < abs(int(new) - int(old)) < 10**zeros
    if any(new.count(sign) > old.count(sign) for sign in "?\ufffd") and not (
        "".join(set(old) - set(new)).isascii()
    ):
        return True
    return bool(_FORMULA_ERROR.fullmatch(new))


class SimilarIds:
    """Pairs new ids with the shop's, if they differ only by zeros, case or a date."""

    def __init__(self, scratch: Connection) -> None:
        self._scratch = scratch
        create_empty(scratch, "new_ids", "row INTEGER PRIMARY KEY, id TEXT")
        create_empty(scratch, "old_ids", "id TEXT PRIMARY KEY")
        create_empty(scratch, "id_keys", "key TEXT PRIMARY KEY, id TEXT")

    def add_new(self, row: int, item_id: str) -> None:
        insert = "INSERT OR IGNORE INTO new_ids VALUES (?, ?)"
        self._scratch.execute(insert, (row, item_id))

    def add_old(self, ids: Iterable[str]) -> None:
        """Add ids that the shop has, but the file lacks."""
        self._scratch.executemany("INSERT OR IGNORE INTO old_ids VALUES (?)", zip(ids))

    def pairs(self) -> Iterator[tuple[int, str]]:
        """Yield the row of each new id that resembles an old one, with that old id."""
        execute = self._scratch.execute
        if not execute("SELECT 1 FROM old_ids, new_ids LIMIT 1").fetchone():
            return
        for (old,) in execute("SELECT id FROM old_ids"):
            for key in filter(None, (_plain_key(old), _date_key(date_parts(old)))):
                execute("INSERT OR IGNORE INTO id_keys VALUES (?, ?)", (key, old))
        query = "SELECT id FROM id_keys WHERE key = ?"
        for row, new in execute("SELECT row, id FROM new_ids"):
            for key in (_plain_key(new), *map(_date_key, _date_sources(new))):
                if found := execute(query, (key,)).fetchone():
                    yield row, found[0]
                    break


def _plain_key(item_id: str) -> str:
    if number := _DECIMAL.fullmatch(item_id):
        item_id = f"{number[1]}.{number[2]}".rstrip(".")
    return _LEADING_ZEROS.sub("", item_id.casefold())


def _date_key(parts: list[int]) -> str:
    return "\n".join(sorted(str(each % 100) for each in parts))


def _date_sources(item_id: str) -> Iterator[list[int]]:
    """Yield the numbers from which a spreadsheet may have made a date."""
    parts = date_parts(item_id)
    if len(parts) == 3 or (parts and names_month(item_id)):
        yield parts
    if len(parts) == 3:
        # It adds the current year, or else the first day of the month.
        yield parts[1:] if parts[0] > 31 else parts[:2]
        if 1 in parts:
            yield parts[: parts.index(1)] + parts[parts.index(1) + 1 :]
