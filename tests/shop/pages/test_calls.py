"""Tests of the shop's own pages through a balancer."""

from types import SimpleNamespace

import pytest
from twisted.internet.defer import Deferred, succeed

from cartnet.base.errors import ApiError
from cartnet.shop.pages.calls import GET_PAGE, PAGE_CHARACTERS_MAX
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.pages.routes import PageRoutes
from cartnet.shop.pages.rules import OWN_PAGES_MAX, TOO_MANY, UNKNOWN
from tests.shop.log_fixture import LogFixture
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def test_anyone_reads_what_staff_write(market):
    for slug, text in (("terms", "old"), ("about", ""), ("terms", "*new*")):
        market.ask("put_page", market.operator, slug=slug, title="T", text=text)
        assert market.ask("get_page", None, slug=slug)["text"] == text

    assert market.ask("get_page", None, slug="terms")["html"] == "<p><em>new</em></p>\n"
    market.ask("remove_page", market.operator, slug="terms")
    assert market.ask("list_pages", None) == {
        "pages": [{"slug": "about", "title": "T"}]
    }
    with pytest.raises(ApiError) as raised:
        market.ask("get_page", None, slug="terms")
    assert raised.value.code == "not_found"


def test_change_of_an_outdated_page_is_refused(market):
    def put(version, key=None, **changes):
        page = {"slug": "terms", "title": "T", "text": "a", "expected_version": version}
        market.ask("put_page", market.operator, key=key, **page | changes)
        return market.ask("get_page", None, slug="terms")["version"]

    def remove(version):
        market.ask(
            "remove_page", market.operator, slug="terms", expected_version=version
        )

    def assert_refused(change, version):
        with pytest.raises(ApiError) as raised:
            change(version)
        assert raised.value.code == "conflict"

    first = put(0, "retried")
    second = put(first, text="b")
    third = put(second, text="b", title="U")
    assert put(0, "retried") == third

    for outdated in (0, first, second):
        assert_refused(put, outdated)
        assert_refused(remove, outdated)
    remove(third)
    assert_refused(put, third)


def test_visitors_share_one_rendering():
    """Otherwise a crowd would fill the thread pool, which logins need too."""
    page = b'{"slug": "terms", "title": "T", "text": "long"}'
    added = {}
    routes = SimpleNamespace(
        add=added.__setitem__, forward_to_inventory=lambda _: succeed(page)
    )
    threads = []

    def in_thread(*_):
        threads.append(Deferred())
        return threads[-1]

    PageRoutes(routes, SimpleNamespace(in_thread=in_thread))
    visits = [Deferred.fromCoroutine(added[GET_PAGE](None)) for _ in "ab"]
    threads[0].callback("html")
    visits.append(Deferred.fromCoroutine(added[GET_PAGE](None)))

    assert len(threads) == 1
    assert [visit.result.html for visit in visits] == ["html"] * 3


def test_invalid_page_is_refused(market):
    page = {"slug": "terms", "title": "Terms", "text": "🪔" * PAGE_CHARACTERS_MAX}
    market.ask("put_page", market.operator, **page)

    for field, value in (
        ("slug", "../x"),
        ("text", "\x1b"),
        ("text", page["text"] + "x"),
    ):
        with pytest.raises(ApiError) as raised:
            market.ask("put_page", market.operator, **page | {field: value})
        assert raised.value.details == {"field": field}


def test_retry_does_not_undo_a_later_edit():
    inventory = LogFixture("inventory")
    first = PutPage(None, "key", "terms", "Terms", "first")
    inventory.do(first)
    inventory.do(RemovePage(None, None, "terms"))

    inventory.do(first)

    assert inventory.do(RemovePage(None, None, "terms")) == UNKNOWN
    assert inventory.do(PutPage(None, "key", "terms", "Terms", "b")).code == "conflict"


def test_limit_applies_only_to_new_pages():
    inventory = LogFixture("inventory")
    slugs = [*map(str, range(OWN_PAGES_MAX)), "0"]

    assert TOO_MANY not in [
        inventory.do(PutPage(None, None, s, "T", "")) for s in slugs
    ]
    assert inventory.do(PutPage(None, None, "more", "T", "")) == TOO_MANY
