"""A group at an older version leaves ``Omittable`` arguments out of its commands."""

from __future__ import annotations

import pytest
from msgspec.structs import fields, replace

from cartnet.shop.api.annotations import Omittable, annotated_fields
from cartnet.shop.assembly.definitions import CALLS

OMITTED = [
    (call.name, each.name)
    for call in CALLS.values()
    if call.command is not None
    for each in fields(call.command)
    if each.name in annotated_fields(call.arguments, Omittable)
]


def test_only_checks_for_concurrent_edits_are_omitted():
    """A call must be safe without each of these. Otherwise, use ``Needs``."""
    assert {name for _, name in OMITTED} == {"if_absent", "expected_version"}


@pytest.mark.parametrize(("call", "name"), OMITTED)
def test_a_retry_after_the_upgrade_matches_its_key(call, name):
    kind = CALLS[call].command
    first = kind(**{each.name: "x" for each in fields(kind) if each.required})

    assert getattr(first, name) is None
    assert replace(first, **{name: 1}).key_arguments() == first.key_arguments()
