"""Warns when the saved settings and the configuration file do not fit together."""

from functools import partial
from typing import Final

from twisted.logger import Logger

from cartnet.base.logs.terminal import warn
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.model import Settings

STRIPE_KEYS_MISSING: Final = (
    "Card payments are turned on, but cartnet.ini has no [stripe] section. Customers"
    " cannot pay by card, and refunds to cards are not sent. Add the section and"
    " restart cartnet, or turn card payments off under Settings."
)


class FileWarning:
    """Logs warnings about conflicts between the configuration file and the settings.

    Each warning is logged once, however many replicas the process has.

    :param source: The name of the configuration file.
    :param has_stripe: Whether Stripe's keys are configured.
    """

    def __init__(self, source: str, *, has_stripe: bool = False) -> None:
        self._source = source
        self._has_stripe = has_stripe
        self._has_warned_of_keys = False
        self._has_warned_of_stripe = False

    def follow(self, cache: SettingsCache, logger: Logger) -> None:
        """Compare the configuration file with the cached settings when they change."""
        cache.listen(partial(self._compare, cache, logger))

    def _compare(self, cache: SettingsCache, logger: Logger) -> None:
        keys = overridden_keys(cache.from_file, cache.current)
        if keys and not self._has_warned_of_keys:
            self._has_warned_of_keys = True
            warn(
                logger,
                f"{self._source}: [shop] {', '.join(keys)}: ignored, because the saved"
                " settings differ. Edit them on the operator's Settings page, and"
                " remove these keys from the file",
            )
        lacks_stripe = cache.current.takes_cards and not self._has_stripe
        if lacks_stripe and not self._has_warned_of_stripe:
            self._has_warned_of_stripe = True
            warn(logger, STRIPE_KEYS_MISSING)


def overridden_keys(from_file: Settings, saved: Settings) -> list[str]:
    """Return the settings for which the saved value overrides the configuration file.

    A setting is left out if its value in the file is the default.
    """
    defaults = Settings()
    keys = [
        key
        for key in Settings.__struct_fields__
        if getattr(from_file, key) not in (getattr(defaults, key), getattr(saved, key))
    ]
    # The file's decimals usually follow from its currency, so do not report both.
    return [key for key in keys if key != "decimals" or "currency" not in keys]
