"""Leaving out a row of a CSV file whose quotation marks do not match."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.base.limits import IMPORT_ROW_CHARACTERS_MAX
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import items

OMIT = ImportOptions(omit_rows=((3, 3), (5, 5)))


@given(st.text('",x ', max_size=8), st.sampled_from(["Cup", '"Cup"']))
def test_other_rows_are_read(line: str, name: str) -> None:
    text = f'SKU,Name,Price\na,Mug,1\nb,"{line}\nc,{name},2\nd,"Jug,3\ne,Pot,4\n'
    assert [each.item for each in items(text, OMIT)] == ["a", "c", "e"]


def test_rows_after_an_endless_line_are_not_lost() -> None:
    text = f"SKU,Name,Price\na,Mug,1\n{'x' * 2 * IMPORT_ROW_CHARACTERS_MAX}\nc,Cup,2\n"
    with pytest.raises(UnreadableFile, match="row 3 is too long"):
        items(text, OMIT)
