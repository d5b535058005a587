"""Keeps a change of currency from moving the decimal point of existing prices.

Amounts are stored in minor units, so other decimals would turn CHF 12.50 into JPY 1250.
"""

from collections.abc import Mapping
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import timed_out
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.settings import rules, stripe_amounts
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings, settings_from_file
from cartnet.shop.settings.sample import SAMPLE_SETTINGS
from cartnet.shop.settings.upgrade import to_json_values

_ITEMS_READ_MAX: Final = 500
"""A catalogue of this size holds more than the demo items and the samples."""

_EXAMPLE_AMOUNT: Final = 1250


def check_change(
    tables: Tables, before: Settings, after: Settings, changes: Mapping[str, Any]
) -> ApiError | None:
    """Return the reason to refuse other decimals, if the shop has prices of its own.

    :param changes: The given settings. Their amounts already have the new decimals.
    """
    steps = []
    if _has_priced_items(tables):
        steps.append("export and delete your products")
    if any(d.amount or d.minimum for d in discounts.list_all(tables).discounts):
        steps.append("remove the discount codes that have amounts")
    if _has_shipping_prices(before, changes):
        steps.append("clear the shipping prices")
    if "payment_methods" not in changes and _has_payment_minimums(before):
        steps.append("clear the payment methods' minimum orders")
    if not steps:
        return None
    old, new = (
        Currency(each.currency, each.decimals).format(_EXAMPLE_AMOUNT)
        for each in (before, after)
    )
    return ApiError(
        "bad_request",
        f"This would move the decimal point of your prices: {old} would become {new}."
        f" Keep {before.decimals} decimal places, or first {', and '.join(steps)}."
        " After the change, enter or import them with their new amounts.",
        {"field": "decimals" if after.currency == before.currency else "currency"},
    )


async def refuse_change_in_file(
    dispatcher: Dispatcher, shop: ShopConfig, recorded: Currency, configured: Currency
) -> bool:
    """Save the recorded currency, if the configuration file would move the point.

    Every process reads the file's currency until settings are saved, so saving them is
    the only way to refuse it.

    :return: Whether the change was refused.
    """
    store = dispatcher.store
    if recorded.decimals == configured.decimals:
        return False
    from_file = replace(settings_from_file(shop), decimals=configured.decimals)
    deadline = dispatcher.environment.clock.seconds() + dispatcher.request_timeout
    reading_closed = store.read(rules.awaits_opening)
    kept = replace(
        from_file,
        version=1,
        currency=recorded.code,
        decimals=recorded.decimals,
        closed=await dispatcher.wait_until(deadline, reading_closed, timed_out),
    )
    # The file's own amounts may have been converted along with its currency.
    in_file = to_json_values(from_file)
    reading = store.read(lambda tables: check_change(tables, kept, from_file, in_file))
    refusal = await dispatcher.wait_until(deadline, reading, timed_out)
    if refusal is None:
        return False
    encoded = msgspec.json.encode(to_json_values(kept)).decode()
    await dispatcher.propose(SaveSettings(None, None, 0, encoded, "", ""), deadline)
    warn(
        dispatcher.logger,
        f"[shop] currency and decimals are refused. {refusal.message} The settings are"
        " now saved with the earlier currency, so check and change them on the"
        " operator's page",
    )
    return True


def _has_priced_items(tables: Tables) -> bool:
    demo = {(item.id, item.name, item.price) for item in INITIAL_ITEMS}
    rows = view.page(tables, "", _ITEMS_READ_MAX)
    return len(rows) == _ITEMS_READ_MAX or any(
        row.price
        and (row.item, row.name, row.price) not in demo
        and not row.item.startswith("sample-")
        for row in rows
    )


def _has_shipping_prices(settings: Settings, changes: Mapping[str, Any]) -> bool:
    """Return whether the change would keep an amount for shipping that is in use."""
    if not settings.shipping_methods:
        flat = {"shipping", "shipping_free_from"} - changes.keys()
        return any(getattr(settings, name) for name in flat)
    return "shipping_methods" not in changes and any(
        method.price or method.free_from or method.surcharges
        for method in settings.shipping_methods
        if method not in SAMPLE_SETTINGS["shipping_methods"]
    )


def _has_payment_minimums(settings: Settings) -> bool:
    # Stripe's own minimum follows the currency.
    stripes = stripe_amounts.minimum(Currency(settings.currency, settings.decimals))
    return any(
        method.minimum and (method.id, method.minimum) != ("stripe", stripes)
        for method in settings.payment_methods
    )
