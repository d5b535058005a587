"""Checks invoices, credit notes and the ledger after every log entry.

This covers guarantees B1 to B4. No simulated fault loses committed data. So no ledger
row may be marked as lost, and no series of invoice numbers may begin unless the owner
starts it.
"""

import json
from collections.abc import Iterable
from typing import Any, Final

from cartnet.verification.document_checks import order_problems
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory

_COMPLETED_FIELDS: Final = frozenset(
    {"series", "number", "date", "invoice", "replaces", "seller"}
    | {"language", "timezone", "note", "untaxed_note"}
)
"""The fields that a document gets when it is numbered."""


class DocumentChecker:
    """Checks one shard's invoices and credit notes after each entry of its log.

    :ivar documents: the content and the buyer of each document as JSON, by its id.
    """

    def __init__(self, tally: Tally) -> None:
        self.documents: dict[str, tuple[str, str | None]] = {}
        self._tally = tally

    def check_entry(self, cursor: Any, command: dict[str, Any]) -> None:
        """Check the tables after a command."""
        found = {
            name: (content, buyer)
            for name, content, buyer in cursor.execute(
                "SELECT log_index || '-' || part, content, buyer FROM documents"
            )
        }
        # Simulated customers are never deleted, so no buyer is ever erased.
        changes = [
            (before, after)
            for name, before in self.documents.items()
            if (after := found.get(name)) != before
        ]
        self._tally.require(
            "B2 a document only changes to get its number, at every index",
            all(after and _is_numbering(before, after) for before, after in changes),
            command,
            " changed ",
            changes,
        )
        self.documents = found
        if "order" in command:
            self._check_order(cursor, command)

    def _check_order(self, cursor: Any, command: dict[str, Any]) -> None:
        for (index,) in cursor.execute(
            "SELECT log_index FROM orders WHERE order_id = ? AND invoice_at NOT NULL",
            (command["order"],),
        ).fetchall():
            problems = [*order_problems(cursor, index)]
            self._tally.require(
                "B3 documents add up to their order less its refunds, at every index",
                not problems,
                "after ",
                command,
                " the order ",
                problems,
            )


def _is_numbering(
    before: tuple[str, str | None], after: tuple[str, str | None]
) -> bool:
    """Return whether a change to a document only gives it its number and date."""
    old, new = json.loads(before[0]), json.loads(after[0])
    changed = {name for name in {*old, *new} if old.get(name) != new.get(name)}
    is_dated = "date" not in old and "date" in new
    return is_dated and changed <= _COMPLETED_FIELDS and before[1] == after[1]


class LedgerChecker:
    """Predicts each document number from the inventory's log, and checks the ledger."""

    def __init__(self, tally: Tally) -> None:
        self._tally = tally
        self._series = "INV-"
        self._next_counts = {"INV-": 1, "test": 1}
        self._numbers: dict[tuple[str, str], str] = {}
        self._rows: list[dict[int, Any]] = []

    def check_entry(self, cursor: Any, command: dict[str, Any]) -> None:
        """Check the tables after a command."""
        if command["do"] == "start_invoice_series":
            self._start(command["prefix"], command.get("first", 1))
        elif command["do"] == "number_documents":
            for entry in command["entries"]:
                if (key := (entry["order"], entry["id"])) not in self._numbers:
                    self._numbers[key] = self._draw(entry)
        require = self._tally.require
        harm = cursor.execute(
            "SELECT number FROM ledger WHERE lost"
            " UNION ALL SELECT series FROM books WHERE interrupted_at NOT NULL"
        ).fetchall()
        require(
            "B1 B4 only a loss of data marks rows or ends a series, at every index",
            not harm,
            command,
            " affected ",
            harm,
        )
        # Leave out null values, because an upgrade may add empty columns.
        rows = [
            {column: value for column, value in enumerate(row) if value is not None}
            for row in cursor.execute("SELECT * FROM ledger ORDER BY position")
        ]
        require(
            "B2 a ledger row never changes, at every index",
            rows[: len(self._rows)] == self._rows,
            command,
        )
        self._rows = rows
        found = cursor.execute("SELECT number FROM ledger ORDER BY position").fetchall()
        require(
            "B1 each new document gets the next number, at every index",
            [number for (number,) in found] == [*self._numbers.values()],
            found,
            " != ",
            self._numbers,
        )

    def _start(self, prefix: str, first: int) -> None:
        """Start a series of invoice numbers, unless its prefix was used before.

        The workload's prefixes cannot be refused for any other reason.
        """
        if prefix not in self._next_counts:
            self._series, self._next_counts[prefix] = prefix, first
            self._tally.reached["an invoice series was started"] += 1

    def _draw(self, entry: dict[str, Any]) -> str:
        series = "test" if entry.get("test") else self._series
        self._next_counts[series] += 1
        prefix = "TEST-" if series == "test" else series
        return f"{prefix}{self._next_counts[series] - 1}"


BooksChecker = DocumentChecker | LedgerChecker


def check_reads(
    history: OperationHistory, shards: Iterable[DocumentChecker], tally: Tally
) -> None:
    """Check that each numbered document that staff have read is the stored one."""
    stored = {}
    for shard in shards:
        for content, buyer in shard.documents.values():
            document = json.loads(content)
            if buyer is not None:
                document["buyer"] = json.loads(buyer)
            stored[document["order"], document["id"]] = document
    for each in history.operations:
        is_read = each.call == "get_document" and each.outcome == "ok"
        if is_read and "date" in each.response:
            document = stored.get((each.args["order"], each.args["document"]))
            tally.require(
                "B2 a numbered document is still as it was read",
                each.response == document,
                each,
                ", but the shard has ",
                document,
            )
