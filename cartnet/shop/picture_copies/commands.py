"""The log command for copied pictures."""

from __future__ import annotations

from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class UsePictureCopy(KeyedCommand, frozen=True, tag="use_picture_copy"):
    """Record the copy of a linked picture, and make the given items use it.

    The command can safely be repeated, so it stores no idempotency key.
    """

    call = "use_picture_copy"
    locks = (Lock.SETTINGS, Lock.CATALOGUE, Lock.ALL_ITEMS)

    url: str
    picture: str
    items: tuple[str, ...]
    by: str | None = None
