"""The code page in which Excel on Windows saves a text file, by region."""

from typing import Final

from babel.core import get_global

WESTERN: Final = "cp1252"

_BY_SCRIPT: Final = {
    "Cyrl": "cp1251",
    "Grek": "cp1253",
    "Hebr": "cp1255",
    "Arab": "cp1256",
    "Thai": "cp874",
    "Jpan": "cp932",
    "Kore": "cp949",
    "Hans": "gb18030",
    "Hant": "big5",
}

_BY_LANGUAGE: Final = {
    **dict.fromkeys("bs cs hr hu pl ro sk sl sq sr tk".split(), "cp1250"),
    **dict.fromkeys(("az", "tr", "uz"), "cp1254"),
    **dict.fromkeys(("et", "lt", "lv"), "cp1257"),
    "vi": "cp1258",
}
"""The languages in the Latin script that do not use the Western code page."""


def code_page_of(country: str | None, language: str | None) -> str:
    """Return the name of the Windows code page that is usual in a country.

    :param language: decides instead, if ``country`` is None.
    """
    likely = get_global("likely_subtags")
    tag = f"und_{country}" if country else (language or "").replace("-", "_")
    locale = likely.get(tag) or likely.get(tag.partition("_")[0], "en_Latn")
    spoken, script, *_ = locale.split("_")
    return _BY_SCRIPT.get(script) or _BY_LANGUAGE.get(spoken, WESTERN)
