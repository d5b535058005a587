"""The reference explains every column that the code reads or writes, and no other."""

import inspect
import json
import re
from itertools import product
from types import ModuleType

import pytest

from cartnet.base.contact import labelled_values
from cartnet.base.logs.audit import AuditRecord
from cartnet.importer.fields.columns import column_names, known_platforms
from cartnet.importer.uploads import (
    discount_columns,
    redirect_table,
    shipment_rows,
    tax_rows,
)
from cartnet.shop.api import audit
from cartnet.web.feeds import google
from cartnet.web.files import (
    books_export,
    order_rows,
    order_totals,
    redirects,
    shipment_export,
)
from cartnet.web.pages import structured_data
from tests.reference import files
from tests.reference.passages import read_passage


def explained(module: ModuleType, constant: str | None = None) -> set[str]:
    return read_passage(module, constant).names("column")


def test_catalogue() -> None:
    columns = {*column_names.FIELDS, column_names.DIGEST_TITLE}

    assert explained(column_names, "FIELDS") == columns


def test_platforms() -> None:
    known = (*known_platforms.PLATFORMS, known_platforms.WOOCOMMERCE)
    others = {each.name for each in known if each is not known_platforms.CARTNET}

    assert read_passage(known_platforms, "PLATFORMS").names("platform") == others


@pytest.mark.parametrize("reader", [discount_columns, tax_rows])
def test_the_reader_finds_all_its_columns_by_their_titles(reader: ModuleType) -> None:
    found = {reader.column_of(title) for title in explained(reader)}

    assert found == set(reader._COLUMNS.values())


def test_redirects() -> None:
    assert explained(redirect_table) == set(redirects._TITLES)
    sources, targets = ((main, *more) for main, more in files.REDIRECT_TITLES.items())
    for source, target in product(sources, targets):
        titles = [target.lower(), source.lower()]
        assert redirect_table._titled_columns(titles) == (1, 0)


def test_tracking_numbers() -> None:
    assert explained(shipment_rows) == set(files.TRACKING_TITLES)
    columns = (
        *shipment_rows._TITLES,
        shipment_rows._NAME_TITLES,
        shipment_rows._POSTCODE_TITLES,
    )
    for main, patterns in zip(files.TRACKING_TITLES, columns, strict=True):
        for title in (main, *files.TRACKING_TITLES[main]):
            assert re.fullmatch("|".join(patterns), shipment_rows._simplify(title))


def test_addresses_for_labels() -> None:
    assert explained(shipment_export, "COLUMNS") == set(shipment_export.COLUMNS)


def test_orders() -> None:
    # The first tax rate's columns stand for those of all rates.
    titles = {re.sub(r"\d+$", "1", title) for title in files.read_order_header()}
    added_contact_fields = {label for label, _ in labelled_values(None)}

    assert explained(order_rows, "COLUMNS") == titles - added_contact_fields


def test_products_sold_and_buyers() -> None:
    titles = {title for header in files.TOTALS.values() for title in header}

    assert explained(order_totals) == titles


def test_journal_and_tax_report() -> None:
    titles = {*books_export.JOURNAL_COLUMNS, *files.TAX_REPORT}

    assert explained(books_export, "JOURNAL_COLUMNS") == titles


def test_product_feed() -> None:
    attributes = {
        *re.findall(r'["<]g:(\w+)', inspect.getsource(google)),
        *re.findall(r'\("(\w+)", [^"]', inspect.getsource(google.format_entry)),
        *structured_data._PROPERTIES.values(),
    }

    assert read_passage(google).names("attribute") == attributes


def test_audit_log() -> None:
    line = AuditRecord(None, None, "login", "ok").to_line("", "")
    fields = {*json.loads(line), *AuditRecord.__struct_fields__}

    assert read_passage(audit).names("field") == fields
