"""Splits an address line into its street and its house number."""

import re
from functools import cache
from typing import Final

from babel import Locale, localedata
from babel.languages import get_official_languages

from cartnet.importer.rows.text import one_line

_NUMBER_FIRST_COUNTRIES: Final = ("AU", "CA", "FR", "GB", "IE", "LU", "NZ", "US", "ZA")
_NUMBER_FIRST: Final = re.compile(
    r"(?P<number>\d+[a-z]?([-/]\d+[a-z]?| ?bis| ?ter| 1/2)?),? (?P<street>\D+)",
    re.IGNORECASE,
)
_NUMBER_LAST: Final = re.compile(
    r"(?P<street>[^\d,#]{3,}?),?( n([or]\.?|\.?[º°]))? ?(?P<number>"
    r"\d+( ?[a-z])?( ?[-/] ?(\d+[a-z]?|[a-z]))*([ -]?(bis|hs|i{2,3}))?)",
    re.IGNORECASE,
)

_DIGITS_IN_NAMES: Final = (
    r"\d+(st|nd|rd|th)",  # 5th Avenue
    r"^\d+(\.|e|de|ste)(?=[ -]?[^\W\d]{3})",  # 2e Wittenburgstraat
    r"(?<=[a-z] )(1[89]\d\d-)?1[89]\d\d(?=,? \d)",  # Plein 1945 12
    r"\b(route|highway|hwy|county road|state road) \d+",
)


def split_street(line: str, country: str) -> tuple[str, str]:
    """Return the street and the house number, which is empty if it is unclear."""
    if not country:
        return line, ""
    text = one_line(line)
    pattern = _NUMBER_FIRST if country in _NUMBER_FIRST_COUNTRIES else _NUMBER_LAST
    found = pattern.fullmatch(text)
    if found is None and re.search(r"\d\D+\d", text):
        # Hide the digits that belong to the street's name.
        masked = _numbered_names(country).sub(lambda name: "_" * len(name[0]), text)
        found = pattern.fullmatch(masked)
    if found is None:
        return line, ""
    return text[slice(*found.span("street"))], text[slice(*found.span("number"))]


@cache
def _numbered_names(country: str) -> re.Pattern[str]:
    """Return a pattern for the parts of a country's street names that have digits."""
    languages = filter(
        localedata.exists, get_official_languages(country, de_facto=True)
    )
    months = "|".join(
        re.escape(month)
        for language in ("en", *languages)
        for month in Locale.parse(language).months["format"]["wide"].values()
    )
    date = rf"\b\d\d?(\.|er|º)?[ -]?(de )?({months})\b( (de )?1[789]\d\d\b)?"
    return re.compile("|".join((date, *_DIGITS_IN_NAMES)), re.IGNORECASE)
