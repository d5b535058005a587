"""The causes of ``conflict`` in the reference agree with the code."""

import pytest

from cartnet.shop.machines.commands import KeyedCommand
from cartnet.web.site.file_routes import FILE_ROUTES
from tests.reference.calls import TOPICS
from tests.reference.conflicts import (
    CAUSES,
    GENERAL,
    INTERNAL,
    REUSED_KEY,
    find_sources,
    list_causes,
)
from tests.repository import TOP

CALLS = {name: call for topic in TOPICS.values() for name, call in topic.items()}
ADVICE = "Update tests/reference/conflicts.py."


def test_exactly_the_calls_that_list_conflict_have_causes():
    listing = {name for name, call in CALLS.items() if "conflict" in call.errors}
    explained = {name for cause in CAUSES for name in cause.calls.split()}
    files = {route.name for route in FILE_ROUTES}

    assert explained - files == listing, ADVICE
    assert {each.name for each in FILE_ROUTES if "conflict" in each.errors} <= explained


def test_reused_key_is_shown_for_keyed_calls_without_another_cause():
    for name in REUSED_KEY.calls.split():
        assert issubclass(CALLS[name].command, KeyedCommand), name
        assert list_causes(name) == [REUSED_KEY.to_markdown()], name


@pytest.mark.standard
def test_every_conflict_in_the_code_is_accounted_for():
    explained = {source for cause in CAUSES for source in cause.sources.split()}

    assert find_sources().keys() == explained | GENERAL | INTERNAL, ADVICE
    assert explained.isdisjoint(GENERAL | INTERNAL)


@pytest.mark.standard
def test_every_reason_in_the_code_is_named():
    for source, reasons in find_sources().items():
        causes = [each for each in CAUSES if source in each.sources.split()]
        named = {reason for each in causes for reason in each.reasons.split()}
        assert reasons <= named or source in INTERNAL, source


@pytest.mark.standard
def test_every_named_reason_is_in_the_code():
    for cause in CAUSES:
        sources = cause.sources.split()
        literal = set().union(*(find_sources()[each] for each in sources))
        for reason in set(cause.reasons.split()) - literal:
            # A source that computes its reason has the values in its own package.
            *package, _module = sources[0].partition(":")[0].split(".")
            files = TOP.joinpath("cartnet", *package).glob("*.py")
            assert not literal, reason
            assert any(f'"{reason}"' in each.read_text("utf-8") for each in files)
