"""Reads the dates that an app gives a product's sale price."""

from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, date, datetime, time, tzinfo
from typing import Any

from cartnet.shop.catalogue.details import LAST_SALE_TIME
from cartnet.web.woocommerce.wire import AppRequest, invalid


def written_period(
    request: AppRequest, current: Mapping[str, Any]
) -> tuple[int | None, int | None]:
    """Return the first second of a product's sale, and the first second after it."""
    start = _read(request, current, "date_on_sale_from", time.min)
    last = _read(request, current, "date_on_sale_to", time(23, 59, 59))
    if start is not None and last is not None and last < start:
        raise invalid("date_on_sale_to must not be before date_on_sale_from.")
    return start, None if last is None else last + 1


def _read(
    request: AppRequest, current: Mapping[str, Any], name: str, of_day: time
) -> int | None:
    """Return a time from its two fields. An empty value clears it, and null keeps it.

    :param of_day: The time for a date without one.
    """
    in_utc = f"{name}_gmt"
    zones: dict[str, tzinfo] = {in_utc: UTC, name: request.site.timezone}
    written = {key: v for key in zones if (v := request.body.get(key)) is not None}
    for key, value in written.items():
        if value and value != current.get(key):
            return _parse(key, value, zones[key], of_day)
    is_cleared = written and not any(written.values())
    if is_cleared or not current.get(in_utc):
        return None
    return _parse(in_utc, current[in_utc], UTC, of_day)


def _parse(name: str, value: object, zone: tzinfo, of_day: time) -> int:
    if isinstance(value, str):
        with suppress(ValueError, OverflowError):
            moment = datetime.fromisoformat(value)
            with suppress(ValueError):
                moment = datetime.combine(date.fromisoformat(value), of_day)
            seconds = int(moment.replace(tzinfo=moment.tzinfo or zone).timestamp())
            return min(max(seconds, 0), LAST_SALE_TIME - 1)
    raise invalid(f"{name} must be a time such as 2026-01-31T09:30:00.")
