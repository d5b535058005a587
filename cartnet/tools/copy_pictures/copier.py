"""Finds the pictures that items link to, and copies a few of them at a time.

The shop records each copied picture in the same write that updates the items that link
to it. So ``cartnet copy-pictures`` keeps no state of its own, and can be interrupted at
any moment.
"""

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

import msgspec

from cartnet.base.timeouts import gather
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.catalogue.calls import (
    FIND_PICTURE_COPIES,
    ITEMS_PER_COPY_MAX,
    LIST_ITEMS,
    USE_PICTURE_COPY,
)
from cartnet.shop.pictures.links import in_batches, links_of
from cartnet.tools.copy_pictures.downloader import DOWNLOADS_AT_ONCE
from cartnet.tools.copy_pictures.http_get import NotCopied


class Shop(Protocol):
    """The shop that receives the pictures."""

    async def call(self, name: str, args: Mapping[str, Any]) -> msgspec.Raw: ...

    async def upload(self, data: bytes) -> str: ...


@dataclass
class Counts:
    """The progress of a run.

    :ivar items: the number of items that have been read.
    :ivar links: the number of distinct picture URLs, or None until all items are read.
    """

    items: int = 0
    links: int | None = None
    copied: int = 0
    failed: int = 0


class Copier:
    """One run of ``cartnet copy-pictures``.

    :param download: returns the picture at a URL, or raises ``NotCopied``.
    :param on_failure: called with a URL that could not be copied, the ids of the items
        that link to it, and the cause.
    """

    def __init__(
        self,
        shop: Shop,
        download: Callable[[str], Awaitable[bytes]],
        on_failure: Callable[[str, Sequence[str], str], object],
    ) -> None:
        self.counts = Counts()
        self._shop = shop
        self._download = download
        self._on_failure = on_failure
        self._items_by_url: dict[str, list[str]] = {}
        self._earlier_copies: dict[str, str] = {}
        self._error: Exception | None = None

    async def run(self) -> None:
        """Copy all linked pictures. Stop at the first error that the shop raises."""
        await self._read_items()
        for urls in in_batches(self._items_by_url):
            found = await send(self._shop.call, FIND_PICTURE_COPIES(urls=tuple(urls)))
            self._earlier_copies |= found.copies
        self.counts.links = len(self._items_by_url)
        queue = iter(self._items_by_url)
        await gather(self._work(queue) for _ in range(DOWNLOADS_AT_ONCE))
        if self._error is not None:
            raise self._error

    async def _read_items(self) -> None:
        call = LIST_ITEMS()
        while True:
            page = await send(self._shop.call, call)
            for item in page.items:
                for url in links_of(item):
                    self._items_by_url.setdefault(url, []).append(item.id)
            self.counts.items += len(page.items)
            if page.next is None:
                return
            call = LIST_ITEMS(after=page.next)

    async def _work(self, queue: Iterator[str]) -> None:
        """Copy pictures until none is left, or any worker has met an error."""
        while self._error is None and (url := next(queue, None)):
            try:
                await self._copy(url)
            except NotCopied as failure:
                self.counts.failed += 1
                self._on_failure(url, self._items_by_url[url], str(failure))
            except Exception as error:
                self._error = self._error or error
            else:
                self.counts.copied += 1

    async def _copy(self, url: str) -> None:
        picture = self._earlier_copies.get(url)
        if picture is None:
            picture = await self._shop.upload(await self._download(url))
        items = self._items_by_url[url]
        for start in range(0, len(items), ITEMS_PER_COPY_MAX):
            some = items[start : start + ITEMS_PER_COPY_MAX]
            call = USE_PICTURE_COPY(url=url, picture=picture, items=tuple(some))
            await send_raw(self._shop.call, call)
