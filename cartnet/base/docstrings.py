"""Reads docstrings as Markdown, for the OpenAPI document and the manual's reference."""

from __future__ import annotations

import inspect
import re
from typing import Final

_IVAR: Final = re.compile(r"^:ivar (\w+):(.*(?:\n +.+)*)", re.MULTILINE)
_ROLE: Final = re.compile(r":\w+:`(?:~[\w.]+\.)?([^`]+)`")


def describe_class(cls: type) -> str:
    """Return the first paragraph of a class's own docstring, or an empty string."""
    return to_markdown((cls.__doc__ or "").partition("\n\n")[0])


def describe_fields(cls: type) -> dict[str, str]:
    """Return the ``:ivar`` texts of a class and its bases, by attribute name.

    A subclass's text replaces that of its base. A field without a text has no entry.
    """
    return {
        name: to_markdown(text)
        for each in reversed(cls.__mro__)
        for name, text in _IVAR.findall(inspect.cleandoc(each.__doc__ or ""))
    }


def to_markdown(text: str) -> str:
    """Convert a paragraph of reStructuredText to one line of Markdown."""
    return " ".join(_ROLE.sub(r"`\1`", text).replace("``", "`").split())
