"""Imported HTML looks the same after the shop has rendered its Markdown."""

import re
import subprocess
import sys
from html import escape
from html.parser import HTMLParser
from random import Random

import pytest

from cartnet.importer.fields.cells.html_markdown import to_markdown
from cartnet.shop.api.field_types import DescriptionMarkdown, is_valid
from cartnet.shop.pages.markdown import render


def rendered(html: str, **options: bool) -> str:
    page = render(to_markdown(html, **options).text)
    return re.sub(r'\n| tabindex="0"|</?t(head|body)>', "", page)


class Characters(HTMLParser):
    """Lists each visible character with the elements that are open around it."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.found: list[tuple[str, list[str]]] = []
        self._open: list[str] = []
        self.feed(html)
        self.close()

    def handle_starttag(self, tag, attrs):
        if tag != "br":
            self._open.append(tag)

    def handle_endtag(self, tag):
        assert self._open.pop() == tag

    def handle_data(self, data):
        self.found += ((each, self._open.copy()) for each in "".join(data.split()))


@pytest.mark.parametrize(
    "html",
    [
        "<h2>Care #</h2><p>Wash <strong>cold</strong>,<br>dry <em>flat</em>.</p>",
        "<ul><li>a<ul><li>b</li></ul></li><li>c</li></ul>",
        '<ol><li>a</li></ol><ol><li>b</li></ol><ol start="7"><li>c</li></ol>',
        '<p>Look!<a href="https://x.example/?a=1&amp;amp;b">[1]</a></p>',
        '<p><a href="/products/cap">A <strong>cap</strong></a></p>',
        "<table><tr><th>a|b</th><th>c\\</th></tr><tr><td></td><td>-</td></tr></table>",
        "<p>1. *a*<br># b<br>- c<br>===<br>&lt;b&gt; &amp;lt; <em>`d`</em></p>",
    ],
)
def test_formatting_is_kept(html: str) -> None:
    assert rendered(html) == html


@pytest.mark.parametrize(
    ("html", "page"),
    [
        ("<b>Size:</b>M <i>x </i>y", "<p><strong>Size</strong>:M <em>x</em> y</p>"),
        (
            '<b>a</b><img src="https://x.example/a" alt="b">',
            "<p><strong>a</strong></p>",
        ),
        ("<b>a</b><script>b</script>", "<p><strong>a</strong></p>"),
        ("&lt;i&gt;Twice&lt;/i&gt;", "<p><em>Twice</em></p>"),
        ("<li>a<li><p>b</p><li></li>", "<ul><li>a</li><li>b</li></ul>"),
        (
            "<table><caption>Sizes</caption><tr><td rowspan=2>a<td colspan=2><p>b<p>c"
            "<tr><td>1<td>2</table>",
            "<p>Sizes</p><table><tr><th>a</th><th>b c</th><th></th></tr>"
            "<tr><td></td><td>1</td><td>2</td></tr></table>",
        ),
        (
            "<table><tr><td>a<td><ul><li>b</ul></table>",
            "<p>a</p><ul><li>b</li></ul>",
        ),
    ],
)
def test_untidy_html(html: str, page: str) -> None:
    assert rendered(html) == page


@pytest.mark.parametrize(
    ("html", "markdown"),
    [
        ("<b>Hand</b><b>made</b> here", "**Handmade** here"),
        ("<b>Care<br></b>Wash cold", "**Care**\nWash cold"),
        ("<b><p>One</p><p>Two</p></b>", "**One**\n\n**Two**"),
        (
            '<b style="font-weight:normal"><p>Pasted <i>text</i></p></b>',
            "Pasted *text*",
        ),
        ("<strong>素材\uff1a</strong>綿", "**素材**\uff1a綿"),
        ("<b>New&nbsp;</b>in", "**New** in"),
        ("<b>Area</b> 3 m<sup>2</sup>, 10<sup>3</sup>", "**Area** 3 m², 10³"),
        ("<b>Sizes</b> <M> <L>", "**Sizes** \\<M> \\<L>"),
        ('<a href="/a b(1).pdf">Manual</a>', "[Manual](/a%20b%281%29.pdf)"),
        ("<ul>\n<li>a</li>\n<ul>\n<li>b</li></ul></ul>", "- a\n  - b"),
        ("<ul>\n <li>\n<p>a</p>\n</li>\n <li><p>b</p></li>\n</ul>", "- a\n- b"),
        ("<ul>Features<li>a</li></ul>", "Features\n\n- a"),
        ("<li>a<ul><li>b</li></ul>c", "- a\n  - b\n\n  c"),
        ("<b>1</b><h2></h2><b>2</b></ul>3", "**1**\n\n**2**\n\n3"),
        ("<table><td><h3>1</h3>2<td>3</table>", "| 1 2 | 3 |\n| --- | --- |"),
        (
            "<p><b>Wool</b>: warm! </p>\n<p><i>Sale</i> - 10%</p>",
            "**Wool**: warm!\n\n*Sale* - 10%",
        ),
    ],
)
def test_markdown_is_fit_for_the_owner_to_edit(html: str, markdown: str) -> None:
    """Untidy HTML gives no needless escapes or spaces, and joins no words."""
    assert to_markdown(html).text == markdown


def test_empty_blocks_do_not_shorten_a_description() -> None:
    assert to_markdown(f"{'<div></div>' * 3_000}<b>a</b>") == ("**a**", False)


@pytest.mark.full
def test_libraries_are_imported_only_for_formatting() -> None:
    code = (
        "import sys, cartnet.importer.products.values.descriptions as descriptions\n"
        "descriptions.to_markdown('<p>Plain</p>')\n"
        "sys.exit('bs4' in sys.modules or 'markdownify' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", code], check=True)


def test_line_feeds_of_wordpress() -> None:
    html = "<b>a</b>\nb<br />\nc\n\nd"
    assert rendered(html) == "<p><strong>a</strong> b<br>c d</p>"
    page = rendered(html, keeps_lines=True)
    assert page == "<p><strong>a</strong><br>b<br>c</p><p>d</p>"


@pytest.mark.parametrize(
    "html",
    [
        "**Plain** text\n- with a dash",
        "<p>One * two</p><p>Three<br>four</p>",
        '<b style="font-weight:normal">Pasted</b><b> </b>',
        '<a href="javascript:go()">a</a> <a href="#top">b</a> <a href="/c"><img></a>',
        "<table><tr><td>One cell</td><td></td></tr></table>",
    ],
)
def test_no_markdown_without_formatting(html: str) -> None:
    assert to_markdown(html).text == ""


WORDS = [
    *[
        "a",
        "Ü",
        "字",
        "1",
        "2.",
        "3)",
        "*",
        "**",
        "_",
        "`",
        "```",
        "~~~",
        "#",
        "-",
        "+",
        "=",
        "---",
        ">",
        "<",
        "|",
        "\\",
        "!",
        "[",
        "]",
        "(",
        ")",
        ":",
        "%",
        "€",
        "&",
    ],
    *("&amp;", "&#35;", "<b>", "<http://x.y>", "[a](b)", ":-:", " ", " ", "\xa0"),
]


def random_inline(random: Random, tags=("strong", "em", "a")) -> str:
    parts = []
    for _ in range(random.randint(1, 4)):
        if tags and random.random() < 0.3:
            tag = random.choice(tags)
            inner = random_inline(random, [each for each in tags if each != tag])
            address = f' href="/{escape(random.choice(WORDS))}"' * (tag == "a")
            parts.append(f"<{tag}{address}>{inner}</{tag}>")
        else:
            parts.append(random.choice([*map(escape, WORDS), "<br>", "<br>"]))
    return "".join(parts)


def random_blocks(random: Random, depth: int = 0) -> str:
    def cell() -> str:
        return f"<td>x{random_inline(random)}</td>"

    parts = []
    for _ in range(random.randint(1, 3)):
        tag = random.choice(["p", "p", "h2", "table", *["ul", "ol"] * (depth < 2)])
        count = random.randint(1, 2)
        if tag == "table":
            inner = "".join(f"<tr>{cell()}{cell()}</tr>" for _ in range(count))
        elif tag in ("ul", "ol"):
            items = (random_blocks(random, depth + 1) for _ in range(count))
            inner = "".join(f"<li>{item}</li>" for item in items)
        else:
            inner = random_inline(random)
        start = random.choice(["", ' start="9"']) * (tag == "ol")
        parts.append(f"<{tag}{start}>{inner}</{tag}>")
    return "".join(parts)


@pytest.mark.parametrize(
    "seeds", [range(25), pytest.param(range(25, 1_000), marks=pytest.mark.full)]
)
def test_random_html_keeps_its_text_and_structure(seeds: range) -> None:
    """No character is lost or added, and only emphasis may be lost around one."""

    def structure(tags: list[str]) -> list[str]:
        return [tag for tag in tags if tag in ("ul", "ol", "h2", "table", "a")]

    for seed in seeds:
        html = f"<h2>x</h2>{random_blocks(Random(seed))}"
        before = Characters(html).found
        after = Characters(render(to_markdown(html).text)).found

        assert len(after) == len(before), seed
        for (old, old_tags), (new, new_tags) in zip(before, after, strict=True):
            assert (new, structure(new_tags)) == (old, structure(old_tags)), seed
            assert {"strong", "em"} & set(new_tags) <= set(old_tags), seed


def test_any_html_gives_valid_markdown() -> None:
    pieces = "< > </ <!-- &#1; \x07 \r x <ul> </ul> <li> <table> </table> <tr> <td> <b>"
    choices = [
        *pieces.split(" "),
        "<a href=/\x00>",
        "<td rowspan=9 colspan=29>",
        "<h1>",
    ]
    for seed in range(100):
        html = "".join(Random(seed).choices(choices, k=20))
        assert is_valid(to_markdown(html).text, DescriptionMarkdown), seed


@pytest.mark.full
@pytest.mark.parametrize(
    ("start", "piece", "end"),
    [
        ("<b>", "12345 ", "12345</strong>…</p>"),
        ("", f'<a href="/{"x" * 900}">a</a> ', "</a>…</p>"),
        ("<table>", f"<tr>{'<td>1' * 3}", "</table>"),
        (f"<table><tr>{'<td>1' * 30}</table>", "<p>x", "…</p>"),
    ],
    ids=range(4),
)
def test_shortening_leaves_no_broken_markup(start: str, piece: str, end: str) -> None:
    html = start + piece * (12_000 // len(re.sub("<[^a]*?>", "", piece)) // 2 * 2)

    markdown, is_shortened = to_markdown(html)

    assert is_shortened
    assert 1_000 < len(markdown) <= 10_000
    assert rendered(html).endswith(end)
    assert not re.search(r"[*|\[]", rendered(html))


@pytest.mark.full
@pytest.mark.parametrize(
    "piece",
    [
        *("<ul><li>x", "<table><tr><td>x", "<td rowspan=9>x", "<b>*<i>", "<br>", "&"),
        *("<b>a</b>b", "<a href=/a>a<a href=/b>b", "<a ", "<li>", " "),
    ],
)
def test_conversion_takes_linear_time(piece: str) -> None:
    """Quadratic time would exceed the timeout of the test."""
    html = f"<h2>Text</h2><table>{piece * (300_000 // len(piece))}"
    assert to_markdown(html).text.startswith("## Text")
