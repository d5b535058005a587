"""A referrer and a query string name one source, whatever text they contain."""

from urllib.parse import urlencode

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from cartnet.shop.visits.sources import (
    BUILT_IN,
    CLICK_IDS,
    DIRECT,
    SOURCE_CHARACTERS_MAX,
    SOURCE_PARAMETERS,
    Source,
    source_of,
)

BLOG = "https://blog.example/post"


@pytest.mark.parametrize(
    ("referrer", "query", "source"),
    [
        (BLOG, "gclid=1&utm_source=a&utm_medium=b&utm_campaign=c", ("a", "b", "c")),
        (BLOG, "utm_source=a&utm_source=b", ("a",)),
        (BLOG, "gclid=1&utm_campaign=c", ("google", "cpc", "c")),
        (BLOG, "gclid=1&utm_medium=video", ("google", "video")),
        (BLOG, "gclid=1&utm_source=google", ("google", "cpc")),
        (BLOG, "msclkid=1&utm_source=a&utm_campaign=c", ("a", "cpc", "c")),
        (BLOG, "gclid=1&msclkid=1", ("bing", "cpc")),
        (BLOG, "gad_source=1", ("google", "cpc")),
        (BLOG, "gad_campaignid=1", ("google", "cpc")),
        ("https://www.google.com/", "utm_medium=cpc", ("google", "cpc")),
        (BLOG, "gbraid=", ("google", "cpc")),
        (BLOG, "wbraid", ("google", "cpc")),
        (BLOG, "msclkid=1", ("bing", "cpc")),
        (BLOG, "fbclid=1&utm_source=&utm_medium=b", ("blog.example", "b")),
        ("", "utm_medium=b&utm_campaign=c", ("direct",)),
        ("", "fbclid=1", ("facebook",)),
        ("", "q=gclid", ("direct",)),
    ],
)
def test_the_first_matching_rule_wins(referrer, query, source):
    assert source_of(referrer, query) == Source(*source)


@pytest.mark.parametrize(
    ("referrer", "name"),
    [
        ("https://www.google.com/", "google"),
        ("https://www.Google.co.uk.:443/url?q=x", "google"),
        ("https://google.com.au", "google"),
        ("android-app://com.google.android.googlequicksearchbox/", "google"),
        ("https://mail.google.com/", "gmail"),
        ("https://l.facebook.com/", "facebook"),
        ("https://de.search.yahoo.com/", "yahoo"),
        ("https://www.pinterest.de/", "pinterest"),
        ("https://t.co/abc", "x"),
    ],
)
def test_a_well_known_sites_hosts_have_one_built_in_name(referrer, name):
    assert source_of(referrer, "") == Source(name)
    assert Source(name) in BUILT_IN


@pytest.mark.parametrize(
    ("tag", "host"),
    [
        ("chatgpt.com", "chatgpt.com"),
        ("openai", "chatgpt.com"),
        ("copilot.com", "copilot.microsoft.com"),
        ("Perplexity.ai", "www.perplexity.ai"),
        ("ig", "l.instagram.com"),
        ("twitter", "t.co"),
        ("www.blog.example", "blog.example"),
    ],
)
def test_a_site_is_one_source_with_and_without_its_tag(tag, host):
    assert source_of("", f"utm_source={tag}") == source_of(f"https://{host}/", "")


@pytest.mark.parametrize(
    "host",
    ["docs.google.com", "google.example.com", "notfacebook.com", "x.com.example"],
)
def test_a_similar_host_keeps_its_name(host):
    assert source_of(f"https://www.{host}/", "") == Source(host)


@pytest.mark.parametrize("referrer", ["null", "https://", "http://[", "https://<b>/"])
def test_an_invalid_referrer_is_direct(referrer):
    assert source_of(referrer, "") == DIRECT


def test_tags_are_printable_lower_case_and_short():
    query = f"utm_source=+Spring%0A%00News+&utm_medium=%C3%9C&utm_campaign={'x' * 99}"
    assert source_of("", query) == Source("spring news", "ü", "x" * 64)


def test_a_tag_with_an_email_address_is_dropped():
    late = f"{'x' * 99}%40example.org"
    assert source_of("", f"utm_source=news&utm_campaign={late}") == Source("news")
    assert source_of(BLOG, f"utm_source={late}") == Source("blog.example")


TEXT = st.text(st.characters(), max_size=90)  # This includes lone surrogates.
PIECES = st.lists(
    TEXT | st.sampled_from([*"/:@[].%?#&=+ İ℀", "www.", "%40", "%ff", "google.de"])
).map("".join)
REFERRERS = PIECES | PIECES.map("https://{}".format)
QUERIES = st.lists(
    st.builds("{}={}".format, st.sampled_from(SOURCE_PARAMETERS), PIECES) | PIECES
).map("&".join)


@given(REFERRERS, QUERIES)
@example("https://℀/", "utm_source=\ud800")
@example("", f"utm_source={'İ' * 64}")
@example("", "utm_source=www.")
@example("", "utm_source=www. x")
def test_any_text_gives_a_source_that_can_be_stored(referrer, query):
    source = source_of(referrer, query)

    assert msgspec.json.decode(msgspec.json.encode(source), type=Source) == source
    for text in msgspec.to_builtins(source).values():
        assert 0 < len(text) <= SOURCE_CHARACTERS_MAX
        assert text.isprintable()
        assert "@" not in text
        assert text == text.lower().strip()


@given(st.sampled_from(CLICK_IDS), st.text())
def test_a_click_ids_value_is_never_kept(name, value):
    assert source_of("", urlencode({name: value})) in BUILT_IN - {DIRECT}
