"""Reads the passages that docstrings contribute to the reference.

A passage is the part of a docstring after the line ``For the manual:``. It may have
paragraphs, bullet lists, literal blocks, rubrics, and field lists such as
``:column Net, Tax: text``, which become tables.
"""

import ast
import inspect
import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from types import ModuleType
from typing import Final

from cartnet.base.docstrings import to_markdown
from tests.reference import format_table

_MARKER: Final = "\nFor the manual:\n\n"
_ENTRY: Final = re.compile(r"^:(\w+) ([^:]+):(.*(?:\n +.+)*)", re.MULTILINE)
_RUBRIC: Final = ".. rubric:: "


@dataclass(frozen=True)
class Passage:
    """A passage in reStructuredText. It is empty if its docstring has none."""

    text: str

    def entries(self, tag: str) -> dict[str, str]:
        """Return the texts of the fields with a tag, such as ``column``, by name."""
        return {
            name: to_markdown(text)
            for found, name, text in _ENTRY.findall(self.text)
            if found == tag
        }

    def names(self, tag: str) -> set[str]:
        """Return the names that the fields explain. One field may explain several."""
        return {name for names in self.entries(tag) for name in names.split(", ")}

    def to_markdown(self) -> str:
        return "\n\n".join(map(_format_block, self.text.split("\n\n")))


def read_passage(owner: ModuleType | type, constant: str | None = None) -> Passage:
    """Return the passage of a module or class, or of one of a module's constants."""
    docstring = owner.__doc__ or ""
    if constant:
        docstring = dict(read_constants(inspect.getsource(owner)))[constant]
    return Passage(inspect.cleandoc(docstring).partition(_MARKER)[2])


def read_constants(source: str) -> Iterator[tuple[str, str]]:
    """Yield the name and docstring of each documented constant in a module's source.

    Consecutive constants, such as a minimum and a maximum, share one docstring.
    """
    names: list[str] = []
    for node in ast.parse(source).body:
        match node:
            case ast.AnnAssign(target=ast.Name(id=name)):
                names.append(name)
                continue
            case ast.Expr(value=ast.Constant(value=str(docstring))):
                yield from ((name, docstring) for name in names)
        names = []


def format_page(title: str, *blocks: str) -> str:
    """Join a page's blocks, and leave out the empty ones."""
    return "\n\n".join(filter(None, [f"# {title}", *blocks])) + "\n"


def format_names(*names: str) -> str:
    return ", ".join(f"`{name}`" for name in names)


def to_sentence(text: str) -> str:
    """Give a text a capital letter and a full stop, unless it is empty."""
    return text and f"{text[0].upper()}{text[1:].removesuffix('.')}."


def _format_block(block: str) -> str:
    if block.startswith(" "):
        return f"```\n{textwrap.dedent(block)}\n```"
    if block.startswith(_RUBRIC):
        return f"### {block.removeprefix(_RUBRIC)}"
    if entries := _ENTRY.findall(block):
        rows = [
            (format_names(*names.split(", ")), to_markdown(text))
            for _, names, text in entries
        ]
        return format_table((entries[0][0], "description"), rows)
    items = re.split(r"\n(?=- )", re.sub("::$", ":", block))
    return "\n".join(map(to_markdown, items))
