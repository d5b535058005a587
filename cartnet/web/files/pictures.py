"""The HTTP handlers that upload and serve pictures."""

import os
import re
from collections.abc import Mapping
from functools import partial
from hashlib import sha256
from io import BytesIO
from typing import Final

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.pictures.library import NoThumbnail, PictureLibrary
from cartnet.shop.pictures.names import (
    NAME,
    SIGNATURE_BYTES,
    THUMBNAIL_WIDTHS,
    TYPES,
    Size,
    extension_of,
)
from cartnet.web.files.response_stream import WRITE_BYTES, send_in_pieces
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.files.upload_limits import require_upload_permission
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.errors import HttpStatusError
from cartnet.web.http.file_cache import FileCache, respond_with_file
from cartnet.web.http.requests import CallDispatcher, reject_cross_origin
from cartnet.web.http.responses import respond
from cartnet.web.http.static_file import StaticFile

PICTURE_DOWNLOADS_MAX: Final = 2_000
"""The most picture downloads in flight at one console. Further ones get ``overloaded``.
They do not count towards the limit on other HTTP requests.
"""

UNCACHED_DOWNLOAD_BYTES_MAX: Final = 128 * 1024**2
"""The most memory that downloads hold if the picture cache cannot be written. Further
large ones get ``overloaded``.
"""

_HEIC: Final = re.compile(rb".{4}ftyp(hei[cxms]|hev[cxms]|mif1|msf1)", re.DOTALL)
_WIDTHS: Final = {str(width).encode(): width for width in THUMBNAIL_WIDTHS}


class PictureHandlers:
    """Lets staff upload pictures, and anyone download them.

    :ivar download_count: the number of downloads in flight.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        environment: Environment,
        library: PictureLibrary,
        cache: FileCache,
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._library = library
        self._cache = cache
        self._bytes_in_memory = 0
        self.download_count = 0

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Store the uploaded picture and respond with its name."""
        reject_cross_origin(request)
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        shop = ShopClient(self._calls, self._environment.clock, request)
        await require_upload_permission(shop)
        if extension_of(data) is None:
            message = (
                "the file does not contain a PNG, JPEG, WebP, GIF or AVIF picture: "
                "export it in one of these formats"
            )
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
        """Serve a picture or its thumbnail."""
        if self.download_count >= PICTURE_DOWNLOADS_MAX:
            raise _overloaded()
        name = path_params["name"]
        self.download_count += 1
        try:
            return await self._send(request, name)
        except NoThumbnail:
            return respond(request, b"", 307, headers={"Location": f"/pictures/{name}"})
        finally:
            self.download_count -= 1

    async def _send(self, request: HttpRequest, name: str) -> bytes:
        # The name is validated so that no other file can be read.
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
                # The name is a content hash, so the content never changes.
                "Cache-Control": "public, max-age=31536000, immutable",
            }
            if _width(request) == "mail":  # Mail clients load it from other origins.
                headers["Cross-Origin-Resource-Policy"] = "cross-origin"
            if size <= WRITE_BYTES:
                body = file.read()
                picture = StaticFile(body, None, headers, sha256(body).hexdigest()[:32])
                self._cache.add(request, picture)
                return respond_with_file(request, picture)
            held = size if isinstance(file, BytesIO) else 0
            if self._bytes_in_memory + held > UNCACHED_DOWNLOAD_BYTES_MAX:
                raise _overloaded()
            respond(request, b"", headers=headers | {"Content-Length": str(size)})
            self._bytes_in_memory += held
            try:
                read = partial(self._environment.in_thread, file.read)
                await send_in_pieces(request, read)
            finally:
                self._bytes_in_memory -= held
            return b""


def _overloaded() -> ApiError:
    return ApiError("overloaded", "too many pictures are being sent; try again later")


def _width(request: HttpRequest) -> Size | None:
    if (request.args or {}).get(b"for") == [b"mail"]:
        return "mail"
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
