"""Numbers invoices and credit notes, and repairs the ledger that lists them.

This runs in the inventory's state machine. A number and its ledger row are written by
one log entry, so a series of numbers has no gaps (guarantee B1).
"""

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import series
from cartnet.shop.books.commands import NumberDocuments, ReconcileLedger
from cartnet.shop.books.results import (
    AssignedNumber,
    AssignedNumbers,
    LedgerCounts,
    LedgerEntry,
    Reconciled,
)
from cartnet.shop.books.tables import LedgerRow
from cartnet.shop.documents import days
from cartnet.shop.documents.results import LEGACY_SERIES, RateTotal
from cartnet.shop.documents.rules import make_id, parse_id
from cartnet.shop.notifications.tables import DocumentMailRow
from cartnet.shop.orders.rules import INDEX_MAX

_IN_RANGE: Final = (
    "group_id = ? AND (log_index, part) > (?, ?) AND (log_index, part) <= (?, ?)"
    " ORDER BY position"
)

_encode = msgspec.json.Encoder().encode
decode_taxes = msgspec.json.Decoder(tuple[RateTotal, ...]).decode


def group_id_of(entry: LedgerEntry) -> str:
    """Return the id of the shard that stores a ledger entry's document."""
    return entry.order.rpartition("-")[0]


def to_entry(row: LedgerRow) -> LedgerEntry:
    taxes = decode_taxes(row.taxes)
    return LedgerEntry(
        id=make_id(row.log_index, row.part),
        kind="invoice" if row.kind == "invoice" else "credit_note",
        number=row.number,
        date=days.from_column(row.day),
        order=row.order_id,
        order_number=row.order_number,
        currency=row.currency,
        decimals=row.decimals,
        total=sum([each.net + each.tax for each in taxes]),
        taxes=taxes,
        country=row.country,
        region=row.region,
        series=row.series,
        test=bool(row.test),
        lost=bool(row.lost),
        tax_place=row.tax_place,
    )


def counts(tables: Tables, group_id: str) -> LedgerCounts:
    """Count a shard's ledger entries, for comparison with its number of documents."""
    position = _last_position(tables)
    tables.cursor.execute(
        "SELECT COUNT(*) FROM ledger WHERE group_id = ? AND lost = 0", (group_id,)
    )
    return LedgerCounts(int(tables.cursor.fetchone()[0]), position)


def _last_position(tables: Tables) -> int:
    last = tables.select(LedgerRow, "TRUE ORDER BY position DESC LIMIT 1")
    return last[0].position if last else 0


def number(tables: Tables, now: int, command: NumberDocuments) -> AssignedNumbers:
    """Return the number of each document, and enter the new ones in the ledger."""
    known = _by_id(_rows_for(tables, command.entries))
    position, was_interrupted = _last_position(tables), series.is_interrupted(tables)
    misdated = series.end_if_misdated(tables, now, command.date)
    numbers, new_series = [], None
    for entry in command.entries:
        row = _find(known.get(entry.id, []), entry)
        if row is None:
            position += 1
            if entry.series == LEGACY_SERIES:
                row = _to_row(position, entry)
            else:
                row = _to_row(position, _draw(tables, now, entry, command.date))
                if command.mail:
                    _queue_mail(tables, now, entry)
            known.setdefault(entry.id, []).append(row)
            tables.add(row)
        elif row.lost:
            tables.put(replace(row, lost=0))
        if was_interrupted and not series.is_interrupted(tables):
            new_series, was_interrupted = row.series, False
        date = days.from_column(row.day)
        numbers.append(AssignedNumber(entry.id, row.series, row.number, date))
    return AssignedNumbers(tuple(numbers), new_series, misdated)


def _queue_mail(tables: Tables, now: int, entry: LedgerEntry) -> None:
    at = group.to_wall_time(tables, now)
    tables.put(
        DocumentMailRow(entry.order, entry.id, entry.order_number, entry.kind, at)
    )


def _rows_for(tables: Tables, entries: Sequence[LedgerEntry]) -> list[LedgerRow]:
    indexes = sorted({parse_id(entry.id)[0] for entry in entries})
    # Pad the list's length to a power of two, because PostgreSQL prepares a statement
    # for each length.
    indexes += indexes[:1] * (2 ** (len(indexes) - 1).bit_length() - len(indexes))
    marks = ", ".join("?" * len(indexes))
    return tables.select(
        LedgerRow,
        f"group_id = ? AND log_index IN ({marks}) ORDER BY position",
        group_id_of(entries[0]),
        *indexes,
    )


def _by_id(rows: Sequence[LedgerRow]) -> dict[str, list[LedgerRow]]:
    by_id: dict[str, list[LedgerRow]] = {}
    for row in rows:
        by_id.setdefault(make_id(row.log_index, row.part), []).append(row)
    return by_id


def _find(rows: Sequence[LedgerRow], entry: LedgerEntry) -> LedgerRow | None:
    """Return the latest of ``rows`` that matches a document's order, kind and amounts.

    A document's id is not enough to match it. A shard that was restored from copied
    files reuses log indexes, so a new document can have the id of a lost one, but must
    not get its number.
    """
    for row in reversed(rows):
        is_same = (row.order_id, row.kind) == (entry.order, entry.kind)
        has_number = entry.number in (None, row.number)
        if is_same and has_number and decode_taxes(row.taxes) == entry.taxes:
            return row
    return None


def _draw(tables: Tables, now: int, entry: LedgerEntry, today: str) -> LedgerEntry:
    """Give a document the next number, and a date no earlier than its predecessor's."""
    row = (series.open_test if entry.test else series.open_current)(tables, now)
    count, day = row.last_count + 1, max(row.day, days.to_column(today))
    tables.put(replace(row, last_count=count, entries=row.entries + 1, day=day))
    return replace(
        entry,
        series=row.series,
        number=f"{series.prefix_of(row.series)}{count}",
        date=days.from_column(day),
    )


def _to_row(position: int, entry: LedgerEntry) -> LedgerRow:
    assert entry.series is not None, "the entry is numbered"
    assert entry.number is not None, "the entry is numbered"
    assert entry.date is not None, "the entry is numbered"
    count = None
    if entry.series != LEGACY_SERIES:
        count = int(entry.number.removeprefix(series.prefix_of(entry.series)))
    return LedgerRow(
        position,
        group_id_of(entry),
        *parse_id(entry.id),
        entry.series,
        count,
        entry.number,
        days.to_column(entry.date),
        entry.kind,
        entry.order,
        entry.order_number,
        entry.currency,
        entry.decimals,
        entry.country,
        entry.region,
        _encode(entry.taxes).decode(),
        int(entry.test),
        tax_place=entry.tax_place,
    )


def reconcile(tables: Tables, now: int, command: ReconcileLedger) -> Reconciled:
    """Rebuild missing ledger rows, and mark a row as lost if its document is gone."""
    after = (-1, 0) if command.after is None else parse_id(command.after)
    through = (INDEX_MAX, 1) if command.through is None else parse_id(command.through)
    rows = tables.select(LedgerRow, _IN_RANGE, command.group_id, *after, *through)
    known, position = _by_id(rows), _last_position(tables)
    present, rebuilt, lost = set(), 0, 0
    for entry in command.entries:
        if (row := _find(known.get(entry.id, []), entry)) is not None:
            present.add(row.position)
        elif entry.date is not None:
            rebuilt += 1
            tables.add(row := _to_row(position + rebuilt, entry))
            if row.count is not None:
                series.record_rebuilt(tables, now, row.series, row.count, row.day)
    for row in rows:
        is_lost = row.position not in present
        if row.position <= command.position and is_lost != bool(row.lost):
            tables.put(replace(row, lost=int(is_lost)))
            lost += is_lost
    return Reconciled(rebuilt, lost)
