"""Splitting an upload into requests."""

import msgspec
import pytest

from cartnet.base.limits import HTTP_BODY_BYTES_MAX, JSON_DELIMITERS_MAX
from cartnet.importer.uploads.parts import split_into_parts


def test_parts_are_filled_up_to_the_limit_of_the_call():
    values = ["aa", "b", "ccc", "d", "e"]
    parts = split_into_parts(values, 3, len)
    assert list(parts) == [("aa", "b"), ("ccc",), ("d", "e")]


@pytest.mark.parametrize("value", ["\N{HOT BEVERAGE}" * 300, "," * 90])
def test_each_part_fits_in_a_request(value):
    parts = list(split_into_parts([value] * 500, 500))
    assert sum(map(len, parts)) == 500
    for encoded in map(msgspec.json.encode, parts):
        assert len(encoded) < HTTP_BODY_BYTES_MAX
        assert sum(map(encoded.count, b'",[]{}')) < JSON_DELIMITERS_MAX
