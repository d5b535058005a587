"""The conversations leave out nothing that the release's pages have in their tables."""

from __future__ import annotations

import contextlib
import json
import re
import shlex
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from configparser import ConfigParser
from functools import cache
from typing import Any, Final

from twisted.trial.unittest import SynchronousTestCase

from tests.released import source
from tests.released.conversation import (
    CONVERSATIONS,
    FOLDER,
    LATEST_CONVERSATIONS,
    Request,
    read,
)
from tests.released.corrections import CORRECTED

PAGES: Final = ("README.md", "docs/protocol.md", "docs/api.md", "docs/operations.md")

NOT_PROVOKED: Final = {
    "internal": "a fault of the product's",
    "500 internal": "the same",
    "503 overloaded": "thousands of requests at once",
    "503 not_leader": "a console finds the leader by itself",
    "closed 4408": "ten minutes of silence",
}

ELSEWHERE: Final = {
    "docs/protocol.md, Calls: value": "no names; calls.txt has the greatest values",
    "docs/protocol.md, Between processes: messages": "no program's",
    "docs/operations.md, Files and logs: path": "files have tests of their own",
    "docs/operations.md, Files and logs: line": "for people; admin.txt has the usual",
    "docs/operations.md, What survives what: failure": "effects, not names",
}
"""Tables that the conversations need not cover, and why."""

Row = list[str]


@cache
def tables() -> dict[str, list[Row]]:
    """The rows of the release's tables, by page, section and first heading."""
    found: dict[str, list[Row]] = defaultdict(list)
    for page in PAGES:
        section = name = ""
        for line in (source() / page).read_text("utf-8").splitlines():
            if line.startswith("#"):
                section = line.lstrip("# ")
            cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
            if not cells:
                name = ""
            elif not name:
                name = f"{page}, {section}: {cells[0]}"
            elif set(cells[0]) != {"-"}:
                found[name].append(cells)
    return found


def code(cell: str) -> list[str]:
    """What is set as code."""
    return re.findall(r"`([^`]+)`", cell.replace("\\|", "|"))


def options(text: str) -> set[str]:
    """The options in a command line."""
    return set(re.findall(r"(?<![\w-])--?[a-z][\w-]*", text))


# --- what there is in the conversations -----------------------------------------------


@cache
def requests() -> list[Request]:
    return [request for path in CONVERSATIONS for request in read(path)]


def good() -> list[Request]:
    """Those that end well."""
    return [request for request in requests() if not request.ends]


@cache
def ends() -> set[str]:
    """How the others end."""
    return {request.ends for request in requests()} - {""}


@cache
def said() -> list[tuple[str, dict[str, Any]]]:
    """Lines and messages that are requests: how each ends, and what it says."""
    found = []
    for request in requests():
        text = re.sub(r"{\w+}", "0", request.parts.get("said", ""))
        with contextlib.suppress(ValueError):
            found.append((request.ends, json.loads(text)))
    return [(end, line) for end, line in found if isinstance(line, dict)]


def typed(words: str) -> list[str]:
    """Command lines that end well and have these words."""
    lines = [request.parts.get("command", "") for request in good()]
    return [line for line in lines if words in line]


def asked(method: str, path: str) -> list[str]:
    """HTTP requests that end well, for a path with its ``{placeholders}``."""
    found = []
    for request in good():
        words = shlex.split(request.parts.get("words", ""))
        of = words[words.index("-X") + 1] if "-X" in words else "GET"
        pattern = re.sub(r"{\w+}", "[^/]+", path) + r"(\?.*)?"
        if of == method and any(re.fullmatch(pattern, word) for word in words):
            found.append(" ".join(words))
    return found


# --- what of a row there is not -------------------------------------------------------


def no_field(row: Row) -> Iterable[str]:
    return set(code(row[0])) - {name for _, line in said() for name in line}


def no_call(row: Row) -> Iterator[str]:
    """A call that ends well, with each argument, and each error of its own."""
    for call in code(row[0]):
        mine = [(end, line) for end, line in said() if line["call"] == call]
        done = [line.get("args", {}) for end, line in mine if not end]
        if not done:
            yield call
        seen = {end for end, _ in mine}
        seen |= {str(part) for args in done for pair in args.items() for part in pair}
        names = [*code(row[1]), *(code(row[3]) if len(row) > 3 else ())]
        yield from (f"{call}: {name}" for name in names if name not in seen)


def no_error(row: Row) -> Iterable[str]:
    return set(code(row[0])) - ends()


def no_status(row: Row) -> Iterable[str]:
    rows = tables()["docs/protocol.md, Errors: code"]
    errors = {name for each in rows for name in code(each[0])}
    return {f"{row[0]} {name}" for name in code(row[1]) if name in errors} - ends()


def no_route(row: Row) -> Iterator[str]:
    """A route, with each query parameter and command that its row names."""
    (route,) = code(row[0])
    method, path = route.split()
    found = asked(method, f"/api/v1{path}")
    if not found:
        yield route
    names = [name for name in code(row[1]) if re.fullmatch(r"\??\w+=?", name)]
    for name in set(names) - {line["call"] for _, line in said()}:
        if not any(name.lstrip("?") in words for words in found):
            yield f"{route}: {name}"


def no_path(row: Row) -> Iterable[str]:
    return [path for path in code(row[0]) if not asked("GET", path)]


def no_option(words: str, column: int = 0) -> Callable[[Row], Iterable[str]]:
    """Options in command lines that have these words."""
    return lambda row: (
        options(" ".join(code(row[column]))) - options(" ".join(typed(words)))
    )


def no_tool(row: Row) -> Iterator[str]:
    """A tool, with each option that its row names."""
    for usage in code(row[0]):
        tool = re.sub(r" [A-Z].*", "", usage)
        lines = typed(tool)
        if not lines:
            yield tool
        yield from options(" ".join(code(row[1]))) - options(" ".join(lines))


def no_key(row: Row) -> Iterable[str]:
    """A key; where the section is not said it is that of a row before."""
    known = set()
    for path in FOLDER.glob("*.ini"):
        parser = ConfigParser()
        parser.read_string(path.read_text("utf-8"))
        for section in parser.sections():
            known |= {f"[{section}]", *parser[section]}
            known |= {f"[{section}] {key}" for key in parser[section]}
    return set(code(row[0])) - known


def no_command(row: Row) -> Iterator[str]:
    """A command of the admin line, with as many words as it may have."""
    lines = [
        request.parts["said"].removeprefix("json ").split()
        for request in good()
        if request.parts.get("place") == "admin"
    ]
    for usage in code(row[0]):
        verb, *most = re.findall(r"[\w|-]+", usage)
        least = re.findall(r"[\w|-]+", usage.partition("[")[0])
        # A password may have spaces.
        counts = {min(len(line), len(most) + 1) for line in lines if line[0] == verb}
        for count in {*range(len(least), len(most) + 2)} - counts:
            yield f"{usage}, {count} words"


def no_complaint(row: Row) -> Iterable[str]:
    """What a start may say in place of starting."""
    complaints = {end.partition(" ")[2] for end in ends() if end.startswith("1 ")}
    return [text for text in code(row[0]) if not any(c in text for c in complaints)]


LACKS: Final[dict[str, Callable[[Row], Iterable[str]]]] = {
    "README.md, On several machines: what": no_option("twistd", column=1),
    "docs/protocol.md, Lines: field": no_field,
    "docs/protocol.md, Calls: call": no_call,
    "docs/protocol.md, Errors: code": no_error,
    "docs/protocol.md, Over a WebSocket: call": no_call,
    "docs/api.md, Routes: route": no_route,
    "docs/api.md, Errors: status": no_status,
    "docs/api.md, Monitoring: path": no_path,
    "docs/operations.md, Starting: option": no_option("twistd"),
    "docs/operations.md, cartnet.ini: key": no_key,
    "docs/operations.md, Admin commands: command": no_command,
    "docs/operations.md, The console: path": no_path,
    "docs/operations.md, Tools: command": no_tool,
    "docs/operations.md, Checking a running cluster: option": no_option("check --live"),
    "docs/operations.md, What start errors mean: error": no_complaint,
}
"""For each table what says of a row which of its names no request has."""


class CoveredTests(SynchronousTestCase):
    """What is documented is asked for, and so compared."""

    def test_tables(self) -> None:
        """Every name in every table is in a request."""
        self.assertEqual(tables().keys(), LACKS.keys() | ELSEWHERE.keys())
        lacking = {
            f"{table}: {name}"
            for table, lacks in LACKS.items()
            for row in tables()[table]
            for name in lacks(row)
            if name not in NOT_PROVOKED
        }
        self.assertEqual(lacking, set())

    def test_close_codes(self) -> None:
        """WebSockets are closed with every code that the API's page tells."""
        page = (source() / "docs" / "api.md").read_text("utf-8")
        (told,) = re.findall(r"by which close code \(([\d, ]+)\)", page)
        codes = {f"closed {number}" for number in told.split(", ")}
        self.assertEqual(codes - ends() - NOT_PROVOKED.keys(), set())

    def test_corrections(self) -> None:
        """What is allowed to differ is asked for, too."""
        corrected = {difference.request for difference in CORRECTED}
        paths = (*CONVERSATIONS, *LATEST_CONVERSATIONS)
        asked = {request.text for path in paths for request in read(path)}
        self.assertEqual(corrected - asked, set())
