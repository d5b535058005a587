"""Declares each setting once, as an annotated field of a dataclass.

This line gives a setting its key, type, validation, default and printed form::

    log_kept: Annotated[int, integer(1, LOG_KEPT_MAX)] = 10_000

The list of valid keys, the parser and ``cartnet config`` are all derived from it.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import cache
from operator import attrgetter
from typing import Any, Final, get_args, get_type_hints

from cartnet.config.sections import SECRET_PLACEHOLDER, Section

_URL_PASSWORD: Final = re.compile(r"(?<=//)([^:]*:).*(?=@)|([?&]\w*password=)[^&]*")


def _format_optional(value: object) -> str | None:
    return None if value is None else str(value)


@dataclass(frozen=True)
class Setting:
    """Maps one key of the configuration file to the field that it annotates.

    :ivar parse: validates the key in a section, and returns the field's value.
    :ivar format: returns the text for the field's value, or None to omit the key.
    :ivar key: the key, if it differs from the field's name.
    :ivar section: the name of the key's section. If a dataclass has keys in several
        sections, each of its settings must name one.
    :ivar is_required: whether the key must be present. If so, ``parse`` runs even for
        an absent key, and fails. Otherwise an absent key leaves the field at its
        default.
    :ivar print_before: if set, this setting is printed just before the named key.
        Otherwise settings are printed in the order of their fields.
    """

    parse: Callable[[Section, str], Any]
    format: Callable[[Any], str | None] = _format_optional
    key: str = ""
    section: str = ""
    is_required: bool = False
    print_before: str = ""

    def at(self, section: str, key: str = "") -> Setting:
        """Return a copy of this setting with the given section and, optionally, key."""
        return replace(self, section=section, key=key)


INLINE: Final = sentinel("INLINE")
"""Marks a field whose type is a nested dataclass with further settings."""


# --- Common kinds of setting ---------------------------------------------------------


def mask_secret(secret: str | bytes | None) -> str | None:
    """Format a secret as a placeholder that only shows whether it is set."""
    return SECRET_PLACEHOLDER if secret else None


def mask_url_password(url: str | None) -> str | None:
    return url and _URL_PASSWORD.sub(rf"\1\2{SECRET_PLACEHOLDER}", url)


def format_words(words: tuple[str, ...]) -> str | None:
    return " ".join(words) or None


def format_lines(text: str | None) -> str | None:
    """Indent the continuation lines of a multi-line value."""
    return text.replace("\n", "\n    ") if text else None


TEXT: Final = Setting(Section.text)
PATH: Final = Setting(Section.path)
URL: Final = Setting(Section.url)
SECRET: Final = Setting(Section.secret, mask_secret)
FLAG: Final = Setting(Section.flag, lambda flag: "yes" if flag else "no")
ENDPOINT: Final = Setting(Section.endpoint, lambda endpoint: endpoint or "none")


def integer(minimum: int, maximum: int) -> Setting:
    return Setting(lambda section, key: section.integer(key, minimum, maximum))


def seconds(minimum: float, maximum: float) -> Setting:
    return Setting(
        lambda section, key: section.seconds(key, minimum, maximum),
        # The parser does not accept exponents, which ``str`` might produce.
        lambda value: f"{value:.9f}".rstrip("0").rstrip("."),
    )


def choice(*choices: str) -> Setting:
    return Setting(lambda section, key: section.choice(key, choices))


# --- Deriving keys, parsers and printers ---------------------------------------------


@cache
def _annotations(owner: type) -> list[tuple[str, Any, Any]]:
    """Return each annotated field's name, type, and ``Setting`` or ``INLINE``."""
    return [
        (name, get_args(hint)[0], marker)
        for name, hint in get_type_hints(owner, include_extras=True).items()
        for marker in getattr(hint, "__metadata__", ())
    ]


def _declarations(owner: type, section: str) -> list[tuple[str, Setting]]:
    """Return the attribute path and setting of each key, in field order."""
    found = []
    for name, kind, marker in _annotations(owner):
        if marker is INLINE:
            inner = _declarations(kind, section)
            found += [(f"{name}.{path}", setting) for path, setting in inner]
        elif marker.section in ("", section):
            found.append((name, replace(marker, key=marker.key or name)))
    return found


def _in_printing_order(owner: type, section: str) -> list[tuple[str, Setting]]:
    found = _declarations(owner, section)
    keys = [setting.key for _, setting in found]

    def position(setting: Setting) -> tuple[int, bool]:
        return keys.index(setting.print_before or setting.key), not setting.print_before

    return sorted(found, key=lambda each: position(each[1]))


def list_keys(owner: type, section: str) -> tuple[str, ...]:
    """Return the keys that the class ``owner`` declares for a section."""
    return tuple(setting.key for _, setting in _in_printing_order(owner, section))


def parse_fields(owner: type, section: Section) -> dict[str, Any]:
    """Parse a section into keyword arguments for the class ``owner``.

    Fields whose keys are absent are omitted, so that they keep their defaults.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    fields = {}
    for name, kind, marker in _annotations(owner):
        if marker is INLINE:
            fields[name] = kind(**parse_fields(kind, section))
        elif marker.section in ("", section.name):
            key = marker.key or name
            if marker.is_required or section.has(key):
                fields[name] = marker.parse(section, key)
    return fields


def parse_inherited(
    owner: type,
    section: Section,
    names: Mapping[str, str],
    variables: Mapping[str, str],
) -> dict[str, Any]:
    """Parse the keys that a section omits, but that environment variables supply.

    :param names: the name of the variable for each key.
    """
    fields: dict[str, Any] = {}
    for key, name in names.items():
        if not section.has(key) and variables.get(name):
            inherited = Section(f"${name}", section.name, {key: variables[name]})
            fields |= parse_fields(owner, inherited)
    return fields


def format_fields(values: object, section: str) -> dict[str, str | None]:
    """Return the text of each key that a dataclass instance has in a section."""
    return {
        setting.key: setting.format(attrgetter(path)(values))
        for path, setting in _in_printing_order(type(values), section)
    }
