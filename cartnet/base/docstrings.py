"""Reads docstrings as Markdown, for the OpenAPI document and the manual's reference."""

import inspect
import re
from typing import Final

import msgspec

_IVAR: Final = re.compile(r"^:ivar (\w+):(.*(?:\n +.+)*)", re.MULTILINE)
_ROLE: Final = re.compile(r":\w+:`(?:~[\w.]+\.)?([^`]+)`")


def describe_class(cls: type) -> str:
    """Return the first paragraph of a class's own docstring, or an empty string."""
    return to_markdown((cls.__doc__ or "").partition("\n\n")[0])


def describe_fields(cls: type) -> dict[str, str]:
    """Return the ``:ivar`` texts of a class and its bases, by attribute name.

    A struct that repeats fields of other classes without inheriting them gets their
    texts by listing those classes in its attribute ``described_by``. A class's own text
    replaces any other. A field without a text has no entry.
    """
    texts: dict[str, str] = {}
    for each in reversed(cls.__mro__):
        for source in vars(each).get("described_by", ()):
            offered = describe_fields(source).items()
            texts |= {name: text for name, text in offered if hasattr(each, name)}
        for name, text in _IVAR.findall(inspect.cleandoc(each.__doc__ or "")):
            texts[name] = to_markdown(text)
    return texts


def describe_json_fields(struct: type[msgspec.Struct]) -> dict[str, str]:
    """Return a struct's field texts for API clients, by the fields' names in JSON."""
    texts = describe_fields(struct)
    names = zip(struct.__struct_fields__, struct.__struct_encode_fields__, strict=True)
    return {
        json_name: re.sub(r"\bNone\b(?! of)", "`null`", text[0].upper() + text[1:])
        for name, json_name in names
        if (text := texts.get(name))
    }


def to_markdown(text: str) -> str:
    """Convert a paragraph of reStructuredText to one line of Markdown."""
    return " ".join(_ROLE.sub(r"`\1`", text).replace("``", "`").split())
