"""Warns of the rows that move items into or out of a group with a sale or a code."""

from collections.abc import Container
from typing import Final
lazy from sqlite3 import Connection

from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.findings import Findings
from cartnet.importer.products.scratch import create_empty

_NAMED_GROUP: Final = Note(
    "A sale or a discount code names the old or the new group of these items. It"
    " follows a product only if all its variants move to a group of their own, so check"
    " the prices after the import",
    is_warning=True,
)


class RegroupedRows:
    """The rows that give one of the shop's items another group."""

    def __init__(self, scratch: Connection, findings: Findings) -> None:
        create_empty(scratch, "regrouped_rows", "row, old, new")
        self._execute = scratch.execute
        self._findings = findings
        self.count = 0

    def add(self, row: int, old: str | None, new: str) -> None:
        self._execute("INSERT INTO regrouped_rows VALUES (?, ?, ?)", (row, old, new))
        self.count += 1

    def warn(self, named_groups: Container[str]) -> None:
        for row, old, new in self._execute("SELECT * FROM regrouped_rows"):
            if old in named_groups or new in named_groups:
                self._findings.add(_NAMED_GROUP, row)
