"""The part of the inventory's state machine that records copies of linked pictures."""

from __future__ import annotations

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.picture_copies import rules
from cartnet.shop.picture_copies.commands import UsePictureCopy
from cartnet.shop.picture_copies.tables import PictureCopyRow


def _use(tables: Tables, index: int, now: int, command: UsePictureCopy) -> None:
    rules.use(tables, index, command)


INVENTORY: Final = Part((PictureCopyRow,), (_use,))
