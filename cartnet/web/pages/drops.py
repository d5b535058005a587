"""Finds and formats the time from which a waiting product can be ordered.

An item waits for as long as it has ``available_from``, so pages need no clock.
"""

from collections.abc import Iterable
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

from cartnet.base.i18n import _, format_weekday_and_time
from cartnet.web.pages.catalogue import DisplayItem


def earliest_time(variants: Iterable[DisplayItem]) -> int:
    """Return the time from which a variant in stock can be ordered.

    The result is 0 if one of them can be ordered now, or if all are sold out.
    """
    return min((each.available_from or 0 for each in variants if each.stock), default=0)


def available_text(time: int, timezone: str) -> str:
    """Say from when an item is available, as ``js/shop/items/drops.js`` does."""
    moment = datetime.fromtimestamp(time, ZoneInfo(timezone))
    return _("Available %(time)s") % {"time": format_weekday_and_time(moment)}


def iso_time(time: int) -> str:
    return datetime.fromtimestamp(time, UTC).isoformat()
