"""The HTTP handlers that serve scripts, styles, the icon and the operator's page."""

from collections.abc import Awaitable, Callable, Mapping
from io import BytesIO
from typing import Any
from urllib.parse import unquote

from twisted.internet.defer import DeferredLock, succeed

from cartnet.base.errors import ApiError
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.files.response_stream import WRITE_BYTES, send_in_pieces
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.file_cache import FileCache, respond_with_file
from cartnet.web.http.responses import respond
from cartnet.web.http.static_file import StaticFile
from cartnet.web.pages.static_files import StaticFiles


class AssetHandlers:
    """Serves the files of this release and of the theme, which are kept in memory.

    :ivar download_count: the number of large files that are being sent.
    """

    def __init__(
        self,
        files: StaticFiles,
        cache: FileCache,
        settings: SettingsCache,
        in_thread: Callable[..., Awaitable[Any]],
    ) -> None:
        self._files = files
        self._cache = cache
        self._settings = settings
        self._in_thread = in_thread
        self._thread_lock = DeferredLock()
        self.download_count = 0

    async def download(
        self, request: HttpRequest, path_params: Mapping[str, str]
    ) -> bytes:
        """Serve a file under ``/static``."""
        name = unquote(path_params["name"])
        if file := await self._find(path_params["version"], name):
            self._cache.add(request, file)
        body = _respond_if_found(request, file)
        if len(body) <= WRITE_BYTES:
            return body
        content = BytesIO(body)
        self.download_count += 1
        try:
            await send_in_pieces(request, lambda size: succeed(content.read(size)))
        finally:
            self.download_count -= 1
        return b""

    async def _find(self, version: str, name: str) -> StaticFile | None:
        if not self._files.is_slow(version, name):
            return self._files.asset(version, name)
        # Without the lock, each request would build the file in a thread of its own.
        async with self._thread_lock:
            file: StaticFile | None = await self._in_thread(
                self._files.asset, version, name
            )
        return file

    async def favicon(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Redirect to the shop's logo, or serve the default icon."""
        if logo := self._settings.current.logo:
            location = f"/pictures/{logo}?width=160"
            return respond(request, b"", 302, {"Location": location})
        icon = self._files.asset(self._files.version, "icon.svg")
        if icon is None:
            return respond(request, b"", 204)
        return respond_with_file(request, icon)

    async def operator_page(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Serve the operator's page, which has the shop's name and currency."""
        await self._settings.get()
        return _respond_if_found(request, self._files.page("operator.html"))


async def redirect_to_operator(request: HttpRequest, _: Mapping[str, str]) -> bytes:
    """Redirect ``/operator/`` to the address without the final slash."""
    return respond(request, b"", 308, {"Location": "/operator"})


def _respond_if_found(request: HttpRequest, file: StaticFile | None) -> bytes:
    if file is None:
        raise ApiError("not_found", "there is no such page or file in this release")
    return respond_with_file(request, file)
