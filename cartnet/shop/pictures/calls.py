"""The internal calls that transfer pictures. Any inventory replica serves them."""

from typing import Annotated, Final

import msgspec
from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Hash, Index
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.pictures.names import NAME

NAMES_PER_CALL_MAX: Final = 1_000

PictureName = Annotated[
    str, Meta(pattern=rf"\A{NAME.pattern}\Z", description="the name of a picture")
]
Bucket = Annotated[
    str, Meta(pattern=r"\A[0-9a-f]{2}\Z", description="two hexadecimal digits")
]


class CheckPicture(Arguments, frozen=True):
    """Asks a replica to check its copy of a picture, and to replace it if damaged."""

    name: PictureName


class ReadPicture(CheckPicture, frozen=True):
    offset: Index


class WritePicture(ReadPicture, frozen=True):
    """One chunk of a picture that a replica is to store.

    After the last chunk, the replica checks the file and syncs it to disk.

    :ivar transfer: a random id that all chunks of this transfer share.
    """

    transfer: Hash
    data: Annotated[bytes, Meta(description="bytes in base64")]
    last: bool


class FindPictures(Arguments, frozen=True):
    names: Annotated[
        list[PictureName],
        Meta(max_length=NAMES_PER_CALL_MAX, description="a list of picture names"),
    ]


class ListPictures(Arguments, frozen=True):
    bucket: Bucket
    after: PictureName | None = None


class Chunk(msgspec.Struct):
    """Part of a picture. A chunk that is shorter than ``CHUNK_BYTES`` is the last."""

    data: bytes


class Names(msgspec.Struct):
    names: list[str]


class Digests(msgspec.Struct):
    """For each non-empty bucket (group of pictures), a hash of its pictures' names."""

    digests: dict[str, str]


WRITE_PICTURE: Final = Call("write_picture", WritePicture, "replica", group="inventory")

READ_PICTURE: Final = Call(
    "read_picture", ReadPicture, "replica", response=Chunk, group="inventory"
)

CHECK_PICTURE: Final = Call("check_picture", CheckPicture, "replica", group="inventory")

FIND_PICTURES: Final = Call(
    "find_pictures", FindPictures, "replica", response=Names, group="inventory"
)

LIST_PICTURES: Final = Call(
    "list_pictures", ListPictures, "replica", response=Names, group="inventory"
)

GET_PICTURE_DIGESTS: Final = Call(
    "get_picture_digests", NoArguments, "replica", response=Digests, group="inventory"
)

CALLS: Final = (
    WRITE_PICTURE,
    READ_PICTURE,
    CHECK_PICTURE,
    FIND_PICTURES,
    LIST_PICTURES,
    GET_PICTURE_DIGESTS,
)
