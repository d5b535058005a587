"""API calls and their arguments for replacing picture URLs with uploaded copies."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta

from cartnet.base.limits import PICTURE_CHARACTERS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import ItemId, SingleLine
from cartnet.shop.picture_copies import rules
from cartnet.shop.picture_copies.commands import UsePictureCopy
from cartnet.shop.picture_copies.results import PictureCopies
from cartnet.shop.pictures.links import LINK, LINKS_PER_CALL_MAX
from cartnet.shop.pictures.names import NAME

ITEMS_PER_COPY_MAX: Final = 200
"""The most items in which one call replaces a linked picture with its copy."""

PictureUrl = Annotated[
    str,
    Meta(
        pattern=rf"\A{LINK.pattern}\Z",
        max_length=PICTURE_CHARACTERS_MAX,
        description="an http:// or https:// URL",
    ),
]
UploadedName = Annotated[
    str,
    Meta(pattern=rf"\A{NAME.pattern}\Z", description="the name of an uploaded picture"),
]


class FindPictureCopiesArgs(Arguments, frozen=True):
    urls: Annotated[tuple[PictureUrl, ...], list_of(LINKS_PER_CALL_MAX, "URLs")]


class UsePictureCopyArgs(Arguments, frozen=True):
    url: PictureUrl
    picture: Logged[UploadedName]
    items: Annotated[tuple[ItemId, ...], list_of(ITEMS_PER_COPY_MAX, "item ids")]
    by: Trusted[SingleLine] | None = None


FIND_PICTURE_COPIES: Final = Call(
    "find_picture_copies",
    FindPictureCopiesArgs,
    "staff",
    "Find the uploaded pictures that are copies of the pictures at `urls`",
    PictureCopies,
    http="POST /picture-copies/find",
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, args: rules.find(tables, args.urls),
)

USE_PICTURE_COPY: Final = Call(
    "use_picture_copy",
    UsePictureCopyArgs,
    "staff",
    "Record that an uploaded `picture` is a copy of `url`. Each of the `items` that"
    " still links to `url` gets the uploaded picture instead",
    http="POST /picture-copies",
    right="catalogue",
    group="inventory",
    command=UsePictureCopy,
)

CALLS: Final = (FIND_PICTURE_COPIES, USE_PICTURE_COPY)
