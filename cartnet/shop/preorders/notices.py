"""Decides what the mail about a delay tells one order's customer.

An order ships as a whole, so the mail gives the latest date of its awaited items.

In the US, 16 CFR 435.2(b) decides what the customer's silence means. It is consent only
to a first delay of up to 30 days, which is announced no later than the promised day.
Any other delay cancels the order, unless the customer agrees to it in time.
"""

from collections.abc import Mapping
from datetime import date, timedelta
from typing import Final, NamedTuple

import msgspec

SILENT_CONSENT_DAYS: Final = 30
"""The longest first delay to which a customer in the US consents by staying silent."""


class OrderDates(msgspec.Struct, frozen=True):
    """The dates that a waiting order's customer has been given.

    :ivar items: The date that was last promised or announced for each awaited item.
    :ivar promised: The order's shipping day at the checkout.
    :ivar told: Its shipping day in the latest mail about a delay, or else ``promised``.
    :ivar agree_by: That mail's deadline for the customer's consent, if it had one.
    :ivar is_paying: Whether the customer has yet to finish a card payment, and so has
        had no mail about the order.
    """

    items: dict[str, str]
    promised: str
    told: str
    agree_by: str | None
    is_paying: bool


class Notice(NamedTuple):
    """The news for one order.

    :ivar ships_on: The day on which the whole order is expected to ship.
    :ivar agree_by: The last day for the customer's consent, if that is needed.
    :ivar is_mailed: Whether the customer gets a mail now.
    :ivar is_postponed: Whether a mail is needed, but only once the customer has paid.
    """

    ships_on: str
    agree_by: str | None
    is_mailed: bool
    is_postponed: bool


def plan_notice(
    order: OrderDates, current: Mapping[str, str | None], today: str, *, is_us: bool
) -> Notice:
    """Return the notice for an order, given its items' ``current`` dates."""
    ships_on = max([current.get(item) or day for item, day in order.items.items()])
    is_news = ships_on != order.told
    is_mailed = is_news and not order.is_paying
    deadline = _last_day_without_consent(order, today)
    needs_consent = is_us and is_mailed and ships_on > deadline
    agree_by = deadline if needs_consent else None
    is_postponed = is_news and order.is_paying
    return Notice(ships_on, agree_by, is_mailed, is_postponed)


def _last_day_without_consent(order: OrderDates, today: str) -> str:
    """Return the last day on which an order may ship if its customer stays silent."""
    if order.agree_by is not None:
        return order.agree_by  # The shop does not record whether the customer agreed.
    if order.told > order.promised or today > order.promised:
        return max(order.told, order.promised)
    return str(date.fromisoformat(order.promised) + timedelta(SILENT_CONSENT_DAYS))
