"""Decides whether a text from another program is one whole tracking number."""

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Final

SPREADSHEET_DIGITS: Final = 15
"""The digits that a spreadsheet keeps of a number. It turns the others into zeros."""

ROUNDED: Final = "A spreadsheet has rounded this number. Upload the original export."

_SHORTEST: Final = 8
_LONGEST: Final = 35
_SUSPICIOUS_ZEROS: Final = 3

_URL: Final = re.compile(r"https?://[!-~]+")
_NUMBER: Final = re.compile(r"\w[\w ./-]*", re.ASCII)
_ROUNDED: Final = re.compile(r"(?i)\d([.,]\d+E\+?|E\+)\d+|[1-9]\d{14}0{5,}")
_SHORTENED: Final = re.compile(r"(?i)\.\.|^x{4}|x{4}$")
_DATE_OR_AMOUNT: Final = re.compile(
    r"([A-Za-z]+ )*((\d\d?[./-]){2}(20)?\d\d|20\d\d([./-]\d\d?){2}|\d{1,6}\.\d\d?)"
)


def find_fault(text: str) -> str | None:
    """Return a sentence that says why a text is not one whole tracking number, if so.

    A number may be written in groups, follow its carrier's name, or be a link. Carriers
    have no common format, so only recognisable damage counts as a fault.
    """
    if _URL.fullmatch(text) and re.search("[0-9]", text):
        return None
    if _ROUNDED.fullmatch(text) or _ROUNDED.fullmatch(re.sub("[ .,]", "", text)):
        return ROUNDED
    if not (_NUMBER.fullmatch(text) and re.search("[1-9]", text)):
        return "The row needs exactly one tracking number."
    if _SHORTENED.search(text):
        return "A part of this number is missing. Upload the original export."
    if _DATE_OR_AMOUNT.fullmatch(text):
        return "This is a date or an amount, not a tracking number."
    parts = [part for part in re.split("[ /]", text) if re.search("[0-9]", part)]
    lengths = [sum(map(str.isalnum, part)) for part in parts]
    if sum(n >= _SHORTEST for n in lengths) > 1 or sum(lengths) > _LONGEST:
        return "These are several numbers. Give each parcel a row of its own."
    return None


def find_rounded(numbers: Iterable[str]) -> set[str]:
    """Return those of a file's numbers whose last digits a spreadsheet has zeroed.

    One number may end in a zero or two by chance. A spreadsheet rounds them all, so the
    numbers of one length are judged together.
    """
    by_length = defaultdict(set)
    for number in numbers:
        if number.isdecimal() and not number.startswith("0"):
            by_length[len(number)].add(number)
    rounded: set[str] = set()
    for alike in by_length.values():
        endings = "".join(number[SPREADSHEET_DIGITS:] for number in alike)
        if len(endings) >= _SUSPICIOUS_ZEROS and not endings.strip("0"):
            rounded |= alike
    return rounded
