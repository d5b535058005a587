"""Puts the delivery time of a shipping option into words, for pages and mails.

``web_console/js/lib/delivery_times.js`` does the same in the browser. The texts never
say "about" or "usually", because German courts have rejected vague delivery times.
"""

from datetime import date

from cartnet.base.i18n import format_date, ngettext
from cartnet.shop.pricing.results import ShippingOption


def describe_delivery_time(
    option: ShippingOption | None,
    *,
    awaits_transfer: bool = False,
    preorder_date: str | None = None,
) -> str:
    """Return a text such as "Delivery in 3 working days", or "" if there is no time.

    :param awaits_transfer: Whether the order waits for a bank transfer.
    :param preorder_date: The latest date for which a line waits. The time then counts
        from that date, even if the order also waits for a transfer.
    """
    if option is None or not option.max_days:
        return ""
    fewest, most = option.min_days, option.max_days
    values = {"days": str(most) if fewest == most else f"{fewest}\N{EN DASH}{most}"}
    if preorder_date:
        values["date"] = format_date(date.fromisoformat(preorder_date))
        return _from_date(most, is_pickup=option.pickup) % values
    message = _from_payment if awaits_transfer else _from_order
    return message(most, is_pickup=option.pickup) % values


def _from_order(count: int, *, is_pickup: bool) -> str:
    if is_pickup:
        return ngettext(
            "Ready to collect in %(days)s working day",
            "Ready to collect in %(days)s working days",
            count,
        )
    return ngettext(
        "Delivery in %(days)s working day", "Delivery in %(days)s working days", count
    )


def _from_payment(count: int, *, is_pickup: bool) -> str:
    if is_pickup:
        return ngettext(
            "Ready to collect in %(days)s working day after you send the payment",
            "Ready to collect in %(days)s working days after you send the payment",
            count,
        )
    return ngettext(
        "Delivery in %(days)s working day after you send the payment",
        "Delivery in %(days)s working days after you send the payment",
        count,
    )


def _from_date(count: int, *, is_pickup: bool) -> str:
    if is_pickup:
        return ngettext(
            "Ready to collect in %(days)s working day from %(date)s",
            "Ready to collect in %(days)s working days from %(date)s",
            count,
        )
    return ngettext(
        "Delivery in %(days)s working day from %(date)s",
        "Delivery in %(days)s working days from %(date)s",
        count,
    )
