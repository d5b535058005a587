"""Tests of the HTML that a page's Markdown becomes."""

import msgspec
import pytest

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.shop.pages.calls import PAGE_CHARACTERS_MAX
from cartnet.shop.pages.markdown import render
from tests.web.pages.documents import Document


def parse(text):
    return Document(f"<div>{render(text)}</div>".encode())


@pytest.mark.parametrize(
    "text",
    [
        "<script>alert(1)</script> <img src=x onerror=alert(1)>",
        "[a](javascript:alert(1)) [a]( JaVaScRiPt:x) <javascript:alert(1)>",
        "[a](&#106;avascript:x) [a](data:text/html,x) [a](intent://x) [a](file:///x)",
        "![a](data:image/png;base64,AAAA) ![<b>](http://example.com/a.png)",
    ],
)
def test_unsafe_markup_stays_text(text):
    assert {each.tag for each in parse(text).root.iter()} == {"div", "p"}


def test_links_and_pictures():
    urls = [
        "https://a.example",
        "http://a.example",
        "mailto:a@b.de",
        "tel:+1",
        "/#/cart",
    ]
    page = parse(" ".join(f"[a]({url}) ![a]({url})" for url in urls))

    assert page.values("a", "href") == urls
    assert page.values("img", "src") == ["https://a.example", "/#/cart"]
    assert parse("[a](java&#9;script:x)").values("a", "href") == ["java%09script:x"]


def test_headings_form_an_outline_below_the_title():
    page = parse("### a\n# b\n#### c\n#### d\n##### e\n## f")

    assert [each.tag for each in page.root] == ["h2", "h2", "h3", "h3", "h4", "h3"]


def test_pasted_address_keeps_its_lines():
    assert render("    Weg 1\n    Bern") == "<p>Weg 1<br>\nBern</p>\n"


def test_table_needs_no_inline_style():
    page = parse("| a | b |\n|---|--:|\n| 1 | 2 |")

    assert page.values("*", "style") == []
    assert page.texts("*[@class='align-right']") == ["b", "2"]


@pytest.mark.full
@pytest.mark.parametrize(
    "part",
    [
        *("> ", "- ", "[", "![", "*a", "[a](", "-\n", '"', ">" * 19 + "a\n\n"),
        "[a]: /" + "x" * 20_000 + "\n\n" + "[a] " * 7_000,
        "|a" * 250 + "\n" + "|-" * 250 + "\n" + "a\n" * 250 + "\n",
    ],
    ids=lambda part: part[:6],
)
def test_longest_text_fits_a_response(part):
    text = (part * (PAGE_CHARACTERS_MAX // len(part) + 1))[:PAGE_CHARACTERS_MAX]

    assert len(msgspec.json.encode([text, render(text)])) < LINE_BYTES_MAX
