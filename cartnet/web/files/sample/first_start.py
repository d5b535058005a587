"""Fills a new shop with the sample shop at start-up, for ``twistd cartnet --sample``.

A shop is new if it has no orders and no saved settings, and its products are exactly
those that it started with or exactly the samples. The products are imported atomically,
and the settings are saved last. A shop therefore stays new until it is completely
filled, and the next start finishes what an interrupted one has begun.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.i18n import use_language
from cartnet.config.configuration import Configuration
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.calls import LOGIN, LOGOUT
from cartnet.shop.api.sender import send
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.catalogue.calls import CHANGE_ITEM, LIST_ITEMS
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.rules import INITIAL_ITEMS, is_demo_item
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.web.files.sample import trial_shop
from cartnet.web.files.sample.handlers import SampleHandlers
from cartnet.web.files.sample.items import sample_extras, sample_items
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.requests import CallDispatcher


async def fill_new_shop(
    configuration: Configuration,
    inventory: Client,
    calls: CallDispatcher,
    clock: IReactorTime,
    sample: SampleHandlers,
    on_begin: Callable[[], None],
) -> str | None:
    """Fill the shop as the operator, if it is new.

    :param on_begin: called before the first change.
    :return: None if the shop was filled, or else what it has that a new shop lacks,
        such as ``orders``.
    :raises ApiError: if a call fails.
    :raises OSError: if the file with the operator's password cannot be read.
    """
    # These checks need no login, so they work after the operator's password changes.
    if configuration.expect_data:
        return f"[cluster] expect_data in {configuration.source}"
    if (await send(inventory.call, GET_SETTINGS(), resend=True)).version:
        return "saved settings"

    login = LOGIN(username="operator", password=_read_password(configuration))
    session = (await ShopClient(calls, clock, None).send(login)).session
    shop = ShopClient(calls, clock, None, session)
    try:
        if sign := await trial_shop.find_sign_of_use(shop):
            return sign
        page = await shop.send(LIST_ITEMS())
        info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
        with use_language(info.language):
            samples = tuple(sample_items())
            extras = sample_extras(samples)
        has_samples = _are_unchanged(page.items, samples)
        is_empty = configuration.shop.start_closed and not page.items
        is_new = has_samples or is_empty or _are_demo_items(page.items)
        if page.next is not None or not is_new:
            return "a changed catalogue"
        on_begin()
        if has_samples:
            await _add_missing_extras(shop, page.items, extras)
        _status, loaded = await sample.add_items(shop)
        await trial_shop.start_sale(shop, loaded)
        await trial_shop.arrange(shop, loaded)
        await sample.save_settings(shop)  # From now on, the shop is no longer new.
    finally:
        with suppress(ApiError):
            await shop.send_once(LOGOUT())
    return None


def _are_unchanged(
    items: Sequence[DescribedItem], samples: Sequence[DescribedItem]
) -> bool:
    """Return whether these are all the samples, on sale with their names and prices."""
    found = {(item.id, item.name, item.price) for item in items}
    expected = {(item.id, item.name, item.price) for item in samples}
    return found == expected and not any(item.hidden for item in items)


def _are_demo_items(items: Sequence[DescribedItem]) -> bool:
    """Return whether the items are exactly the demo's, and none of them is hidden."""
    return len(items) == len(INITIAL_ITEMS) and all(
        is_demo_item(item) and not item.hidden for item in items
    )


def _read_password(configuration: Configuration) -> str:
    if configuration.operator_password is not None:
        return configuration.operator_password
    file = configuration.operator_password_file
    return file.read_text("utf-8-sig", errors="replace").strip()


async def _add_missing_extras(
    shop: ShopClient, items: Sequence[DescribedItem], extras: Sequence[dict[str, Any]]
) -> None:
    """Add the fields that follow the import, to the samples that have none of them."""
    stored = {item.id: item for item in items}
    for change in extras:
        item = stored[change["item"]]
        if not any(getattr(item, name) for name in change if name != "item"):
            await shop.send_raw(CHANGE_ITEM(**change))
