"""Reads the rating, date, name and text of an uploaded review.

For the manual:

A title becomes the first line of the text, and HTML becomes plain text. Email and IP
addresses are removed from texts and replies, and a name that has one is left out.
Judge.me's full names are shortened to the first name and an initial.

The times in ``comment_date_gmt`` are in UTC. A date such as ``03/04/2025`` is read only
if another date in the file shows whether the day or the month comes first.
"""

import re
import unicodedata
from collections.abc import Iterable
from contextlib import suppress
from datetime import UTC, tzinfo
from ipaddress import ip_address
from typing import Final

from cartnet.importer.fields.cells.date_cells import AmbiguousDate, Order, parse_date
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

_BAD_DATE: Final = "The date is missing or cannot be read. Write it as in 2025-03-24."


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

    :param cells: All its dates, which show the order of day, month and year.
    :param latest: The latest Unix time at which a review can have been written.
    """

    def __init__(self, cells: Iterable[str], latest: float) -> None:
        self._orders = set(Order)
        for cell in cells:
            with suppress(ValueError):
                readings = parse_date(cell, UTC).readings
                past = {o for o, at in readings.items() if at.timestamp() <= latest}
                shows_day = any(readings[order].day > 12 for order in past)
                if shows_day and Order.EVIDENT not in past:
                    self._orders &= past

    def read(self, cell: str, zone: tzinfo) -> int:
        """Return a time in seconds since 1970.

        :param zone: The time zone to assume if the cell names none.
        """
        try:
            parsed = parse_date(cell, zone)
            fitting = {o: at for o, at in parsed.readings.items() if o in self._orders}
            moment = parsed._replace(readings=fitting or parsed.readings).only_reading()
        except AmbiguousDate as error:
            raise Skipped(f"The date is unclear: {error}.") from None
        except ValueError:
            raise Skipped(_BAD_DATE) from None
        if not parsed.has_time:  # Noon is on the same day in most other zones.
            moment = moment.replace(hour=12)
        if (seconds := int(moment.timestamp())) < 0:
            raise Skipped(_BAD_DATE)
        return seconds
