"""Reads the options of a variant, such as ``Size: M | Colour: Blue``."""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.rows.text import one_line, quoted

_OPTION: Final = re.compile(r"((?:\\.|[^\\|:])+):((?:\\.|[^\\|])+)(?:\||\Z)")
_TRIMMED: Final = re.compile(r"(?:\s*(?:\\.|[^\\\s]))*")
_ESCAPED: Final = re.compile(r"\\(.)")
_SPECIAL: Final = re.compile(r"[\\|:]|\A\s|\s\Z")

_PLACEHOLDERS: Final = frozenset(
    ("default title", "default", "regular", "default variant", "default option value")
)
"""The options that platforms give to products without variants."""

_LABEL_ROLES: Final = ("option", "option 1", "option 2", "option 3")
_SWATCH: Final = re.compile(
    r"\A(#[0-9a-f]{3,8}|rgba?\([^()]*\)):|(:#[0-9a-f]{6}.*|\[(#|http)[^\[\]]*\])\Z",
    re.IGNORECASE,
)
"""The colour code or the picture that some platforms add to an option's value."""

_OPTION_LIST_CHARACTERS_MAX: Final = 1_000
_TITLE_PREFIX: Final = re.compile(r"\Aproduct_variation_option_", re.IGNORECASE)


class Option(NamedTuple):
    """One option of a variant. Its name is empty if the file does not give one."""

    name: str
    value: str


def platform_options(row: ProductRow, header: Header) -> list[Option]:
    """Return a row's options, in whichever notation its platform uses."""
    lists, pattern = row.lists, header.platform.option_pattern
    names = lists.get("option name") or row.text("option names").split("|")
    values = lists.get("option value") or row.text("option values").split("|")
    pairs = [*zip([*names, *[""] * len(values)], values, strict=False)]
    if "titled option" in lists:
        titles = (header.titles[at] for at in header.positions["titled option"])
        names = [_TITLE_PREFIX.sub("", title).capitalize() for title in titles]
        pairs += zip(names, lists["titled option"], strict=True)
    for text in lists.get("option list", ()):
        found = re.finditer(pattern, text[:_OPTION_LIST_CHARACTERS_MAX])
        pairs += ((each["name"], each["value"]) for each in found)
    options = (
        Option(plain_line(name), option_value(text)) for name, text in pairs if text
    )
    return [option for option in options if option.value]


def chosen_options(row: ProductRow, header: Header) -> list[Option]:
    """Return the options in a row's several ``option`` columns, named by their titles.

    The list is empty if an option would have no name, because its column has no title
    or it comes from one of several price columns.
    """
    columns = header.positions.get("option", ())
    if header.variants or not header.untitled.isdisjoint(columns):
        return []
    cells = row.titled("option", header)
    return [Option(one_line(title), one_line(cell)) for title, cell in cells]


def has_open_option(row: ProductRow) -> bool:
    """Return whether a row names an option, but gives it no value."""
    names, values = row.lists.get("option name", ()), row.lists.get("option value", ())
    return any(name and not value for name, value in zip(names, values, strict=False))


def option_values(row: ProductRow, header: Header) -> list[str]:
    """Return all texts in a row that tell it from the other variants of its product."""
    labels = [one_line(text) for text in map(row.text, _LABEL_ROLES) if text]
    if header.variants:
        # These labels are the titles of price columns, so "Regular" is a real size and
        # not a placeholder.
        return labels
    if header.is_platform_export:
        labels += (option.value for option in platform_options(row, header))
        labels = labels or [plain_line(row.text("variant title"))]
    return [each for each in labels if each and each.casefold() not in _PLACEHOLDERS]


@lru_cache(maxsize=256)
def option_value(text: str) -> str:
    return _SWATCH.sub("", plain_line(text)).replace("\\,", ",").strip()


def format_options(options: Mapping[str, str]) -> str:
    """Join options, with a backslash before each character that could be misread."""
    return " | ".join(
        f"{_escape(name)}: {_escape(value)}" for name, value in options.items()
    )


def parse_options(text: str) -> dict[str, str]:
    """Parse a text such as ``Size: M | Colour: Blue``. See :func:`format_options`.

    :raises ValueError: if the text is malformed. The message is for the user.
    """
    options: dict[str, str] = {}
    position = 0
    while position < len(text):
        match = _OPTION.match(text, position)
        if match is None or _unescape(match[1]) in options:
            raise ValueError(
                f"expected options such as Size: M | Colour: Blue, not {quoted(text)}"
            )
        options[_unescape(match[1])] = _unescape(match[2])
        position = match.end()
    return options


def _escape(text: str) -> str:
    return _SPECIAL.sub(lambda match: f"\\{match[0]}", text)


def _unescape(text: str) -> str:
    trimmed = _TRIMMED.match(text.lstrip())
    assert trimmed is not None, "the pattern matches an empty text"
    return _ESCAPED.sub(lambda match: match[1], trimmed[0])
