"""Parses the scripted conversations in ``conversations/``.

Each line is one request, in one of the :data:`FORMS`, and lines that start with ``#``
are comments. If a request fails in the release, the next line gives the outcome: ``!
not_found``, ``! 404 not_found``, ``! closed 1009``, or a command's exit status and part
of its error message, as in ``! 1 is in use``.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from tests.released import BEFORE_V8, FIRST, LATEST, RELEASES, releases_from, source

FOLDER: Final = Path(__file__).with_name("conversations")
CONVERSATIONS: Final = sorted(FOLDER.glob("*.txt"))
"""The conversations that cover release 0.1.0."""

ADDED_BY: Final = {
    release: sorted((FOLDER / release).glob("*.txt")) for release in RELEASES
} | {FIRST: CONVERSATIONS}
"""The conversations that cover what each release added."""

_NOTHING_NEW: Final = dict.fromkeys(
    releases_from(BEFORE_V8), ("documented.txt", "starts.txt")
)
"""Earlier conversations that would show nothing more if a release played them too."""

FORMS: Final = {
    "shell": r"\$ (?P<command>.+)",
    "curl": r"curl (?P<words>.+)",
    "knock": r"(?P<who>[\w{}]+)@ws(?P<headers>( -H '[^']+')+)",
    "send": r"(?P<who>\w+)@ws= (?P<frame>[0-9a-f ]+)",
    "say": r"(?P<who>\w+)@(?P<place>\w+)> (?P<said>.*)",
    "hear": r"(?P<who>\w+)@(?P<place>\w+)<( (?P<what>empty))?",
    "keep": r"(?P<name>\w+) = (?P<path>[\w.]+)",
}
"""The forms of a request.

:shell: a command line. All commands of a conversation run in the same shell.
:curl: an HTTP request to the console, written as curl's arguments.
:knock: a WebSocket handshake with the given headers.
:send: raw bytes on a WebSocket, in hexadecimal.
:say: a line or a WebSocket message. ``ann@lb0`` is the connection named ``ann`` to
lb0's port, ``@ws`` is a WebSocket and ``@admin`` is the admin port. Connections are
opened on first use. The next request waits for the response.
:hear: the next event on a connection, skipping keep-alives. With ``empty``, the next
keep-alive.
:keep: saves part of the last response, which later lines can use as ``{name}``.
"""

_BEFORE: Final = re.compile(r'(?:(\d+) times |until "([^"]+)" )?(.*)')


@dataclass(frozen=True)
class Request:
    """One line of a conversation.

    :ivar place: the file name and line number, for error messages.
    :ivar form: a key of :data:`FORMS`.
    :ivar parts: the named groups of that form's pattern.
    :ivar times: how often to send it. ``{n}`` is the count, and the last response is
        compared.
    :ivar until: a pattern. The request is repeated until its response matches.
    :ivar ends: the expected failure in the release, or "" if the request succeeds.
    """

    place: str
    text: str
    form: str
    parts: dict[str, str]
    times: int = 1
    until: str = ""
    ends: str = ""


def conversations_of(release: str) -> list[Path]:
    """Return the conversations that cover a release, including earlier releases'."""
    releases = RELEASES[: RELEASES.index(release) + 1]
    paths = [path for each in releases for path in ADDED_BY[each]]
    return [path for path in paths if path.name not in _NOTHING_NEW.get(release, ())]


def played_against(release: str) -> list[Path]:
    """Return the conversations whose expected responses come from a release.

    The latest release also plays those of earlier releases, which shows the fields
    that were added to their responses since. The releases in between need not: the
    latest one had to keep all their fields.
    """
    return conversations_of(release) if release == LATEST else ADDED_BY[release]


def read(path: Path) -> list[Request]:
    """Parse a conversation file."""
    requests: list[Request] = []
    for number, line in enumerate(path.read_text("utf-8").splitlines(), 1):
        if line.startswith("! "):
            requests[-1] = replace(requests[-1], ends=line[2:])
        elif line.startswith("examples of "):
            requests += _examples(line.removeprefix("examples of "))
        elif line and not line.startswith("#"):
            requests.append(parse(f"{path.name}:{number}", line))
    return requests


def parse(place: str, line: str) -> Request:
    """Parse one request line."""
    before = _BEFORE.fullmatch(line)
    assert before is not None
    times, until, text = before.groups()
    for form, pattern in FORMS.items():
        if (found := re.fullmatch(pattern, text)) is not None:
            parts = {name: part or "" for name, part in found.groupdict().items()}
            return Request(place, line, form, parts, int(times or 1), until or "")
    raise AssertionError(f"{place}: {text!r} is no request")


def _examples(page: str) -> Iterator[Request]:
    """Yield the ``nc`` examples on one of the release's documentation pages.

    A request with id 1 opens a new connection. Any other request continues the
    connection whose last id was one less.
    """
    text = (source() / page).read_text("utf-8")
    reached: dict[str, int] = {}
    for block, rest in re.findall(
        r"(?ms)^```json\n(.*?)^```$(.*?)(?=^```json|\Z)", text
    ):
        shown, _, _ = rest.partition("\n```\n\n")
        refused = dict(re.findall(r'(?m)^\{"id":(\d+),"error":\{"code":"(\w+)"', shown))
        for line in block.splitlines():
            number = json.loads(line)["id"]
            who = f"new{len(reached)}"
            if number > 1:
                who = [name for name, last in reached.items() if last == number - 1][-1]
            reached[who] = number
            request = parse(page, f"{who}@lb0> {line}")
            yield replace(request, ends=refused.get(str(number), ""))


def has_outcome(response: dict[str, Any], ends: str) -> bool:
    """Return whether a response has the outcome that the conversation expects."""
    status, _, words = ends.partition(" ")
    match response:
        case {"failed": _}:
            return False
        case {"closed": code}:
            return ends == ("closed" if code is None else f"closed {code}")
        case {"err": stderr}:
            return str(response["status"]) == (status or "0") and words in stderr
        case {
            "status": int(number),
            "body": {"error": {"code": code}} | {"code": code, "data": _},
        }:
            return ends == f"{number} {code}"
        case {"error": {"code": code}} | {"reply": {"error": {"code": code}}}:
            return ends == code
        case {"reply": str(reply)}:
            return reply.startswith("error: ") is (ends == "error")
    return not ends
