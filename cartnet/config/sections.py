"""Splits an ini file into sections and validates their values.

For the manual:

An unknown section, an unknown key or a bad value aborts the start. The file is in
UTF-8, or in UTF-16 with a byte order mark. A comment is a whole line that starts with
``#`` or ``;``. Everything after ``=`` is the value, including quotation marks and
``#``, and an indented line continues the value::

    [shop]
    name = Muster AG
    address = Hauptstrasse 1
        3000 Bern
"""

import configparser
import re
import sys
from collections.abc import Mapping
from difflib import get_close_matches
from pathlib import Path
from typing import Final, NoReturn, override

from cartnet.config.ini_text import first_unprintable, likely_mistake
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import VACANT

CONFIGURATION_ERROR_CHARACTERS_MAX: Final = 1_000
"""A configuration error that is longer than this has its middle elided."""

_KEY_NAME: Final = re.compile(r"[^\s:]{1,30}(?![^\s:])")
"""Matches the first word of a key, unless that is too long to be a setting's name."""

_URL: Final = re.compile(r"https?://[!-~]+")

SECRET_PLACEHOLDER: Final = "(set)"
"""The placeholder that is printed in place of a secret.

A configuration that uses the placeholder as its secret is rejected.
"""

SECRET_KEYS: Final = frozenset(
    {"secret", "other_secret", "password", "metrics_token", "engine"}
    | {"secret_key", "publishable_key", "api_key", "webhook_secret"}
    | {"access_key", "encryption_key", "ping"}
)
"""The keys whose values never appear in an error, even if the key is misspelt."""

UNSET: Final = "-"
"""The value that means "not set". Some keys accept it instead of being omitted."""

_NUMBER: Final = re.compile(r"[0-9]{1,9}(\.[0-9]{1,9})?")
_INTEGER: Final = re.compile(r"[0-9]{1,18}")
_FLAGS: Final = {
    "yes": True,
    "no": False,
    "true": True,
    "false": False,
    "on": True,
    "off": False,
    "1": True,
    "0": False,
}


class ConfigurationError(Exception):
    """An invalid configuration. The message is one line that locates the problem."""

    @override
    def __str__(self) -> str:
        line, half = super().__str__(), CONFIGURATION_ERROR_CHARACTERS_MAX // 2
        return line if len(line) <= 2 * half else f"{line[:half]} ... {line[-half:]}"


def printable(text: str) -> str:
    """Return ``text`` for a message, as a ``repr`` if it is not printable."""
    return text if text.isprintable() else repr(text)


def _shorten_key(key: str) -> str:
    """Return the part of a key that an error may show.

    A line such as ``password: abc=`` puts a secret into the key.
    """
    name = found[0] if (found := _KEY_NAME.match(key)) else ""
    return key if name == key else f"{name}…"


def is_url(text: str) -> bool:
    """Return whether ``text`` is an HTTP or HTTPS URL."""
    return _URL.fullmatch(text) is not None


class Section:
    """The keys and values of one section, with typed accessors.

    An accessor raises :class:`ConfigurationError` for an invalid value, and treats an
    absent key as an empty one. The error names the file, section, key and value, and
    says what was expected.

    :ivar warnings: one line for each value that is accepted but probably a mistake.
    """

    def __init__(self, source: str, name: str, values: Mapping[str, str]) -> None:
        self.source = source
        self.name = name
        self.warnings: list[str] = []
        self._values = dict(values)

    def set_default(self, key: str, value: str) -> None:
        """Give ``key`` a value, unless the section has that key."""
        self._values.setdefault(key, value)

    def warn(self, key: str, problem: str) -> None:
        """Record a warning about ``key``; its value is not shown."""
        self.warnings.append(f"{self.source}: [{self.name}] {key}: {problem}")

    def warn_of_mistakes(self, known: tuple[str, ...]) -> None:
        """Warn about values that include a comment, quotes or an indented key."""
        for key, value in self._values.items():
            if mistake := likely_mistake(value):
                self.warn(key, mistake)
            for line in value.split("\n")[1:]:
                other, equals, _ = line.partition("=")
                if equals and other.strip() in known:
                    self.warn(
                        key,
                        f"the line with {other.strip()} is indented, so it is part of"
                        " this value; remove the indentation to make it a setting",
                    )

    def reject_unknown_keys(self, known: tuple[str, ...]) -> None:
        """Reject any key that is not in ``known``."""
        for key in self._values:
            if key not in known:
                suggestions = get_close_matches(_shorten_key(key).lower(), known, n=1)
                hint = f"; did you mean {suggestions[0]}?" if suggestions else ""
                self.reject(
                    key, f"unknown key; expected one of {', '.join(known)}{hint}"
                )

    def reject(self, key: str, expected: str) -> NoReturn:
        """Raise a :class:`ConfigurationError` for the value of ``key``."""
        name = _shorten_key(key)
        where = f"{self.source}: [{self.name}] {printable(name)}"
        if key not in self._values:
            raise ConfigurationError(f"{where} is missing: {expected}")
        value = repr(self._values[key])
        if name != key or get_close_matches(key.lower(), SECRET_KEYS) or "://" in value:
            value = "(not shown)"
        if "=" in self.raw(key).partition("\n")[2]:  # That setting may be a secret.
            value = "(not shown)"
            expected += " (an indented line with = is part of the value)"
        if mistake := likely_mistake(self.raw(key)):
            expected += f" ({mistake})"
        raise ConfigurationError(f"{where} = {value}: {expected}")

    def has(self, key: str) -> bool:
        return key in self._values

    def raw(self, key: str) -> str:
        """Return a value without validating it."""
        return self._values.get(key, "")

    def text(self, key: str) -> str:
        """Return one non-empty line of printable text."""
        value = self.raw(key)
        if not value or "\n" in value:
            self.reject(key, "expected one line of printable text that is not empty")
        if character := first_unprintable(value):
            self.reject(key, f"expected one line of printable text, not {character}")
        return value

    def optional_text(self, key: str) -> str | None:
        """Return one line of text, or None if the key is absent or ``-``."""
        return self.text(key) if self.has(key) and self.raw(key) != UNSET else None

    def words(self, key: str) -> tuple[str, ...]:
        """Return words separated by spaces or commas. ``-`` means no words."""
        words = tuple(self.text(key).replace(",", " ").split())
        return () if words == (UNSET,) else words

    def lines(self, key: str) -> str:
        """Return printable text, which may be empty or span lines."""
        value = self.raw(key).strip("\n")
        if character := first_unprintable(value.replace("\n", "")):
            self.reject(key, f"expected lines of printable text, not {character}")
        return value

    def path(self, key: str) -> Path:
        """Return a file path, encoded as UTF-8 if the locale cannot encode it."""
        value = self.text(key)
        encoding = sys.getfilesystemencoding()
        try:
            value.encode(encoding)
        except UnicodeEncodeError:
            value = value.encode().decode(encoding, "surrogateescape")
        return Path(value)

    def matching(self, key: str, pattern: str, expected: str) -> str:
        """Return the value, which must match ``pattern``.

        :param expected: the error message for a value that does not match.
        """
        if not re.fullmatch(pattern, self.raw(key)):
            self.reject(key, expected)
        return self.raw(key)

    def choice(self, key: str, choices: tuple[str, ...]) -> str:
        """Return one of ``choices``."""
        if self.raw(key) not in choices:
            self.reject(key, f"expected {' or '.join(choices)}")
        return self.raw(key)

    def flag(self, key: str) -> bool:
        """Return a boolean, written as yes/no, true/false, on/off or 1/0."""
        value = self.raw(key).lower()
        if value not in _FLAGS:
            self.reject(key, "expected yes or no")
        return _FLAGS[value]

    def seconds(self, key: str, minimum: float, maximum: float) -> float:
        """Return a duration in seconds within the given bounds."""
        value = self.raw(key)
        if not _NUMBER.fullmatch(value) or not minimum <= float(value) <= maximum:
            self.reject(key, f"expected from {minimum:g} to {maximum:g} seconds")
        return float(value)

    def integer(self, key: str, minimum: int, maximum: int) -> int:
        """Return a non-negative integer within the given bounds."""
        value = self.raw(key)
        if not _INTEGER.fullmatch(value) or not minimum <= int(value) <= maximum:
            self.reject(key, f"expected a whole number from {minimum} to {maximum}")
        return int(value)

    def url(self, key: str) -> str:
        """Return an HTTP or HTTPS URL."""
        if not is_url(self.raw(key)):
            self.reject(key, "expected https://... or http://...")
        return self.raw(key)

    def addresses(self, key: str) -> tuple[str, ...]:
        """Return a space-separated list of ``host:port`` addresses.

        A ``-`` stands for a removed replica.
        """
        addresses = tuple(self.raw(key).split())
        given = [address for address in addresses if address != VACANT]
        if not given:
            self.reject(key, "expected one host:port or more, separated by spaces")
        for address in given:
            try:
                split(address)
            except ValueError as error:
                self.reject(key, f"expected host:port; {error}")
        return addresses

    def endpoint(self, key: str) -> str | None:
        """Return a server endpoint string, or None for ``none``."""
        value = self.raw(key)
        if value == "none":
            return None
        try:
            parse_endpoint(value)
        except ValueError as error:
            self.reject(
                key,
                "expected none or a Twisted server endpoint string, such as"
                f" tcp:8023:interface=127.0.0.1; {error}",
            )
        return value

    def secret(self, key: str) -> str:
        """Return a secret: one non-empty line of printable characters."""
        value = self.raw(key)
        if value == SECRET_PLACEHOLDER:
            self.reject(key, f"expected the secret itself, not the placeholder {value}")
        if not value or not value.isprintable():
            self.reject(
                key, "expected one line of printable characters that is not empty"
            )
        return value


def read_ini(text: str, source: str) -> dict[str, dict[str, str]]:
    """Parse ``[section]`` headers, ``key = value`` lines and continuation lines."""
    parser = configparser.ConfigParser(
        delimiters=("=",),
        interpolation=None,
        empty_lines_in_values=False,
        default_section="",  # No header can have this name.
    )
    parser.optionxform = str  # type: ignore[assignment,method-assign] # keeps the case
    # The library's errors quote the line, which may hold a secret, so none is chained.
    try:
        parser.read_string(text)
    except configparser.DuplicateSectionError as error:
        line, problem = error.lineno, f"[{printable(str(error.section))}] appears twice"
    except configparser.DuplicateOptionError as error:
        line, key = error.lineno, _shorten_key(error.option)
        problem = f"{printable(key) or '='} appears twice in its section"
    except configparser.MissingSectionHeaderError as error:
        line, problem = error.lineno, "expected a [section] first"
    except configparser.ParsingError as error:
        line, problem = error.errors[0][0], "expected [section] or key = value"
    else:
        return {name: dict(parser[name]) for name in parser.sections()}
    raise ConfigurationError(f"{source}: line {line}: {problem}")
