"""Starts a new shop closed, and keeps it closed until customers have a way to pay.

The closed start is stored in the inventory before its first command. Adding or removing
``[shop] start_closed`` therefore changes nothing in a shop that already exists.
"""

from collections.abc import Mapping
from typing import Any

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.settings.commands import StartClosed
from cartnet.shop.settings.model import Settings


async def close_new_shop(dispatcher: Dispatcher, shop: ShopConfig) -> None:
    """Close a shop that is about to be created, if its configuration asks for that.

    :raises ApiError: if the leader should try again.
    """
    if not shop.start_closed:
        return
    deadline = dispatcher.environment.clock.seconds() + dispatcher.request_timeout
    reading = dispatcher.store.read(group_id)
    if not await dispatcher.wait_until(deadline, reading, NOT_BOOTSTRAPPED.to_error):
        await dispatcher.propose(StartClosed(), deadline)


def check_opening(settings: Settings, changes: Mapping[str, Any]) -> None:
    """Refuse to open a shop without a way to pay, unless the change chooses none.

    :param settings: The settings with the changes applied.
    """
    if _is_undecided(settings, changes):
        raise ApiError(
            "bad_request",
            "The shop has no payment method, so anyone could order without paying. Turn"
            " one on before you open the shop. To take orders without payment, send"
            ' "payment": "none" together with "closed": false.',
            {"field": "payment_methods"},
        )


def check_last_payment(
    before: Settings, after: Settings, changes: Mapping[str, Any]
) -> None:
    """Refuse to take an open shop's last way to pay, unless the change chooses none."""
    if before.has_unpaid_orders and _is_undecided(after, changes):
        raise ApiError(
            "bad_request",
            "This leaves the open shop without a payment method, so anyone could order"
            ' without paying. Keep one, or send "payment": "none" with this change.',
            {"field": "payment_methods"},
        )


def closes_without_payment(before: Settings, after: Settings) -> bool:
    """Return whether a change takes the last way to pay, and leaves the shop closed."""
    return after.closed and before.has_unpaid_orders and not after.has_unpaid_orders


def _is_undecided(settings: Settings, changes: Mapping[str, Any]) -> bool:
    """Return whether a shop is open without a way to pay, and without that choice."""
    has_decided = settings.has_unpaid_orders or changes.get("payment") == "none"
    return not (settings.closed or has_decided)
