"""Reads a product feed for Google or Meta, in RSS or Atom, as rows of cells."""

import re
from collections.abc import Iterator
from functools import partial
from typing import IO, Final

from cartnet.base.limits import IMPORT_COLUMNS_MAX, IMPORT_ROW_CHARACTERS_MAX
from cartnet.importer.rows.encodings import decode, display_name
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Sheet, TextFile
from cartnet.importer.rows.xml_records import check_depth, parse_records

_ROOT: Final = re.compile(r"<(\w+:)?(rss|feed|RDF|channel)[\s>]")

_PRODUCT_ELEMENTS: Final = ("item", "entry")
_LIST_ELEMENT: Final = "additional_image_link"


def read_feed(text: TextFile) -> Sheet:
    """Return a feed as a table with a row for each product.

    :raises UnreadableFile: if the file is another kind of XML, or a web page.
    """
    if not _ROOT.search(text.head) or "<html" in text.head[:1_000].lower():
        raise UnreadableFile(
            "the file is a web page or an XML document, not a table or a product"
            " feed: save it as CSV or as a workbook"
        )
    read = partial(_rows, text.file, text.encoding)
    encoding = display_name(text.encoding)
    return Sheet("XML", encoding, read, is_xml=True, encoding_doubt=text.encoding_doubt)


def _rows(file: IO[bytes], encoding: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the names of the products' elements as row 0, and then each product.

    :raises UnreadableFile: if the feed is malformed or has no products.
    """
    titles: dict[str, None] = {}
    for product in _products(file, encoding):
        titles |= dict.fromkeys(product)
        if len(titles) > IMPORT_COLUMNS_MAX:
            raise UnreadableFile(f"expected at most {IMPORT_COLUMNS_MAX} attributes")
    if not titles:
        raise UnreadableFile("the feed has no products")
    yield 0, list(titles)
    for number, product in enumerate(_products(file, encoding), 1):
        yield number, [product.get(title, "") for title in titles]


def _products(file: IO[bytes], encoding: str) -> Iterator[dict[str, str]]:
    chunks = decode(file, encoding)
    return parse_records(chunks, _ProductCollector(), IMPORT_ROW_CHARACTERS_MAX, "feed")


class _ProductCollector:
    """Collects the texts of the elements directly inside each product's element."""

    def __init__(self) -> None:
        self.records: list[dict[str, str]] = []
        self._product: dict[str, str] = {}
        self._depth = 0  # The product's own element has the depth 1.
        self._parts: list[str] = []

    def start(self, name: str, _: dict[str, str]) -> None:
        if self._depth or name.rpartition(":")[2] in _PRODUCT_ELEMENTS:
            self._depth += 1
        check_depth(self._depth)
        self._parts = [] if self._depth <= 2 else self._parts
        self._parts.append(" ")

    def add_text(self, text: str) -> None:
        if self._depth > 1:
            self._parts.append(text)

    def end(self, name: str) -> None:
        if self._depth == 1:
            self.records.append(self._product)
            self._product = {}
        elif self._depth == 2:
            prefix, _, title = name.rpartition(":")
            text, before = "".join(self._parts).strip(), self._product.get(title)
            if before and title == _LIST_ELEMENT:
                self._product[title] = f"{before} {text}"
            elif title == "published":
                pass  # In Atom this is a date, and does not say what is for sale.
            elif not before or (text and prefix and title == "id"):
                # Atom has an id element of its own, so prefer the product's id, which
                # has a prefix.
                self._product[title] = text
        self._depth = max(0, self._depth - 1)
