"""Checks the reference's pages of calls. ``CARTNET_REWRITE=1`` rewrites them."""

import pytest

from cartnet.base.docstrings import describe_fields
from cartnet.shop.api.call import AnyCall
from cartnet.shop.discounts.calls import PUT_DISCOUNT
from cartnet.shop.sales.calls import PUT_SALE
from cartnet.web.http.routes import ROUTES
from cartnet.web.site.file_routes import FILE_ROUTES
from tests.reference import ENTRY_WORDS_MAX, calls, compare_or_rewrite, file_calls
from tests.released.documented_calls import read_arguments, read_routes
from tests.repository import TOP

CALLS = [call for topic in calls.TOPICS.values() for call in topic.values()]


@pytest.mark.parametrize("topic", calls.TOPICS)
def test_page_of_calls_is_current(topic: str) -> None:
    compare_or_rewrite(f"calls-{topic}.md", calls.generate_page(topic))


def test_page_of_uploads_and_downloads_is_current() -> None:
    compare_or_rewrite("calls-files.md", file_calls.generate_page())


def test_descriptions_are_short() -> None:
    texts = [each.description for each in (*CALLS, *FILE_ROUTES)]
    for call in CALLS:
        texts += describe_fields(call.arguments).values()
    assert [text for text in texts if len(text.split()) > ENTRY_WORDS_MAX] == []


def test_explained_arguments_exist() -> None:
    for call in CALLS:
        explained = describe_fields(call.arguments).keys()
        assert explained <= set(call.arguments.__struct_fields__), call.name


@pytest.mark.parametrize("call", [PUT_DISCOUNT, PUT_SALE], ids=lambda call: call.name)
def test_every_argument_is_explained(call: AnyCall) -> None:
    names = {each.name for each in calls.list_arguments(call)}
    assert names == describe_fields(call.arguments).keys()


def test_compatibility_tests_can_read_the_pages() -> None:
    """Once this code is released, they take its calls and routes from these pages."""
    assert read_arguments(TOP / "docs") == {
        call.name: {each.encode_name for each in calls.list_arguments(call)}
        for call in CALLS
    }
    assert read_routes(TOP / "docs") == {(each.method, each.path) for each in ROUTES}
