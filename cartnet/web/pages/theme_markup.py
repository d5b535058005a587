"""Checks a theme's CSS and HTML. Each mistake is a ValueError that names its line."""

import re
from collections.abc import Container
from html import escape
from html.parser import HTMLParser
from typing import Final, override
from urllib.parse import unquote, urlsplit

_HEAD_TAGS: Final = ("link", "meta")
_VOID_TAGS: Final = ("br", "hr", "img", "source", "wbr", *_HEAD_TAGS)
_BODY_TAGS: Final = """
    a abbr address aside b bdi blockquote br caption cite code dd del details div dl dt
    em figcaption figure h2 h3 h4 h5 h6 hr i img li mark nav ol p picture pre q s
    section small source span strong sub summary sup table tbody td tfoot th thead time
    tr u ul wbr
""".split()  # noqa: SIM905 (a list would take a line for each tag)
_TAG_ADVICE: Final = {
    "h1": "Use <h2>.",
    "style": "Move the styles to theme.css.",
    "svg": 'Save it as a file, and use <img src="static/NAME.svg">.',
}
_OWN_METADATA: Final = re.compile(
    r"(?i)canonical|color-scheme|description|viewport|og:(description|title|type|url)"
)
_ATTRIBUTE: Final = re.compile(r"(?!on|data-|http-equiv)[a-z-]+")
_CSS_TOKEN: Final = re.compile(
    r"""/\*(?s:.*?)\*/ | \\. | "(\\.|[^"\\\n])*" | '(\\.|[^'\\\n])*'
    | url\(\s*(?P<url>"[^"\n]*"|'[^'\n]*'|[^()]*) | @import | /\* | [{}]""",
    re.VERBOSE | re.IGNORECASE,
)


def check_styles(styles: str, files: Container[str]) -> None:
    """Check that the braces match, and that browsers can load every file."""

    def error_at(token: re.Match[str], problem: object) -> ValueError:
        line = styles.count("\n", 0, token.start()) + 1
        return ValueError(f"line {line}: {problem}")

    blocks = []
    for token in _CSS_TOKEN.finditer(styles):
        if token[0] == "{":
            blocks.append(token)
        elif token[0] == "}" and blocks:
            blocks.pop()
        elif token[0] in ("}", "/*"):
            raise error_at(token, f"This {token[0]} is unmatched. Remove it.")
        elif token[0].lower() == "@import":
            raise error_at(
                token,
                "@import is not allowed. Copy the styles here. For a web font, download"
                " the font into static/, and name it in a @font-face rule.",
            )
        elif token["url"]:
            try:
                _resolve(token["url"].strip().strip("\"'"), files)
            except ValueError as error:
                raise error_at(token, error) from None
    if blocks:
        raise error_at(blocks[-1], "This { is never closed. Add a }.")


def _resolve(url: str, files: Container[str], base: str = "") -> str:
    """Return the address of a font or picture, if pages are able to load it."""
    parts = urlsplit(url)
    if unquote(parts.path).removeprefix("./") in files and not parts.scheme:
        return base + url.removeprefix("./")
    if url.startswith("/static/"):
        raise ValueError(f"{url[:80]!r} has a leading slash. Remove the slash.")
    is_font = parts.path.endswith((".otf", ".ttf", ".woff", ".woff2"))
    if url.startswith(("https://", "/pictures/", "#")) and not is_font:
        return url
    if parts.path.endswith(".eot"):  # Font kits list one for Internet Explorer.
        return url
    raise ValueError(
        f"{url[:80]!r} is not one of the theme's fonts or pictures. Put the file in"
        " static/, and refer to it as static/NAME, with the same capitals."
    )


class SlotParser(HTMLParser):
    """Rebuilds a slot's HTML from allowed tags and escaped text.

    Browsers therefore get only what was checked, however they would parse the source.

    :param base: the URL at which the theme's ``files`` are served.
    """

    def __init__(self, slot: str, files: Container[str], base: str) -> None:
        super().__init__()
        self._tags = _HEAD_TAGS if slot == "head" else _BODY_TAGS
        self._files = files
        self._base = base
        self._open: list[tuple[str, int]] = []
        self._output: list[str] = []

    def rewrite(self, source: str) -> str:
        try:
            # Unlike browsers, some Pythons find the entity &reg in "?a=1&region=2".
            self.feed(re.sub(r"&(?=\w+=)", "&amp;", source))
            if self.rawdata.startswith("<"):
                raise ValueError('This is unfinished. Add the missing ", > or -->.')
            self.close()
        except (AssertionError, ValueError) as error:  # The former is for "<![x".
            raise ValueError(f"line {self.getpos()[0]}: {error}") from None
        if self._open:
            tag, line = self._open[-1]
            raise ValueError(f"line {line}: <{tag}> is never closed. Add </{tag}>.")
        return "".join(self._output).strip()

    @override
    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag == "script":
            raise ValueError("A theme cannot have scripts. Remove the <script>.")
        if tag not in self._tags:
            usual = "<link> or <meta>" if self._tags is _HEAD_TAGS else "<div>"
            advice = _TAG_ADVICE.get(tag, f"Remove it, or use {usual}.")
            raise ValueError(f"<{tag}> is not allowed. {advice}")
        attributes = "".join(
            f' {name}="{escape(self._rewrite_value(tag, name, value or ""))}"'
            for name, value in attrs
        )
        self._output.append(f"<{tag}{attributes}>")
        if tag not in _VOID_TAGS:
            self._open.append((tag, self.getpos()[0]))

    @override
    def handle_endtag(self, tag: str) -> None:
        if tag in _VOID_TAGS:
            return
        if not self._open:
            raise ValueError(f"</{tag}> closes nothing. Remove it.")
        opened, line = self._open.pop()
        if opened != tag:
            raise ValueError(
                f"<{opened}> of line {line} is still open. Close it first."
            )
        self._output.append(f"</{tag}>")

    @override
    def handle_data(self, data: str) -> None:
        if self._tags is _HEAD_TAGS and data.strip(" \t\n"):
            raise ValueError("A page's head cannot have text. Move it to header.html.")
        self._output.append(escape(data, quote=False))

    def _rewrite_value(self, tag: str, name: str, value: str) -> str:
        words = value.lower().split()
        if name == "style" or (name == "rel" and "stylesheet" in words):
            raise ValueError("Styles are not allowed here. Move them to theme.css.")
        is_key = tag in _HEAD_TAGS and name in ("name", "property", "rel")
        if is_key and _OWN_METADATA.fullmatch(value):
            raise ValueError(f"cartnet writes each page's {value} tag. Remove yours.")
        # A picture's name would hide the property of ``document`` with that name.
        if not _ATTRIBUTE.fullmatch(name) or (tag, name) == ("img", "name"):
            raise ValueError(f"The attribute {name} is not allowed. Remove it.")
        if name in ("class", "id") and not all(w.startswith("theme-") for w in words):
            raise ValueError(
                f"The {name} {value!r} could clash with the shop's own. Start each"
                f' {name} with "theme-".'
            )
        if name == "href" and re.match(r"(?i)\W*javascript:", "".join(words)):
            raise ValueError("A theme cannot have scripts. Remove the link.")
        url = value.strip()
        is_static = name in ("href", "content") and re.match(r"(\.?/)?static/", url)
        # A relative address would lead somewhere else from every page.
        is_relative = name == "href" and not re.match(r"[/#?]|[\w+-]+:", url)
        if name == "src" or is_static or (is_relative and tag == "link"):
            return _resolve(url, self._files, self._base)
        if is_relative:
            raise ValueError(f"{url[:80]!r} is relative. Start it with / or https://.")
        if name == "srcset":
            return re.sub(
                r"([^\s,]\S*(?<!,))([^,]*)",  # An address, and its width or density.
                lambda found: _resolve(found[1], self._files, self._base) + found[2],
                value,
            )
        return value
