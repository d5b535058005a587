"""Reads an item's opening, pre-order date, text field and place among the variants."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Final
from zoneinfo import ZoneInfo

import msgspec

from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.importer.fields.cells.date_cells import (
    AmbiguousDate,
    is_no_date,
    parse_date,
)
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.edits import is_exported_date
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.options import parse_options
from cartnet.importer.rows.text import quoted, shorten
from cartnet.shop.catalogue.details import (
    CHOICES_BYTES_MAX,
    CHOICES_MAX,
    LAST_SALE_TIME,
    TEXT_CHARACTERS_MAX,
    TextField,
    check_choices,
)

_PLACEHOLDER: Final = re.compile(r"[-–—./]+|none|null|n/?a", re.IGNORECASE)


def offer_fields(row: ProductRow, context: Context) -> dict[str, Any]:
    """Return the fields that a row sets. In cartnet's export, empty cells clear them.

    :raises InvalidCell: if a value is invalid.
    """
    header = context.header
    fields: dict[str, Any] = {}
    if row.text("preorder_date"):
        fields["preorder_date"] = _read_preorder_date(row, context)
    elif header.is_own_export and "preorder_date" in row.texts:
        fields["preorder_date"] = ""
    for name, (parse, expected) in _PARSERS.items():
        text = row.text(name)
        if text or (header.is_own_export and name in row.texts):
            with _explained_errors(name, text, expected):
                fields[name] = parse(text)
    if text := row.text("available_from").strip():
        fields["available_from"] = _parse_opening(text, context.options.timezone)
    elif header.is_own_export and "available_from" in row.texts:
        fields["available_from"] = 0
    if text_field := _text_field_from_columns(row, header):
        fields["text_field"] = text_field
    return fields


def _parse_opening(text: str, zone: str) -> int:
    if is_no_date(text):
        return 0
    with _explained_errors("available_from", text, "a time such as 2030-03-05 18:00"):
        moment = parse_date(text, ZoneInfo(zone)).only_reading()
    return min(max(0, int(moment.timestamp())), LAST_SALE_TIME)


def _read_preorder_date(row: ProductRow, context: Context) -> str:
    """Return the day as it is written, or as exported if it was only reformatted."""
    text, zone = row.text("preorder_date").strip(), ZoneInfo(context.options.timezone)
    if is_no_date(text):
        return ""
    with _explained_errors("preorder_date", text, "a date such as 2030-12-31"):
        cell = parse_date(text, zone)
        for each in cell.readings.values():
            if is_exported_date(row.text("digest"), str(each.date())):
                return str(each.date())
        moment = cell.only_reading()
        day, local_day = moment.date(), moment.astimezone(zone).date()
    if day < context.today or day != local_day:
        is_past = day < context.today
        problem = "in the past" if is_past else "on another day in the shop's time zone"
        text = f"The pre-order date of these items is {problem}"
        row.note(f"{text}. Write dates as 2030-12-31", is_warning=True)
    return str(day)


@contextmanager
def _explained_errors(column: str, text: str, expected: str) -> Iterator[None]:
    """Turn an error in reading a cell's text into :class:`InvalidCell`."""
    try:
        yield
    except AmbiguousDate as error:
        raise InvalidCell(column, str(error)) from None
    except ValueError, OverflowError, msgspec.ValidationError:
        reason = f"it must be {expected}, not {quoted(text)}"
        raise InvalidCell(column, reason) from None


def _text_field_from_columns(row: ProductRow, header: Header) -> TextField | None:
    """Return the first text field, if its label and its rules have separate columns."""
    labels = {
        number: label
        for number, label in row.numbered("text label", header).items()
        if not _PLACEHOLDER.fullmatch(label)
    }
    if not labels:
        return None
    kinds = row.numbered("text kind", header)
    # Wix's other modifiers are lists of choices. A plain yes or no is not a label.
    usable = [
        number
        for number, label in labels.items()
        if "CHOICES" not in kinds.get(number, "").upper() and yes_or_no(label) is None
    ]
    offered = [label for label in labels.values() if yes_or_no(label) is not False]
    if len(offered) > 1 or (offered and not usable):
        text = (
            "An item can have one personal text with a label, so customers can no"
            " longer enter everything that the file lists for these"
        )
        row.note(text, is_warning=True)
    if not usable:
        return None
    label = labels[usable[0]]
    with suppress(ValueError, msgspec.ValidationError):
        return _parse_text_field(label)  # The cell may be in the export's notation.
    try:
        choices = _parse_choices(
            row.numbered("text choices", header).get(usable[0], "")
        )
    except ValueError as error:
        text = f"The choices of these items were left out ({error})"
        row.note(text, is_warning=True)
        return None
    length = row.numbered("text length", header).get(usable[0], "")
    digits = re.fullmatch(r"0*([1-9][0-9]{0,8})([.,]0+)?", length)
    required = yes_or_no(row.numbered("text required", header).get(usable[0], "no"))
    limit = int(digits[1]) if digits else TEXT_CHARACTERS_MAX
    is_long = len(label) > LABEL_CHARACTERS_MAX or limit > TEXT_CHARACTERS_MAX
    if is_long or required is None or (length and not digits) or "max_length" in label:
        text = "Check the personal text of these items, as its settings were not valid"
        row.note(text, is_warning=True)
    label = shorten(plain_line(label), LABEL_CHARACTERS_MAX)
    return TextField(label, min(limit, TEXT_CHARACTERS_MAX), bool(required), choices)


def _parse_text_field(text: str) -> TextField:
    """Parse a cell such as ``label: Name | max_length: 20 | required: yes``."""
    parts = {name.lower(): value for name, value in parse_options(text).items()}
    choices = _parse_choices(parts.pop("choices", ""))
    if text and not (parts.get("label") and (choices or "max_length" in parts)):
        raise ValueError("the label or the length is missing")
    required = yes_or_no(parts.get("required", "no"))
    field = msgspec.convert({**parts, "required": required}, TextField, strict=False)
    return msgspec.structs.replace(field, choices=choices)


def _parse_choices(text: str) -> tuple[str, ...] | msgspec.UnsetType:
    """Parse a list such as ``Whole; Filter``, or one with a value on each line."""
    values = (each.strip() for each in re.split("[;\n]", text))
    choices = tuple(dict.fromkeys(filter(None, values)))
    check_choices(choices)
    return choices or msgspec.UNSET


_PARSERS: Final[dict[str, tuple[Callable[[str], object], str]]] = {
    "text_field": (
        _parse_text_field,
        f"like label: Name | max_length: 20 | required: yes (with a label of at most"
        f" {LABEL_CHARACTERS_MAX} characters, and a length up to"
        f" {TEXT_CHARACTERS_MAX}), or like label: Grind | choices: Whole; Filter (with"
        f" up to {CHOICES_MAX} values of {CHOICES_BYTES_MAX} bytes together)",
    ),
    "variant_position": (lambda text: int(text or 0), "a whole number"),
}
