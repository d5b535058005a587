"""The reference's examples show what the sample shop responds."""

import pytest

from tests.reference import compare_or_rewrite, examples
from tests.reference.example_requests import EXAMPLES, Example


@pytest.mark.standard
def test_page_is_current():
    compare_or_rewrite("examples.md", examples.generate_page(examples.run_in_memory()))


def test_each_example_has_a_call_and_a_title_of_its_own():
    assert len({each.call for each in EXAMPLES}) == len(EXAMPLES) >= 25
    assert len({each.title for each in EXAMPLES}) == len(EXAMPLES)


def shorten(fields, body):
    return examples.format_response(Example("", "", "", "", fields=fields), 200, body)


def test_shortened_response_marks_all_that_it_leaves_out():
    body = {"id": "x7", "at": 5, "all": [{"a": 1, "b": 2}] * 3, "total": 9}

    assert shorten("id* at* all(a)", body) == (
        '200 {"id": "...", "at": ..., "all": [{"a": 1, ...}, {"a": 1, ...}, ...], ...}'
    )
    assert shorten("next", {"next": None}) == '200 {"next": null}'


def test_field_that_the_response_lacks_is_an_error():
    with pytest.raises(AssertionError, match="total is missing"):
        shorten("total*", {"sum": 1})
