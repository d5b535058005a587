"""Reads a cell that gives a date, for every upload.

For the manual:

Every upload accepts dates such as ``2030-12-31``, ``31.12.2030``, ``31/12/30``,
``12/31/2030``, ``31 Dec 2030``, ``Dec 31, 2030`` and ``20301231``, and Unix times up to
2033. A date with dots begins with the day, unless it begins with a year of four digits.
A year of two digits must be below 60.

A time such as ``18:00`` or ``6:00 PM`` may follow. It is in the shop's time zone,
unless it ends in ``Z``, ``UTC`` or an offset such as ``+01:00``. A cell with anything
else, such as ``EST`` or ``or later``, is not read.

``03/04/2030`` and ``30-12-31`` can each be read in two ways, so their rows are refused
with a message. Another platform's sale instead gets the shorter period, with a warning.
A pre-order keeps only the day.
"""

import re
from contextlib import suppress
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from enum import Enum, auto
from typing import Final, NamedTuple

from cartnet.importer.fields.cells.dates import MONTHS
from cartnet.importer.rows.text import one_line

_CHARACTERS_MAX: Final = 60
_SHORT_YEAR_MAX: Final = 59
"""The last year of two digits. From 60 on, they may be in the last century."""

_NO_DATE: Final = re.compile(r"0000-00-00(?:[ T][0:.]+Z?)?")
_UNIX_TIME: Final = re.compile(r"(1\d{9})(?:\d{3})?")
"""Matches seconds or milliseconds. From 2033 on, they would look like 2030123112."""

_YEAR_FIRST: Final = re.compile(
    r"(?P<year>\d{4})([-/]|\. ?)(?P<month>\d\d?)\2(?P<day>\d\d?)\.?"
)
_COMPACT: Final = re.compile(r"(?P<year>(?:19|20)\d\d)(?P<month>\d\d)(?P<day>\d\d)")
_DAY_AND_NAME: Final = re.compile(
    r"(?P<day>\d\d?)[-./ ]{0,2}(?P<month>[^\W\d_]+)[-./, ]{0,3}(?P<year>\d{4})\.?"
)
_NAME_AND_DAY: Final = re.compile(
    r"(?P<month>[^\W\d_]+)[-./, ]{0,2}(?P<day>\d\d?)[-./, ]{1,2}(?P<year>\d{4})"
)
_YEAR_LAST: Final = re.compile(r"(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4}|\d\d)\.?")
_TIME: Final = re.compile(
    r"""
    (?: (?<=\d)t (?=\d\d|\d:) | [ ,]+ (?=\d\d?:) )  # Only ISO 8601 may omit colons.
    (?P<hour>\d\d?) (?: :?(?P<minute>\d\d) (?: :?(?P<second>\d\d) (?:[.,]\d+)? )? )?
    [ ]? (?: (?P<half>[ap])\.?m\.? | uhr )?
    [ ]? (?P<utc>z|utc|gmt)?
    [ ]? (?:
        (?P<sign>[-+]) (?P<hours> 0\d | 1[0-4] | (?<=utc.|gmt.)\d )
        (?: :?(?P<minutes>[0-5]\d) )?
    )?
    $
    """,
    re.VERBOSE,
)


class Order(Enum):
    """The order of a date's numbers. It is ``EVIDENT`` if the form allows only one."""

    EVIDENT = auto()
    DAY_FIRST = auto()
    MONTH_FIRST = auto()
    YEAR_FIRST = auto()


class AmbiguousDate(ValueError):
    """A date can be read in several ways. The message is a clause that names them."""


class DateCell(NamedTuple):
    """The times that a cell may mean.

    :ivar readings: a time with a zone for each possible order, at least one.
    :ivar has_time: whether the cell gives a time. If not, the readings are at midnight.
    :ivar has_zone: whether the cell names a time zone.
    """

    readings: dict[Order, datetime]
    has_time: bool
    has_zone: bool

    def only_reading(self) -> datetime:
        """Return the time, or raise :class:`AmbiguousDate` if there are several."""
        times = list(dict.fromkeys(self.readings.values()))
        if len(times) > 1:
            words = " or ".join(f"{each.day} {each:%B %Y}" for each in times)
            digits = " or ".join(str(each.date()) for each in times)
            raise AmbiguousDate(f"it can mean {words}, so write the date as {digits}")
        return times[0]


def is_no_date(text: str) -> bool:
    """Return whether a cell is empty, or has MySQL's zeros for no date."""
    return not text or _NO_DATE.fullmatch(text) is not None


def parse_date(text: str, zone: tzinfo) -> DateCell:
    """Read a whole cell as a date with an optional time and zone.

    :param zone: the time zone to assume if the cell names none.
    :raises ValueError: if the cell has anything else, or the date does not exist.
    """
    text = one_line(text).lower()
    if len(text) > _CHARACTERS_MAX:
        raise ValueError("the text is too long for a date")
    if unix := _UNIX_TIME.fullmatch(text):
        moment = datetime.fromtimestamp(int(unix[1]), zone)
        return DateCell({Order.EVIDENT: moment}, has_time=True, has_zone=True)
    found = _TIME.search(text)
    clock = _parse_clock(found) if found else time()
    days: dict[Order, date] = {}
    for order, numbers in _split_day(text[: found.start()] if found else text).items():
        with suppress(ValueError):
            days[order] = date(*numbers)
    if not days:
        raise ValueError("the text is no date")
    zone = clock.tzinfo or zone
    readings = {order: datetime.combine(days[order], clock, zone) for order in days}
    return DateCell(readings, found is not None, clock.tzinfo is not None)


def _split_day(text: str) -> dict[Order, tuple[int, int, int]]:
    """Return the year, month and day for each order that a date's form allows."""
    for form in (_YEAR_FIRST, _COMPACT, _DAY_AND_NAME, _NAME_AND_DAY):
        if found := form.fullmatch(text):
            month = MONTHS.get(found["month"]) or int(found["month"])
            return {Order.EVIDENT: (int(found["year"]), month, int(found["day"]))}
    if not (found := _YEAR_LAST.fullmatch(text)):
        return {}
    first, second, last = map(int, found.group(1, 3, 4))
    is_short = len(found[4]) == 2
    if is_short and last > _SHORT_YEAR_MAX:
        return {}
    year = 2000 + last if is_short else last
    orders = {Order.DAY_FIRST: (year, second, first)}
    if found[2] != ".":
        orders[Order.MONTH_FIRST] = year, first, second
    if re.fullmatch(r"[0-5]\d-\d\d-\d\d\.?", text):
        orders[Order.YEAR_FIRST] = 2000 + first, second, last
    return orders


def _parse_clock(found: re.Match[str]) -> time:
    parts = found.groupdict("0")
    hour, minute, second = (int(parts[each]) for each in ("hour", "minute", "second"))
    if found["half"] == "a" and hour > 12:
        raise ValueError("the hour is not in the morning")
    if found["half"] and hour <= 12:
        hour = hour % 12 + 12 * (found["half"] == "p")
    if (hour, minute, second) == (24, 0, 0):  # The end of a day stays on that day.
        hour, minute, second = 23, 59, 59
    if not (found["utc"] or found["sign"]):
        return time(hour, minute, second)
    offset = timedelta(hours=int(parts["hours"]), minutes=int(parts["minutes"]))
    zone = timezone(-offset if found["sign"] == "-" else offset)
    return time(hour, minute, second, tzinfo=zone)
