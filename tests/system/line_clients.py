"""Simple blocking clients for the line protocol and the admin port."""

import json
import re
import socket
from typing import Any

RESPONSE_SECONDS_MAX = 60.0
"""The longest that a test waits for a response, well above the request timeout."""

TOKENS: set[str] = set()
"""Every session token seen in a response, so that tests can check for leaks."""


def tokens_in(content: bytes) -> set[str]:
    """Return the known tokens whose secret part occurs in ``content``.

    The content is scanned once, however many tokens there are.
    """
    by_secret = {token.partition(".")[2].encode(): token for token in TOKENS}
    lengths = set(map(len, by_secret))
    return {
        by_secret[part]
        for run in re.findall(rb"[\w-]{20,}", content)
        for length in lengths
        for start in range(len(run) - length + 1)
        if (part := run[start : start + length]) in by_secret
    }


class ErrorResponse(Exception):
    """The server responded with an error."""

    def __init__(self, error: dict[str, Any]) -> None:
        super().__init__(error["code"], error["message"])
        self.code: str = error["code"]
        self.message: str = error["message"]
        self.details: dict[str, Any] = error.get("details", {})


class NoResponse(Exception):
    """The connection closed before the response arrived."""


class LineClient:
    """One connection to a replica port.

    :param seconds: the timeout for each response.
    """

    def __init__(self, address: str, seconds: float = RESPONSE_SECONDS_MAX) -> None:
        host, _, port = address.rpartition(":")
        try:
            self._socket = socket.create_connection((host, int(port)), seconds)
        except OSError as error:
            raise NoResponse(str(error)) from None
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._file = self._socket.makefile("rb")
        self._id = 0

    def __enter__(self) -> LineClient:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._file.close()
        self._socket.close()

    def send(self, line: bytes) -> None:
        """Send raw bytes."""
        try:
            self._socket.sendall(line)
        except OSError as error:
            raise NoResponse(str(error)) from None

    def receive(self) -> dict[str, Any]:
        """Wait for the next line.

        :raises NoResponse: the connection ended.
        """
        try:
            line = self._file.readline()
        except OSError as error:
            raise NoResponse(str(error)) from None
        if not line.endswith(b"\n"):
            raise NoResponse("closed")
        received: dict[str, Any] = json.loads(line)
        if "session" in received.get("ok", {}):
            TOKENS.add(received["ok"]["session"])
        return received

    def request(self, call: str, args: dict[str, Any], **fields: Any) -> int:
        """Send a request without waiting; return its id."""
        self._id += 1
        request = {"id": self._id, "call": call, "args": args, **fields}
        self.send(json.dumps(request).encode() + b"\n")
        return self._id

    def call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> dict[str, Any]:
        """Send a request and return its result.

        :raises ErrorResponse: the response is an error.
        :raises NoResponse: no response arrived.
        """
        request_id = self.request(call, args or {}, **fields)
        response = self.receive()
        assert response["id"] == request_id, response
        if "error" in response:
            raise ErrorResponse(response["error"])
        ok: dict[str, Any] = response["ok"]
        return ok


class AdminClient:
    """A plain-text connection to the admin port, like one made with ``nc``.

    :ivar greeting: the text received before the first prompt.
    :param place: a TCP port number or the path of a Unix socket.
    :param seconds: the timeout for each reply.
    """

    PROMPT = b"> "

    def __init__(self, place: int | str, seconds: float = RESPONSE_SECONDS_MAX) -> None:
        family, address = (
            (socket.AF_INET, ("127.0.0.1", place))
            if isinstance(place, int)
            else (socket.AF_UNIX, place)
        )
        self._socket = socket.socket(family)
        self._socket.settimeout(seconds)
        try:
            self._socket.connect(address)
            self.greeting = self._until_prompt()
        except OSError:
            self._socket.close()
            raise

    def __enter__(self) -> AdminClient:
        return self

    def __exit__(self, *_: object) -> None:
        self._socket.close()

    def run(self, command: str) -> str:
        """Send a command and return its reply."""
        self._socket.sendall(command.encode() + b"\n")
        return self._until_prompt()

    def send(self, data: bytes) -> bytes:
        """Send raw bytes and return everything received until the connection closes."""
        self._socket.sendall(data)
        received = b""
        while more := self._socket.recv(65536):
            received += more
        return received

    def _until_prompt(self) -> str:
        received = b""
        while not (received == self.PROMPT or received.endswith(b"\n" + self.PROMPT)):
            more = self._socket.recv(65536)
            if not more:
                return received.decode()
            received += more
        return received[: -len(self.PROMPT)].decode()
