"""Finds the tracking numbers in a note, and tells parcels from other labels.

A wrong number is mailed to the customer, so a doubtful one is reported and left out.
"""

import re
from typing import Final, NamedTuple

from cartnet.importer.uploads.tracking_numbers import find_fault

_NUMBER_LENGTHS: Final = range(8, 36)
_DOUBTFUL_LENGTH_MIN: Final = 10
"""The shortest number that counts if it is in groups, or could be an order's."""

_KEYWORDS: Final = re.compile(r"(?i)tracking number")
_URL_OR_DATE: Final = re.compile(r"https?://\S+|(?<![\w-])\d{4}-\d\d-\d\d(?![\d-])")
_CONTENTS: Final = re.compile(r"(?i)^.*? [x×] ?\d+\)? (?=shipped via )")  # noqa: RUF001
"""The list of products at the start of a note. Their names can contain any word."""

_CANDIDATE: Final = re.compile(
    r"""
    (?<![A-Za-z0-9])(?P<grouped>
        [A-Z]{2}(?:\ ?[0-9]){9}\ ?[A-Z]{2}\b  # A postal number: RR 123 456 785 DE
      | 1Z(?:\ ?[A-Z0-9]){8}(?:\ ?[0-9]){8}\b  # UPS: 1Z 999 AA1 01 2345 6784
      | (?:J?JD\ )?(?=[A-Z]*[0-9])[A-Z0-9]{1,7}
        (?:\ (?=[A-Z]*[0-9])[A-Z0-9]{1,7}\b
            (?![-/:.,][0-9]|\ (?i:x|kg|g|lbs?|oz|(?:item|parcel|package|day)s?)\b)
        )+
    )
    | [A-Za-z0-9]+(?:[.-][0-9][A-Za-z0-9]*|-[A-Za-z0-9]+)*
    """,
    re.VERBOSE,
)
_OTHER_NUMBER: Final = re.compile(
    r"(?i)(\b(ticket|case|claim|order|invoice|customer|account|rma|phone|tel|call)"
    r"( (number|no|nr|id|us|at|on|is))*[ .:#]*|\+)$"
)
"""The words before a number that identifies something else."""

_INDIRECT_OBJECT: Final = re.compile(
    r"(?i)\b(for|of|to) ([a-z]+ )?(order|customer)( is:?|:) $"
)
"""Words such as "for your order is", after which a long number is the parcel's."""

_SEPARATOR: Final = re.compile(r" ?[,;/&] ?|,? and ")
_CLAUSE_END: Final = re.compile(r"[,;.!?|](?= |$)|$")
_SENTENCE_END: Final = re.compile(r"[a-z]{3}[.!?] ")
_VOIDED: Final = r"void(ed|ing)?|cancell?(ed|ation)|refund(ed)?|deleted|invalid"
_NO_PARCEL: Final = re.compile(
    rf"(?i)\b({_VOIDED}|return(?! label (is )?(included|enclosed))|returned"
    r"|returns(?= (label|tracking))|retoure\w*|rma"
    r"|(ticket|case|claim|issue)(?= *$))\b"
)
_PARCEL: Final = re.compile(
    r"(?i)\b(replacement|outbound|new(?= *$| (\w+ )?(label|parcel|shipment)))\b"
    r"|[.;!] [^.;!]*\b(shipped|d[ei]spatched)\b"
)
_VOIDED_LATER: Final = re.compile(
    rf"(?i)[,;.!] (({_VOIDED})\b\W*$|(the |this )?(label|shipment|it)"
    rf" (was |is |has been )?({_VOIDED})\b)"
)


class Mention(NamedTuple):
    """The numbers that follow the words "tracking number".

    :ivar numbers: The numbers without spaces. There may be none.
    :ivar is_parcel: False for a return label or a voided label.
    """

    numbers: list[str]
    is_parcel: bool


def find_mentions(text: str) -> list[Mention]:
    """Judge each mention of a tracking number by the words around it."""
    text = _CONTENTS.sub("", _URL_OR_DATE.sub(" ", text))
    before, *parts = _KEYWORDS.split(text)
    mentions = []
    for count, part in enumerate(parts, 1):
        numbers, end = _first_numbers(part)
        clause_end = _CLAUSE_END.search(part, end)
        assert clause_end is not None, "the end of the text matches"
        # Without punctuation, the words between two numbers introduce the second.
        cut = clause_end.start() if clause_end[0] or count == len(parts) else end
        own, rest = part[:cut], part[cut:]
        is_void = bool(_NO_PARCEL.search(own + ".") or _VOIDED_LATER.match(rest))
        mentions.append(Mention(numbers, not is_void and _introduces_parcel(before)))
        before = _VOIDED_LATER.sub("", rest) if is_void else rest
    return mentions


def _introduces_parcel(words: str) -> bool:
    """Return false after "Return label", but true after "Label voided. New"."""
    doubts = list(_NO_PARCEL.finditer(words))
    return not doubts or _PARCEL.search(words, doubts[-1].end()) is not None


def _first_numbers(text: str) -> tuple[list[str], int]:
    """Return a sentence's first number or list of like numbers, and where that ends."""
    numbers: list[str] = []
    end = 0
    stop = _SENTENCE_END.search(text)
    for found in _CANDIDATE.finditer(text, 0, stop.end() if stop else len(text)):
        start, number = found.start(), found[0].replace(" ", "")
        is_short = found["grouped"] and len(number) < _DOUBTFUL_LENGTH_MIN
        if len(number) not in _NUMBER_LENGTHS or is_short or find_fault(number):
            continue
        if numbers:
            is_listed = _SEPARATOR.fullmatch(text, end, start)
            if not is_listed or len(number) != len(numbers[0]):
                break
        elif _is_other_number(text, found):
            continue
        numbers.append(number)
        end = found.end()
    return numbers, end


def _is_other_number(text: str, found: re.Match[str]) -> bool:
    """Return whether the words around a number assign it to a ticket or an order."""
    words = text[max(0, found.start() - 40) : found.start()]
    is_subject = text.startswith(" is ", found.end())
    if _INDIRECT_OBJECT.search(words) and not is_subject:
        return len(found[0]) < _DOUBTFUL_LENGTH_MIN
    return _OTHER_NUMBER.search(words) is not None
