"""Finds the currency of the shop's current prices."""

from collections.abc import Awaitable, Callable

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.currencies import Currency, decimals_before_v7, iso_decimals
from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.calls import GET_ORIGIN
from cartnet.shop.api.responses import InventoryVersions
from cartnet.shop.api.sender import send
from cartnet.shop.settings.model import Settings

type FirstVersionSource = Callable[[float], Awaitable[int]]
"""A function that takes a deadline, and returns the format version at which the shop
was created, or 0 if that was below 7.
"""


async def fetch_versions(inventory: Client, deadline: float) -> InventoryVersions:
    """Ask any replica of the inventory group for its format versions."""
    try:
        return await send(
            inventory.call, GET_ORIGIN(), stale=True, resend=True, deadline=deadline
        )
    except ApiError as error:
        raise ApiError(
            "unavailable", "the inventory is not responding: try again later"
        ) from error


def first_version_from(inventory: Client) -> FirstVersionSource:
    """Return a function that fetches the format version the shop was created at."""

    async def fetch(deadline: float) -> int:
        return (await fetch_versions(inventory, deadline)).version

    return fetch


def configured_currency(shop: ShopConfig, *, created_before_v7: bool) -> Currency:
    """Return the configured currency, with default decimals if none are set."""
    if shop.decimals is not None:
        return Currency(shop.currency, shop.decimals)
    default_decimals = decimals_before_v7 if created_before_v7 else iso_decimals
    return Currency(shop.currency, default_decimals(shop.currency))


class ShopCurrency:
    """Determines the currency of the shop's current prices.

    The configuration names the currency. For a few currencies, older releases used the
    wrong number of decimals, and shops created by those releases keep that number. The
    inventory group is therefore asked once for the format version at which the shop
    was created.
    """

    def __init__(self, shop: ShopConfig, get_first_version: FirstVersionSource) -> None:
        self._shop = shop
        self._currency: Currency | None = None
        self._get_first_version = get_first_version

    async def get(self, deadline: float) -> Currency:
        """Return the currency.

        :raises ApiError: ``unavailable`` if the inventory is needed and is down.
        """
        if self._currency is None:
            is_old = (
                self._shop.decimals is None
                and await self._get_first_version(deadline) < versions.V7
            )
            self._currency = configured_currency(self._shop, created_before_v7=is_old)
        return self._currency

    async def of_settings(self, settings: Settings, deadline: float) -> Currency:
        """Return the saved settings' currency, or else the configured one."""
        if settings.version:
            return Currency(settings.currency, settings.decimals)
        return await self.get(deadline)

    async def add_decimals(self, from_file: Settings, deadline: float) -> Settings:
        """Return a configuration file's settings with the currency's decimals."""
        return replace(from_file, decimals=(await self.get(deadline)).decimals)
