"""Parses the XML parts of a zipped workbook."""

import io
import re
import struct
import zipfile
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Final
from xml.etree.ElementTree import Element, TreeBuilder
from xml.parsers import expat

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.xml_records import create_parser

DAMAGED: Final = "the workbook is damaged: save it again"

_DAMAGE_ERRORS: Final = (
    *(zipfile.BadZipFile, zlib.error, EOFError, OSError, RuntimeError, struct.error),
    *(expat.ExpatError, LookupError, OverflowError, ValueError),
)

# XML forbids control characters, but libraries write them and Calamine reads them.
_CONTROLS_TO_SPACES: Final = bytes.maketrans(bytes(range(32)), b" " * 32)
_ESCAPED_CONTROL: Final = re.compile(rb"&#0*(?:[12]?\d|3[01]|x0*1?[\da-fA-F]);")


class WorkbookParts:
    """The files in a workbook's ZIP archive.

    All methods raise :class:`UnreadableFile` if a part is missing or malformed, since
    it may have hidden some rows.

    :ivar paths: the parts by their paths, in lower case.
    """

    def __init__(self, data: bytes) -> None:
        with _reported_damage():
            self._archive = zipfile.ZipFile(io.BytesIO(data))
        parts = self._archive.infolist()
        self.paths = {each.filename.lower().replace("\\", "/"): each for each in parts}
        self.unzipped_size = sum(each.file_size for each in parts)

    def parse(
        self,
        path: str,
        start: Callable[[str, dict[str, str]], object],
        add_text: Callable[[str], object] | None = None,
        end: Callable[[str], object] | None = None,
    ) -> None:
        """Pass a part's start tags, texts and end tags to the given functions."""
        parser = create_parser("workbook")
        parser.StartElementHandler = start
        parser.CharacterDataHandler = add_text
        parser.EndElementHandler = end
        with _reported_damage():
            xml = self._archive.read(self.paths[path]).translate(_CONTROLS_TO_SPACES)
            xml = _ESCAPED_CONTROL.sub(b" ", xml.lstrip())
            parser.Parse(xml, True)

    def read_tree(self, path: str) -> Element:
        """Return a small part as a tree, whose names have no prefixes."""
        builder = TreeBuilder()
        self.parse(
            path,
            lambda tag, values: builder.start(local_name(tag), local_names(values)),
            builder.data,
            lambda tag: builder.end(local_name(tag)),
        )
        return builder.close()


@lru_cache(maxsize=256)
def local_name(name: str) -> str:
    """Return an XML name without its prefix. Like Calamine, ignore its namespace."""
    return name.rpartition(":")[2]


def local_names(attributes: dict[str, str]) -> dict[str, str]:
    """Return an element's attributes by their names without prefixes."""
    return {local_name(name): value for name, value in attributes.items()}


@contextmanager
def _reported_damage() -> Iterator[None]:
    try:
        yield
    except _DAMAGE_ERRORS:
        raise UnreadableFile(DAMAGED) from None
