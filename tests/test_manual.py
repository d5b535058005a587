"""The manual's pages stay short, the console serves them, and every link works."""

import ast
import re
from dataclasses import replace
from functools import cache
from html import unescape
from urllib.parse import quote, urldefrag, urljoin

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.internet.defer import Deferred

from cartnet.base.resources import resource
from cartnet.web.manual.contents import FOLDERS, load_pages
from cartnet.web.manual.handlers import ManualHandler
from cartnet.web.manual.markdown import MANUAL_PATH, render, url_of
from cartnet.web.manual.spelling import Speller
from cartnet.web.manual.vocabulary import SearchWords, Vocabulary
from cartnet.web.site import app
from tests.repository import TOP
from tests.web.http_harness import ConsoleHarness, asset_folder

DOCS = TOP / "docs"
PAGE_WORDS_MAX = 2_200


@pytest.fixture(scope="module")
def get(tmp_path_factory):
    console = ConsoleHarness(asset_folder(tmp_path_factory.mktemp("manual") / "assets"))
    yield cache(lambda url: console.request("GET", url))
    console.stop()


def is_served(get, link):
    url, anchor = urldefrag(link)
    response = get(url)
    return response.status == 200 and (
        not anchor or f'id="{anchor}"'.encode() in response.body
    )


def search(get, text, folder=""):
    response = get(f"{MANUAL_PATH}search?q={quote(text)}&folder={folder}")
    assert response.status == 200
    return re.findall(f'<h2><a href="{MANUAL_PATH}(.*?)"', response.body.decode())


def count_words(page):
    return len(page.read_text("utf-8").split())


def test_written_pages_are_short():
    written = [page for page in DOCS.rglob("*.md") if page.parent.name != "reference"]
    assert [page for page in written if count_words(page) > PAGE_WORDS_MAX] == []


def test_each_guide_lists_its_folder():
    pages = load_pages(TOP)
    assert {TOP / page.path for page in pages} >= set(DOCS.rglob("*.md"))
    for folder in FOLDERS:
        guide, *others = (page for page in pages if page.folder == folder)
        assert f'"{guide.url}"' in pages[0].rendered.html
        assert [p.path for p in others if f'"{p.url}"' not in guide.rendered.html] == []


@pytest.mark.standard
def test_links_and_pictures_of_the_served_pages(get):
    broken = []
    for page in load_pages(TOP):
        html = get(page.url).body.decode()
        for kind, link in re.findall(r' (href|src)="([^"]*)"', html):
            url = urljoin(page.url, unescape(link))
            if url.startswith("/static/") or url == "/operator":
                continue  # The harness has other assets. A browser test loads these.
            is_outside = not url.startswith("/")
            if kind == "src" if is_outside else not is_served(get, url):
                broken.append((page.path, link))
    assert broken == []


def test_links_from_the_operators_page(get):
    script = resource("web_console") / "js/operator/widgets/manual.js"
    links = re.findall(r'(?m)^  [\w"-]+: "(.+)",$', script.read_text("utf-8"))
    assert len(links) > 30
    assert [link for link in links if not is_served(get, MANUAL_PATH + link)] == []


def citations(source):
    """Yield the addresses of the pages and headings that a file's text names."""
    yield from map(url_of, re.findall(r"docs/[\w/.-]+\.md", source))
    for arguments in re.findall(r"(?<!def )cite_manual\(([^)]*)\)", source):
        page, *heading = ast.literal_eval(f"[{arguments}]")
        anchor = "".join(heading).lower().replace(" ", "-")
        yield f"{url_of(page)}#{anchor}"


def test_citations_in_messages_and_comments(get):
    patterns = ("cartnet/**/*.py", "web_console/**/*.js", "web_console/**/*.css")
    patterns += ("deploy/*", "examples/**/*.md", "cartnet.ini")
    found = [
        (file.name, link)
        for pattern in patterns
        for file in TOP.glob(pattern)
        for link in citations(file.read_text("utf-8"))
    ]
    assert len(found) > 30
    assert [(name, link) for name, link in found if not is_served(get, link)] == []


def test_other_spellings_of_an_address(get):
    for typed, url in {
        "/operator/manual": "",
        f"{MANUAL_PATH}owner": "owner/",
        f"{MANUAL_PATH}docs/operator/repair.md": "operator/repair",
    }.items():
        assert get(typed).body == get(MANUAL_PATH + url).body


@pytest.mark.parametrize(
    "name", ["nothing", "search_words.toml", "images/..%2FREADME.md"]
)
def test_unknown_address(get, name):
    response = get(MANUAL_PATH + name)
    assert response.status == 404
    assert b"Try the search" in response.body


@pytest.mark.standard
def test_search_answers_a_question_from_the_readers_folder(get):
    found = search(get, "How do I exchange products?", "owner")
    assert found[0] == "owner/refunds#exchange-a-product"
    assert search(get, "find_orders")[0] == "reference/calls-orders#find_orders"
    assert search(get, "refunds", "integrator")[0].startswith("integrator/")
    assert search(get, "free shipping", "owner")[0] == "owner/shipping-and-tax#shipping"
    assert search(get, "earlier address")[0] == "owner/people#customers"
    assert search(get, "saved addresses", "owner")[0] == "owner/people#customers"
    assert "owner/storefront#filters" in search(get, "color", "owner")[:3]
    assert search(get, "xyzzy") == []


@pytest.mark.standard
def test_search_words_name_sections_that_exist(get):
    links = [
        f"{MANUAL_PATH}{page}#{anchor}"
        for page, sections in SearchWords.load(DOCS).pages.items()
        for anchor in sections
    ]
    urls = {page.url for page in load_pages(TOP)}
    assert len(links) > 100
    assert {urldefrag(link).url for link in links} <= urls
    assert [link for link in links if not is_served(get, link)] == []


@pytest.mark.full
def test_search_knows_the_readers_words(get):
    text = (TOP / "tests/manual_searches.txt").read_text("utf-8")
    searches = re.findall(r"(?m)^(?:\[(\w+)\] )?(.+) -> (.+)$", text)
    assert len(searches) >= 80
    missed = {}
    for folder, words, sections in searches:
        found = [link.removeprefix("owner/") for link in search(get, words, folder)[:3]]
        if set(found).isdisjoint(sections.split()):
            missed[words] = found
    assert missed == {}


@pytest.mark.standard
def test_search_prefers_the_readers_folder(get):
    for folder in ("", "unknown", "owner"):
        assert search(get, "ship an order", folder)[0] == "owner/orders#ship-an-order"
        assert search(get, "logo", folder)[0] == "owner/storefront#brand"
    assert search(get, "ship an order", "integrator")[0] == "integrator/#ship-an-order"
    assert search(get, "logo", "integrator")[0] == "reference/settings#logo"


@pytest.mark.standard
def test_much_better_match_in_another_folder_comes_first(get):
    assert search(get, "staging copy", "owner")[0] == "operator/restoring#rehearsing"
    assert search(get, "disk is full", "owner")[0] == "operator/monitoring#a-full-disk"


@pytest.mark.standard
def test_heading_without_text_is_not_found(get):
    assert is_served(get, f"{MANUAL_PATH}owner/can-i#orders")
    assert "owner/can-i#orders" not in search(get, "orders")


@pytest.mark.standard
def test_excerpt_marks_the_matching_words(get):
    html = get(f"{MANUAL_PATH}search?q=heic+images").body.decode()
    assert "<strong>HEIC</strong> <strong>photos</strong> as JPEG" in html


@pytest.mark.parametrize(
    ("typed", "written"),
    [
        ("colors", "Colour"),
        ("personalized catalogs", "personalise catalogue"),
        ("fulfillment", "fulfil"),
        ("canceled", "cancelling"),
        ("Why doesn't my customer's e-mail arrive?", "buyer email arrives"),
        ("logging in", "login"),
        ("pre-orders", "preorder"),
        ("find_orders", "finding an order"),
    ],
)
def test_other_wordings_give_the_same_terms(typed, written):
    terms = Vocabulary(SearchWords.load(DOCS)).terms
    assert terms(typed) == terms(written) != []


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("refnud", "refund"),
        ("stok", "stock"),
        ("stoc", "stock"),
        ("sttock", "stock"),
        ("refumd", "refund"),
        ("refujnd", "refund"),
        ("rracking", "tracking"),
        ("notifcatons", "notifications"),
        ("shpping", "shipping"),
        ("packingslip", "packing slip"),
        ("cake", "cake"),
        ("candle", "candle"),
    ],
)
def test_typing_errors(typed, meant):
    speller = Speller()
    speller.learn(["Refund stock, shopping and shipping", "Shipping notifications"])
    speller.learn(["Make a packing slip, and handle tracking"])
    assert speller.correct(typed) == meant


def test_unrelated_words_keep_different_terms():
    terms = Vocabulary(SearchWords.load(DOCS)).terms
    found = terms("accountants accounts customers custom collections collect")
    assert len(set(found)) == 6


def test_no_search_word_depends_on_a_stop_word():
    words = SearchWords.load(DOCS)
    terms, stop_words = Vocabulary(words).terms, set(words.stop_words.split())
    lines = [line for sections in words.pages.values() for line in sections.values()]
    assert [
        entry
        for entry in ",".join(lines).lower().split(",")
        if stop_words.intersection(entry.split()) and len(terms(entry)) < 2
    ] == []


def test_synonyms_have_the_lengths_that_the_search_can_match():
    for line in SearchWords.load(DOCS).synonyms:
        first, *others = (re.split("[ -]", each) for each in line.split(", "))
        assert len(first) == 1, line
        assert max(map(len, others)) <= 2, line


@pytest.mark.full
@given(
    st.lists(st.sampled_from([*'"*():^-._ \0é字', " NEAR", " OR ", "tax"]), max_size=9)
)
def test_search_takes_any_text_as_text(get, pieces):
    text = quote("".join(pieces) + '"><zz>')
    response = get(f"{MANUAL_PATH}search?q={text}&folder={text}")
    assert response.status == 200
    assert b"<zz>" not in response.body


@pytest.mark.full
def test_first_page_starts_the_index_and_requests_go_between_its_steps(
    get, tmp_path, monkeypatch, request
):
    jobs = []

    def in_thread(function):
        done = Deferred()
        jobs.append(lambda: done.callback(function()))
        return done

    def handler(environment, static):
        return ManualHandler(replace(environment, in_thread=in_thread), static)

    def ask(url):
        wire = console.connect()
        wire.send("GET", url, Connection="close")
        for _ in range(2):  # A step of the index, and then the request.
            if wire.is_open:
                jobs.pop()()
        return wire.read_response().body

    url = f"{MANUAL_PATH}search?q=upgrade+steps&folder=releases"
    expected = re.findall(b"<h2>.*", get(url).body)
    monkeypatch.setattr(app, "ManualHandler", handler)
    console = ConsoleHarness(asset_folder(tmp_path / "assets"))
    request.addfinalizer(console.stop)
    assert not jobs
    for page in ("", "owner/refunds"):
        assert b"<h1" in ask(MANUAL_PATH + page)
        assert len(jobs) == 1
    assert re.findall(b"<h2>.*", ask(url)) == expected != []
    jobs.pop()()
    assert not jobs


def test_long_search_is_refused(get):
    response = get(f"{MANUAL_PATH}search?q={'a' * 201}")
    assert response.status == 400
    assert b"at most 200 characters" in response.body


def test_markdown_is_read_as_on_github():
    text = "# `[mail]` & more\na\nb <i>\n## Twice\n```\n# comment\n```\n## Twice"
    page = render(text, "docs/README.md")
    assert [each.anchor for each in page.sections] == ["mail--more", "twice", "twice-1"]
    assert "<p>a\nb &lt;i&gt;</p>" in page.html


def test_requests_for_the_openapi_document_take_one_thread_at_a_time(tmp_path, request):
    console = ConsoleHarness(asset_folder(tmp_path / "assets"))
    request.addfinalizer(console.stop)
    threads = []

    def in_thread(_):
        threads.append(Deferred())
        return threads[-1]

    console.site._api._in_thread = in_thread
    connections = [console.connect() for _ in range(3)]
    for connection in connections:
        connection.send("GET", "/api/v1/openapi.json")

    for connection in connections:
        assert len(threads) == 1
        threads.pop().callback(b"{}")
        assert connection.read_response().status == 200
