"""The fast decoding of a checkout's arguments accepts only what strict parsing does."""

from unittest.mock import Mock

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.api import decoder
from cartnet.shop.assembly.definitions import decode_arguments

ARGS = (
    '{"contact":{"email":"zoë@example.org","phone":"1"},"expected_total":5,'
    '"address":{"country":"CH","city":"Zürich"},"billing_address":{"country":"DE"}}'
)


def decode(text):
    return decode_arguments("checkout", msgspec.Raw(text.encode()), trusted=False)


def test_nested_objects_need_no_strict_parsing(monkeypatch):
    monkeypatch.setattr(decoder, "parse_strictly", Mock(side_effect=AssertionError))
    assert decode(ARGS).address.city == "Zürich"


@pytest.mark.parametrize(
    ("field", "repeat"),
    [
        ('"phone":"1"', '"phone":"2"'),
        ('"phone":"1"', '"phone":null'),
        ('"city":"Zürich"', '"city":"Bern"'),
        ('"country":"DE"', '"country":"DE"'),
        ('"billing_address":{"country":"DE"}', '"billing_address":{"country":"FR"}'),
    ],
)
def test_repeated_key_is_rejected(field, repeat):
    with pytest.raises(ApiError, match="occurs twice"):
        decode(ARGS.replace(field, f"{field},{repeat}"))
