"""Plays a scripted conversation against a cluster of one version."""

from __future__ import annotations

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

from tests.released import FIRST, source
from tests.released.comparing import plain
from tests.released.conversation import FOLDER, Request
from tests.released.reading import Answer, parsed, read_response
from tests.released.websocket import WebSocket
from tests.system.clusters import free_ports
from tests.system.lines import ANSWER_SECONDS_MAX, Admin, Line, Lost
from tests.system.waiting import CONDITION_SECONDS_MAX, eventually

PORTS: Final = [
    "lb0",
    "s1r0",
    "s1r1",
    "s1r2",
    "s2r0",
    "it0",
    "admin",
    "console",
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

    def run(self, command: str) -> Answer:
        """Run a command line and return its exit status and output."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        line = f"{{ {command}\n}} </dev/null >shell.out 2>shell.err; echo $?\n"
        self._process.stdin.write(line.encode())
        self._process.stdin.flush()
        said = self._process.stdout.fileno()
        ready, _, _ = select.select([said], [], [], CONDITION_SECONDS_MAX)
        assert ready, f"not in {CONDITION_SECONDS_MAX} s: {command}"
        return {
            "status": int(os.read(said, 100)),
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


class Talk:
    """A connection on which responses and events arrive in any order.

    :param receive: blocks until the next message arrives.
    """

    def __init__(self, line: Line | WebSocket, hear: Callable[[], Answer]) -> None:
        self.line = line
        self._hear = hear
        self._unasked: deque[Answer] = deque()

    def answer(self, said: str) -> Answer:
        """Wait for the response to ``sent``, and queue any messages that precede it."""
        try:
            request = json.loads(said)
        except ValueError:
            request = None
        expected = request.get("id") if isinstance(request, dict) else None
        while True:
            heard = self._next()
            if "event" not in heard and heard.get("id", expected) in (expected, None):
                return heard
            self._unasked.append(heard)

    def event(self, *, empty: bool) -> Answer:
        """Return the next unsolicited message.

        With ``empty``, events with content are skipped. Without it, keep-alives are.
        """
        while True:
            heard = self._unasked.popleft() if self._unasked else self._next()
            if "event" not in heard or _is_empty(heard["event"]) is empty:
                return heard

    def _next(self) -> Answer:
        try:
            return self._hear()
        except (Lost, ConnectionError) as error:
            if "timed out" in str(error):
                raise
            return {"closed": None}


def _is_empty(event: Answer) -> bool:
    """Return whether an event is only a keep-alive."""
    return event.get("full") is False and not (event["items"] or event["removed"])


class Player:
    """Plays one side of a comparison, with its own shell, ports and connections.

    :ivar names: the value of each ``{name}`` placeholder.
    :param release: run the released code instead of today's.
    :param engine: the PostgreSQL URL, or "" to use replicas.
    :param version: the release's version number.
    :param files: the folder with the conversation's configuration and other files.
    """

    def __init__(
        self,
        folder: Path,
        *,
        release: bool,
        engine: str = "",
        version: str = FIRST,
        files: Path = FOLDER,
    ) -> None:
        folder.mkdir(parents=True)
        ports = map(str, free_ports(len(PORTS)))
        self.names = {
            **LENGTHS,
            "newline": "\n",
            **dict(zip(PORTS, ports, strict=True)),
        }
        self._last: Answer = {}
        self._talks: dict[tuple[str, str], Talk] = {}
        self._admins: dict[str, Admin] = {}
        for path in files.iterdir():
            if path.suffix in (".ini", ".sql"):
                text = self._filled(path.read_text("utf-8"))
                if engine and path.name == "cartnet.ini":
                    text = text.replace("name =", f"engine = {engine}\nname =", 1)
                (folder / path.name).write_text(text, "utf-8")
            elif path.suffix == ".py":
                shutil.copy(path, folder)
        (folder / "examples").symlink_to(source(version) / "examples")
        environment = dict(os.environ)
        scripts = sysconfig.get_path("scripts")
        environment["PATH"] = os.pathsep.join([scripts, environment["PATH"]])
        if release:
            environment["PYTHONPATH"] = str(source(version))
        self._shell = Shell(folder, environment)

    def close(self) -> None:
        for talk in self._talks.values():
            talk.line.close()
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

    def answers(self, requests: Sequence[Request]) -> Iterator[Answer]:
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
                    self._answer(request)
            except (AssertionError, LookupError, OSError, Lost) as error:
                yield {"failed": f"{error!r}, after {self._last}"}
                return
            yield self._last

    def _keep(self, name: str, path: str) -> None:
        value: Any = self._last
        for key in path.split("."):
            value = value[int(key) if isinstance(value, list) else key]
        self.names[name] = str(value)

    def _answer(self, request: Request) -> None:
        """Repeat a request until its response matches its ``until`` pattern."""
        until = re.compile(self._filled(request.until))
        ask: Callable[..., Answer] = getattr(self, f"_do_{request.form}")

        def is_answered() -> bool:
            self._last = ask(**request.parts)
            said = json.dumps(self._last, ensure_ascii=False)
            return until.search(said) is not None

        eventually(is_answered, f"{request.place}: {request.text}")

    def _filled(self, text: str) -> str:
        return re.sub(r"\{([a-z]\w*)\}", lambda found: self.names[found[1]], text)

    # --- One method for each request form in FORMS -----------------------------------

    def _do_shell(self, command: str) -> Answer:
        return self._shell.run(self._filled(command))

    def _do_curl(self, words: str) -> Answer:
        method, path, headers, data = "GET", "", {}, None
        given = map(self._filled, shlex.split(words))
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
        connection = http.client.HTTPConnection("127.0.0.1", port, ANSWER_SECONDS_MAX)
        with closing(connection):
            connection.request(method, path, data, headers)
            return read_response(connection.getresponse())

    def _do_knock(self, who: str, headers: str) -> Answer:
        words = [self._filled(word) for word in shlex.split(headers)[1::2]]
        given = {name: value for name, _, value in (w.partition(": ") for w in words)}
        port = int(self.names["console"])
        socket = WebSocket(port, given, ANSWER_SECONDS_MAX)
        self._talks[self._filled(who), "ws"] = Talk(socket, socket.hear)
        return read_response(socket.response)

    def _do_send(self, who: str, frame: str) -> Answer:
        talk = self._talk(who, "ws")
        talk.line.send(bytes.fromhex(frame))
        return talk.answer("")

    def _do_say(self, who: str, place: str, said: str) -> Answer:
        if place == "admin":
            if who not in self._admins:
                self._admins[who] = Admin(int(self.names["admin"]))
            return {"reply": parsed(self._admins[who].do(self._filled(said)))}
        talk = self._talk(who, place)
        said = self._filled(said)
        try:
            if isinstance(talk.line, WebSocket):
                talk.line.say(said)
            else:
                talk.line.send(said.encode() + b"\n")
        except (Lost, ConnectionError):
            return {"closed": None}
        return talk.answer(said)

    def _do_hear(self, who: str, place: str, what: str) -> Answer:
        return self._talk(who, place).event(empty=what == "empty")

    def _talk(self, who: str, place: str) -> Talk:
        if (who, place) not in self._talks:
            if place == "ws":
                self._do_knock(who, "")
            else:
                line = Line(f"127.0.0.1:{self.names[place]}")
                self._talks[who, place] = Talk(line, line.receive)
        return self._talks[who, place]


def play(player: Player, requests: list[Request]) -> list[Any]:
    """Play the requests, and return each response both raw and normalised."""
    with closing(player):
        answers = list(player.answers(requests))
        return [(answer, plain(answer, player.placeholders)) for answer in answers]


def play_both(
    release: Player, other: Player, requests: list[Request]
) -> Iterator[tuple[Request, Any, Any]]:
    """Play a conversation on both sides at once. Yield each request and both responses.

    If one side fails, its failure is the last response.
    """
    with ThreadPoolExecutor() as pool:
        released = pool.submit(play, release, requests)
        answers = play(other, requests)
    yield from zip(requests, released.result(), answers, strict=False)
