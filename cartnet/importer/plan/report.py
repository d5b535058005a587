"""The report on a catalogue import, for the terminal and the operator's web page."""

import shlex
from collections.abc import Iterator
from itertools import groupby, starmap
from typing import Final, Literal

import msgspec

from cartnet.base.limits import STOCK_MAX
from cartnet.importer.fields.notices import (
    CHOOSE_OPTIONS,
    Column,
    Notice,
    Remark,
    abbreviate,
)
from cartnet.importer.fields.preview import Preview
from cartnet.importer.rows.text import printable, quoted

_LEAD_INS: Final = {
    "prices": "if so",
    "sheet": "to read only one sheet",
    "all_cells": "to apply the unedited cells too",
    "ignore_tax": "to ignore the file's tax",
    "update_options": "to update them",
    "signed_stock": "to add such numbers",
    "create_products": "to do so",
    "add_again": "if this is a new delivery",
    "same_delivery": "to do so",
    "content_from_options": "to use them",
    "encoding": "to do so",
    "skip_bad_rows": "to do so",
    "keep_repeats": "to give them ids from their names",
    "omit_zero_prices": "to leave them out",
    "omit_hidden_rows": "to leave them out",
    "omit_rows": "to leave them out",
    "merge_repeats": "to import each product once",
    "heading_categories": "to use headings as categories",
    "heading_names": "to put headings before the names",
}
"""For each import option, the words that introduce it at the end of a notice."""


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """An item that the import adds or changes.

    :ivar price: the price in major units, such as ``49.90``.
    :ivar stock: the stock after the import, or 1000000000 if it is not tracked.
    :ivar hidden: whether the item is not for sale.
    :ivar stock_before: the item's present stock, if the import changes it.
    :ivar price_before: the item's present price, if the import changes it.
    :ivar compare_at_price: the regular price, if the item is on sale.
    :ivar option: the values of a variant's options, such as ``Blue / M``.
    :ivar name_before: the item's present name, if the import changes it.
    :ivar sale_price: the price in a sale with dates that the import gives the item.
    :ivar sale_starts_at: the start of that sale in Unix seconds, unless it began on an
        earlier day.
    :ivar sale_ends_at: the first second after that sale, if it has an end.
    :ivar available_from: the time from which customers can order the item, if the
        import sets one.
    """

    id: str
    name: str
    price: str
    stock: int
    change: Literal["added", "changed"]
    hidden: bool = False
    stock_before: int | None = None
    price_before: str | None = None
    compare_at_price: str | None = None
    category: str | None = None
    option: str | None = None
    name_before: str | None = None
    sale_price: str | None = None
    sale_starts_at: int | None = None
    sale_ends_at: int | None = None
    available_from: int | None = None


class Report(msgspec.Struct, frozen=True):
    """A file's format and columns, and the changes that its import made or would make.

    :ivar name: the name of the file.
    :ivar format: the file's format, such as ``CSV with semicolons`` or ``workbook``.
    :ivar encoding: the text encoding, or null for a workbook.
    :ivar source: the shop software that exported the file, if known.
    :ivar columns: the columns that were used. The fields ``visible``, ``sale_price``
        and ``handle`` appear as ``hidden``, ``compare_at_price`` and ``group``, unless
        the request names them.
    :ivar columns_left_out: the titles of the columns that were ignored.
    :ivar rows_left_out: the first 20 skipped rows. ``rows_left_out_count`` is the
        total.
    :ivar errors: the first 20 errors, any of which prevents the import.
        ``errors_count`` is the total.
    :ivar notices: the decisions that the import made, with the warnings first. To
        reverse one, repeat the request with its ``options`` as query parameters, and
        your own value in place of any ``N`` or ``TITLE``. A notice with ``confirm``
        marks tenfold price changes.
    :ivar items: the first 20 new or changed items.
    :ivar units_added: the units that a delivery adds to the stock, less any it takes.
    :ivar imported: whether the changes have been applied.
    :ivar bad_rows: the first 1,000 invalid rows, if the user chose to skip them.
        ``bad_rows_count`` is the total.
    :ivar preview: the file's first rows, if the request asked for them.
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
    bad_rows: tuple[Remark, ...] = ()
    bad_rows_count: int = 0
    units_added: int = 0
    preview: Preview | msgspec.UnsetType = msgspec.UNSET


def format_remark(remark: Remark) -> str:
    column = f", {remark.column}" if remark.column else ""
    return printable(f"{remark.place}{column}: {remark.reason}")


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
    if report.units_added:
        yield f"units in stock: {report.units_added:+}"
    items = () if report.imported else report.items
    for item in items:
        sign = "+" if item.change == "added" else " "
        line = f"{sign} {item.id}  {item.name}  {item.price}  stock {item.stock}"
        yield f"{line}  hidden" if item.hidden else line
    if any(item.stock == STOCK_MAX for item in items):
        # Scripts may read the items' lines, so those keep the number.
        yield f"stock {STOCK_MAX} means that the stock is not tracked"
    kind = ", ".join(filter(None, (report.format, report.encoding)))
    source = f", from {report.source}" if report.source else ""
    titles: dict[str, list[str]] = {}
    for column in report.columns:
        titles.setdefault(column.field, []).append(column.title)
    columns = ", ".join(
        name
        if [title.lower() for title in found] == [name]
        else f"{name} ({abbreviate(found, len(found))})"
        for name, found in titles.items()
    )
    yield printable(f"read as {kind}{source}: {columns}")
    if report.columns_left_out:
        yield printable(f"columns left out: {', '.join(report.columns_left_out)}")
    left_out = sorted(report.rows_left_out, key=_sheet_and_reason)
    for (sheet, reason), remarks in groupby(left_out, key=_sheet_and_reason):
        rows = ", ".join(str(each.row) for each in remarks)
        of_sheet = sheet and f" of sheet {quoted(sheet)}"
        yield f"rows left out: {rows}{of_sheet}: {reason}"
    if report.rows_left_out_count > len(left_out):
        yield f"rows left out: {report.rows_left_out_count} in all"
    # The warnings come last, so that they are still on the screen after a long report.
    for notice in sorted(report.notices, key=lambda each: each.warning):
        yield from format_notice(notice)
    yield from (f"skipped {format_remark(each)}" for each in report.bad_rows)
    if count := report.bad_rows_count:
        rows = "1 row with an error" if count == 1 else f"{count} rows with errors"
        yield f"WARNING: {rows} {'not imported' if report.imported else 'to skip'}"


def _sheet_and_reason(remark: Remark) -> tuple[str, str]:
    return remark.sheet or "", remark.reason


def format_notice(notice: Notice) -> Iterator[str]:
    yield printable(f"WARNING: {notice.text}" if notice.warning else notice.text)
    if CHOOSE_OPTIONS in notice.text:
        yield "  for variants, import the file with --columns option=Size+Colour"
    if notice.options:
        options = " ".join(starmap(_format_option, notice.options.items()))
        lead_in = _LEAD_INS.get(next(iter(notice.options)), "to change this")
        if "prices" in notice.options and not notice.text.endswith("?"):
            lead_in = "if that is wrong" if notice.warning else "if that is right"
        elif notice.options.get("omit_zero_prices") == "false":
            lead_in = "if they are free"
        yield printable(f"  {lead_in}, import the file with {options}")


def _format_option(name: str, value: str) -> str:
    """Return an import option as the command line spells it."""
    if (name, value) == ("omit_zero_prices", "false"):
        return "--allow-zero-prices"
    return f"--{name.replace('_', '-')} {shlex.quote(value)}".removesuffix(" true")
