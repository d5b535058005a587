"""Parses untrusted XML as a stream of records, with limited memory and no entities."""

import re
from collections.abc import Iterable, Iterator
from typing import Final, NoReturn, Protocol
from xml.parsers import expat

from cartnet.importer.rows.errors import UnreadableFile

_FORBIDDEN: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")
"""The characters that XML does not allow, but that find their way into descriptions."""

_DEPTH_MAX: Final = 100


class Collector[T](Protocol):
    """Receives a parser's events, and appends each complete record to ``records``."""

    records: list[T]

    def start(self, name: str, attributes: dict[str, str], /) -> None: ...

    def add_text(self, text: str) -> None: ...

    def end(self, name: str) -> None: ...


def create_parser(document: str) -> expat.XMLParserType:
    """Return a parser that rejects entities. Its message uses the noun ``document``."""

    def reject_entity(*_: object) -> NoReturn:
        raise UnreadableFile(f"a {document} must not declare entities: export it again")

    parser = expat.ParserCreate()
    parser.buffer_text = True
    parser.specified_attributes = True  # A DTD's defaults can multiply, like entities.
    parser.EntityDeclHandler = reject_entity
    return parser


def parse_records[T](
    chunks: Iterable[str], collector: Collector[T], characters_max: int, document: str
) -> Iterator[T]:
    """Yield a document's records. Messages call it by the noun ``document``.

    :raises UnreadableFile: if the XML is malformed or declares entities, or if a record
        has more than about ``characters_max`` characters.
    """
    parser = create_parser(document)
    parser.StartElementHandler = collector.start
    parser.EndElementHandler = collector.end
    parser.CharacterDataHandler = collector.add_text
    pending = 0
    try:
        for number, chunk in enumerate(chunks):
            parser.Parse(_FORBIDDEN.sub(" ", chunk if number else chunk.lstrip()))
            # Count the characters read since the last complete record. A limit on them
            # keeps the parser's buffer small.
            pending = 0 if collector.records else pending + len(chunk)
            if pending > characters_max:
                raise UnreadableFile(
                    f"line {parser.CurrentLineNumber}: expected at most"
                    f" {characters_max} characters for one product or post"
                )
            yield from collector.records
            collector.records.clear()
        parser.Parse("", True)
    except expat.ExpatError as error:
        raise UnreadableFile(
            f"line {error.lineno}, column {error.offset + 1}: the {document} is not"
            f" valid XML ({expat.ErrorString(error.code)}); it may be cut off, or have"
            " & in place of &amp;"
        ) from None
    yield from collector.records


def check_depth(depth: int) -> None:
    if depth > _DEPTH_MAX:
        raise UnreadableFile(f"expected at most {_DEPTH_MAX} nested elements")
