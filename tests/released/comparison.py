"""Finds the differences between a release's responses and today's that break programs.

Statuses, error codes, details, fields, columns and keywords must match. New fields,
lines and trailing columns are allowed.

Prose, such as an error message or a help text, may be reworded. It must keep its prefix
(``error:`` or ``cartnet:``), and every option, name and number that it mentions.
"""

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
        *("first_tried_at", "received_at", "access_key", "Date", "Time"),
        *("started_at", "ordered_at", "written_at", "paid_at", "supplied_at", "date"),
        *("acknowledged_at", "resolved_at", "due_by", "free_bytes", "folder"),
        *("starts_at", "recorded_since", "began_at", "lost_since", "modified_at"),
        *("expires_at", "qr_code", "last_order_at", "used_at", "free_inodes"),
        *("seconds_left", "age", "due_at"),
    }
)
"""Fields that differ from run to run. Only their types are compared."""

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
"""Fields that differ from run to run, and that may also be null for a while."""

NEW_NAMES: Final = {
    "rights": ["settings", "packing"],
    "fields": [
        *("extra_categories", "preorder_date", "text_field", "variant_position"),
        *("shipping_class", "lead_days"),
        *("filter_values", "seo_title", "seo_description"),
        *("scheduled_sale", "available_from"),
    ],
}
"""Fields that list names, and those that may follow the names in an old archive."""

PROSE_PATHS: Final = re.compile(
    r"(.+\.)?(message|(errors|bad_rows)\.\d+\.reason|notices\.\d+\.text)|err"
)
"""The paths of error messages, an import's remarks and a command's standard error."""

CHECK_LINE: Final = re.compile(
    r"(?m)^([SL]\d+|feeds) .*?(?:( ok| WRONG| not seen)\b.*)?$"
)
"""A line of ``cartnet check``: an id, a title (prose), a verdict, a summary (prose)."""

DATA: Final = re.compile(r"replicas = .*|\d+ (?:new|changed|removed)\b")
"""Data within advice: a line to paste into the configuration, or an import's counts."""

REPORTS: Final = re.compile(
    r"cartnet (import-catalog|backup|restore|certs) |admin> (add|remove)-replica"
)
"""Requests whose output is one summary line, followed by advice in prose."""

PREFIX: Final = re.compile(r"(error|cartnet|usage): ", re.IGNORECASE)
"""The beginnings by which a script recognises an error."""

FACT: Final = re.compile(
    r"(?<![\w-])--?[a-z][\w-]*"  # An option.
    r"|\{\w+\}"  # A placeholder for a port or an id.
    r"|[\w/-]+\.[a-z]+\b"  # A file name.
    r"|\w*[\d_]\w*"  # A number, or a name such as s1r0 or add_to_cart.
)
"""The parts of prose that rewording must keep."""

SUBCOMMAND: Final = re.compile(r"(?m)^    ([a-z][a-z-]*)(?:  |$)")
"""A subcommand in the output of ``cartnet --help``."""

PATTERNS: Final = {
    r"\b(s\d|it)\.[\w-]{43}(?![\w-])": r"\1.TOKEN",
    r"\bcs_test_\w+": "STRIPE_SESSION",
    r"\bdu_\w+": "STRIPE_DISPUTE",
    r"\berased-[0-9a-f]{6}\b": "FINGERPRINT",  # It depends on the order's id.
    r"\brename-[0-9a-f]{32}\b": "RENAME_JOB",
    r"(?:\b|(?<=wc_order_))[0-9a-f]{16}-\d+\b": "ORDER",
    r"\b[a-z2-7]{4}(-[a-z2-7]{4}){3,5}$": "ONE_TIME_CODE",
    r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d$": "WOOCOMMERCE_TIME",
    r"\b\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?\b": "TIME",
    r"\bplaced on \w+ \d+, \d{4}, .*": "placed on TIME",
    r"\bcartnet \d[\w.]*": "cartnet VERSION",
    r"\b0\.1\.0\s+(to|or)\s+0\.\d+\.0\b": "EARLIER RELEASES",
    r"\bthis release [^:]*": "this release ...",
    r"\brefuses releases before \d[\w.]*": "refuses releases before VERSION",
    r"serving after .*": "serving",
    r" p50=\S+ ms p99=\S+ ms": "",
    r"\bdigest=\w+\.\.\. after \d+": "digest=HEX... after N",
    r"\b(in|up) \d+ s\b": r"\1 N s",
    r"\b(\w+)=\d+\b": r"\1=N",
    r"\busers=-": "users=N",
    r"\b(pid|PID|format|revision|commit index) \d+": r"\1 N",
    r"^\d{10}-": "TIME-",
    r"\bgroups, \d+ rows\b": "groups, N rows",
    r"\b\d+ bytes\b": "N bytes",
    # An export's digest names the shop, whose id is random. Its hashes of fields stay.
    r"\b[b-z]{8}(A[A-Za-z]{17,})y[b-z]{8}\b": r"CHECKSUM\1",
}
"""Patterns for text that differs from run to run, with their placeholders."""

NO_RESPONSE: Final = "(a response)"
"""The release's side of the difference if today's code cannot complete a request."""

CHARACTERS_SHOWN: Final = 200
"""The number of characters printed for each side of a difference."""


@dataclass(frozen=True)
class Difference:
    """One part of a response that has changed since the release.

    :ivar request: the line of the conversation.
    :ivar at: the path within the response, such as ``ok.items.0.price``.
    :ivar released: the release's normalised value.
    :ivar today: today's normalised value.
    """

    request: str
    at: str
    released: str
    today: str


def normalise(value: Any, names: Mapping[str, str], key: str = "") -> Any:
    """Replace the parts of a response that differ from run to run with placeholders.

    :param names: known values, such as ports, by the name of their placeholder.
    """
    if key in VARY or (key in VARY_OR_NULL and value is not None):
        return f"({type(value).__name__})"
    match value:
        case {"samples": list(), "timeline": list()}:
            # The console's recent history depends on timing.
            return {name: f"({type(part).__name__})" for name, part in value.items()}
        case {"users": int() | None, "in_use": _}:
            # A shard's users are counted a moment later, and only once it responds.
            return normalise({**value, "users": "(count)"}, names)
        case {"addresses": list(), "starts_here": _}:
            # The ports suggested for a new shard depend on which are free.
            return {**value, "addresses": ["(address)" for _ in value["addresses"]]}
        case {"next_number": int(), "lost_since": _}:
            # A restore skips more order numbers if the backup is older.
            return normalise({**value, "next_number": "(number)"}, names)
        case {"documents": list(documents), "status": _}:
            # An order's documents get their numbers and dates a moment later.
            rest = {name: part for name, part in value.items() if name != "documents"}
            masked = [{**each, "number": "N", "date": ""} for each in documents]
            return {**normalise(rest, names), "documents": normalise(masked, names)}
        case {"title": _, "since": int()}:
            # An app has had its title since its key was created.
            return normalise({**value, "since": "(time)"}, names)
        case {"id": str(review), "rating": _} if review != "N":
            # A product review's id starts with a log index.
            return normalise({**value, "id": "N"}, names)
        case dict():
            return {
                normalise(name, names): normalise(part, names, name)
                for name, part in value.items()
            }
        case [{"kind": _, "text": _}, *_] if key == "timeline":
            # The events depend on timing, but there is always one about a leader.
            event = next(event for event in value if event["kind"] == "leader")
            return [{name: f"({type(part).__name__})" for name, part in event.items()}]
        case [{"id": str()}, *_] if key == "refunds":
            # A refund's id is a log index.
            return [normalise({**refund, "id": "N"}, names) for refund in value]
        case str() if key == "postcode_example":
            return value  # It may happen to equal a port.
        case str() if key == "refund" and value.isdigit():
            return "N"
        case str() if key == "id" and re.fullmatch(r"\d{1,15}-\d+", value):
            # A document's id starts with a log index.
            return f"N-{value.partition('-')[2]}"
        case [str(), *_] if key == "lines":
            return ["(log lines)"]
        case list():
            return [normalise(part, names) for part in value]
        case str():
            for name, part in names.items():
                value = re.sub(rf"(?<!\w){re.escape(part)}(?!\w)", f"{{{name}}}", value)
            for pattern, placeholder in PATTERNS.items():
                value = re.sub(pattern, placeholder, value)
    return value


def differences(
    request: str, released: Any, today: Any, at: str = ""
) -> Iterator[Difference]:
    """Yield whatever the release's normalised response has, and today's lacks."""
    key = at.rpartition(".")[2]
    match released, today:
        case _, {"failed": reason} if not at:
            yield Difference(request, at, NO_RESPONSE, reason)
        case dict(), dict():
            for name, part in released.items():
                path = f"{at}.{name}" if at else name
                if name in today:
                    yield from differences(request, part, today[name], path)
                else:
                    yield _difference(request, path, part, "(missing)")
        case list(), list() if len(released) == len(today):
            for n, pair in enumerate(zip(released, today, strict=True)):
                yield from differences(request, *pair, f"{at}.{n}")
        case str(), str():
            for missing in _missing_text(request, at, released, today):
                yield _difference(request, at, missing, today)
        case _ if key in VARY_OR_NULL and None in (released, today):
            return
        case _ if (type(released), released) != (type(today), today):
            yield _difference(request, at, released, today)


def has_only_new_names(key: str, released: Any, today: Any) -> bool:
    """Return whether a field lists the release's names, and then the new ones."""
    if key not in NEW_NAMES or not isinstance(released, list):
        return False
    return today == released + [name for name in NEW_NAMES[key] if name not in released]


def _difference(request: str, at: str, released: Any, today: Any) -> Difference:
    shown = (str(side)[:CHARACTERS_SHOWN] for side in (released, today))
    return Difference(request, at, *shown)


def _missing_text(request: str, at: str, released: str, today: str) -> list[str]:
    """Return the parts of the release's text that today's lacks."""
    is_prose = PROSE_PATHS.fullmatch(at) or released.startswith("error: ")
    if is_prose or "json help" in request:
        return _missing_prose(released, today)
    if "--help" in request:
        gone = set(SUBCOMMAND.findall(released)) - set(SUBCOMMAND.findall(today))
        return sorted(gone) or _missing_prose(released, today)
    if "admin> help" in request:
        # Each line has a command's usage, two spaces and a description.
        usages = (re.sub(r"  .*", "", text) for text in (released, today))
        return _missing_lines(*usages)
    if "cartnet check" in request:
        verdicts = (CHECK_LINE.sub(r"\1\2", text) for text in (released, today))
        return _missing_lines(*verdicts)
    if at in ("out", "reply") and REPORTS.search(request):
        summary, _, advice = released.partition("\n")
        missing = _missing_lines(summary, today.partition("\n")[0])
        data = ("\n".join(DATA.findall(text)) for text in (released, today))
        return missing + _missing_lines(*data) or _missing_prose(advice, today)
    if "\n" in released:
        return _missing_lines(released, today)
    return [] if released == today else [released]


def _missing_prose(released: str, today: str) -> list[str]:
    """Return ``[released]`` unless ``today`` has its prefix and all its facts."""
    if not released:
        return []
    prefix = PREFIX.match(released)
    has_prefix = prefix is None or today.startswith(prefix[0])
    has_facts = set(FACT.findall(released)) <= set(FACT.findall(today))
    return [] if today and has_prefix and has_facts else [released]


def _missing_lines(released: str, today: str) -> list[str]:
    """Return the lines that today lacks. Order counts, and columns may follow."""
    missing = []
    rest = [line.split() for line in today.splitlines()]
    for line in released.splitlines():
        columns = line.split()
        for n, each in enumerate(rest):
            if each[: len(columns)] == columns:
                rest = rest[n + 1 :]
                break
        else:
            missing.append(line)
    return missing
