"""Checks the ledger's invoice numbers, and compares the ledger with the documents.

Documents are the invoices and credit notes that the shards store. These checks cover
guarantees B1, B2 and B4.

After a restore or a recovery, the ledger and the shards may differ until the shop runs
again. If the shop can repair a difference without using a number twice, the report
lists it as a note, not as a problem.
"""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from cartnet.ops.output import count
from cartnet.shop.documents.results import LEGACY_SERIES, TEST_SERIES
from cartnet.verification.report import CheckReport, ReportSection
from cartnet.verification.shop_checks import ReplayedGroup


class _Entry(NamedTuple):
    """The fields that a document shares with its ledger row.

    :ivar date: the date as YYYYMMDD; None until the document is numbered.
    :ivar amounts: each tax rate with its net amount and tax. The amounts are negative
        in a credit note.
    """

    id: str
    number: str | None
    series: str | None
    date: int | None
    kind: str
    order: str
    currency: str | None
    country: str | None
    region: str | None
    tax_place: str | None
    test: bool
    amounts: tuple[tuple[str | None, int, int], ...]


def check(
    shards: Sequence[ReplayedGroup], inventory: ReplayedGroup, report: CheckReport
) -> None:
    """Check each number series, and compare each shard's documents with the ledger."""
    with report["B1"].reading(f"{inventory.name}: its ledger"):
        _check_all_series(inventory, report["B1"])
    for shard in shards:
        with report["B4"].reading(f"{shard.name}: its documents or their ledger rows"):
            _compare(shard, inventory, report)
    if shards:
        names = ", ".join(shard.name for shard in shards)
        report["B4"].summary = f"the ledger and the documents of {names}"


def _series_in_use(inventory: ReplayedGroup) -> str | None:
    """Return the current series of document numbers.

    Return None if a restore or a recovery has ended that series.
    """
    rows = inventory.rows("SELECT series FROM books WHERE interrupted_at IS NULL")
    return rows[0][0] if rows else None


# --- B1 ------------------------------------------------------------------------------


def _check_all_series(inventory: ReplayedGroup, section: ReportSection) -> None:
    all_series = inventory.rows(
        "SELECT series, first_count, last_count, entries FROM invoice_series ORDER BY 1"
    )
    for each in all_series:
        _check_series(inventory, section, *each)
    for (series,) in inventory.rows(
        "SELECT DISTINCT series FROM ledger WHERE series <> ?"
        " AND series NOT IN (SELECT series FROM invoice_series) ORDER BY 1",
        LEGACY_SERIES,
    ):
        section.problems.append(f"the series {series!r} was never started")
    # Skip the lost rows of the legacy series. A legacy document has its order's number,
    # so it gets the same number when it is written again.
    for number, times, is_test in inventory.rows(
        "SELECT number, COUNT(*), MIN(test) FROM ledger WHERE series <> ? OR lost = 0"
        " GROUP BY number HAVING COUNT(*) > 1 ORDER BY number",
        LEGACY_SERIES,
    ):
        findings = section.notes if is_test else section.problems
        findings.append(f"{times} documents have the number {number}")
    (numbers,) = inventory.rows("SELECT COUNT(*) FROM ledger")[0]
    section.summary = f"{count(numbers, 'number')}, {len(all_series):,} series"


def _check_series(
    inventory: ReplayedGroup,
    section: ReportSection,
    series: str,
    first: int,
    last: int,
    entries: int,
) -> None:
    rows = inventory.rows(
        "SELECT count, number, day FROM ledger WHERE series = ? ORDER BY count, day",
        series,
    )
    # The documents of test payments have no legal meaning, and their series continues
    # after a restore. So report any problem in that series only as a note.
    problems = section.notes if series == TEST_SERIES else section.problems
    prefix = "TEST-" if series == TEST_SERIES else series
    if entries != len(rows):
        problems.append(
            f"the series {series!r} counts {count(entries, 'document')}, but the ledger"
            f" has {len(rows):,}"
        )
    latest_day = 0
    for at, number, day in rows:
        if number != f"{prefix}{at}" or not first <= at <= last:
            problems.append(
                f"the number {number} does not fit its series, which runs from"
                f" {prefix}{first} to {prefix}{last}"
            )
        if day < latest_day:
            problems.append(f"{number} is dated before the number that precedes it")
        latest_day = day
    # A loss of data can leave gaps in a series, but it also ends that series. So a
    # series that is still in use must have none.
    gaps = problems if series == _series_in_use(inventory) else section.notes
    for low, high in _gaps(first, last, (at for at, _, _ in rows)):
        missing = f"{prefix}{low}" + (f" to {prefix}{high}" if high > low else "")
        gaps.append(f"the ledger lacks {missing}")


def _gaps(first: int, last: int, counts: Iterable[int]) -> Iterator[tuple[int, int]]:
    """Yield the ranges from ``first`` to ``last`` that are missing from ``counts``.

    ``counts`` must be in ascending order.
    """
    expected = first
    for at in (*counts, last + 1):
        if expected < at and expected <= last:
            yield expected, min(at - 1, last)
        expected = max(expected, at + 1)


# --- B2 and B4 -----------------------------------------------------------------------


def _compare(
    shard: ReplayedGroup, inventory: ReplayedGroup, report: CheckReport
) -> None:
    rows: dict[str, list[tuple[_Entry, bool]]] = defaultdict(list)
    for row, is_lost in _ledger_rows(shard, inventory):
        rows[row.id].append((row, is_lost))
    in_use = _series_in_use(inventory) if inventory.complete else None
    unnumbered = repairable = 0
    for document in _documents(shard):
        candidates = rows[document.id]
        found = next((c for c in reversed(candidates) if _is_of(c[0], document)), None)
        if found is not None:
            candidates.remove(found)
        if document.date is None:
            unnumbered += 1
        elif found is None and document.series == in_use:
            report["B4"].problems.append(
                f"{document.number} of {shard.name} is not in the ledger, although its"
                " series is still in use"
            )
        elif found is None:
            repairable += 1
        else:
            repairable += found[1]
            if fields := _differences(document, found[0]):
                report["B2"].problems.append(
                    f"{document.number} of {shard.name} differs from its ledger row"
                    f" in: {', '.join(fields)}"
                )
    unmarked = sum(not is_lost for each in rows.values() for _, is_lost in each)
    for number, finding in (
        (unnumbered, "not numbered yet: the inventory's next leader numbers them"),
        (repairable, "missing from the ledger: the inventory's next leader adds them"),
        (unmarked, "only in the ledger: the inventory's next leader marks them lost"),
    ):
        if number:
            documents = count(number, "document")
            report["B4"].notes.append(f"{documents} of {shard.name} {finding}")


def _is_of(row: _Entry, document: _Entry) -> bool:
    """Return whether a ledger row with a document's id belongs to that document."""
    if document.date is None:
        return (row.order, row.amounts) == (document.order, document.amounts)
    return row.number == document.number


def _differences(document: _Entry, row: _Entry) -> list[str]:
    pairs = zip(_Entry._fields, document, row, strict=True)
    return [name for name, one, other in pairs if one != other]


def _ledger_rows(
    shard: ReplayedGroup, inventory: ReplayedGroup
) -> Iterator[tuple[_Entry, bool]]:
    """Yield each of a shard's ledger rows, and whether it is marked as lost."""
    place = inventory.column_or_null("ledger", "tax_place")
    for (group_id,) in shard.rows("SELECT group_id FROM machine"):
        for *fields, test, taxes, lost in inventory.cursor.connection.execute(
            "SELECT log_index || '-' || part, number, series, day, kind, order_id,"  # noqa: S608
            f" currency, country, region, {place}, test, taxes, lost FROM ledger"
            " WHERE group_id = ? ORDER BY position",
            (group_id,),
        ):
            amounts = _amounts(json.loads(taxes), 1)
            yield _Entry._make((*fields, bool(test), amounts)), bool(lost)


def _documents(shard: ReplayedGroup) -> Iterator[_Entry]:
    for (content,) in shard.cursor.connection.execute(
        "SELECT content FROM documents ORDER BY log_index, part"
    ):
        document = json.loads(content)
        get, date = document.get, document.get("date")
        yield _Entry(
            document["id"],
            get("number"),
            get("series"),
            date and int(date.replace("-", "")),
            document["kind"],
            document["order"],
            document["currency"],
            get("country"),
            get("region"),
            get("tax_place"),
            get("test", False),
            _amounts(document["taxes"], 1 if document["kind"] == "invoice" else -1),
        )


def _amounts(
    taxes: Iterable[dict[str, Any]], sign: int
) -> tuple[tuple[str | None, int, int], ...]:
    return tuple((t["rate"], sign * t["net"], sign * t["tax"]) for t in taxes)
