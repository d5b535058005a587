"""Parses the scripted conversations in ``conversations/``.

Each line is one request, in one of the :data:`FORMS`, and lines that start with ``#``
are comments. If a request fails in the release, the next line gives the outcome: ``!
not_found``, ``! 404 not_found``, ``! closed 1009``, or a command's exit status and part
of its error message, as in ``! 1 is in use``.
"""

import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

FOLDER: Final = Path(__file__).with_name("conversations")
CONVERSATIONS: Final = {
    path.relative_to(FOLDER).with_suffix("").as_posix(): path
    for path in sorted(FOLDER.rglob("*.txt"))
}
"""The conversations by name. Those in one folder share its configuration files.

A folder is named after the release that added its features, but every conversation is
played against the latest release.
"""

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


def read(path: Path) -> list[Request]:
    """Parse a conversation file."""
    requests: list[Request] = []
    for number, line in enumerate(path.read_text("utf-8").splitlines(), 1):
        if line.startswith("! "):
            requests[-1] = replace(requests[-1], ends=line[2:])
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
