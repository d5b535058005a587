"""Generates ``files.md`` from the code that reads or writes each file."""

import csv
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from types import ModuleType
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.importer.fields.cells import date_cells
from cartnet.importer.fields.columns import column_names, known_platforms, labels
from cartnet.importer.plan import delivery
from cartnet.importer.products import choices, option_readings
from cartnet.importer.products.prices import reader as prices
from cartnet.importer.products.values import descriptions, seo, taxes
from cartnet.importer.uploads import (
    discount_columns,
    discount_rows,
    discount_tables,
    redirect_table,
    review_cells,
    review_plan,
    review_rows,
    shipment_rows,
    tax_rows,
)
from cartnet.shop.api import audit
from cartnet.shop.redirects import listings, paths
from cartnet.web.feeds import google
from cartnet.web.files import (
    books_export,
    consent_export,
    order_rows,
    order_totals,
    shipment_export,
    unsubscribe_export,
)
from tests.reference import format_table
from tests.reference.passages import format_names, format_page, read_passage

TAX_REPORT: Final = (*books_export.TAX_REPORT_COLUMNS, books_export.PLACE_COLUMN)
TOTALS: Final = {
    name: (*file.titles, *order_totals._FIGURES)
    for name, file in order_totals.TOTALS_FILES.items()
}

# These files' readers match titles with regular expressions. The page shows examples
# instead, which a test gives to those expressions.
TRACKING_TITLES: Final = {
    "Order ID": ("Channel reference", "Sendungsreferenz", "Order number", "Order"),
    "Tracking Number": ("Sendungsnummer", "Tracking"),
    "Recipient": ("Receiver", "Consignee", "Ship To Name", "Empfänger", "Buyer Name"),
    "Postcode": ("Zip", "Postal Code", "Ship To Zip", "Delivery Postcode", "PLZ"),
}
REDIRECT_TITLES: Final = {
    "Redirect from": ("From", "Path", "URL", "Source", "Old URL", "Alte Adresse"),
    "Redirect to": ("To", "Target", "Destination", "New URL", "Neue Adresse"),
}

_INTRODUCTION: Final = """\
This page explains the columns of the files that cartnet imports and exports. Most
columns of an import can also have [other titles](#accepted-titles), in many languages.
[Limits](limits.md) gives the largest file sizes. In an export, text that a spreadsheet
would mistake for a formula or a number may start with an apostrophe."""

_PLATFORMS: Final = """\
The import recognises these platforms' files without editing.
[Moving](../owner/moving.md) has the steps. For programmers,
`cartnet/importer/fields/columns/known_platforms.py` lists each platform's columns."""


def generate() -> str:
    blocks = [*_describe_imports(), *_describe_exports(), *_describe_titles()]
    return format_page("Files", _INTRODUCTION, *blocks)


def read_order_header() -> list[str]:
    """Return the titles in an export of orders that has every optional column."""
    csv_format = order_rows.OrderCsvFormat(
        ",", ".", ZoneInfo("UTC"), has_moves=True, has_sources=True, has_due_dates=True
    )
    text = csv_format.rows([], with_header=True).decode("utf-8-sig")
    return next(csv.reader(text.splitlines()))


def _describe_imports() -> Iterator[str]:
    yield _section("## Catalogue", column_names, "FIELDS")
    yield _section("### Prices", prices)
    yield _section("### Deliveries", delivery)
    yield _section("### Descriptions", descriptions)
    yield _section("### Texts for search engines", seo)
    yield _section("### Sizes and colours", option_readings)
    yield read_passage(choices).to_markdown()
    yield _section("### Tax classes and untaxed products", taxes)
    yield _section("### The product form's labels", labels)
    yield "### The catalogue's export"
    yield _format_header("The export", column_names.EXPORTED_FIELDS)
    yield read_passage(column_names, "EXPORTED_FIELDS").to_markdown()
    yield _section(f"## Platforms\n\n{_PLATFORMS}", known_platforms, "PLATFORMS")
    yield _section("## Redirects", redirect_table)
    yield _section("### Addresses that redirect by themselves", paths)
    yield read_passage(listings).to_markdown()
    yield _section("## Discount codes", discount_columns)
    yield read_passage(discount_tables).to_markdown()
    yield _section("### Skipped codes", discount_rows)
    yield _section("## Product reviews", review_rows)
    yield read_passage(review_cells).to_markdown()
    yield read_passage(review_plan).to_markdown()
    yield _section("## Tax rates", tax_rows)
    yield _section("## Tracking numbers", shipment_rows)
    yield _section("## Dates", date_cells)


def _describe_exports() -> Iterator[str]:
    yield _section("## Addresses for labels", shipment_export, "COLUMNS")
    yield _format_header("The file", shipment_export.COLUMNS)
    yield _section("## Orders", order_rows, "COLUMNS")
    yield _format_header("The file", read_order_header())
    yield _section("## Products sold and buyers", order_totals)
    for name, titles in TOTALS.items():
        yield _format_header(f"`{name}.csv`", titles)
    yield _section("## Marketing consents", consent_export)
    yield _format_header("The file", consent_export.COLUMNS)
    yield _section("## Unsubscribes", unsubscribe_export)
    yield _format_header("The file", unsubscribe_export.COLUMNS)
    yield _section("## Journal and tax report", books_export, "JOURNAL_COLUMNS")
    yield _format_header("The journal", books_export.JOURNAL_COLUMNS)
    yield _format_header("The tax report", TAX_REPORT)
    yield _section("## Product feed", google)
    yield _section("## Audit log", audit)


def _describe_titles() -> Iterator[str]:
    yield "## Accepted titles"
    yield "### Titles in a catalogue"
    yield (
        "Case, accents and punctuation make no difference, except that these titles"
        f" must be spelt as shown: {format_names(*column_names.EXTRA_FIELDS)}."
    )
    rows = []
    for role, titles in column_names._TITLES_BY_ROLE.items():
        field = column_names.FIELD_OF[role]
        name = f"`{field}`" if role == field else f"`{field}` ({role})"
        rows.append((name, titles.replace("|", ", ")))
    yield format_table(("used for", "titles"), rows)
    for name, module in (("discount codes", discount_columns), ("tax rates", tax_rows)):
        explained = read_passage(module).entries("column")
        shown = ", ".join(explained).split(", ")
        main_title = {module.column_of(title): title for title in reversed(shown)}
        by_column = defaultdict(list)
        for title, column in module._COLUMNS.items():
            by_column[main_title[column]].append(title)
        yield f"### Titles in a file of {name}"
        yield "Case, spaces, hyphens and underscores make no difference."
        yield _format_titles(by_column)
    yield "### Titles for tracking numbers and redirects"
    yield "These are examples of further titles. Case makes no difference."
    yield _format_titles({**TRACKING_TITLES, **REDIRECT_TITLES})


def _section(heading: str, module: ModuleType, constant: str | None = None) -> str:
    text = read_passage(module, constant).to_markdown()
    assert text, f"{module.__name__} has no passage for the manual."
    return f"{heading}\n\n{text}"


def _format_header(file: str, titles: Sequence[str]) -> str:
    return f"{file} has its columns in this order: {format_names(*titles)}."


def _format_titles(titles: Mapping[str, Sequence[str]]) -> str:
    rows = [(column, format_names(*each)) for column, each in titles.items()]
    return format_table(("column", "titles"), rows)
