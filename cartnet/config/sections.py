"""Splits an ini file into sections and validates their values."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from difflib import get_close_matches
from pathlib import Path
from typing import Final, NoReturn

from typing_extensions import override

from cartnet.config.ini_text import first_unprintable, likely_mistake, with_line_feeds
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import VACANT

CONFIGURATION_ERROR_CHARACTERS_MAX: Final = 1_000
"""A configuration error that is longer than this has its middle elided."""


KEYS: Final[dict[str, tuple[str, ...]]] = {
    "cluster": (
        "name",
        "data",
        "logs",
        "prefer",
        "secret",
        "other_secret",
        "engine",
        "tls",
        "tls_certificate",
        "tls_key",
        "tls_authority",
        "listen",
    ),
    "timing": ("heartbeat", "election_timeout", "request_timeout", "log_kept"),
    "balancer": ("replicas",),
    "inventory": ("replicas",),
    "console": ("listen", "metrics_token", "pictures", "proxies"),
    "admin": ("listen", "password", "chaos"),
    "operator": ("password",),
    "shop": (
        "name",
        "url",
        "currency",
        "decimals",
        "timezone",
        "address",
        "pages",
        "accept",
        "guests",
        "ask",
        "payment",
        "payment_minutes",
        "unpaid_pieces",
        "payment_url",
        "payment_text",
        "shipping",
        "shipping_free_from",
        "tax",
        "idle_minutes",
        "address_limit",
        "account_limit",
    ),
    "backup": ("folder", "hours", "keep"),
    "mail": ("server", "port", "tls", "user", "password", "from", "owner"),
}
SHARD_KEYS: Final = ("replicas",)
WEBHOOK_KEYS: Final = ("url", "secret")
_HEADER: Final = re.compile(r"\[(.+)\]")
_SHARD_SECTION: Final = re.compile(r"shard:(s[1-9][0-9]{0,5})")
_WEBHOOK_SECTION: Final = re.compile(r"webhook:[A-Za-z0-9._-]{1,64}")
_URL: Final = re.compile(r"https?://[!-~]+")

SECRET_PLACEHOLDER: Final = "(set)"
"""The placeholder that is printed for a secret. It is rejected as a secret."""

SECRET_KEYS: Final = frozenset(
    {"secret", "other_secret", "password", "metrics_token", "engine"}
)

_NUMBER: Final = re.compile(r"[0-9]{1,9}(\.[0-9]{1,9})?")
_TOKEN: Final = re.compile(r"[!-~]+")
_WHOLE: Final = re.compile(r"[0-9]{1,18}")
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


def is_url(text: str) -> bool:
    """Return whether ``text`` is an HTTP or HTTPS URL."""
    return _URL.fullmatch(text) is not None


class Section:
    """The keys and values of one section, with typed accessors.

    An accessor raises :class:`ConfigurationError` for an invalid value. The error names
    the file, section, key and value, and says what was expected.

    :ivar warnings: one line for each value that is accepted but probably a mistake.
    """

    def __init__(self, source: str, name: str, values: Mapping[str, str]) -> None:
        self.source = source
        self.name = name
        self.warnings: list[str] = []
        self._values = values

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
                        " this value",
                    )

    def reject_unknown_keys(self, known: tuple[str, ...]) -> None:
        """Reject any key that is not in ``known``."""
        for key in self._values:
            if key not in known:
                suggestions = get_close_matches(key.lower(), known, n=1)
                hint = f"; did you mean {suggestions[0]}?" if suggestions else ""
                self.reject(
                    key, f"unknown key; expected one of {', '.join(known)}{hint}"
                )

    def reject(self, key: str, expected: str) -> NoReturn:
        """Raise a :class:`ConfigurationError` for the value of ``key``."""
        value = repr(self._values[key]) if key in self._values else "(nothing)"
        # Also hide the value of a misspelt secret key.
        is_secret = get_close_matches(key.lower(), SECRET_KEYS) or "://" in value
        if key in self._values and is_secret:
            value = "(not shown)"
        if mistake := likely_mistake(self._values.get(key, "")):
            expected += f" ({mistake})"
        raise ConfigurationError(
            f"{self.source}: [{self.name}] {printable(key)} = {value}: {expected}"
        )

    def text(self, key: str, default: str) -> str:
        """Return one non-empty line of printable text."""
        value = self._values.get(key, default)
        if not value or "\n" in value:
            self.reject(key, "expected one line of printable text, not empty")
        if character := first_unprintable(value):
            self.reject(key, f"expected one line of printable text, not {character}")
        return value

    def lines(self, key: str) -> str:
        """Return printable text that may span lines; empty if the key is absent."""
        value = self._values.get(key, "").strip("\n")
        if character := first_unprintable(value.replace("\n", "")):
            self.reject(key, f"expected lines of printable text, not {character}")
        return value

    def path(self, key: str, default: str) -> Path:
        """Return a path. If the locale cannot encode it, UTF-8 is used."""
        value = self.text(key, default)
        encoding = sys.getfilesystemencoding()
        try:
            value.encode(encoding)
        except UnicodeEncodeError:
            value = value.encode().decode(encoding, "surrogateescape")
        return Path(value)

    def identifier(self, key: str, default: str) -> str:
        """Return an identifier that is safe in file names and protocol lines."""
        value = self.text(key, default)
        if not re.fullmatch(r"[A-Za-z0-9._-]{1,64}", value):
            self.reject(key, "expected 1 to 64 of A-Z a-z 0-9 . _ -")
        return value

    def choice(self, key: str, default: str, choices: tuple[str, ...]) -> str:
        """Return one of ``choices``."""
        value = self._values.get(key, default)
        if value not in choices:
            self.reject(key, f"expected {' or '.join(choices)}")
        return value

    def flag(self, key: str, default: bool) -> bool:
        """Return a boolean, written as yes/no, true/false, on/off or 1/0."""
        value = self._values.get(key)
        if value is None:
            return default
        if value.lower() not in _FLAGS:
            self.reject(key, "expected yes or no")
        return _FLAGS[value.lower()]

    def seconds(
        self, key: str, default: float, minimum: float, maximum: float
    ) -> float:
        """Return a duration in seconds within the given bounds."""
        value = self._values.get(key)
        if value is None:
            return default
        if not _NUMBER.fullmatch(value) or not minimum <= float(value) <= maximum:
            self.reject(
                key, f"expected seconds, a number from {minimum:g} to {maximum:g}"
            )
        return float(value)

    def integer(self, key: str, default: int, minimum: int, maximum: int) -> int:
        """Return a non-negative integer within the given bounds."""
        value = self._values.get(key)
        if value is None:
            return default
        if not _WHOLE.fullmatch(value) or not minimum <= int(value) <= maximum:
            self.reject(key, f"expected a whole number from {minimum} to {maximum}")
        return int(value)

    def has(self, key: str) -> bool:
        """Return whether ``key`` is set."""
        return key in self._values

    def optional_integer(self, key: str, minimum: int, maximum: int) -> int | None:
        """Return an integer within the given bounds, or None if the key is absent."""
        return self.integer(key, 0, minimum, maximum) if key in self._values else None

    def url(self, key: str) -> str | None:
        """Return an HTTP or HTTPS URL, or None if the key is absent."""
        value = self._values.get(key)
        if value is not None and not is_url(value):
            self.reject(key, "expected https://... or http://...")
        return value

    def addresses(self, key: str) -> tuple[str, ...]:
        """Return a space-separated list of ``host:port`` addresses.

        A ``-`` stands for a removed replica.
        """
        addresses = tuple(self._values.get(key, "").split())
        given = [address for address in addresses if address != VACANT]
        if not given:
            self.reject(key, "expected one host:port or more, with blanks between them")
        for address in given:
            try:
                split(address)
            except ValueError as error:
                self.reject(key, f"expected host:port; {error}")
        return addresses

    def listen(self, key: str) -> str | None:
        """Return a server endpoint string, or None if it is ``none`` or absent."""
        value = self._values.get(key, "none")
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

    def secret(
        self, key: str, minimum: int = 1, maximum: int | None = None
    ) -> str | None:
        """Return a secret of the given length, or None if the key is absent."""
        value = self._values.get(key)
        if value is None:
            return None
        if value == SECRET_PLACEHOLDER:
            self.reject(
                key,
                f"expected the secret itself; {SECRET_PLACEHOLDER} only stands for one",
            )
        if len(value) < minimum or (maximum is not None and len(value) > maximum):
            bound = (
                f"{minimum} to {maximum}"
                if maximum is not None
                else f"at least {minimum}"
            )
            self.reject(key, f"expected {bound} characters")
        if not value.isprintable():
            self.reject(key, "expected one line of printable characters")
        return value

    def token(self, key: str) -> str | None:
        """Return a secret that is valid in an HTTP header."""
        value = self.secret(key)
        if value is not None and not _TOKEN.fullmatch(value):
            self.reject(key, "expected ASCII letters, digits and signs, without blanks")
        return value


def parse_sections(text: str, source: str) -> dict[str, Section]:
    """Split an ini file into sections. Those in ``KEYS`` are always present.

    :raises ConfigurationError: for invalid syntax or an unknown section or key.
    """
    sections = {name: Section(source, name, {}) for name in KEYS}
    for name, values in read_ini(with_line_feeds(text), source).items():
        shard = _SHARD_SECTION.fullmatch(name)
        known = SHARD_KEYS if shard else KEYS.get(name)
        if _WEBHOOK_SECTION.fullmatch(name):
            known = WEBHOOK_KEYS
        if known is None:
            expected = ", ".join(f"[{each}]" for each in KEYS)
            raise ConfigurationError(
                f"{source}: [{printable(name)}]: unknown section; expected {expected},"
                " [webhook:NAME], or [shard:s1], [shard:s2], ..."
            )
        sections[name] = Section(source, name, values)
        sections[name].reject_unknown_keys(known)
        sections[name].warn_of_mistakes(known)
    return sections


def read_ini(text: str, source: str) -> dict[str, dict[str, str]]:
    """Parse ``[section]`` headers, ``key = value`` lines and continuation lines.

    ``configparser`` accepts the same syntax, but takes quadratic time in the whitespace
    of a line and in the number of invalid lines.
    """
    sections: dict[str, dict[str, list[str]]] = {}
    section: dict[str, list[str]] | None = None
    value: list[str] | None = None
    depth = 0
    for number, line in enumerate(text.split("\n"), 1):
        content = line.strip()
        if not content or content[0] in "#;":
            value = None
            continue
        indent = len(line) - len(line.lstrip())
        if value is not None and indent > depth:
            value.append(content)
            continue
        value, depth = None, indent
        header = _HEADER.match(content)
        key, equals, first = (part.strip() for part in content.partition("="))
        if header is not None:
            problem = (
                f"[{printable(header[1])}] stands twice"
                if header[1] in sections
                else ""
            )
            section = sections[header[1]] = {}
        elif section is None:
            problem = "expected a [section] first"
        elif not (key and equals):
            problem = "expected [section] or key = value"
        else:
            problem = (
                f"{printable(key)} stands twice in its section"
                if key in section
                else ""
            )
            value = section[key] = [first]
        if problem:
            raise ConfigurationError(f"{source}: line {number}: {problem}")
    return {
        name: {key: "\n".join(lines) for key, lines in section.items()}
        for name, section in sections.items()
    }
