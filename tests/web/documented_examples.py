"""Runs the examples of a manual page against the real API.

A page shows ``$ curl ...`` and then the status and the body, or WebSocket messages
after ``>`` and ``<``. Indented lines continue the line above. A string or an object
that ends with ``...`` is abbreviated.
"""

import re
import shlex
from base64 import b64encode
from collections.abc import Iterator
from string import Template
from typing import Any
from urllib.parse import urlsplit

import msgspec

from tests.web.http_harness import ConsoleHarness, HttpResponse
from tests.web.websocket_harness import WebSocketTestClient

VARIES = {"version", "revision", "placed_at"}
"""The fields whose values depend on earlier state."""


class ExampleRunner:
    """Sends a page's requests in order, as a reader would.

    :ivar variables: The shell's variables. ``SESSION`` and ``ORDER`` are taken from
        the latest response that has one.
    :ivar files: The contents of the files that the examples upload, by name.
    """

    def __init__(self, console: ConsoleHarness, **variables: str) -> None:
        self.console = console
        self.variables = variables
        self.files: dict[str, bytes] = {}

    def run_requests(self, page: str) -> Iterator[tuple[str, Any, str]]:
        """Check each curl's status, and yield it with the real and the shown body."""
        lines = iter(re.sub(r"\\?\n +", " ", page).splitlines())
        for command in lines:
            if command.startswith("$ curl "):
                status, _, shown = next(lines).partition(" ")
                response = self.send(command.removeprefix("$ "))
                assert response.status == int(status), (command, response.body)
                body = response.json if response.body else ""
                self._remember(body)
                yield command, body, shown

    def send(self, command: str) -> HttpResponse:
        """Send the request that a ``curl`` command would send."""
        arguments = command.removeprefix("curl ").replace("\\\n", "")
        return self._curl(Template(arguments).substitute(self.variables))

    def run_frames(self, page: str) -> Iterator[tuple[str, Any, str]]:
        """Yield each line from the server with the real and the shown message."""
        wire: Any = self.console
        client = WebSocketTestClient(wire, "127.0.0.1", {})
        assert client.status() == 101
        received: list[Any] = []
        for line in page.splitlines():
            if line.startswith("> {"):
                client.send_frame(line[2:].encode())
                self.console.clock.advance(0.1)
                received += client.received()
            elif line.startswith("< {"):
                yield line, received.pop(0), line[2:]
        assert received == []

    def _remember(self, body: Any) -> None:
        match body:
            case {"session": session}:
                self.variables["SESSION"] = session
            case {"id": order, "delivery": _} | {"orders": [{"id": order}, *_]}:
                self.variables["ORDER"] = order

    def _curl(self, arguments: str) -> HttpResponse:
        method, target, data = "", "", None
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        words = iter(shlex.split(arguments))
        for word in words:
            match word:
                case "-X":
                    method = next(words)
                case "-H":
                    name, _, value = next(words).partition(": ")
                    headers[name] = value
                case "-u":
                    credentials = b64encode(next(words).encode()).decode()
                    headers["Authorization"] = f"Basic {credentials}"
                case "-d":
                    data = next(words).encode()
                case "--json":
                    data = next(words).encode()
                    headers["Content-Type"] = "application/json"
                case "--data-binary":
                    data = self.files[next(words).removeprefix("@")]
                case _:
                    assert word.startswith("http"), f"unknown option {word}"
                    target = word
        url = urlsplit(target)
        path = target.removeprefix(f"{url.scheme}://{url.netloc}")
        connection = self.console.connect(secure=url.scheme == "https")
        connection.send(method or ("POST" if data else "GET"), path, data, **headers)
        for _ in range(100):
            if connection.has_response:
                break
            self.console.clock.advance(0.05)
        return connection.read_response()


def comparable(got: Any, shown: str) -> tuple[Any, Any]:
    """Return the real value and the page's, without the parts that may differ."""
    text = shown.replace(",...}", ',"...":null}')
    expected = msgspec.json.decode(text) if text else ""
    return _normalise(got, expected), _normalise(expected, expected)


def _normalise(value: Any, shown: Any) -> Any:
    if isinstance(value, str) and isinstance(shown, str) and shown.endswith("..."):
        return "..."
    if isinstance(value, dict) and isinstance(shown, dict):
        kept = shown.keys() - {"..."} if "..." in shown else value.keys()
        return {
            key: 0 if key in VARIES else _normalise(each, shown.get(key))
            for key, each in value.items()
            if key in kept
        }
    if isinstance(value, list) and isinstance(shown, list):
        return [_normalise(*pair) for pair in zip(value, shown, strict=True)]
    return value
