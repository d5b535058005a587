"""API responses for copied pictures."""

from __future__ import annotations

import msgspec


class PictureCopies(msgspec.Struct, frozen=True):
    """Maps each requested picture URL to the shop's copy, if the shop has one."""

    copies: dict[str, str]
