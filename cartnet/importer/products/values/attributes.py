"""Reads the attributes that make no variants, such as a wine's region or allergens."""

import csv
import re
from collections.abc import Iterator
from functools import partial

import msgspec

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.html_text import plain_line, plain_text
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.options import option_value, platform_options
from cartnet.importer.rows.text import one_line


def read_attributes(item: ItemRow, header: Header) -> str:
    """Return a line for each attribute that the old shop showed to customers."""
    row = item.parents[0] if item.parents and item.row.kind == "variant" else item.row
    pairs = list(_attributes(row, header))
    if not item.label and "option value" not in row.lists:
        pairs += platform_options(row, header)
    options = {option.name.casefold() for option in item.options}
    item.attributes = [(n, v) for n, v in pairs if v and n.casefold() not in options]
    return "\n".join(
        f"{name}: {value}" if name else value for name, value in item.attributes
    )


class _CustomField(msgspec.Struct):
    name: str
    value: str


def _parse_custom_fields(text: str) -> list[list[str]]:
    """Parse BigCommerce's JSON, or its older ``Name=Value;"Name=A;B"``, into pairs."""
    if text.startswith("["):
        fields = msgspec.json.decode(text, type=list[_CustomField])
        return [[each.name, each.value] for each in fields]
    parts = filter(str.strip, next(csv.reader([one_line(text)], delimiter=";")))
    return [part.split("=", 1) if "=" in part else ["", part] for part in parts]


def _attributes(row: ProductRow, header: Header) -> Iterator[tuple[str, str]]:
    numbered = partial(row.numbered, header=header)
    if header.platform.structure in ("reference", "position") or "choices" in row.lists:
        names, flags = numbered("option name"), numbered("attribute visible")
        for number, cell in (numbered("option value") | numbered("choices")).items():
            if yes_or_no(flags.get(number, "yes")):
                values = map(option_value, plain_line(cell).split(";"))
                yield plain_line(names.get(number, "")), "; ".join(values)
    names = numbered("attribute name")
    for number, cell in numbered("attribute value").items():
        yield plain_line(names.get(number, "")), plain_text(cell)
    for title, cell in row.titled("titled attribute", header):
        name = plain_line(re.sub(r"(?i)\Aproduct.attribute.|\A[^:]*:", "", title))
        text = re.sub(r",(?!\d)", ", ", cell.replace(header.platform.tag_space, " "))
        yield name.capitalize() if title == name else name, plain_line(text)
    try:
        fields = _parse_custom_fields(row.text("custom fields"))
    except csv.Error, msgspec.MsgspecError, RecursionError:
        fields = []
        row.note("Custom fields were left out, as they are unreadable", is_warning=True)
    for name, value in fields:
        if not name.startswith("__"):  # BigCommerce's themes hide such fields.
            yield plain_line(name), plain_line(value)
    # PrestaShop writes "Name:Value:Position,Name:Value:Position".
    for feature in re.split(r"(?<=\d),(?=[^\d:,][^:,]*:)", row.text("features")):
        name, _, rest = plain_line(feature).partition(":")
        yield name, re.sub(r"(:\d+){1,2}\Z", "", rest)
