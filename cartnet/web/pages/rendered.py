"""Keeps rendered pages for as long as the data that they show stays the same."""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from cartnet.shop.settings.model import Settings
    from cartnet.web.pages.static_files import StaticFile

RENDERED_PAGES_BYTES_MAX: Final = 16 * 1024 * 1024
"""The total size of the rendered pages that a web server keeps. The least recently
served are evicted first.
"""


class PageInputs(NamedTuple):
    """Everything that a page depends on, apart from its address.

    :ivar responses: the responses to the page's calls, in order.
    """

    shop: Settings
    responses: tuple[bytes, ...]


class _Entry(NamedTuple):
    inputs: PageInputs
    file: StaticFile
    size: int


class RenderedPages:
    """The latest rendering of each address.

    Every request still reads the catalogue. Only rendering and compression are saved,
    so a cached page is never out of date.
    """

    def __init__(self) -> None:
        self._entries: OrderedDict[bytes, _Entry] = OrderedDict()
        self._bytes = 0

    def get(self, address: bytes, inputs: PageInputs) -> StaticFile | None:
        entry = self._entries.get(address)
        if entry is None or entry.inputs != inputs:
            return None
        self._entries.move_to_end(address)
        return entry.file

    def put(self, address: bytes, inputs: PageInputs, file: StaticFile) -> None:
        if replaced := self._entries.pop(address, None):
            self._bytes -= replaced.size
        size = sum(
            map(len, (address, file.body, file.zipped or b"", *inputs.responses))
        )
        self._entries[address] = _Entry(inputs, file, size)
        self._bytes += size
        while self._bytes > RENDERED_PAGES_BYTES_MAX:
            self._bytes -= self._entries.popitem(last=False)[1].size
