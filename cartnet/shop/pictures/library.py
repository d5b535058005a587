"""Uploads and serves pictures for a console (web server)."""

from collections.abc import Callable
from contextlib import suppress
from io import BytesIO
from itertools import islice
from typing import Any, BinaryIO, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import IterativeSemaphore, pause
from cartnet.shop.pictures.cache import DiskCache
from cartnet.shop.pictures.calls import NAMES_PER_CALL_MAX
from cartnet.shop.pictures.image_process import ImageProcess, RefusedPicture
from cartnet.shop.pictures.legacy_folder import LegacyFolder
from cartnet.shop.pictures.names import Size, extension_of, stem_of
from cartnet.shop.pictures.store import PictureStore

PICTURE_FETCHES_MAX: Final = 3
"""The most pictures that a console fetches from the store at once."""

PICTURE_MISSES_MAX: Final = 1_000
"""The most requests that wait at one console for uncached pictures. Further ones
get ``overloaded``.
"""

LEGACY_POLL_SECONDS: Final = 5.0
"""The interval between checks for new files in the legacy folder, in which earlier
releases kept pictures.
"""

LEGACY_PAUSE_FACTOR: Final = 20
"""The pause after a scan of the legacy folder, as a multiple of the scan's duration."""

THUMBNAIL_RETRY_SECONDS: Final = 300.0
"""A console waits this long before it tries again to make a thumbnail that failed."""

THREADS_MAX: Final = 4


class NoThumbnail(Exception):
    """The picture exists, but its thumbnail cannot be made at present."""


class Uploaded(msgspec.Struct, omit_defaults=True):
    """An uploaded picture.

    :ivar picture: The name to use in an item's ``pictures``, or in the settings
        ``logo`` and ``home_picture``. It is a hash of the stored bytes, so each picture
        is stored once.
    :ivar warning: Present if the file was stored although it cannot be decoded.
    """

    picture: str
    warning: str | None = None


class PictureLibrary:
    """A console's access to the pictures, through its cache."""

    def __init__(
        self,
        store: PictureStore,
        cache: DiskCache,
        legacy: LegacyFolder,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self.store = store
        self._cache = cache
        self._legacy = legacy
        self._environment = environment
        self._logger = logger
        # Uploads and thumbnails have separate child processes, so that staff and
        # shoppers never wait for each other.
        self._upload_process = ImageProcess(environment)
        self._thumbnail_process = ImageProcess(environment)
        self._threads = IterativeSemaphore(THREADS_MAX)
        self._fetches = IterativeSemaphore(PICTURE_FETCHES_MAX)
        self._misses: dict[str, list[Deferred[bytes | None]]] = {}
        self._thumbnail_retry_at: dict[str, float] = {}
        self._adoption: Deferred[None] | None = None
        self._unreadable_legacy: set[str] = set()
        self._has_logged_adoption = False

    def start(self) -> None:
        """Start copying the pictures of earlier releases into the store."""
        self._adoption = Deferred.fromCoroutine(self._watch_legacy_folder())

    def stop(self) -> None:
        """Stop the background work and the child processes."""
        if self._adoption is not None:
            self._adoption.cancel()
        self._upload_process.stop()
        self._thumbnail_process.stop()

    async def _in_thread[T](self, function: Callable[..., T], *args: Any) -> T:
        async with self._threads:
            result: T = await self._environment.in_thread(function, *args)
            return result

    # --- Uploads ---------------------------------------------------------------------

    async def add(self, upload: bytes) -> Uploaded:
        """Turn a picture upright, remove its metadata and store it.

        :param upload: a file that :func:`extension_of` recognises.
        :raises ApiError: ``bad_request`` for an unusable picture, or ``unavailable``.
        """
        try:
            data, warning = await self._upload_process.convert(upload)
        except RefusedPicture as error:
            raise ApiError("bad_request", str(error)) from None
        name = f"{await self._in_thread(stem_of, data)}.{extension_of(upload)}"
        await self.store.put(name, data)
        return Uploaded(name, warning)

    # --- Downloads -------------------------------------------------------------------

    async def open(self, name: str, width: Size | None = None) -> BinaryIO | None:
        """Return a picture or its thumbnail, or None if there is no such picture.

        The caller reads the file from its current position, and closes it.

        :raises ApiError: ``unavailable`` or ``overloaded``.
        :raises NoThumbnail: if making the thumbnail failed, now or recently.
        """
        key = name if width is None else f"{width}-{name}"
        if file := await self._in_thread(self._cache.open, key):
            return file
        if self._thumbnail_retry_at.get(key, 0) > self._environment.clock.seconds():
            raise NoThumbnail
        if sum(map(len, self._misses.values())) >= PICTURE_MISSES_MAX:
            raise ApiError("overloaded", "too many pictures are being fetched")
        loaded: Deferred[bytes | None] = Deferred()
        waiting = self._misses.setdefault(key, [])
        waiting.append(loaded)
        if len(waiting) == 1:
            loading = Deferred.fromCoroutine(self._load(key, name, width))
            loading.addBoth(self._on_loaded, key)
        data = await loaded
        if data is None:
            return None
        # Serve the cached file if possible, so that a slow download does not keep the
        # picture in memory.
        return await self._in_thread(self._cache.open, key) or BytesIO(data)

    def _on_loaded(self, outcome: Any, key: str) -> None:
        for loaded in self._misses.pop(key):
            loaded.callback(outcome)

    async def _load(self, key: str, name: str, width: Size | None) -> bytes | None:
        is_legacy = await self._in_thread(self._legacy.has, name)
        # Check first that the picture exists, so that requests for unknown names do not
        # queue behind the running fetches.
        if not is_legacy and not await self.store.has(name):
            return None
        async with self._fetches:
            data = await self._in_thread(self._legacy.read, name) if is_legacy else None
            data = data or await self.store.get(name)
            if data is None:
                return None
            if width is not None:
                data = await self._make_thumbnail(key, data, width)
            await self._in_thread(self._cache.put, key, data)
            return data

    async def _make_thumbnail(self, key: str, data: bytes, width: Size) -> bytes:
        try:
            return (await self._thumbnail_process.convert(data, width)).data
        except RefusedPicture:
            now = self._environment.clock.seconds()
            self._thumbnail_retry_at = {
                each: at for each, at in self._thumbnail_retry_at.items() if at > now
            } | {key: now + THUMBNAIL_RETRY_SECONDS}
            raise NoThumbnail from None

    # --- Pictures of earlier releases ------------------------------------------------

    async def _watch_legacy_folder(self) -> None:
        clock = self._environment.clock
        adopted_at = previous = last_error = None
        with suppress(CancelledError):
            while True:
                seconds = 0.0
                modified_at = await self._in_thread(self._legacy.modified_at)
                try:
                    if modified_at is not None and (
                        modified_at != adopted_at or self._unreadable_legacy
                    ):
                        seconds = await self.adopt_legacy_pictures()
                        # Scan the folder twice for each modification time, because a
                        # second write soon after the first may not change that time.
                        adopted_at, previous = previous, modified_at
                except ApiError:
                    pass  # The store is down.
                except OSError as error:
                    if (why := error.strerror) != last_error:
                        last_error, path = why, str(self._legacy.path)
                        self._logger.error(
                            "cannot read {path}: {why}", path=path, why=why
                        )
                await pause(clock, LEGACY_POLL_SECONDS + LEGACY_PAUSE_FACTOR * seconds)

    async def adopt_legacy_pictures(self) -> float:
        """Copy pictures from earlier releases' folder to the store, if it lacks them.

        Return the number of seconds that it took to find out which pictures are
        lacking.
        """
        clock, names = self._environment.clock, self._legacy.names()
        count, seconds, since = 0, 0.0, clock.seconds()
        has_pictures, unreadable = False, set()
        while batch := await self._in_thread(
            lambda: [*islice(names, NAMES_PER_CALL_MAX)]
        ):
            has_pictures = True
            lacking = await self.store.lacking(batch)
            seconds += clock.seconds() - since
            for name in lacking:
                if data := await self._in_thread(self._legacy.read, name):
                    await self.store.put(name, data)
                    count += 1
                else:
                    unreadable.add(name)
            since = clock.seconds()
        for name in sorted(unreadable - self._unreadable_legacy):
            self._logger.warn(
                "{path} is damaged or unreadable, so it is not replicated: repair or "
                "delete that file, and keep its folder until then",
                path=str(self._legacy.path / name),
            )
        self._unreadable_legacy = unreadable
        if unreadable:
            self._has_logged_adoption = False
        elif has_pictures and (count or not self._has_logged_adoption):
            self._has_logged_adoption = True
            self._logger.info(
                "all pictures in {path} are now replicated ({count} copied)",
                path=str(self._legacy.path),
                count=count,
            )
        return seconds
