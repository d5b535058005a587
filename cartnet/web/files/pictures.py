"""Stores the item pictures that staff upload, and serves them publicly."""

from __future__ import annotations

import os
import re
from hashlib import sha256
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.web.files.catalogue import require_catalogue_permission
from cartnet.web.http.errors import HttpStatusError
from cartnet.web.http.requests import reject_cross_origin
from cartnet.web.http.responses import respond

if TYPE_CHECKING:
    from collections.abc import Mapping
    from pathlib import Path

    from cartnet.base.environment import Environment
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

TYPES: Final = {
    "png": "image/png",
    "jpg": "image/jpeg",
    "webp": "image/webp",
    "gif": "image/gif",
    "avif": "image/avif",
}

_SIGNATURES: Final = {
    "png": re.compile(rb"\x89PNG\r\n\x1a\n"),
    "jpg": re.compile(rb"\xff\xd8\xff"),
    "webp": re.compile(rb"RIFF.{4}WEBP", re.DOTALL),
    "gif": re.compile(rb"GIF8[79]a"),
    "avif": re.compile(rb".{4}ftyp(avi[fs]|.{4,32}avif)", re.DOTALL),
}
"""The magic bytes that identify each format. The uploaded file's name is ignored."""

NAME: Final = re.compile(rf"[0-9a-f]{{32}}\.({'|'.join(TYPES)})")


def stem_of(data: bytes) -> str:
    """Return the content hash that a picture's file name starts with."""
    return sha256(data).hexdigest()[:32]


class Uploaded(msgspec.Struct):
    """The name of an uploaded picture, for use in an item's ``picture`` field."""

    picture: str


class PictureStore:
    """Stores pictures under their content hash, so duplicates are stored once.

    :param folder: the picture folder. Several consoles may share it.
    """

    def __init__(
        self, calls: CallDispatcher, environment: Environment, folder: Path
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._folder = folder

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Store the uploaded picture and respond with its name."""
        reject_cross_origin(request)
        await require_catalogue_permission(
            self._calls, self._environment.clock, request
        )
        assert request.content is not None, "the body has been received"
        data = request.content.read()
        kind = next(
            (each for each, signature in _SIGNATURES.items() if signature.match(data)),
            None,
        )
        if kind is None:
            raise HttpStatusError(
                415, "expected a picture: PNG, JPEG, WebP, GIF or AVIF"
            )
        name = f"{stem_of(data)}.{kind}"
        try:
            await self._environment.in_thread(self._write, name, data)
        except OSError as error:
            raise ApiError(
                "unavailable",
                f"the picture cannot be stored: {error.strerror or 'disk error'}",
            ) from None
        return respond(request, msgspec.json.encode(Uploaded(name)), 201)

    def _write(self, name: str, data: bytes) -> None:
        """Write a picture atomically, so that a power cut leaves no partial file."""
        path = self._folder / name
        if path.exists():
            return
        self._folder.mkdir(parents=True, exist_ok=True)
        part = path.with_suffix(f".{self._environment.token_bytes(8).hex()}")
        try:
            with part.open("wb") as file:
                file.write(data)
                file.flush()
                os.fsync(file.fileno())
            part.rename(path)
        finally:
            part.unlink(missing_ok=True)

    async def download(
        self, request: HttpRequest, path_params: Mapping[str, str]
    ) -> bytes:
        """Serve a picture. The name is validated so that no other file can be read."""
        found = NAME.fullmatch(path_params["name"])
        try:
            if found is None:
                raise FileNotFoundError
            path = self._folder / path_params["name"]
            data: bytes = await self._environment.in_thread(path.read_bytes)
        except OSError:
            raise ApiError("not_found", "there is no such picture") from None
        headers = {
            "Content-Type": TYPES[found[1]],
            # The name is a content hash, so the content never changes.
            "Cache-Control": "public, max-age=31536000, immutable",
        }
        return respond(request, data, headers=headers)
