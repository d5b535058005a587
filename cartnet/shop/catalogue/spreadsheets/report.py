"""The report on a catalogue import, for the terminal and the operator's web page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Literal

import msgspec

from cartnet.base.limits import IMPORT_SHOWN_ITEMS_MAX, ITEM_ID_CHARACTERS_MAX
from cartnet.shop.catalogue.spreadsheets.text import printable


class Column(msgspec.Struct, frozen=True):
    """A spreadsheet column that the import used.

    :ivar field: the item field that it sets, such as ``name``.
    :ivar title: its title in the file, such as ``Bezeichnung``.
    """

    field: str
    title: str


class Remark(msgspec.Struct, frozen=True):
    """The reason why a row is invalid or was skipped.

    :ivar row: the row's number in the spreadsheet, counting from 1.
    :ivar column: the title of the column at fault, or null for the whole row.
    """

    row: int
    column: str | None
    reason: str


class Notice(msgspec.Struct, frozen=True):
    """Something that the user should check before importing the file.

    :ivar options: if the file is ambiguous, the import options that select the other
        reading.
    """

    text: str
    options: dict[str, str] = {}


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """An item that the import adds or changes.

    :ivar price: the price in major units, such as ``49.90``.
    :ivar hidden: whether the item is not for sale.
    """

    id: str
    name: str
    price: str
    stock: int
    change: Literal["added", "changed"]
    hidden: bool = False


class Report(msgspec.Struct, frozen=True):
    """How a file was read, and what importing it changed or would change.

    :ivar name: the name of the file.
    :ivar format: the file's format, such as ``CSV with semicolons`` or ``workbook``.
    :ivar encoding: the text encoding, or null for a workbook.
    :ivar source: the shop software that exported the file, if known.
    :ivar columns: the columns that were used.
    :ivar columns_left_out: the titles of the columns that were ignored.
    :ivar rows_left_out: the first few skipped rows. ``rows_left_out_count`` is the
        total.
    :ivar errors: the first few errors, any of which prevents the import.
        ``errors_count`` is the total.
    :ivar items: the first few new or changed items.
    :ivar imported: whether the changes have been applied.
    """

    name: str
    format: str
    encoding: str | None
    source: str | None
    columns: tuple[Column, ...]
    columns_left_out: tuple[str, ...]
    rows_left_out: tuple[Remark, ...]
    rows_left_out_count: int
    errors: tuple[Remark, ...]
    errors_count: int
    notices: tuple[Notice, ...]
    items: tuple[Outcome, ...] = ()
    added: int = 0
    changed: int = 0
    unchanged: int = 0
    removed: int = 0
    imported: bool = False


def abbreviate(ids: Sequence[str]) -> str:
    """List the first item ids, and count the rest."""
    shown = ", ".join(
        each[:ITEM_ID_CHARACTERS_MAX] for each in ids[:IMPORT_SHOWN_ITEMS_MAX]
    )
    more = len(ids) - IMPORT_SHOWN_ITEMS_MAX
    return f"{shown} and {more} more" if more > 0 else shown


def format_report(report: Report) -> Iterator[str]:
    """Yield the lines of a report for the terminal."""
    counts = {
        "new": report.added,
        "changed": report.changed,
        "unchanged": report.unchanged,
        "removed": report.removed,
    }
    if any(counts.values()):
        yield ", ".join(f"{count} {name}" for name, count in counts.items() if count)
    for item in () if report.imported else report.items:
        sign = "+" if item.change == "added" else " "
        line = f"{sign} {item.id}  {item.name}  {item.price}  stock {item.stock}"
        yield f"{line}  hidden" if item.hidden else line
    kind = ", ".join(filter(None, (report.format, report.encoding)))
    source = f", from {report.source}" if report.source else ""
    columns = ", ".join(
        each.field
        if each.title.lower() == each.field
        else f"{each.field} ({each.title})"
        for each in report.columns
    )
    yield printable(f"read as {kind}{source}: {columns}")
    if report.columns_left_out:
        yield printable(f"columns left out: {', '.join(report.columns_left_out)}")
    left_out = sorted(report.rows_left_out, key=lambda each: each.reason)
    for reason, remarks in groupby(left_out, key=lambda each: each.reason):
        rows = ", ".join(str(each.row) for each in remarks)
        yield f"rows left out: {rows}: {reason}"
    if report.rows_left_out_count > len(left_out):
        yield f"rows left out: {report.rows_left_out_count} in all"
    for notice in report.notices:
        yield printable(notice.text)
        if notice.options:
            options = " ".join(f"--{name} {to}" for name, to in notice.options.items())
            # A notice about prices ends with the question "Did you mean ...?".
            lead_in = "if so" if "prices" in notice.options else "to change this"
            yield f"  {lead_in}, import the file with {options}"
