"""Reads the rating, date, name and text of an uploaded review.

For the manual:

A title becomes the first line of the text, and HTML becomes plain text. Email and IP
addresses are removed from texts and replies, and a name that has one is left out.
Judge.me's full names are shortened to the first name and an initial.

A time without a zone is in the shop's time zone, except in ``comment_date_gmt``. A date
such as ``03/04/2025`` is read only if another date in the file shows whether the day or
the month comes first.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable
from contextlib import suppress
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from ipaddress import ip_address
from typing import Final

from cartnet.importer.fields.cells.dates import parse_named_month
from cartnet.importer.fields.cells.html_text import html_in, plain_line, plain_text
from cartnet.importer.rows.text import one_line, shorten
from cartnet.shop.product_reviews.calls import REVIEW_NAME_CHARACTERS_MAX

REMOVED: Final = "[\u2026]"
"""The text that replaces an email or IP address."""

_ADDRESS: Final = re.compile(
    r"(?<![\w.%+-])[\w.%+-]++@(?:[\w-]++\.)+[^\W\d_]{2,}"
    r"|(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)"
    r"|(?<![\w:])[0-9a-fA-F]{1,4}(?::[0-9a-fA-F]{0,4}){3,7}(?![\w:])"
)
_LINE_BREAK: Final = re.compile(r"(?i)(?:<br ?/?>)?(?:\r\n?|\n)")
_TIME: Final = re.compile(
    r"(?i)[ t,]+(\d\d?):(\d\d)(?::(\d\d)(?:[.,]\d+)?)? ?([ap]m)?"
    r" ?(z|utc|gmt)? ?(?:([+-])(\d\d):?(\d\d)?)?$"
)
_YEAR_FIRST: Final = re.compile(r"(\d{4})[-/.](\d\d?)[-/.](\d\d?)")
_YEAR_LAST: Final = re.compile(r"(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4}|\d\d)\b")
_DATE_CHARACTERS_MAX: Final = 60

_BAD_DATE: Final = "The date is missing or cannot be read. Write it as in 2025-03-24."
_AMBIGUOUS_DATE: Final = (
    "The date may begin with the day or with the month. Write it as in 2025-03-24."
)


class Skipped(Exception):
    """A row is not stored. The message gives the owner the reason."""


def read_rating(cell: str) -> int:
    if re.fullmatch(r"(0([.,]0+)?)?", cell):
        raise Skipped("The row has no rating.")
    if not re.fullmatch(r"[1-5]([.,]0+)?", cell):
        raise Skipped("The rating is not a whole number from 1 to 5.")
    return int(cell[0])


def read_text(cell: str) -> str:
    """Return a cell as plain text with its line breaks, and without addresses."""
    if html := html_in(cell):  # These platforms show the line breaks in HTML too.
        text = plain_text(_LINE_BREAK.sub("<br>", html))
    else:
        text = "\n".join(map(plain_line, cell.splitlines()))
    text = re.sub(r"\n{3,}", "\n\n", text).strip()
    return _ADDRESS.sub(_remove_address, unicodedata.normalize("NFC", text))


def _remove_address(found: re.Match[str]) -> str:
    if "@" not in found[0]:
        try:
            ip_address(found[0])
        except ValueError:
            return found[0]
    return REMOVED


def read_name(cell: str, *, is_full: bool) -> str | None:
    """Return the name to show, if there is one.

    :param is_full: Whether the previous shop showed only a part of this name.
    """
    name = one_line(read_text(cell))
    if "@" in name or REMOVED in name:
        return None
    first, *others = name.split(" ")
    if is_full and others:
        initial = next(filter(str.isalpha, others[-1]), "")
        name = f"{first} {initial}." if initial else first
    return shorten(name, REVIEW_NAME_CHARACTERS_MAX) or None


class DateReader:
    """Reads the dates of one file.

    :param cells: All its dates, which show whether the day or the month comes first.
    """

    def __init__(self, cells: Iterable[str]) -> None:
        self._is_day_first = self._is_month_first = False
        for found in filter(None, map(_YEAR_LAST.match, cells)):
            self._is_day_first |= int(found[1]) > 12 >= int(found[3])
            self._is_month_first |= int(found[3]) > 12 >= int(found[1])

    def read(self, cell: str, zone: tzinfo) -> int:
        """Return a time in seconds since 1970.

        :param zone: The time zone to assume if the cell names none.
        """
        with suppress(ValueError, OverflowError):
            if len(text := one_line(cell)) <= _DATE_CHARACTERS_MAX:
                found = _TIME.search(text)
                day = self._read_day(text[: found.start()] if found else text)
                # Noon is on the same day in most other zones.
                clock = _to_time(found, zone) if found else time(12, tzinfo=zone)
                if (seconds := int(datetime.combine(day, clock).timestamp())) >= 0:
                    return seconds
        raise Skipped(_BAD_DATE)

    def _read_day(self, text: str) -> date:
        if found := _YEAR_FIRST.fullmatch(text):
            return date(int(found[1]), int(found[2]), int(found[3]))
        if found := _YEAR_LAST.fullmatch(text):
            first, second, year = int(found[1]), int(found[3]), int(found[4])
            is_day_first = first > 12 or first == second or found[2] == "."
            if not is_day_first and second <= 12:
                if self._is_day_first == self._is_month_first:
                    raise Skipped(_AMBIGUOUS_DATE)
                is_day_first = self._is_day_first
            day, month = (first, second) if is_day_first else (second, first)
            return date(year + 2000 if year < 100 else year, month, day)
        if named := parse_named_month(text):
            return named
        raise Skipped(_BAD_DATE)


def _to_time(found: re.Match[str], zone: tzinfo) -> time:
    hour, minute, second, half, utc, sign, hours, minutes = found.groups("")
    if sign or utc:
        offset = timedelta(hours=int(hours or 0), minutes=int(minutes or 0))
        zone = timezone(-offset if sign == "-" else offset)
    whole = int(hour) % 12 + 12 * (half.lower() == "pm") if half else int(hour)
    return time(whole, int(minute), int(second or 0), tzinfo=zone)
