"""Plays a scripted conversation against a cluster of one version."""

import http.client
import json
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import sysconfig
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Final

from tests.released import LATEST, source
from tests.released.comparison import normalise
from tests.released.conversation import FOLDER, Request
from tests.released.responses import Response, parsed, read_response
from tests.released.websocket import WebSocket
from tests.system.clusters import free_ports
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.line_clients import (
    RESPONSE_SECONDS_MAX,
    AdminClient,
    LineClient,
    NoResponse,
)

ROOT: Final = Path(__file__).parents[2]

PORTS: Final = [
    "lb0",
    "s1r0",
    "s1r1",
    "s1r2",
    "s2r0",
    "it0",
    "admin",
    "console",
    "mail",
    "stripe",
    "spare",
]
"""The names that each get a free port. Conversations refer to them as ``{lb0}``."""

LENGTHS: Final = {"id32": "i" * 32, "id64": "u" * 64, "long": "x" * ((1 << 20) + 1)}
"""Strings at the length limits, and one that exceeds every limit."""


class Shell:
    """A long-lived shell, so that background jobs survive between commands."""

    def __init__(self, folder: Path, environment: Mapping[str, str]) -> None:
        self._folder = folder
        self._process = subprocess.Popen(
            ["bash", "-o", "pipefail"],
            cwd=folder,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def run(self, command: str) -> Response:
        """Run a command line and return its exit status and output."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        line = f"{{ {command}\n}} </dev/null >shell.out 2>shell.err; echo $?\n"
        self._process.stdin.write(line.encode())
        self._process.stdin.flush()
        status_fd = self._process.stdout.fileno()
        ready, _, _ = select.select([status_fd], [], [], CONDITION_SECONDS_MAX)
        assert ready, f"not in {CONDITION_SECONDS_MAX} s: {command}"
        return {
            "status": int(os.read(status_fd, 100)),
            "out": parsed((self._folder / "shell.out").read_text("utf-8")),
            "err": (self._folder / "shell.err").read_text("utf-8"),
        }

    def close(self) -> None:
        """Kill the shell and every process that it started."""
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.communicate()
        for path in self._folder.glob("*.pid"):
            # A daemon has left the process group.
            with suppress(ProcessLookupError):
                os.kill(int(path.read_text()), signal.SIGKILL)


class Channel:
    """A connection on which responses and events arrive in any order.

    :param receive: blocks until the next message arrives.
    """

    def __init__(
        self, line: LineClient | WebSocket, receive: Callable[[], Response]
    ) -> None:
        self.line = line
        self._receive = receive
        self._queued: deque[Response] = deque()

    def wait_for_response(self, sent: str) -> Response:
        """Wait for the response to ``sent``, and queue any messages that precede it."""
        try:
            request = json.loads(sent)
        except ValueError:
            request = None
        expected = request.get("id") if isinstance(request, dict) else None
        while True:
            message = self._next()
            if "event" not in message and message.get("id", expected) in (
                expected,
                None,
            ):
                return message
            self._queued.append(message)

    def wait_for_event(self, *, empty: bool) -> Response:
        """Return the next unsolicited message.

        With ``empty``, events with content are skipped. Without it, keep-alives are.
        """
        while True:
            message = self._queued.popleft() if self._queued else self._next()
            if "event" not in message or _is_empty(message["event"]) is empty:
                return message

    def _next(self) -> Response:
        try:
            return self._receive()
        except (NoResponse, ConnectionError) as error:
            if "timed out" in str(error):
                raise
            return {"closed": None}


def _is_empty(event: Response) -> bool:
    """Return whether an event is only a keep-alive."""
    return event.get("full") is False and not (event["items"] or event["removed"])


class Player:
    """Plays one side of a comparison, with its own shell, ports and connections.

    :ivar names: the value of each ``{name}`` placeholder.
    :param release: run the latest release's code instead of today's.
    :param engine: the PostgreSQL URL, or "" to use replicas.
    :param files: the folder with the conversation's configuration and other files.
    """

    def __init__(
        self,
        folder: Path,
        *,
        release: bool,
        engine: str = "",
        files: Path = FOLDER,
    ) -> None:
        folder.mkdir(parents=True)
        ports = map(str, free_ports(len(PORTS)))
        self.names = {
            **LENGTHS,
            "newline": "\n",
            "root": str(ROOT),
            **dict(zip(PORTS, ports, strict=True)),
        }
        self._last: Response = {}
        self._channels: dict[tuple[str, str], Channel] = {}
        self._admins: dict[str, AdminClient] = {}
        for path in files.iterdir():
            if path.suffix in (".ini", ".sql"):
                text = self._substitute(path.read_text("utf-8"))
                if engine and path.name == "cartnet.ini":
                    text = text.replace("name =", f"engine = {engine}\nname =", 1)
                (folder / path.name).write_text(text, "utf-8")
            elif path.suffix == ".py":
                shutil.copy(path, folder)
        (folder / "examples").symlink_to(source(LATEST) / "examples")
        environment = dict(os.environ)
        scripts = sysconfig.get_path("scripts")
        environment["PATH"] = os.pathsep.join([scripts, environment["PATH"]])
        if release:
            environment["PYTHONPATH"] = str(source(LATEST))
        self._shell = Shell(folder, environment)

    def close(self) -> None:
        for channel in self._channels.values():
            channel.line.close()
        for admin in self._admins.values():
            admin.__exit__()
        self._shell.close()

    @property
    def placeholders(self) -> dict[str, str]:
        """The cluster-specific values to replace with placeholders in responses."""
        return {
            name: part
            for name, part in self.names.items()
            if name not in LENGTHS and len(part) > 4
        }

    def responses(self, requests: Sequence[Request]) -> Iterator[Response]:
        """Send the requests in order, and yield each response.

        If a request cannot be completed, yield ``{"failed": reason}`` and stop.
        """
        for request in requests:
            try:
                if request.form == "keep":
                    self._keep(**request.parts)
                    yield {}
                    continue
                for n in range(1, request.times + 1):
                    self.names["n"] = str(n)
                    self._send_until_matched(request)
            except (AssertionError, LookupError, OSError, NoResponse) as error:
                yield {"failed": f"{error!r}, after {self._last}"}
                return
            yield self._last

    def _keep(self, name: str, path: str) -> None:
        value: Any = self._last
        for key in path.split("."):
            value = value[int(key) if isinstance(value, list) else key]
        self.names[name] = str(value)

    def _send_until_matched(self, request: Request) -> None:
        """Repeat a request until its response matches its ``until`` pattern."""
        until = re.compile(self._substitute(request.until))
        send: Callable[..., Response] = getattr(self, f"_do_{request.form}")

        def is_answered() -> bool:
            self._last = send(**request.parts)
            text = json.dumps(self._last, ensure_ascii=False)
            return until.search(text) is not None

        eventually(is_answered, f"{request.place}: {request.text}")

    def _substitute(self, text: str) -> str:
        return re.sub(r"\{([a-z]\w*)\}", lambda found: self.names[found[1]], text)

    # --- One method for each request form in FORMS -----------------------------------

    def _do_shell(self, command: str) -> Response:
        return self._shell.run(self._substitute(command))

    def _do_curl(self, words: str) -> Response:
        method, path, headers, data = "GET", "", {}, None
        given = map(self._substitute, shlex.split(words))
        for word in given:
            match word:
                case "-X":
                    method = next(given)
                case "-H":
                    name, _, value = next(given).partition(": ")
                    headers[name] = value
                case "-d":
                    data = next(given)
                case _:
                    path = word
        if data is not None:
            headers.setdefault("Content-Type", "application/x-www-form-urlencoded")
        port = int(self.names["console"])
        connection = http.client.HTTPConnection("127.0.0.1", port, RESPONSE_SECONDS_MAX)
        with closing(connection):
            connection.request(method, path, data, headers)
            return read_response(connection.getresponse())

    def _do_knock(self, who: str, headers: str) -> Response:
        words = [self._substitute(word) for word in shlex.split(headers)[1::2]]
        given = {name: value for name, _, value in (w.partition(": ") for w in words)}
        port = int(self.names["console"])
        socket = WebSocket(port, given, RESPONSE_SECONDS_MAX)
        self._channels[self._substitute(who), "ws"] = Channel(socket, socket.receive)
        return read_response(socket.response)

    def _do_send(self, who: str, frame: str) -> Response:
        channel = self._channel(who, "ws")
        channel.line.send(bytes.fromhex(frame))
        return channel.wait_for_response("")

    def _do_say(self, who: str, place: str, said: str) -> Response:
        if place == "admin":
            if who not in self._admins:
                self._admins[who] = AdminClient(int(self.names["admin"]))
            return {"reply": parsed(self._admins[who].run(self._substitute(said)))}
        channel = self._channel(who, place)
        said = self._substitute(said)
        try:
            if isinstance(channel.line, WebSocket):
                channel.line.send_text(said)
            else:
                channel.line.send(said.encode() + b"\n")
        except NoResponse, ConnectionError:
            return {"closed": None}
        return channel.wait_for_response(said)

    def _do_hear(self, who: str, place: str, what: str) -> Response:
        return self._channel(who, place).wait_for_event(empty=what == "empty")

    def _channel(self, who: str, place: str) -> Channel:
        if (who, place) not in self._channels:
            if place == "ws":
                self._do_knock(who, "")
            else:
                line = LineClient(f"127.0.0.1:{self.names[place]}")
                self._channels[who, place] = Channel(line, line.receive)
        return self._channels[who, place]


def play(player: Player, requests: list[Request]) -> list[Any]:
    """Play the requests, and return each response both raw and normalised."""
    with closing(player):
        responses = list(player.responses(requests))
        return [
            (response, normalise(response, player.placeholders))
            for response in responses
        ]


def play_both(
    release: Player, other: Player, requests: list[Request]
) -> Iterator[tuple[Request, Any, Any]]:
    """Play a conversation on both sides at once. Yield each request and both responses.

    If one side fails, its failure is the last response.
    """
    with ThreadPoolExecutor() as pool:
        released = pool.submit(play, release, requests)
        responses = play(other, requests)
    yield from zip(requests, released.result(), responses, strict=False)
