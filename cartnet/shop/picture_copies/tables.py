"""The table of copied pictures."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored("picture_copies", "url")
class PictureCopyRow(msgspec.Struct, frozen=True, gc=False):
    """Maps the URL of an external picture to the name of the shop's own copy."""

    url: str
    picture: str
