"""Loading a theme's folder, and the errors for a broken one."""

import os
from collections.abc import Mapping
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.replication.storage.owner import StartError
from cartnet.web.http.static_file import TYPES
from cartnet.web.pages.theme import THEME_BYTES_MAX, Theme, load_theme
from cartnet.web.pages.theme_markup import SlotParser, check_styles

EXAMPLE = Path(__file__).parents[3] / "examples" / "theme"


def load(folder: Path, files: Mapping[str, str | bytes]) -> Theme:
    for name, body in {"static/a.png": b"\x89PNG\r\n", **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(body.encode() if isinstance(body, str) else body)
    return load_theme(folder)


def test_example_fills_every_slot() -> None:
    assert load_theme(EXAMPLE).slots.keys() == {"head", "header", "footer", "product"}


@pytest.mark.parametrize(
    ("name", "body", "cause"),
    [
        ("static/menu.JS", "", "has no scripts"),
        ("static/font/demo.html", "", "Rename it to head.html or header.html"),
        ("static/a.svg", "<svg><script/></svg>", "cannot have scripts"),
        ("static/a.svg", "<svg><script/></svg>".encode("utf-16"), "have scripts"),
        ("static/a.svg", "<svg id='>'\nonload = 'a()'/>", "the one at 'onload'"),
        ("static/a.svg", '<svg><a href="javascript:a()"/></svg>', "have scripts"),
        ("style.css", "", ": This file would not be used. Rename it to theme.css in"),
        ("header.html", "<svg></svg>", "use <img"),
        ("footer.html", "<footer></footer>", "use <div>."),
        ("footer.html", "<img src=/static/a.png>", "leading slash"),
        ("head.html", "<meta name=Description content=a>", "Remove yours"),
        ("head.html", "<link rel=canonical href=/>", "Remove yours"),
        ("Header.html", "", "Rename"),
        ("header.html.txt", "", "Rename"),
        ("header.html", "\nCafé".encode("cp1252"), "line 2: expected UTF-8"),
        ("header.html", "Tea".encode("utf-16-le"), "plain UTF-8"),
        ("header.html", r"{\rtf1\ansi Tea}", "plain UTF-8"),
        ("header.html", "\r\r<SCRIPT src=/a></SCRIPT>", "line 3: A theme cannot"),
        ("header.html", "<a href=' Java&#9;script:a()'></a>", "cannot have scripts"),
        ("header.html", "<p onClick=a()></p>", "onclick is not allowed"),
        ("header.html", "<iframe></iframe>", "<iframe> is not allowed"),
        ("header.html", "<!doctype html>\n<html>", "line 2: <html> is not allowed"),
        ("header.html", "<p style='color: red'></p>", "Move them to theme.css"),
        ("header.html", "<p id=cart></p>", 'Start each id with "theme-"'),
        ("header.html", "<img name=body>", "name is not allowed"),
        ("product.html", "<p class='theme-a in-cart'></p>", "Start each class"),
        ("product.html", "<p data-item=a></p>", "data-item is not allowed"),
        ("footer.html", "<div>\n\n", "line 1: <div> is never closed"),
        ("footer.html", "<div><p>\n</div>", "line 2: <p> of line 1 is still open"),
        ("footer.html", "</div>", "closes nothing"),
        ("footer.html", "\n<!-- Tea", "line 2: This is unfinished"),
        ("footer.html", '<a href="/>Tea</a>', "This is unfinished"),
        ("footer.html", "<img src=static/A.png>", "same capitals"),
        ("footer.html", "<img srcset='static/a.png, b.png 2x'>", "'b.png' is not"),
        ("footer.html", "<a href=static/a.pdf></a>", "fonts or pictures"),
        ("footer.html", "<a href=www.example.com></a>", "with / or https://"),
        ("product.html", "<a href=pages/returns></a>", "with / or https://"),
        ("head.html", "<link rel=icon href=a.png>", "refer to it as static/NAME"),
        ("head.html", "<meta content=static/b.png>", "refer to it as static/NAME"),
        ("head.html", "Tea", "cannot have text"),
        ("head.html", "<base href=/a>", "use <link> or <meta>."),
        ("head.html", "<meta http-equiv=refresh>", "http-equiv is not allowed"),
        ("head.html", "<link rel=stylesheet href=/a>", "Move them to theme.css"),
        ("theme.css", "a {\nb {}", "line 1: This { is never closed"),
        ("theme.css", "a {}\n}", "line 2: This } is unmatched"),
        ("theme.css", "/* a {}", "This /* is unmatched"),
        ("theme.css", "@import 'https://fonts.example/a';", "font into static/"),
        ("theme.css", "a { src: url(https://a.example/a.woff2) }", "Put the file in"),
        ("theme.css", "a { mask: url('data:image/png,a') }", "Put the file in"),
        ("theme.css", "a {\nmask: url(/static/a.png) }", "line 2: '/static/a.png'"),
    ],
)
def test_broken_theme(tmp_path: Path, name: str, body: str | bytes, cause: str) -> None:
    with pytest.raises(StartError) as raised:
        load(tmp_path, {"theme.css": "", name: body})

    assert str(raised.value).startswith(f"[console] theme: {tmp_path / name}: ")
    assert cause in str(raised.value)


@pytest.mark.parametrize("rel", ["icon", "Shortcut Icon", "apple-touch-icon"])
def test_own_icon_is_recognised(tmp_path: Path, rel: str) -> None:
    theme = load(tmp_path, {"head.html": f"<link rel='{rel}' href=static/a.png>"})
    assert theme.has_icon == (rel != "apple-touch-icon")


def test_wrong_folder(tmp_path: Path) -> None:
    with pytest.raises(StartError, match=r"absent cannot be read \(No such file"):
        load_theme(tmp_path / "absent")
    with pytest.raises(StartError, match="no theme here"):
        load(tmp_path, {"unzipped/theme.css": ""})


def test_size_limit_applies_to_the_sum(tmp_path: Path) -> None:
    load(tmp_path, {"theme.css": "", "static/b.png": ""})
    os.truncate(tmp_path / "static/b.png", THEME_BYTES_MAX)
    with pytest.raises(StartError, match="exceeds 32 MiB"):
        load_theme(tmp_path)


def test_links_must_stay_in_the_folder(tmp_path: Path) -> None:
    theme = load(tmp_path / "winter", {"theme.css": ""})
    (current := tmp_path / "current").symlink_to("winter")
    assert load_theme(current) == theme

    (tmp_path / "private").touch()
    (current / "static/b.png").symlink_to(tmp_path / "private")
    with pytest.raises(StartError, match="links out of the theme"):
        load_theme(current)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_files_saved_on_windows(tmp_path: Path, encoding: str) -> None:
    files = {"theme.css": "a {\ncontent: '€' }", "head.html": "<meta content=é>\n"}
    saved = {
        name: ("\ufeff" + text.replace("\n", "\r\n")).encode(encoding)
        for name, text in files.items()
    }
    assert load(tmp_path, saved) == load(tmp_path, files)


def test_unrelated_files_are_ignored(tmp_path: Path) -> None:
    theme = load(tmp_path, {"theme.css": ""})
    names = ".DS_Store ._theme.css theme.css~ README.md old/theme.css static/._a.png"
    names += " static/Thumbs.db static/desktop.ini static/font/OFL.txt static/LICENSE"
    assert load(tmp_path, dict.fromkeys(names.split(), b"\xff\0")) == theme


def test_fonts_and_pictures_have_media_types(tmp_path: Path) -> None:
    suffixes = ".avif .gif .ico .jpeg .JPG .otf .png .svg .ttf .webp .woff .woff2"
    files = {f"static/a{each}": b"" for each in suffixes.split()} | {"theme.css": b""}
    assert load(tmp_path, files).files == files
    assert {*suffixes.lower().split()} <= TYPES.keys()


def test_edited_file_gets_a_new_address(tmp_path: Path) -> None:
    edits = [{"theme.css": ""}, {"theme.css": "a {}"}, {"static/a.png": ""}]
    assert len({load(tmp_path, edit).version for edit in edits}) == 3


def test_valid_styles_are_unchanged(tmp_path: Path) -> None:
    styles = r"""/* Don't @import url(old.png) { */
        .a\{ { content: "\"}" '/*'; mask: URL( "./static/b (1).png" ), url(#a) }
        b { src: url(a.eot?#iefix), url(static/a.png?v=2), url(https://a.example/a) }
    """
    theme = load(tmp_path, {"theme.css": styles, "static/b (1).png": ""})
    assert theme.files["theme.css"].decode() == styles


@pytest.mark.parametrize(
    ("source", "html"),
    [
        ("<P>1 < 2 &lt;b><br/></P>B&B", "<p>1 &lt; 2 &lt;b&gt;<br></p>B&amp;B"),
        ("<!-- <script> --><div/>", "<div></div>"),
        ("<a href='/?a&region=\"'></a>", '<a href="/?a&amp;region=&quot;"></a>'),
        ("<a href=tel:1></a><a href=#a></a>", '<a href="tel:1"></a><a href="#a"></a>'),
        ("<a href=' static/a.png'></a>", '<a href="/v/static/a.png"></a>'),
        ("<img alt src=./static/a.png>", '<img alt="" src="/v/static/a.png">'),
        (
            "<img srcset='static/a.png, static/a.png 2x'>",
            '<img srcset="/v/static/a.png, /v/static/a.png 2x">',
        ),
    ],
)
def test_slot_is_rebuilt(source: str, html: str) -> None:
    assert SlotParser("footer", {"static/a.png"}, "/v/").rewrite(source) == html


PIECES = "<p> </p> <img <![ <!-- --> <? <script> &lt; script src= srcset= url( //[ /*"


@given(st.lists(st.sampled_from([*PIECES.split(), *"<>&\"' \n\\/,{})"])).map("".join))
def test_any_text_is_accepted_or_refused_with_its_line(text: str) -> None:
    for check in (SlotParser("footer", (), "").rewrite, lambda s: check_styles(s, ())):
        try:
            result = check(text) or ""
        except ValueError as error:
            result = str(error)
            assert result.startswith("line ")
        else:
            assert "<script" not in result
            assert result.count("<") == result.count(">")
