"""The languages that the owner can choose from."""

from functools import lru_cache

import msgspec
from babel import Locale
from babel.localedata import locale_identifiers

from cartnet.base.translations import translated_languages


class Language(msgspec.Struct, frozen=True):
    """A choice for the setting ``language``, with its native name, such as Deutsch."""

    tag: str
    name: str
    english_name: str


class Languages(msgspec.Struct, frozen=True):
    """The languages that the shop has translations for."""

    languages: list[Language]


async def list_languages(_context: object) -> Languages:
    """Return each translated language, followed by its regional variants."""
    return _describe(*translated_languages())


def language_tags() -> set[str]:
    """Return the tags that :func:`list_languages` offers."""
    return {each.tag for each in _describe(*translated_languages()).languages}


@lru_cache(1)
def _describe(*tags: str) -> Languages:
    english = Locale("en")
    languages: dict[str, Language] = {}
    for tag in tags:
        locale = Locale.parse(tag, sep="-")
        name, english_name = locale.display_name or tag, locale.english_name or tag
        languages[tag] = Language(tag, name, english_name)
        # Loading hundreds of regional locales just for their names would take seconds.
        for identifier in sorted(locale_identifiers()):
            language, _, country = identifier.replace("_", "-").rpartition("-")
            if language == tag and len(country) == 2:
                languages[f"{tag}-{country}"] = Language(
                    f"{tag}-{country}",
                    f"{name} ({locale.territories.get(country, country)})",
                    f"{english_name} ({english.territories.get(country, country)})",
                )
    return Languages(list(languages.values()))
