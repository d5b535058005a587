"""A process's copy of the shop's settings."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.settings.model import Settings, settings_from_file

if TYPE_CHECKING:
    from cartnet.config.shop import ShopConfig


class SettingsCache:
    """The latest settings that this process knows.

    The copy can lag behind the inventory group, so it never decides what an order
    costs.

    :ivar current: The saved settings, or else those of the configuration file.
    """

    def __init__(self, shop: ShopConfig) -> None:
        self.current = settings_from_file(shop)

    def advance(self, settings: Settings) -> None:
        """Replace the copy, if ``settings`` are newer."""
        if settings.version > self.current.version:
            self.current = settings
