"""Pictures that an item links to on another server, and their uploaded copies."""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, Protocol

from cartnet.base.limits import IMPORT_PART_BYTES_MAX

LINK: Final = re.compile(r"https?://[!-~]+")

LINKS_PER_CALL_MAX: Final = 1_000
"""The most picture URLs for which one call looks up the uploaded copies."""


class HasPictures(Protocol):
    """An item, or a change to one."""

    @property
    def picture(self) -> str | None: ...

    @property
    def pictures(self) -> tuple[str, ...] | None: ...


def links_of(item: HasPictures) -> list[str]:
    """Return the addresses of an item's linked pictures, each one once."""
    pictures = dict.fromkeys((item.picture, *(item.pictures or ())))
    return [each for each in pictures if each and LINK.fullmatch(each)]


def with_copies(
    item: HasPictures, copies: Mapping[str, str]
) -> tuple[str | None, tuple[str, ...] | None]:
    """Return an item's ``picture`` and ``pictures``, with copies in place of links.

    If two URLs have the same uploaded copy, that copy is listed only once.
    """
    picture, pictures = item.picture, item.pictures
    return (
        picture and copies.get(picture, picture),
        pictures and tuple(dict.fromkeys(copies.get(each, each) for each in pictures)),
    )


def in_batches(urls: Iterable[str]) -> Iterator[list[str]]:
    """Split picture URLs into lists that each fit in one request."""
    batch: list[str] = []
    length = 0
    for url in urls:
        encoded = len(url) + url.count('"') + url.count("\\") + len('"",')
        if len(batch) == LINKS_PER_CALL_MAX or length + encoded > IMPORT_PART_BYTES_MAX:
            yield batch
            batch, length = [], 0
        batch.append(url)
        length += encoded
    if batch:
        yield batch
