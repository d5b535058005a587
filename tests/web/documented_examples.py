"""Runs the examples of an API page against the real API."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from typing import Any

import msgspec

from cartnet.web.http.errors import STATUS_OF
from cartnet.web.http.routes import ROUTES
from tests.web.http_harness import ConsoleHarness, HttpResponse, asset_folder
from tests.web.websocket_harness import WebSocketTestClient

PAGE = Path(__file__).resolve().parents[2] / "docs" / "api.md"
VARIES = {"version", "revision", "placed_at"}
"""The fields whose values depend on earlier state."""


def blocks(page: Path) -> list[list[str]]:
    """Return the lines of each fenced example on a page."""
    found = re.findall(r"(?ms)^```\n(.*?)^```$", page.read_text("utf-8"))
    return [block.splitlines() for block in found]


class DocumentedExamples:
    """Runs every example in order and compares the results with the page."""

    page = PAGE

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(self.console.stop)
        self.session = ""

    def test_requests(self) -> None:
        """Each curl gets the status and the body that the page shows."""
        done = 0
        for lines in blocks(self.page):
            for command, shown in zip(lines[::2], lines[1::2], strict=False):
                if command.startswith("$ curl "):
                    status, _, body = shown.partition(" ")
                    response = self.curl(shlex.split(command)[2:])
                    self.assertEqual(response.status, int(status), command)
                    self.compare(response.json if response.body else "", body, command)
                    done += 1
        self.assertGreater(done, 12)

    def curl(self, words: list[str]) -> HttpResponse:
        method, headers, data = "GET", {}, None
        headers["Content_Type"] = "application/x-www-form-urlencoded"
        url = ""
        while words:
            match words.pop(0):
                case "-X":
                    method = words.pop(0)
                case "-H":
                    name, _, value = words.pop(0).partition(": ")
                    value = value.replace("TOKEN", self.session)
                    headers[name.replace("-", "_")] = value
                case "-d":
                    data = words.pop(0).encode()
                case word:
                    url = word
        path = url.removeprefix("http://127.0.0.1:8080")
        response = self.console.request(method, path, data, **headers)
        if path.endswith("/session") and method == "POST":
            self.session = response.json["session"]
        return response

    def compare(self, got: Any, shown: str, where: str) -> None:
        expected = msgspec.json.decode(shown) if shown else ""
        self.assertEqual(normalise(got, expected), normalise(expected, expected), where)

    def test_frames(self) -> None:
        """Each WebSocket example gets the messages that the page shows."""
        self.console.token("ann")
        wire: Any = self.console
        client = WebSocketTestClient(wire, "127.0.0.1", {})
        self.assertEqual(client.status(), 101)
        received: list[Any] = []
        done = 0
        for line in (line for lines in blocks(self.page) for line in lines):
            if line.startswith("> "):
                client.send_frame(line[2:].encode())
                self.console.clock.advance(0.1)
                received += client.received()
            elif line.startswith("< "):
                self.compare(received.pop(0), line[2:], line)
                done += 1
        self.assertEqual(received, [])
        self.assertGreater(done, 4)

    def test_tables(self) -> None:
        """The page lists all routes, and all error codes with their statuses."""
        page = self.page.read_text("utf-8")
        routes = re.findall(r"(?m)^\| `([A-Z]+) (/\S+)`", page)
        errors = re.findall(r"(?m)^\| (\d{3}) \| (.*) \|$", page)
        codes = {
            (int(s), c) for s, text in errors for c in re.findall(r"`(\w+)`", text)
        }

        self.assertEqual(routes, [(route.method, route.path) for route in ROUTES])
        self.assertEqual({(s, c) for c, s in STATUS_OF.items()} - codes, set())


def normalise(value: Any, shown: Any) -> Any:
    """Mask the fields that vary and the values that the page abbreviates."""
    if isinstance(shown, str) and shown.endswith("..."):
        return "..."
    if isinstance(value, dict) and isinstance(shown, dict):
        return {
            key: 0 if key in VARIES else normalise(each, shown.get(key))
            for key, each in value.items()
        }
    if isinstance(value, list) and isinstance(shown, list):
        return [normalise(*pair) for pair in zip(value, shown, strict=True)]
    return value
