"""What a program that was written for the release misses in today's answers.

New fields, lines, columns and words may be there. What is missing or different is a
:class:`Difference`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

VARY: Final = frozenset(
    {
        *("at", "placed_at", "revision", "version", "retry_after", "Retry-After"),
        *("term", "commit", "applied", "first", "last", "match", "writes"),
        *("digest_index", "uptime_seconds", "writes_per_second", "database_bytes"),
        *("connections", "queue_depth", "websockets", "loop_delay_ms", "digests"),
        *("requests_per_second", "errors_per_second", "X-Request-Id"),
        *("created_at", "ends_at", "pay_by", "speaks", "waiting"),
    }
)
"""Fields that differ from run to run: of them the type is compared."""

VARY_OR_NULL: Final = frozenset(
    {
        "digest",
        "lag",
        "write_p50_ms",
        "write_p99_ms",
        "p50_ms",
        "p99_ms",
        "failing_since",
        "why",
    }
)
"""Those that are null for a while."""

FOR_PEOPLE: Final = frozenset({"message", "err"})
"""Texts in which new words may stand anywhere, since what they list grows."""

PATTERNS: Final = {
    r"\b(s\d|it)\.[\w-]{43}(?![\w-])": r"\1.TOKEN",
    r"\b[0-9a-f]{16}-\d+\b": "ORDER",
    r"\b\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?\b": "TIME",
    r"\bcartnet \d[\w.]*": "cartnet VERSION",
    r"\bthis release [^:]*": "this release ...",
    r"serving after .*": "serving",
    r" p50=\S+ ms p99=\S+ ms": "",
    r"\bdigest=\w+\.\.\. after \d+": "digest=HEX... after N",
    r"\b(in|up) \d+ s\b": r"\1 N s",
    r"\b(\w+)=\d+\b": r"\1=N",
    r"\b(pid|PID|format|revision) \d+": r"\1 N",
    r"^\d{10}-": "TIME-",
    r"\bgroups, \d+ rows\b": "groups, N rows",
    r"\b\d+ bytes\b": "N bytes",
}
"""What differs from run to run within texts, and what stands for it."""

CHARACTERS_SHOWN: Final = 200
"""Of each side of a difference."""


@dataclass(frozen=True)
class Difference:
    """One thing that has changed.

    :ivar request: the line of the conversation.
    :ivar at: which part of its answer, such as ``ok.items.0.price``.
    :ivar released: what the release says there, and ``today`` what is said now, with
        placeholders for what differs from run to run.
    """

    request: str
    at: str
    released: str
    today: str


def plain(value: Any, names: Mapping[str, str], key: str = "") -> Any:
    """An answer with placeholders for what differs from run to run.

    :param names: the names that stand for what was known before, such as ports.
    """
    if key in VARY or (key in VARY_OR_NULL and value is not None):
        return f"({type(value).__name__})"
    match value:
        case {"samples": list(), "timeline": list()}:
            # The console's history of the last seconds depends on the moment.
            return {name: f"({type(part).__name__})" for name, part in value.items()}
        case dict():
            return {name: plain(part, names, name) for name, part in value.items()}
        case [{"kind": _, "text": _}, *_] if key == "timeline":
            # What has happened when depends on the moment; that somebody leads has.
            event = next(event for event in value if event["kind"] == "leader")
            return [{name: f"({type(part).__name__})" for name, part in event.items()}]
        case [str(), *_] if key == "lines":
            return ["(of a log)"]
        case list():
            return [plain(part, names) for part in value]
        case str():
            for name, part in names.items():
                value = re.sub(rf"(?<!\w){re.escape(part)}(?!\w)", f"{{{name}}}", value)
            for pattern, placeholder in PATTERNS.items():
                value = re.sub(pattern, placeholder, value)
    return value


def differences(
    request: str, released: Any, today: Any, at: str = ""
) -> Iterator[Difference]:
    """What a plain answer of the release has, and today's has not, or has otherwise."""
    key = at.rpartition(".")[2]
    match released, today:
        case _, {"failed": why} if not at:
            yield Difference(request, at, "(an answer)", why)
        case dict(), dict():
            for name, part in released.items():
                where = f"{at}.{name}" if at else name
                if name in today:
                    yield from differences(request, part, today[name], where)
                else:
                    yield _difference(request, where, part, "(missing)")
        case list(), list() if len(released) == len(today):
            for n, pair in enumerate(zip(released, today, strict=True)):
                yield from differences(request, *pair, f"{at}.{n}")
        case str(), str() if {released, today} == ENDED:
            return
        case str(), str() if _are_for_people(request, key, released):
            if not _has_all(released.split(), today.split()):
                yield _difference(request, at, released, today)
        case str(), str() if "\n" in released:
            lines = iter(today.splitlines())
            for line in released.splitlines():
                if not any(_begins(each, line) for each in lines):
                    yield _difference(request, at, line, today)
                    return
        case _ if key in VARY_OR_NULL and None in (released, today):
            return
        case _ if (type(released), released) != (type(today), today):
            yield _difference(request, at, released, today)


ENDED: Final = {
    "The session is unknown or has ended; log in again.",
    "the session has ended: log in",
}
"""What a WebSocket of either version says of a session that has ended: the one if the
shard's feed tells it first, the other if the console does."""


def _difference(request: str, at: str, released: Any, today: Any) -> Difference:
    shown = (str(side)[:CHARACTERS_SHOWN] for side in (released, today))
    return Difference(request, at, *shown)


def _are_for_people(request: str, key: str, released: str) -> bool:
    return key in FOR_PEOPLE or "--help" in request or released.startswith("error: ")


def _has_all(few: list[str], many: list[str]) -> bool:
    """Whether ``many`` has all words of ``few``, in their order, whatever is between
    them and whichever comma follows them."""
    rest = (each.strip(",;.") for each in many)
    return all(each.strip(",;.") in rest for each in few)


def _begins(line: str, released: str) -> bool:
    """Whether a line has the columns of another, and perhaps more."""
    columns = released.split()
    return line.split()[: len(columns)] == columns
