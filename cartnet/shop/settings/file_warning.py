"""Warns when the saved settings override a value in the configuration file."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from cartnet.base.logs.terminal import warn
from cartnet.shop.settings.model import Settings

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.shop.settings.cache import SettingsCache


class FileWarning:
    """Gives the warning once, however many replicas the process has."""

    def __init__(self, source: str) -> None:
        """:param source: The name of the configuration file."""
        self._source = source
        self._is_given = False

    def follow(self, cache: SettingsCache, logger: Logger) -> None:
        """Compare the file with the settings whenever the cache gets new ones."""
        cache.listen(partial(self._compare, cache, logger))

    def _compare(self, cache: SettingsCache, logger: Logger) -> None:
        keys = overridden_keys(cache.from_file, cache.current)
        if keys and not self._is_given:
            self._is_given = True
            warn(
                logger,
                f"{self._source}: [shop] {', '.join(keys)}: ignored, because the saved"
                " settings differ. Edit them on the operator's Settings page, and"
                " remove these keys from the file",
            )


def overridden_keys(from_file: Settings, saved: Settings) -> list[str]:
    """Return the keys that the file sets to neither their default nor saved value."""
    defaults = Settings()
    keys = [
        key
        for key in Settings.__struct_fields__
        if getattr(from_file, key) not in (getattr(defaults, key), getattr(saved, key))
    ]
    # The file's decimals usually follow from its currency.
    return [key for key in keys if key != "decimals" or "currency" not in keys]
