"""Recognises dates, such as those that spreadsheets make of prices and SKUs."""

from __future__ import annotations

import re
from datetime import date
from typing import Final

_MONTH_NAMES: Final = (
    "jan january januar jän janv ene gen sty янв",
    "feb february februar févr fev lut фев",
    "mar march mär märz mrz mars mrt мар",
    "apr april avr abr kwi апр",
    "may mai mei mag maj май",
    "jun june juni juin giu cze июн",
    "jul july juli juil lug lip июл",
    "aug august août ago sie авг",
    "sep sept september wrz сен",
    "oct october okt oktober ott paź окт",
    "nov november lis ноя",
    "dec december dez dezember déc dic gru дек",
)
_MONTHS: Final = {
    name: number
    for number, names in enumerate(_MONTH_NAMES, 1)
    for name in names.split()
}
_PART: Final = r"((?:19|20)[0-9]{2}(?![0-9])|[0-9]{1,2}(?![0-9])|[^\W\d_]{3,9}+)"
_GAP: Final = r"[-./ ]{0,2}"
_DATE: Final = re.compile(
    rf"{_PART}{_GAP}{_PART}(?:{_GAP}{_PART})?\.?(?:[ t]00:00:00)?"
)


def date_parts(text: str) -> list[int]:
    """Return the two or three numbers of a text that may be a date, or else none."""
    match = _DATE.fullmatch(text.lower())
    words = filter(None, match.groups() if match else ())
    parts = [int(each) if each.isdecimal() else _MONTHS.get(each, -1) for each in words]
    return parts if -1 not in parts and any(1 <= each <= 12 for each in parts) else []


def names_month(text: str) -> bool:
    """Return whether a text is a date with a month's name, such as "Dez 99"."""
    return any(map(str.isalpha, text)) and bool(date_parts(text))


def parse_named_month(text: str) -> date | None:
    """Return the date of a text such as "1 May 2030", or None for any other form.

    :raises ValueError: if the text has no day, or one that does not exist.
    """
    text = text.replace(", ", " ")
    if not (names_month(text) and re.search(r"\d{4}$", text)):
        return None
    first, second, year = date_parts(text)
    month, day = (first, second) if text[0].isalpha() else (second, first)
    return date(year, month, day)
