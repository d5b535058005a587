"""Has a conversation with a cluster of one version."""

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
"""What has a port of its own: ``{lb0}`` is one, in a conversation and in its files."""

LENGTHS: Final = {"id32": "i" * 32, "id64": "u" * 64, "long": "x" * ((1 << 20) + 1)}
"""Texts that are as long as something may be, and one that is too long for anything."""


class Shell:
    """A shell that remembers its jobs between commands."""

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
        """Run a command line: its exit status, and what it has written."""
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
        """End it, with all that it has started."""
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.communicate()
        for path in self._folder.glob("*.pid"):
            # Who went into the background has left the group.
            with suppress(ProcessLookupError):
                os.kill(int(path.read_text()), signal.SIGKILL)


class Talk:
    """A connection on which answers and events come as they like.

    :param hear: waits for the next message.
    """

    def __init__(self, line: Line | WebSocket, hear: Callable[[], Answer]) -> None:
        self.line = line
        self._hear = hear
        self._unasked: deque[Answer] = deque()

    def answer(self, said: str) -> Answer:
        """Wait for the answer to what was said, and keep what comes before it."""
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
        """Wait for an event that says something, or for one that does not, or for
        whatever else comes unasked."""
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
    """Whether it is but a sign of life."""
    return event.get("full") is False and not (event["items"] or event["removed"])


class Player:
    """One side of a conversation: its connections, its shell, and the names that stand
    for what differs from cluster to cluster.

    :ivar names: what ``{name}`` stands for.

    :param release: have it with the release, not with today's code.
    :param engine: the database that has the shop's objects, if one has.
    :param version: of the release.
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
        """What stands in an answer for what differs from cluster to cluster."""
        return {
            name: part
            for name, part in self.names.items()
            if name not in LENGTHS and len(part) > 4
        }

    def answers(self, requests: Sequence[Request]) -> Iterator[Answer]:
        """Make requests, one after the other; give the answer of each.

        The first that fails is the last: its answer is ``{"failed": why}``.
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
        """Ask until the answer is the one that is waited for."""
        until = re.compile(self._filled(request.until))
        ask: Callable[..., Answer] = getattr(self, f"_do_{request.form}")

        def is_answered() -> bool:
            self._last = ask(**request.parts)
            said = json.dumps(self._last, ensure_ascii=False)
            return until.search(said) is not None

        eventually(is_answered, f"{request.place}: {request.text}")

    def _filled(self, text: str) -> str:
        return re.sub(r"\{([a-z]\w*)\}", lambda found: self.names[found[1]], text)

    # --- the forms of a request (FORMS) -----------------------------------------------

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
    """All answers, without what differs from run to run, and as they came."""
    with closing(player):
        answers = list(player.answers(requests))
        return [(answer, plain(answer, player.placeholders)) for answer in answers]


def play_both(
    release: Player, other: Player, requests: list[Request]
) -> Iterator[tuple[Request, Any, Any]]:
    """Have a conversation with two at once; give each request with the answers of both.

    A side that has failed has answered no more: that is the last difference.
    """
    with ThreadPoolExecutor() as pool:
        released = pool.submit(play, release, requests)
        answers = play(other, requests)
    yield from zip(requests, released.result(), answers, strict=False)
