"""The shop's own copies of item pictures that were hosted on other sites.

``cartnet copy-pictures`` records which uploaded picture it has made from each URL. The
command can therefore continue after an interruption. A later catalogue import that
lists the same URLs also keeps using the copies.
"""

from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.pictures.links import links_of, with_copies


@stored("picture_copies", "url")
class PictureCopyRow(msgspec.Struct, frozen=True, gc=False):
    """Maps the URL of an external picture to the name of the shop's own copy."""

    url: str
    picture: str


class UsePictureCopy(KeyedCommand, frozen=True, tag="use_picture_copy"):
    """Record the copy of a linked picture, and make the given items use it.

    The command can safely be repeated, so it stores no idempotency key.
    """

    call = "use_picture_copy"
    locks = (Lock.SETTINGS, Lock.CATALOGUE)

    url: str
    picture: str
    items: tuple[str, ...]
    by: str | None = None


class PictureCopies(msgspec.Struct, frozen=True):
    """Maps each requested picture URL to the shop's copy, if the shop has one."""

    copies: dict[str, str]


def find(tables: Tables, urls: Sequence[str]) -> PictureCopies:
    tables.load(PictureCopyRow, urls)
    rows = (tables.get(PictureCopyRow, url) for url in urls)
    return PictureCopies({row.url: row.picture for row in rows if row is not None})


def _use(tables: Tables, index: int, now: int, command: UsePictureCopy) -> None:
    """Record the uploaded copy of a linked picture, and make the given items use it.

    Only items that still link to the picture are changed. Their other pictures stay as
    they are now, so that no concurrent change is overwritten.
    """
    tables.put(PictureCopyRow(command.url, command.picture))
    copies = {command.url: command.picture}
    for row in view.get_many(tables, command.items):
        item = catalogue.to_response(row, None)
        if command.url in links_of(item):
            picture, pictures = with_copies(item, copies)
            change = StagedItem(item.id, picture=picture, pictures=pictures)
            # Skip the check of the catalogue's size. This change adds no item, and
            # every format version that has this command also allows a large catalogue.
            catalogue.put(tables, index, change, skip_size_check=True)


INVENTORY: Final = Part((PictureCopyRow,), (_use,))
