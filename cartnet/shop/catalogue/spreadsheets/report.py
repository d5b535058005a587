"""What was made of a file, and what it changes: for a terminal and for a page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Literal

import msgspec

from cartnet.base.limits import IMPORT_SHOWN_ITEMS_MAX, ITEM_ID_CHARACTERS_MAX
from cartnet.shop.catalogue.spreadsheets.text import printable


class Column(msgspec.Struct, frozen=True):
    """A column that is used.

    :ivar field: what it says of an item, such as ``name``.
    :ivar title: what the file calls it, such as ``Bezeichnung``.
    """

    field: str
    title: str


class Remark(msgspec.Struct, frozen=True):
    """Why a row is wrong, or was left out.

    :ivar row: its number in the spreadsheet; the first is 1.
    :ivar column: the title of the column at fault, or null for the whole row.
    """

    row: int
    column: str | None
    reason: str


class Notice(msgspec.Struct, frozen=True):
    """What the owner should know before the file counts.

    :ivar options: how to say it otherwise: parameters to ask again with.
    """

    text: str
    options: dict[str, str] = {}


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """An item that is new, or another than before.

    :ivar price: as the shop writes it, such as ``49.90``.
    :ivar hidden: whether the item is not for sale.
    """

    id: str
    name: str
    price: str
    stock: int
    change: Literal["added", "changed"]
    hidden: bool = False


class Report(msgspec.Struct, frozen=True):
    """What a file says, and what came of it, or would.

    :ivar name: the file's.
    :ivar format: what it is, such as ``CSV with semicolons`` or ``workbook``.
    :ivar encoding: of its text, or null where the format knows.
    :ivar source: the shop software that has exported it, if known.
    :ivar columns: those that are used.
    :ivar columns_left_out: the titles of the others.
    :ivar rows_left_out: the first of them; ``rows_left_out_count`` of all.
    :ivar errors: the first reasons for which nothing can be imported;
        ``errors_count`` of all.
    :ivar items: the first that are new or changed.
    :ivar imported: whether the file counts now.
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


def lines_of(report: Report) -> Iterator[str]:
    """Return what a terminal shows of a report."""
    counts = {
        "new": report.added,
        "changed": report.changed,
        "as before": report.unchanged,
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
            yield f"  if that is not what you mean, import it with {options}"
