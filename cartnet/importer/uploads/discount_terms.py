"""Reads the terms of one discount code, and skips the code if any is in doubt."""

import re
from collections import defaultdict
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from typing import Final
from zoneinfo import ZoneInfo

from msgspec import UNSET

from cartnet.base.arithmetic import normalise_percent
from cartnet.importer.fields.cells.currencies import can_mean, currency_in
from cartnet.importer.fields.cells.date_cells import AmbiguousDate, parse_date
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.money import parse_number, to_minor_units
from cartnet.shop.discounts.results import Discount
from cartnet.shop.settings.model import Settings

Cells = defaultdict[str, str]
"""The texts that describe a code, by column. A missing column is empty.

These keys are not columns:

- ``platform``: the shop that exported the code, or nothing for a list.
- ``database``: set if a list's titles show that it is a database's export.
- ``counts cents``: set if a title such as ``min_order_cents`` names a minor unit.
- ``excludes last day``: set if the code may have ended when its last day began.
- ``inactive``: set if a column such as ``is_active`` or ``deleted_at`` disables it.
- ``table``: a name that tells the tables of a file apart.
- ``unknown``: a line for each unknown column that has a value.
- ``unknown titles row``: the number of a row above that may begin another table.
- ``possible titles row``: the number of a row above that is more likely a code without
  a discount than the titles of another table.
- ``workbook``: set if the code is in a workbook, whose cells may have colours.
- ``label``: the code, if it seems to be the label of a total or a remark instead.
- ``used as``: ``count`` under a title such as Times used, or ``mark`` under one such as
  Redeemed, where a number may be money. It is empty under Used, which can be either.
- ``voucher``: set if the code got a limit of one use because it is ticked off.
"""

_NO_LIMIT: Final = re.compile(r"(?i)unlimited|no limit|unbegrenzt")
_NO_END: Final = re.compile(r"(?i)never|no (expiry|expiration|end)( date)?|unbefristet")


class Skipped(Exception):
    """A code is left out. The message tells the owner why."""


def parse_terms(code: str, cells: Cells, shop: Settings, now: float) -> Discount:
    """Return a code with the uses that it has left, or raise ``Skipped``."""
    ends = [_parse_time(cells, column, shop) for column in ("end", "last day")]
    end = min((each for each in ends if each is not None), default=None)
    if end is not None and end <= now:
        raise Skipped("The code has expired.")
    currency = cells["currency"].upper()
    if currency and not can_mean(currency_in(currency), shop.currency):
        raise Skipped("The code is for another currency than the shop's.")
    if _parse_flag(cells, "single use"):
        if cells["usage limit"] not in ("", "1"):
            raise Skipped("The code is for a single use, but has another usage limit.")
        cells["usage limit"] = "1"
    uses = None
    if _NO_LIMIT.fullmatch(cells["usage limit"]):
        if _seems_spent(cells):
            raise Skipped("The code has been used, and Used seems to give an amount.")
    elif cells["usage limit"]:
        if not (limit := _parse_count(cells["usage limit"])):
            raise Skipped("The usage limit is 0. For no limit, leave its cell empty.")
        used = cells["used"] or "0"
        uses = limit if yes_or_no(used) is False else limit - _parse_count(used)
        if uses <= 0:
            raise Skipped("The code is used up.")
    columns = "once per customer", "usage limit per user"
    per_customer = [_parse_flag(cells, column) for column in columns]
    return Discount(
        code,
        percent=_parse_percent(cells["percent"]),
        amount=_parse_money(cells, "amount", shop),
        free_shipping=_parse_flag(cells, "free shipping"),
        minimum=_parse_money(cells, "minimum", shop),
        starts_at=_parse_time(cells, "start", shop),
        ends_at=end,
        uses=uses,
        exclude_reduced=_parse_flag(cells, "exclude sale items") or UNSET,
        once_per_customer=any(per_customer) or UNSET,
    )


def _seems_spent(cells: Cells) -> bool:
    """Return whether the column "Used" holds money that was spent, such as 50.00."""
    may_be_money = cells["amount"] and cells["used as"] != "count"
    is_money = re.search(r"[1-9][0-9]*[.,][0-9]{2}\D*$", cells["used"])
    return bool(may_be_money and is_money)


def _parse_percent(text: str) -> str | None:
    found = re.fullmatch(r"([0-9]{1,3}([.,][0-9]{1,4})?) ?%?", text or "0")
    if found and (percent := Decimal(found[1].replace(",", "."))) <= 100:
        return normalise_percent(str(percent)) if percent else None
    raise Skipped("The percentage must be a number up to 100.")


def _parse_money(cells: Cells, column: str, shop: Settings) -> int | None:
    text = cells[column] or "0"
    is_large_integer = re.fullmatch("[0-9]{3,}", text)
    if column == "amount" and cells["database"] and shop.decimals and is_large_integer:
        raise Skipped("The amount may be in cents. Write it as in 12.50 or 1250.00.")
    unit = re.sub(r"[\d\s.,']", "", text)
    with suppress(ValueError):
        number = parse_number(text, shop.decimals)
        # 1.000 and 1,000 may each mean one or a thousand.
        is_clear = number.decimal == "." or not re.search(r"[.,]\d{3}\D*$", text)
        if is_clear and (not unit or can_mean(currency_in(unit), shop.currency)):
            units, _ = to_minor_units(text, number.value, shop.decimals, is_cents=False)
            return units or None
    raise Skipped(f"Write the {column} in the shop's currency, as in 1250 or 12.50.")


def _parse_count(text: str) -> int:
    if found := re.fullmatch(r"([0-9]{1,15})([.,]00?)?", text):
        return int(found[1])
    raise Skipped("The usage limit and the past uses must be whole numbers.")


def _parse_flag(cells: Cells, column: str) -> bool:
    if (flag := yes_or_no(cells[column] or "no")) is None or cells[column] == "-1":
        raise Skipped(f'The value of "{column}" must be yes or no.')
    return flag


def _parse_time(cells: Cells, column: str, shop: Settings) -> int | None:
    text = cells[column]
    if not text or (column != "start" and _NO_END.fullmatch(text)):
        return None
    if re.fullmatch("@[0-9]{1,11}", text):  # Unix seconds
        return int(text[1:])
    zones = [ZoneInfo(shop.timezone)]
    if cells["database"]:  # Most databases store UTC without saying so.
        zones.append(ZoneInfo("UTC"))
    includes_day = column == "last day" and not cells["excludes last day"]
    times = []
    try:
        for zone in zones:
            cell = parse_date(text, zone)
            moment = cell.only_reading()
            if includes_day and not cell.has_time:
                moment += timedelta(days=1)
            times.append(int(moment.timestamp()))
    except AmbiguousDate as error:
        raise Skipped(f"The {column} is unclear: {error}.") from None
    except ValueError, OverflowError:
        raise Skipped(f"The {column} is unclear. Write dates as 2030-12-31.") from None
    return max(0, max(times) if column == "start" else min(times))
