"""Each platform's export gives its items, however it was saved and however often."""

import csv
import io
from contextlib import suppress

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import asdict

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.shop.catalogue import fields
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.rules import to_response
from tests.importer.files import (
    by_row,
    changes,
    compare,
    csv_text,
    export_csv,
    libreoffice,
    parse,
    read,
)
from tests.importer.platform_exports import EXPORTS, describe

pytestmark = pytest.mark.standard


def rows_of(case: str) -> list[list[str]]:
    return list(csv.reader(io.StringIO(EXPORTS[case].text)))


def saved_as(case: str, form: str) -> bytes:
    titles, *rows = rows_of(case)
    match form:
        case "semicolons, Windows-1252, upper-case titles":
            return csv_text([[t.upper() for t in titles], *rows], ";").encode("cp1252")
        case "tabs, UTF-16, title rows":
            return csv_text([["Products"], [], titles, *rows], "\t").encode("utf-16")
        case "padded":
            lines = (",".join(f'"{cell}"  ' for cell in row) for row in (titles, *rows))
            return "\n".join(lines).encode()
        case "workbook":
            return libreoffice([titles, *rows])
    return EXPORTS[case].text.encode()


@pytest.mark.parametrize("case", EXPORTS)
@pytest.mark.parametrize(
    "form",
    [
        "original",
        "semicolons, Windows-1252, upper-case titles",
        "tabs, UTF-16, title rows",
        "padded",
        "workbook",
    ],
)
def test_items(case: str, form: str) -> None:
    parsed = parse(saved_as(case, form), currency="EUR")

    assert (parsed.header.source, parsed.errors.first) == (EXPORTS[case].source, [])
    assert list(map(describe, by_row(parsed).values())) == EXPORTS[case].items
    assert not any("were ignored" in notice.text for notice in parsed.notices)


@pytest.mark.parametrize("case", EXPORTS)
def test_importing_again_changes_nothing(case: str) -> None:
    """Neither does importing cartnet's export of the result."""
    text = EXPORTS[case].text
    rows = (fields.updated(None, item, 0) for item in changes(text, currency="EUR"))
    shop = [
        DescribedItem(
            **asdict(to_response(row, None)), scheduled_sale=fields.scheduled_sale(row)
        )
        for row in rows
    ]
    unchanged = [StagedItem(item.id) for item in shop]

    assert changes(text, shop, currency="EUR") == unchanged
    assert changes(export_csv(shop, 2), shop, currency="EUR") == unchanged


CELLS = st.sampled_from(
    [
        *(
            "",
            "0",
            "-1",
            "1e400",
            "9" * 30,
            "1,5",
            "50%",
            "[ADD]x",
            "parent",
            "x" * 300,
        ),
        *("variation", "Variant", "Rule", "sku=v", "a=b|c", "<b>", "&#0;", "\x07", "–"),
        *("13/13/13", "9999-99-99", "id:7", "https://", "InStock", "∞", "(€1)", "1 kg"),
    ]
)


@settings(deadline=None)
@given(st.sampled_from(sorted(EXPORTS)), st.data())
def test_altered_exports_are_read_or_rejected(case: str, data: st.DataObject) -> None:
    """Whatever the cells hold, the good rows give valid items with distinct ids."""
    titles, *rows = rows_of(case)
    rows = [list(row) for row in data.draw(st.lists(st.sampled_from(rows), max_size=8))]
    for row in rows:
        for position in data.draw(st.sets(st.integers(0, len(row) - 1), max_size=4)):
            row[position] = data.draw(CELLS)

    with suppress(UnreadableFile):
        plan = read(csv_text([titles, *rows]), ImportOptions(skip_bad_rows=True))
        items = by_row(plan.parsed).values()
        assert compare(plan).report("").source == plan.parsed.header.source
        assert len({item.item for item in items}) == len(items)
        assert all(1 <= len(item.item) <= 64 for item in items)
        assert all(item.price is None or item.price >= 0 for item in items)
