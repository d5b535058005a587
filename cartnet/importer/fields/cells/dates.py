"""Recognises dates, such as those that spreadsheets make of prices and SKUs."""

import re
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
MONTHS: Final = {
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
    parts = [int(each) if each.isdecimal() else MONTHS.get(each, -1) for each in words]
    return parts if -1 not in parts and any(1 <= each <= 12 for each in parts) else []


def names_month(text: str) -> bool:
    """Return whether a text is a date with a month's name, such as "Dez 99"."""
    return any(map(str.isalpha, text)) and bool(date_parts(text))
