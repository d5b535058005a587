"""Conversations with a cluster: texts in ``conversations/``, one request a line.

What a line may be is in :data:`FORMS`. Lines that start with ``#`` tell the story. How
a request ends in the release stands below it, unless it ends well: ``! not_found``,
``! 404 not_found``, ``! closed 1009``, or a command's exit status, with words of its
complaint: ``! 1 is in use``.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from tests.released import LATEST, source

FOLDER: Final = Path(__file__).with_name("conversations")
CONVERSATIONS: Final = sorted(FOLDER.glob("*.txt"))
"""Those that cover release 0.1.0."""

LATEST_CONVERSATIONS: Final = sorted((FOLDER / LATEST).glob("*.txt"))
"""Those that cover what release 0.5.0 has in addition."""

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

:shell: a command line; all of a conversation's are typed into one shell.
:curl: an HTTP request to the console, in curl's words.
:knock: the handshake of a WebSocket with these headers.
:send: bytes on a WebSocket, in hexadecimal.
:say: a line, or a WebSocket's message. ``ann@lb0`` is the connection ``ann`` to the
    port of lb0, ``@ws`` a WebSocket, ``@admin`` one to the admin port; it is opened
    where there is none yet. What is asked next is asked after the answer.
:hear: the next event on a connection, but for signs of life, or (``empty``) such a one.
:keep: a part of the last answer, for which ``{name}`` stands from now on.
"""

_BEFORE: Final = re.compile(r'(?:(\d+) times |until "([^"]+)" )?(.*)')


@dataclass(frozen=True)
class Request:
    """One line of a conversation.

    :ivar place: the file and the line, for messages.
    :ivar form: the name of one of :data:`FORMS`; ``parts`` are its groups.
    :ivar times: how often it is made; ``{n}`` counts, and the last answer is compared.
    :ivar until: it is made until this is found in its answer.
    :ivar ends: how it ends in the release; empty where it ends well.
    """

    place: str
    text: str
    form: str
    parts: dict[str, str]
    times: int = 1
    until: str = ""
    ends: str = ""


def read(path: Path) -> list[Request]:
    """Read a conversation."""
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
    """Read one request."""
    before = _BEFORE.fullmatch(line)
    assert before is not None
    times, until, text = before.groups()
    for form, pattern in FORMS.items():
        if (found := re.fullmatch(pattern, text)) is not None:
            parts = {name: part or "" for name, part in found.groupdict().items()}
            return Request(place, line, form, parts, int(times or 1), until or "")
    raise AssertionError(f"{place}: {text!r} is no request")


def _examples(page: str) -> Iterator[Request]:
    """What a page of the release has people type into ``nc``.

    Whoever begins with 1 has a new connection; who goes on from a number has the one
    that has got so far.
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


def has_ended(answer: dict[str, Any], ends: str) -> bool:
    """Whether an answer is as a conversation says."""
    status, _, words = ends.partition(" ")
    match answer:
        case {"failed": _}:
            return False
        case {"closed": code}:
            return ends == ("closed" if code is None else f"closed {code}")
        case {"err": complaint}:
            return str(answer["status"]) == (status or "0") and words in complaint
        case {"status": int(number), "body": {"error": {"code": code}}}:
            return ends == f"{number} {code}"
        case {"error": {"code": code}} | {"reply": {"error": {"code": code}}}:
            return ends == code
        case {"reply": str(reply)}:
            return reply.startswith("error: ") is (ends == "error")
    return not ends
