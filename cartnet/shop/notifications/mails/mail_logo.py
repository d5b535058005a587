"""Provides the shop's logo as a PNG that mails and PDF files can carry."""

import struct
from dataclasses import dataclass
from math import inf
from typing import Final, NamedTuple

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.documents.results import Document
from cartnet.shop.pictures.image_process import ImageProcess, RefusedPicture
from cartnet.shop.pictures.store import PictureStore
from cartnet.shop.settings.cache import SettingsCache

LOGO_WAIT_SECONDS: Final = 5.0
"""The total time that mails wait for a new logo before they are sent without it."""

LOGO_RETRY_SECONDS: Final = 300.0

_POLL_SECONDS: Final = 0.05


class Logo(NamedTuple):
    """A PNG, and the size at which to show it, in CSS pixels."""

    png: bytes
    width: int
    height: int


@dataclass
class _Entry:
    name: str
    wait_until: float
    load_at: float = -inf
    logo: Logo | None = None


class LogoCache:
    """Keeps the latest logo, so that it is fetched and converted only once."""

    def __init__(
        self, pictures: PictureStore, environment: Environment, logger: Logger
    ) -> None:
        self._pictures = pictures
        self._environment = environment
        self._logger = logger
        self._entry: _Entry | None = None

    async def get(self, name: str) -> Logo | None:
        """Return the picture ``name`` as a logo, or None if it did not load in time."""
        clock = self._environment.clock
        if self._entry is None or self._entry.name != name:
            self._entry = _Entry(name, clock.seconds() + LOGO_WAIT_SECONDS)
        entry = self._entry
        if clock.seconds() >= entry.load_at:
            entry.load_at = inf
            Deferred.fromCoroutine(self._load(entry))
        while clock.seconds() < entry.wait_until:
            await pause(clock, _POLL_SECONDS)
        return entry.logo

    async def for_document(
        self, settings: SettingsCache, document: Document
    ) -> bytes | None:
        """Return today's logo as a PNG, unless the document has another shop name."""
        shop, seller = settings.current, document.seller
        if shop.logo is None or seller is None or seller.name != shop.name:
            return None
        logo = await self.get(shop.logo)
        return None if logo is None else logo.png

    async def _load(self, entry: _Entry) -> None:
        process = ImageProcess(self._environment)
        try:
            data = await self._pictures.get(entry.name)
            if data is None:
                raise RefusedPicture("the picture does not exist")
            png = (await process.make_mail_logo(data)).data
            width, height = struct.unpack(">II", png[16:24])
            # Show the logo at half its size in pixels, so that it is sharp on phones.
            entry.logo = Logo(png, width // 2, height // 2)
        except (ApiError, RefusedPicture) as error:
            self._logger.warn(
                "PDF files and mails go without the logo: {why}", why=str(error)
            )
            entry.load_at = self._environment.clock.seconds() + LOGO_RETRY_SECONDS
        finally:
            entry.wait_until = -inf
            process.stop()
