"""The HTTP handlers that upload and serve item pictures."""

from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING, BinaryIO, Final, cast

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.pictures.library import Uploaded
from cartnet.shop.pictures.names import (
    NAME,
    SIGNATURE_BYTES,
    THUMBNAIL_WIDTHS,
    TYPES,
    extension_of,
)
from cartnet.web.files.catalogue import require_catalogue_permission
from cartnet.web.files.order_export import ResponseStream
from cartnet.web.http.errors import HttpStatusError
from cartnet.web.http.requests import reject_cross_origin
from cartnet.web.http.responses import respond

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.base.environment import Environment
    from cartnet.shop.pictures.library import PictureLibrary
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

__all__ = ["TYPES", "PictureHandlers", "Uploaded"]

WRITE_BYTES: Final = 128 * 1024
"""A picture is sent in pieces of this size, as fast as the client reads them."""

_HEIC: Final = re.compile(rb".{4}ftyp(hei[cxms]|hev[cxms]|mif1|msf1)", re.DOTALL)
_WIDTHS: Final = {str(width).encode(): width for width in THUMBNAIL_WIDTHS}


class PictureHandlers:
    """Lets staff upload pictures, and anyone download them."""

    def __init__(
        self, calls: CallDispatcher, environment: Environment, library: PictureLibrary
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._library = library

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Store the uploaded picture and respond with its name."""
        reject_cross_origin(request)
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        await require_catalogue_permission(
            self._calls, self._environment.clock, request
        )
        if extension_of(data) is None:
            message = "expected a picture: PNG, JPEG, WebP, GIF or AVIF"
            if _HEIC.match(data):
                message = (
                    "most browsers cannot show HEIC photos: export the photo as JPEG, "
                    "or choose Most Compatible in the iPhone's camera formats"
                )
            raise HttpStatusError(415, message)
        uploaded = await self._library.add(data)
        return respond(request, msgspec.json.encode(uploaded), 201)

    async def download(
        self, request: HttpRequest, path_params: Mapping[str, str]
    ) -> bytes:
        """Serve a picture. The name is validated so that no other file can be read."""
        name = path_params["name"]
        found = NAME.fullmatch(name)
        file = await self._library.open(name, _width(request)) if found else None
        if found is None or file is None:
            raise ApiError("not_found", "there is no such picture")
        with file:
            start, first = file.tell(), file.read(SIGNATURE_BYTES)
            size = file.seek(0, os.SEEK_END) - start
            file.seek(start)
            headers = {
                # A thumbnail's format may differ from the picture's.
                "Content-Type": TYPES[extension_of(first) or found[1]],
                "Content-Length": str(size),
                # The name is a content hash, so the content never changes.
                "Cache-Control": "public, max-age=31536000, immutable",
            }
            if size <= WRITE_BYTES:
                return respond(request, file.read(), headers=headers)
            respond(request, b"", headers=headers)
            await self._stream(request, file)
            return b""

    async def _stream(self, request: HttpRequest, file: BinaryIO) -> None:
        if cast("object", request.channel) is None:
            return  # The client has disconnected.
        stream = ResponseStream(request)
        try:
            while not stream.closed and (
                piece := await self._environment.in_thread(file.read, WRITE_BYTES)
            ):
                await stream.write(piece)
        finally:
            stream.close()


def _width(request: HttpRequest) -> int | None:
    given = (request.args or {}).get(b"width")
    if given is None:
        return None
    if given[-1] not in _WIDTHS:
        widths = ", ".join(map(str, THUMBNAIL_WIDTHS))
        raise ApiError(
            "bad_request",
            f"width must be one of {widths}, not {quote_value(given[-1])}",
        )
    return _WIDTHS[given[-1]]
